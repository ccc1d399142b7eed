//! Tests of how `grader watch` uses the terminal, and of rounds that it stops early.

use std::fs;
use std::io::{Read, Write};
use std::path::Path;
use std::process::{Child, Stdio};

use crate::{TestDir, files, grader_path, read_json, shell_word};

const CLEAR_SCREEN: &str = "\x1b[H\x1b[2J";
const WAITING_WITH_KEYS: &str = "Enter or r: rerun, a: run all tests, q: quit";

/// A shell in a pseudo-terminal that `script` has created.
struct Terminal {
    script: Child,
    /// The output that no call of `read_until` has returned yet.
    unread: String,
}

impl Terminal {
    /// Runs the shell command `line`, in which `$GRADER` is the path of `grader`. Then prints the
    /// exit code and the terminal modes.
    fn spawn(dir: &TestDir, line: &str) -> Self {
        let grader = shell_word(grader_path());
        let line = format!(
            "trap : INT; {}; echo \"exit code $?.\"; stty -a; echo END",
            line.replace("$GRADER", &grader)
        );
        let script = dir
            .process_with_harness(Path::new("script"))
            .args(["-qec", &line, "/dev/null"])
            .env("TERM", "xterm")
            .env("NO_COLOR", "1")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("`script` is part of every Debian");
        Self { script, unread: String::new() }
    }

    fn press(&mut self, keys: &str) {
        self.script.stdin.as_mut().expect("piped").write_all(keys.as_bytes()).expect("typed");
    }

    /// Returns the next output, up to the end of `expected`.
    fn read_until(&mut self, expected: &str) -> String {
        let mut bytes = [0; 4096];
        loop {
            if let Some(start) = self.unread.find(expected) {
                return self.unread.drain(..start + expected.len()).collect();
            }
            let screen = self.script.stdout.as_mut().expect("piped");
            let length = screen.read(&mut bytes).expect("a screen");
            assert!(length > 0, "there is no {expected:?} in {}", self.unread);
            self.unread.push_str(&String::from_utf8_lossy(&bytes[..length]));
        }
    }

    /// Asserts that the command exits with `code`, and that it restores the terminal.
    fn assert_exit(mut self, code: u8) {
        let output = self.read_until("END");
        assert!(output.contains(&format!("exit code {code}.")), "{output}");
        assert!(output.contains(" icanon") && output.contains(" echo "), "{output}");
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = self.script.kill();
        let _ = self.script.wait();
    }
}

#[test]
fn watch_clears_the_screen_and_reruns_the_tests_on_enter_and_r() {
    let dir = TestDir::new();
    let mut terminal = Terminal::spawn(&dir, "$GRADER watch steady");
    for key in ["\r", "r", "q"] {
        let round = terminal.read_until(WAITING_WITH_KEYS);
        assert_eq!(round.matches(CLEAR_SCREEN).count(), 1, "{round}");
        terminal.press(key);
    }
    terminal.assert_exit(0);
    assert_eq!(files(&dir.path("pids")).len(), 3 * 2);
}

#[test]
fn watch_runs_all_tests_on_a_and_quits_with_the_code_of_the_failed_round() {
    let dir = TestDir::new();
    let mut terminal = Terminal::spawn(&dir, "$GRADER watch steady broken/fails --json out.json");
    for (tests, key) in [(3, "r"), (1, "a"), (3, "q")] {
        terminal.read_until(WAITING_WITH_KEYS);
        assert_eq!(read_json(&dir.path("out.json"))["totals"]["tests"], tests);
        terminal.press(key);
    }
    terminal.assert_exit(100);
}

#[test]
fn watch_stops_a_running_round_on_q_and_on_ctrl_c() {
    for (key, code) in [("q", 122), ("\x03", 130)] {
        let dir = TestDir::new();
        let mut terminal = Terminal::spawn(&dir, "$GRADER watch stuck");
        dir.wait_for_runs(1);
        terminal.press(key);
        terminal.assert_exit(code);
    }
}

#[test]
fn watch_restores_the_terminal_after_a_usage_error() {
    Terminal::spawn(&TestDir::new(), "$GRADER watch steadi").assert_exit(4);
}

#[test]
fn watch_does_not_clear_the_screen_if_its_output_goes_to_a_file() {
    let dir = TestDir::new();
    let mut terminal = Terminal::spawn(&dir, "$GRADER watch steady > log");
    let output = terminal.read_until(WAITING_WITH_KEYS) + &crate::read(&dir.path("log"));
    assert!(!output.contains(CLEAR_SCREEN), "{output}");
    terminal.press("q");
    terminal.assert_exit(0);
}

#[test]
fn watch_in_the_background_leaves_the_terminal_alone_until_it_is_in_the_foreground() {
    let dir = TestDir::new();
    dir.write("grader.toml", "");
    let mut terminal = Terminal::spawn(&dir, "set -m; $GRADER watch steady & read line; fg");
    let mut output = terminal.read_until("Press Ctrl-C to quit");
    dir.write("grader.toml", "count = 1\n");
    output += &terminal.read_until("Press Ctrl-C to quit");
    assert!(!output.contains(CLEAR_SCREEN), "{output}");
    terminal.press("for the shell\nq\n");
    terminal.assert_exit(0);
}

#[test]
fn save_restarts_a_running_round_with_the_same_failed_tests() {
    let dir = TestDir::new();
    let save = |settings: &str| {
        fs::rename(dir.write("new.toml", settings), dir.path("grader.toml")).expect("replaced");
    };
    // Sets a shell command that the fake harness executes for each run.
    let set_behaviour = |command: &str| {
        dir.write(
            "fake-harness.env",
            &format!("case \"${{1:-}}\" in list) ;; *) {command};; esac"),
        );
    };
    save("");
    let words = "watch steady broken/fails --count 2 --jobs 1 --json out.json";
    let mut terminal = Terminal::spawn(&dir, &format!("$GRADER {words}"));
    terminal.read_until(WAITING_WITH_KEYS);

    // In the next round, only the first run finishes. That run belongs to a test that passes.
    let [first, stuck] = ["first", "stuck"].map(|name| shell_word(&dir.path(name)));
    set_behaviour(&format!("mkdir {first} 2>/dev/null || {{ mkdir {stuck}; sleep 1000; }}"));
    terminal.press("a");
    while !dir.path("stuck").exists() {
        std::thread::sleep(std::time::Duration::from_millis(5));
    }
    set_behaviour(":");
    save("# changed\n");
    terminal.read_until("a file changed");
    terminal.read_until(WAITING_WITH_KEYS);
    let totals = &read_json(&dir.path("out.json"))["totals"];
    assert_eq!((&totals["tests"], &totals["fail"]), (&1.into(), &1.into()), "{totals}");
    terminal.press("q");
    terminal.assert_exit(100);
}
