//! Checks elected leaders and the changes that they make to their logs (§5.2, §5.3, §5.4).

use std::collections::BTreeMap;

use crate::{CourseRule, LogIndex, ServerId, Term};
use protocol::hint::{Hint, Part};
use raft_trace::Property::{
    AcknowledgedEntriesStay, ElectionSafety, LeaderAppendOnly, LeaderCompleteness, LogMatching,
};

use super::Checkers;
use super::history::EventKind;
use super::server::{Leader, StorageProof};
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, Position};
use protocol::cluster::name_servers;

impl Checkers {
    /// Records that `server` leads `term`, and checks that no other server leads that term.
    pub(crate) fn record_leader(&mut self, server: ServerId, term: Term) -> SafetyResult {
        self.coverage.count_check(ElectionSafety);
        match self.leaders.get(&term) {
            Some(leader) if leader.server == server => Ok(()),
            Some(leader) => {
                let other = leader.server;
                let message = format!(
                    "servers {other} and {server} both claim to be the leader of term {term}, but \
                     a term may have at most one leader"
                );
                Err(Violation::new(ElectionSafety, message).servers([other, server]).terms([term]))
            }
            None => self.record_new_leader(server, term),
        }
    }

    /// Records `server` as the leader of `term`, because it has performed `action`, which only a
    /// leader may perform. If the term already has another leader, the report of the violation
    /// lists `action` as evidence.
    fn record_acting_leader(
        &mut self,
        server: ServerId,
        term: Term,
        action: EventKind,
    ) -> SafetyResult {
        if self.leaders.get(&term).is_some_and(|leader| leader.server != server) {
            self.history.add(server, action);
        }
        self.record_leader(server, term)
    }

    #[cold]
    fn record_new_leader(&mut self, server: ServerId, term: Term) -> SafetyResult {
        self.history.add(server, EventKind::BecomesLeader { term });
        self.servers[server].transfer = None;
        self.servers[server].terms.bind(term);
        self.new_leaders.push((server, term));
        let log_at_election =
            self.candidates.get(&(term, server)).map(|candidacy| candidacy.log_end);
        let leader = Leader::new(server, self.servers.len(), log_at_election, self.history.now);
        self.leaders.insert(term, leader);
        self.check_has_majority(server, term)?;
        self.check_completeness(term)
    }

    /// Checks that a majority has voted for `server` in `term`. Each vote is observed before the
    /// candidate receives it, so no vote can be missing because of timing.
    fn check_has_majority(&mut self, server: ServerId, term: Term) -> SafetyResult {
        if !self.sees_votes() {
            return Ok(());
        }
        let voters = self.voters(server, term);
        if voters.len() >= self.majority() {
            return self.check_votes_received(server, term);
        }
        if self.opaque_explains_votes(server) || self.wrong_id_explains_votes(server, term) {
            return Ok(());
        }
        let detail = match &*voters {
            [] => "no server voted for this leader".to_owned(),
            voters => format!(
                "the cluster has {} servers, and only {} voted for this leader",
                self.servers.len(),
                name_servers(voters)
            ),
        };
        let own_vote = self.servers[server].votes.get(&term).map(|vote| vote.candidate);
        let own_vote_note = match own_vote {
            Some(other) if other != server => format!(
                ". The leader's vote for itself does not count, because server {server} voted for \
                 server {other} in this term"
            ),
            _ => String::new(),
        };
        let message = format!(
            "server {server} became the leader of term {term} without a majority of the votes: \
             {detail}{own_vote_note}"
        );
        let violation = Violation::new(ElectionSafety, message).servers([server]).terms([term]);
        let hint = violation.hint_of_check();
        Err(violation.hint(if own_vote_note.is_empty() { hint } else { hint.also(Part::Voting) }))
    }

