//! Retries a failing seed before the failure costs points.
//!
//! The seed determines the run, so a real failure occurs again. A failure that does not occur again
//! was caused by the machine, or by a nondeterministic submission. The [`Cause`] of the first run
//! decides how often the seed is retried. The cause is derived from wait statuses and from the
//! grader's own limits, never from the submission's output.
//!
//! - **A failed check, or a panic in Rust,** counts as a failure. Only the first such seed of a
//!   test is retried, to detect a nondeterministic submission. If a Go test starts programs, and
//!   two retries pass with the same trace, the run counts as passed.
//! - **A crash or an exit** counts as a failure, unless the seed passes [`PASSES_TO_REPLACE_CRASH`]
//!   times with the same trace before it has failed [`MAX_CRASHES`] times.
//! - **An exceeded limit** on wall-clock time, memory or disk counts as a failure, unless two
//!   retries pass with the same trace. A single pass could hide an occasional hang.
//! - **A run that was killed from outside, or could not start a process,** counts as a failure if
//!   the same happens in each of up to five attempts. On the real clock, only this kind of failure
//!   is retried.
//!
//! The result of a run is undetermined in these cases:
//!
//! - The machine fails its [check](check_machine) in every attempt, or once on the real clock.
//! - The run was killed or could not start a process, and its retry passes, but the seed does not
//!   determine the run.
//! - The retry passes, but retries have already replaced too many results of the test (see
//!   [`BASE_REPLACEMENT_LIMIT`]).

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

use protocol::{Cause, Clock, FailureKind};
use reports::disturbed;
use runner::{Ending, RunResult};

use super::control::check_machine;

/// Delays before the successive retries of a run that is repeatedly killed or refused a resource.
const RETRY_DELAYS: [Duration; 3] =
    [Duration::from_millis(20), Duration::from_millis(100), Duration::from_millis(500)];

/// If the system refuses a resource to a retry that takes more than this many wall-clock seconds,
/// the run is not retried again. A temporary shortage would have ended within that time.
const LONG_RUN_S: f64 = 10.0;

/// Retries may replace the results of at most this many runs of a test, plus a tenth of the test's
/// runs. Beyond that limit, a failed run whose retry passes is undetermined, because the submission
/// may have caused the failures.
const BASE_REPLACEMENT_LIMIT: u64 = 5;

/// Number of passing retries that are needed to count a crashed run as passed. The retries must
/// have the same trace, and must pass before the seed has crashed [`MAX_CRASHES`] times. If a
/// submission crashes at random in a third of its runs, about one crash in 25 is counted as a pass.
const PASSES_TO_REPLACE_CRASH: usize = 12;
/// Number of crashes with the same seed after which the crash counts as a failure.
const MAX_CRASHES: usize = 3;

const NONDETERMINISM_NOTE: &str = "a second run with the same seed passed, and the grader found no \
    problem with this machine. The submission is therefore not deterministic";

/// The state for retrying the failed runs of one test.
#[derive(Debug, Default)]
pub(crate) struct RetryState {
    /// Maximum number of runs whose result may be replaced by a retry.
    max_replacements: u64,
    /// Whether the test spawns programs. The judge cannot see when such a program is killed.
    pub(super) starts_programs: bool,
    /// Whether a failure without a [`Cause`] was retried and still counted as a failure. Later
    /// failures of this kind are then not retried.
    has_confirmed_failure: AtomicBool,
    /// Whether a crash was retried and still counted as a failure. A later crash then counts as a
    /// failure as soon as it happens a second time.
    has_confirmed_crash: AtomicBool,
    /// Whether a run was still killed or refused a resource after all [`RETRY_DELAYS`]. Later runs
    /// then get no delayed retries.
    is_disturbance_persistent: AtomicBool,
    /// Number of runs whose result a retry has replaced, or would have replaced without the limit
    /// `max_replacements`.
    disturbed_runs: AtomicU64,
}

impl RetryState {
    /// Creates the retry state for a test with `count` runs.
    pub(crate) fn new(count: u64, starts_programs: bool) -> Self {
        Self {
            max_replacements: BASE_REPLACEMENT_LIMIT + count / 10,
            starts_programs,
            ..Self::default()
        }
    }

    /// Returns the number of runs whose result was replaced by the result of a retry.
    pub(crate) fn replaced_runs(&self) -> u64 {
        self.disturbed_runs.load(Relaxed).min(self.max_replacements)
    }

