//! Names the InstallSnapshot after which something went wrong.
//!
//! A wrong InstallSnapshot shows only later: in a refusal, a vote request, or a follower that never
//! catches up. So a server's latest one is kept until it accepts an AppendEntries, which shows that
//! the transfer has worked.

use std::fmt;
use std::time::Duration;

use raft_trace::Property::{
    AcknowledgedEntriesStay, CommitRule, ElectionRestriction, LogMatching, MatchIndex, NoGaps,
    StateMachineSafety,
};

use crate::history::EventKind;
use crate::traffic::{Append, AppendEntriesReply, Install};
use crate::{Checkers, LogIndex, ServerId, Violation};

/// A follower that has refused or been sent so many messages in vain is stuck.
const TRIES: u32 = 5;
/// A snapshot that has had no answer for this long should have been sent again.
const UNANSWERED: Duration = Duration::from_secs(1);

/// The snapshots that have come to a server since it last accepted an AppendEntries.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transfer {
    to: ServerId,
    /// The latest of them.
    install: Install,
    /// The number of the life that it came to.
    life: u32,
    /// How often a snapshot has begun to come.
    attempts: u32,
    /// The AppendEntries that the server has refused since the first.
    refusals: u32,
    /// The index that the entries of the last refused one follow.
    refused: LogIndex,
}

/// "the InstallSnapshot of server 0 to server 2, up to index 20 of term 1".
impl fmt::Display for Transfer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (to, Install { leader, last, chunk, .. }) = (self.to, self.install);
        let chunks = if chunk.is_some() { "chunks of the " } else { "" };
        write!(f, "the {chunks}InstallSnapshot of server {leader} to server {to}, up to {last}")
    }
}

impl Checkers {
    /// A leader sends `install` to `to`.
    pub(crate) fn transfer_leaves(&mut self, to: ServerId, install: Install) {
        if let Some(leader) = self.leaders.get_mut(&install.term) {
            leader.told[to].snapshot = Some((install.last, self.history.now));
        }
    }

    /// Describes the latest leader's snapshot for `to`, if no answer has come back and the leader
    /// has long sent only what `to` refuses.
    fn abandoned_snapshot(&self, to: ServerId) -> Option<String> {
        let (_, leader) = self.leaders.last_key_value()?;
        let (last, sent_at) = leader.told[to].snapshot?;
        let waited = self.history.now.saturating_sub(sent_at);
        let has_arrived = leader.acknowledged[to].end.index >= last.index
            || self.servers[to].transfer.is_some_and(|transfer| transfer.install.last == last);
        let is_answered = has_arrived && leader.heard[to] >= last.index;
        (!is_answered && waited > UNANSWERED && leader.told[to].refused >= TRIES).then(|| {
            format!(
                "the InstallSnapshot of server {} to server {to}, up to {last}, got no answer, and \
                 has not been sent again for {:.1} s (§7)",
                leader.server,
                waited.as_secs_f64()
            )
        })
    }

    /// `install` has come to `server`.
    pub(crate) fn transfer_goes_on(&mut self, server: ServerId, install: Install) {
        let Install { term, leader, last, chunk, .. } = install;
        let begins = chunk.is_none_or(|chunk| chunk.offset == 0);
        if begins {
            self.history.add(server, EventKind::GetsSnapshot { term, leader, last });
        }
        let seen = &mut self.servers[server];
        if term < seen.terms.shown {
            return;
        }
        let earlier = seen.transfer.filter(|earlier| earlier.install.term == term);
        let (attempts, refusals, refused) =
            earlier.map_or((0, 0, 0), |it| (it.attempts, it.refusals, it.refused));
        let (attempts, life) = (attempts + u32::from(begins), seen.life);
        seen.transfer = Some(Transfer { to: server, install, life, attempts, refusals, refused });
    }

    /// `server` has answered an AppendEntries, and broken no rule by it.
    pub(crate) fn append_follows_snapshot(
        &mut self,
        server: ServerId,
        append: &Append,
        reply: &AppendEntriesReply,
    ) {
        match &mut self.servers[server].transfer {
            transfer if reply.success => *transfer = None,
            Some(transfer) if reply.term == append.term => {
                transfer.refusals += 1;
                transfer.refused = append.prev.index;
            }
            _ => {}
        }
    }

    /// Describes the InstallSnapshot that came last before `violation`, if it can be its cause.
    pub(crate) fn snapshot_before(&self, violation: &Violation) -> Option<String> {
        let can_be_cause = |transfer: &&Transfer| {
            let Install { leader, last, .. } = transfer.install;
            let is_of = |server| violation.servers.contains(&server);
            match violation.property {
                AcknowledgedEntriesStay | ElectionRestriction => {
                    violation.servers.first() == Some(&transfer.to)
                }
                LogMatching | MatchIndex => is_of(transfer.to),
                StateMachineSafety | NoGaps => {
                    is_of(transfer.to) && violation.index == Some(last.index)
                }
                CommitRule => is_of(leader) && violation.index > Some(last.index),
                _ => false,
            }
        };
        let mut transfers = self.servers.iter().filter_map(|seen| seen.transfer.as_ref());
        let transfer = transfers.find(can_be_cause)?;
        let has_restarted = self.servers[transfer.to].life > transfer.life;
        Some(format!("{transfer}{}", if has_restarted { ", and a restart" } else { "" }))
    }

    /// Says what went wrong with an InstallSnapshot, if one of `servers` has made no progress with
    /// the latest leader since it was sent one.
    pub fn stuck_after_snapshot(&self, servers: &[ServerId]) -> Option<String> {
        if let Some(why) = servers.iter().find_map(|server| self.abandoned_snapshot(*server)) {
            return Some(why);
        }
        let (&term, leader) = self.leaders.last_key_value()?;
        let is_stuck = |it: &Transfer| it.attempts.max(it.refusals) >= TRIES;
        let mut transfers = servers.iter().filter_map(|server| self.servers[*server].transfer);
        let transfer = transfers.find(|it| it.install.term == term && is_stuck(it))?;
        let Transfer { to, install, attempts, refusals, refused, .. } = transfer;
        let what = if refusals >= TRIES && refused > install.last.index {
            if refused <= leader.acknowledged[to].end.index {
                format!(
                    "makes server {to} lose index {refused}, which it had acknowledged; entries \
                     after a snapshot stay if its last entry matches (Figure 13, rule 6)"
                )
            } else {
                format!(
                    "is taken for more: server {} goes on after index {refused}, and server {to} \
                     has refused {refusals} messages (§7)",
                    install.leader
                )
            }
        } else if install.chunk.is_some() {
            format!(
                "never make a snapshot that it goes on from, in {attempts} attempts (Figure 13)"
            )
        } else if refusals >= TRIES && refused < self.servers[to].snapshot_at {
            // The server rightly ignores a snapshot that is older than its own.
            return None;
        } else if refusals >= TRIES && refused == install.last.index {
            format!(
                "is answered but not installed: server {to} refuses what follows that entry. \
                 Look at how the InstallSnapshot handler resets its log, which must match that \
                 entry or be discarded (Figure 13, rule 7)"
            )
        } else if attempts >= TRIES {
            format!("is sent {attempts} times, and the leader never goes on after it (§7)")
        } else {
            return None;
        };
        Some(format!("{transfer}, {what}"))
    }
}
