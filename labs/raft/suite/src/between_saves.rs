//! Workloads in which a server crashes between two saves that belong to one state change.
//!
//! A single save is atomic, but a sequence of two saves is not. A server must be able to restart
//! from the state that any of its saves has stored (Figure 2). Each round makes a server save for
//! one reason, and crashes it after its first, second or third save. The round then checks whether
//! the server has lost state.

use labkit::Result;
use raft_api::ServerId;

use super::agree::random_command;
use super::{Cluster, election_time, filters};

/// Maximum number of saves for one state change. A server needs at most one save each for its term,
/// its vote and its log.
const MAX_SAVES: u32 = 3;

/// The event that moves a server from the term in which it has voted to a later term.
#[derive(Clone, Copy, Debug)]
enum NewTermCause {
    Timeout,
    VoteRequest,
    Heartbeat,
    Reply,
}

/// Descriptions of the steps of the [`votes`] workload.
pub const VOTES_STEPS: &[&str] = &[
    "1. Commit a command on five servers",
    "2. Delay a follower's vote request, crash that follower and a second follower, and let the \
     other three servers elect a leader",
    "3. Make a server that voted enter a later term, and crash that server after it saves its \
     state once, twice or three times",
    "4. Restart the crashed voter, and let the delayed candidate request a vote for the term in \
     which the voter has already voted",
    "5. Restart the crashed servers, reconnect all servers, and commit a command on all five",
];

/// Checks on five servers that a voter saves its term and its vote together.
///
/// A voter that clears its vote and stores its new term in separate saves can restart in the old
/// term without a vote. It then helps to elect a second leader for that term.
pub fn votes(cluster: &Cluster) -> Result {
    let causes = [
        NewTermCause::Timeout,
        NewTermCause::VoteRequest,
        NewTermCause::Heartbeat,
        NewTermCause::Reply,
    ];
    cluster.step(1);
    cluster.agree_on_any(5)?;
    run_crash_rounds(cluster, "term and vote are saved together", &causes, |cause, nth| {
        cluster.step(2);
        let leader = cluster.one_leader()?;
        let mut late_servers = vec![cluster.after(leader, 1), cluster.after(leader, 2)];
        let old_term = cluster.term_of(leader);
        let vote_requests = cluster.hold_vote_requests(late_servers[0], old_term)?;
        for server in &late_servers {
            cluster.crash(*server);
        }
        // Hold back log entries, because a blank entry from the election winner would give the
        // voter another reason to reject the late vote request.
        let held_entries = cluster.hold(filters::nonempty_appends());
        cluster.restart(leader)?;
        cluster.heal_links();
        let winner = cluster.leader_after(old_term)?;
        let term = cluster.term_of(winner);

        cluster.step(3);
        let voter = crash_on_new_term(cluster, winner, &mut late_servers, cause, nth)?;

        cluster.step(4);
        let has_crashed = !cluster.is_running(voter);
        cluster.disconnect_all(cluster.connected());
        cluster.heal_links();
        held_entries.discard();
        let request_term =
            cluster.request_vote_again(voter, &late_servers, vote_requests.as_ref())?;

        cluster.step(5);
        cluster.recover_cluster().map(|()| has_crashed && request_term == Some(term))
    })
}

/// Makes one of the three servers that elected `winner` enter a later term, and crashes that server
/// after its `nth` save. Returns the ID of that server.
///
/// Depending on `cause`, one server is removed from `late_servers` and restarted.
fn crash_on_new_term(
    cluster: &Cluster,
    winner: ServerId,
    late_servers: &mut Vec<ServerId>,
    cause: NewTermCause,
    nth: u32,
) -> Result<ServerId> {
    let mut followers = cluster.running();
    followers.retain(|server| *server != winner);
    let [voter, other] = [followers[0], followers[1]];
    let victim = if matches!(cause, NewTermCause::Reply) { winner } else { voter };
    let term = cluster.term_of(winner);
    match cause {
        NewTermCause::VoteRequest if !cluster.pre_votes() => cluster.cut_both_ways(winner, other),
        NewTermCause::Timeout | NewTermCause::VoteRequest => {
            cluster.silence_all_but(if matches!(cause, NewTermCause::Timeout) {
                voter
            } else {
                other
            });
            // Restart the leader to make it a follower, because a leader does not grant pre-votes.
            cluster.restart(winner)?;
        }
        NewTermCause::Heartbeat => {
            cluster.crash(voter);
            late_servers
                .pop()
                .into_iter()
                .chain([winner])
                .try_for_each(|server| cluster.restart(server))?;
            cluster.leader_after(term)?;
            cluster.start(voter)?;
        }
        NewTermCause::Reply => {
            cluster.disconnect(winner);
            late_servers.pop().into_iter().try_for_each(|server| cluster.restart(server))?;
            cluster.leader_after(term)?;
            cluster.silence_all_but(winner);
        }
    }
    cluster.crash_after_save(&[victim], nth, 2 * election_time(), || cluster.connect(victim));
    Ok(victim)
}

