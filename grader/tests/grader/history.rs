//! Tests of the session history: storing, listing, showing, comparing and deleting past sessions.

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use serde_json::Value;
use snapbox::str;

use crate::{TestDir, files, read_json};

/// Returns the sessions that `grader history ARGS` lists, newest first.
fn list_sessions(dir: &TestDir, args: &str) -> Vec<Value> {
    let list = dir.grader(&format!("history --json {args}")).assert().success();
    serde_json::from_slice(&list.get_output().stdout).expect("a list")
}

fn session_ids(dir: &TestDir) -> Vec<String> {
    let id = |entry: &Value| entry["id"].as_str().expect("a name").to_owned();
    list_sessions(dir, "").iter().map(id).collect()
}

fn run_session(dir: &TestDir, args: &str) {
    // Ignore the exit code, because a session is stored whether or not its tests pass.
    let _ = dir.grader(&format!("run --jobs 1 {args}")).assert();
}

/// Makes the stored session `id` appear older by setting its start time to `started`.
fn backdate_session(dir: &TestDir, id: &str, started: &str) {
    let file = dir.path("history").join(id).join("entry.json");
    let mut entry = read_json(&file);
    entry["started"] = started.into();
    fs::write(&file, entry.to_string()).expect("written");
}

#[test]
fn show_prints_the_saved_report_of_an_earlier_session() {
    let dir = TestDir::new();
    // Keep sessions practically forever. Also add a folder that is not a valid session, which
    // `grader` must ignore.
    dir.write("grader.toml", "[history]\nkeep-days = 9999999\n");
    let strange = dir.path("history/strange");
    fs::create_dir_all(&strange).expect("made");
    let pipe = Command::new("mkfifo").arg(strange.join("entry.json")).status();
    assert!(pipe.expect("mkfifo").success());
    run_session(&dir, "--suite steady --seed 1 --json first.json");
    backdate_session(&dir, &session_ids(&dir)[0], "2026-01-01T00:00:00Z");
    run_session(&dir, "--suite broken --seed 1");
    let sessions = list_sessions(&dir, "");
    assert_eq!(sessions.len(), 2);
    assert_eq!(
        (&sessions[0]["suites"][0], &sessions[1]["totals"]["pass"]),
        (&"broken".into(), &2.into())
    );
    assert_eq!(list_sessions(&dir, "-n 1").len(), 1);
    let shown = |words: &str| {
        let show = dir.grader(&format!("show {words} --json -")).assert().success();
        String::from_utf8_lossy(&show.get_output().stdout).into_owned()
    };
    let id = sessions[1]["id"].as_str().expect("a name");
    let first = fs::read_to_string(dir.path("first.json")).expect("a report");
    assert_eq!(shown("latest~1"), first);
    assert_eq!(shown(&id[..19]), first);
    let text = dir.grader("show").assert().success();
    assert!(String::from_utf8_lossy(&text.get_output().stdout).contains("broken/fails"));
}

