//! Defines the mark, a short fingerprint of a failed run. A replay uses the mark to detect whether
//! it reproduced the same run.
//!
//! The mark is part of the replay command, so it is available on machines that do not have the
//! report. In `83fa91c:2/50`, `83fa9` is part of the trace hash, `1c` is a hash of the failure, and
//! 2 of 50 runs failed in that way. Each part is optional. For example, killed runs and runs on the
//! real clock have no trace hash.
//!
//! The length of the first part tells the [version](crate::trace::hash) of the trace hash. Parts of
//! different lengths are not compared.

use std::fmt;
use std::hash::Hasher;
use std::str::FromStr;

use crate::failure_key::Fnv;
use crate::trace::hash::LABRT_DIGITS;
use crate::{Clock, Failure, FailureKind};

/// Number of runs to suggest on the simulated clock if the failure rate is unknown.
const DEFAULT_SUGGESTED_RUNS: u64 = 200;
/// Minimum number of runs to suggest for confirming that a bug is fixed.
const MIN_SUGGESTED_RUNS: u64 = 20;
/// Number of failures that the suggested runs should produce on average if the bug still exists.
/// With this value, the runs miss the bug about once in 150 times.
const EXPECTED_FAILURES: u64 = 5;
/// A test is assumed to fail every time if all of its runs failed and there were at least this many
/// runs.
const MIN_RUNS_FOR_ALWAYS_FAILS: u64 = 5;

/// A short fingerprint of one run, made from its trace hash and its failure. The default value is
/// empty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Mark {
    trace: Option<TraceDigits>,
    failure: Option<u8>,
    /// The failure hash that releases before 2.0 computed from the message. Their replay commands
    /// contain that hash, and a hash cannot be converted. This field is never printed.
    legacy_failure: Option<u8>,
    /// The number of runs that failed in the same way, and the total number of runs of the test.
    rate: Option<(u64, u64)>,
}

/// The last hexadecimal digits of a trace hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct TraceDigits {
    value: u32,
    count: usize,
}

impl TraceDigits {
    /// Number of digits that are taken from a trace hash of today's `labrt`.
    const LABRT_COUNT: usize = 5;
    /// Number of digits that are taken from any other trace hash.
    const OTHER_COUNT: usize = 4;

    fn from_hash(hash: &str) -> Option<Self> {
        let count = if hash.len() == LABRT_DIGITS { Self::LABRT_COUNT } else { Self::OTHER_COUNT };
        let hash = u64::from_str_radix(hash, 16).ok()?;
        Some(Self { value: (hash % (1 << (4 * count))) as u32, count })
    }

    /// Parses a string of hexadecimal digits. Returns `None` if it has the wrong length.
    fn parse(digits: &str) -> Option<Self> {
        let value = u32::from_str_radix(digits, 16).ok()?;
        let count = digits.len();
        matches!(count, Self::LABRT_COUNT | Self::OTHER_COUNT).then_some(Self { value, count })
    }
}

impl fmt::Display for TraceDigits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:01$x}", self.value, self.count)
    }
}

impl Mark {
    /// Creates the mark of a run from its trace hash and its failure. Both are optional.
    pub fn of(trace_hash: Option<&str>, failure: Option<&Failure>) -> Self {
        Self {
            trace: trace_hash.and_then(TraceDigits::from_hash),
            failure: failure.map(failure_hash),
            legacy_failure: failure.map(legacy_failure_hash),
            rate: None,
        }
    }

    /// Records in the mark that `failed` out of `runs` runs had the same failure.
    #[must_use]
    pub fn seen_in(self, failed: u64, runs: u64) -> Self {
        Self { rate: (1..=runs).contains(&failed).then_some((failed, runs)), ..self }
    }

    /// Returns a copy of this mark with the hash of `failure` as its failure hash. Use this if the
    /// same run has a second failure.
    #[doc(hidden)]
    #[must_use]
    pub fn with_failure(self, failure: &Failure) -> Self {
        Self { trace: self.trace, rate: self.rate, ..Self::of(None, Some(failure)) }
    }

