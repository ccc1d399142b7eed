//! Workload: what a server or a leader remembers is out of date.
//!
//! The next heartbeat repairs most of the damage, and a refusal does not prove any. So these
//! workloads hold the repair back until the damage shows in a vote request or in a commit.

use labkit::cluster::Messages;
use labkit::{PropertyCheck, Result};
use labrt::thread;
use labrt::time::{Duration, Instant};
use raft_api::{APPEND_ENTRIES, ServerId};

use super::agree::random_command;
use super::{Cluster, election_time};

/// Long enough for a message to arrive and be handled.
pub(crate) const DELIVERY: Duration = Duration::from_millis(20);
/// More entries than the others commit while their leader is cut off, blank ones included.
const LOST_ENTRIES: usize = 12;

/// Polls `condition`. Returns whether it held within `timeout`.
pub(crate) fn wait_until(timeout: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let began = Instant::now();
    while !condition() {
        if began.elapsed() >= timeout {
            return false;
        }
        thread::sleep(Duration::from_millis(10));
    }
    true
}

impl Cluster {
    /// Records whether the cluster got into the situation that `property` is about.
    pub(crate) fn steered_into(&self, property: &'static str, is_reached: bool) {
        self.ctx().record_check(PropertyCheck::new(property, is_reached.into(), None));
    }

    /// Waits until a server that hears no leader asks for votes, and so shows its log.
    pub(crate) fn await_candidate(&self) {
        let term = self.latest_term();
        wait_until(2 * election_time(), || self.any_beyond(term));
        thread::sleep(DELIVERY);
    }

    /// Lets only `server`, whose log must be up to date, ask for votes. Returns whether it wins.
    pub(crate) fn elect(&self, server: ServerId) -> bool {
        for from in self.servers().filter(|from| *from != server) {
            self.servers().for_each(|to| self.cut(from, to));
        }
        let leads = || self.state(server).is_some_and(|(_, leads)| leads);
        let wins = wait_until(10 * election_time(), leads);
        self.heal_links();
        wins
    }
}

/// The steps of [`late_entries`].
pub(crate) const LATE_ENTRIES_STEPS: &[&str] = &[
    "1. Agree on three servers",
    "2. Hold back one AppendEntries to a follower, and let it get later entries",
    "3. Deliver the late request and nothing else, until the follower asks for votes",
    "4. Agree on three servers",
];

/// Three servers, of which one gets an AppendEntries after later ones. If it cuts its log there, it
/// loses an entry that may be committed (§5.3).
pub(crate) fn late_entries(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree_on_any(3)?;
    let follower = cluster.after(cluster.one_leader()?, 1);

    cluster.step(2);
    let appends = || Messages::requests().to(follower).method(APPEND_ENTRIES);
    let late = cluster.hold(appends().at_most(1));
    let is_held = late.wait_for(1, election_time());
    let index = cluster.agree_on_any(2)?;
    let has_applied = || cluster.committed(index).servers.contains(&follower);
    let is_overtaken = is_held && wait_until(election_time(), has_applied);
    cluster.steered_into("a late AppendEntries cuts no log", is_overtaken);

    cluster.step(3);
    let repairs = cluster.hold(appends());
    late.release();
    cluster.await_candidate();

    cluster.step(4);
    repairs.discard();
    cluster.agree_on_any(3).map(drop)
}

/// The steps of [`returning_leader`].
pub(crate) const RETURNING_LEADER_STEPS: &[&str] = &[
    "1. Agree on five servers; call the leader A",
    "2. Cut A and B off from the others, and start commands on A",
    "3. Agree on the other three, and then on all five, which replaces those commands",
    "4. Let A win an election, and disconnect B, C and D",
    "5. Start a command on A, which only E gets: it must not be committed",
    "6. Reconnect the others, and agree on five servers",
];

/// Five servers, of which one leads twice. If it still counts what a follower held in its first
/// term, it commits without a majority (Figure 2, "Reinitialized after election").
pub(crate) fn returning_leader(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree_on_any(5)?;
    let a = cluster.one_leader()?;
    let [b, c, d] = [1, 2, 3].map(|k| cluster.after(a, k));

    cluster.step(2);
    cluster.partition(&[vec![a, b]]);
    cluster.submit_any(a, LOST_ENTRIES);
    thread::sleep(election_time() / 4);

    cluster.step(3);
    cluster.disconnect_all([a, b]);
    cluster.heal_links();
    cluster.agree_on_any(3)?;
    cluster.connect_all([a, b]);
    cluster.agree_on_any(5)?;

    cluster.step(4);
    let is_elected = cluster.elect(a);
    cluster.disconnect_all([b, c, d]);

    cluster.step(5);
    let started = cluster.submit(a, &random_command()).filter(|_| is_elected);
    cluster.steered_into("a leader counts only its own term's answers", started.is_some());
    thread::sleep(election_time());
    started.map_or(Ok(()), |started| cluster.nobody_committed(started.index))?;

    cluster.step(6);
    cluster.connect_all([b, c, d]);
    cluster.agree_on_any(5).map(drop)
}
