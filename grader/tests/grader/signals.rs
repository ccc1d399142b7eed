//! Tests of how `grader` handles Ctrl-C, `SIGTERM` and closed pipes. It must exit cleanly, write
//! its reports, and leave no process running.

use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Stdio};

use rustix::process::{Pid, Signal, WaitOptions, kill_process, waitpid};

use crate::{TestDir, files, grader_path, read, read_json};

/// Spawns a session that practically never finishes. Some of its runs pass, and others hang.
fn spawn_endless_session(dir: &TestDir) -> Child {
    let files = ["--html", "report.html", "--junit", "junit.xml"];
    let run = ["run", "--suite", "steady,stuck", "--count", "1000000000"];
    spawn_grader(dir, &[&run[..], &files].concat())
}

fn spawn_grader(dir: &TestDir, args: &[&str]) -> Child {
    dir.process_with_harness(grader_path())
        .args(args)
        .args(["--jobs", "2", "--json", "report.json"])
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("started")
}

/// Waits until at least two runs have finished. At most two runs are active at a time, so this is
/// true once four have started.
fn wait_for_finished_runs(dir: &TestDir) {
    dir.wait_for_runs(4);
}

/// Returns the IDs of the runs' processes that are still alive. Checks the command line of each
/// process, because an unrelated process may have reused the ID of a finished run.
fn live_runs(dir: &TestDir) -> Vec<Pid> {
    let harness = dir.path("fake-harness").canonicalize().expect("a file");
    let is_harness = |word: &str| fs::canonicalize(word).is_ok_and(|file| file == harness);
    let is_run = |pid: &String| {
        let command_line = fs::read_to_string(format!("/proc/{pid}/cmdline"));
        command_line.is_ok_and(|line| line.split('\0').any(is_harness))
    };
    let pids = files(&dir.path("pids")).into_iter().filter(is_run);
    pids.map(|pid| Pid::from_raw(pid.parse().expect("a process id")).expect("not 0")).collect()
}

fn assert_no_process_left(dir: &TestDir) {
    let pids = live_runs(dir);
    assert!(pids.is_empty(), "{pids:?} still run");
}

/// Calls `send_signals` with the process ID of a running session, and asserts that the session
/// exits cleanly with `code`.
fn assert_clean_exit(code: i32, send_signals: impl FnOnce(&TestDir, Pid)) {
    let dir = TestDir::new();
    let mut grader = spawn_endless_session(&dir);
    wait_for_finished_runs(&dir);
    send_signals(&dir, Pid::from_child(&grader));
    let mut text = String::new();
    grader.stdout.take().expect("piped").read_to_string(&mut text).expect("text");
    assert_eq!(grader.wait().expect("ended").code(), Some(code));
    assert!(text.starts_with("fake: 3 tests, 1 000 000 000 runs each"), "{text}");
    assert_no_process_left(&dir);

    let report = read_json(&dir.path("report.json"));
    assert_eq!(report["interrupted"], true);
    assert_eq!(report["totals"]["failed_runs"], 0, "a run that was stopped did not fail");
    assert!(report["totals"]["runs"].as_u64() > Some(0));
    let page = fs::read_to_string(dir.path("report.html")).expect("a page");
    assert!(page.contains("Stopped early: some planned runs were not completed."));
    assert!(dir.path("junit.xml").exists());
}

#[test]
fn run_exits_cleanly_on_ctrl_c() {
    assert_clean_exit(130, |_, grader| kill_process(grader, Signal::INT).expect("sent"));
}

#[test]
fn merge_rejects_a_shard_interrupted_by_sigterm() {
    let dir = TestDir::new();
    let words = "run steady,stuck --count 1000000000 --seed 5 --shard 1/1";
    let mut grader = spawn_grader(&dir, &words.split(' ').collect::<Vec<&str>>());
    wait_for_finished_runs(&dir);
    kill_process(Pid::from_child(&grader), Signal::TERM).expect("sent");
    assert_eq!(grader.wait().expect("ended").code(), Some(143));
    dir.grader("merge part-1-of-1.jsonl").assert().code(96).stderr_eq(
        "error: some shards are missing or did not finish. Repeat the `grader run` command once \
         for each of these shards: --shard 1/1. To merge the incomplete results instead, pass \
         `--accept-missing`\n",
    );
    dir.grader("merge part-1-of-1.jsonl --accept-missing").assert().code(122);
}

