//! Tests of `grader replay --debug` in a pseudo-terminal. They use the real toolkit and a Raft
//! implementation with an injected bug.

use std::fs;
use std::io::{Read, Write};
use std::path::Path;
use std::process::{self, Child, Stdio};

use needs::needs;
use snapbox::cmd::Command;
use testkit::exit::{PASSED, TESTS_FAILED};
use testkit::replace_in_file;

use crate::{TestDir, grader_path, read, read_json};

pub(crate) const TOOLKIT_ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
/// Timeout for a command in the pseudo-terminal. It is long because the command may have to
/// compile.
const TERMINAL_TIMEOUT: &str = "5m";
const RUN_ARGS: &str =
    "run -S lab --test part2/consensus-no-failure --seed 1 --isolation full --json report.json";

/// Returns a command that runs the program `command` in `dir`, with this repository as the toolkit.
/// Submissions are compiled without optimization.
pub(crate) fn with_real_toolkit(dir: &TestDir, command: &Path) -> process::Command {
    let target = grader_path().ancestors().nth(2).expect("target/PROFILE/grader");
    let cargo_vars = ["HOME", "CARGO_HOME", "RUSTUP_HOME", "RUSTUP_TOOLCHAIN"];
    let mut command = dir.process(command);
    command.envs(cargo_vars.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?))));
    command.env("LAB_UNOPTIMIZED", "1");
    command.env("GRADER_TOOLKIT", TOOLKIT_ROOT).env("CARGO_TARGET_DIR", target);
    command
}

/// Copies the Raft implementation in `folder`, inserts `mistake` after the line `anchor` of `file`,
/// and runs a test that must fail. Returns the test folder and the failure from the JSON report.
fn run_with_bug(
    folder: &str,
    file: &str,
    anchor: &str,
    mistake: &str,
) -> (TestDir, serde_json::Value) {
    let dir = TestDir::new();
    let copy = Command::new("cp").arg("-r").arg(Path::new(TOOLKIT_ROOT).join(folder));
    copy.arg(dir.path("lab")).assert().success();
    replace_in_file(&dir.path("lab").join(file), anchor, &format!("{anchor}\n{mistake}"));
    let run = Command::from_std(with_real_toolkit(&dir, grader_path())).args(RUN_ARGS.split(' '));
    // Setting the marker variable of a debugged run in the shell must not affect a normal run.
    run.env(protocol::debugging::MARKER, dir.root()).assert().code(TESTS_FAILED);
    let report = read_json(&dir.path("report.json"));
    (dir, report["suites"][0]["tests"][0]["failures"][0].clone())
}

/// A command that runs in a pseudo-terminal created by the program `script`.
struct Terminal(Child);

impl Terminal {
    /// Starts `grader ARGS` in a pseudo-terminal. When `grader` exits, the shell prints the exit
    /// code and the terminal modes.
    fn start(dir: &TestDir, args: &str) -> Self {
        let grader = crate::shell_word(grader_path());
        let line = format!("trap : INT; {grader} {args}; echo code $?.; stty -a");
        let mut script = with_real_toolkit(dir, Path::new("timeout"));
        // With the timeout, a test that waits for missing output fails and shows the terminal's
        // output, instead of hanging.
        script.args([TERMINAL_TIMEOUT, "script", "-qec", &line, "/dev/null"]).env("TERM", "dumb");
        Self(script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("`script`"))
    }

    /// Types `keys`, and returns the terminal's output up to and including `end`.
    #[track_caller]
    fn type_until(&mut self, keys: &str, end: &str) -> String {
        self.0.stdin.as_mut().expect("piped").write_all(keys.as_bytes()).expect("typed");
        let (screen, mut output, mut byte) = (self.0.stdout.as_mut().expect("piped"), vec![], [0]);
        while !output.ends_with(end.as_bytes()) {
            let is_open = screen.read_exact(&mut byte).is_ok();
            assert!(is_open, "no {end:?} in {}", String::from_utf8_lossy(&output));
            output.extend(byte);
        }
        String::from_utf8_lossy(&output).into_owned()
    }

    /// Types `keys`, asserts that the command exits with `code`, and returns its output. Also
    /// asserts that the terminal modes are restored and that no process of the run remains.
    #[track_caller]
    fn type_and_expect_exit(mut self, dir: &TestDir, keys: &str, code: i32) -> String {
        let output = self.type_until(keys, "\ncode ");
        assert_eq!(self.type_until("", "."), format!("{code}."), "{output}");
        let modes = self.type_until("", "echoe");
        assert!(modes.contains(" icanon ") && modes.contains(" echo "), "{modes}");
        self.0.wait().expect("ended");
        let marker = format!("{}={}", protocol::debugging::MARKER, dir.root().display());
        for process in fs::read_dir("/proc").expect("processes").flatten() {
            let variables = fs::read(process.path().join("environ")).unwrap_or_default();
            assert!(!String::from_utf8_lossy(&variables).contains(&marker), "{process:?} is left");
        }
        output
    }
}

