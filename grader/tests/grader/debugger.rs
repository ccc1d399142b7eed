//! `grader replay --debug` on a terminal, with the real toolkit and a Raft that has a mistake.

use std::fs;
use std::io::{Read, Write};
use std::path::Path;
use std::process::{self, Child, Stdio};

use needs::needs;
use snapbox::cmd::Command;
use testkit::exit::{PASSED, TESTS_FAILED};

use crate::{TestDir, program, read, read_json};

pub(crate) const TOOLKIT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
/// Longest time for a command on a terminal, which may have to compile.
const PATIENCE: &str = "5m";
const RUN: &str =
    "run -S lab --test part2/consensus-no-failure --seed 1 --isolation full --json report.json";

/// `command` in `dir`, with this clone as its toolkit. Submissions are not optimized.
pub(crate) fn with_toolkit(dir: &TestDir, command: &Path) -> process::Command {
    let target = program().ancestors().nth(2).expect("target/PROFILE/grader");
    let cargo = ["HOME", "CARGO_HOME", "RUSTUP_HOME", "RUSTUP_TOOLCHAIN"];
    let mut command = dir.process(command);
    command.envs(cargo.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?))));
    command.env("LAB_UNOPTIMIZED", "1");
    command.env("GRADER_TOOLKIT", TOOLKIT).env("CARGO_TARGET_DIR", target);
    command
}

/// Copies the Raft in `folder`, adds `mistake` after the line `place` of `file`, and lets it fail.
/// Returns that failure too.
fn failed(folder: &str, file: &str, place: &str, mistake: &str) -> (TestDir, serde_json::Value) {
    let dir = TestDir::new();
    let copy = Command::new("cp").arg("-r").arg(Path::new(TOOLKIT).join(folder));
    copy.arg(dir.path("lab")).assert().success();
    let file = dir.path("lab").join(file);
    let text = read(&file);
    assert_eq!(text.matches(place).count(), 1, "{place}");
    fs::write(file, text.replace(place, &format!("{place}\n{mistake}"))).expect("written");
    let run = Command::from_std(with_toolkit(&dir, program())).args(RUN.split(' '));
    // A shell that sets the variable of a debugged run changes nothing.
    run.env(protocol::debugging::MARKER, dir.root()).assert().code(TESTS_FAILED);
    let report = read_json(&dir.path("report.json"));
    (dir, report["suites"][0]["tests"][0]["failures"][0].clone())
}

/// A command on a terminal, which `script` gives it.
struct Terminal(Child);

impl Terminal {
    /// Starts `grader WORDS`. After it, the shell shows its exit code and the terminal's modes.
    fn start(dir: &TestDir, words: &str) -> Self {
        let line = format!("trap : INT; {} {words}; echo code $?.; stty -a", program().display());
        let mut script = with_toolkit(dir, Path::new("timeout"));
        // A test that waits in vain then fails with what the screen shows.
        script.args([PATIENCE, "script", "-qec", &line, "/dev/null"]).env("TERM", "dumb");
        Self(script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("`script`"))
    }

    /// Types `keys`, and returns what is shown up to `end`.
    #[track_caller]
    fn until(&mut self, keys: &str, end: &str) -> String {
        self.0.stdin.as_mut().expect("piped").write_all(keys.as_bytes()).expect("typed");
        let (screen, mut seen, mut byte) = (self.0.stdout.as_mut().expect("piped"), vec![], [0]);
        while !seen.ends_with(end.as_bytes()) {
            let is_open = screen.read_exact(&mut byte).is_ok();
            assert!(is_open, "no {end:?} in {}", String::from_utf8_lossy(&seen));
            seen.extend(byte);
        }
        String::from_utf8_lossy(&seen).into_owned()
    }

    /// Types `keys`, after which the command must end with `code` and leave nothing behind.
    #[track_caller]
    fn ends(mut self, dir: &TestDir, keys: &str, code: i32) -> String {
        let said = self.until(keys, "\ncode ");
        assert_eq!(self.until("", "."), format!("{code}."), "{said}");
        let modes = self.until("", "echoe");
        assert!(modes.contains(" icanon ") && modes.contains(" echo "), "{modes}");
        self.0.wait().expect("ended");
        let marker = format!("{}={}", protocol::debugging::MARKER, dir.root().display());
        for process in fs::read_dir("/proc").expect("processes").flatten() {
            let variables = fs::read(process.path().join("environ")).unwrap_or_default();
            assert!(!String::from_utf8_lossy(&variables).contains(&marker), "{process:?} is left");
        }
        said
    }
}

