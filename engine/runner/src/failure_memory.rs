//! Remembers the failed tests of a package, so that a rare bug does not look fixed.
//!
//! `grader run` and `cargo test` share one file for each package, in the history folder. A
//! remembered test first repeats its failed seed. An edit can change what that seed does, so the
//! test also gets extra runs with new seeds. The failure is forgotten when the seed and enough new
//! runs have passed.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{fs, io};

use protocol::{Clock, Failure, FailureKind, Policy};
use serde::{Deserialize, Serialize};

use crate::shared_file;

/// A test gets no further extra run in a command after its runs have taken this long in total. The
/// next command continues with the remaining runs.
pub const EXTRA_TIME_PER_TEST: Duration = Duration::from_secs(10);

/// Number of failures that the extra runs should produce on average if the bug still exists. The
/// runs then miss the bug about once in 1000 times.
const EXPECTED_FAILURES: u64 = 7;

/// Number of passed runs that are added to the observed runs to estimate a failure rate. One
/// failure in one run then means a rate of 9 %, and not of 100 %.
const ASSUMED_PASSES: u64 = 10;

/// If at least this many tests of a suite fail in every run of one command, their bug is not rare.
/// These tests then share the extra runs.
const MIN_SHARING_TESTS: u64 = 4;

/// A test, with the conditions under which its failure can be expected again.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TestKey {
    /// Full ID of the test.
    pub id: String,
    /// The name that the test has in its original course.
    pub course_name: String,
    /// The clock of the test's runs.
    pub clock: Clock,
    /// The scheduling policy of the test's runs.
    pub policy: Policy,
}

impl TestKey {
    fn suite(&self) -> Option<&str> {
        self.id.split('/').next()
    }
}

/// The data that is needed to repeat a failed run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FailedRun {
    /// Seed of the run.
    pub seed: u64,
    /// Whether each server had its own process.
    pub was_isolated: bool,
    /// The `grader replay` command for the run.
    pub replay: String,
}

/// The results of one test in one command.
#[derive(Clone, Debug)]
pub struct TestResults {
    /// The test that ran.
    pub test: TestKey,
    /// Number of runs that passed.
    pub passed: u64,
    /// Number of runs that failed.
    pub failed: u64,
    /// The first run with a failure that [is worth remembering](is_memorable).
    pub failed_run: Option<FailedRun>,
    /// Whether the remembered seed was one of the runs.
    pub has_repeated_seed: bool,
    /// Whether the seeds were random. Passes with fixed seeds do not count, because they may be the
    /// same runs in each command.
    pub has_random_seeds: bool,
}

/// Returns whether `failure` shows a bug. Unimplemented code and errors of the machine do not.
pub fn is_memorable(failure: &Failure) -> bool {
    failure.kind != FailureKind::NotImplemented && !failure.kind.says_nothing()
}

/// A failure that has not been shown to be fixed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RememberedFailure {
    /// The test that failed.
    pub test: TestKey,
    /// The latest failed run.
    pub run: FailedRun,
    /// The time of the latest failure.
    pub failed_at: SystemTime,
    /// Whether the seed of `run` has passed since the latest failure.
    has_seed_passed: bool,
    /// Number of runs that have passed since the latest failure.
    passes: u64,
    /// Number of passes that the failure rate of the latest command requires.
    needed_passes: u64,
    /// Number of passes that earlier commands required. A typing error that fails every run must
    /// not replace the memory of a rare bug.
    earlier_needed_passes: u64,
    /// ID of the command in which the test failed, if no run passed in that command.
    broken_in: Option<String>,
    /// Number of tests among which `needed_passes` is divided.
    sharing_tests: u64,
}

impl RememberedFailure {
    /// Returns the failed run, unless its seed has passed since.
    pub fn run_to_repeat(&self) -> Option<&FailedRun> {
        (!self.has_seed_passed).then_some(&self.run)
    }

    /// Returns how many more runs must pass before the failure is forgotten.
    pub fn missing_passes(&self) -> u64 {
        self.required_passes().saturating_sub(self.passes).max(u64::from(!self.has_seed_passed))
    }

    fn required_passes(&self) -> u64 {
        self.needed_passes.div_ceil(self.sharing_tests.max(1)).max(self.earlier_needed_passes)
    }
}

/// The file with the remembered failures of one package.
#[derive(Clone, Debug)]
pub struct FailureMemory(pub PathBuf);

impl FailureMemory {
    /// Returns all remembered failures.
    pub fn failures(&self) -> Vec<RememberedFailure> {
        shared_file::read(&self.0)
    }

