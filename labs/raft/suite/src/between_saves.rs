//! Workload: servers that crash between two saves of one step.
//!
//! A save is atomic, and two are not. Whatever a server has stored after any of them, it must be
//! able to start from (Figure 2). Each round gives a server one reason to save, crashes it after
//! its first, second or third save, and then asks it for what it may have lost.

use labkit::Result;
use raft_api::ServerId;

use super::agree::random_command;
use super::{Cluster, election_time, filters};

/// A step that changes term, vote and log saves each of them once at most.
const MOST_SAVES: u32 = 3;

/// The ways in which a server leaves the term in which it has voted.
#[derive(Clone, Copy, Debug)]
enum NewTerm {
    Timeout,
    Ballot,
    Heartbeat,
    Reply,
}

/// The steps of [`votes`].
pub const VOTES_STEPS: &[&str] = &[
    "1. Agree on five servers",
    "2. Hold back a follower's vote request, crash it and another, and let the other three elect a \
     leader",
    "3. Let one of them enter a later term, and crash it after its first, second or third save",
    "4. Restart it, and let that follower ask in the term in which it has voted",
    "5. Bring all servers back, and agree on five",
];

/// Five servers. A voter that stores its new term and its empty vote separately comes back in the
/// old term without its vote, and elects a second leader of that term.
pub fn votes(cluster: &Cluster) -> Result {
    let causes = [NewTerm::Timeout, NewTerm::Ballot, NewTerm::Heartbeat, NewTerm::Reply];
    cluster.step(1);
    cluster.agree_on_any(5)?;
    rounds(cluster, "term and vote are saved together", &causes, |cause, nth| {
        cluster.step(2);
        let leader = cluster.one_leader()?;
        let mut late = vec![cluster.after(leader, 1), cluster.after(leader, 2)];
        let before = cluster.term_of(leader);
        let ballot = cluster.hold_ballot(late[0], before)?;
        for server in &late {
            cluster.crash(*server);
        }
        // A winner's blank entry would give the voter another reason to refuse the late request.
        let blanks = cluster.hold(filters::entries());
        cluster.restart(leader)?;
        cluster.heal_links();
        let winner = cluster.leader_after(before)?;
        let term = cluster.term_of(winner);

        cluster.step(3);
        let voter = leave_term(cluster, winner, &mut late, cause, nth)?;

        cluster.step(4);
        let has_crashed = !cluster.is_running(voter);
        cluster.disconnect_all(cluster.connected());
        cluster.heal_links();
        blanks.discard();
        let asked_in = cluster.ask_again(voter, &late, ballot.as_ref())?;

        cluster.step(5);
        cluster.reunite().map(|()| has_crashed && asked_in == Some(term))
    })
}

/// Makes one of the three servers that have elected `winner` enter a later term, and crashes it
/// after its `nth` save. Returns that server. It may use up one of the `late` servers.
fn leave_term(
    cluster: &Cluster,
    winner: ServerId,
    late: &mut Vec<ServerId>,
    cause: NewTerm,
    nth: u32,
) -> Result<ServerId> {
    let mut followers = cluster.running();
    followers.retain(|server| *server != winner);
    let [voter, other] = [followers[0], followers[1]];
    let victim = if matches!(cause, NewTerm::Reply) { winner } else { voter };
    let term = cluster.term_of(winner);
    match cause {
        NewTerm::Ballot if !cluster.pre_votes() => cluster.cut_both_ways(winner, other),
        NewTerm::Timeout | NewTerm::Ballot => {
            cluster.silence_all_but(if matches!(cause, NewTerm::Timeout) { voter } else { other });
            // A leader grants no pre-vote.
            cluster.restart(winner)?;
        }
        NewTerm::Heartbeat => {
            cluster.crash(voter);
            late.pop()
                .into_iter()
                .chain([winner])
                .try_for_each(|server| cluster.restart(server))?;
            cluster.leader_after(term)?;
            cluster.start(voter)?;
        }
        NewTerm::Reply => {
            cluster.disconnect(winner);
            late.pop().into_iter().try_for_each(|server| cluster.restart(server))?;
            cluster.leader_after(term)?;
            cluster.silence_all_but(winner);
        }
    }
    cluster.crash_after_save(&[victim], nth, 2 * election_time(), || cluster.connect(victim));
    Ok(victim)
}

/// The ways in which a log changes.
#[derive(Clone, Copy, Debug)]
enum NewEntries {
    Started,
    Appended,
    Replaced,
}

/// The steps of [`entries`].
pub const ENTRIES_STEPS: &[&str] = &[
    "1. Disconnect a follower, and agree on the other two",
    "2. Let one of the two add or replace entries, and crash it after its first, second or third \
     save",
    "3. Restart it with the follower alone, which lacks that command, and agree on these two",
    "4. Agree on three servers",
];

/// Three servers. One whose storage lacks committed entries between two saves comes back without
/// them, and elects a leader that replaces them.
pub fn entries(cluster: &Cluster) -> Result {
    let causes = [NewEntries::Started, NewEntries::Appended, NewEntries::Replaced];
    rounds(cluster, "each save has all committed entries", &causes, |cause, nth| {
        cluster.step(1);
        let behind = cluster.after(cluster.one_leader()?, 1);
        cluster.disconnect(behind);
        cluster.agree_on_any(2)?;

        cluster.step(2);
        let (victim, other) = change_log(cluster, behind, cause, nth)?;

        cluster.step(3);
        let has_crashed = !cluster.is_running(victim);
        cluster.disconnect(other);
        cluster.restart_and_ask(victim)?;
        cluster.connect(behind);
        cluster.agree_within(random_command(), 2, 20 * election_time())?;

        cluster.step(4);
        cluster.connect(other);
        cluster.agree_on_any(3).map(|_| has_crashed)
    })
}

/// Changes the log of one of the two servers other than `behind`, and crashes it after its `nth`
/// save. Returns that server, and the other one.
fn change_log(
    cluster: &Cluster,
    behind: ServerId,
    cause: NewEntries,
    nth: u32,
) -> Result<(ServerId, ServerId)> {
    let leader = cluster.one_leader()?;
    let follower = cluster.third(leader, behind);
    let (victim, other) = match cause {
        NewEntries::Appended => (follower, leader),
        NewEntries::Started | NewEntries::Replaced => (leader, follower),
    };
    if matches!(cause, NewEntries::Replaced) {
        cluster.disconnect(leader);
        cluster.submit_any(leader, 2);
        cluster.connect(behind);
        cluster.agree_within(random_command(), 2, 20 * election_time())?;
        cluster.disconnect(behind);
    }
    cluster.crash_after_save(&[victim], nth, election_time(), || match cause {
        NewEntries::Started | NewEntries::Appended => cluster.submit_any(leader, 2),
        NewEntries::Replaced => cluster.connect(leader),
    });
    Ok((victim, other))
}

/// Plays a round for each cause and each of its saves.
fn rounds<C: Copy>(
    cluster: &Cluster,
    property: &'static str,
    causes: &[C],
    round: impl Fn(C, u32) -> Result<bool>,
) -> Result {
    let count = causes.len() as u32;
    cluster.steer(property, MOST_SAVES * count, |number| {
        let before = number - 1;
        round(causes[(before % count) as usize], 1 + before / count % MOST_SAVES)
    })
}
