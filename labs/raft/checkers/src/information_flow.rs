//! Checks that servers know only what they have received in messages or from their own clients.
//!
//! A request counts as received when its handler starts. A reply counts as received just before it
//! is returned to the caller. A server cannot know the content of a message before that moment.

use crate::{Command, LogIndex, ServerId, Term};
use protocol::hint::{Hint, Part};
use raft_trace::Property::{self, CommitRule, ElectionSafety, NothingButMessages};

use super::Checkers;
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, Position};
use protocol::cluster::name_servers;

impl Checkers {
    /// Records that the candidate `to` receives the vote of `voter` for `term`.
    pub(crate) fn record_vote_received(&mut self, to: ServerId, voter: ServerId, term: Term) {
        let majority = self.majority();
        let state = &mut self.servers[to];
        let voters = state.votes_received.entry(term).or_default();
        voters.insert(voter);
        if voters.len() + 1 >= majority
            && let Some(candidacy) = self.candidates.get_mut(&(term, to))
        {
            candidacy.term_at_majority.get_or_insert(state.terms.highest);
        }
    }

    /// Records that `to`, the leader of `term`, learns that the log of `follower` matches the
    /// leader's log up to `index`.
    pub(crate) fn record_ack_received(
        &mut self,
        to: ServerId,
        follower: ServerId,
        term: Term,
        index: LogIndex,
    ) {
        let majority = self.majority();
        let leader = self.leaders.get_mut(&term).filter(|leader| leader.server == to);
        let Some(leader) = leader else { return };
        leader.received_acks[follower] = leader.received_acks[follower].max(index);
        let mut follower_acks = leader.received_acks.clone();
        follower_acks.swap_remove(to);
        follower_acks.sort_unstable_by_key(|index| std::cmp::Reverse(*index));
        // The leader also has the entries, so it needs acknowledgements from only `majority - 1`
        // followers.
        if let Some(majority_index) =
            majority.checked_sub(2).and_then(|last| follower_acks.get(last))
        {
            let known_commit = &mut self.servers[to].known_commit;
            *known_commit = (*known_commit).max(*majority_index);
        }
    }

    /// Checks that `server`, the leader of `term`, has received enough votes for a majority. The
    /// caller has already checked that these votes were granted.
    pub(crate) fn check_votes_received(&mut self, server: ServerId, term: Term) -> SafetyResult {
        let received_votes = self.servers[server].votes_received.get(&term);
        let voters: Vec<ServerId> = received_votes.into_iter().flatten().copied().collect();
        if voters.len() + 1 >= self.majority() || self.opaque_explains_votes(server) {
            return Ok(());
        }
        let detail = match voters.as_slice() {
            [] => "the server had not yet received any of these votes".to_owned(),
            [voter] => format!("the server had so far received only the vote of server {voter}"),
            voters => {
                format!("the server had so far received only the votes of {}", name_servers(voters))
            }
        };
        let message = format!(
            "server {server} became the leader of term {term} too early. A majority had voted for \
             it, but {detail}"
        );
        let hint = Part::CountingVotes.advise(
            "how a candidate counts votes, which must exclude refusals, votes of earlier terms \
             and duplicates",
        );
        Err(Violation::new(ElectionSafety, message).servers([server]).terms([term]).hint(hint))
    }

    /// Checks the entries of earlier terms that the leader `server` sends in `append`. The server
    /// must have received each of these entries, or created it in the entry's term.
    pub(crate) fn check_forwarded_entries(
        &mut self,
        server: ServerId,
        append: &Append,
    ) -> SafetyResult {
        if !self.sees_votes_and_entries() {
            return Ok(());
        }
        let term = append.term;
        let mut position = append.prev;
        let mut positions = vec![position];
        for entry in &append.entries {
            position = Position { index: position.index + 1, term: entry.term };
            positions.push(position);
        }
        positions.into_iter().filter(|position| position.term < term).try_for_each(|position| {
            self.check_entry_origin(server, position, || {
                format!(
                    "sent a request as the leader of term {term} that refers to the entry at \
                     {position}"
                )
            })
            .map_err(|violation| match position.term {
                // No entry has term 0, so the request refers to an index beyond the leader's log.
                0 => violation.hint(Hint::at([Part::TrackingFollowers, Part::SendingEntries])),
                _ => violation,
            })
        })
    }

    /// Checks that `server` has a valid source for the entry at `position`. Either another server
    /// sent the entry, or `server` created the entry as leader of the entry's term. A candidate of
    /// that term also counts as its leader, because the checkers may not have observed the election
    /// result yet.
    ///
    /// `describe_action` describes the action which shows that `server` has the entry.
    pub(crate) fn check_entry_origin(
        &mut self,
        server: ServerId,
        position: Position,
        describe_action: impl FnOnce() -> String,
    ) -> SafetyResult {
        if !self.sees_votes_and_entries() || position.index == 0 {
            return Ok(());
        }
        self.coverage.count_check(NothingButMessages);
        let may_be_author = || {
            let leads =
                self.leaders.get(&position.term).is_some_and(|leader| leader.server == server);
            leads || self.candidates.contains_key(&(position.term, server))
        };
        if self.servers[server].possible_entries.may_contain(position)
            || may_be_author()
            || self.opaque_explains_entry(server, position)
        {
            return Ok(());
        }
        let message = format!(
            "server {server} {}. However, no server ever sent that entry to server {server}",
            describe_action()
        );
        Err(Violation::new(NothingButMessages, message)
            .servers([server])
            .terms([position.term])
            .index(position.index))
    }

    /// Checks that the `command` that `server` applies at `position` was sent to that server, or
    /// was submitted to it by a client.
    pub(crate) fn check_command_origin(
        &mut self,
        server: ServerId,
        position: Position,
        command: Command<'_>,
    ) -> SafetyResult {
        let index = position.index;
        self.coverage.count_check(NothingButMessages);
        let hash = command.hash;
        let has_command = |term| self.entry_tree.command_at(Position { index, term }) == Some(hash);
        if self.servers[server].possible_entries.terms_at(index).any(has_command)
            || self.opaque_explains_entry(server, position)
        {
            return Ok(());
        }
        let message = format!(
            "server {server} applied command {command} at index {index}, but never received that \
             command in any message. Servers must not share global variables or files"
        );
        Err(Violation::new(NothingButMessages, message).servers([server]).index(index))
    }

    /// Checks that `server` can know that `index` is committed. Either a leader has announced the
    /// commit to it, or it has received enough acknowledgements as leader.
    pub(crate) fn check_commit_is_known(
        &mut self,
        server: ServerId,
        index: LogIndex,
    ) -> SafetyResult {
        if !self.sees_entries() || index <= self.servers[server].known_commit {
            return Ok(());
        }
        let has_led = self.leaders.values().any(|leader| leader.server == server);
        let property = if has_led { CommitRule } else { NothingButMessages };
        let claim = format!("server {server} applied the entry at index {index}");
        Err(self.unknown_commit_violation(claim, server, property).index(index))
    }

    /// Builds the violation for a `server` that treats an index as committed, although no received
    /// message shows that. The message starts with `claim`.
    #[cold]
    pub(crate) fn unknown_commit_violation(
        &self,
        claim: String,
        server: ServerId,
        property: Property,
    ) -> Violation {
        let knowledge = match self.servers[server].known_commit {
            0 => "do not show that any entry is committed".to_owned(),
            index => format!("show only that the entries up to index {index} are committed"),
        };
        let message =
            format!("{claim}. However, the messages that server {server} has received {knowledge}");
        Violation::new(property, message).servers([server]).hint(self.commit_hint(server))
    }
}
