//! Workloads in which a server crashes right after its term or its vote has changed.
//!
//! A server must persist its term and its vote before it replies (Figure 2, §5.1). A missing save
//! is only visible if the server crashes next, because any later save hides the bug. These
//! workloads therefore crash a server right after each event that can change its term or vote:
//!
//! - The server accepts or rejects a message from a leader.
//! - The server grants or refuses a vote.
//! - The server receives a reply with a later term.
//!
//! The workload [`right_after`] crashes a server right after an action that other servers rely on.
//! The checkers in [`safety`](super::safety) compare the state that a server reports after a
//! restart with the state that it reported before.

use labkit::Result;
use labrt::thread;
use labrt::time::{Duration, Instant};
use raft_api::{ServerId, Term};
use rand::RngExt;
use scenario::Trigger;

use super::{Cluster, election_time, filters, late_votes};

/// Interval between two checks of whether a server has entered a new term.
const POLL_INTERVAL: Duration = Duration::from_millis(1);
/// Time for a server to reply to the message that moved it to a new term. The test waits this long,
/// because the server may delay saving the term until just before it replies.
const REPLY_TIME: Duration = Duration::from_millis(30);
/// Time for a server to receive a request from the leader and to reply to it.
const HEARTBEAT_WAIT: Duration = Duration::from_millis(250);

/// Waits for at most `election_time()` until `server` reports `term` or a later term, and then
/// gives the server time to send its reply. Returns `false` if the wait timed out.
fn wait_for_term(cluster: &Cluster, server: ServerId, term: Term) -> bool {
    let start_time = Instant::now();
    while cluster.state(server).is_some_and(|(current_term, _)| current_term < term)
        && start_time.elapsed() < election_time()
    {
        thread::sleep(POLL_INTERVAL);
    }
    let has_entered = start_time.elapsed() < election_time();
    thread::sleep(REPLY_TIME);
    has_entered
}

/// Number of rounds in [`new_terms`]. In every second round, one follower lacks an entry.
const ROUNDS: u32 = 6;

/// Descriptions of the steps of the [`new_terms`] workload.
pub const NEW_TERMS_STEPS: &[&str] = &[
    "1. Commit a command on three servers",
    "2. Crash a follower. In every second round, commit a command without that follower",
    "3. Restart the leader, so that the two running servers move to a later term",
    "4. Drop all RPC replies, and restart the crashed follower, which learns the new term from a \
     request",
    "5. Restart the follower again immediately, and check that it is still in the new term",
    "6. Stop dropping replies, and commit a command on three servers",
    "7. Disconnect the leader, and wait for a new leader",
    "8. Let the old leader send requests to the other servers, so that it learns the new term from \
     their replies",
    "9. Let the other servers send requests to the old leader, so that it replies in the new term",
    "10. Restart the old leader, and check that it is still in the new term",
];

/// Checks on three servers that a new term survives a restart. A server learns of the term from a
/// leader's request or from the reply to its own request, and then crashes.
pub fn new_terms(cluster: &Cluster) -> Result {
    let mut commands = 1..;
    let mut agree = |min_servers| cluster.agree(commands.next().unwrap_or_default(), min_servers);

    cluster.run_until_reached("a new term survives a restart", ROUNDS, |round| {
        cluster.step(1);
        agree(3)?;

        cluster.step(2);
        let leader = cluster.one_leader()?;
        let follower = cluster.after(leader, 1);
        cluster.crash(follower);
        if round % 2 == 0 {
            agree(2)?;
        }

        cluster.step(3);
        cluster.restart(leader)?;
        cluster.one_leader()?;
        let term = cluster.latest_term();

        cluster.step(4);
        cluster.reliable(false);
        cluster.restart(follower)?;
        let learned_from_request = wait_for_term(cluster, follower, term);

        cluster.step(5);
        cluster.restart_and_check_term(follower)?;

        cluster.step(6);
        cluster.reliable(true);
        agree(3)?;

        cluster.step(7);
        let old_leader = cluster.one_leader()?;
        cluster.disconnect(old_leader);
        cluster.one_leader()?;
        let term = cluster.latest_term();

        cluster.step(8);
        for other in [1, 2].map(|offset| cluster.after(old_leader, offset)) {
            cluster.cut(other, old_leader);
        }
        cluster.connect(old_leader);
        let learned_from_reply = wait_for_term(cluster, old_leader, term);

        cluster.step(9);
        cluster.heal_links();
        thread::sleep(HEARTBEAT_WAIT);

        cluster.step(10);
        cluster.restart_and_check_term(old_leader)?;
        Ok(learned_from_request && learned_from_reply)
    })?;
    agree(3)?;
    Ok(())
}

