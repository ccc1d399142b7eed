//! The entries that a server has acknowledged, and must therefore keep (§5.3).
//!
//! Only what a server grants or claims proves that it has lost one: its vote, its vote request, its
//! log as a leader, or its open state.

use raft_trace::Property::AcknowledgedEntriesStay;

use crate::traffic::Position;
use crate::{Checkers, LogIndex, SafetyResult, ServerId, Term, Violation};

/// A log that a server has acknowledged and that nothing has come for since which could have cut
/// it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Held {
    /// The end of that log; the sentinel when nothing is known.
    pub(crate) end: Position,
    /// The term of the leader to whom it was acknowledged last.
    pub(crate) acknowledged_in: Term,
    /// The life in which it came to be that long.
    pub(crate) life: u32,
    /// How often something came that could have cut a log.
    pub(crate) disturbances: u32,
    /// The end of the shortest request that the server has accepted since, if that is shorter.
    pub(crate) shorter: Option<Position>,
    /// The index of the last snapshot that has come since then.
    pub(crate) snapshot: Option<LogIndex>,
    /// The entry in that log after which the server has last refused entries, until it accepts.
    pub(crate) refused: Option<Position>,
}

impl Held {
    /// The server accepts a request that ends in `last`.
    pub(crate) fn accepts(&mut self, last: Position) {
        if last.index >= self.end.index {
            (self.shorter, self.refused) = (None, None);
            self.snapshot = None;
        // Some leaders send all their heartbeats after index 0.
        } else if last.index > 0 {
            self.shorter = Some(self.shorter.map_or(last, |shorter| shorter.min(last)));
        }
    }

    /// Names the request after which the server may have cut its log at `index` or before.
    pub(crate) fn cut_before(&self, index: LogIndex) -> Option<String> {
        let last = self.shorter.filter(|shorter| shorter.index < index)?.index;
        if let Some(snapshot) = self.snapshot.filter(|snapshot| *snapshot < index) {
            return Some(format!(
                "since then it has got a snapshot up to index {snapshot} and an AppendEntries up \
                 to index {last}, neither of which may cut its log"
            ));
        }
        Some(format!(
            "since then it has accepted an AppendEntries that goes only up to index {last}, which \
             must not cut its log"
        ))
    }
}

impl Checkers {
    /// The part of the log up to `end` that can still be committed by those who acknowledged it.
    ///
    /// An entry that a leader of a later term lacks was not committed, and a server may drop it.
    pub(crate) fn committable_part(&self, mut end: Position) -> Position {
        for (term, leader) in self.leaders.iter().rev() {
            if *term <= end.term {
                break;
            }
            let common = leader.elected_with.and_then(|log| self.chain.common(end, log));
            end = common.unwrap_or_default();
        }
        end
    }

    /// Returns the end of the part of `held` that `server` had to keep, if it `lacks` that. If it
    /// lacks only entries that it may drop, they no longer count as held.
    pub(crate) fn lost(
        &mut self,
        server: ServerId,
        held: Position,
        lacks: impl Fn(&Self, Position) -> bool,
    ) -> Option<Position> {
        if held.index == 0 || !lacks(self, held) {
            return None;
        }
        let owed = self.committable_part(held);
        if owed.index > 0 && lacks(self, owed) {
            return Some(owed);
        }
        let known = &mut self.servers[server].held.end;
        if *known == held {
            *known = owed;
        }
        None
    }

    /// A server that becomes candidate or leader of `term` with a log that ends in `last` holds
    /// what it acknowledged in earlier terms.
    pub(crate) fn still_holds(
        &mut self,
        server: ServerId,
        term: Term,
        last: Position,
    ) -> SafetyResult {
        let Some(held) = self.servers[server].held_before(term).filter(|_| self.sees_all()) else {
            return Ok(());
        };
        self.coverage.count(AcknowledgedEntriesStay);
        let lacks = |it: &Self, held: Position| {
            last.index < held.index || it.chain.agree(held, last) == Some(false)
        };
        let Some(held) = self.lost(server, held, lacks) else { return Ok(()) };
        let seen = &self.servers[server];
        let since = match seen.held.cut_before(held.index) {
            Some(cut) => format!("; {cut}"),
            None => ", and no conflicting entry has come since".to_owned(),
        };
        let message = format!(
            "server {server} has lost {held}, which it had acknowledged{}: in term {term} it says \
             that its log {}{since}",
            seen.before_restart(),
            last.as_end()
        );
        Err(Violation::new(AcknowledgedEntriesStay, message)
            .servers([server])
            .terms([held.term, term])
            .index(held.index))
    }
}
