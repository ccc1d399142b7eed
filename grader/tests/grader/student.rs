//! From a failure to its cause, in a student's own folder and with the real toolkit.

use std::path::Path;

use snapbox::cmd::Command;
use testkit::exit::{FLAKY, NO_TESTS, PASSED, TESTS_FAILED, USAGE};

use crate::debugger::{TOOLKIT, with_toolkit};
use crate::{TestDir, program, read, read_json};

const RUST: &str = "labs/raft/variants/one-ticker";
const ELECTION: &str = "part1/election-no-failure";

/// A copy of a correct Raft, in the folder `lab`.
struct Lab {
    dir: TestDir,
    original: &'static str,
}

impl Lab {
    fn new(original: &'static str) -> Self {
        let dir = TestDir::new();
        let copy = Command::new("cp").arg("-r").arg(Path::new(TOOLKIT).join(original));
        copy.arg(dir.path("lab")).assert().success();
        Self { dir, original }
    }

    /// Makes `file` the original with these `changes`, each from some words to others.
    fn edit(&self, file: &str, changes: &[[&str; 2]]) {
        let mut text = read(&Path::new(TOOLKIT).join(self.original).join(file));
        for [old, new] in changes {
            assert_eq!(text.matches(old).count(), 1, "{old}");
            text = text.replace(old, new);
        }
        self.dir.write(&format!("lab/{file}"), &text);
    }

    /// Runs `program` in `folder`. Returns all that it says, with single spaces and on one line.
    #[track_caller]
    fn run(&self, program: &Path, folder: &str, words: &str, code: i32) -> String {
        let command = Command::from_std(with_toolkit(&self.dir, program)).args(words.split(' '));
        let done = command.current_dir(self.dir.path(folder)).assert().code(code);
        let said = [&done.get_output().stderr[..], &done.get_output().stdout].concat();
        String::from_utf8_lossy(&said).split_whitespace().collect::<Vec<_>>().join(" ")
    }

    #[track_caller]
    fn grader(&self, words: &str, code: i32) -> String {
        self.run(program(), "lab", words, code)
    }
}

#[track_caller]
pub(crate) fn assert_says(said: &str, parts: &[&str]) {
    for part in parts {
        assert!(said.contains(part), "no {part:?} in: {said}");
    }
}

/// The text of `said` between two others.
#[track_caller]
fn between<'a>(said: &'a str, start: &str, end: &str) -> &'a str {
    said.split_once(start).and_then(|(_, rest)| rest.split_once(end)).expect(said).0
}

/// Expects that the jump which `--why` has `said` is short, and holds the moment that the failure
/// names as "doomed at 1.5 s".
#[track_caller]
pub(crate) fn assert_finds_doom(said: &str) {
    let seconds = |start| between(said, start, " s").parse::<f64>().expect(said);
    let [doom, from, to] = ["doomed at ", "Before ", "; after "].map(seconds);
    assert!(from - 0.002 <= doom && doom <= to + 0.002 && to - from < 0.1, "{said}");
}

