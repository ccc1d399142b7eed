//! Snapshots and their replies arrive late, or meet a log that conflicts.
//!
//! The next AppendEntries repairs most of what a wrong InstallSnapshot does. These tests hold it
//! back until the damage shows to the checkers.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use labkit::cluster::{Messages, Sent};
use labkit::{Result, Test, expect};
use labrt::thread;
use labrt::time::Duration;
use raft_api::compacting::Compaction;
use raft_api::{APPEND_ENTRIES, INSTALL_SNAPSHOT, ServerId};

use super::{EVERY, UNWEIGHTED, next_snapshot, setup};
use crate::steering::DELIVERY;
use crate::{Cluster, election_time, filters, on_cluster};

/// Entries that a log has after the last index of a snapshot.
const BEYOND: u64 = 3;

/// Long enough for a leader to send a heartbeat.
fn heartbeat() -> Duration {
    election_time() / 4
}

pub(super) const LATE_SNAPSHOTS: Test = Test {
    id: "late-snapshots",
    course_name: "TestLateSnapshotsSnapshots",
    description: "A snapshot of a prefix of the log leaves the entries after it",
    steps: &[
        "1. Hold a follower's acknowledgements or entries until the leader takes a snapshot",
        "2. Deliver the snapshot: before these, after them, or after a restart",
        "3. Hold back AppendEntries until an election shows the follower's log",
        "4. Agree on three servers",
    ],
    run: |ctx| on_cluster(ctx, setup(3, EVERY), late_snapshots),
    ..UNWEIGHTED
};

fn late_snapshots(cluster: &Cluster) -> Result {
    cluster.steer("entries after a late snapshot stay", 3, |round| {
        cluster.step(1);
        let leader = cluster.one_leader()?;
        let follower = cluster.after(leader, 1);
        cluster.start_without_snapshots(follower)?;
        cluster.connect(follower);
        let index = cluster.agree_on_any(3)?;
        let snapshot = next_snapshot(index);
        let replies = |from| Messages::replies().from(from).method(APPEND_ENTRIES);
        // A leader that does not wait for replies sends a snapshot only after a refusal.
        let late = if round > 3 { filters::entries().to(follower) } else { replies(follower) };
        let acknowledgements = cluster.hold(late);
        let third = cluster.third(leader, follower);
        let last_replies = filters::acknowledgements(snapshot).from(third);
        let majority =
            cluster.hold(if cluster.pre_votes() { last_replies } else { replies(third) });
        let term = cluster.term_of(leader);
        cluster.submit_any(leader, (snapshot - index) as usize);
        if cluster.pre_votes() {
            // A follower that has lost entries gets a pre-vote only from one that lacks them, too.
            majority.wait_for(1, heartbeat());
            cluster.cut(leader, third);
        }
        cluster.submit_any(leader, BEYOND as usize);
        thread::sleep(heartbeat());

        cluster.step(2);
        let requests = |method| cluster.hold(Messages::requests().to(follower).method(method));
        let (is_reached, repairs) = if round == 1 {
            // The follower does not know yet that the snapshot's entries are committed.
            let repairs = requests(APPEND_ENTRIES);
            majority.release();
            let is_installed = cluster.reaches(follower, snapshot, heartbeat());
            acknowledgements.release();
            (is_installed, repairs)
        } else {
            let snapshots = requests(INSTALL_SNAPSHOT);
            majority.release();
            let is_sent = snapshots.wait_for(1, heartbeat());
            acknowledgements.release();
            cluster.reaches(follower, snapshot + BEYOND, heartbeat());
            if round == 3 {
                cluster.start_without_snapshots(follower)?;
            }
            let repairs = requests(APPEND_ENTRIES);
            snapshots.release();
            thread::sleep(DELIVERY);
            cluster.connect(follower);
            (is_sent, repairs)
        };

        cluster.step(3);
        let is_shown = cluster.await_election(follower, term);
        repairs.discard();
        cluster.heal_links();

        cluster.step(4);
        cluster.agree_on_any(3)?;
        cluster.restart(follower)?;
        cluster.agree_on_any(3).map(|_| is_reached && is_shown)
    })
}

pub(super) const CONFLICTING_LOGS: Test = Test {
    id: "conflicting-logs",
    course_name: "TestConflictingLogsSnapshots",
    description: "A snapshot replaces the whole log if its last entry conflicts",
    steps: &[
        "1. Cut the leader off with entries up to the next snapshot's index, or beyond",
        "2. Let it install the new leader's snapshot, and hold back the entries after that",
        "3. Cut it off, or restart it, until it asks for votes and so shows its log",
        "4. Agree on three servers",
    ],
    run: |ctx| on_cluster(ctx, setup(3, EVERY), conflicting_logs),
    ..UNWEIGHTED
};

