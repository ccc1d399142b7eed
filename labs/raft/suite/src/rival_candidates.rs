//! Workloads in which two candidates request a vote from the same server in the same term (§5.2).

use labkit::Result;
use labkit::cluster::{Hold, Messages};
use labrt::thread;
use labrt::time::Instant;
use raft_api::{APPEND_ENTRIES, ServerId, Term};

use crate::steering::{DELIVERY_TIME, SHORT_WAIT, wait_until};
use crate::{Cluster, election_time, filters};

/// Descriptions of the steps of the [`restarts_in_elections`] workload.
pub const ELECTIONS_STEPS: &[&str] = &[
    "1. Commit a command on three servers",
    "2. Restart both followers so that they can reach only the third server (the voter), and delay \
     the voter's replies",
    "3. Let one candidate get the voter's vote, restart the voter, and let the second candidate \
     request a vote too",
    "4. Restore all network links, and commit a command on three servers",
];

/// Checks on three servers that a vote survives a restart. Two servers are candidates in the same
/// term, and the third server restarts between their requests.
///
/// If the third server votes twice, both candidates become leaders. The test detects this even if
/// the checkers cannot decode the messages.
pub fn restarts_in_elections(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree_on_any(3)?;
    cluster.run_until_reached("a restart elects no second leader", 4, |_| {
        cluster.step(2);
        let voter = cluster.one_leader()?;
        let term = cluster.term_of(voter);
        let candidates = [1, 2].map(|offset| cluster.after(voter, offset));
        cluster.cut_both_ways(candidates[0], candidates[1]);
        let mut waiting = Vec::new();
        for candidate in candidates {
            cluster.cut(voter, candidate);
            cluster.restart(candidate)?;
            waiting.push((candidate, cluster.hold(Messages::replies().to(candidate))));
        }

        cluster.step(3);
        let terms = request_votes_in_turn(cluster, voter, term, waiting)?;

        cluster.step(4);
        cluster.heal();
        cluster.agree_on_connected()?;
        Ok(matches!(terms[..], [first, second] if first == second))
    })
}

/// Releases the held replies of the `waiting` candidates one candidate at a time, and restarts
/// `voter` before each release. `term` is the term before the election.
///
/// Returns the terms of the vote requests that the voter has answered. A request is omitted if the
/// other server in `waiting` is already a candidate. In that case, the voter may have received both
/// requests without a restart in between.
fn request_votes_in_turn(
    cluster: &Cluster,
    voter: ServerId,
    term: Term,
    mut waiting: Vec<(ServerId, Hold)>,
) -> Result<Vec<Term>> {
    let is_candidate = |candidate| cluster.term_of(candidate) > term;
    let start_time = Instant::now();
    let mut terms = Vec::new();
    while !waiting.is_empty() && start_time.elapsed() < 3 * election_time() {
        // Restarting the voter also prevents its election timer from expiring.
        cluster.restart_and_check_term(voter)?;
        // Both candidates must get their pre-votes before the voter enters the next term.
        let next_ready = || {
            let all_have_asked = waiting.iter().all(|(_, replies)| replies.count() > 0);
            waiting.iter().position(|(candidate, replies)| {
                all_have_asked || replies.count() > 0 && is_candidate(*candidate)
            })
        };
        wait_until(SHORT_WAIT, || next_ready().is_some());
        let Some(position) = next_ready() else { continue };
        let (candidate, mut replies) = waiting.remove(position);
        if !is_candidate(candidate) {
            let pre_votes = replies;
            replies = cluster.hold(Messages::replies().to(candidate));
            pre_votes.release();
            replies.wait_for(1, SHORT_WAIT);
        }
        let is_answered = replies.count() > 0 && is_candidate(candidate);
        // Hold back the candidate's requests, because a blank entry from the election winner would
        // give the voter another reason to reject the other candidate.
        cluster.hold(Messages::requests().from(candidate));
        replies.release();
        thread::sleep(DELIVERY_TIME);
        // Query the candidate's state, so that the checkers detect a second leader in the same
        // term.
        let request_term = cluster.term_of(candidate);
        if is_answered && !waiting.iter().any(|(other, _)| is_candidate(*other)) {
            terms.push(request_term);
        }
    }
    Ok(terms)
}

/// Descriptions of the steps of the [`second_candidate`] workload.
pub const SECOND_CANDIDATE_STEPS: &[&str] = &[
    "1. Commit a command on three servers",
    "2. Let both followers start an election in the same term, and delay their vote requests",
    "3. Deliver the first candidate's vote request to the third server (the voter), which may \
     already be in the candidate's term",
    "4. Deliver the second candidate's vote request immediately, or after the voter restarts, or \
     after the voter votes in a later term",
    "5. Restart the crashed servers, reconnect all servers, and commit a command on all three",
    "6. Delay the vote request of one follower, and let the other two servers elect a leader",
    "7. Deliver the delayed vote request to the new leader and to the server that voted for that \
     leader, before and after they restart",
];

