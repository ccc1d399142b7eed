//! Groups the failed runs of a test by equivalent failures.
//!
//! Two failures belong to the same group if the same check has created them (`Failure::key`), and
//! if they have the same kind and source location, and their hints name the same parts. Messages
//! are never compared. A panic is identified by its location alone. Property violations and
//! liveness failures are grouped only by their kind and property, because one bug can trigger many
//! different checks.
//!
//! A course's test in Go goes on after a violation, and may then fail for an unrelated reason. Such
//! runs are also grouped by the failure that ended them. If the violation occurs in most passing
//! runs too, it does not explain the failed runs, and the report lists those subgroups instead. The
//! runs that keep their points have separate groups, so that they do not hide a run that costs
//! points.
//!
//! The run with the lowest iteration number represents its group, so that the report does not
//! depend on which process finished first.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;

use protocol::hint::Part;
pub use protocol::shape;
use protocol::{Failure, FailureKey, FailureKind, Warning, WarningKind, cut};
use raft_trace::Property;

use crate::model::{FailureGroup, Seed};
use crate::outcome::{RunEffect, RunOutcome};

/// Maximum number of failure groups that are stored for one test. Further failures are only
/// counted, so the stored groups then depend on the order in which the runs finish.
pub const GROUP_CAP: usize = 50;

/// Maximum number of seeds that are stored for one failure group.
pub(crate) const SEED_CAP: usize = 10;

/// Maximum number of output lines that are stored for a failed run. The last lines are retained.
pub const OUTPUT_LINES: usize = 10;

/// Maximum number of warnings that are stored for a failed run.
const MAX_RUN_WARNINGS: usize = 5;

/// Maximum number of characters in each stored output line of a failed run.
const MAX_OUTPUT_LINE_CHARS: usize = 200;

/// The key by which failures are grouped. Failures with equal keys are treated as the same failure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    kind: FailureKind,
    property: Option<String>,
    location: Option<String>,
    check: Option<FailureKey>,
    /// The parts that the hint names. One check can find different causes.
    parts: Vec<Part>,
}

impl Key {
    /// Computes the key that groups `failure` with other failures of the same test.
    pub fn of(failure: &Failure) -> Self {
        let key = Self::of_kind(failure);
        if failure.property.is_some() || failure.kind == FailureKind::Liveness {
            return key;
        }
        // An endless loop is interrupted on a different line in each run.
        if failure.kind == FailureKind::EndlessLoop {
            return Self { check: Some(failure.key), ..key };
        }
        let location = failure.location.as_deref().map(cut);
        if failure.kind == FailureKind::Panic && location.is_some() {
            return Self { location, ..key };
        }
        let parts = failure.hint.as_ref().map_or_default(|hint| hint.parts().to_vec());
        Self { location, check: Some(failure.key), parts, ..key }
    }

    /// Computes the key that depends only on the kind and the property of `failure`.
    pub(crate) fn of_kind(failure: &Failure) -> Self {
        let property = failure.property.as_deref().map(cut);
        Self { kind: failure.kind, property, location: None, check: None, parts: Vec::new() }
    }

    /// Computes the key that groups failures of different tests by their common cause.
    ///
    /// A failed check is keyed without its location, because each test in Go checks on a different
    /// line. A crash with a known location is keyed by that location, because one line can crash in
    /// many ways. Symptoms with a hint are grouped by its first sentence.
    pub fn across_tests(failure: &Failure) -> Self {
        let hint = failure.hint.as_ref().or(failure.detail_hint.as_ref());
        let likeliest_part = hint.and_then(|hint| hint.sentences().next());
        if let Some(sentence) = likeliest_part.filter(|_| failure.kind.is_symptom()) {
            let check = Some(FailureKey::from_text(&sentence));
            return Self { kind: FailureKind::Liveness, check, ..Self::of_kind(failure) };
        }
        let key = Self::of(failure);
        match failure.kind {
            FailureKind::Check => Self { location: None, ..key },
            FailureKind::Liveness => Self { check: Some(failure.key), ..key },
            _ if key.location.is_some() => Self { check: None, ..key },
            _ => key,
        }
    }
}

