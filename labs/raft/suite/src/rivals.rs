//! Workload: two candidates ask one voter in the same term (§5.2).

use labkit::Result;
use labkit::cluster::{Hold, Messages};
use labrt::thread;
use labrt::time::Instant;
use raft_api::{APPEND_ENTRIES, ServerId, Term};

use crate::steering::{DELIVERY, NO_TIMEOUT, wait_until};
use crate::{Cluster, election_time, filters};

/// The steps of [`restarts_in_elections`].
pub const ELECTIONS_STEPS: &[&str] = &[
    "1. Agree on three servers",
    "2. Restart two of them, which reach only the third, and hold back its replies",
    "3. Let one of them get the third's vote, restart the third, and let the other ask",
    "4. Mend the links, and agree on three servers",
];

/// Three servers, of which two stand in the same term. The third restarts between their requests.
/// If it votes twice, both lead, which shows whatever their messages look like.
pub fn restarts_in_elections(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree_on_any(3)?;
    cluster.steer("a restart elects no second leader", 4, |_| {
        cluster.step(2);
        let voter = cluster.one_leader()?;
        let term = cluster.term_of(voter);
        let candidates = [1, 2].map(|k| cluster.after(voter, k));
        cluster.cut_both_ways(candidates[0], candidates[1]);
        let mut waiting = Vec::new();
        for candidate in candidates {
            cluster.cut(voter, candidate);
            cluster.restart(candidate)?;
            waiting.push((candidate, cluster.hold(Messages::replies().to(candidate))));
        }

        cluster.step(3);
        let terms = ask_in_turn(cluster, voter, term, waiting)?;

        cluster.step(4);
        cluster.heal();
        cluster.agree_patiently()?;
        Ok(matches!(terms[..], [first, second] if first == second))
    })
}

/// Lets the `waiting` candidates, whose replies are held, leave `term` one at a time. Returns the
/// terms of the requests that each met a fresh life of `voter`.
fn ask_in_turn(
    cluster: &Cluster,
    voter: ServerId,
    term: Term,
    mut waiting: Vec<(ServerId, Hold)>,
) -> Result<Vec<Term>> {
    let stands = |candidate| cluster.term_of(candidate) > term;
    let began = Instant::now();
    let mut terms = Vec::new();
    while !waiting.is_empty() && began.elapsed() < 3 * election_time() {
        // This also keeps the voter's own timer from running out.
        cluster.restart_and_ask(voter)?;
        // Both need their pre-votes before the voter enters the next term.
        let next = || {
            let all_have_asked = waiting.iter().all(|(_, replies)| replies.count() > 0);
            waiting.iter().position(|(candidate, replies)| {
                all_have_asked || replies.count() > 0 && stands(*candidate)
            })
        };
        wait_until(NO_TIMEOUT, || next().is_some());
        let Some(place) = next() else { continue };
        let (candidate, mut replies) = waiting.remove(place);
        if !stands(candidate) {
            let pre_votes = replies;
            replies = cluster.hold(Messages::replies().to(candidate));
            pre_votes.release();
            replies.wait_for(1, NO_TIMEOUT);
        }
        let is_answered = replies.count() > 0 && stands(candidate);
        // A winner's blank entry would give the voter another reason to refuse the rival.
        cluster.hold(Messages::requests().from(candidate));
        replies.release();
        thread::sleep(DELIVERY);
        // A second leader of the term shows when it is asked.
        let asked_in = cluster.term_of(candidate);
        if is_answered && !waiting.iter().any(|(other, _)| stands(*other)) {
            terms.push(asked_in);
        }
    }
    Ok(terms)
}

/// The steps of [`second_candidate`].
pub const SECOND_CANDIDATE_STEPS: &[&str] = &[
    "1. Agree on three servers",
    "2. Let both followers stand in the same term, and hold back their vote requests",
    "3. Deliver one to the third server, which may have heard of that term before",
    "4. Deliver the other: at once, after a restart, or after a vote in a later term",
    "5. Bring all servers back, and agree on three",
    "6. Hold back the vote request of one follower, and let the other two elect a leader",
    "7. Let that follower ask the leader and its voter, before and after a restart",
];

/// The voter's history when the second request for its vote arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Voter {
    HasJustVoted,
    HasRestarted,
    /// It has restarted, too, and its vote came with no new term that it had to save.
    KnewTheTerm,
    IsInALaterTerm,
}

