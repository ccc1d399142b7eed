//! Tests of `grader cluster`, which generates the files that run shards on a cluster or a CI
//! service.

mod kubernetes;
mod slurm;

use std::fs;
use std::process::Command;

use needs::needs;
use snapbox::str;
use testkit::exit::{CLASS_UNFINISHED, MACHINE};

use crate::{TestDir, read};

#[test]
fn generated_job_files_escape_special_characters_in_arguments() {
    let dir = TestDir::new();
    let odd = ["it's $HOME; `ls`", "a ${{ github.token }}"];
    fs::create_dir(dir.path(odd[0])).expect("made");
    let make = |engine: &str| {
        let done = dir.plain_grader(&format!("cluster {engine} --shards 3 run --seed 7 -S"));
        done.args(odd).assert().success();
    };
    make("slurm");
    let script = "cd slurm; source settings.sh; printf '%s\\n' \"${command[@]}\"";
    let words = Command::new("bash").args(["-c", script]).current_dir(dir.path("")).output();
    let words = String::from_utf8(words.expect("a shell").stdout).expect("a text");
    let expected = ["run", "--seed", "7", "--submission", odd[0], odd[1]];
    assert_eq!(words.lines().collect::<Vec<&str>>(), expected);

    make("github");
    let workflow = read(&dir.path(".github/workflows/shards.yml"));
    assert!(workflow.contains("'a ${{ '${{' }} github.token }}'"), "{workflow}");
}

#[test]
fn cluster_build_job_succeeds_when_class_grading_is_unfinished() {
    for engine in ["kubernetes", "slurm"] {
        let dir = TestDir::new();
        dir.plain_grader(&format!("cluster {engine} --out jobs run part2")).assert().success();
        let settings = read(&dir.path("jobs/settings.sh"));
        for (code, should_succeed) in [(CLASS_UNFINISHED, true), (MACHINE, false)] {
            dir.write("jobs/settings.sh", &format!("{settings}grader=(sh -c 'exit {code}')\n"));
            let mut build = Command::new("bash");
            let output = build.arg("./build.sh").current_dir(dir.path("jobs")).output();
            let output = output.expect("a shell");
            assert_eq!(output.status.success(), should_succeed, "{engine}: {output:?}");
        }
    }
}

#[test]
fn cluster_command_passes_environment_settings_to_jobs_as_flags() {
    let dir = TestDir::new();
    dir.write("grader.toml", "[profile.full]\ncount = 3\n");
    let mut make = dir.plain_grader("cluster github run part2 --seed 7");
    make = make.env("GRADER_COUNT", "9").env("GRADER_FAIL_FAST", "false");
    make = make.env("GRADER_PROFILE", "full").env("GRADER_TOOLKIT", "/here");
    make.env("GRADER_JSON", "mine.json").assert().success();
    let workflow = read(&dir.path(".github/workflows/shards.yml"));
    let command = "grader --profile full --config grader.toml run part2 --seed 7 --count 9 --part ";
    assert!(workflow.contains(command), "{workflow}");
    assert!(workflow.contains("part-*.jsonl --json mine.json\n"), "{workflow}");
    assert!(!workflow.contains("/here"), "{workflow}");
}

#[test]
#[ignore = "slow"]
fn cluster_command_does_not_overwrite_an_edited_job_file() {
    let dir = TestDir::new();
    // The second invocation succeeds, because it reuses the random seed of the first and generates
    // identical files.
    let words = "cluster gitlab run part2";
    dir.plain_grader(words).assert().success();
    dir.plain_grader(words).assert().success();
    dir.write(".gitlab-ci.yml", "mine");
    dir.plain_grader(words).assert().code(2).stderr_eq(str![[r#"
error: the file `.gitlab-ci.yml` already exists with different contents. Delete the file first, or choose a different folder with `--out`

"#]]);
    assert_eq!(read(&dir.path(".gitlab-ci.yml")), "mine");
}

#[test]
fn cluster_rejects_unsupported_commands_and_options() {
    let dir = TestDir::new();
    let refused = |words: &str, expected_error: &str| {
        let words = format!("cluster {words}");
        dir.plain_grader(&words).assert().code(2).stderr_eq(format!("error: {expected_error}\n"));
    };
    refused(
        "slurm list",
        "the command `list` cannot be split across machines. `grader cluster` supports only `run`, \
         `class`, `explore` and `audit`",
    );
    let why = "the argument `--rerun-failed` cannot be used with `--shard <K/N>`";
    refused("slurm run --rerun-failed", why);
    let why = "`audit` needs a git clone of the toolkit, but the machines of this service do not \
               get a clone. Use `grader cluster slurm` to run an audit";
    refused("gitlab audit", why);
    let why = "cluster jobs cannot write a report to this command's standard output. Pass a file \
               name instead of `-`";
    refused("slurm run --json -", why);
    refused(
        "github --shards 300 run",
        "`--shards 300` is too large. This service supports at most 256 shards",
    );
    refused("slurm run -S nowhere", "the path `nowhere` does not exist");
    refused(
        "slurm run --no-run",
        "`grader cluster` does not accept `--no-run`, because each job both builds and runs the \
         tests. Remove `--no-run`",
    );
    refused(
        "slurm run --part x",
        "`grader cluster` does not accept `--part`, because each shard writes its own result file. \
         Remove `--part`",
    );
    refused(
        "slurm explore --no-run",
        "`grader cluster` does not accept `--no-run`, because each job both builds and runs the \
         tests. Remove `--no-run`",
    );
    refused(
        "slurm audit --merge x",
        "`grader cluster` does not accept `--merge`, because the last job merges the shards \
         automatically. Remove `--merge`",
    );
    refused(
        "slurm class . --merge x",
        "`grader cluster` does not accept `--merge`, because the last job merges the shards \
         automatically. Remove `--merge`",
    );
    let why = "`--submit` works only with `slurm`. Without `--submit`, this command writes the job \
               files and prints how to start the jobs";
    refused("github --submit run", why);
    let why = "`..` is not a relative path inside the current folder. The other machines receive \
               only the current folder. Run this command in a folder that contains the files, and \
               pass a relative path without `..`";
    refused("kubernetes run -S ..", why);
    assert!(!dir.path("slurm").exists() && !dir.path(".github").exists());
}

/// Runs the validator `check` in `dir`, and asserts that it accepts the generated files.
#[needs(schemas)]
#[test]
#[ignore = "slow"]
fn generated_kubernetes_manifests_pass_validation() {
    for work in ["run part2 --count 9", "class all --html --deadline 2h", "explore --for 2h"] {
        let mut check = Command::new("kubernetes-validate");
        let dir = TestDir::new();
        fs::create_dir(dir.path("all")).expect("made");
        dir.plain_grader(&format!("cluster kubernetes {work}")).assert().success();
        check.args(["--strict", "kubernetes/shards.yaml", "kubernetes/merge.yaml"]);
        let output = check.current_dir(dir.path("")).output().expect("it is installed");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    }
}
