//! Converts a violation to a test failure, and chooses its hint.
//!
//! The check that finds a violation names the parts that can cause it in any run. This module adds
//! the parts that the run's snapshots and restarts suggest. The module `narrowing` then removes
//! the parts that the run rules out.

use protocol::hint::{Explanation, Hint, Part};
use protocol::{Failure, FailureKind};
use raft_trace::Property;

use crate::{Checkers, CourseRule, LogIndex, Violation};

impl Checkers {
    /// Converts `violation` to a test failure, which also lists the events that led to the
    /// violation.
    pub fn failure(&self, violation: &Violation) -> Failure {
        let message = match self.describe_suspect_snapshot(violation) {
            Some(snapshot) => format!("after {snapshot}, {}", violation.message),
            None => violation.message.clone(),
        };
        let details = self
            .departures
            .related_lines(violation)
            .chain(self.events_leading_to(violation))
            .collect();
        let hint = self.hint_for(violation);
        if let Some(rule) = violation.rule {
            let explanation = Explanation::new(message, hint);
            return rule.broken(Failure { details, ..Failure::check(explanation) });
        }
        let facts = violation.property.with_source(&message);
        let explanation = match self.describe_unsaved_server(violation) {
            Some(unsaved) => {
                Explanation::new(format!("{facts}. Note that {unsaved}"), Part::Saving)
            }
            None => Explanation::new(facts, hint),
        };
        Failure {
            property: Some(violation.property.name().into()),
            details,
            ..Failure::new(FailureKind::Safety, explanation)
        }
    }

    /// Returns the parts that can have caused `violation` in this run.
    fn hint_for(&self, violation: &Violation) -> Hint {
        use Property::{CommitRule, LogMatching, NoGaps, NothingButMessages, StateMachineSafety};
        let property = violation.property;
        let mut hint = violation.hint_of_check();
        if self.servers.len() == 1 && property == StateMachineSafety {
            // A single server receives no AppendEntries.
            hint = Hint::at([Part::AcceptingCommands, Part::Applying]);
        }
        // Skip invalid IDs, because a faulty message may refer to a server that does not exist.
        let mut servers = violation.servers.iter().copied().filter(|id| *id < self.servers.len());
        let first_server = servers.clone().next();
        if let Some(index) = self.snapshot_before(violation) {
            hint = hint.prefer([Part::TakingSnapshots]).advise(
                Part::TakingSnapshots,
                format!("which entries and which term remain after the snapshot at index {index}"),
            );
        }
        let is_about_commits = matches!(property, CommitRule | NothingButMessages);
        let restarted_server = self.find_restarted_server(violation).or_else(|| {
            first_server.filter(|server| is_about_commits && self.has_only_restored_state(*server))
        });
        if let Some(server) = restarted_server {
            hint = hint.prefer([Part::Saving]).advise(
                Part::Saving,
                format!("how the state is persisted and restored (server {server} had restarted)"),
            );
        } else if matches!(property, LogMatching | NoGaps | NothingButMessages | StateMachineSafety)
            && violation.rule != Some(CourseRule::IndicesOnlyRise)
            && servers.any(|server| self.servers[server].incarnation > 1)
        {
            // The checkers do not know in which incarnation the server got the wrong entry.
            hint = hint.also(Part::Saving);
        }
        self.narrow(hint.prefer(self.snapshot_suspects(violation)), violation)
    }

    /// Returns the last index of a server's snapshot, if a mistake in discarding the log up to that
    /// index can explain `violation`.
    fn snapshot_before(&self, violation: &Violation) -> Option<LogIndex> {
        use Property::{
            AcknowledgedEntriesStay, LeaderAppendOnly, LogMatching, NothingButMessages,
            StateMachineSafety,
        };
        let index = violation.index?;
        let mut states = violation.servers.iter().filter_map(|server| self.servers.get(*server));
        let is_about_terms = matches!(violation.property, LogMatching | NothingButMessages)
            && violation.hint.is_none();
        let is_about_entries = is_about_terms
            || matches!(
                violation.property,
                AcknowledgedEntriesStay | LeaderAppendOnly | StateMachineSafety
            );
        states.find_map(|state| {
            let mut ends = [state.snapshot_index].into_iter().chain(state.restored_index);
            let boundary = ends.find(|end| *end > 0 && (*end..=end + 1).contains(&index));
            // A wrong offset moves the remaining entries, and also the next appended entry.
            let taken = state.snapshot_index;
            let may_have_shifted = is_about_entries
                && taken >= state.restored_index.unwrap_or(1)
                && (taken..=state.log_len_at_snapshot + 1).contains(&index);
            boundary.filter(|_| is_about_terms).or(may_have_shifted.then_some(taken))
        })
    }

    /// Returns the events that led to `violation`, with one line for each event.
    pub(crate) fn events_leading_to(&self, violation: &Violation) -> Vec<String> {
        let involves_majority = matches!(
            violation.property,
            Property::StateMachineSafety | Property::LeaderCompleteness
        );
        let index = violation.index.filter(|_| involves_majority);
        let majority = index.map_or_default(|index| self.commits.majority_of(index));
        self.history.events_leading_to(violation, majority)
    }
}