/// A group of equivalent failures, with its run count, its earliest seeds and its representative
/// run.
#[derive(Clone, Debug)]
struct Group {
    key: Key,
    /// The index of the parent group in `Groups::by_arrival`, or `None` for a top-level group. The
    /// runs with a safety violation form a parent group. Its subgroups divide those runs by the
    /// failure that finally ended them.
    parent: Option<usize>,
    /// Whether the group's runs are scored as passed.
    keeps_points: bool,
    runs: u64,
    /// The seeds of the group's earliest runs, keyed by iteration. Contains at most [`SEED_CAP`]
    /// entries.
    seeds: BTreeMap<u64, Seed>,
    /// Iteration of the run that `representative` describes.
    iteration: u64,
    representative: FailureGroup,
}

/// A note for a failed run that had a safety violation. The note is added if most passing runs have
/// the same violation.
const COMMON_VIOLATION_NOTE: &str =
    "Most passing runs have that violation too, so it may not be the cause of this failure";

/// Collects the failed runs of one test into groups of equivalent failures.
#[derive(Clone, Debug, Default)]
pub(crate) struct Groups {
    /// Maps the `parent`, the `key` and `keeps_points` of each group to the group's index in
    /// `by_arrival`.
    index: BTreeMap<(Option<usize>, Key, bool), usize>,
    /// The failure groups and their subgroups, in order of arrival.
    by_arrival: Vec<Group>,
    /// Number of failed runs that got no group because `GROUP_CAP` was reached.
    unlisted: u64,
}

impl Groups {
    /// Adds a failed run to its group, and returns the group's index in `by_arrival`. The index is
    /// `None` if a new group would exceed `GROUP_CAP`. The returned `RunEffect` tells whether the
    /// run created a group, and whether the run now represents its group.
    pub(crate) fn add(
        &mut self,
        outcome: &RunOutcome,
        failure: &Failure,
    ) -> (Option<usize>, RunEffect) {
        let Some((group, mut noted)) = self.add_below(None, outcome, failure) else {
            self.unlisted += 1;
            return (None, RunEffect::failed(false, false));
        };
        let final_failure =
            outcome.record.as_ref().and_then(|record| record.final_failure.as_ref());
        let subgroup = final_failure
            .filter(|_| failure.kind == FailureKind::Safety)
            .and_then(|final_failure| self.add_below(Some(group), outcome, final_failure));
        let Some((subgroup, noted_in_subgroup)) = subgroup else { return (Some(group), noted) };
        noted.is_example |= noted_in_subgroup.is_example;
        (Some(subgroup), noted)
    }

    /// Adds a failed run to the matching subgroup of `parent`, or to the matching top-level group
    /// if `parent` is `None`. Returns `None` if the run needs a new group, but there are already
    /// `GROUP_CAP` groups at that place.
    fn add_below(
        &mut self,
        parent: Option<usize>,
        outcome: &RunOutcome,
        failure: &Failure,
    ) -> Option<(usize, RunEffect)> {
        let keeps_points = outcome.record.as_ref().is_some_and(|record| record.keeps_points);
        let key = (parent, Key::of(failure), keeps_points);
        if let Some(&arrival) = self.index.get(&key) {
            let is_representative = self.by_arrival[arrival].add(outcome, failure);
            return Some((arrival, RunEffect::failed(false, is_representative)));
        }
        if self.groups_below(parent).count() == GROUP_CAP {
            return None;
        }
        let arrival = self.by_arrival.len();
        let group = Group::new(key.1.clone(), outcome, failure);
        self.by_arrival.push(Group { parent, keeps_points, ..group });
        self.index.insert(key, arrival);
        Some((arrival, RunEffect::failed(true, true)))
    }

    /// Returns the indices of the groups that have the given `parent`.
    fn groups_below(&self, parent: Option<usize>) -> impl Iterator<Item = usize> {
        (0..self.by_arrival.len()).filter(move |index| self.by_arrival[*index].parent == parent)
    }

    /// Returns the number of failed runs that belong to no group because `GROUP_CAP` was reached.
    pub(crate) fn unlisted(&self) -> u64 {
        self.unlisted
    }