fn conflicting_logs(cluster: &Cluster) -> Result {
    cluster.steer("a snapshot replaces a log that conflicts", 3, |round| {
        cluster.step(1);
        let old = cluster.one_leader()?;
        let index = cluster.agree_on_any(3)?;
        // There is room for a new leader's blank entry before it.
        let snapshot = next_snapshot(index + 2);
        cluster.disconnect(old);
        let beyond = if round == 2 { 0 } else { BEYOND };
        cluster.submit_any(old, (snapshot + beyond - index) as usize);
        let agreed = cluster.agree_on_any(2)?;
        // The old leader gets no pre-vote if the others have an entry after the snapshot.
        let last = if cluster.pre_votes() { snapshot } else { snapshot + 1 };
        cluster.advance(last.saturating_sub(agreed + 1) as usize)?;

        cluster.step(2);
        let is_sent = Arc::new(AtomicBool::new(false));
        let (sends, was_sent) = (Arc::clone(&is_sent), Arc::clone(&is_sent));
        let to_old = |method| Messages::requests().to(old).method(method);
        cluster.hold(to_old(INSTALL_SNAPSHOT).matching(move |_, _| {
            sends.store(true, Ordering::Relaxed);
            false
        }));
        let repairs = cluster
            .hold(to_old(APPEND_ENTRIES).matching(move |_, _| was_sent.load(Ordering::Relaxed)));
        cluster.connect(old);
        let is_installed = cluster.reaches(old, snapshot, 2 * election_time());

        cluster.step(3);
        thread::sleep(DELIVERY);
        cluster.disconnect(old);
        if round == 3 {
            cluster.start(old)?;
        }
        if cluster.pre_votes() {
            cluster.silence_all_but(old);
            cluster.connect(old);
        }
        let is_shown = cluster.await_election(old, cluster.latest_term());

        cluster.step(4);
        repairs.discard();
        cluster.heal();
        cluster.connect(old);
        cluster.agree_on_any(3).map(|_| is_installed && is_shown)
    })
}

pub(super) const OLD_TERMS: Test = Test {
    id: "old-terms",
    course_name: "TestOldTermsSnapshots",
    description: "A snapshot of an earlier term deposes no leader, and delays no election",
    steps: &[
        "1. Let a follower catch up by a snapshot, and keep the request",
        "2. Let that follower win an election, and deliver the request again",
        "3. Let it follow another leader, cut it off, and deliver the request again and again",
        "4. Agree on three servers",
    ],
    run: |ctx| on_cluster(ctx, setup(3, EVERY), old_terms),
    ..UNWEIGHTED
};

fn old_terms(cluster: &Cluster) -> Result {
    const PROPERTY: &str = "snapshots of earlier terms are refused";
    cluster.step(1);
    let server = cluster.after(cluster.one_leader()?, 1);
    cluster.crash(server);
    cluster.advance(2 * EVERY)?;
    cluster.restart(server)?;
    cluster.agree_on_any(3)?;
    let mut requests = cluster.take_sent_snapshots();
    requests.retain(|sent| sent.to == server);
    let deliver = || requests.iter().for_each(|sent| cluster.repeat(Sent::clone(sent)));

    cluster.step(2);
    let is_elected = cluster.elect(server);
    cluster.steered_into(PROPERTY, is_elected && !requests.is_empty());
    if !is_elected {
        return Ok(());
    }
    cluster.agree_on_any(3)?;
    if let Some((term, true)) = cluster.state(server) {
        deliver();
        thread::sleep(DELIVERY);
        expect::check(cluster.state(server) != Some((term, false)), || {
            format!(
                "an InstallSnapshot of an earlier term makes server {server}, leader of term \
                 {term}, step down; it must change nothing (Figure 13, rule 1)"
            )
        })?;
    }

    cluster.step(3);
    cluster.restart(server)?;
    cluster.agree_on_any(3)?;
    if cluster.state(server).is_some_and(|(_, leads)| !leads) {
        cluster.servers().for_each(|from| cluster.cut(from, server));
        let ballots = cluster.hold(Messages::requests().from(server));
        let patience = 5 * election_time();
        let stands = (0..50).any(|_| {
            deliver();
            ballots.wait_for(1, patience / 50)
        });
        expect::check(stands, || {
            format!(
                "an InstallSnapshot of an earlier term restarts the election timer of server \
                 {server}, which has heard no leader for {} s; it must change nothing (Figure 13, \
                 rule 1)",
                patience.as_secs_f64()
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
    description: "A late reply acknowledges only the snapshot that it answers",
    steps: &[
        "1. Hold a follower's reply to a snapshot, and crash the follower",
        "2. Let the leader take later snapshots; in round 2, let it lose and win an election",
        "3. Deliver the reply, restart the follower, and agree on three servers",
    ],
    run: |ctx| on_cluster(ctx, setup(3, EVERY), late_replies),
    ..UNWEIGHTED
};

fn late_replies(cluster: &Cluster) -> Result {
    cluster.steer("late replies to snapshots do no harm", 2, |round| {
        cluster.step(1);
        let leader = cluster.one_leader()?;
        let follower = cluster.after(leader, 1);
        cluster.crash(follower);
        cluster.advance(EVERY)?;
        let replies = cluster.hold(Messages::replies().from(follower).method(INSTALL_SNAPSHOT));
        cluster.restart(follower)?;
        let mut is_reached = replies.wait_for(1, election_time());
        cluster.crash(follower);

        cluster.step(2);
        cluster.advance(EVERY + 2)?;
        if round == 2 {
            for server in [cluster.third(leader, follower), leader] {
                is_reached &= cluster.elect(server);
                cluster.agree_on_any(2)?;
            }
        }

        cluster.step(3);
        replies.release();
        cluster.agree_on_any(2)?;
        cluster.restart(follower)?;
        cluster.agree_on_any(3).map(|_| is_reached)
    })
}

impl Cluster {
    /// Starts `server`, disconnected, with a state machine that takes no snapshots in this life.
    fn start_without_snapshots(&self, server: ServerId) -> Result {
        let never = Compaction { every: u64::MAX, repeats: false };
        self.start_with(server, |birth| self.begin_compacting(birth, never))
    }
}