#[test]
fn explore_exits_cleanly_on_ctrl_c() {
    let dir = TestDir::new();
    let mut grader = spawn_grader(&dir, &["explore", "--runs", "1000000000", "--seed", "7"]);
    wait_for_finished_runs(&dir);
    kill_process(Pid::from_child(&grader), Signal::INT).expect("sent");
    let mut text = String::new();
    grader.stdout.take().expect("piped").read_to_string(&mut text).expect("text");
    assert_eq!(grader.wait().expect("ended").code(), Some(130));
    assert!(text.ends_with("; 1 property was not observed (interrupted), seed 7\n"), "{text}");
    assert_no_process_left(&dir);

    let found = read_json(&dir.path("report.json"));
    assert_eq!((&found["interrupted"], &found["outcome"]), (&true.into(), &"undetermined".into()));
    assert!(found["runs"].as_u64() > Some(0));
}

#[test]
fn run_exits_cleanly_on_sigterm() {
    assert_clean_exit(143, |_, grader| kill_process(grader, Signal::TERM).expect("sent"));
}

#[test]
fn sigterm_to_all_processes_is_not_reported_as_a_test_failure() {
    assert_clean_exit(143, |dir, grader| {
        // Suspend `grader` until all signals are sent. After a signal has killed a run, `grader`
        // waits only briefly for its own signal.
        kill_process(grader, Signal::STOP).expect("sent");
        waitpid(Some(grader), WaitOptions::UNTRACED).expect("suspended");
        for pid in live_runs(dir) {
            // Ignore errors, because the run may just have finished.
            let _ = kill_process(pid, Signal::TERM);
        }
        kill_process(grader, Signal::TERM).expect("sent");
        kill_process(grader, Signal::CONT).expect("sent");
    });
}

