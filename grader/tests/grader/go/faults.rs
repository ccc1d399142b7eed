//! The labs of `fixtures/go` with the mistakes of `fixtures/go-faults.toml`.

use std::path::Path;

use needs::needs;
use serde::Deserialize;

use super::{FLAKY, TESTS_FAILED, dir, grader};
use crate::{TestDir, fixture, read};

#[derive(Deserialize)]
struct Faults {
    fault: Vec<Fault>,
}

/// A change of one file, and the test that catches it.
#[derive(Deserialize)]
struct Fault {
    name: String,
    file: String,
    old: String,
    new: String,
    test: String,
    /// Real runs at a time, if all at once would hide the fault.
    jobs: Option<u32>,
}

impl Fault {
    /// Makes the change and returns the folder of the package.
    fn make(&self, dir: &TestDir) -> String {
        let file = Path::new("lab").join(&self.file);
        let text = read(&dir.path(&file.to_string_lossy()));
        assert!(text.contains(&self.old), "{}: {} has changed", self.name, self.file);
        dir.write(&file.to_string_lossy(), &text.replacen(&self.old, &self.new, 1));
        file.parent().expect("a folder").to_string_lossy().into_owned()
    }
}

fn faults() -> Vec<Fault> {
    let text = read(&fixture("go-faults.toml"));
    toml::from_str::<Faults>(&text).expect("valid").fault
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn correct_labs_pass() {
    let dir = dir();
    for package in ["ws", "bank"] {
        grader(&dir, &format!("run -S lab/{package} --count 10")).assert().success();
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn the_tests_of_a_course_catch_the_mistakes_of_students() {
    for fault in faults() {
        let dir = dir();
        let package = fault.make(&dir);
        let words =
            format!("run -S {package} --test {} --count 30 --seed 1 --failfast", fault.test);
        let ended = grader(&dir, &words).assert();
        let code = ended.get_output().status.code();
        assert!(matches!(code, Some(FLAKY | TESTS_FAILED)), "{}: {code:?}", fault.name);
    }
}

/// The rates of failure are the same on either clock, as `grader compare` judges. But on the
/// simulated one, goroutines take turns at every lock, and so get in each other's way far more
/// often: the two faults of the bank are found in nearly every run there, and here as load has it.
/// Load also breaks the ties between servers with the same timeout, so run this test alone.
///
/// Runs on the real clock sleep most of the time, so all 40 run at once. `LAB_CLOCK_RUNS=200` finds
/// smaller differences, in a quarter of an hour.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn both_clocks_fail_as_often() {
    let runs = std::env::var("LAB_CLOCK_RUNS").unwrap_or_else(|_| "40".to_owned());
    for fault in faults() {
        let dir = dir();
        let package = fault.make(&dir);
        let real = format!("--json real.json --clock real --jobs {}", fault.jobs.unwrap_or(40));
        for words in ["--json sim.json --seed 1", &real] {
            let test = &fault.test;
            let words = format!("run -S {package} {test} --count {runs} --time-limit 30 {words}");
            let _ = grader(&dir, &words).assert();
        }
        eprintln!("{}", fault.name);
        // No seed fixes the real runs, so only a difference that chance hardly ever makes counts.
        grader(&dir, "compare sim.json real.json --alpha 0.00001").assert().success();
        if package != "lab/bank" {
            grader(&dir, "compare real.json sim.json --alpha 0.00001").assert().success();
        }
    }
}
