//! Holds a candidate's request for votes back, and delivers it when a test wants.
//!
//! With pre-votes, a server that comes late to an election never asks for a real vote. But a real
//! request can be late in any design. Nobody gets its reply, so only the checkers can judge it.

use labkit::Result;
use labkit::cluster::{Messages, Sent};
use labrt::thread;
use labrt::time::Instant;
use raft_api::{ServerId, Term};

use crate::steering::{DELIVERY, NO_TIMEOUT, wait_until};
use crate::{Cluster, election_time, filters};

/// How often a ballot arrives within an election's time. A server may ignore a request, or all
/// requests while it remembers a leader.
const DELIVERIES: u32 = 16;

/// A candidate's requests for the votes of one term.
#[derive(Debug)]
pub(crate) struct Ballot {
    pub(crate) term: Term,
    pub(crate) requests: Vec<Sent>,
}

impl Cluster {
    /// Whether the checkers have read the votes of the elections so far.
    pub(crate) fn reads_votes(&self) -> bool {
        let safety = &self.lab().observers.safety;
        safety.note(|checkers| checkers.latest_election() > 0 && checkers.hidden_votes().is_none())
    }

    /// Like [`steer`](Self::steer) with one round, for a situation that needs readable votes.
    pub(crate) fn steer_with_ballots(
        &self,
        property: &'static str,
        round: impl Fn() -> Result<bool>,
    ) -> Result {
        self.steer(property, 1, |_| Ok(self.reads_votes() && round()?))
    }

    /// The candidate that `voter` was seen to vote for in `term`.
    pub(crate) fn vote_in(&self, voter: ServerId, term: Term) -> Option<ServerId> {
        self.lab().observers.safety.note(|checkers| checkers.vote_in(voter, term))
    }

    /// The latest term that the messages of `server` have shown.
    pub(crate) fn shown_term(&self, server: ServerId) -> Term {
        self.lab().observers.safety.note(|checkers| checkers.term_of(server))
    }

    /// Lets `candidate` stand in a term after `term`, and returns its ballot, which has reached
    /// nobody. The candidate is left disconnected.
    ///
    /// If it needs pre-votes, the connected servers grant them. Their calls stay cut, so that they
    /// stay in their terms until the test mends the links.
    pub(crate) fn hold_ballot(&self, candidate: ServerId, term: Term) -> Result<Option<Ballot>> {
        self.disconnect(candidate);
        if !self.reads_votes() {
            return Ok(None);
        }
        let ballots = &self.lab().observers.ballots;
        let stands = || ballots.lock().get(&candidate).is_some_and(|ballot| ballot.term > term);
        let held = self.hold(filters::ballots().from(candidate));
        if self.pre_votes() || !wait_until(2 * election_time(), stands) {
            self.silence_all_but(candidate);
            // A leader grants no pre-vote.
            for leader in self.connected().into_iter().filter(|server| self.leads(*server)) {
                self.restart(leader)?;
            }
            self.connect(candidate);
            wait_until(4 * election_time(), stands);
        }
        thread::sleep(DELIVERY);
        self.disconnect(candidate);
        held.discard();
        Ok(ballots.lock().remove(&candidate).filter(|ballot| ballot.term > term))
    }

    /// Delivers `ballot` to `voter`, connected or not, until it grants the vote or leaves its term.
    /// The candidate must have crashed since it stood. Returns whether the vote was granted.
    pub(crate) fn deliver_ballot(&self, ballot: &Ballot, voter: ServerId) -> bool {
        let Some(request) = ballot.requests.iter().find(|sent| sent.to == voter) else {
            return false;
        };
        let term = self.shown_term(voter).max(ballot.term);
        let is_granted = || self.vote_in(voter, ballot.term) == Some(request.from.server);
        for _ in 0..DELIVERIES {
            self.repeat(request.clone());
            if wait_until(election_time() / DELIVERIES, is_granted) || self.shown_term(voter) > term
            {
                break;
            }
        }
        is_granted()
    }

    /// Restarts `voter`, and lets one of the crashed servers `late` ask for its vote. They have
    /// missed an election. Returns the term of that request, if there was one.
    ///
    /// Without a held `ballot`, they start and stand for election. The voter restarts until then,
    /// so that its own timer never runs out.
    pub(crate) fn ask_again(
        &self,
        voter: ServerId,
        late: &[ServerId],
        ballot: Option<&Ballot>,
    ) -> Result<Option<Term>> {
        if let Some(ballot) = ballot {
            self.restart_and_ask(voter)?;
            self.deliver_ballot(ballot, voter);
            return Ok(Some(ballot.term));
        }
        late.iter().try_for_each(|server| self.restart(*server))?;
        // With pre-votes, a server may learn of the term from a refusal, and never stand in it.
        let replies = self.hold(Messages::replies().from(voter));
        let terms = || late.iter().map(|server| self.term_of(*server)).max();
        let before = terms();
        let began = Instant::now();
        while replies.count() == 0 && began.elapsed() < 3 * election_time() {
            self.restart_and_ask(voter)?;
            replies.wait_for(1, NO_TIMEOUT);
        }
        let asked_in = terms().filter(|term| Some(*term) > before);
        replies.release();
        thread::sleep(NO_TIMEOUT);
        // A second leader of the term shows when it is asked.
        self.latest_term();
        Ok(asked_in)
    }
}