    /// Returns the groups in report order. Also returns a table that maps each group's index in
    /// `by_arrival` to its position in the report.
    ///
    /// The groups are ordered by their [`Rank`](crate::causes::Rank), and then by their frequency.
    /// Among equally frequent groups, the groups with detail lines come first.
    ///
    /// Most passing runs may have a certain violation, too.
    /// `is_common` takes the name of a property, and returns whether its violation is that common.
    /// The runs with such a violation are listed by the failure that ended them instead.
    pub(crate) fn listed(
        &self,
        is_common: impl Fn(&str) -> bool,
    ) -> (Vec<FailureGroup>, Vec<usize>) {
        let mut order: Vec<usize> = self.groups_below(None).collect();
        for parent in order.clone() {
            let group = &self.by_arrival[parent];
            let subgroups: Vec<usize> = self.groups_below(Some(parent)).collect();
            let subgroup_runs: u64 =
                subgroups.iter().map(|index| self.by_arrival[*index].runs).sum();
            if subgroup_runs == group.runs
                && order.len() + subgroups.len() <= GROUP_CAP + 1
                && group.key.property.as_deref().is_some_and(&is_common)
            {
                order.retain(|index| *index != parent);
                order.extend(subgroups);
            }
        }
        order.sort_by_key(|&index| {
            let group = &self.by_arrival[index];
            let lacks_details = group.representative.details.is_empty();
            let importance = (group.representative.rank(), group.keeps_points, Reverse(group.runs));
            (importance, lacks_details, group.iteration, &group.key)
        });
        let position = |index: usize| order.iter().position(|listed| *listed == index);
        let positions = self.by_arrival.iter().enumerate().map(|(index, group)| {
            position(index).or_else(|| position(group.parent?)).unwrap_or_default()
        });
        let positions = positions.collect();
        (order.iter().map(|&arrival| self.by_arrival[arrival].to_report()).collect(), positions)
    }
}

impl Group {
    fn new(key: Key, outcome: &RunOutcome, failure: &Failure) -> Self {
        Self {
            key,
            parent: None,
            keeps_points: false,
            runs: 1,
            seeds: BTreeMap::from([(outcome.iteration, Seed(outcome.seed))]),
            iteration: outcome.iteration,
            representative: to_failure_group(outcome, failure),
        }
    }

    /// Adds a run to the group. Returns whether this run became the group's representative, which
    /// happens if it has the lowest iteration so far.
    fn add(&mut self, outcome: &RunOutcome, failure: &Failure) -> bool {
        self.runs += 1;
        self.seeds.insert(outcome.iteration, Seed(outcome.seed));
        if self.seeds.len() > SEED_CAP {
            self.seeds.pop_last();
        }
        let is_earlier = outcome.iteration < self.iteration;
        if is_earlier {
            self.iteration = outcome.iteration;
            self.representative = to_failure_group(outcome, failure);
        }
        is_earlier
    }

    fn to_report(&self) -> FailureGroup {
        let mut report = FailureGroup {
            runs: self.runs,
            seeds: self.seeds.values().copied().collect(),
            ..self.representative.clone()
        };
        if self.parent.is_some() {
            let failure = report.as_failure();
            crate::replay::change_mark(&mut report.replay, |mark| mark.with_failure(&failure));
            // The first detail describes the violation.
            if let Some(violation) = report.details.first_mut() {
                *violation = format!("{violation}. {COMMON_VIOLATION_NOTE}");
            }
        }
        report
    }
}

/// Builds the report entry for a failure from a single run. [`Group::to_report`] later fills in the
/// run count and the seeds.
fn to_failure_group(outcome: &RunOutcome, failure: &Failure) -> FailureGroup {
    let hash = outcome.record.as_ref().map(|record| record.trace_hash.clone());
    let focus = outcome.record.as_ref().and_then(|record| record.log_focus.as_ref());
    let warnings = outcome.record.iter().flat_map(|record| &record.warnings);
    let warnings = warnings.filter(|warning| may_name_cause(warning, failure));
    FailureGroup {
        warnings: warnings.take(MAX_RUN_WARNINGS).map(|warning| cut(&warning.message)).collect(),
        output: output_tail(&outcome.output),
        log_filter: focus.map(crate::replay::log_filter),
        log: outcome.log.as_deref().map(Path::to_string_lossy).map(Into::into),
        trace_hash: hash.filter(|hash| !hash.is_empty()),
        ..FailureGroup::from_failure(failure.clone(), outcome.replay.clone())
    }
}

