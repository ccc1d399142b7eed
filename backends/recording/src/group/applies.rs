//! The messages that the Rafts of a group give to their state machines.

use std::time::Duration;

use protocol::Failure;
use protocol::cluster::Incarnation;
use raft_checkers::{Property, Violation};

use super::{Checked, End, Group, MOST_ENTRIES, TOO_LONG, UNSEEN_SNAPSHOT};
use crate::record::Record;
use crate::values::{Applied, read};

/// Whether a state machine may skip entries with the next one that it applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Skip {
    #[default]
    Forbidden,
    /// A leader has sent a snapshot, which may reach the state machine in a way that is not seen.
    Unproven,
    /// It has got a snapshot, or has restarted.
    Allowed,
}

impl Group {
    pub(super) fn applies(&mut self, record: &Record<'_>, life: Incarnation) -> Checked {
        if !self.checkers.lives(life) {
            return Ok(());
        }
        let server = &mut self.servers[life.server];
        let applied = Applied::read(record.field(0));
        self.has_unread_applies |= applied == Applied::Unreadable;
        let Applied::Command(index, command) = applied else {
            server.skip = Skip::Allowed;
            let index = if let Applied::Snapshot(index) = applied { index } else { None };
            self.checkers.has_applied_up_to(life, index);
            if let Some(index) = index {
                self.checkers.has_snapshot_at(life.server, index);
            }
            return Ok(());
        };
        if index > MOST_ENTRIES {
            return Err(End::Lost(TOO_LONG));
        }
        let next = self.applied.progress()[life.server] + 1;
        // The course's tester says whether blank entries may be left out.
        let skips_blanks = index > next && (next..index).all(|at| self.checkers.is_blank_at(at));
        if skips_blanks {
            self.applied.skip_to(life.server, index.saturating_sub(1));
        } else if index != next && server.skip != Skip::Forbidden {
            if std::mem::take(&mut server.skip) == Skip::Unproven {
                self.unjudged_skip = Some(UNSEEN_SNAPSHOT);
            }
            self.applied.skip_to(life.server, index.saturating_sub(1));
        }
        if let Err(violation) = self.applied.record(life.server, index, &command) {
            self.checkers.applied_wrongly(life.server, index);
            return Err(violation.into());
        }
        let shown = raft_checkers::Command { hash: command.hash, shown: &command };
        Ok(self.checkers.applied(life, index, shown)?)
    }

    /// The violation in a `note` of our player, whose state machines check their snapshots.
    pub(crate) fn complaint(&mut self, note: &Record<'_>) -> Option<Failure> {
        let (kind, text) = note.note();
        let (property, place) = match kind {
            "gap" => (Property::NoGaps, "the order in which entries and snapshots reach applyCh"),
            "snapshot" => (Property::StateMachineSafety, "how snapshots are saved and sent"),
            _ => return None,
        };
        let server = read(note.field(1)).filter(|server| *server < self.size());
        self.checkers.set_time(Duration::from_nanos(note.ns));
        let violation =
            Violation::new(property, String::new()).index(read(note.field(2)).unwrap_or(0));
        let failure = self.checkers.failure(&violation.servers(server));
        Some(Failure { message: format!("{text}; look at {place}"), ..failure })
    }
}
