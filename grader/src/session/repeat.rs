//! Runs a failing seed again before it costs points.
//!
//! A seed fixes a run, so a real failure comes back. One that does not came from the machine, or
//! from a submission that is not deterministic. The [`Symptom`] of the first run tells which.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

use protocol::Clock;
use reports::disturbed;
use runner::{Ending, RunResult};

use super::symptom::Symptom;

/// Pauses before the further tries of a run that is killed or refused something again and again.
const PAUSES: [Duration; 3] =
    [Duration::from_millis(20), Duration::from_millis(100), Duration::from_millis(500)];

/// A test may have this many runs replaced, and a tenth of its runs. More leave it undetermined,
/// since the submission may be the cause.
const MOST_REPLACED: u64 = 5;

const NOT_DETERMINISTIC: &str = "the same seed passed in a second run, and nothing points at the \
                                 machine: the submission is not deterministic";

/// The repetitions of one test.
#[derive(Debug, Default)]
pub(crate) struct Repeats {
    /// The most runs that may be replaced.
    most: u64,
    /// Whether the test starts programs, whose death its judge does not see.
    starts_programs: bool,
    /// Whether a failure with [`Symptom::Own`] stands, so that others need no second run.
    has_failed: AtomicBool,
    /// Whether a signal or a refusal outlasted all [`PAUSES`], so that further ones get none.
    is_persistent: AtomicBool,
    /// Runs whose failure did not repeat.
    disturbed: AtomicU64,
}

impl Repeats {
    /// For a test with `count` runs.
    pub(crate) fn new(count: u64, starts_programs: bool) -> Self {
        Self { most: MOST_REPLACED + count / 10, starts_programs, ..Self::default() }
    }

    /// Returns the number of runs in whose place a later run counts.
    pub(crate) fn replaced(&self) -> u64 {
        self.disturbed.load(Relaxed).min(self.most)
    }

    /// Returns the result that counts for a run that gave `first`. `again` makes the same run.
    pub(crate) fn settle(
        &self,
        first: RunResult,
        mut again: impl FnMut() -> RunResult,
    ) -> RunResult {
        match Symptom::of(&first) {
            None => first,
            Some(Symptom::Own) => self.settle_own(first, again),
            Some(Symptom::Limit | Symptom::Internal) if first.clock == Clock::Real => first,
            Some(_) if first.clock == Clock::Real => undetermined(first),
            Some(symptom) => {
                let second = self.undisturbed(&mut again);
                match Symptom::of(&second) {
                    _ if second.ending == Ending::Cancelled => second,
                    Some(Symptom::NoThread) => undetermined(second),
                    Some(Symptom::Internal) => second,
                    Some(same) if same == symptom => first,
                    _ if second.passed() && hash(&second).is_none() => match symptom {
                        Symptom::Limit | Symptom::Internal => first,
                        _ => undetermined(first),
                    },
                    _ => self.replace(first, second),
                }
            }
        }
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
            if let Ending::Failed(failure) = &mut first.ending {
                failure.details.push(NOT_DETERMINISTIC.to_owned());
            }
        }
        self.has_failed.store(true, Relaxed);
        first
    }

    /// Makes the run again, and a few more times while it is killed or refused something.
    fn undisturbed(&self, again: &mut impl FnMut() -> RunResult) -> RunResult {
        let is_disturbed =
            |result: &_| !matches!(Symptom::of(result), None | Some(Symptom::Own | Symptom::Limit));
        let mut result = again();
        for pause in PAUSES {
            if !is_disturbed(&result) || self.is_persistent.load(Relaxed) {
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

/// Returns the hash of a run's trace; `None` if no seed fixed the run, or it was cut short.
fn hash(result: &RunResult) -> Option<&str> {
    let record = result.record.as_ref().filter(|_| result.clock == Clock::Sim)?;
    Some(record.trace_hash.as_str()).filter(|hash| !hash.is_empty())
}

fn undetermined(mut result: RunResult) -> RunResult {
    if let Ending::Failed(failure) = &mut result.ending {
        *failure = disturbed::undetermined(failure);
    }
    result
}

#[cfg(test)]
mod tests {
    use protocol::{Failure, FailureKind, Record, Request};
    use runner::Log;

    use super::*;

    /// A run that `p`asses, fails a `c`heck, `e`xits, `h`angs, is `k`illed, or gets no `t`hread.
    fn run(letter: char, clock: Clock) -> RunResult {
        let failed = |kind, message| Ending::Failed(Failure::new(kind, message));
        let ending = match letter {
            'p' => Ending::Passed,
            'c' => failed(FailureKind::Check, "no leader"),
            'e' => failed(FailureKind::Exit, "it ended (exit status 1)"),
            'h' => failed(FailureKind::Killed, "still running"),
            'k' => failed(FailureKind::Exit, "it ended (signal: killed)"),
            _ => failed(FailureKind::Crash, "newosproc"),
        };
        let record = Record::passed(&Request::new("test", 1, String::new()));
        let record = Some(Record { trace_hash: letter.to_string(), ..record });
        let (exit, log) = (String::new(), Log::default());
        RunResult { clock, ending, record, exit, wall_s: 0.0, log, pages: Vec::new() }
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
            ("tp", "p"),
            ("cckpkc", "cpc"),
            ("hh", "h"),
            ("kkkkk", "k"),
            ("ttttt", "?"),
            ("cp", "c"),
            ("ep", "e"),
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
    fn no_run_is_repeated_on_the_real_clock() {
        assert_eq!(counted("pchkt", Clock::Real, false), "pch??");
    }
}
