//! Tests snapshots and snapshot replies that arrive late, and snapshots that conflict with the
//! follower's log.
//!
//! The next AppendEntries repairs most of the damage that an incorrect InstallSnapshot handler
//! does. These tests therefore hold back AppendEntries until the checkers can see the damage.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use labkit::cluster::{Messages, Sent};
use labkit::{Result, Test, expect};
use labrt::thread;
use labrt::time::Duration;
use raft_api::compacting::Compaction;
use raft_api::{APPEND_ENTRIES, INSTALL_SNAPSHOT, ServerId};

use super::lag::SnapshotLag;
use super::{
    SNAPSHOT_INTERVAL, UNWEIGHTED_TEST, advance_log, let_follower_catch_up, next_snapshot_index,
    snapshot_setup, take_sent_snapshots, wait_until_applied,
};
use crate::steering::DELIVERY_TIME;
use crate::{Cluster, election_time, filters, on_cluster};

/// Number of entries that the tests add to a log after the last index of a snapshot.
const EXTRA_ENTRIES: u64 = 3;

/// Returns a time that is long enough for a leader to send a heartbeat.
fn heartbeat_wait() -> Duration {
    election_time() / 4
}

pub(super) const LATE_SNAPSHOTS: Test = Test {
    id: "late-snapshots",
    course_name: "TestLateSnapshotsSnapshots",
    description: "If a snapshot covers only a prefix of a follower's log, the follower keeps the \
                  entries after the snapshot",
    steps: &[
        "1. Delay the AppendEntries replies from a follower, or the requests to it, until the \
         leader takes a snapshot",
        "2. Deliver the snapshot before the delayed messages, after the delayed messages, or after \
         the follower restarts",
        "3. Block AppendEntries to the follower until an election reveals the follower's last log \
         entry",
        "4. Commit a command on all three servers",
    ],
    run: |ctx| on_cluster(ctx, snapshot_setup(3, SNAPSHOT_INTERVAL), late_snapshots),
    ..UNWEIGHTED_TEST
};

fn late_snapshots(cluster: &Cluster) -> Result {
    let mut lag = SnapshotLag::new(cluster);
    cluster.run_until_reached("entries after a late snapshot stay", 3, |round| {
        lag.until_sent(|extra_lag| late_snapshot_round(cluster, round, extra_lag))
    })
}

/// Runs one round of `late-snapshots`. Returns whether the round tested what it should: the leader
/// sent the follower a snapshot, and an election then revealed the follower's last log entry.
fn late_snapshot_round(cluster: &Cluster, round: u32, extra_lag: usize) -> Result<bool> {
    cluster.step(1);
    let leader = cluster.one_leader()?;
    let follower = cluster.after(leader, 1);
    start_without_snapshots(cluster, follower)?;
    cluster.connect(follower);
    let index = cluster.agree_on_any(3)?;
    let snapshot_index = next_snapshot_index(index + extra_lag as u64);
    let replies = |from| Messages::replies().from(from).method(APPEND_ENTRIES);
    // A leader that does not wait for replies sends a snapshot only after the follower rejects
    // an AppendEntries. Rounds after the third are extra rounds, which run if the test has not
    // yet reached its situation. They cause a rejection by holding back the entries instead of
    // the replies.
    let delayed_messages =
        if round > 3 { filters::nonempty_appends().to(follower) } else { replies(follower) };
    let acknowledgements = cluster.hold(delayed_messages);
    let third = cluster.third_server(leader, follower);
    let last_replies = filters::acknowledgements(snapshot_index).from(third);
    let third_replies =
        cluster.hold(if cluster.pre_votes() { last_replies } else { replies(third) });
    let term = cluster.term_of(leader);
    cluster.submit_any(leader, (snapshot_index - index) as usize);
    if cluster.pre_votes() {
        // Prevent the third server from receiving the last entries. If the follower wrongly
        // drops these entries, it can get a pre-vote only from a server that also lacks them.
        third_replies.wait_for(1, heartbeat_wait());
        cluster.cut(leader, third);
    }
    cluster.submit_any(leader, EXTRA_ENTRIES as usize);
    thread::sleep(heartbeat_wait());

    cluster.step(2);
    let requests = |method| cluster.hold(Messages::requests().to(follower).method(method));
    let (is_reached, held_appends) = if round == 1 {
        // In this round, the snapshot arrives before the follower knows that the snapshot's
        // entries are committed.
        let held_appends = requests(APPEND_ENTRIES);
        third_replies.release();
        let is_installed = wait_until_applied(cluster, follower, snapshot_index, heartbeat_wait());
        acknowledgements.release();
        (is_installed, held_appends)
    } else {
        let snapshots = requests(INSTALL_SNAPSHOT);
        third_replies.release();
        let is_sent = snapshots.wait_for(1, heartbeat_wait());
        acknowledgements.release();
        wait_until_applied(cluster, follower, snapshot_index + EXTRA_ENTRIES, heartbeat_wait());
        if round == 3 {
            start_without_snapshots(cluster, follower)?;
        }
        let held_appends = requests(APPEND_ENTRIES);
        snapshots.release();
        thread::sleep(DELIVERY_TIME);
        cluster.connect(follower);
        (is_sent, held_appends)
    };

    cluster.step(3);
    let is_log_shown = cluster.await_election(follower, term);
    held_appends.discard();
    cluster.heal_links();

    cluster.step(4);
    cluster.agree_on_any(3)?;
    cluster.restart(follower)?;
    cluster.agree_on_any(3).map(|_| is_reached && is_log_shown)
}