const SAME: &str = "reproduced: it failed in the same way, with the same trace hash";
const LEFT: i32 = 122;

#[needs(gdb)]
#[test]
#[ignore = "slow"]
fn gdb_stops_in_any_server_of_an_isolated_run() {
    let place = "let (term, prev) = (self.term(), args.prev_log_index);";
    let mistake = "assert!(prev < 2, \"too far\");";
    let (dir, _) = failed("labs/raft/variants/one-ticker", "src/receive.rs", place, mistake);
    let mut gdb = Terminal::start(&dir, "replay report.json --debug");
    assert!(gdb.until("", "(gdb) ").contains("outside the sandbox"));
    gdb.until("\x03", "(gdb) ");
    gdb.until("break Server::start if $server() == 2\n", "(gdb) ");
    let stop = gdb.until("continue\n", " s) ");
    assert!(stop.contains("at src/server.rs:") && stop.contains("(gdb: server 2/"), "{stop}");
    assert!(gdb.until("print self.state.commit_index + 70\n", " s) ").contains("= 70"));
    gdb.until("delete\n", " s) ");
    gdb.until("break server.rs:33 if state.commit_index == 1\n", " s) ");
    gdb.until("continue\n", " s) ");
    for (expression, value) in [
        ("state.stable.log[1].command", "Int(100)"),
        ("state.stable.log.len()", "= 2"),
        ("*state", "commit_index: 1"),
    ] {
        let printed = gdb.until(&format!("p {expression}\n"), " s) ");
        assert!(printed.contains(value), "{printed}");
    }
    gdb.until("delete\n", " s) ");
    let panic = gdb.until("continue\n", " s) ");
    assert!(panic.contains("Stopped at a panic") && panic.contains(mistake), "{panic}");
    assert!(gdb.until("info locals\n", " s) ").contains("prev = 2"));
    // The other follower gets the same request before the judge hears of the panic.
    assert!(gdb.until("continue\n", " s) ").contains("Stopped at a panic"));
    assert!(gdb.ends(&dir, "continue\n", PASSED).contains(SAME));

    let mut gdb = Terminal::start(&dir, "replay report.json --debug");
    gdb.until("", "(gdb) ");
    gdb.until("continue\n", " s) ");
    gdb.ends(&dir, "quit\n", LEFT);
}

#[test]
#[ignore = "slow"]
fn a_breakpoint_in_python_stops_only_a_debugged_run() {
    let mistake = "        if index == 2 and self.me == 1: breakpoint(); [][index]";
    let (dir, failure) = failed("sdk/python", "raft.py", "def commit_up_to(self, index):", mistake);
    let log = read(Path::new(failure["log"].as_str().expect("a log")));
    assert!(log.contains("IndexError") && log.contains("grader replay --debug"), "{log}");

    let mut pdb = Terminal::start(&dir, "replay report.json --debug");
    pdb.until("", "(Pdb: server 1, ");
    pdb.until("", " s) ");
    assert!(pdb.until("p index * 21\n", " s) ").contains("42"));
    assert!(pdb.until("continue\n", " s) ").contains("Stopped at IndexError"));
    assert!(pdb.ends(&dir, "continue\n", PASSED).contains(SAME));
    for (keys, code) in [("quit\n", LEFT), ("\x03", 130)] {
        let mut pdb = Terminal::start(&dir, "replay report.json --debug");
        pdb.until("", "(Pdb: server 1, ");
        pdb.ends(&dir, keys, code);
    }

    let grader = |words: &str| {
        Command::from_std(with_toolkit(&dir, program())).args(words.split(' ')).assert()
    };
    grader("replay report.json --debug").code(2).stderr_eq("error: --debug needs a terminal[..]\n");
    grader("run -S lab --debug").code(2);
    // A report cannot ask for it: without a terminal, that would be refused.
    let report = read(&dir.path("report.json"));
    dir.write("report.json", &report.replace(" --was ", " --debug --was "));
    grader("replay report.json").success();
    dir.write("report.json", &report.replace(" --was ", " --node 'python3 -V' --was "));
    grader("replay report.json --debug").code(2).stderr_eq("error: [..] names a command, [..]\n");
}

#[test]
fn other_kinds_of_submissions_have_no_debugger() {
    let dir = TestDir::new();
    let said = dir.grader("replay --test broken/fails --seed 1 --debug").assert().code(2);
    said.stderr_eq("error: --debug is only for sources in Rust and Python; [..]\n");
    assert!(dir.no_run_was_started());
}
