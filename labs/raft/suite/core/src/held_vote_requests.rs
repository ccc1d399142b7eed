//! Holds back the vote requests of a candidate, so that a test can deliver them later.
//!
//! A test cannot rely on a server that joins an election late, because with pre-votes such a server
//! never requests a real vote. However, the network can delay a real vote request in any design.
//! The candidate never receives the reply to a delayed request, so only the checkers can verify
//! that reply.

use labkit::Result;
use labkit::cluster::{Messages, Sent};
use labrt::thread;
use labrt::time::Instant;
use raft_api::{ServerId, Term};

use crate::steering::{DELIVERY_TIME, SHORT_WAIT, wait_until};
use crate::{Cluster, election_time, filters};

/// Maximum number of times that a held vote request is delivered, spread over `election_time()`.
/// One delivery is not enough, because a server may ignore a request. It may also ignore all
/// requests while it believes that a leader exists.
const MAX_DELIVERIES: u32 = 16;

/// The RequestVote requests that one candidate has sent in one term.
#[derive(Debug)]
pub struct VoteRequests {
    /// The term of the election.
    pub term: Term,
    /// The latest request to each of the other servers.
    pub requests: Vec<Sent>,
}

#[doc(hidden)]
impl Cluster {
    /// Returns whether there has been an election and the checkers could decode all votes so far.
    pub fn can_read_votes(&self) -> bool {
        let safety = &self.lab().observers.safety;
        safety.with_checkers(|checkers| {
            checkers.latest_election() > 0 && checkers.hidden_votes().is_none()
        })
    }

    /// Like [`run_until_reached`](Self::run_until_reached) with one round, but skips `round` if the
    /// checkers cannot decode the votes.
    pub fn run_if_votes_readable(
        &self,
        property: &'static str,
        round: impl Fn() -> Result<bool>,
    ) -> Result {
        self.run_until_reached(property, 1, |_| Ok(self.can_read_votes() && round()?))
    }

    /// Returns the candidate that `voter` voted for in `term`, or `None` if the checkers saw no
    /// such vote.
    pub fn observed_vote(&self, voter: ServerId, term: Term) -> Option<ServerId> {
        self.lab().observers.safety.with_checkers(|checkers| checkers.vote_in(voter, term))
    }

    /// Returns the highest term that the checkers have observed for `server`.
    pub fn observed_term(&self, server: ServerId) -> Term {
        self.lab().observers.safety.with_checkers(|checkers| checkers.term_of(server))
    }

    /// Lets `candidate` start an election in a term after `term`, and captures its vote requests
    /// before they reach any server. Leaves the candidate disconnected. Returns `None` if no such
    /// requests were captured.
    ///
    /// If the candidate needs pre-votes, the connected servers grant them. The outgoing calls of
    /// those servers remain blocked until the test heals the links, so that their terms do not
    /// change.
    pub fn hold_vote_requests(
        &self,
        candidate: ServerId,
        term: Term,
    ) -> Result<Option<VoteRequests>> {
        self.disconnect(candidate);
        if !self.can_read_votes() {
            return Ok(None);
        }
        let latest_requests = &self.lab().observers.vote_requests;
        let is_candidate =
            || latest_requests.lock().get(&candidate).is_some_and(|captured| captured.term > term);
        let held_messages = self.hold(filters::vote_requests().from(candidate));
        if self.pre_votes() || !wait_until(2 * election_time(), is_candidate) {
            self.silence_all_but(candidate);
            // Restart any leader to make it a follower, because a leader does not grant pre-votes.
            for leader in
                self.connected().into_iter().filter(|server| self.claims_leadership(*server))
            {
                self.restart(leader)?;
            }
            self.connect(candidate);
            wait_until(4 * election_time(), is_candidate);
        }
        thread::sleep(DELIVERY_TIME);
        self.disconnect(candidate);
        held_messages.discard();
        Ok(latest_requests.lock().remove(&candidate).filter(|captured| captured.term > term))
    }

    /// Repeatedly delivers the request in `held` that is addressed to `voter`, even if the voter is
    /// disconnected. Stops when the voter grants the vote or moves to a later term. Returns whether
    /// the vote was granted.
    ///
    /// The candidate must have crashed after it sent the request.
    pub fn deliver_vote_request(&self, held: &VoteRequests, voter: ServerId) -> bool {
        let Some(request) = held.requests.iter().find(|sent| sent.to == voter) else {
            return false;
        };
        let term = self.observed_term(voter).max(held.term);
        let is_granted = || self.observed_vote(voter, held.term) == Some(request.from.server);
        for _ in 0..MAX_DELIVERIES {
            self.repeat(request.clone());
            if wait_until(election_time() / MAX_DELIVERIES, is_granted)
                || self.observed_term(voter) > term
            {
                break;
            }
        }
        is_granted()
    }

    /// Restarts `voter`, and sends it a vote request from one of `late_servers`. These servers have
    /// crashed and missed an election. Returns the term of the request, or `None` if no request was
    /// sent.
    ///
    /// If `held` contains captured requests, the voter receives the captured request that is
    /// addressed to it. Otherwise, the late servers restart and begin their own election. This
    /// function then restarts the voter repeatedly until the voter answers a request, so that the
    /// voter's election timer never expires.
    pub fn request_vote_again(
        &self,
        voter: ServerId,
        late_servers: &[ServerId],
        held: Option<&VoteRequests>,
    ) -> Result<Option<Term>> {
        if let Some(held) = held {
            self.restart_and_check_term(voter)?;
            self.deliver_vote_request(held, voter);
            return Ok(Some(held.term));
        }
        late_servers.iter().try_for_each(|server| self.restart(*server))?;
        // Hold back the voter's replies. With pre-votes, a late server could otherwise learn the
        // current term from a rejection, and would never be a candidate in that term.
        let replies = self.hold(Messages::replies().from(voter));
        let highest_term = || late_servers.iter().map(|server| self.term_of(*server)).max();
        let term_before = highest_term();
        let start_time = Instant::now();
        while replies.count() == 0 && start_time.elapsed() < 3 * election_time() {
            self.restart_and_check_term(voter)?;
            replies.wait_for(1, SHORT_WAIT);
        }
        let request_term = highest_term().filter(|term| Some(*term) > term_before);
        replies.release();
        thread::sleep(SHORT_WAIT);
        // Query the state of all running servers, so that the checkers detect a second leader in
        // the same term.
        self.latest_term();
        Ok(request_term)
    }
}