pub(super) const CONFLICTING_LOGS: Test = Test {
    id: "conflicting-logs",
    course_name: "TestConflictingLogsSnapshots",
    description: "A follower discards its whole log if the log conflicts with the last entry that \
                  a snapshot includes",
    steps: &[
        "1. Disconnect the leader, and submit commands to it until its log reaches or passes the \
         index of the next snapshot",
        "2. Let the old leader install the new leader's snapshot, and block the entries that \
         follow the snapshot",
        "3. Disconnect or restart the old leader, and wait until its RequestVote reveals its last \
         log entry",
        "4. Commit a command on all three servers",
    ],
    run: |ctx| on_cluster(ctx, snapshot_setup(3, SNAPSHOT_INTERVAL), conflicting_logs),
    ..UNWEIGHTED_TEST
};

fn conflicting_logs(cluster: &Cluster) -> Result {
    let mut lag = SnapshotLag::new(cluster);
    cluster.run_until_reached("a snapshot replaces a log that conflicts", 3, |round| {
        lag.until_sent(|extra_lag| conflicting_log_round(cluster, round, extra_lag))
    })
}

/// Runs one round of `conflicting-logs`. Returns whether the round tested what it should: the old
/// leader installed the snapshot, and an election then revealed its last log entry.
fn conflicting_log_round(cluster: &Cluster, round: u32, extra_lag: usize) -> Result<bool> {
    cluster.step(1);
    let old_leader = cluster.one_leader()?;
    let index = cluster.agree_on_any(3)?;
    // Leave room for a new leader's blank (no-op) entry before the snapshot index.
    let snapshot_index = next_snapshot_index(index + 2 + extra_lag as u64);
    cluster.disconnect(old_leader);
    let extra_entries = if round == 2 { 0 } else { EXTRA_ENTRIES };
    cluster.submit_any(old_leader, (snapshot_index + extra_entries - index) as usize);
    let agreed_index = cluster.agree_on_any(2)?;
    // With pre-votes, stop at the snapshot index, because servers that have a later entry would
    // not give the old leader a pre-vote.
    let last_index = if cluster.pre_votes() { snapshot_index } else { snapshot_index + 1 };
    advance_log(cluster, last_index.saturating_sub(agreed_index + 1) as usize)?;

    cluster.step(2);
    let is_sent = Arc::new(AtomicBool::new(false));
    let sent_flag_writer = Arc::clone(&is_sent);
    let sent_flag_reader = Arc::clone(&is_sent);
    let to_old_leader = |method| Messages::requests().to(old_leader).method(method);
    cluster.hold(to_old_leader(INSTALL_SNAPSHOT).matching(move |_, _| {
        sent_flag_writer.store(true, Ordering::Relaxed);
        false
    }));
    let held_appends = cluster.hold(
        to_old_leader(APPEND_ENTRIES)
            .matching(move |_, _| sent_flag_reader.load(Ordering::Relaxed)),
    );
    cluster.connect(old_leader);
    let is_installed = wait_until_applied(cluster, old_leader, snapshot_index, 2 * election_time());

    cluster.step(3);
    thread::sleep(DELIVERY_TIME);
    cluster.disconnect(old_leader);
    if round == 3 {
        cluster.start(old_leader)?;
    }
    if cluster.pre_votes() {
        cluster.silence_all_but(old_leader);
        cluster.connect(old_leader);
    }
    let is_log_shown = cluster.await_election(old_leader, cluster.latest_term());
    let safety = &cluster.lab().observers.safety;
    if let Some(conflict) =
        safety.with_checkers(|checkers| checkers.describe_kept_conflict(old_leader))
    {
        return Err(cluster.ctx().failure(conflict));
    }

    cluster.step(4);
    held_appends.discard();
    cluster.heal();
    cluster.connect(old_leader);
    cluster.agree_on_any(3).map(|_| is_installed && is_log_shown)
}

pub(super) const OLD_TERMS: Test = Test {
    id: "old-terms",
    course_name: "TestOldTermsSnapshots",
    description: "An InstallSnapshot from an earlier term does not make a leader step down, and \
                  does not delay an election",
    steps: &[
        "1. Let a follower catch up from a snapshot, and record the InstallSnapshot request",
        "2. Let the follower win an election, and deliver the old InstallSnapshot to it again",
        "3. Restart the new leader so that it is a follower, block all messages to it, and deliver \
         the old InstallSnapshot repeatedly",
        "4. Commit a command on all three servers",
    ],
    run: |ctx| on_cluster(ctx, snapshot_setup(3, SNAPSHOT_INTERVAL), old_terms),
    ..UNWEIGHTED_TEST
};