    /// Returns the final result of a run whose first attempt produced `first`. Calls `retry` to
    /// execute the same run again if necessary.
    pub(crate) fn final_result(
        &self,
        first: RunResult,
        mut retry: impl FnMut() -> RunResult,
    ) -> RunResult {
        let is_real_clock = first.clock == Clock::Real;
        match FailureClass::from_result(&first) {
            None => first,
            Some(FailureClass::Ordinary) => self.resolve_ordinary_failure(first, retry),
            Some(FailureClass::Died | FailureClass::Limit | FailureClass::Internal)
                if is_real_clock =>
            {
                first
            }
            Some(FailureClass::Machine) if is_real_clock => mark_undetermined(first),
            Some(FailureClass::Died) => self.resolve_crash(first, retry),
            Some(class) => {
                let second = self.retry_until_undisturbed(&mut retry);
                match FailureClass::from_result(&second) {
                    _ if second.ending == Ending::Cancelled => second,
                    Some(FailureClass::Machine) => mark_undetermined(second),
                    Some(FailureClass::Internal) => second,
                    Some(second_class) if second_class == class => first,
                    Some(FailureClass::Died) if !is_real_clock => self.resolve_crash(second, retry),
                    _ if second.earns_points() && trace_hash(&second).is_none() => match class {
                        FailureClass::Limit | FailureClass::Internal => first,
                        _ => mark_undetermined(first),
                    },
                    _ if second.earns_points() && class == FailureClass::Limit => {
                        self.confirm_pass(first, second, retry)
                    }
                    _ => self.replace_result(first, second),
                }
            }
        }
    }

    /// Returns the final result of a run that exceeded a limit in its first attempt, but passed in
    /// its second attempt.
    ///
    /// The pass counts only if a third attempt passes with the same trace as the second. Otherwise,
    /// the same seed gives different runs, so the submission itself may have caused the first
    /// failure.
    fn confirm_pass(
        &self,
        first: RunResult,
        second: RunResult,
        mut retry: impl FnMut() -> RunResult,
    ) -> RunResult {
        let third = self.retry_until_undisturbed(&mut retry);
        match FailureClass::from_result(&third) {
            _ if third.ending == Ending::Cancelled => third,
            Some(FailureClass::Machine) => mark_undetermined(third),
            Some(FailureClass::Internal) => third,
            _ if third.earns_points() && trace_hash(&third) == trace_hash(&second) => {
                self.replace_result(first, second)
            }
            _ => mark_nondeterministic(first),
        }
    }

    /// Returns the final result of a run in which a process crashed or exited. A bug looks the same
    /// as a brief shortage of threads or memory, so many passing retries are required before the
    /// machine is blamed.
    fn resolve_crash(&self, first: RunResult, mut retry: impl FnMut() -> RunResult) -> RunResult {
        let (mut crashes, mut passes, mut last_pass) = (1, 0, None::<RunResult>);
        loop {
            let next = self.retry_until_undisturbed(&mut retry);
            match FailureClass::from_result(&next) {
                _ if next.ending == Ending::Cancelled => return next,
                Some(FailureClass::Machine) => return mark_undetermined(next),
                Some(FailureClass::Internal) => return next,
                Some(FailureClass::Died | FailureClass::Killed | FailureClass::Limit) => {
                    crashes += 1;
                    if crashes == MAX_CRASHES || self.has_confirmed_crash.load(Relaxed) {
                        break;
                    }
                    thread::sleep(RETRY_DELAYS[1]);
                }
                _ if !next.earns_points() && last_pass.is_none() => {
                    return self.replace_result(first, next);
                }
                // The seed does not determine this run, so a pass proves nothing. Keep the crash as
                // the result.
                _ if trace_hash(&next).is_none() => return first,
                _ if !next.earns_points()
                    || last_pass
                        .as_ref()
                        .is_some_and(|previous| trace_hash(previous) != trace_hash(&next)) =>
                {
                    break;
                }
                _ if passes + 1 == PASSES_TO_REPLACE_CRASH => {
                    return self.replace_result(first, next);
                }
                _ => (passes, last_pass) = (passes + 1, Some(next)),
            }
        }
        self.has_confirmed_crash.store(true, Relaxed);
        if last_pass.is_some() { mark_nondeterministic(first) } else { first }
    }