    /// Returns the servers that voted for `candidate` in `term`.
    pub(crate) fn voters(&self, candidate: ServerId, term: Term) -> Vec<ServerId> {
        let has_voted = |voter: &ServerId| {
            let vote = self.servers[*voter].votes.get(&term);
            vote.is_some_and(|vote| vote.candidate == candidate)
        };
        (0..self.servers.len()).filter(has_voted).collect()
    }

    /// Describes the latest term in which `server` was a candidate, such as "server 2 won the
    /// election for term 1". The text helps to explain a violation in which `server` wrongly claims
    /// to lead `term`.
    ///
    /// Returns `None` if `server` was a candidate in `term`, or has never been a candidate.
    #[cold]
    fn describe_actual_term(&self, server: ServerId, term: Term) -> Option<String> {
        let candidacies = self.candidates.keys().filter(|(_, candidate)| *candidate == server);
        let actual_term = candidacies.map(|(term, _)| *term).max()?;
        if actual_term == term || self.candidates.contains_key(&(term, server)) {
            return None;
        }
        let is_elected = self.voters(server, actual_term).len() >= self.majority();
        Some(if is_elected {
            format!("server {server} won the election for term {actual_term}")
        } else {
            format!("server {server} requested votes for term {actual_term}")
        })
    }

    /// Puts the change of terms first in `hint`, if `server` won an earlier election and now acts
    /// as the leader of `term`, for which it was never a candidate.
    fn suspect_missed_step_down(&self, hint: Hint, server: ServerId, term: Term) -> Hint {
        if !self.leaders.range(..term).any(|(_, leader)| leader.server == server) {
            return hint;
        }
        let advice = "how a server enters a higher term, which must make it a follower";
        hint.prefer([Part::ChangingTerms]).advise(Part::ChangingTerms, advice)
    }

    /// Checks a `server` that reports to the test that it leads `term`.
    pub(crate) fn check_reported_leader(&mut self, server: ServerId, term: Term) -> SafetyResult {
        let result = self.record_leader(server, term);
        result.map_err(|violation| match self.describe_actual_term(server, term) {
            Some(actual) => {
                let message =
                    format!("{actual}, but reported that it is the leader of term {term}");
                let hint = Part::ReportingState
                    .advise("the function that returns the term and role, which needs one lock")
                    .or_at([Part::ChangingTerms]);
                Violation { message, ..violation }
                    .hint(self.suspect_missed_step_down(hint, server, term))
            }
            None if self.candidates.contains_key(&(term, server)) || !self.sees_votes() => {
                let hint = violation.hint_of_check().also(Part::ReportingState);
                violation.hint(hint)
            }
            None => violation.hint(Hint::at([Part::ReportingState, Part::ChangingTerms])),
        })
    }

    /// Checks an AppendEntries request (with entries, or a heartbeat) that `server` sends as
    /// leader.
    pub(crate) fn check_sent_append(&mut self, server: ServerId, append: &Append) -> SafetyResult {
        let term = append.term;
        // An empty request with term 0 causes only a warning. Term 0 has no leader, and no server
        // follows a request whose fields were never set.
        if term == 0 && append.entries.is_empty() && append.commit == 0 {
            let message = format!(
                "server {server} sent an AppendEntries with term 0, but term 0 never has a leader"
            );
            return self
                .fail_or_warn(Violation::new(ElectionSafety, message).servers([server]), false);
        }
        self.check_leader_term(server, term, "AppendEntries")?;
        self.check_leader_claims(server, append)
    }

    /// Checks that `server` may send a request of `method` as the leader of `term`.
    pub(crate) fn check_leader_term(
        &mut self,
        server: ServerId,
        term: Term,
        method: &str,
    ) -> SafetyResult {
        let claim = self.check_request_term(server, term).and_then(|()| {
            self.record_acting_leader(server, term, EventKind::SendsAppend { term })
        });
        claim.map_err(|violation| match self.describe_actual_term(server, term) {
            Some(actual) => {
                let message = format!("{actual}, but sent an {method} with term {term}");
                let advice = "the loop that sends heartbeats, which must check the role and read \
                              the term under one lock";
                let hint = Part::SendingEntries.advise(advice).or_at([Part::ChangingTerms]);
                Violation { message, ..violation }
                    .hint(self.suspect_missed_step_down(hint, server, term))
            }
            None => violation,
        })
    }

