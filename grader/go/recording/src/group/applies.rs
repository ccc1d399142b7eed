//! Checks the messages that the Rafts of a cluster send to their state machines.

use std::time::Duration;

use protocol::Failure;
use protocol::cluster::Incarnation;
use protocol::hint::{Hint, Part};
use raft_checkers::{Property, Violation};

use super::{CheckResult, Group, LOG_TOO_LONG, MAX_LOG_ENTRIES, StopReason, UNSEEN_SNAPSHOT};
use crate::record::Record;
use crate::values::{ApplyMessage, parse_json};

const UNSEEN_SKIPPED_ENTRIES: &str = "a server skipped log entries that the checkers could not \
    read, so it is unknown whether these entries were no-ops";

/// Whether a server may skip log entries when it applies its next entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SkipPermission {
    #[default]
    Forbidden,
    /// A leader has sent the server a snapshot, which may have reached the state machine without
    /// being recorded. The server may skip entries, but the skip is reported as unchecked.
    Unverified,
    /// The server may skip entries, because it has restarted or has sent its state machine a
    /// message without a command, such as a snapshot.
    Allowed,
}

impl Group {
    pub(super) fn on_apply(
        &mut self,
        record: &Record<'_>,
        incarnation: Incarnation,
    ) -> CheckResult {
        if !self.checkers.lives(incarnation) {
            return Ok(());
        }
        let server = &mut self.servers[incarnation.server];
        let applied = ApplyMessage::parse(record.field(0));
        self.has_unreadable_applies |= applied == ApplyMessage::Unreadable;
        let ApplyMessage::Command(index, command) = applied else {
            server.skip = SkipPermission::Allowed;
            let index = if let ApplyMessage::Snapshot(index) = applied { index } else { None };
            self.checkers.has_applied_up_to(incarnation, index);
            if let Some(index) = index {
                self.checkers.has_snapshot_at(incarnation.server, index);
            }
            return Ok(());
        };
        if index > MAX_LOG_ENTRIES {
            return Err(StopReason::Unobservable(LOG_TOO_LONG));
        }
        let next = self.applied.progress()[incarnation.server] + 1;
        // Allow a server to skip no-op entries. The course's tester decides whether that is
        // acceptable.
        let skips_only_no_ops =
            index > next && (next..index).all(|skipped| self.checkers.is_blank_at(skipped));
        // If the checkers cannot see the log entries, they cannot recognize a no-op. In that case,
        // assume that a skipped entry may be a no-op if no server has applied it.
        let may_skip_no_ops = index > next
            && self.checkers.stopped_checks()[1]
            && (next..index).all(|skipped| self.applied.at(skipped).is_none());
        if may_skip_no_ops && !skips_only_no_ops {
            self.unchecked_skip_reason = Some(UNSEEN_SKIPPED_ENTRIES);
        }
        if skips_only_no_ops || may_skip_no_ops {
            self.applied.skip_to(incarnation.server, index.saturating_sub(1));
        } else if index != next && server.skip != SkipPermission::Forbidden {
            if std::mem::take(&mut server.skip) == SkipPermission::Unverified {
                self.unchecked_skip_reason = Some(UNSEEN_SNAPSHOT);
            }
            self.applied.skip_to(incarnation.server, index.saturating_sub(1));
        }
        if let Err(violation) = self.applied.record(incarnation.server, index, &command) {
            self.checkers.applied_wrongly(incarnation.server, index);
            return Err(violation.into());
        }
        let checker_command = raft_checkers::Command { hash: command.hash, shown: &command };
        Ok(self.checkers.applied(incarnation, index, checker_command)?)
    }

    /// Converts a `note` to a failure, if the note reports skipped entries or a wrong snapshot. The
    /// note comes from the test code that runs a scenario. The state machines of that code check
    /// their own snapshots.
    pub(crate) fn violation_from_note(&mut self, note: &Record<'_>) -> Option<Failure> {
        let (kind, text) = note.note();
        let (property, hint) = match kind {
            "gap" => (
                Property::NoGaps,
                Part::Applying.advise("the order of the entries and snapshots on `applyCh`"),
            ),
            "snapshot" => (
                Property::StateMachineSafety,
                Hint::at([Part::Saving, Part::SendingSnapshots, Part::TakingSnapshots]),
            ),
            _ => return None,
        };
        let server = parse_json(note.field(1)).filter(|server| *server < self.size());
        self.checkers.set_time(Duration::from_nanos(note.ns));
        let violation = Violation::new(property, String::new())
            .index(parse_json(note.field(2)).unwrap_or(0))
            .servers(server);
        let hint = self.method_names.substitute_in_hint(&self.checkers.narrow(hint, &violation));
        Some(Failure { message: text.into(), ..self.failure(&violation, None) }.with_hint(hint))
    }
}