/// The event that changes the log of a server.
#[derive(Clone, Copy, Debug)]
enum LogChange {
    Submitted,
    Appended,
    Replaced,
}

/// Descriptions of the steps of the [`entries`] workload.
pub const ENTRIES_STEPS: &[&str] = &[
    "1. Disconnect a follower, and commit a command on the other two servers",
    "2. Make a connected server append or replace log entries, and crash that server after it \
     saves its state once, twice or three times",
    "3. Restart the crashed server, connect it only to the follower that missed the command of \
     step 1, and commit a new command on both",
    "4. Reconnect the third server, and commit a command on all three servers",
];

/// Checks on three servers that every save contains all committed entries.
///
/// If the storage of a server lacks committed entries between two saves, the server can restart
/// without them. It then helps to elect a leader that overwrites those entries.
pub fn entries(cluster: &Cluster) -> Result {
    let causes = [LogChange::Submitted, LogChange::Appended, LogChange::Replaced];
    run_crash_rounds(cluster, "each save has all committed entries", &causes, |cause, nth| {
        cluster.step(1);
        let lagging = cluster.after(cluster.one_leader()?, 1);
        cluster.disconnect(lagging);
        cluster.agree_on_any(2)?;

        cluster.step(2);
        let (victim, other) = crash_on_log_change(cluster, lagging, cause, nth)?;

        cluster.step(3);
        let has_crashed = !cluster.is_running(victim);
        cluster.disconnect(other);
        cluster.restart_and_check_term(victim)?;
        cluster.connect(lagging);
        cluster.agree_within(random_command(), 2, 20 * election_time())?;

        cluster.step(4);
        cluster.connect(other);
        cluster.agree_on_any(3).map(|_| has_crashed)
    })
}

/// Changes the log of a server, and crashes that server after its `nth` save. The cluster has three
/// servers, and `lagging` is never the crashed server. Returns the IDs of the crashed server and of
/// the third server.
fn crash_on_log_change(
    cluster: &Cluster,
    lagging: ServerId,
    cause: LogChange,
    nth: u32,
) -> Result<(ServerId, ServerId)> {
    let leader = cluster.one_leader()?;
    let follower = cluster.third_server(leader, lagging);
    let (victim, other) = match cause {
        LogChange::Appended => (follower, leader),
        LogChange::Submitted | LogChange::Replaced => (leader, follower),
    };
    if matches!(cause, LogChange::Replaced) {
        cluster.disconnect(leader);
        cluster.submit_any(leader, 2);
        cluster.connect(lagging);
        cluster.agree_within(random_command(), 2, 20 * election_time())?;
        cluster.disconnect(lagging);
    }
    cluster.crash_after_save(&[victim], nth, election_time(), || match cause {
        LogChange::Submitted | LogChange::Appended => cluster.submit_any(leader, 2),
        LogChange::Replaced => cluster.connect(leader),
    });
    Ok((victim, other))
}

/// Runs `round` for each combination of a cause and a save number from 1 to `MAX_SAVES`. `round`
/// returns whether it produced the situation that is needed to check `property`. If no round
/// produced that situation, a few more rounds are run.
fn run_crash_rounds<C: Copy>(
    cluster: &Cluster,
    property: &'static str,
    causes: &[C],
    round: impl Fn(C, u32) -> Result<bool>,
) -> Result {
    let count = causes.len() as u32;
    cluster.run_until_reached(property, MAX_SAVES * count, |number| {
        let round_index = number - 1;
        round(causes[(round_index % count) as usize], 1 + round_index / count % MAX_SAVES)
    })
}