/// Describes what has happened to the voter before it receives the second vote request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum VoterHistory {
    HasJustVoted,
    HasRestarted,
    /// The voter already knew the term when it voted, so the vote was the only change that it had
    /// to save. The voter has then restarted.
    KnewTheTerm,
    IsInALaterTerm,
}

/// Checks on three servers that a server does not grant two votes in one term. A second vote would
/// allow two leaders in that term.
pub fn second_candidate(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree_on_any(3)?;
    let finish_round = |is_reached| {
        cluster.step(5);
        cluster.recover_cluster().map(|()| is_reached)
    };
    for (property, history) in [
        ("a second candidate is refused", VoterHistory::HasJustVoted),
        ("a vote survives a restart", VoterHistory::HasRestarted),
        ("a vote without a new term is saved", VoterHistory::KnewTheTerm),
        ("a candidate of an earlier term is refused", VoterHistory::IsInALaterTerm),
    ] {
        cluster.run_if_votes_readable(property, || {
            finish_round(deliver_two_vote_requests(cluster, history)?)
        })?;
    }
    cluster.run_until_reached("votes stay after an election", 3, |round| {
        finish_round(request_vote_after_election(cluster, round == 2)?)
    })
}

/// Delivers vote requests from two candidates of the same term to one voter. Returns whether the
/// cluster reached the situation that `history` describes.
fn deliver_two_vote_requests(cluster: &Cluster, history: VoterHistory) -> Result<bool> {
    cluster.step(2);
    let voter = cluster.one_leader()?;
    let term = cluster.observed_term(voter);
    let [early, late] = [1, 2].map(|offset| cluster.after(voter, offset));
    let Some(second) = cluster.hold_vote_requests(late, term)? else { return Ok(false) };
    let later = match history {
        VoterHistory::IsInALaterTerm => cluster.hold_vote_requests(late, second.term)?,
        _ => None,
    };
    cluster.crash(late);
    let first = cluster.hold_vote_requests(early, second.term - 1)?;
    let Some(first) = first.filter(|first| first.term == second.term) else { return Ok(false) };

    cluster.step(3);
    if history == VoterHistory::KnewTheTerm {
        // Let the voter learn the new term from the reply to its own heartbeat or pre-vote request.
        cluster.silence_all_but(voter);
        cluster.connect(early);
        if !wait_until(2 * election_time(), || cluster.term_of(voter) >= first.term) {
            return Ok(false);
        }
    } else if cluster.claims_leadership(voter) {
        // Restart the voter to make it a follower, because a leader may ignore vote requests.
        cluster.restart(voter)?;
    }
    cluster.crash(early);
    if !cluster.deliver_vote_request(&first, voter) {
        return Ok(false);
    }

    cluster.step(4);
    let is_reached = match history {
        VoterHistory::HasJustVoted => true,
        VoterHistory::HasRestarted | VoterHistory::KnewTheTerm => {
            cluster.restart_and_check_term(voter).map(|()| true)?
        }
        VoterHistory::IsInALaterTerm => {
            later.is_some_and(|later| cluster.deliver_vote_request(&later, voter))
        }
    };
    cluster.deliver_vote_request(&second, voter);
    Ok(is_reached)
}

/// Delivers a vote request after the election of its term has finished. Returns whether the cluster
/// reached this situation.
///
/// If `may_resign` is set, the winner is first disconnected for a while. Some leaders then step
/// down without changing their term.
fn request_vote_after_election(cluster: &Cluster, may_resign: bool) -> Result<bool> {
    cluster.step(6);
    let leader = cluster.one_leader()?;
    let old_term = cluster.term_of(leader);
    let late_candidate = cluster.after(leader, 1);
    let vote_requests = cluster.hold_vote_requests(late_candidate, old_term)?;
    cluster.crash(late_candidate);
    let held_entries = cluster.hold(filters::nonempty_appends());
    cluster.restart(leader)?;
    cluster.heal_links();
    let winner = cluster.leader_after(old_term)?;
    let term = cluster.term_of(winner);
    let voter = cluster.third_server(winner, late_candidate);
    let append_replies = cluster.hold(Messages::replies().from(voter).method(APPEND_ENTRIES));
    append_replies.wait_for(1, 2 * SHORT_WAIT);
    append_replies.release();

    cluster.step(7);
    if let Some(vote_requests) = vote_requests.as_ref().filter(|_| may_resign) {
        cluster.disconnect(winner);
        wait_until(3 * election_time(), || !cluster.claims_leadership(winner));
        cluster.deliver_vote_request(vote_requests, winner);
    }
    cluster.crash(winner);
    held_entries.discard();
    let is_in_term = cluster.term_of(voter) == term;
    if let Some(vote_requests) = &vote_requests {
        cluster.deliver_vote_request(vote_requests, voter);
    }
    let request_term =
        cluster.request_vote_again(voter, &[late_candidate], vote_requests.as_ref())?;
    if vote_requests.is_some() {
        cluster.disconnect(voter);
        cluster.request_vote_again(winner, &[late_candidate], vote_requests.as_ref())?;
    }
    Ok(is_in_term && request_term == Some(term))
}
