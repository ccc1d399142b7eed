//! Tests the files that `grader cluster kubernetes` generates. The test needs no cluster, because a
//! fake `kubectl` runs the scripts of the pods one after another on this machine.

use crate::shards::without_times;
use crate::{TestDir, grader_path, read, read_json};

/// A fake `kubectl` that handles the commands that `submit.sh` uses. The pods run in the test's
/// temporary folder.
const FAKE_KUBECTL: &str = r#"#!/usr/bin/env bash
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
fn sharded_kubernetes_job_gives_the_same_report_as_one_machine() {
    let dir = TestDir::new();
    let unsharded = dir.report("run steady broken --count 7 --seed 5", 100);
    let words = "run steady broken --count 7 --seed 5 --json merged.json";
    dir.plain_grader(&format!("cluster kubernetes --shards 3 --out pods {words}"))
        .assert()
        .success();

    let settings = read(&dir.path("pods/settings.sh"));
    let local_settings =
        settings.replace("/toolkit/target/release/grader", &crate::shell_word(grader_path()));
    assert_ne!(local_settings, settings);
    dir.write("pods/settings.sh", &local_settings);
    dir.write_program("bin/kubectl", FAKE_KUBECTL);
    let mut submit = dir.process_with_harness(&dir.path("pods/submit.sh"));
    let path = std::env::var("PATH").expect("a path");
    submit.env("PATH", format!("{}:{path}", dir.path("bin").display()));
    let output = submit.arg("my/image").output().expect("a script");

    // The script exits with the same code as the unsharded session.
    assert_eq!(output.status.code(), Some(100), "{output:?}");
    let pulled = "image:my/image\nimagePullPolicy:Always\n";
    assert_eq!(read(&dir.path("kubectl.log")), pulled.repeat(2), "each container pulls the image");
    assert_eq!(without_times(read_json(&dir.path("merged.json"))), without_times(unsharded));
}