#[test]
#[ignore = "slow"]
fn list_command_exits_cleanly_on_a_broken_pipe() {
    let dir = TestDir::new();
    let catalogue = read(&dir.path("catalogue.json"));
    // Make the test list larger than the buffer of a pipe.
    let long = dir.write("long.json", &catalogue.replace("always passes", &"x".repeat(100_000)));
    dir.set_harness_var("FAKE_CATALOGUE", long);
    let mut grader = dir
        .process_with_harness(grader_path())
        .args(["list"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("started");
    let mut head = BufReader::new(grader.stdout.take().expect("piped")).lines();
    assert!(head.next().is_some_and(|line| line.is_ok()));
    drop(head);
    let ended = grader.wait_with_output().expect("ended");
    assert_eq!(ended.status.code(), Some(0));
    assert_eq!(String::from_utf8_lossy(&ended.stderr), "");
}

/// Reads the current `results.json` and `report.json`, or returns `None` if one of them is missing.
/// Both files must be valid JSON whenever they exist.
fn read_current_reports(dir: &TestDir) -> Option<(serde_json::Value, serde_json::Value)> {
    let read = |file: &str| fs::read(dir.path(file)).ok();
    let (results, report) = (read("results.json")?, read("report.json")?);
    let json = |bytes: &[u8]| serde_json::from_slice(bytes).expect("whole at any time");
    Some((json(&results), json(&report)))
}

/// Starts a session with one passing and one hanging test, and kills it once the report shows the
/// pass. Returns the Gradescope results and the JSON report that remain.
fn reports_after_sigkill(dir: &TestDir, count: &str) -> (serde_json::Value, serde_json::Value) {
    let files = ["--gradescope", "results.json", "--junit", "junit.xml", "--html", "page.html"];
    let run = ["run", "--suite", "steady,stuck", "--test", "first|hangs", "--count", count];
    let mut grader = spawn_grader(dir, &[&run[..], &files].concat());
    let shows_pass = |report: &serde_json::Value| report["totals"]["pass"] == 1;
    while !read_current_reports(dir).is_some_and(|(_, report)| shows_pass(&report)) {
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
    kill_process(Pid::from_child(&grader), Signal::KILL).expect("sent");
    grader.wait().expect("ended");
    for pid in live_runs(dir) {
        let _ = rustix::process::kill_process_group(pid, Signal::KILL);
    }
    read_current_reports(dir).expect("results")
}

#[test]
#[ignore = "slow"]
fn results_after_sigkill_explain_why_an_unfinished_test_has_no_points() {
    let (results, _) = reports_after_sigkill(&TestDir::new(), "1000000000");
    let output = results["output"].as_str().expect("a text");
    let why =
        "1 test passed but did not earn full points, because some planned runs were not completed";
    assert!(results["score"] == 0.0 && output.contains(why), "{output}");
}

#[test]
fn partial_reports_survive_sigkill() {
    let dir = TestDir::new();
    let (results, report) = reports_after_sigkill(&dir, "1");
    assert_eq!((&report["interrupted"], &report["totals"]["not_run"]), (&true.into(), &1.into()));
    let field = |key: &str| [&results["tests"][0][key], &results["tests"][1][key]];
    assert_eq!(field("status"), ["passed", "failed"]);
    assert_eq!(field("score"), [1.0, 0.0]);
    assert_eq!(results["tests"][1]["tags"][1], "not run");
    let output = results["output"].as_str().expect("a text");
    assert!(
        output.contains("1 pass, 1 not run") && output.contains("stopped from outside"),
        "{output}"
    );
    let xml = fs::read_to_string(dir.path("junit.xml")).expect("a file");
    assert!(xml.contains("\"incomplete result\"") && xml.ends_with("</testsuites>\n"), "{xml}");
    assert!(fs::read_to_string(dir.path("page.html")).expect("a page").contains("not run"));
}

#[test]
fn repeated_sigterm_does_not_cut_the_shutdown_short() {
    assert_clean_exit(143, |_, grader| {
        // The kernel would merge two equal signals that are pending at the same time.
        kill_process(grader, Signal::TERM).expect("sent");
        while !fs::read_to_string(format!("/proc/{grader}/status"))
            .is_ok_and(|status| status.contains("ShdPnd:\t0000000000000000"))
        {
            std::thread::yield_now();
        }
        kill_process(grader, Signal::TERM).expect("sent");
    });
}

#[test]
fn watch_stops_its_running_round_on_sigterm() {
    let dir = TestDir::new();
    let mut watch = spawn_grader(&dir, &["watch", "steady,stuck", "--count", "1000000000"]);
    wait_for_finished_runs(&dir);
    kill_process(Pid::from_child(&watch), Signal::TERM).expect("sent");
    assert_eq!(watch.wait().expect("ended").code(), Some(143));
    assert_no_process_left(&dir);
    assert_eq!(read_json(&dir.path("report.json"))["interrupted"], true);
}

#[test]
#[ignore = "slow"]
fn run_exits_on_sigterm_although_nobody_reads_its_output() {
    let dir = TestDir::new();
    let (_reader, writer) = std::io::pipe().expect("a pipe");
    rustix::io::ioctl_fionbio(&writer, true).expect("set");
    while rustix::io::write(&writer, b"x").is_ok() {}
    rustix::io::ioctl_fionbio(&writer, false).expect("set");
    let mut command = dir.process_with_harness(grader_path());
    command.args(["run", "steady,stuck", "--count", "1000000000", "--jobs", "2", "--quiet"]);
    let mut grader = command.stdout(writer).spawn().expect("started");
    wait_for_finished_runs(&dir);
    kill_process(Pid::from_child(&grader), Signal::TERM).expect("sent");
    assert_eq!(grader.wait().expect("ended").code(), Some(143));
}

#[test]
fn later_command_removes_the_temporary_folders_of_a_killed_session() {
    let dir = TestDir::new();
    let temp = dir.path("temp");
    fs::create_dir(&temp).expect("a folder");
    let list = || dir.grader("list").env("TMPDIR", &temp).assert().success();
    let mut command = dir.process_with_harness(grader_path());
    command.args(["run", "stuck", "--clock", "real"]).env("TMPDIR", &temp);
    let mut grader = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("started");
    dir.wait_for_runs(1);
    list();
    let folders_in_use = files(&temp);
    kill_process(Pid::from_child(&grader), Signal::KILL).expect("sent");
    grader.wait().expect("ended");
    for pid in live_runs(&dir) {
        let _ = rustix::process::kill_process_group(pid, Signal::KILL);
    }
    assert_eq!(folders_in_use.len(), 2, "{folders_in_use:?}");
    list();
    assert_eq!(files(&temp), [] as [String; 0]);
}