    /// Forgets all failures.
    ///
    /// # Errors
    /// Fails if the file exists, but cannot be removed.
    pub fn forget(&self) -> io::Result<()> {
        match fs::remove_file(&self.0) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// Remembers the failures in `results`, and forgets the failures that now have enough passes.
    /// `command_id` is the same for all results of one command of the user.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn record(&self, results: &[TestResults], command_id: &str) -> io::Result<()> {
        let failures = self.failures();
        let is_relevant = |results: &TestResults| {
            results.failed_run.is_some() || failures.iter().any(|known| known.test == results.test)
        };
        if !results.iter().any(is_relevant) {
            return Ok(());
        }
        let change = |failures: &mut Vec<RememberedFailure>| {
            for results in results {
                apply(failures, results, command_id);
            }
        };
        fs::create_dir_all(self.0.parent().unwrap_or(Path::new(".")))
            .and_then(|()| shared_file::update(&self.0, change).map(drop))
            .map_err(|error| {
                let file = self.0.display();
                io::Error::other(format!("cannot remember the failed tests in `{file}`: {error}"))
            })
    }
}

fn apply(failures: &mut Vec<RememberedFailure>, results: &TestResults, command_id: &str) {
    let known = failures.extract_if(.., |known| known.test == results.test).next();
    let failed_at = SystemTime::now();
    match (known, &results.failed_run) {
        // A seed that is known to fail says nothing about the failure rate.
        (Some(known), Some(run)) if known.run.seed == run.seed => {
            let run = run.clone();
            let known = RememberedFailure { run, failed_at, ..known };
            failures.push(RememberedFailure { has_seed_passed: false, passes: 0, ..known });
        }
        (known, Some(run)) => {
            let runs = results.passed + results.failed + ASSUMED_PASSES;
            failures.push(RememberedFailure {
                test: results.test.clone(),
                run: run.clone(),
                failed_at,
                has_seed_passed: false,
                passes: 0,
                needed_passes: (EXPECTED_FAILURES * runs).div_ceil(results.failed.max(1)),
                earlier_needed_passes: known.map_or(0, |known| known.required_passes()),
                broken_in: (results.passed == 0).then(|| command_id.to_owned()),
                sharing_tests: 1,
            });
            share_extra_runs(failures, &results.test, command_id);
        }
        (Some(mut known), None) => {
            if results.has_random_seeds && results.failed == 0 {
                known.passes += results.passed;
                known.has_seed_passed |= results.has_repeated_seed;
            }
            failures.extend((known.missing_passes() > 0).then_some(known));
        }
        (None, None) => {}
    }
}

/// Divides the extra runs among the tests of the suite of `test` that failed in every run of the
/// command, if there are enough such tests.
fn share_extra_runs(failures: &mut [RememberedFailure], test: &TestKey, command_id: &str) {
    let is_sharing = |failure: &&mut RememberedFailure| {
        failure.broken_in.as_deref() == Some(command_id) && failure.test.suite() == test.suite()
    };
    let sharing: Vec<_> = failures.iter_mut().filter(is_sharing).collect();
    let count = sharing.len() as u64;
    for failure in sharing.into_iter().filter(|_| count >= MIN_SHARING_TESTS) {
        failure.sharing_tests = count;
    }
}

/// Returns the line that tells the user about the additional runs for `failures`, or `None` if
/// there are no failures.
pub fn announcement<'a>(
    failures: impl IntoIterator<Item = &'a RememberedFailure>,
) -> Option<String> {
    let failures: Vec<_> = failures.into_iter().collect();
    let has_seed = failures.iter().any(|failure| failure.run_to_repeat().is_some());
    let seeds = if has_seed { ", failed seed first" } else { "" };
    let (tests, runs) = describe(&failures)?;
    Some(format!("{tests} failed before, and must pass {runs}{seeds}"))
}

/// Returns a note that `failures` are still remembered, although their tests have just passed.
/// `count_option` is the option with which the user has limited the runs, if any.
pub fn reminder<'a>(
    failures: impl IntoIterator<Item = &'a RememberedFailure>,
    count_option: Option<&str>,
) -> Option<String> {
    let failures: Vec<_> = failures.into_iter().collect();
    let (tests, runs) = describe(&failures)?;
    let lacks_only_seeds =
        failures.iter().all(|failure| failure.passes >= failure.required_passes());
    let missing = match failures.len() {
        1 if lacks_only_seeds => "with the seed that failed",
        _ if lacks_only_seeds => "with the seeds that failed",
        _ => &runs,
    };
    let change = count_option.map_or_default(|option| format!(" without `{option}`"));
    Some(format!(
        "note: {tests} failed before, and must still pass {missing}. To continue, run the tests \
         again{change}"
    ))
}