/// Three servers, of which one is asked for its vote twice in a term. If it votes again, that term
/// can have two leaders.
pub fn second_candidate(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree_on_any(3)?;
    let and_reunite = |is_reached| {
        cluster.step(5);
        cluster.reunite().map(|()| is_reached)
    };
    for (property, history) in [
        ("a second candidate is refused", Voter::HasJustVoted),
        ("a vote survives a restart", Voter::HasRestarted),
        ("a vote without a new term is saved", Voter::KnewTheTerm),
        ("a candidate of an earlier term is refused", Voter::IsInALaterTerm),
    ] {
        cluster.steer_with_ballots(property, || and_reunite(two_ballots(cluster, history)?))?;
    }
    cluster.steer("votes stay after an election", 3, |round| {
        and_reunite(after_election(cluster, round == 2)?)
    })
}

fn two_ballots(cluster: &Cluster, history: Voter) -> Result<bool> {
    cluster.step(2);
    let voter = cluster.one_leader()?;
    let term = cluster.shown_term(voter);
    let [early, late] = [1, 2].map(|k| cluster.after(voter, k));
    let Some(second) = cluster.hold_ballot(late, term)? else { return Ok(false) };
    let later = match history {
        Voter::IsInALaterTerm => cluster.hold_ballot(late, second.term)?,
        _ => None,
    };
    cluster.crash(late);
    let first = cluster.hold_ballot(early, second.term - 1)?;
    let Some(first) = first.filter(|first| first.term == second.term) else { return Ok(false) };

    cluster.step(3);
    if history == Voter::KnewTheTerm {
        // The reply to its heartbeat or pre-vote tells it the term.
        cluster.silence_all_but(voter);
        cluster.connect(early);
        if !wait_until(2 * election_time(), || cluster.term_of(voter) >= first.term) {
            return Ok(false);
        }
    } else if cluster.leads(voter) {
        // A leader may ignore candidates.
        cluster.restart(voter)?;
    }
    cluster.crash(early);
    if !cluster.deliver_ballot(&first, voter) {
        return Ok(false);
    }

    cluster.step(4);
    let is_reached = match history {
        Voter::HasJustVoted => true,
        Voter::HasRestarted | Voter::KnewTheTerm => {
            cluster.restart_and_ask(voter).map(|()| true)?
        }
        Voter::IsInALaterTerm => later.is_some_and(|later| cluster.deliver_ballot(&later, voter)),
    };
    cluster.deliver_ballot(&second, voter);
    Ok(is_reached)
}

/// A candidate comes when the election of its term is over. If the winner `may_resign`, it first
/// hears nobody for a while, which makes some leaders step down within their term.
fn after_election(cluster: &Cluster, may_resign: bool) -> Result<bool> {
    cluster.step(6);
    let leader = cluster.one_leader()?;
    let before = cluster.term_of(leader);
    let late = cluster.after(leader, 1);
    let ballot = cluster.hold_ballot(late, before)?;
    cluster.crash(late);
    let blanks = cluster.hold(filters::entries());
    cluster.restart(leader)?;
    cluster.heal_links();
    let winner = cluster.leader_after(before)?;
    let term = cluster.term_of(winner);
    let voter = cluster.third(winner, late);
    let follows = cluster.hold(Messages::replies().from(voter).method(APPEND_ENTRIES));
    follows.wait_for(1, 2 * NO_TIMEOUT);
    follows.release();

    cluster.step(7);
    if let Some(ballot) = ballot.as_ref().filter(|_| may_resign) {
        cluster.disconnect(winner);
        wait_until(3 * election_time(), || !cluster.leads(winner));
        cluster.deliver_ballot(ballot, winner);
    }
    cluster.crash(winner);
    blanks.discard();
    let is_in_term = cluster.term_of(voter) == term;
    if let Some(ballot) = &ballot {
        cluster.deliver_ballot(ballot, voter);
    }
    let asked_in = cluster.ask_again(voter, &[late], ballot.as_ref())?;
    if ballot.is_some() {
        cluster.disconnect(voter);
        cluster.ask_again(winner, &[late], ballot.as_ref())?;
    }
    Ok(is_in_term && asked_in == Some(term))
}
