//! Failures that are the same failure.
//!
//! A failed run belongs to the group of those with its kind, its source location and its message,
//! where messages that differ only in numbers are the same: "server 2 committed 105 at index 7" and
//! "server 0 committed 101 at index 3" are one finding. One bug violates a property, or stops
//! progress, in many words, so there the message does not count at all. The run of the least
//! iteration tells the group, so that the report does not depend on which process ended first.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;

use protocol::clue::LOOK_AT;
use protocol::{Failure, FailureKind, cut};

use crate::model::{FailureGroup, Seed};
use crate::outcome::{Noted, RunOutcome};

/// Most distinct failures of a test that are kept. Which ones, when there are more, is a matter of
/// arrival.
pub const GROUP_CAP: usize = 50;

/// Most seeds that are kept of a failure.
pub const SEED_CAP: usize = 10;

/// Most lines that are kept of what a failed run printed, the last.
pub const OUTPUT_LINES: usize = 10;

/// Most characters of such a line.
const OUTPUT_CHARS: usize = 200;

/// Features that two failures share when they are the same.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    kind: FailureKind,
    property: Option<String>,
    location: Option<String>,
    shape: String,
}

impl Key {
    /// The key of `failure`.
    pub fn of(failure: &Failure) -> Self {
        let words_count = failure.property.is_none() && failure.kind != FailureKind::Liveness;
        Self {
            kind: failure.kind,
            property: failure.property.as_deref().map(cut),
            location: failure.location.as_deref().filter(|_| words_count).map(cut),
            shape: if words_count { shape(&cut(&failure.message)) } else { String::new() },
        }
    }

    /// The key by which failures of different tests are shown as one cause. Tests check at lines
    /// of their own, while a crash has one line and many messages. Diagnoses are alike if they
    /// point to the same code.
    pub fn across_tests(failure: &Failure) -> Self {
        let key = Self::of(failure);
        let mut texts = std::iter::once(&failure.message).chain(failure.details.first());
        if let Some((_, code)) = texts.find_map(|text| text.rsplit_once(LOOK_AT)) {
            return Self { kind: FailureKind::Liveness, location: None, shape: shape(code), ..key };
        }
        match failure.kind {
            FailureKind::Check => Self { location: None, ..key },
            FailureKind::Liveness => Self { shape: shape(&cut(&failure.message)), ..key },
            _ if key.location.is_some() => Self { shape: String::new(), ..key },
            _ => key,
        }
    }
}

/// One group: how many runs, the earliest seeds, and the run that tells it.
#[derive(Clone, Debug)]
struct Group {
    key: Key,
    runs: u64,
    /// By iteration, at most [`SEED_CAP`].
    seeds: BTreeMap<u64, Seed>,
    /// Iteration of the run that `told` is about.
    iteration: u64,
    told: FailureGroup,
}

/// The distinct failures of a test.
#[derive(Clone, Debug, Default)]
pub struct Groups {
    /// Index in `arrived` by key.
    index: BTreeMap<Key, usize>,
    /// In the order of arrival.
    arrived: Vec<Group>,
    unlisted: u64,
}

impl Groups {
    /// Takes in a failed run; returns the arrival number of its group, where it has one.
    pub fn add(&mut self, outcome: &RunOutcome, failure: &Failure) -> (Option<usize>, Noted) {
        let key = Key::of(failure);
        if let Some(&at) = self.index.get(&key) {
            let told = self.arrived[at].add(outcome, failure);
            return (Some(at), Noted::failed(false, told));
        }
        if self.arrived.len() == GROUP_CAP {
            self.unlisted += 1;
            return (None, Noted::failed(false, false));
        }
        let at = self.arrived.len();
        self.index.insert(key.clone(), at);
        self.arrived.push(Group::new(key, outcome, failure));
        (Some(at), Noted::failed(true, true))
    }

    /// Runs whose failures have no group because there were too many.
    pub fn unlisted(&self) -> u64 {
        self.unlisted
    }

    /// The groups as a report lists them, the most frequent first, and of equally frequent ones
    /// those that say more than one line; and, by arrival number, the place of each in that list.
    pub fn listed(&self) -> (Vec<FailureGroup>, Vec<usize>) {
        let mut order: Vec<usize> = (0..self.arrived.len()).collect();
        order.sort_by(|&a, &b| {
            let (a, b) = (&self.arrived[a], &self.arrived[b]);
            let rank = |of: &Group| (Reverse(of.runs), of.told.details.is_empty(), of.iteration);
            rank(a).cmp(&rank(b)).then_with(|| a.key.cmp(&b.key))
        });
        let mut places = vec![0; order.len()];
        for (place, &at) in order.iter().enumerate() {
            places[at] = place;
        }
        (order.iter().map(|&at| self.arrived[at].listed()).collect(), places)
    }
}

impl Group {
    fn new(key: Key, outcome: &RunOutcome, failure: &Failure) -> Self {
        Self {
            key,
            runs: 1,
            seeds: BTreeMap::from([(outcome.iteration, Seed(outcome.seed))]),
            iteration: outcome.iteration,
            told: tell(outcome, failure),
        }
    }