    /// Checks the entries and the commit index in a request that the leader `server` has created.
    pub(crate) fn check_leader_claims(
        &mut self,
        server: ServerId,
        append: &Append,
    ) -> SafetyResult {
        let term = append.term;
        self.has_seen_appends = true;
        self.check_inferred_indices(server, append);
        // Skip the log checks if some entries cannot be observed. The indices in the messages may
        // then differ from the log indices that the lab's API defines.
        if !self.coverage.sees_entries() {
            return Ok(());
        }
        self.record_entries(server, append.prev, &append.entries, EntrySource::Request)?;
        if !self.coverage.sees_entries() {
            return Ok(());
        }
        if !append.entries.is_empty() {
            self.coverage.count_check(LogMatching);
        }
        self.record_leader_log(term, append.last())?;
        self.check_leader_keeps_entries(server, term, append.last())?;
        self.check_forwarded_entries(server, append)?;
        self.servers[server].possible_entries.extend(append);
        self.check_completeness(term)?;
        self.check_commit_claim(server, append)
    }

    /// Records that the log of the leader of `term` contains the entry `last`. Checks that this
    /// entry does not conflict with the leader's earlier log.
    pub(crate) fn record_leader_log(&mut self, term: Term, last: Position) -> SafetyResult {
        let Some(leader) = self.leaders.get_mut(&term) else { return Ok(()) };
        if leader.log.end.index > 0 {
            self.coverage.count_check(LeaderAppendOnly);
        }
        if self.entry_tree.logs_agree(leader.log.end, last) == Some(false) {
            let (server, log) = (leader.server, leader.log.end);
            if log.index == 0 && last.index == 0 {
                return Err(wrong_term_of_empty_log(server, term, log, last));
            }
            let message = format!(
                "server {server}, the leader of term {term}, changed existing entries in its log. \
                 The log now contains {last}, which conflicts with {log}, an entry that the log \
                 contained earlier in the same term"
            );
            return Err(Violation::new(LeaderAppendOnly, message)
                .servers([server])
                .terms([term])
                .index(last.index.min(log.index)));
        }
        leader.log.extend_to(last, self.history.now, StorageProof::default());
        Ok(())
    }

    /// Checks that the leader's log up to `last` contains the entries that `server` acknowledged in
    /// earlier terms. The check is skipped if those entries extend beyond `last`.
    fn check_leader_keeps_entries(
        &mut self,
        server: ServerId,
        term: Term,
        last: Position,
    ) -> SafetyResult {
        match self.servers[server].log_acked_before(term) {
            Some(held) if held.index <= last.index => {
                self.check_keeps_acked_entries(server, term, last)
            }
            _ => Ok(()),
        }
    }

