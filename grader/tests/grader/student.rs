//! Tests of how a student finds the cause of a failure. They run `grader` in the student's folder,
//! with the real toolkit.

use std::path::Path;

use snapbox::cmd::Command;
use testkit::exit::{FLAKY, NO_TESTS, PASSED, TESTS_FAILED, USAGE};
use testkit::replace_once;

use crate::debugger::{TOOLKIT_ROOT, with_real_toolkit};
use crate::{TestDir, grader_path, read, read_json};

pub(crate) const RUST_RAFT_FOLDER: &str = "labs/raft/variants/one-ticker";
pub(crate) const ELECTION_TEST: &str = "part1/election-no-failure";

/// A test folder with a copy of a correct Raft implementation in the subfolder `lab`.
pub(crate) struct StudentLab {
    pub(crate) dir: TestDir,
    /// Folder of the original Raft implementation, relative to the toolkit's root.
    original: &'static str,
}

impl StudentLab {
    pub(crate) fn new(original: &'static str) -> Self {
        let dir = TestDir::new();
        let copy = Command::new("cp").arg("-r").arg(Path::new(TOOLKIT_ROOT).join(original));
        copy.arg(dir.path("lab")).assert().success();
        Self { dir, original }
    }

    /// Resets `file` to its original content, and then applies each `[old, new]` replacement in
    /// `changes`.
    pub(crate) fn edit(&self, file: &str, changes: &[[&str; 2]]) {
        let mut text = read(&Path::new(TOOLKIT_ROOT).join(self.original).join(file));
        for [old, new] in changes {
            text = replace_once(&text, old, new);
        }
        self.dir.write(&format!("lab/{file}"), &text);
    }

    /// Runs `program` in `folder`, and asserts that it exits with `code`. Returns its standard
    /// error and standard output as one line with single spaces.
    #[track_caller]
    pub(crate) fn run(&self, program: &Path, folder: &str, args: &str, code: i32) -> String {
        let args = shlex::split(args).expect("balanced quotes");
        let command = Command::from_std(with_real_toolkit(&self.dir, program)).args(args);
        let result = command.current_dir(self.dir.path(folder)).assert().code(code);
        let bytes = [&result.get_output().stderr[..], &result.get_output().stdout].concat();
        String::from_utf8_lossy(&bytes).split_whitespace().collect::<Vec<_>>().join(" ")
    }

    #[track_caller]
    pub(crate) fn grader(&self, args: &str, code: i32) -> String {
        self.run(grader_path(), "lab", args, code)
    }
}

#[track_caller]
pub(crate) fn assert_contains_all(output: &str, parts: &[&str]) {
    for part in parts {
        assert!(output.contains(part), "no {part:?} in: {output}");
    }
}

/// Returns the part of `text` between the markers `start` and `end`.
#[track_caller]
pub(crate) fn text_between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    text.split_once(start).and_then(|(_, rest)| rest.split_once(end)).expect(text).0
}

/// Asserts that the `output` of `replay --why` narrows the cause of the failure to less than 0.1 s.
/// This interval must contain the true time, which the failure message gives as "doomed at 1.5 s".
#[track_caller]
pub(crate) fn assert_finds_cause_time(output: &str) {
    let seconds = |start| text_between(output, start, " s").parse::<f64>().expect(output);
    let [cause_time, from, to] =
        ["doomed at ", "If the switch happens at ", "happens later, at "].map(seconds);
    assert!(from - 0.002 <= cause_time && cause_time <= to + 0.002 && to - from < 0.1, "{output}");
}