    /// Takes in one more run; whether it now tells the group.
    fn add(&mut self, outcome: &RunOutcome, failure: &Failure) -> bool {
        self.runs += 1;
        self.seeds.insert(outcome.iteration, Seed(outcome.seed));
        if self.seeds.len() > SEED_CAP {
            self.seeds.pop_last();
        }
        let earlier = outcome.iteration < self.iteration;
        if earlier {
            self.iteration = outcome.iteration;
            self.told = tell(outcome, failure);
        }
        earlier
    }

    fn listed(&self) -> FailureGroup {
        FailureGroup {
            runs: self.runs,
            seeds: self.seeds.values().copied().collect(),
            ..self.told.clone()
        }
    }
}

/// The failure as this run tells it; how often it was seen is added by [`Group::listed`].
fn tell(outcome: &RunOutcome, failure: &Failure) -> FailureGroup {
    let hash = outcome.record.as_ref().map(|record| record.trace_hash.clone());
    FailureGroup {
        output: tail(&outcome.output),
        log: outcome.log.as_deref().map(Path::to_string_lossy).map(Into::into),
        trace_hash: hash.filter(|hash| !hash.is_empty()),
        ..FailureGroup::of(failure.clone(), outcome.replay.clone())
    }
}

impl FailureGroup {
    /// One failure, which `replay` repeats, without anything that only a run has.
    pub(crate) fn of(failure: Failure, replay: String) -> Self {
        let Failure { kind, message, property, step, location, details } = failure.bounded();
        Self {
            kind,
            property,
            message,
            location,
            step,
            details,
            runs: 1,
            seeds: Vec::new(),
            replay,
            output: Vec::new(),
            log: None,
            trace_hash: None,
            timeline: None,
            other_run: None,
        }
    }
}

/// As much of the last lines as a report has room for: it is read where there is no log.
fn tail(lines: &[String]) -> Vec<String> {
    let short = |line: &String| match line.char_indices().nth(OUTPUT_CHARS) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.clone(),
    };
    lines[lines.len().saturating_sub(OUTPUT_LINES)..].iter().map(short).collect()
}

/// What stands between the numbers of a list.
const BETWEEN_NUMBERS: [&str; 6] = [", ", ",", ";", " and ", " ", "-"];

/// `message` with each number replaced by `#`, and each list of numbers, too: what is left when
/// indices, terms, servers and times differ from run to run.
#[doc(hidden)]
pub fn shape(message: &str) -> String {
    let mut shape = String::with_capacity(message.len());
    let mut rest = message.chars().peekable();
    while let Some(c) = rest.next() {
        if !c.is_ascii_digit() {
            shape.push(c);
            continue;
        }
        while rest.next_if(|c| c.is_ascii_alphanumeric() || *c == '.').is_some() {}
        // Lists differ in length, and "servers 1 and 2" is a longer list than "server 1".
        let in_list = |between| shape.strip_suffix(between).filter(|it| it.ends_with('#'));
        if let Some(list) = BETWEEN_NUMBERS.into_iter().find_map(in_list) {
            shape.truncate(list.len());
        } else if let Some(singular) = shape.strip_suffix("servers ") {
            shape = format!("{singular}server #");
        } else {
            shape.push('#');
        }
    }
    shape
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_lists_of_numbers_do_not_tell_messages_apart() {
        assert_eq!(shape("server 2 committed 105 at index 7"), "server # committed # at index #");
        assert_eq!(shape("servers [0, 1, 2] agree"), shape("servers [3, 4] agree"));
        assert_eq!(shape("after 1.25s"), shape("after 350ms"));
        assert_eq!(shape("hash 0x1f2e"), shape("hash 0x9"));
        assert_eq!(shape("it reads \"2;3;7;\""), shape("it reads \"9;\""));
        assert_eq!(shape("not at servers 0, 2 and 3"), shape("not at server 1"));
    }

    #[test]
    fn a_violated_property_is_the_same_whatever_the_words_say() {
        use FailureKind::{Check, Liveness, Safety};
        let of = |kind, property: Option<&str>, message: &str| {
            let property = property.map(Into::into);
            Key::of(&Failure { property, ..Failure::new(kind, message) })
        };
        let election = of(Safety, Some("election safety"), "servers 1 and 2 lead term 3");
        assert_eq!(election, of(Safety, Some("election safety"), "two leaders in term 4"));
        assert_ne!(election, of(Safety, Some("log matching"), "servers 1 and 2 lead term 3"));
        assert_eq!(of(Liveness, None, "a"), of(Liveness, None, "b"));
        assert_eq!(of(Check, None, "index 1"), of(Check, None, "index 2"));
        assert_ne!(of(Check, None, "a"), of(Check, None, "b"));
    }

    #[test]
    fn of_what_was_printed_the_end_is_kept_and_long_lines_are_cut() {
        let long = "ä".repeat(300);
        let lines: Vec<String> = (10..40).map(|number| format!("{number} {long}")).collect();
        let tail = tail(&lines);
        assert_eq!(tail.len(), OUTPUT_LINES);
        assert!(tail[0].starts_with("30 ä") && tail[9].ends_with("ä…"), "{tail:?}");
        assert!(tail.iter().all(|line| line.chars().count() == OUTPUT_CHARS + 1));
    }

    #[test]
    fn words_do() {
        assert_ne!(shape("two leaders in term 3"), shape("no leader in term 3"));
        assert_eq!(shape("no number"), "no number");
        assert_eq!(shape("größer als 3"), "größer als #");
    }
}