#[test]
fn replay_without_arguments_uses_the_latest_failure() {
    let dir = TestDir::new();
    dir.grader("replay").assert().code(4).stderr_eq(str![[r#"
error: there is no failed run to replay. `grader` searched 0 sessions in the history (`[..]/history`). Use `grader run` to run the tests

"#]]);
    dir.write("grader.toml", "[history]\nkeep-days = 100000\n");
    run_session(&dir, "--suite broken --count 4 --seed 1");
    backdate_session(&dir, &session_ids(&dir)[0], "2026-01-01T00:00:00Z");
    // Add a newer session that passes. It has no failure to replay, so a plain `replay` must use
    // the older session.
    dir.grader("run --suite steady --seed 1").assert().success();
    dir.grader("replay latest").assert().code(4);
    let result = dir.grader("replay").assert().code(0);
    let stdout = String::from_utf8_lossy(&result.get_output().stdout).into_owned();
    assert!(
        stdout
            .starts_with("broken/fails, seed 16340232935066927666, simulated clock, from session "),
        "{stdout}"
    );
    assert!(stdout.ends_with("and has the same trace hash\n"), "{stdout}");
    dir.grader("replay --test flaky").assert().code(0);
    dir.grader("replay --failure 3").assert().code(0);
    dir.grader("replay --failure 4").assert().code(2).stderr_eq(str![[r#"
error: cannot use `--failure 4`, because the report (session [..]) contains only 3 distinct failures

"#]]);
    // `grader report` also accepts the name of a session instead of a report file.
    let shown = |words: &str| dir.grader(words).assert().success().get_output().stdout.clone();
    assert_eq!(shown("report latest~1 --csv -"), shown("show latest~1 --csv -"));
    dir.grader("report latest~2").assert().code(4);
}

#[test]
fn run_saves_no_session_when_history_is_disabled() {
    let dir = TestDir::new();
    run_session(&dir, "--suite steady --no-history");
    dir.write("grader.toml", "[history]\noff = true\n");
    run_session(&dir, "--suite steady");
    assert_eq!(files(&dir.path("history")), [""; 0]);
    dir.grader("history").assert().success().stdout_eq(str![[r#"
the history is empty. Each `grader run` saves its results here as a session

"#]]);
    dir.grader("show").assert().code(4).stderr_eq(str![[r#"
error: there are no saved sessions in the history folder `[..]/history`. Each `grader run` saves one session

"#]]);
}

#[test]
fn history_cleanup_deletes_old_sessions_but_not_unrelated_files() {
    let dir = TestDir::new();
    run_session(&dir, "--suite steady");
    backdate_session(&dir, &session_ids(&dir)[0], "2025-01-01T00:00:00Z");
    fs::create_dir(dir.path("history").join("mine")).expect("a folder");
    dir.write("history/notes.txt", "mine, too");
    run_session(&dir, "--suite steady");
    assert_eq!(session_ids(&dir).len(), 1, "too old");
    dir.write("grader.toml", "[history]\nkeep-sessions = 2\n");
    (0..3).for_each(|_| run_session(&dir, "--suite steady"));
    assert_eq!(session_ids(&dir).len(), 2);
    fs::create_dir(dir.path("elsewhere")).expect("made");
    let elsewhere = dir.grader("history --clear").current_dir(dir.path("elsewhere"));
    elsewhere.assert().success().stdout_eq("removed 0 sessions from the history\n");
    dir.grader("history --all --clear")
        .assert()
        .success()
        .stdout_eq("removed 2 sessions from the history\n");
    let mut left = files(&dir.path("history"));
    left.sort();
    assert_eq!(left, ["mine", "notes.txt"]);
}

#[test]
fn sessions_of_watch_or_of_another_submission_do_not_push_out_a_session() {
    let dir = TestDir::new();
    dir.write("grader.toml", "[history]\nkeep-sessions = 1\n");
    run_session(&dir, "--suite steady");
    let first = session_ids(&dir).remove(0);
    let other = dir.write_program("other-harness", &crate::read(&dir.path("fake-harness")));
    dir.write("other-harness.env", &crate::read(&dir.path("fake-harness.env")));
    for _ in 0..2 {
        dir.grader("run steady").env("GRADER_HARNESS", &other).assert().success();
        let mut command = dir.process_with_harness(crate::grader_path());
        command.args(["watch", "steady"]).stdout(Stdio::null()).stderr(Stdio::piped());
        let mut watch = command.spawn().expect("started");
        let mut lines = BufReader::new(watch.stderr.take().expect("piped")).lines();
        assert!(lines.any(|line| line.expect("text").starts_with("waiting for")));
        watch.kill().and_then(|()| watch.wait()).expect("ended");
    }
    let sessions = list_sessions(&dir, "--all");
    assert_eq!((sessions.len(), &sessions[2]["id"]), (3, &first.into()));
}

#[test]
fn run_warns_when_the_history_cannot_be_saved() {
    let dir = TestDir::new();
    let file = dir.write("file", "");
    let run = dir.grader("run --suite steady --seed 1").env("GRADER_HISTORY", &file);
    run.assert().success().stderr_eq(str![[r#"
...
warning: cannot save these results in the history (`grader history`): [..]/file: File exists (os error 17)

"#]]);
}

#[test]
fn show_rejects_an_ambiguous_or_invalid_session_id() {
    let dir = TestDir::new();
    run_session(&dir, "--suite steady");
    run_session(&dir, "--suite steady");
    dir.grader("show 20").assert().code(2).stderr_eq(str![[r#"
error: `20` is ambiguous, because it matches both session `[..]` and session `[..]`. Type more characters of the session ID

"#]]);
    dir.grader("show latest~x").assert().code(2).stderr_eq(str![[r#"
error: invalid value `latest~x` for `[SESSION]`: "latest~x" does not refer to a session. Use `latest`, `latest~N` or the first characters of a session ID

"#]]);
    dir.grader("show latest~5").assert().code(4).stderr_eq(str![[r#"
error: there are only 2 matching sessions in the history folder `[..]/history`. Each `grader run` saves one session

"#]]);
}

#[test]
fn compare_exits_with_an_error_code_when_a_test_regressed() {
    let dir = TestDir::new();
    // The seed determines whether a run of the test `broken/flaky` passes.
    let flaky = "--test broken/flaky --count 40";
    run_session(&dir, &format!("{flaky} --seed 1 --json flaky.json"));
    let report = fs::read_to_string(dir.path("flaky.json")).expect("a report");
    let failed = r#""runs": 40,
          "failed": "#;
    assert!(report.contains(failed), "{report}");
    let mut steady: Value = serde_json::from_str(&report).expect("a report");
    let test = &mut steady["suites"][0]["tests"][0];
    test["verdict"] = "pass".into();
    test["failed"] = 0.into();
    test["failures"] = Value::Array(Vec::new());
    for run in test["sampled_runs"].as_array_mut().expect("runs") {
        run["passed"] = true.into();
        run["failure"] = Value::Null;
    }
    dir.write("steady.json", &steady.to_string());
    dir.grader("compare steady.json flaky.json --json c.json").assert().code(125);
    assert_eq!(read_json(&dir.path("c.json"))["tests"][0]["change"], "flakier");
    dir.grader("compare flaky.json steady.json").assert().success();
    dir.grader("compare flaky.json latest").assert().success();
    dir.grader("compare flaky.json steady.json --alpha 2").assert().code(2).stderr_eq(str![[r#"
error: invalid value `2` for `--alpha <P>`: expected a probability greater than 0 and less than 1

"#]]);
    dir.grader("compare nowhere.json latest").assert().code(96).stderr_eq(str![[r#"
error: the report `nowhere.json` cannot be read: No such file or directory (os error 2)

"#]]);
}

#[test]
fn replay_latest_reproduces_the_failure_of_the_last_session() {
    let dir = TestDir::new();
    run_session(&dir, "--test broken/fails --seed 1");
    let replay = dir.grader("replay latest").assert().success();
    let text = String::from_utf8_lossy(&replay.get_output().stdout).into_owned();
    assert!(text.contains("reproduced: the run failed in the same way"), "{text}");
}