/// Describes the tests of `failures`, and their missing runs. Returns `None` for an empty list.
fn describe(failures: &[&RememberedFailure]) -> Option<(String, String)> {
    let tests = match failures {
        [] => return None,
        [failure] => failure.test.id.clone(),
        _ => format!("{} tests", failures.len()),
    };
    let runs: u64 = failures.iter().map(|failure| failure.missing_passes()).sum();
    Some((tests, format!("{runs} more {}", if runs == 1 { "run" } else { "runs" })))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The results of a command in which the test `id` had no failure.
    fn passes(id: &str, passed: u64) -> TestResults {
        let test = TestKey {
            id: id.into(),
            course_name: String::new(),
            clock: Clock::Sim,
            policy: Policy::default(),
        };
        TestResults {
            test,
            passed,
            failed: 0,
            failed_run: None,
            has_repeated_seed: true,
            has_random_seeds: true,
        }
    }

    fn failure(id: &str, failed: u64, runs: u64, seed: u64) -> TestResults {
        let run = FailedRun { seed, was_isolated: false, replay: String::new() };
        TestResults { failed, failed_run: Some(run), ..passes(id, runs - failed) }
    }

    /// Applies each list of results as one command, and returns the passes that are still missing.
    fn missing_after(commands: &[&[TestResults]]) -> Vec<u64> {
        let mut failures = Vec::new();
        for (number, results) in commands.iter().enumerate() {
            for results in *results {
                apply(&mut failures, results, &number.to_string());
            }
        }
        failures.iter().map(RememberedFailure::missing_passes).collect()
    }

    #[test]
    fn rarer_failure_needs_more_passes() {
        let missing = |failed, runs| missing_after(&[&[failure("a/x", failed, runs, 1)]]);
        assert_eq!([missing(50, 50), missing(1, 1), missing(1, 50)], [[9], [77], [420]]);
    }

    #[test]
    fn extra_runs_almost_always_find_a_bug_that_fails_one_run_in_ten() {
        for runs in 1..100 {
            for failed in 1..=1 + runs / 7 {
                let missing = missing_after(&[&[failure("a/x", failed, runs, 1)]])[0];
                assert!(0.9_f64.powf(missing as f64) < 0.01, "{failed} of {runs}: {missing}");
            }
        }
    }

    #[test]
    fn failure_is_forgotten_when_the_passes_of_several_commands_add_up() {
        let failed = &[failure("a/x", 1, 1, 1)];
        assert_eq!(missing_after(&[failed, &[passes("a/x", 70)], &[passes("a/y", 70)]]), [7]);
        assert_eq!(missing_after(&[failed, &[passes("a/x", 70)], &[passes("a/x", 7)]]), [0; 0]);
    }

    #[test]
    fn failure_stays_until_its_seed_has_passed() {
        let without_seed = TestResults { has_repeated_seed: false, ..passes("a/x", 1000) };
        assert_eq!(missing_after(&[&[failure("a/x", 1, 1, 1)], &[without_seed]]), [1]);
    }

    #[test]
    fn reminder_names_the_seed_if_enough_other_runs_have_passed() {
        let reminder_after = |passed| {
            let mut failures = Vec::new();
            apply(&mut failures, &failure("a/x", 1, 1, 1), "1");
            let without_seed = TestResults { has_repeated_seed: false, ..passes("a/x", passed) };
            apply(&mut failures, &without_seed, "2");
            reminder(&failures, Some("--count")).unwrap()
        };
        assert!(reminder_after(70).contains("must still pass 7 more runs."));
        assert!(reminder_after(77).contains("must still pass with the seed that failed."));
    }

    #[test]
    fn passes_with_fixed_seeds_or_another_policy_do_not_count() {
        let fixed = TestResults { has_random_seeds: false, ..passes("a/x", 1000) };
        let mut fifo = passes("a/x", 1000);
        fifo.test.policy = Policy::Fifo;
        assert_eq!(missing_after(&[&[failure("a/x", 1, 1, 1)], &[fixed], &[fifo]]), [77]);
    }

    #[test]
    fn frequent_failure_does_not_replace_a_rare_failure() {
        let commands: [&[_]; 3] =
            [&[failure("a/x", 1, 50, 1)], &[passes("a/x", 400)], &[failure("a/x", 50, 50, 2)]];
        assert_eq!(missing_after(&commands), [420]);
    }

    #[test]
    fn repeated_seed_does_not_change_the_failure_rate() {
        let commands: [&[_]; 2] = [&[failure("a/x", 50, 50, 1)], &[failure("a/x", 1, 1, 1)]];
        assert_eq!(missing_after(&commands), [9]);
    }

    #[test]
    fn tests_share_extra_runs_only_if_one_command_broke_many_in_a_suite() {
        let broken = ["a/1", "a/2", "a/3", "a/4", "b/1"].map(|id| failure(id, 1, 1, 1));
        assert_eq!(missing_after(&[&broken]), [20, 20, 20, 20, 77]);
        assert_eq!(missing_after(&[&broken[..3], &broken[3..]]), [77; 5]);
    }

    #[test]
    fn damaged_file_is_replaced_and_passes_alone_create_no_file() {
        let folder = tempfile::tempdir().unwrap();
        let memory = FailureMemory(folder.path().join("new/failures.json"));
        memory.record(&[passes("a/x", 1)], "1").unwrap();
        assert!(!memory.0.exists());
        memory.record(&[failure("a/x", 1, 1, 1)], "2").unwrap();
        fs::write(&memory.0, vec![0xff; 5000]).unwrap();
        memory.record(&[failure("a/y", 1, 1, 1)], "3").unwrap();
        let line = announcement(&memory.failures()).unwrap();
        assert_eq!(line, "a/y failed before, and must pass 77 more runs, failed seed first");
    }
}