    /// Returns whether the mark's failure hash is the hash of `failure`.
    #[doc(hidden)]
    pub fn identifies(self, failure: &Failure) -> bool {
        self.is_same_failure(Self::of(None, Some(failure)))
    }

    /// Returns whether this mark, which any release may have written, has the same failure as the
    /// mark of a new `run`.
    fn is_same_failure(self, run: Self) -> bool {
        self.failure == run.failure || self.legacy_failure.or(self.failure) == run.legacy_failure
    }

    /// Returns whether the mark contains neither a trace hash nor a failure hash.
    pub fn is_empty(self) -> bool {
        self.trace.is_none() && self.failure.is_none()
    }

    /// Returns whether both marks have the same trace hash. Returns `None` if either mark lacks a
    /// trace hash, or if the hashes have different versions.
    pub fn is_same_run(self, other: Self) -> Option<bool> {
        let (own, other) = (self.trace?, other.trace?);
        (own.count == other.count).then_some(own.value == other.value)
    }

    /// Compares the mark of the original run (`self`) with the mark of its `replay`, and returns an
    /// explanation for the user. Returns `None` if there is nothing to report.
    pub fn compare(self, replay: Self, clock: Clock) -> Option<Comparison> {
        let is_same_run = self.is_same_run(replay);
        let is_same_failure = self.is_same_failure(replay);
        let verdict = |text: &str| Some(Comparison { text: text.to_owned(), runs: None });
        match (self.failure, replay.failure, is_same_run) {
            (None, None, Some(true)) => verdict("This replay is identical to the original run."),
            (None, _, Some(false)) => verdict(
                "This replay differs from the original run (the trace hashes are different).",
            ),
            (None, Some(_), _) => None,
            // Both runs passed, and their trace hashes have different versions.
            (None, None, None) if self.trace.is_some() && replay.trace.is_some() => None,
            (_, None, _) => Some(self.explain_pass(is_same_run, clock)),
            // The failure hash also changes when a check moves to another line, so do not conclude
            // that the failure is a different one.
            (_, _, Some(true)) if !is_same_failure => verdict(
                "This replay has the same events as the original failed run (the trace hashes are \
                 equal), but the test or its failure has changed.",
            ),
            (_, _, Some(true)) => verdict(
                "This replay is identical to the original failed run (the trace hashes are equal).",
            ),
            _ if !is_same_failure => verdict(
                "This replay fails in a different way than the original run. The bug that caused \
                 the original failure may still exist.",
            ),
            (_, _, Some(false)) => verdict(
                "This replay fails in the same way as the original run, but the two runs are not \
                 identical. The code, the compiler or the grading toolkit has changed.",
            ),
            (_, _, None) => verdict("This replay fails in the same way as the original run."),
        }
    }

    /// Returns the explanation for a replay that passed. It suggests a number of further runs,
    /// unless the test previously failed every time.
    fn explain_pass(self, is_same_run: Option<bool>, clock: Clock) -> Comparison {
        if let Some((_, runs)) =
            self.rate.filter(|&(failed, runs)| failed == runs.max(MIN_RUNS_FOR_ALWAYS_FAILS))
        {
            let text = format!(
                "This test previously failed in all {runs} runs, so this passing run is a good \
                 sign."
            );
            return Comparison { text, runs: None };
        }
        let explanation = match (is_same_run, clock) {
            _ if self.is_empty() => {
                "The test passed with this seed, but may still fail with other seeds."
            }
            (_, Clock::Real) => {
                "Every run on the real clock is different, so one passing run does not show that \
                 the bug is fixed."
            }
            (Some(true), _) => {
                "This replay has the same trace hash as the original failed run, and now passes."
            }
            (None, _) => {
                "This replay passed, but may differ from the original failed run. The bug may \
                 still exist."
            }
            // The test had only one run and that run failed, so the test may have been failing
            // every time.
            _ if self.rate == Some((1, 1)) => {
                "This replay passed, but differs from the original failed run. If the test failed \
                 only occasionally, the bug may still exist."
            }
            _ => {
                "This replay passed, but differs from the original failed run, because the code, \
                 the compiler or the grading toolkit has changed. The bug may still exist."
            }
        };
        let (rate_text, runs) = match self.rate {
            Some((failed, runs)) if runs > 1 => (
                format!(" The original failure occurred in {failed} of {runs} runs."),
                round_up_runs(runs.saturating_mul(EXPECTED_FAILURES).div_ceil(failed)),
            ),
            None if clock == Clock::Sim => (String::new(), DEFAULT_SUGGESTED_RUNS),
            _ => (String::new(), MIN_SUGGESTED_RUNS),
        };
        Comparison {
            text: format!(
                "{explanation}{rate_text} To be more certain, try more seeds with this command:"
            ),
            runs: Some(runs),
        }
    }
}

