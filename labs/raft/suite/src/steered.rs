//! Workload: clusters that are steered into the harm that a known mistake does.
//!
//! The checkers see these mistakes in the traffic, if they can read it. Here they show in what is
//! applied or in who leads, whatever the messages look like. No step expects anything but progress:
//! two commands at one index and two leaders of one term end any test.

use labkit::Result;
use labrt::thread;
use raft_api::ServerId;

use super::agree::random_command;
use super::{Cluster, election_time, filters};
pub use crate::rivals::{SECOND_CANDIDATE_STEPS, second_candidate};
use crate::steering::{BACKLOG, DELIVERY, NO_TIMEOUT};

/// Rounds of each workload: a correct Raft may leave the script, and a faulty one, too.
const ROUNDS: u32 = 3;

/// The steps of [`figure8`].
pub const FIGURE8_STEPS: &[&str] = &[
    "1. Agree on three servers; call the leader A",
    "2. Disconnect A, and start a command there",
    "3. Wait for a new leader B, disconnect it, and start another command there",
    "4. Reconnect A, which is elected and copies its old entry to C, but must not commit it",
    "5. Disconnect A and reconnect B, which is elected and replaces that entry; agree on B and C",
    "6. Reconnect A, and agree on three servers",
];

/// Three servers go through Figure 8 of the paper. A leader that commits an entry of an earlier
/// term by counting its replicas applies a command that the next leader replaces (§5.4.2).
pub fn figure8(cluster: &Cluster) -> Result {
    cluster.steer("replicas of an earlier term's entry do not count", ROUNDS, |round| {
        cluster.step(1);
        cluster.agree_on_any(3)?;
        let a = cluster.one_leader()?;
        if round > ROUNDS {
            cluster.ctx().at("Restart A with a long log that no other server has");
            return backlog(cluster, a);
        }

        cluster.step(2);
        cluster.disconnect(a);
        let old = cluster.submit(a, &random_command());

        cluster.step(3);
        let b = cluster.one_leader()?;
        cluster.disconnect(b);
        cluster.submit(b, &random_command());

        cluster.step(4);
        let term = cluster.term_of(b);
        cluster.connect(a);
        let is_elected = cluster.leader_after(term)? == a;
        thread::sleep(election_time());
        let is_open = old.is_some_and(|old| cluster.committed(old.index).command.is_none());

        cluster.step(5);
        cluster.disconnect(a);
        cluster.connect(b);
        cluster.agree_patiently()?;

        cluster.step(6);
        cluster.connect(a);
        cluster.agree_on_any(3)?;
        Ok(is_elected && is_open)
    })
}

/// Blank entries prevent Figure 8 with short logs, so `leader` wins again with many old entries.
/// Returns whether it sends some of them ahead of its blank entry.
fn backlog(cluster: &Cluster, leader: ServerId) -> Result<bool> {
    cluster.disconnect_all([leader, cluster.after(leader, 1)]);
    cluster.submit_any(leader, BACKLOG);
    thread::sleep(DELIVERY);
    let old_entries = cluster.hold(filters::appends(|append| {
        !append.entries.is_empty() && append.last().term < append.term
    }));
    cluster.restart(leader)?;
    let is_reached = old_entries.wait_for(1, 4 * election_time());
    old_entries.discard();
    cluster.agree_patiently()?;
    cluster.reunite().map(|()| is_reached)
}

/// The steps of [`deposed_leader`].
pub const DEPOSED_LEADER_STEPS: &[&str] = &[
    "1. Let a deposed leader with a longer log accept a heartbeat, and hold back its reply",
    "2. Start a command that reaches nobody, and deliver the reply: nothing may be committed",
    "3. Agree on three servers; call the leader A",
    "4. Hold back an entry of A, disconnect A, wait for a new leader B, and agree on B and C",
    "5. Disconnect B, reconnect A, and let its entries reach C, which must refuse them",
    "6. Reconnect B, and agree on three servers",
];

/// Three servers, of which a deposed leader meets a follower of its successor. If the follower
/// accepts its entries, or the leader counts a refusal, it commits a second command at an index
/// (§5.1).
pub fn deposed_leader(cluster: &Cluster) -> Result {
    // In the first round, the new leader's log is empty.
    cluster.steer("a reply counts only for its request", 2, |_| stale_tail(cluster))?;
    cluster.steer("a deposed leader's entries are refused", ROUNDS, |round| {
        cluster.step(3);
        cluster.agree_on_any(3)?;
        let a = cluster.one_leader()?;

        cluster.step(4);
        let term = cluster.term_of(a);
        // A leader that hears nobody may step down before it can meet a follower.
        let late = cluster.hold(filters::entries().from(a));
        if round > 1 {
            cluster.submit(a, &random_command());
            late.wait_for(2, election_time() / 4);
        }
        cluster.disconnect(a);
        // Without a pause: a leader may stop sending entries to servers that have long been silent.
        let b = cluster.leader_after(term)?;
        cluster.agree_on_any(2)?;

        cluster.step(5);
        cluster.disconnect(b);
        // First, so that A's first message that arrives has the entry.
        let is_reached = cluster.submit(a, &random_command()).is_some() || late.count() > 0;
        late.release();
        cluster.connect(a);
        thread::sleep(election_time());

        cluster.step(6);
        cluster.connect(b);
        cluster.agree_on_any(3).map(|_| is_reached)
    })
}

/// When the reply to a heartbeat arrives, both logs are longer than the part that it vouches for.
fn stale_tail(cluster: &Cluster) -> Result<bool> {
    cluster.step(1);
    let old = cluster.one_leader()?;
    cluster.disconnect(old);
    cluster.submit_any(old, 3);
    let leader = cluster.leader_after(cluster.term_of(old))?;
    let late = cluster.hold(filters::acknowledgements(0).from(old).to(leader));
    cluster.connect(old);
    let is_held = late.wait_for(1, election_time());

    cluster.step(2);
    cluster.disconnect(leader);
    let started = cluster.submit(leader, &random_command());
    late.release();
    thread::sleep(NO_TIMEOUT);
    cluster.reunite().map(|()| is_held && started.is_some())
}
