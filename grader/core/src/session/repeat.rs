//! Runs a failing seed again before it costs points.
//!
//! A seed fixes a run, so a real failure comes back. One that does not came from the machine, or
//! from a submission that is not deterministic. The [`Cause`] of the first run decides how often
//! the seed is retried. It comes from wait statuses and from the grader's own limits, never from
//! what a submission prints.
//!
//! - **A failed check, or a panic in Rust,** always counts. A test's first such seed runs again
//!   only to tell whether the submission is deterministic. The exception is a Go test that starts
//!   programs: two passes with the same trace replace its failure.
//! - **A crash or an exit** counts, unless the seed passes [`PASSES_AFTER_DEATH`] times with the
//!   same trace before it has failed [`MOST_DEATHS`] times.
//! - **An exceeded limit** on wall time, memory or disk counts if the next run exceeds one, too.
//! - **A run that was killed from outside, or was refused a process,** counts as failed if that
//!   happens in each of up to five tries. On the real clock, only this kind is retried.
//!
//! A run is undetermined in these cases:
//!
//! - The machine fails its [check](checked) in every try, or once on the real clock.
//! - The run was killed or refused a process, no seed fixes it, and its retry passes.
//! - Its retry passes, but its test has used up its replacements: see [`MOST_REPLACED`].

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

use protocol::{Cause, Clock, FailureKind};
use reports::disturbed;
use runner::{Ending, RunResult};

use super::control::checked;

/// Pauses before the further tries of a run that is killed or refused something again and again.
const PAUSES: [Duration; 3] =
    [Duration::from_millis(20), Duration::from_millis(100), Duration::from_millis(500)];

/// Wall seconds of a run that has outlasted a passing shortage without any pause.
const LONG_S: f64 = 10.0;

/// A test may have this many runs replaced, and a tenth of its runs. More leave it undetermined,
/// since the submission may be the cause.
const MOST_REPLACED: u64 = 5;

/// A death is replaced if the seed passes so often, with one trace, before it has died
/// [`MOST_DEATHS`] times. A submission that crashes at random in a third of its runs does that once
/// in 25 times.
const PASSES_AFTER_DEATH: usize = 12;
const MOST_DEATHS: usize = 3;

const NOT_DETERMINISTIC: &str = "the same seed passed in a second run, and nothing points at the \
                                 machine: the submission is not deterministic";

/// The repetitions of one test.
#[derive(Debug, Default)]
pub struct Repeats {
    /// The most runs that may be replaced.
    most: u64,
    /// Whether the test starts programs, whose death its judge does not see.
    pub(super) starts_programs: bool,
    /// Whether a failure without a [`Cause`] stands, so that others need no second run.
    has_failed: AtomicBool,
    /// Whether a death stands, so that others stand as soon as they repeat.
    has_died: AtomicBool,
    /// Whether a signal or a refusal outlasted all [`PAUSES`], so that further ones get none.
    is_persistent: AtomicBool,
    /// Runs whose failure did not repeat.
    disturbed: AtomicU64,
}

impl Repeats {
    /// For a test with `count` runs.
    pub fn new(count: u64, starts_programs: bool) -> Self {
        Self { most: MOST_REPLACED + count / 10, starts_programs, ..Self::default() }
    }

    /// Returns the number of runs in whose place a later run counts.
    pub fn replaced(&self) -> u64 {
        self.disturbed.load(Relaxed).min(self.most)
    }

    /// Returns the result that counts for a run that gave `first`. `again` makes the same run.
    pub fn settle(&self, first: RunResult, mut again: impl FnMut() -> RunResult) -> RunResult {
        let is_real = first.clock == Clock::Real;
        match Way::of(&first) {
            None => first,
            Some(Way::Own) => self.settle_own(first, again),
            Some(Way::Died | Way::Limit | Way::Internal) if is_real => first,
            Some(Way::Machine) if is_real => undetermined(first),
            Some(Way::Died) => self.settle_death(first, again),
            Some(way) => {
                let second = self.undisturbed(&mut again);
                match Way::of(&second) {
                    _ if second.ending == Ending::Cancelled => second,
                    Some(Way::Machine) => undetermined(second),
                    Some(Way::Internal) => second,
                    Some(same) if same == way => first,
                    Some(Way::Died) if !is_real => self.settle_death(second, again),
                    _ if second.passed() && hash(&second).is_none() => match way {
                        Way::Limit | Way::Internal => first,
                        _ => undetermined(first),
                    },
                    _ => self.replace(first, second),
                }
            }
        }
    }