/// The result of [`Mark::compare`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Comparison {
    /// The explanation for the user, in a few sentences.
    pub text: String,
    /// The suggested number of runs with fresh seeds to confirm that the bug is fixed. If this is
    /// `Some`, the caller must print the command for those runs after `text`.
    pub runs: Option<u64>,
}

/// Rounds `runs` up to the next value in the series 20, 50, 100, 200, 500 and so on.
fn round_up_runs(runs: u64) -> u64 {
    let steps = (1..19).flat_map(|power| [2, 5, 10].map(|step| 10_u64.pow(power) * step));
    steps.into_iter().find(|step| *step >= runs).unwrap_or(runs)
}

/// Returns a one-byte hash of a failure. The source location is ignored, because editing the
/// submission changes it.
fn failure_hash(failure: &Failure) -> u8 {
    hash_with(failure, &failure.key.0.to_le_bytes())
}

/// Returns the hash of `failure` that releases before 2.0 put into a mark.
fn legacy_failure_hash(failure: &Failure) -> u8 {
    hash_with(failure, &letters(&failure.full_message()))
}

/// Hashes the kind and the property of `failure`, and the bytes that identify its `check`.
///
/// As in reports, a violation is identified by its property and a liveness failure by its kind, so
/// `check` is ignored for them.
fn hash_with(failure: &Failure, check: &[u8]) -> u8 {
    let mut hasher = Fnv::default();
    hasher.write(&letters(&serde_json::to_string(&failure.kind).unwrap_or_default()));
    match failure.violated() {
        Some(property) => hasher.write(&letters(property)),
        None if failure.kind == FailureKind::Liveness => {}
        None => hasher.write(check),
    }
    (hasher.0 >> 24) as u8
}

fn letters(text: &str) -> Vec<u8> {
    text.bytes().filter(u8::is_ascii_alphabetic).collect()
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.trace.map_or(Ok(()), |trace| write!(f, "{trace}"))?;
        self.failure.map_or(Ok(()), |failure| write!(f, "{failure:02x}"))?;
        self.rate.map_or(Ok(()), |(failed, runs)| write!(f, ":{failed}/{runs}"))
    }
}