#[test]
#[ignore = "slow"]
fn replay_diagnosis_finds_the_thread_delay_that_caused_a_later_failure() {
    let lab = StudentLab::new(RUST_RAFT_FOLDER);
    let race = "let now = labrt::world::elapsed; let start = now(); drop(self.state.lock());
        if now() - start > TICK && start.as_secs() < 1 { doom = Some(start.as_secs_f64()); }
        assert!(doom.is_none() || start.as_secs() < 2, \"doomed at {} s\", doom.unwrap());
        thread::sleep(TICK);";
    lab.edit(
        "src/server.rs",
        &[["while !self", "let mut doom = None; while !self"], ["thread::sleep(TICK);", race]],
    );
    for isolation in ["none", "full"] {
        let run = format!("run {ELECTION_TEST} --count 60 --seed 1 --isolation {isolation}");
        lab.grader(&run, FLAKY);
        let output = lab.grader("replay --why --for 1h --html run.html", PASSED);
        assert_finds_cause_time(&output);
        assert_contains_all(
            &output,
            &["/ticker is delayed by 10.", "break src/server.rs:46 if $server() == "],
        );
        lab.grader(text_between(&output, "log grader ", " debug"), PASSED);
    }
    assert_contains_all(
        &lab.grader("replay --why --for 0.001", PASSED),
        &["The search ran out of time, so"],
    );
    assert_contains_all(
        &lab.grader("replay --why --clock real", USAGE),
        &["needs the simulated clock"],
    );
}

#[test]
#[ignore = "slow"]
fn replay_diagnosis_finds_a_failure_caused_by_python_random_numbers() {
    let lab = StudentLab::new("sdk/python");
    let coin = "        if name == 'election' and self.random.random() < 0.2: self.doom = self.now
        if name == 'heartbeat': assert not self.doom, f'doomed at {self.doom / 1e3} s'
";
    let head = "    def on_timer(self, name):\n";
    lab.edit("raft.py", &[[head, &format!("    doom = 0\n{head}{coin}")]]);
    lab.grader(&format!("run {ELECTION_TEST} --count 50 --seed 1 --failfast -j1"), FLAKY);
    let output = lab.grader("replay --why --for 1h", PASSED);
    assert_finds_cause_time(&output);
    assert_contains_all(&output, &["CANDIDATE in term 1", ": breakpoint()"]);
}

#[test]
#[ignore = "slow"]
fn failure_messages_explain_common_student_mistakes() {
    let lab = StudentLab::new(RUST_RAFT_FOLDER);
    let expect = |test: &str, parts: &[&str]| {
        for isolation in ["full", "none"] {
            let run = format!("run {test} --count 3 --seed 1 --isolation {isolation}");
            assert_contains_all(&lab.grader(&run, TESTS_FAILED), parts);
        }
    };
    lab.edit("src/server.rs", &[["call(APPEND_ENTRIES", "call(&APPEND_ENTRIES[5..]"]]);
    expect(
        ELECTION_TEST,
        &[
            "has no method \"AppendEntries\". Registered RPC methods: Raft.",
            "an RPC failed at src/server.rs:59",
        ],
    );
    let log = lab.grader("replay --log --all --width 600", PASSED);
    assert_contains_all(
        &log,
        &["(rejected: ", "AppendEntries {term:1, leader_id:", "same trace hash"],
    );
    assert!(!log.contains("answers"), "{log}");
    assert_contains_all(&lab.grader("replay --why", PASSED), &["seeds that were tried"]);

    let sleeps = "let _held = self.state.lock(); thread::sleep(60 * TICK);";
    lab.edit("src/server.rs", &[["thread::sleep(TICK);", sleeps]]);
    expect(
        ELECTION_TEST,
        &["/ticker holds a lock while it waits for a `sleep` call to return at src/server.rs:46"],
    );

    lab.edit("src/server.rs", &[["peers.len(), persister)", "peers.len(), persister.copy())"]]);
    expect("part3/basic-persistence", &["had not persisted any state before it restarted"]);

    lab.edit("src/server.rs", &[]);
    lab.edit("src/state.rs", &[["saved.is_empty()", "saved.len() < 999"]]);
    expect(
        "part3/basic-persistence",
        &["look at how the state is persisted and restored", " had restarted"],
    );
}

#[test]
#[ignore = "slow"]
fn kv_test_failure_explains_that_raft_persisted_no_state() {
    let lab = StudentLab::new("sdk/python");
    let head = "    def save_vote(self):\n";
    lab.edit("raft.py", &[[head, &format!("    def save(self, key, value): pass\n{head}")]]);
    let output = lab.grader("run kv/crashes --seed 1", TESTS_FAILED);
    assert_contains_all(&output, &["had not persisted any state before it restarted"]);
}

#[test]
#[ignore = "slow"]
fn student_defined_scenario_test_runs_locally_but_is_not_graded() {
    let lab = StudentLab::new(RUST_RAFT_FOLDER);
    lab.edit("src/state.rs", &[["saved.is_empty()", "saved.len() < 999"]]);
    let student_settings =
        "[tests.'mine/restart']\nscenario = 'servers 3; until 4s; 1.5 submit; 2 restart all'\n";
    lab.dir.write("lab/grader.toml", student_settings);
    // The course's settings in the parent folder still apply, although the student has a settings
    // file too.
    lab.dir.write("grader.toml", "count = 2\n");
    assert_contains_all(&lab.grader("list", PASSED), &["mine"]);
    let output = lab.grader("run mine --seed 1", TESTS_FAILED);
    assert_contains_all(&output, &["mine/restart: fail in all 2 runs"]);

    let options = text_between(&output, " replay -S ", " --was ");
    let line = format!("replay -S {options} --was {}", text_between(&output, " --was ", " "));
    let same = "This replay is identical to the original failed run";
    assert_contains_all(&lab.run(grader_path(), ".", &line, TESTS_FAILED), &[same]);
    let from_ci = line.replace("-S '/", "--config /runner/grader.toml -S '/runner/");
    assert_contains_all(
        &lab.grader(&from_ci, TESTS_FAILED),
        &[same, "Using the code in the current folder instead"],
    );
    assert_contains_all(
        &lab.run(grader_path(), ".", "replay", PASSED),
        &["this replay runs the code in `/"],
    );
    assert!(
        !lab.run(grader_path(), "lab/src", "replay", PASSED).contains("this replay runs the code")
    );

    let tests = &build_test_program(&lab);
    let output = lab.run(tests, "lab", "mine", 101);
    assert_contains_all(
        &lab.grader(text_between(&output, "log: grader ", " failures: "), TESTS_FAILED),
        &[same],
    );

    lab.run(grader_path(), ".", "run -S lab --test ^mine", NO_TESTS);
    lab.grader(
        &format!("run --test ^mine|{ELECTION_TEST} --seed 1 --gradescope ../grade.json"),
        PASSED,
    );
    assert!(!read_json(&lab.dir.path("grade.json")).to_string().contains("mine/"));
    lab.dir.write("lab/grader.toml", &format!("{student_settings}points = 100\n"));
    assert_contains_all(
        &lab.grader("run mine", USAGE),
        &["must have a `scenario`, and may have only a `description` in addition"],
    );
}

#[test]
#[ignore = "slow"]
fn cargo_test_applies_the_tests_and_limits_of_the_course() {
    let lab = StudentLab::new(RUST_RAFT_FOLDER);
    let scenario = "[tests.'part1/extra']\nscenario = 'servers 3; until 2s'";
    for (settings, filter, code, expected) in [
        (scenario, "part1", 0, "3 passed"),
        ("[limits]\nrpc-limit = 5", ELECTION_TEST, 101, "RPCs"),
        (
            "[suites.part2]\nlimits = { agreement-s = 0.1 }",
            "part2/consensus-no",
            101,
            "within 0.1 s",
        ),
        ("suite-time-limit = 1", ELECTION_TEST, 101, "The limit is 1 s in total"),
        ("policy = 'fifo'\n[limits]\nbyte-limit = 5", ELECTION_TEST, 101, "LAB_POLICY=fifo"),
        ("suite = ['bank']", "--list", 0, "bank/few-transfers"),
    ] {
        lab.dir.write("grader.toml", settings);
        let tests = &build_test_program(&lab);
        assert_contains_all(&lab.run(tests, "lab", filter, code), &[expected]);
    }
    lab.dir.write("grader.toml", "[suites.prat2]\nrpc-limit = 5");
    assert_contains_all(&lab.grader("test-program .", USAGE), &["did you mean `part2`?"]);

    // The copy of the course's settings in a starter applies too.
    std::fs::remove_file(lab.dir.path("grader.toml")).expect("removed");
    lab.dir.write("lab/ci/course/grader.toml", "[limits]\nrpc-limit = 5");
    let tests = &build_test_program(&lab);
    assert_contains_all(&lab.run(tests, "lab", ELECTION_TEST, 101), &["the limit is 5"]);
}

/// Returns the path of the program that `cargo test` starts in `lab`.
pub(crate) fn build_test_program(lab: &StudentLab) -> std::path::PathBuf {
    let output = lab.grader("test-program .", PASSED);
    output[output.rfind(" /").map_or(0, |space| space + 1)..].into()
}