    /// Settles the death of a process. A bug looks the same as a thread or memory that was refused
    /// for a moment, so it takes many passes to blame the machine.
    fn settle_death(&self, first: RunResult, mut again: impl FnMut() -> RunResult) -> RunResult {
        let (mut deaths, mut passes, mut passed) = (1, 0, None::<RunResult>);
        loop {
            let next = self.undisturbed(&mut again);
            match Way::of(&next) {
                _ if next.ending == Ending::Cancelled => return next,
                Some(Way::Machine) => return undetermined(next),
                Some(Way::Internal) => return next,
                Some(Way::Died | Way::Killed | Way::Limit) => {
                    deaths += 1;
                    if deaths == MOST_DEATHS || self.has_died.load(Relaxed) {
                        break;
                    }
                    thread::sleep(PAUSES[1]);
                }
                _ if !next.passed() && passed.is_none() => return self.replace(first, next),
                // No seed fixes this run, so a pass says nothing of the death.
                _ if hash(&next).is_none() => return first,
                _ if !next.passed()
                    || passed.as_ref().is_some_and(|it| hash(it) != hash(&next)) =>
                {
                    break;
                }
                _ if passes + 1 == PASSES_AFTER_DEATH => return self.replace(first, next),
                _ => (passes, passed) = (passes + 1, Some(next)),
            }
        }
        self.has_died.store(true, Relaxed);
        if passed.is_some() { not_deterministic(first) } else { first }
    }

    /// Settles a failure in which nothing points at the machine. It stands, unless a program that
    /// the test started may have been killed unseen, and two more runs pass with the same trace.
    fn settle_own(&self, mut first: RunResult, mut again: impl FnMut() -> RunResult) -> RunResult {
        if hash(&first).is_none() || self.has_failed.load(Relaxed) {
            return first;
        }
        let second = self.undisturbed(&mut again);
        if second.passed() {
            if self.starts_programs && hash(&second) != hash(&first) {
                let third = self.undisturbed(&mut again);
                if third.passed() && hash(&third) == hash(&second) {
                    return self.replace(first, second);
                }
            }
            first = not_deterministic(first);
        }
        self.has_failed.store(true, Relaxed);
        first
    }

    /// Makes the run again, and a few more times while it is killed or refused something.
    fn undisturbed(&self, again: &mut impl FnMut() -> RunResult) -> RunResult {
        let is_disturbed = |result: &_| {
            matches!(Way::of(result), Some(Way::Killed | Way::Machine | Way::Internal))
        };
        let mut result = again();
        for pause in PAUSES {
            let has_waited = result.cause == Some(Cause::Refused) && result.wall_s > LONG_S;
            if !is_disturbed(&result) || has_waited || self.is_persistent.load(Relaxed) {
                return result;
            }
            thread::sleep(pause);
            result = again();
        }
        self.is_persistent.fetch_or(is_disturbed(&result), Relaxed);
        result
    }

    fn replace(&self, first: RunResult, second: RunResult) -> RunResult {
        let is_too_often = self.disturbed.fetch_add(1, Relaxed) >= self.most;
        if is_too_often && second.passed() { undetermined(first) } else { second }
    }
}

/// Returns the result that counts where no points are at stake, and no run is made twice.
pub(super) fn unrepeated(result: RunResult) -> RunResult {
    if result.cause != Some(Cause::Refused) {
        return result;
    }
    let result = checked(result, false);
    if result.cause == Some(Cause::Machine) { undetermined(result) } else { result }
}

/// Failures that are settled alike: those of a [`Cause`], without one, or of the toolkit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    Own,
    Died,
    Limit,
    Killed,
    Machine,
    Internal,
}

