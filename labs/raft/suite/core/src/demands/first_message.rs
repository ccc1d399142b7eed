//! Checks that the winner of an election sends its first message immediately.
//!
//! Votes are counted when the voters grant them. Replies have no delay on a reliable network, so
//! the candidate can know that it has won as soon as the deciding vote is granted. The timer stops
//! when the winner sends any message other than a vote request.

use std::collections::{BTreeMap, BTreeSet};

use labrt::time::Duration;
use raft_api::{ServerId, Term};

use super::Seconds;
use super::connectivity::Connectivity;
use crate::traffic::{Reply, Request};

/// Counts the votes of an election, and measures the time until the winner sends its first message.
#[derive(Debug, Default)]
pub(super) struct FirstMessageTimer {
    timeout: Duration,
    majority: usize,
    /// The highest term in any handled RequestVote or AppendEntries request, or in its reply.
    /// `votes` contains the voters of each candidate in this term.
    term: Term,
    votes: BTreeMap<ServerId, BTreeSet<ServerId>>,
    /// Whether the connectivity changed during the current term. In that case, it is unknown which
    /// votes reached the candidate.
    has_uncertain_votes: bool,
    /// The winner of the current term and the time of its win, as long as the winner has not sent a
    /// message.
    silent_winner: Option<(ServerId, Duration)>,
    /// Whether the warning has been reported. It is reported at most once per run.
    has_warned: bool,
}

impl FirstMessageTimer {
    pub(super) fn new(servers: usize, timeout: Duration) -> Self {
        Self { timeout, majority: servers / 2 + 1, ..Self::default() }
    }

    /// Disables the check for the current term after a change to the servers or the network. Such a
    /// change can prevent the winner from receiving a vote or from sending a message.
    pub(super) fn on_connectivity_change(&mut self) {
        self.silent_winner = None;
        self.has_uncertain_votes = true;
    }

    /// Records that the server `from` has sent a message other than a vote request. If that server
    /// has won the election, this stops the timer for its first message.
    pub(super) fn on_message_sent(&mut self, from: ServerId) {
        self.silent_winner = self.silent_winner.filter(|(winner, _)| *winner != from);
    }

    /// Records that `receiver` has replied to `request`.
    pub(super) fn on_handler_end(
        &mut self,
        receiver: ServerId,
        request: &Request<'_>,
        reply: &Reply,
        connectivity: &Connectivity,
        now: Duration,
    ) {
        match (request, reply) {
            (Request::Vote(vote), Reply::Vote(reply)) => {
                self.on_term_seen(vote.term.max(reply.term));
                let is_granted = reply.vote_granted && reply.term == vote.term;
                if is_granted
                    && vote.term == self.term
                    && connectivity.can_reach(vote.candidate_id, receiver)
                {
                    self.record_vote(vote.candidate_id, receiver, connectivity.is_reliable(), now);
                }
            }
            (Request::Append(append), Reply::Append(reply)) => {
                self.on_term_seen(append.term.max(reply.term));
            }
            _ => {}
        }
    }

    fn record_vote(&mut self, candidate: ServerId, voter: ServerId, reliable: bool, now: Duration) {
        let votes = self.votes.entry(candidate).or_insert_with(|| BTreeSet::from([candidate]));
        let is_new_vote = votes.insert(voter);
        if is_new_vote && votes.len() == self.majority && reliable && !self.has_uncertain_votes {
            self.silent_winner = Some((candidate, now));
        }
    }

    fn on_term_seen(&mut self, term: Term) {
        if term > self.term {
            self.term = term;
            self.votes.clear();
            self.has_uncertain_votes = false;
            self.silent_winner = None;
        }
    }