    /// Checks a leader that has accepted a client's `command` and returned `position` for it.
    pub(crate) fn check_accepted_command(
        &mut self,
        server: ServerId,
        position: Position,
        command: u64,
    ) -> SafetyResult {
        let Position { index, term } = position;
        let acceptance = EventKind::AcceptsCommand { term, index };
        let claim = self.record_acting_leader(server, term, acceptance);
        claim.map_err(|violation| self.blame_missing_role_check(violation, server, term))?;
        if index == 0 {
            let message = format!(
                "server {server} returned index 0 for a new command, but log indices must start at \
                 1"
            );
            let violation = Violation::new(LeaderAppendOnly, message).servers([server]);
            return Err(violation.of_rule(CourseRule::Numbering));
        }
        self.history.add(server, acceptance);
        if let Some(leader) = self.leaders.get_mut(&term) {
            leader.accepted_commands.push((index, self.history.now));
            leader.declined_commands = None;
        }
        self.coverage.count_check(LeaderAppendOnly);
        self.servers[server].possible_entries.add(position);
        self.check_append_only(server, position, command)?;
        match self.servers[server].log_acked_before(term) {
            Some(held) if self.sees_entries() && self.client_indices_match(held) => {
                let lost_entry = self.find_lost_entry(server, held, |_, held| index <= held.index);
                let Some(held) = lost_entry else { return Ok(()) };
                let message = format!(
                    "server {server} lost the entry at {held}, which it had acknowledged. As the \
                     leader of term {term}, the server put a new command at index {index}"
                );
                Err(Violation::new(AcknowledgedEntriesStay, message)
                    .servers([server])
                    .terms([held.term, term])
                    .index(index))
            }
            _ => Ok(()),
        }
    }

    /// Adds a hint to `violation` if `server` has accepted a command in `term`, although it was
    /// never a candidate in that term. The bug is then in the method that accepts commands, and not
    /// in the election.
    #[cold]
    fn blame_missing_role_check(
        &self,
        violation: Violation,
        server: ServerId,
        term: Term,
    ) -> Violation {
        if !self.sees_votes() || self.candidates.contains_key(&(term, server)) {
            return violation;
        }
        let message = format!(
            "{}. Server {server} accepted a command in term {term}, but never requested votes for \
             that term",
            violation.message
        );
        Violation { message, ..violation }.hint(Part::AcceptingCommands.advise(
            "the function that starts agreement, which must check the role and append the entry \
             under one lock",
        ))
    }

    /// Checks that a leader does not overwrite an entry when it puts a new command at `position`.
    ///
    /// Some implementations count only client commands in the indices that they return, so those
    /// indices differ from their log indices. If the checkers cannot rule this out, they do not
    /// compare `position` with the observed log. This happens, for example, if the messages cannot
    /// be parsed.
    fn check_append_only(
        &mut self,
        server: ServerId,
        position: Position,
        command: u64,
    ) -> SafetyResult {
        let Position { index, term } = position;
        // The AppendEntries handler can change a leader's log only if a request has arrived.
        let is_undisturbed = self.sees_all_requests()
            && self.candidates.get(&(term, server)).is_some_and(|candidacy| {
                self.servers[server].last_append_at < Some(candidacy.started_at)
            });
        let hint = || {
            Hint::from(Part::AcceptingCommands)
                .or_at((!is_undisturbed).then_some(Part::StoringEntries))
        };
        let overwrite_error = |action: String| {
            let message = format!("server {server}, the leader of term {term}, {action}");
            Err(Violation::new(LeaderAppendOnly, message)
                .hint(hint())
                .servers([server])
                .terms([term])
                .index(index))
        };
        if self.sees_votes_and_entries()
            && let Some(log) = self.leaders.get(&term).and_then(|leader| leader.log_at_election)
            && index <= log.index
            && !self.opaque_explains_indices()
            && self.client_indices_match(log)
            && !self.misreading_explains_index()
        {
            return overwrite_error(format!(
                "put a new command at index {index}, although its log already ended with {log} \
                 when it was elected"
            ));
        }
        let earlier_promise = self.promises.insert((index, term), (server, command));
        let has_promised_other = earlier_promise.is_some_and(|(_, promised)| promised != command);
        let has_sent_other = self
            .entry_tree
            .command_at(position)
            .is_some_and(|sent_command| sent_command != command)
            && self.client_indices_match(position);
        if has_promised_other || has_sent_other && !self.misreading_explains_index() {
            return overwrite_error(format!("assigned index {index} to two different commands"));
        }
        Ok(())
    }

