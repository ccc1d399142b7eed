//! Workload: a former leader must give up the entries that conflict, and no others (§5.3).
//!
//! With pre-votes, a server that has lost an entry never stands against those that have it. So one
//! more server lacks that entry here, and the election between these two shows the loss.

use std::sync::atomic::{AtomicU64, Ordering};

use labkit::Result;
use labkit::cluster::Messages;
use labrt::thread;
use raft_api::LogIndex;

use crate::agree::random_command;
use crate::steering::{BACKLOG, DELIVERY, wait_until};
use crate::{Cluster, election_time, filters};

/// Commands that nobody commits.
const DROPPED: usize = 5;
/// Commands whose acknowledgements their leader never gets.
const UNCONFIRMED: usize = 4;

/// The steps of [`dropped_entries`].
pub const DROPPED_STEPS: &[&str] = &[
    "1. Agree on three servers, in round 3 after 70 commands; call the leader A",
    "2. Disconnect A amid four commands, and start a few more there, which nobody commits",
    "3. Restart A, still disconnected, with these commands in its log",
    "4. Agree on the two others, in round 3 also after a restart; call their leader B",
    "5. Crash C, and reconnect A, which drops them for an entry that C lacks",
    "6. Crash B, and restart C and A, which must not bring them back",
    "7. Agree on A and C",
    "8. Restart B",
    "9. Agree without one server, and restart all",
    "10. Hold back each new leader's entries, so that it is deposed before it commits any",
    "11. Agree on three servers",
];

/// Three servers. One comes back with entries that have to go, and restarts once more when they are
/// gone.
pub fn dropped_entries(cluster: &Cluster) -> Result {
    cluster.steer("a repaired log is saved", 3, |round| {
        // In round 2, the repair does not change the length of the log.
        repaired_log(cluster, if round == 2 { 2 } else { DROPPED }, round == 3)
    })?;
    cluster.steer("a deposed leader keeps its entries", 1, |_| short_reigns(cluster))
}

/// If the log `is_long`, the repair may take several requests, of which the first only repeat what
/// A has. They must not make it commit the entries after them.
fn repaired_log(cluster: &Cluster, dropped: usize, is_long: bool) -> Result<bool> {
    cluster.step(1);
    if is_long {
        cluster.submit_any(cluster.one_leader()?, BACKLOG);
    }
    cluster.agree_patiently()?;
    let a = cluster.one_leader()?;

    cluster.step(2);
    // A does not learn that these are committed, so its repair may begin before the logs part.
    let replies = cluster.hold(Messages::replies().to(a));
    cluster.submit_any(a, UNCONFIRMED);
    thread::sleep(DELIVERY);
    cluster.disconnect(a);
    replies.discard();
    let has_tail = cluster.submit(a, &random_command()).is_some();
    cluster.submit_any(a, dropped - 1);

    cluster.step(3);
    cluster.start(a)?;

    cluster.step(4);
    cluster.agree_on_any(2)?;
    if is_long {
        // The next leader first tries an index at which A has another entry.
        cluster.restart(cluster.one_leader()?)?;
        cluster.agree_patiently()?;
    }
    let b = cluster.one_leader()?;

    cluster.step(5);
    let c = cluster.third(a, b);
    cluster.crash(c);
    // The entry comes with the repair, since a later one would make A save once more.
    let started = cluster.submit(b, &random_command());
    let index = started.map_or(LogIndex::MAX, |entry| entry.index);
    let acknowledgements = cluster.hold(filters::acknowledgements(index).from(a));
    cluster.connect(a);
    let is_repaired = wait_until(2 * election_time(), || {
        acknowledgements.count() > 0 || cluster.applied().progress()[a] >= index
    });
    acknowledgements.release();
    if !is_repaired {
        cluster.agree_patiently()?;
    }
    thread::sleep(DELIVERY);

    cluster.step(6);
    cluster.crash(b);
    cluster.restart(a)?;
    cluster.restart(c)?;

    cluster.step(7);
    cluster.agree_patiently()?;

    cluster.step(8);
    cluster.restart(b)?;
    Ok(has_tail)
}

/// After a restart, a leader does not know which of its entries are committed.
fn short_reigns(cluster: &Cluster) -> Result<bool> {
    cluster.step(9);
    cluster.agree_patiently()?;
    cluster.crash(cluster.after(cluster.one_leader()?, 1));
    cluster.agree_on_any(2)?;
    cluster.disconnect_all(cluster.servers());
    cluster.servers().try_for_each(|server| cluster.restart(server))?;

    cluster.step(10);
    // An earlier leader's requests pass, so that a reply deposes it.
    let latest = AtomicU64::new(0);
    let entries = cluster.hold(filters::appends(move |append| {
        append.term >= latest.fetch_max(append.term, Ordering::Relaxed)
    }));
    let first = cluster.leader_after(0)?;
    let is_deposed = wait_until(3 * election_time(), || !cluster.leads(first));
    thread::sleep(2 * election_time());

    cluster.step(11);
    entries.discard();
    cluster.agree_patiently().map(|()| is_deposed)
}