    /// Returns the final result of a failed run that shows no sign of a machine fault.
    ///
    /// The failure is kept, with one exception. If the test spawns programs, one of these programs
    /// may have been killed unnoticed. In such a test, the run counts as passed if two retries pass
    /// with the same trace.
    fn resolve_ordinary_failure(
        &self,
        mut first: RunResult,
        mut retry: impl FnMut() -> RunResult,
    ) -> RunResult {
        if trace_hash(&first).is_none() || self.has_confirmed_failure.load(Relaxed) {
            return first;
        }
        let second = self.retry_until_undisturbed(&mut retry);
        if second.earns_points() {
            if self.starts_programs && trace_hash(&second) != trace_hash(&first) {
                let third = self.retry_until_undisturbed(&mut retry);
                if third.earns_points() && trace_hash(&third) == trace_hash(&second) {
                    return self.replace_result(first, second);
                }
            }
            first = mark_nondeterministic(first);
        }
        self.has_confirmed_failure.store(true, Relaxed);
        first
    }

    /// Retries the run once. Retries a few more times, with delays, as long as the run is killed,
    /// is refused a resource, or fails because of the machine or the toolkit.
    fn retry_until_undisturbed(&self, retry: &mut impl FnMut() -> RunResult) -> RunResult {
        let is_disturbed = |result: &_| {
            matches!(
                FailureClass::from_result(result),
                Some(FailureClass::Killed | FailureClass::Machine | FailureClass::Internal)
            )
        };
        let mut result = retry();
        for delay in RETRY_DELAYS {
            let has_waited = result.cause == Some(Cause::Refused) && result.wall_s > LONG_RUN_S;
            if !is_disturbed(&result) || has_waited || self.is_disturbance_persistent.load(Relaxed)
            {
                return result;
            }
            thread::sleep(delay);
            result = retry();
        }
        self.is_disturbance_persistent.fetch_or(is_disturbed(&result), Relaxed);
        result
    }

    /// Returns the retry's result `second` in place of `first`. If `second` passed but the test has
    /// reached `max_replacements`, returns `first` marked as undetermined.
    fn replace_result(&self, first: RunResult, second: RunResult) -> RunResult {
        let is_over_limit = self.disturbed_runs.fetch_add(1, Relaxed) >= self.max_replacements;
        if is_over_limit && second.earns_points() { mark_undetermined(first) } else { second }
    }
}

/// Returns the final result of a run that is not used for a grade, and therefore is not retried. If
/// the run could not start a process and the machine lacks resources, the result becomes
/// undetermined.
pub(super) fn result_without_retry(result: RunResult) -> RunResult {
    if result.cause != Some(Cause::Refused) {
        return result;
    }
    let result = check_machine(result, false);
    if result.cause == Some(Cause::Machine) { mark_undetermined(result) } else { result }
}

/// A class of failures that share a retry rule. The class depends on the failure's [`Cause`],
/// except that toolkit errors and failures without a cause each form their own class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FailureClass {
    Ordinary,
    Died,
    Limit,
    Killed,
    Machine,
    Internal,
}

impl FailureClass {
    /// Classifies the failure of a run. Returns `None` if the run costs no points, needs the real
    /// clock, or is already undetermined.
    fn from_result(result: &RunResult) -> Option<Self> {
        let kind = result.failure().filter(|_| !result.earns_points())?.kind;
        Some(match result.cause {
            _ if kind == FailureKind::Internal => Self::Internal,
            _ if kind.says_nothing() => return None,
            Some(Cause::Died) => Self::Died,
            Some(Cause::Limit) => Self::Limit,
            Some(Cause::Killed | Cause::Refused) => Self::Killed,
            Some(Cause::Machine) => Self::Machine,
            _ => Self::Ordinary,
        })
    }
}

/// Returns the hash of a run's trace. Returns `None` if the seed does not determine the run, or if
/// the run was cut short.
fn trace_hash(result: &RunResult) -> Option<&str> {
    let record = result.record.as_ref().filter(|_| result.clock == Clock::Sim)?;
    Some(record.trace_hash.as_str()).filter(|hash| !hash.is_empty())
}

fn mark_nondeterministic(mut result: RunResult) -> RunResult {
    if let Ending::Failed(failure) = &mut result.ending {
        failure.details.push(NONDETERMINISM_NOTE.to_owned());
    }
    result
}

fn mark_undetermined(mut result: RunResult) -> RunResult {
    if let Ending::Failed(failure) = &mut result.ending {
        *failure = disturbed::undetermined(failure);
        result.cause = Some(Cause::Machine);
    }
    result
}