fn old_terms(cluster: &Cluster) -> Result {
    const PROPERTY: &str = "snapshots of earlier terms are refused";
    cluster.step(1);
    let server = SnapshotLag::new(cluster)
        .until_sent(|extra_lag| let_follower_catch_up(cluster, extra_lag))?;
    let mut requests = take_sent_snapshots(cluster);
    requests.retain(|request| request.to == server);
    let deliver = || requests.iter().for_each(|request| cluster.repeat(Sent::clone(request)));

    cluster.step(2);
    let is_elected = cluster.try_elect(server);
    cluster.record_reached(PROPERTY, is_elected && !requests.is_empty());
    if !is_elected {
        return Ok(());
    }
    cluster.agree_on_any(3)?;
    if let Some((term, true)) = cluster.state(server) {
        deliver();
        thread::sleep(DELIVERY_TIME);
        expect::check(cluster.state(server) != Some((term, false)), || {
            format!(
                "server {server}, the leader of term {term}, stepped down after an InstallSnapshot \
                 from an earlier term. A server must refuse such a request without changing its \
                 state (Figure 13, rule 1)"
            )
        })?;
    }

    cluster.step(3);
    cluster.restart(server)?;
    cluster.agree_on_any(3)?;
    if cluster.state(server).is_some_and(|(_, leads)| !leads) {
        cluster.servers().for_each(|from| cluster.cut(from, server));
        let ballots = cluster.hold(Messages::requests().from(server));
        let timeout = 5 * election_time();
        let starts_election = (0..50).any(|_| {
            deliver();
            ballots.wait_for(1, timeout / 50)
        });
        expect::check(starts_election, || {
            format!(
                "an InstallSnapshot from an earlier term restarts the election timer of server \
                 {server}. The server started no election, although it heard from no current \
                 leader for {} s. A server must refuse such a request without changing its state \
                 (Figure 13, rule 1)",
                timeout.as_secs_f64()
            )
        })?;
        ballots.discard();
        cluster.heal_links();
    }

    cluster.step(4);
    cluster.agree_on_any(3).map(drop)
}

pub(super) const LATE_REPLIES: Test = Test {
    id: "late-replies",
    course_name: "TestLateRepliesSnapshots",
    description: "A leader does not treat a late InstallSnapshot reply as an acknowledgement of a \
                  newer snapshot",
    steps: &[
        "1. Delay a follower's reply to InstallSnapshot, and crash the follower",
        "2. Let the leader take newer snapshots. In round 2, also let the leader step down and be \
         elected again",
        "3. Deliver the delayed reply, restart the follower, and commit a command on all three \
         servers",
    ],
    run: |ctx| on_cluster(ctx, snapshot_setup(3, SNAPSHOT_INTERVAL), late_replies),
    ..UNWEIGHTED_TEST
};

fn late_replies(cluster: &Cluster) -> Result {
    let mut lag = SnapshotLag::new(cluster);
    cluster.run_until_reached("late replies to snapshots do no harm", 2, |round| {
        lag.until_sent(|extra_lag| late_reply_round(cluster, round, extra_lag))
    })
}

/// Runs one round of the test for late InstallSnapshot replies. Returns whether the round tested
/// what it should: a reply was delayed, and in round 2 the leader was also replaced and elected
/// again.
fn late_reply_round(cluster: &Cluster, round: u32, extra_lag: usize) -> Result<bool> {
    cluster.step(1);
    let leader = cluster.one_leader()?;
    let follower = cluster.after(leader, 1);
    cluster.crash(follower);
    advance_log(cluster, SNAPSHOT_INTERVAL + extra_lag)?;
    let replies = cluster.hold(Messages::replies().from(follower).method(INSTALL_SNAPSHOT));
    cluster.restart(follower)?;
    let mut is_reached = replies.wait_for(1, election_time());
    cluster.crash(follower);

    cluster.step(2);
    advance_log(cluster, SNAPSHOT_INTERVAL + 2)?;
    if round == 2 {
        for server in [cluster.third_server(leader, follower), leader] {
            is_reached &= cluster.try_elect(server);
            cluster.agree_on_any(2)?;
        }
    }

    cluster.step(3);
    replies.release();
    cluster.agree_on_any(2)?;
    cluster.restart(follower)?;
    cluster.agree_on_any(3).map(|_| is_reached)
}

/// Starts `server` without connecting it. The state machine of this incarnation takes no
/// snapshots.
fn start_without_snapshots(cluster: &Cluster, server: ServerId) -> Result {
    let no_compaction = Compaction { every: u64::MAX, repeats: false };
    cluster.start_with(server, |birth| cluster.start_compacting(birth, no_compaction))
}