/// Returns whether `warning` may name the cause of `failure`, which ended the same run. A warning
/// without a kind is general advice, such as one about too many heartbeats.
fn may_name_cause(warning: &Warning, failure: &Failure) -> bool {
    match warning.kind {
        // The failure is the warning itself.
        _ if warning.to_failure().is_some_and(|denied| denied.key == failure.key) => false,
        // The details of a violation of Raft already list the related departures.
        Some(WarningKind::Departure(_)) => failure.violated().and_then(Property::named).is_none(),
        // A deadlock shows the blocked lines itself.
        Some(WarningKind::Location(_)) => failure.kind != FailureKind::Deadlock,
        _ => false,
    }
}

impl FailureGroup {
    /// Creates a group for a single failure. `replay` is the command line that repeats the failure.
    /// The fields that come from a run, such as the seeds and the output, are left empty.
    pub(crate) fn from_failure(failure: Failure, replay: String) -> Self {
        let Failure { kind, message, property, step, location, details, hint, detail_hint, key } =
            failure.bounded();
        Self {
            kind,
            property,
            message,
            location,
            step,
            details,
            warnings: Vec::new(),
            hint,
            detail_hint,
            key,
            runs: 1,
            seeds: Vec::new(),
            replay,
            log_filter: None,
            output: Vec::new(),
            log: None,
            trace_hash: None,
            timeline: None,
            other_run: None,
            folder: None,
        }
    }
}

/// Returns the last `OUTPUT_LINES` lines, with long lines truncated. The report includes these
/// lines, because it may be read where the log is not available.
fn output_tail(lines: &[String]) -> Vec<String> {
    let truncate = |line: &String| match line.char_indices().nth(MAX_OUTPUT_LINE_CHARS) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.clone(),
    };
    lines[lines.len().saturating_sub(OUTPUT_LINES)..].iter().map(truncate).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the failures of several runs. `words` returns the message for the index of a run.
    fn failures(words: impl Fn(usize) -> String) -> Vec<Failure> {
        use FailureKind::{EndlessLoop, Liveness, Panic, Safety};
        let no_leader = |run| Failure::check(words(run));
        let panic = |run, location: &str| Failure {
            location: Some(location.to_owned()),
            key: FailureKey::from_text(&words(run)),
            ..Failure::new(Panic, words(run))
        };
        let violation = |run, property: &str| Failure {
            property: Some(property.into()),
            ..Failure::new(Safety, words(run))
        };
        let endless_loop = |run, location: &str| Failure {
            location: Some(location.to_owned()),
            ..Failure::new(EndlessLoop, words(run))
        };
        vec![
            no_leader(0),
            no_leader(1),
            Failure::check(words(2)),
            no_leader(3).with_hint(Part::Voting.advise(words(3))),
            no_leader(4).with_hint(Part::Voting.advise(words(4))),
            no_leader(5).distinguished_by("another case"),
            panic(6, "src/log.rs:7:9"),
            panic(7, "src/log.rs:7:9"),
            panic(8, "src/log.rs:8:9"),
            violation(9, "election safety"),
            violation(10, "election safety").distinguished_by("another check"),
            violation(11, "log matching"),
            Failure::new(Liveness, words(12)),
            Failure::new(Liveness, words(13)),
            endless_loop(14, "src/log.rs:7:9"),
            endless_loop(15, "src/log.rs:8:9"),
        ]
    }

    #[test]
    fn rewording_messages_leaves_the_groups_unchanged() {
        let wordings: [fn(usize) -> String; 2] =
            [|_| "always the same".to_owned(), |run| "never the same ".repeat(run + 1)];
        for words in wordings {
            let keys: Vec<Key> = failures(words).iter().map(Key::of).collect();
            let first_run_of_group = |key| keys.iter().position(|other| other == key).unwrap();
            let groups: Vec<usize> = keys.iter().map(first_run_of_group).collect();
            assert_eq!(groups, [0, 0, 2, 3, 3, 5, 6, 6, 8, 9, 9, 11, 12, 12, 14, 14]);
        }
    }

    #[test]
    fn output_tail_keeps_the_last_lines_and_truncates_long_lines() {
        let long = "ä".repeat(300);
        let lines: Vec<String> = (10..40).map(|number| format!("{number} {long}")).collect();
        let tail = output_tail(&lines);
        assert_eq!(tail.len(), OUTPUT_LINES);
        assert!(tail[0].starts_with("30 ä") && tail[9].ends_with("ä…"), "{tail:?}");
        assert!(tail.iter().all(|line| line.chars().count() == MAX_OUTPUT_LINE_CHARS + 1));
    }
}