    /// Checks that the leader of `term` has every entry that was committed in earlier terms (Leader
    /// Completeness).
    pub(crate) fn check_completeness(&mut self, term: Term) -> SafetyResult {
        if !self.sees_entries() {
            return Ok(());
        }
        let Some(leader) = self.leaders.get_mut(&term) else { return Ok(()) };
        let committed = self.commits.last_committed_before(term);
        if committed.index <= leader.complete_up_to {
            return Ok(());
        }
        self.coverage.count_check(LeaderCompleteness);
        let is_too_short =
            leader.log_at_election.is_some() && leader.log.end.index < committed.index;
        match self.entry_tree.logs_agree(leader.log.end, committed) {
            Some(true) if !is_too_short => {
                leader.complete_up_to = committed.index;
                return Ok(());
            }
            None if !is_too_short => return Ok(()),
            Some(_) | None => {}
        }
        let (server, log) = (leader.server, leader.log.end);
        // A vote request can hide an entry only if the server has received that entry.
        let may_hide_entry = self.servers[server].possible_entries.may_contain(committed)
            || !self.sees_all_requests();
        let hint = Hint::from(Part::Voting)
            .or_at(may_hide_entry.then_some(Part::RequestingVotes))
            .or_at([Part::StoringEntries]);
        let message = format!(
            "server {server} is the leader of term {term}, but lacks the entry at {committed}, \
             which was committed in an earlier term. The leader's log {}",
            log.as_end()
        );
        Err(Violation::new(LeaderCompleteness, message)
            .hint(hint)
            .servers([server])
            .terms([term, committed.term])
            .index(committed.index))
    }
}

/// Describes the leader `server` of `term`, whose requests give two terms for the end of an empty
/// log. The `earlier` position usually comes from its RequestVote, and `later` from an
/// AppendEntries.
fn wrong_term_of_empty_log(
    server: ServerId,
    term: Term,
    earlier: Position,
    later: Position,
) -> Violation {
    let message = format!(
        "server {server}, the leader of term {term}, sent requests that give index 0 first term \
         {} and then term {}. Index 0 has no entry, so its term must always be 0",
        earlier.term, later.term
    );
    let hint = if earlier.term == 0 {
        Part::SendingEntries.advise("prevLogTerm in the AppendEntries requests")
    } else {
        Part::RequestingVotes.advise("lastLogTerm in the RequestVote requests")
    };
    let hint = hint.or_at((later.term != 0).then_some(Part::SendingEntries));
    Violation::new(LeaderAppendOnly, message).hint(hint).servers([server]).terms([term])
}

/// Where the checkers have seen a log entry.
#[derive(Clone, Copy, Debug)]
pub(crate) enum EntrySource {
    /// The entry is in an AppendEntries request.
    Request,
    /// The entry is in the internal state of a server.
    State,
}

/// Checks a `command` that a log contains at `position`. It must equal the client command that the
/// leader of that term accepted for the same position.
pub(crate) fn check_promise(
    promises: &BTreeMap<(LogIndex, Term), (ServerId, u64)>,
    position: Position,
    command: u64,
    source: EntrySource,
) -> SafetyResult {
    let Position { index, term } = position;
    match promises.get(&(index, term)) {
        Some((server, promised)) if *promised != command => {
            let hint = Hint::at(LeaderAppendOnly.parts());
            let (finding, hint) = match source {
                EntrySource::State => ("stored a different command at that index", hint),
                EntrySource::Request => (
                    "sent a different command for that index",
                    hint.prefer([Part::SendingEntries]).advise(
                        Part::SendingEntries,
                        "the entries that the leader sends, which must follow prevLogIndex",
                    ),
                ),
            };
            let message = format!(
                "server {server}, the leader of term {term}, returned index {index} for a client's \
                 command, but {finding}"
            );
            Err(Violation::new(LeaderAppendOnly, message)
                .hint(hint)
                .servers([*server])
                .terms([term])
                .index(index))
        }
        _ => Ok(()),
    }
}
