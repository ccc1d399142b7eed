//! The mark of a failed run, by which its replay knows whether it is the same run.
//!
//! A replay line carries it to machines that have no report. In `3fa91c:2/50`, `3fa9` is from the
//! trace hash, `1c` stands for the way in which the run failed, and 2 of 50 runs failed so. Each
//! part may be missing: a run that was killed has no trace hash, and neither has one on the real
//! clock.

use std::fmt;
use std::str::FromStr;

use crate::{Clock, Failure, FailureKind};

/// Runs to suggest if nobody knows how rare the failure was.
const USUAL_RUNS: u64 = 200;
/// The fewest runs to suggest.
const FEWEST_RUNS: u64 = 20;
/// So many failures are expected of the suggested runs if the bug is still there. They then miss it
/// once in 150 times.
const EXPECTED: u64 = 5;
/// A test that failed in so many runs, and passed in none, counts as failing always.
const ALWAYS: u64 = 5;

/// The mark of one run. The default knows nothing of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Mark {
    trace: Option<u16>,
    failure: Option<u8>,
    /// Runs of the test that failed in this way, and all its runs.
    rate: Option<(u64, u64)>,
}

impl Mark {
    /// Marks a run with this trace hash and this failure, as far as it has them.
    pub fn of(trace_hash: Option<&str>, failure: Option<&Failure>) -> Self {
        let trace = trace_hash.and_then(|hash| u64::from_str_radix(hash, 16).ok());
        Self { trace: trace.map(|hash| hash as u16), failure: failure.map(way), rate: None }
    }

    /// Adds that `failed` of `runs` runs failed in this way.
    #[must_use]
    pub fn seen_in(self, failed: u64, runs: u64) -> Self {
        Self { rate: (1..=runs).contains(&failed).then_some((failed, runs)), ..self }
    }

    /// Whether it says nothing of the run.
    pub fn is_empty(self) -> bool {
        self.trace.is_none() && self.failure.is_none()
    }

    /// Whether both marks have the same trace hash; `None` if one has none.
    pub fn is_same_run(self, other: Self) -> Option<bool> {
        Some(self.trace? == other.trace?)
    }

    /// Tells a person what a replay with the mark `now` shows of this run. `None` if there is
    /// nothing to say.
    pub fn compare(self, now: Self, clock: Clock) -> Option<Comparison> {
        let is_same_run = self.is_same_run(now);
        let said = |text: &str| Some(Comparison { text: text.to_owned(), runs: None });
        match (self.failure, now.failure, is_same_run) {
            (None, None, Some(true)) => said("This is the same run as before."),
            (None, _, Some(false)) => said("This is another run than the one that the line names."),
            (None, Some(_), _) => None,
            (_, None, _) => Some(self.passes(is_same_run, clock)),
            (Some(was), Some(is), _) if was != is => said(
                "It fails in another way than the run that the line names. That failure may still \
                 be there.",
            ),
            (_, _, Some(true)) => said("This is the run that failed, with the same trace hash."),
            (_, _, Some(false)) => said(
                "It fails in the same way, but in another run: the code, the compiler or the \
                 toolkit has changed.",
            ),
            (_, _, None) => said("It fails in the same way as before."),
        }
    }

    /// The comparison with a replay that has passed.
    fn passes(self, is_same_run: Option<bool>, clock: Clock) -> Comparison {
        if let Some((_, runs)) = self.rate.filter(|&(failed, runs)| failed == runs.max(ALWAYS)) {
            let text = format!("All {runs} runs failed before, so this pass is a good sign.");
            return Comparison { text, runs: None };
        }
        let what = match (is_same_run, clock) {
            _ if self.is_empty() => "A pass of one seed proves little.",
            (_, Clock::Real) => {
                "Runs on the real clock all differ, so one pass does not show that the bug is gone."
            }
            (Some(true), _) => "This is the run that failed, and it passes now.",
            (None, _) => {
                "This may be another run than the one that failed, so its pass does not show that \
                 the bug is gone."
            }
            // The test's only run has failed, so it may well have failed always.
            _ if self.rate == Some((1, 1)) => {
                "This is another run than the one that failed. If the test failed only now and \
                 then, the bug may still be there."
            }
            _ => {
                "This is another run than the one that failed: the code, the compiler or the \
                 toolkit has changed. Its pass does not show that the bug is gone."
            }
        };
        let (how_often, runs) = match self.rate {
            Some((failed, runs)) if runs > 1 => (
                format!(" Before, {failed} of {runs} runs failed in this way."),
                rounded_up(runs.saturating_mul(EXPECTED).div_ceil(failed)),
            ),
            None if clock == Clock::Sim => (String::new(), USUAL_RUNS),
            _ => (String::new(), FEWEST_RUNS),
        };
        Comparison { text: format!("{what}{how_often} To be sure:"), runs: Some(runs) }
    }
}