#[test]
#[ignore = "slow"]
fn why_finds_a_delay_long_before_its_symptom() {
    let lab = Lab::new(RUST);
    let race = "let now = labrt::world::elapsed; let start = now(); drop(self.state.lock());
        if now() - start > TICK && start.as_secs() < 1 { doom = Some(start.as_secs_f64()); }
        assert!(doom.is_none() || start.as_secs() < 2, \"doomed at {} s\", doom.unwrap());
        thread::sleep(TICK);";
    lab.edit(
        "src/server.rs",
        &[["while !self", "let mut doom = None; while !self"], ["thread::sleep(TICK);", race]],
    );
    for isolation in ["none", "full"] {
        let run = format!("run {ELECTION} --count 60 --seed 1 --isolation {isolation}");
        assert_says(&lab.grader(&run, FLAKY), &["why the replay line with --why"]);
        let said = lab.grader("replay --why --for 1h --html run.html", PASSED);
        assert_finds_doom(&said);
        assert_says(
            &said,
            &["/ticker is delayed for 10.", "break src/server.rs:46 if $server() == "],
        );
        lab.grader(between(&said, "log grader ", " debug"), PASSED);
    }
    assert_says(&lab.grader("replay --why --for 0.001", PASSED), &["the time ran out"]);
    assert_says(&lab.grader("replay --why --clock real", USAGE), &["needs the simulated clock"]);
}

#[test]
#[ignore = "slow"]
fn why_gives_a_server_in_python_other_random_numbers() {
    let lab = Lab::new("sdk/python");
    let coin = "        if name == 'election' and self.random.random() < 0.2: self.doom = self.now
        if name == 'heartbeat': assert not self.doom, f'doomed at {self.doom / 1e3} s'
";
    let head = "    def on_timer(self, name):\n";
    lab.edit("raft.py", &[[head, &format!("    doom = 0\n{head}{coin}")]]);
    lab.grader(&format!("run {ELECTION} --count 50 --seed 1 --failfast -j1"), FLAKY);
    let said = lab.grader("replay --why --for 1h", PASSED);
    assert_finds_doom(&said);
    assert_says(&said, &["CANDIDATE in term 1", ": breakpoint()"]);
}

#[test]
#[ignore = "slow"]
fn everyday_mistakes_are_named() {
    let lab = Lab::new(RUST);
    let expect = |test: &str, parts: &[&str]| {
        for isolation in ["full", "none"] {
            let run = format!("run {test} --count 3 --seed 1 --isolation {isolation}");
            assert_says(&lab.grader(&run, TESTS_FAILED), parts);
        }
    };
    lab.edit("src/server.rs", &[["call(APPEND_ENTRIES", "call(&APPEND_ENTRIES[5..]"]]);
    expect(
        ELECTION,
        &["has no method \"AppendEntries\"; it has Raft.", "call at src/server.rs:59"],
    );
    let log = lab.grader("replay --log --all --width 600", PASSED);
    assert_says(&log, &["(rejected: ", "AppendEntries {term:1, leader_id:", "same trace hash"]);
    assert!(!log.contains("answers"), "{log}");
    assert_says(&lab.grader("replay --why", PASSED), &["under every seed"]);

    let sleeps = "let _held = self.state.lock(); thread::sleep(60 * TICK);";
    lab.edit("src/server.rs", &[["thread::sleep(TICK);", sleeps]]);
    expect(
        ELECTION,
        &["/ticker holds a lock while it waits for the end of a sleep at src/server.rs:46"],
    );

    lab.edit("src/server.rs", &[["peers.len(), persister)", "peers.len(), persister.copy())"]]);
    expect("part3/basic-persistence", &["had saved nothing at all when it restarted"]);

    lab.edit("src/server.rs", &[]);
    lab.edit("src/state.rs", &[["saved.is_empty()", "saved.len() < 999"]]);
    expect("part3/basic-persistence", &["saved and restored, since it restarted in between"]);
}

#[test]
#[ignore = "slow"]
fn a_raft_that_saves_nothing_is_named_under_a_service() {
    let lab = Lab::new("sdk/python");
    let head = "    def save_vote(self):\n";
    lab.edit("raft.py", &[[head, &format!("    def save(self, key, value): pass\n{head}")]]);
    let said = lab.grader("run kv/crashes --seed 1", TESTS_FAILED);
    assert_says(&said, &["had saved nothing at all when it restarted"]);
}

#[test]
#[ignore = "slow"]
fn a_kept_scenario_is_a_test_of_the_students_alone() {
    let lab = Lab::new(RUST);
    lab.edit("src/state.rs", &[["saved.is_empty()", "saved.len() < 999"]]);
    let own =
        "[tests.'mine/restart']\nscenario = 'servers 3; until 4s; 1.5 submit; 2 restart all'\n";
    lab.dir.write("lab/grader.toml", own);
    // The file does not hide the course's.
    lab.dir.write("grader.toml", "count = 2\n");
    assert_says(&lab.grader("list", PASSED), &["mine"]);
    let said = lab.grader("run mine --seed 1", TESTS_FAILED);
    assert_says(&said, &["mine/restart: fail in all 2 runs"]);

    let line = between(&said, "/grader ", " log ");
    let same = "This is the run that failed";
    assert_says(&lab.run(program(), ".", line, TESTS_FAILED), &[same]);
    let from_ci = line.replace("-S /", "--config /runner/grader.toml -S /runner/");
    assert_says(&lab.grader(&from_ci, TESTS_FAILED), &[same, "the code in this folder is used"]);
    assert_says(&lab.run(program(), ".", "replay", PASSED), &["this runs the code in /"]);
    assert!(!lab.run(program(), "lab/src", "replay", PASSED).contains("this runs the code"));

    let built = lab.grader("test-program .", PASSED);
    let tests = Path::new(built.rsplit(' ').next().expect("a path"));
    let said = lab.run(tests, "lab", "mine", 101);
    assert_says(&lab.grader(between(&said, "log: grader ", " or with"), TESTS_FAILED), &[same]);

    lab.run(program(), ".", "run -S lab --test ^mine", NO_TESTS);
    lab.grader(&format!("run --test ^mine|{ELECTION} --seed 1 --gradescope ../grade.json"), PASSED);
    assert!(!read_json(&lab.dir.path("grade.json")).to_string().contains("mine/"));
    lab.dir.write("lab/grader.toml", &format!("{own}points = 100\n"));
    assert_says(&lab.grader("run mine", USAGE), &["except for the `scenario` and `description`"]);
}
