//! The labs of `fixtures/go` with the mistakes of `fixtures/go-faults.toml`.

use std::path::Path;

use needs::needs;
use serde::Deserialize;
use testkit::campaign;

use super::{FLAKY, TESTS_FAILED, dir, grader};
use crate::{TestDir, fixture, read, read_json};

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
    /// The least and the most simulated runs that fail, if the machine decides how many real do.
    #[serde(rename = "simulated-percent")]
    simulated_percent: Option<[u64; 2]>,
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

/// The rates of failure are the same on either clock, as `grader compare` judges. But how often a
/// race or a tie shows on the real clock depends on the machine's cores and load, from never to
/// always. No comparison holds everywhere then, so only the simulated rate is demanded.
///
/// A busy machine can change the real-clock rate of any other fault, too. So CI compares the clocks
/// for just one fault, which fails at any load. The release checks compare them for all faults.
///
/// Runs on the real clock sleep most of the time, so they all run at once. `LAB_CLOCK_RUNS=200`
/// finds smaller differences.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn both_clocks_fail_as_often() {
    const ALWAYS_FAILS: &str = "applies what is not committed";
    let runs = std::env::var("LAB_CLOCK_RUNS").unwrap_or_else(|_| "40".to_owned());
    let mut faults = faults();
    assert!(faults.iter().any(|fault| fault.name == ALWAYS_FAILS));
    faults.retain(|fault| {
        campaign::is_full() || fault.simulated_percent.is_some() || fault.name == ALWAYS_FAILS
    });
    for fault in faults {
        let dir = dir();
        let package = fault.make(&dir);
        let run = |words: &str| {
            let test = &fault.test;
            let words = format!("run -S {package} {test} --count {runs} --time-limit 30 {words}");
            let _ = grader(&dir, &words).assert();
        };
        eprintln!("{}", fault.name);
        run("--json sim.json --seed 1");
        if let Some([least, most]) = fault.simulated_percent {
            let test = &read_json(&dir.path("sim.json"))["suites"][0]["tests"][0];
            let count = |key: &str| test[key].as_u64().expect(key);
            let percent = 100 * count("failed") / count("runs");
            assert!((least..=most).contains(&percent), "{percent} % fail");
            continue;
        }
        run("--json real.json --clock real --jobs 40");
        // No seed fixes the real runs, so only a difference that chance hardly ever makes counts.
        for reports in ["sim.json real.json", "real.json sim.json"] {
            grader(&dir, &format!("compare {reports} --alpha 0.00001")).assert().success();
        }
    }
}
