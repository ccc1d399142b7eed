#!/usr/bin/env bash
# Makes all shards, merges them, and brings the result here: submit.sh IMAGE
set -euo pipefail
image=${1:?pass the name of the container image that your cluster should pull: submit.sh IMAGE}
here=$(cd "$(dirname "$0")" && pwd)
# Paths are relative to the folder in which these files were made, and here and there the same.
cd {{ folder }}

# A job cannot be changed, and an earlier one may still be there.
kubectl delete --ignore-not-found job/grader-shards pod/grader-merge
start() { sed "s|image: grader\$|image: $image|" "$here/$1" | kubectl apply -f -; }
start shards.yaml

ask() { kubectl get job/grader-shards -o "jsonpath=$1"; }
until [[ " $(ask '{.status.conditions[*].type}') " =~ " "(Complete|Failed)" " ]]; do
    echo "finished shards (numbered from 0): $(ask '{.status.completedIndexes}')"
    sleep "${POLL:-10}"
done

start merge.yaml
kubectl wait --for=condition=Ready --timeout=10m pod/grader-merge
code=0
kubectl exec grader-merge -- /shards/merge.sh || code=$?
for file in {{ results }}; do
    kubectl cp "grader-merge:$file" "$file" || ((code)) || code=1
done
kubectl delete pod/grader-merge
exit "$code"