impl FromStr for Mark {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = || {
            let (digits, rate) = text.split_once(':').map_or((text, None), |(a, b)| (a, Some(b)));
            if !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
                return None;
            }
            let (trace, failure) = match digits.len() {
                2 => (None, Some(digits)),
                ..=TraceDigits::LABRT_COUNT => (Some(digits), None),
                length => (Some(&digits[..length - 2]), Some(&digits[length - 2..])),
            };
            let trace = match trace {
                Some(digits) => Some(TraceDigits::parse(digits)?),
                None => None,
            };
            let failure = failure.and_then(|digits| u8::from_str_radix(digits, 16).ok());
            let mark = Self { trace, failure, ..Self::default() };
            let Some(rate) = rate else { return Some(mark) };
            let (failed, runs) = rate.split_once('/')?;
            Some(mark.seen_in(failed.parse().ok()?, runs.parse().ok()?))
                .filter(|mark| mark.rate.is_some())
        };
        parse().ok_or(
            "expected the fingerprint of a failed run, such as `83fa91c:2/50`. Copy the value \
             from the replay command, or omit this option",
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mark(text: &str) -> Mark {
        text.parse().unwrap()
    }

    #[test]
    fn failure_fingerprint_round_trips_through_text() {
        for text in ["00a91c:2/50", "000a91c:2/50", "3fa900", "3fa9", "03fa9", "1c", "1c:1/1"] {
            assert_eq!(mark(text).to_string(), text);
        }
        for invalid in ["", "3fa", "+f", "3fa91c:", "3fa91c:0/5", "3fa91c:6/5", "3fa91c:1", "éé"]
        {
            assert!(invalid.parse::<Mark>().is_err(), "{invalid}");
        }
    }

    fn failure(key: u32, message: &str) -> Failure {
        Failure { key: crate::FailureKey(key), ..Failure::check(message) }
    }

    #[test]
    fn failure_fingerprint_depends_on_the_check_and_not_on_the_message() {
        let printed = mark(&Mark::of(None, Some(&failure(1, "no leader"))).to_string());
        assert!(printed.identifies(&failure(1, "nobody leads")));
        assert!(!printed.identifies(&failure(2, "no leader")));
    }

    #[test]
    fn fingerprint_that_an_earlier_release_printed_still_identifies_its_failure() {
        let replay = |message| Mark::of(Some("0123456789abcdef"), Some(&failure(1, message)));
        let text = |message| mark("cdef2f").compare(replay(message), Clock::Sim).unwrap().text;
        assert!(text("no leader").contains("is identical to the original failed run"));
        assert!(text("two leaders").contains("has changed"));
    }

    #[test]
    fn fingerprint_with_a_trace_hash_of_another_version_compares_only_the_failure() {
        let hash = crate::trace::hash::format(0xcdef_0000);
        let replay = |message| Mark::of(Some(&hash), Some(&failure(1, message)));
        let text = |old, replay| mark(old).compare(replay, Clock::Sim).map(|result| result.text);
        for old in ["cdef2f", "12342f"] {
            assert_eq!(mark(old).is_same_run(replay("no leader")), None);
            assert_eq!(
                text(old, replay("no leader")).unwrap(),
                "This replay fails in the same way as the original run."
            );
            assert!(text(old, replay("two leaders")).unwrap().contains("in a different way"));
            assert!(text(old, Mark::of(Some(&hash), None)).unwrap().contains("may differ"));
        }
        assert_eq!(text("1234", Mark::of(Some(&hash), None)), None);
        let printed = replay("no leader").to_string();
        assert_eq!(mark(&printed).is_same_run(replay("no leader")), Some(true));
    }

    #[test]
    fn replay_with_the_same_trace_matches_despite_a_different_failure_hash() {
        let text = |replay: &str| mark("3fa91c").compare(mark(replay), Clock::Sim).unwrap().text;
        assert!(text("3fa977").contains("the same events as the original failed run"));
        assert!(text("000077").contains("fails in a different way"));
    }

    #[test]
    fn replay_suggests_more_runs_for_a_rarer_failure() {
        let runs = |original: &str| mark(original).compare(mark("0000"), Clock::Sim).unwrap().runs;
        assert_eq!(runs("3fa91c:50/50"), None);
        assert_eq!(runs("3fa91c:1/1"), Some(20));
        assert_eq!(runs("3fa91c:5/50"), Some(50));
        assert_eq!(runs("3fa91c:1/37"), Some(200));
        assert_eq!(runs("1c:1/1000"), Some(5000));
        assert_eq!(runs("3fa91c"), Some(DEFAULT_SUGGESTED_RUNS));
        assert_eq!(runs(&format!("1c:1/{}", u64::MAX)), Some(u64::MAX));
    }
}
