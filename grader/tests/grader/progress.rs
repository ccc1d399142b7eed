//! Tests of the progress output of a running session, and of the status that `grader` prints on a
//! key press or `SIGUSR1`.

use std::io::{BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{Child, Stdio};
use std::thread;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};

use crate::{TestDir, grader_path, shell_word};

/// Spawns a session whose runs hang. Returns the `grader` process and a reader for its standard
/// error.
fn spawn_stuck_session(dir: &TestDir, args: &[&str]) -> (Child, BufReader<impl Read + use<>>) {
    let mut grader = dir
        .process_with_harness(grader_path())
        .args(["run", "--suite", "stuck", "--count", "9", "--seed", "7", "--jobs", "1"])
        .args(args)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .expect("started");
    let stderr = BufReader::new(grader.stderr.take().expect("piped"));
    (grader, stderr)
}

fn interrupt_and_wait(mut grader: Child) {
    kill_process(Pid::from_child(&grader), Signal::INT).expect("sent");
    grader.wait().expect("ended");
}

#[test]
fn log_of_a_session_describes_a_failure_once_in_every_progress_mode() {
    let dir = TestDir::new();
    for mode in ["auto", "bar", "plain", "none"] {
        let words = format!("run --suite steady,broken --count 3 --seed 1 --progress {mode}");
        let output = dir.grader(&words).assert().get_output().clone();
        let stdout = String::from_utf8_lossy(&output.stdout);
        assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{mode}");
        assert_eq!(stdout.matches("two leaders in term 3").count(), 1, "{stdout}");
        assert!(stdout.contains("\npass   steady/first "), "{stdout}");
    }
}

/// Sends `SIGUSR1` to a session as soon as the process of its first run exists. Returns the first
/// two lines of the answer.
fn status_on_sigusr1(args: &[&str]) -> [String; 2] {
    let dir = TestDir::new();
    let (grader, stderr) = spawn_stuck_session(&dir, args);
    dir.wait_for_runs(1);
    kill_process(Pid::from_child(&grader), Signal::USR1).expect("sent");
    let lines = stderr.lines().map_while(Result::ok);
    let mut answer = lines.skip_while(|line| !line.starts_with(char::is_numeric));
    let answer = [(); 2].map(|()| answer.next().expect("a line of the answer"));
    interrupt_and_wait(grader);
    answer
}

#[test]
fn run_prints_the_current_status_on_sigusr1() {
    let [heading, run] = status_on_sigusr1(&[]);
    assert!(heading.starts_with("0 of 9 runs, 0 failed, after "), "{heading}");
    assert!(heading.ends_with(", seed 7"), "{heading}");
    assert!(run.starts_with("  stuck/hangs, seed "), "{run}");
}

#[test]
fn run_lists_active_runs_on_sigusr1_even_without_progress_output() {
    let [heading, run] = status_on_sigusr1(&["--progress", "none"]);
    assert_eq!(heading, "1 active run");
    assert!(run.starts_with("  stuck/hangs, seed "), "{run}");
}

/// Spawns a session whose runs hang, in a pseudo-terminal created by `script`. When the session
/// exits, `stty -a` prints the terminal modes.
fn spawn_in_terminal(dir: &TestDir) -> Child {
    // Trap `SIGINT` so that the shell survives Ctrl-C, whether the shell or `grader` receives the
    // signal first.
    let line = format!(
        "trap : INT; {} run --suite stuck --count 9 --seed 7 --jobs 1; stty -a",
        shell_word(grader_path())
    );
    dir.process_with_harness(Path::new("script"))
        .args(["-qec", &line, "/dev/null"])
        .env("TERM", "xterm")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("`script` is part of every Debian")
}

#[test]
fn run_prints_the_current_status_on_a_key_press() {
    let dir = TestDir::new();
    let mut script = spawn_in_terminal(&dir);
    dir.wait_for_runs(1);
    let mut keyboard = script.stdin.take().expect("piped");
    let mut screen = script.stdout.take().expect("piped");
    keyboard.write_all(b"x").expect("typed");
    let mut seen = String::new();
    let mut until = |expected: &str| {
        let mut bytes = [0; 4096];
        while !seen.contains(expected) {
            let read = screen.read(&mut bytes).expect("a screen");
            assert!(read > 0, "there is no {expected:?} in {seen}");
            seen.push_str(&String::from_utf8_lossy(&bytes[..read]));
        }
    };
    until("0 of 9 runs, 0 failed, after ");
    until("  stuck/hangs, seed ");
    keyboard.write_all(b"\x03").expect("Ctrl-C");
    until(" icanon");
    until(" echo ");
    assert!(!seen.contains("-icanon") && !seen.contains("-echo "), "{seen}");
    script.wait().expect("ended");
}

/// Ctrl-C discards unread terminal input. If `grader` was just about to read a typed key, it must
/// not block waiting for more input.
#[test]
fn ctrl_c_right_after_a_key_press_stops_the_run() {
    for pause in (0..8).map(|step| Duration::from_micros(40 * step)) {
        let dir = TestDir::new();
        let mut script = spawn_in_terminal(&dir);
        dir.wait_for_runs(1);
        let mut keyboard = script.stdin.take().expect("piped");
        keyboard.write_all(b"x").expect("typed");
        thread::sleep(pause);
        keyboard.write_all(b"\x03").expect("Ctrl-C");
        let mut seen = String::new();
        script.stdout.take().expect("piped").read_to_string(&mut seen).expect("text");
        assert!(seen.contains("stopped early: 0 of 9 runs done"), "{seen}");
        script.wait().expect("ended");
    }
}