    /// Returns a warning if the election winner has not sent a message in time. The warning is
    /// returned at most once per run.
    pub(super) fn check_deadline(&mut self, now: Duration) -> Option<String> {
        let is_late = |(_, since): &(ServerId, Duration)| now > *since + self.timeout;
        let (winner, since) = self.silent_winner.take_if(|silent| is_late(silent))?;
        std::hint::cold_path();
        (!std::mem::replace(&mut self.has_warned, true)).then(|| {
            format!(
                "server {winner} won the election for term {} at {}, but sent no AppendEntries for \
                 more than {} ms. A new leader must send its first AppendEntries immediately",
                self.term,
                Seconds(since),
                self.timeout.as_millis(),
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use raft_checkers::{RequestVoteArgs, RequestVoteReply};

    use super::*;

    const MS: Duration = Duration::from_millis(1);

    fn all_connected(reliable: bool) -> Connectivity {
        let mut connectivity = Connectivity::new(5, reliable, Duration::ZERO);
        for server in 0..5 {
            connectivity.set_running(server, true);
            connectivity.set_connected(server, true);
        }
        connectivity
    }

    /// Simulates that `voter` replies to the vote request of server 2 for `term`, at time 1 s.
    fn vote(
        timer: &mut FirstMessageTimer,
        voter: ServerId,
        term: Term,
        granted: bool,
        connectivity: &Connectivity,
    ) {
        let args = RequestVoteArgs { term, candidate_id: 2, last_log_index: 0, last_log_term: 0 };
        let reply = RequestVoteReply { term, vote_granted: granted };
        let (request, reply) = (Request::Vote(args), Reply::Vote(reply));
        timer.on_handler_end(voter, &request, &reply, connectivity, 1_000 * MS);
    }

    fn timer_for_five_servers() -> FirstMessageTimer {
        FirstMessageTimer::new(5, 50 * MS)
    }

    #[test]
    fn new_leader_that_sends_no_append_entries_is_reported_once() {
        let (mut timer, connectivity) = (timer_for_five_servers(), all_connected(true));
        vote(&mut timer, 0, 7, true, &connectivity);
        assert_eq!(timer.check_deadline(2_000 * MS), None, "two of five");
        vote(&mut timer, 1, 7, true, &connectivity);
        assert_eq!(timer.check_deadline(1_050 * MS), None);
        assert_eq!(
            timer.check_deadline(1_051 * MS).unwrap(),
            "server 2 won the election for term 7 at 1.000 s, but sent no AppendEntries for more \
             than 50 ms. A new leader must send its first AppendEntries immediately"
        );
        for voter in [0, 1] {
            vote(&mut timer, voter, 8, true, &connectivity);
        }
        assert_eq!(timer.check_deadline(9_000 * MS), None);
    }

    #[test]
    fn first_heartbeat_deadline_is_met_only_by_a_message_from_the_new_leader() {
        let (mut timer, connectivity) = (timer_for_five_servers(), all_connected(true));
        vote(&mut timer, 0, 7, true, &connectivity);
        vote(&mut timer, 1, 7, true, &connectivity);
        timer.on_message_sent(3);
        assert!(timer.silent_winner.is_some());
        timer.on_message_sent(2);
        vote(&mut timer, 3, 7, true, &connectivity);
        assert_eq!(timer.check_deadline(9_000 * MS), None);
    }

    #[test]
    fn first_heartbeat_deadline_does_not_start_without_a_majority_of_votes() {
        let (mut timer, connectivity) = (timer_for_five_servers(), all_connected(true));
        vote(&mut timer, 0, 7, true, &connectivity);
        vote(&mut timer, 0, 7, true, &connectivity);
        vote(&mut timer, 1, 7, false, &connectivity);
        vote(&mut timer, 3, 8, true, &connectivity);
        assert_eq!(timer.check_deadline(9_000 * MS), None);
    }

    /// A voter may still handle a request after it was disconnected, but its reply does not reach
    /// the candidate.
    #[test]
    fn first_heartbeat_deadline_ignores_votes_that_never_reach_the_candidate() {
        let (mut timer, mut connectivity) = (timer_for_five_servers(), all_connected(true));
        vote(&mut timer, 0, 7, true, &connectivity);
        connectivity.set_connected(1, false);
        vote(&mut timer, 1, 7, true, &connectivity);
        assert_eq!(timer.check_deadline(9_000 * MS), None);
        connectivity.set_connected(1, true);
        timer.on_connectivity_change();
        for voter in [1, 3] {
            vote(&mut timer, voter, 7, true, &connectivity);
        }
        assert_eq!(timer.check_deadline(9_000 * MS), None, "nor one whose answer was on its way");
        for voter in [0, 1] {
            vote(&mut timer, voter, 8, true, &connectivity);
        }
        assert!(timer.check_deadline(9_000 * MS).is_some(), "the next term is another matter");
    }

    #[test]
    fn silent_leader_is_not_reported_after_a_new_term_or_a_network_fault() {
        let later_term: fn(&mut FirstMessageTimer, &Connectivity) =
            |timer, connectivity| vote(timer, 3, 8, false, connectivity);
        let fault: fn(&mut FirstMessageTimer, &Connectivity) =
            |timer, _| timer.on_connectivity_change();
        for (reliable, interference) in [(true, later_term), (true, fault), (false, |_, _| {})] {
            let (mut timer, connectivity) = (timer_for_five_servers(), all_connected(reliable));
            vote(&mut timer, 0, 7, true, &connectivity);
            vote(&mut timer, 1, 7, true, &connectivity);
            interference(&mut timer, &connectivity);
            assert_eq!(timer.check_deadline(9_000 * MS), None);
        }
    }
}