/// The result of [`Mark::compare`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Comparison {
    /// A few sentences.
    pub text: String,
    /// Runs with fresh seeds that would show whether the bug is gone. If there are any, the command
    /// that makes them must follow the text.
    pub runs: Option<u64>,
}

/// The next of 20, 50, 100, 200, 500 and so on.
fn rounded_up(runs: u64) -> u64 {
    let steps = (1..19).flat_map(|power| [2, 5, 10].map(|step| 10_u64.pow(power) * step));
    steps.into_iter().find(|step| *step >= runs).unwrap_or(runs)
}

/// A hash of the way in which a run failed. Numbers and places do not count, since an edit moves
/// them. A violation counts by its property and a lack of progress by its kind, as in reports.
fn way(failure: &Failure) -> u8 {
    let has_words = failure.property.is_none() && failure.kind != FailureKind::Liveness;
    let words = if has_words { &failure.message } else { "" };
    let kind = serde_json::to_string(&failure.kind).unwrap_or_default();
    let all = [&kind, failure.property.as_deref().unwrap_or_default(), words].concat();
    // FNV-1a, which no release of Rust can change.
    let letters = all.bytes().filter(u8::is_ascii_alphabetic);
    let hash = letters
        .fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
    (hash >> 24) as u8
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.trace.map_or(Ok(()), |trace| write!(f, "{trace:04x}"))?;
        self.failure.map_or(Ok(()), |failure| write!(f, "{failure:02x}"))?;
        self.rate.map_or(Ok(()), |(failed, runs)| write!(f, ":{failed}/{runs}"))
    }
}

impl FromStr for Mark {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let read = || {
            let (digits, rate) = text.split_once(':').map_or((text, None), |(a, b)| (a, Some(b)));
            let is_hex = digits.bytes().all(|digit| digit.is_ascii_hexdigit());
            let number = u32::from_str_radix(digits, 16).ok().filter(|_| is_hex)?;
            let (trace, failure) = match digits.len() {
                2 => (None, Some(number as u8)),
                4 => (Some(number as u16), None),
                6 => (Some((number >> 8) as u16), Some(number as u8)),
                _ => return None,
            };
            let mark = Self { trace, failure, rate: None };
            let Some(rate) = rate else { return Some(mark) };
            let (failed, runs) = rate.split_once('/')?;
            Some(mark.seen_in(failed.parse().ok()?, runs.parse().ok()?))
                .filter(|mark| mark.rate.is_some())
        };
        read().ok_or("expected the mark of a replay line, such as 3fa91c:2/50; or leave it out")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mark(text: &str) -> Mark {
        text.parse().unwrap()
    }

    #[test]
    fn a_mark_is_read_back() {
        for text in ["00a91c:2/50", "3fa900", "3fa9", "1c", "1c:1/1"] {
            assert_eq!(mark(text).to_string(), text);
        }
        for wrong in ["", "3fa", "+f", "3fa91c:", "3fa91c:0/5", "3fa91c:6/5", "3fa91c:1", "éé"] {
            assert!(wrong.parse::<Mark>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn numbers_do_not_change_the_way_of_failing() {
        let of = |message: &str| Mark::of(Some("0123456789abcdef"), Some(&Failure::check(message)));
        assert_eq!(of("server 1 at raft.py:88"), of("server 2 at raft.py:101"));
        assert_ne!(of("no leader"), of("two leaders"));
        // Printed lines have this value, so it must never change.
        assert_eq!(of("no leader").to_string(), "cdef2f");
    }

    #[test]
    fn a_rarer_failure_needs_more_runs() {
        let runs = |was: &str| mark(was).compare(mark("0000"), Clock::Sim).unwrap().runs;
        assert_eq!(runs("3fa91c:50/50"), None);
        assert_eq!(runs("3fa91c:1/1"), Some(20));
        assert_eq!(runs("3fa91c:5/50"), Some(50));
        assert_eq!(runs("3fa91c:1/37"), Some(200));
        assert_eq!(runs("1c:1/1000"), Some(5000));
        assert_eq!(runs("3fa91c"), Some(USUAL_RUNS));
        assert_eq!(runs(&format!("1c:1/{}", u64::MAX)), Some(u64::MAX));
    }
}