#[cfg(test)]
mod tests {
    use protocol::{Failure, Record, Request};
    use runner::Log;

    use super::*;

    /// Creates the run result that `letter` stands for:
    ///
    /// - `p`: passes
    /// - `o`: passes with another trace
    /// - `c`: fails a check
    /// - `d`: dies
    /// - `h`: hangs
    /// - `k`: is killed
    /// - `r`: is refused a thread
    /// - `m`: fails because the machine lacks resources
    fn run_result(letter: char, clock: Clock) -> RunResult {
        let ending = match letter {
            'p' | 'o' => Ending::Passed,
            _ => Ending::Failed(Failure::new(FailureKind::Crash, "out of memory (SIGKILL)")),
        };
        let cause = match letter {
            'd' => Some(Cause::Died),
            'h' => Some(Cause::Limit),
            'k' => Some(Cause::Killed),
            'r' => Some(Cause::Refused),
            'm' => Some(Cause::Machine),
            _ => None,
        };
        let record = Record::passed(&Request::new("test", 1, String::new()));
        let record = Some(Record { trace_hash: letter.to_string(), ..record });
        let (exit, log) = (String::new(), Log::default());
        RunResult {
            clock,
            ending,
            cause,
            record,
            exit,
            wall_s: 0.0,
            used: runner::UsedTime::default(),
            log,
            pages: Vec::new(),
            evidence: None,
        }
    }

    /// Feeds the runs in `letters` to the retry logic. Returns the letter of each final result, or
    /// `?` for an undetermined result.
    fn final_letters(letters: &str, clock: Clock, starts_programs: bool) -> String {
        let retries = RetryState::new(1, starts_programs);
        let mut runs = letters.chars().map(|letter| run_result(letter, clock));
        let mut results = String::new();
        while let Some(first) = runs.next() {
            let result = retries.final_result(first, || runs.next().expect("no further run"));
            let is_undetermined =
                result.failure().is_some_and(|failure| failure.kind.says_nothing());
            results +=
                if is_undetermined { "?" } else { &result.record.as_ref().unwrap().trace_hash };
        }
        results
    }

    #[test]
    fn only_the_first_failed_check_of_a_test_is_retried() {
        assert_eq!(final_letters("ppp", Clock::Sim, false), "ppp");
        assert_eq!(final_letters("pccpcc", Clock::Sim, false), "pcpcc");
        assert_eq!(final_letters("pccpcc", Clock::Sim, true), "pcpcc");
    }

    #[test]
    fn retry_replaces_only_failures_that_the_machine_could_have_caused() {
        let cases = [
            ("kp", "p"),
            ("kkkp", "p"),
            ("hpp", "p"),
            ("hpo", "h"),
            ("hph", "h"),
            ("rp", "p"),
            ("mp", "p"),
            ("cckpkc", "cpc"),
            ("hh", "h"),
            ("kkkkk", "k"),
            ("rrrrr", "r"),
            ("mmmmm", "?"),
            ("cp", "c"),
            ("kpkpkpkpkpkp", "ppppp?"),
        ];
        for (runs, expected) in cases {
            assert_eq!(final_letters(runs, Clock::Sim, false), expected, "{runs}");
        }
    }

    #[test]
    fn failed_test_that_spawns_programs_needs_two_passing_retries() {
        assert_eq!(final_letters("cpp", Clock::Sim, true), "p");
        assert_eq!(final_letters("cpc", Clock::Sim, true), "c");
    }

    #[test]
    fn crash_is_ignored_only_after_many_identical_passing_retries() {
        let passes = "p".repeat(PASSES_TO_REPLACE_CRASH);
        for prefix in ["d", "dd", "kd", "dk"] {
            assert_eq!(
                final_letters(&format!("{prefix}{passes}"), Clock::Sim, false),
                "p",
                "{prefix}"
            );
        }
        let cases = [("ddd", "d"), ("ddddd", "dd"), ("dppdpd", "d"), ("dpo", "d"), ("dmmmm", "?")];
        for (runs, expected) in cases {
            assert_eq!(final_letters(runs, Clock::Sim, false), expected, "{runs}");
        }
    }

    #[test]
    fn retry_never_turns_a_failure_into_a_pass_on_the_real_clock() {
        for (runs, expected) in [("pchdm", "pchd?"), ("kp", "?"), ("kkkkk", "k")] {
            assert_eq!(final_letters(runs, Clock::Real, false), expected, "{runs}");
        }
    }
}
