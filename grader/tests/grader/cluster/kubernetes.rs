//! The folder for Kubernetes. No cluster is here: a stand-in for `kubectl` runs the pods' scripts
//! on this machine, one after the other.

use crate::shards::without_times;
use crate::{TestDir, program, read, read_json};

/// Does what `submit.sh` asks of a cluster. The test's folder is that of the pods, too.
const KUBECTL: &str = r#"#!/usr/bin/env bash
set -euo pipefail
export SHARDS=3 PARTS=$PWD/parts
case $1 in
apply)
    asked=$(cat)
    grep -E '^ +image' <<< "$asked" | tr -d ' ' >> kubectl.log
    if grep -q '^kind: Job' <<< "$asked"; then
        mkdir "$PARTS"
        for ((i = 0; i < SHARDS; i++)); do
            JOB_COMPLETION_INDEX=$i pods/shard.sh
        done
    fi
    ;;
get) echo Complete ;;
exec) "pods/${4##*/}" ;;
cp) [ "$2" = "grader-merge:$3" ] && [ -f "$3" ] ;;
delete | wait) ;;
esac
"#;

#[test]
#[ignore = "slow"]
fn pods_make_the_shards_and_merge_them() {
    let dir = TestDir::new();
    let whole = dir.report("run steady broken --count 7 --seed 5", 100);
    let words = "run steady broken --count 7 --seed 5 --json merged.json";
    dir.bare(&format!("cluster kubernetes --shards 3 --out pods {words}")).assert().success();

    let settings = read(&dir.path("pods/settings.sh"));
    let here = settings.replace("/toolkit/target/release/grader", program().to_str().unwrap());
    assert_ne!(here, settings);
    dir.write("pods/settings.sh", &here);
    dir.write_program("bin/kubectl", KUBECTL);
    let mut submit = dir.process_with_harness(&dir.path("pods/submit.sh"));
    let path = std::env::var("PATH").expect("a path");
    submit.env("PATH", format!("{}:{path}", dir.path("bin").display()));
    let said = submit.arg("my/image").output().expect("a script");

    // As one machine would have ended.
    assert_eq!(said.status.code(), Some(100), "{said:?}");
    let pulled = "image:my/image\nimagePullPolicy:Always\n";
    assert_eq!(read(&dir.path("kubectl.log")), pulled.repeat(2), "each container pulls the image");
    assert_eq!(without_times(read_json(&dir.path("merged.json"))), without_times(whole));
}
