//! Workload: what a server or a leader remembers is out of date.
//!
//! The next heartbeat repairs most of the damage, and a refusal does not prove any. So these
//! workloads hold the repair back until the damage shows in a vote request or in a commit.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use labkit::Result;
use labkit::cluster::Messages;
use labrt::thread;

use super::agree::random_command;
use super::steering::{DELIVERY, wait_until};
use super::{Cluster, election_time, filters};

/// More entries than the others commit while their leader is cut off, blank ones included.
const LOST_ENTRIES: usize = 12;

/// The steps of [`late_entries`].
pub(crate) const LATE_ENTRIES_STEPS: &[&str] = &[
    "1. Agree on three servers, and disconnect one follower",
    "2. Hold back one AppendEntries to the other, and let it get a later entry",
    "3. Deliver the late request, disconnect the leader, and agree on the two followers",
    "4. Agree on three servers",
];

/// Three servers, of which one gets an AppendEntries after later ones. If it cuts its log there, it
/// loses an entry that may be committed (§5.3).
pub(crate) fn late_entries(cluster: &Cluster) -> Result {
    cluster.steer("a late AppendEntries cuts no log", 1, |_| late_request(cluster, true))?;
    cluster.steer("a late heartbeat cuts no log", 1, |_| late_request(cluster, false))
}

fn late_request(cluster: &Cluster, has_entry: bool) -> Result<bool> {
    cluster.step(1);
    cluster.agree_on_any(3)?;
    let leader = cluster.one_leader()?;
    let [follower, behind] = [1, 2].map(|k| cluster.after(leader, k));
    cluster.disconnect(behind);

    cluster.step(2);
    let end = Arc::new(AtomicU64::new(0));
    let late_end = Arc::clone(&end);
    let requests = filters::appends(move |append| {
        late_end.store(append.last().index, Ordering::Relaxed);
        append.entries.is_empty() != has_entry
    });
    let late = cluster.hold(requests.to(follower).at_most(1));
    cluster.submit_any(leader, has_entry.into());
    let is_held = late.wait_for(1, election_time());
    // Many followers decline a request that begins among entries which they know to be committed.
    let acknowledgements = cluster.hold(filters::acknowledgements(end.load(Ordering::Relaxed) + 1));
    let started = cluster.submit(leader, &random_command());
    let is_overtaken = wait_until(election_time(), || {
        acknowledgements.count() > 0
            || started.is_some_and(|entry| cluster.committed(entry.index).command.is_some())
    });

    cluster.step(3);
    cluster.disconnect(leader);
    late.release();
    acknowledgements.release();
    thread::sleep(DELIVERY);
    cluster.connect(behind);
    cluster.agree_patiently()?;

    cluster.step(4);
    cluster.reunite().map(|()| is_held && is_overtaken)
}

/// The steps of [`returning_leader`].
pub(crate) const RETURNING_LEADER_STEPS: &[&str] = &[
    "1. Agree on five servers; call the leader A",
    "2. Cut A and B off from the others, start commands on A, and hold back the last reply of B",
    "3. Agree on the other three, and then with A, which replaces those commands",
    "4. Let A win an election, and disconnect C and D",
    "5. Start a command on A, which only E gets, and deliver the reply: nothing may be committed",
    "6. Reconnect the others, and agree on five servers",
];

/// Five servers, of which one leads twice. If it still counts what a follower held in its first
/// term, it commits without a majority (Figure 2, "Reinitialized after election").
pub(crate) fn returning_leader(cluster: &Cluster) -> Result {
    cluster.steer("a leader counts only its own term's answers", 1, |_| leads_again(cluster))
}

fn leads_again(cluster: &Cluster) -> Result<bool> {
    cluster.step(1);
    cluster.agree_on_any(5)?;
    let a = cluster.one_leader()?;
    let [b, c, d] = [1, 2, 3].map(|k| cluster.after(a, k));

    cluster.step(2);
    cluster.partition(&[vec![a, b]]);
    cluster.submit_any(a, LOST_ENTRIES);
    thread::sleep(election_time() / 4);
    let late = cluster.hold(Messages::replies().from(b).to(a).at_most(1));
    cluster.submit_any(a, 1);
    late.wait_for(1, election_time() / 4);
    late.stop();

    cluster.step(3);
    cluster.disconnect_all([a, b]);
    cluster.heal_links();
    cluster.agree_on_any(3)?;
    // B stays away, or its next reply would correct what A remembers of it.
    cluster.connect(a);
    cluster.agree_patiently()?;

    cluster.step(4);
    let is_elected = cluster.elect(a);
    cluster.disconnect_all([c, d]);

    cluster.step(5);
    let started = cluster.submit(a, &random_command()).filter(|_| is_elected);
    late.release();
    thread::sleep(election_time());
    started.map_or(Ok(()), |started| cluster.nobody_committed(started.index))?;

    cluster.step(6);
    cluster.connect_all([b, c, d]);
    cluster.agree_on_any(5).map(|_| started.is_some())
}