/// Number of times that [`many_candidates`] restarts a server.
const RESTARTS: u32 = 150;
/// One in this many restarts is the restart of a candidate. All other restarts are restarts of the
/// voter.
const CANDIDATE_RESTART_PERIOD: u32 = 4;
/// Range of the random delay between two restarts, in milliseconds. The delay is roughly the time
/// until one of the four candidates requests a vote.
const RESTART_DELAY_MS: std::ops::RangeInclusive<u64> = 10..=130;

/// Descriptions of the steps of the [`many_candidates`] workload.
pub const MANY_CANDIDATES_STEPS: &[&str] = &[
    "1. Commit a command on five servers",
    "2. Crash a follower, and commit a command on the other four servers",
    "3. Restart the crashed follower. Let that follower and three other servers request votes only \
     from the fifth server (the voter)",
    "4. Restart the voter many times, and sometimes restart one of the four candidates",
    "5. Restore all network links, and commit a command on five servers",
    "6. Restart a voter, and let a candidate with an outdated log (shorter, or longer with an \
     older last term) request its vote",
];

/// Checks on five servers that a voter keeps its term and its vote across restarts. Four servers
/// are candidates, but none of them can win. They ask the fifth server for its vote, and the fifth
/// server restarts between their requests.
pub fn many_candidates(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, 5)?;

    cluster.step(2);
    let leader = cluster.one_leader()?;
    let [lagging, voter] = [1, 2].map(|offset| cluster.after(leader, offset));
    cluster.crash(lagging);
    cluster.agree(2, 4)?;

    cluster.step(3);
    let term = cluster.term_of(voter);
    let candidates = || cluster.servers().filter(|server| *server != voter);
    let held_requests = cluster.hold(filters::vote_requests().sent_to_any(candidates()));
    if cluster.pre_votes() {
        // Leave the links between the candidates intact, because they need pre-votes from each
        // other.
        cluster.restart(leader)?;
    } else {
        for from in cluster.servers() {
            candidates().filter(|to| *to != from).for_each(|to| cluster.cut(from, to));
        }
    }
    cluster.restart(lagging)?;

    cluster.step(4);
    for restart in 1..=RESTARTS {
        let pause = labrt::rand::rng().random_range(RESTART_DELAY_MS);
        thread::sleep(Duration::from_millis(pause));
        let other = cluster.after(voter, 1 + (restart / CANDIDATE_RESTART_PERIOD) as usize % 4);
        cluster.restart_and_check_term(if restart % CANDIDATE_RESTART_PERIOD == 0 {
            other
        } else {
            voter
        })?;
    }

    cluster.step(5);
    cluster.record_reached("a voter is safe among many candidates", cluster.term_of(voter) > term);
    held_requests.discard();
    cluster.heal_links();
    cluster.agree(3, 5)?;

    cluster.step(6);
    late_votes::outdated_candidates(cluster)
}

/// Number of rounds in [`right_after`]. Each round restarts a server right after an action.
const RIGHT_AFTER_ROUNDS: u32 = 40;

/// Descriptions of the steps of the [`right_after`] workload.
pub const RIGHT_AFTER_STEPS: &[&str] = &[
    "1. Commit a command on five servers",
    "2. Restart the leader, or submit a command to the leader",
    "3. Restart a server right after it starts an election, votes, rejects a request, accepts \
     entries or becomes the leader",
    "4. Commit a command on five servers",
];

/// Checks on five servers that a server persists its state before other servers can observe that
/// state. Each round restarts a server right after an action, such as granting a vote or accepting
/// entries.
pub fn right_after(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(0, 5)?;

    cluster.run_until_reached("a server saves before it answers", RIGHT_AFTER_ROUNDS, |round| {
        let trigger = Trigger::ALL[(round - 1) as usize % Trigger::ALL.len()];
        cluster.step(2);
        let leader = cluster.one_leader()?;
        if trigger == Trigger::Follows {
            cluster.submit(leader, &i64::from(round).into());
        } else {
            cluster.restart(leader)?;
        }

        cluster.step(3);
        let Some(server) = cluster.next(trigger, election_time()) else { return Ok(false) };
        cluster.restart_and_check_term(server)?;
        Ok(matches!(trigger, Trigger::Votes | Trigger::Follows))
    })?;

    cluster.step(4);
    cluster.agree_on_any(5)?;
    Ok(())
}
