//! Tests that the labs in `fixtures/go` fail when a bug from `fixtures/go-faults.toml` is inserted.

use std::path::Path;

use needs::needs;
use serde::Deserialize;
use testkit::{campaign, replace_in_file};

use super::{FLAKY, TESTS_FAILED, dir_with_go_course, grader};
use crate::{TestDir, fixture_path, read, read_json};

#[derive(Deserialize)]
struct FaultsFile {
    fault: Vec<Fault>,
}

/// A bug that is inserted by editing one file, and the test that catches the bug.
#[derive(Deserialize)]
struct Fault {
    name: String,
    file: String,
    old: String,
    new: String,
    test: String,
    /// The minimum and maximum percentage of simulated runs that must fail. Set for bugs whose
    /// failure rate on the real clock depends on the machine.
    #[serde(rename = "simulated-percent")]
    simulated_percent: Option<[u64; 2]>,
}

impl Fault {
    /// Inserts the bug into the lab, and returns the folder of the edited package.
    fn apply(&self, dir: &TestDir) -> String {
        let file = Path::new("lab").join(&self.file);
        replace_in_file(&dir.root().join(&file), &self.old, &self.new);
        file.parent().expect("a folder").to_string_lossy().into_owned()
    }
}

fn load_faults() -> Vec<Fault> {
    let text = read(&fixture_path("go-faults.toml"));
    toml::from_str::<FaultsFile>(&text).expect("valid").fault
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn correct_go_labs_pass_without_injected_bugs() {
    let dir = dir_with_go_course();
    for package in ["ws", "bank"] {
        grader(&dir, &format!("run -S lab/{package} --count 10")).assert().success();
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn course_tests_detect_each_injected_student_bug() {
    for fault in load_faults() {
        let dir = dir_with_go_course();
        let package = fault.apply(&dir);
        let words =
            format!("run -S {package} --test {} --count 30 --seed 1 --failfast", fault.test);
        let ended = grader(&dir, &words).assert();
        let code = ended.get_output().status.code();
        assert!(matches!(code, Some(FLAKY | TESTS_FAILED)), "{}: {code:?}", fault.name);
    }
}

/// Checks with `grader compare` that a bug fails equally often on the simulated and the real clock.
///
/// On the real clock, the failure rate of a race or a tie depends on the machine's cores and load,
/// and ranges from never to always. For such bugs, the test checks only the simulated failure rate.
///
/// A busy machine can also change the real-clock rate of any other bug. CI therefore compares the
/// clocks for just one bug, which fails at any load. The release checks compare the clocks for all
/// bugs.
///
/// The real-clock runs execute in parallel, because they sleep most of the time. Set
/// `LAB_CLOCK_RUNS=200` to detect smaller differences.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn injected_bugs_fail_equally_often_on_simulated_and_real_clocks() {
    const ALWAYS_FAILS: &str = "applies what is not committed";
    let runs = std::env::var("LAB_CLOCK_RUNS").unwrap_or_else(|_| "40".to_owned());
    let mut faults = load_faults();
    assert!(faults.iter().any(|fault| fault.name == ALWAYS_FAILS));
    faults.retain(|fault| {
        campaign::is_full() || fault.simulated_percent.is_some() || fault.name == ALWAYS_FAILS
    });
    for fault in faults {
        let dir = dir_with_go_course();
        let package = fault.apply(&dir);
        let run = |words: &str| {
            let test = &fault.test;
            let words = format!("run -S {package} {test} --count {runs} --time-limit 30 {words}");
            let _ = grader(&dir, &words).assert();
        };
        eprintln!("{}", fault.name);
        run("--json sim.json --seed 1");
        if let Some([min, max]) = fault.simulated_percent {
            let test = &read_json(&dir.path("sim.json"))["suites"][0]["tests"][0];
            let count = |key: &str| test[key].as_u64().expect(key);
            let percent = 100 * count("failed") / count("runs");
            assert!((min..=max).contains(&percent), "{percent} % fail");
            continue;
        }
        run("--json real.json --clock real --jobs 40");
        // Real-clock runs are not reproducible, so use a very low significance level to avoid
        // failing by chance.
        for reports in ["sim.json real.json", "real.json sim.json"] {
            grader(&dir, &format!("compare {reports} --alpha 0.00001")).assert().success();
        }
    }
}