const REPRODUCED_MESSAGE: &str =
    "reproduced: the run failed in the same way as in the report, and has the same trace hash";
const DEBUGGER_QUIT_CODE: i32 = 122;

#[needs(gdb)]
#[test]
#[ignore = "slow"]
fn replay_with_gdb_stops_at_breakpoints_in_server_processes() {
    let anchor = "let (term, prev) = (self.term(), args.prev_log_index);";
    let mistake = "assert!(prev < 2, \"too far\");";
    let (dir, _) = run_with_bug("labs/raft/variants/one-ticker", "src/receive.rs", anchor, mistake);
    let mut gdb = Terminal::start(&dir, "replay report.json --debug");
    assert!(gdb.type_until("", "(gdb) ").contains("outside the sandbox"));
    gdb.type_until("\x03", "(gdb) ");
    gdb.type_until("break Server::start if $server() == 2\n", "(gdb) ");
    let stop = gdb.type_until("continue\n", " s) ");
    assert!(stop.contains("at src/server.rs:") && stop.contains("(gdb: server 2/"), "{stop}");
    assert!(gdb.type_until("print self.state.commit_index + 70\n", " s) ").contains("= 70"));
    gdb.type_until("delete\n", " s) ");
    gdb.type_until("break server.rs:33 if state.commit_index == 1\n", " s) ");
    gdb.type_until("continue\n", " s) ");
    for (expression, value) in [
        ("state.stable.log[1].command", "Int(100)"),
        ("state.stable.log.len()", "= 2"),
        ("*state", "commit_index: 1"),
    ] {
        let printed = gdb.type_until(&format!("p {expression}\n"), " s) ");
        assert!(printed.contains(value), "{printed}");
    }
    gdb.type_until("delete\n", " s) ");
    let panic = gdb.type_until("continue\n", " s) ");
    assert!(panic.contains("Stopped at a panic") && panic.contains(mistake), "{panic}");
    assert!(gdb.type_until("info locals\n", " s) ").contains("prev = 2"));
    // The second follower panics too, because it receives the same request before the judge detects
    // the first panic.
    assert!(gdb.type_until("continue\n", " s) ").contains("Stopped at a panic"));
    assert!(gdb.type_and_expect_exit(&dir, "continue\n", PASSED).contains(REPRODUCED_MESSAGE));

    let mut gdb = Terminal::start(&dir, "replay report.json --debug");
    gdb.type_until("", "(gdb) ");
    gdb.type_until("continue\n", " s) ");
    gdb.type_and_expect_exit(&dir, "quit\n", DEBUGGER_QUIT_CODE);
}

#[test]
#[ignore = "slow"]
fn python_breakpoint_pauses_a_run_only_with_the_debug_flag() {
    let mistake = "        if index == 2 and self.me == 1: breakpoint(); [][index]";
    let (dir, failure) =
        run_with_bug("sdk/python", "raft.py", "def commit_up_to(self, index):", mistake);
    let log = read(Path::new(failure["log"].as_str().expect("a log")));
    assert!(log.contains("IndexError") && log.contains("grader replay --debug"), "{log}");

    let mut pdb = Terminal::start(&dir, "replay report.json --debug");
    pdb.type_until("", "(Pdb: server 1, ");
    pdb.type_until("", " s) ");
    assert!(pdb.type_until("p index * 21\n", " s) ").contains("42"));
    assert!(pdb.type_until("continue\n", " s) ").contains("Stopped at IndexError"));
    assert!(pdb.type_and_expect_exit(&dir, "continue\n", PASSED).contains(REPRODUCED_MESSAGE));
    for (keys, code) in [("quit\n", DEBUGGER_QUIT_CODE), ("\x03", 130)] {
        let mut pdb = Terminal::start(&dir, "replay report.json --debug");
        pdb.type_until("", "(Pdb: server 1, ");
        pdb.type_and_expect_exit(&dir, keys, code);
    }

    let grader = |words: &str| {
        Command::from_std(with_real_toolkit(&dir, grader_path())).args(words.split(' ')).assert()
    };
    grader("replay report.json --debug")
        .code(2)
        .stderr_eq("error: `--debug` needs an interactive terminal[..]\n");
    grader("run -S lab --debug").code(2);
    // A `--debug` flag stored in a report is ignored. If it were used, this replay would fail
    // because there is no terminal.
    let report = read(&dir.path("report.json"));
    dir.write("report.json", &report.replace(" --was ", " --debug --was "));
    grader("replay report.json").success();
    dir.write("report.json", &report.replace(" --was ", " --node 'python3 -V' --was "));
    grader("replay report.json --debug")
        .code(2)
        .stderr_eq("error: [..] specifies a command that starts the servers, [..]\n");
}

#[test]
fn debug_flag_requires_a_rust_or_python_submission() {
    let dir = TestDir::new();
    let result = dir.grader("replay --test broken/fails --seed 1 --debug").assert().code(2);
    result.stderr_eq("error: `--debug` works only with source code in Rust or Python. [..]\n");
    assert!(dir.no_run_was_started());
}