impl Way {
    /// Returns `None` if the run passed, or its clock or suite cannot judge it.
    fn of(result: &RunResult) -> Option<Self> {
        let kind = result.failure()?.kind;
        Some(match result.cause {
            _ if kind == FailureKind::Internal => Self::Internal,
            _ if kind.says_nothing() => return None,
            Some(Cause::Died) => Self::Died,
            Some(Cause::Limit) => Self::Limit,
            Some(Cause::Killed | Cause::Refused) => Self::Killed,
            Some(Cause::Machine) => Self::Machine,
            _ => Self::Own,
        })
    }
}

/// Returns the hash of a run's trace; `None` if no seed fixed the run, or it was cut short.
fn hash(result: &RunResult) -> Option<&str> {
    let record = result.record.as_ref().filter(|_| result.clock == Clock::Sim)?;
    Some(record.trace_hash.as_str()).filter(|hash| !hash.is_empty())
}

fn not_deterministic(mut result: RunResult) -> RunResult {
    if let Ending::Failed(failure) = &mut result.ending {
        failure.details.push(NOT_DETERMINISTIC.to_owned());
    }
    result
}

fn undetermined(mut result: RunResult) -> RunResult {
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

    /// A run that `p`asses, passes with an`o`ther trace, fails a `c`heck, `d`ies, `h`angs, is
    /// `k`illed, is `r`efused a thread, or fails on a `m`achine without room.
    fn run(letter: char, clock: Clock) -> RunResult {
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
        RunResult { clock, ending, cause, record, exit, wall_s: 0.0, log, pages: Vec::new() }
    }

    /// Settles runs until `letters` are used up. Returns those that count; `?` for undetermined.
    fn counted(letters: &str, clock: Clock, starts_programs: bool) -> String {
        let repeats = Repeats::new(1, starts_programs);
        let mut runs = letters.chars().map(|letter| run(letter, clock));
        let mut counted = String::new();
        while let Some(first) = runs.next() {
            let result = repeats.settle(first, || runs.next().expect("no further run"));
            let is_open = result.failure().is_some_and(|failure| failure.kind.says_nothing());
            counted += if is_open { "?" } else { &result.record.as_ref().unwrap().trace_hash };
        }
        counted
    }

    #[test]
    fn a_pass_costs_no_run_and_a_failing_test_one() {
        assert_eq!(counted("ppp", Clock::Sim, false), "ppp");
        assert_eq!(counted("pccpcc", Clock::Sim, false), "pcpcc");
        assert_eq!(counted("pccpcc", Clock::Sim, true), "pcpcc");
    }

    #[test]
    fn only_what_the_machine_can_cause_is_replaced() {
        let cases = [
            ("kp", "p"),
            ("kkkp", "p"),
            ("hp", "p"),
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
            assert_eq!(counted(runs, Clock::Sim, false), expected, "{runs}");
        }
    }

    #[test]
    fn a_test_that_starts_programs_needs_two_equal_passes() {
        assert_eq!(counted("cpp", Clock::Sim, true), "p");
        assert_eq!(counted("cpc", Clock::Sim, true), "c");
    }

    #[test]
    fn a_death_is_replaced_only_by_many_equal_passes() {
        let passes = "p".repeat(PASSES_AFTER_DEATH);
        for before in ["d", "dd", "kd", "dk"] {
            assert_eq!(counted(&format!("{before}{passes}"), Clock::Sim, false), "p", "{before}");
        }
        let cases = [("ddd", "d"), ("ddddd", "dd"), ("dppdpd", "d"), ("dpo", "d"), ("dmmmm", "?")];
        for (runs, expected) in cases {
            assert_eq!(counted(runs, Clock::Sim, false), expected, "{runs}");
        }
    }

    #[test]
    fn on_the_real_clock_no_pass_replaces_a_failure() {
        for (runs, expected) in [("pchdm", "pchd?"), ("kp", "?"), ("kkkkk", "k")] {
            assert_eq!(counted(runs, Clock::Real, false), expected, "{runs}");
        }
    }
}
