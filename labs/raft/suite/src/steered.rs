//! Workload: clusters that are steered into the harm that a known mistake does.
//!
//! The checkers see these mistakes in the traffic, if they can read it. Here they show in what is
//! applied or in who leads, whatever the messages look like. No step expects anything but progress:
//! two commands at one index and two leaders of one term end any test.

use labkit::Result;
use labrt::thread;
use labrt::time::{Duration, Instant};
use raft_api::{ServerId, Term};

use super::agree::random_command;
use super::{Cluster, election_time, name_servers};

/// Rounds of each workload: a correct Raft may leave the script, and a faulty one, too.
const ROUNDS: u32 = 3;
/// Time for the election of a certain server, while others stand in vain.
const ELECTED: Duration = Duration::from_secs(20);
/// Shorter than any election timeout that tolerates ten heartbeats a second.
const NO_TIMEOUT: Duration = Duration::from_millis(100);

impl Cluster {
    /// Waits for a connected server that leads a term after `term`.
    pub(super) fn leader_after(&self, term: Term) -> Result<ServerId> {
        let since = labrt::world::elapsed();
        self.successor(term, ELECTED, NO_TIMEOUT).ok_or_else(|| {
            self.ctx().overdue(format!(
                "expected {} to elect a leader after term {term} within {} s{}",
                name_servers(&self.connected()),
                ELECTED.as_secs(),
                self.why_nobody_leads(since),
            ))
        })
    }

    /// Starts the crashed servers `late`, which missed an election, and lets them stand in its term
    /// before `voter`. The voter restarts until then, so that its own timer never runs out.
    pub(super) fn ask_again(&self, voter: ServerId, late: &[ServerId]) -> Result {
        late.iter().try_for_each(|server| self.restart(*server))?;
        let terms = || late.iter().map(|server| self.term_of(*server)).max();
        let (before, began) = (terms(), Instant::now());
        while terms() == before && began.elapsed() < 3 * election_time() {
            self.restart_and_ask(voter)?;
            thread::sleep(NO_TIMEOUT);
        }
        thread::sleep(NO_TIMEOUT);
        // A second leader of the term shows when it is asked.
        self.latest_term();
        Ok(())
    }

    /// The third of three servers.
    pub(super) fn third(&self, one: ServerId, other: ServerId) -> ServerId {
        self.servers().sum::<ServerId>() - one - other
    }
}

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
    rounds(cluster, || {
        cluster.step(1);
        cluster.agree_on_any(3)?;
        let a = cluster.one_leader()?;

        cluster.step(2);
        cluster.disconnect(a);
        cluster.submit(a, &random_command());

        cluster.step(3);
        let b = cluster.one_leader()?;
        cluster.disconnect(b);
        cluster.submit(b, &random_command());

        cluster.step(4);
        let term = cluster.term_of(b);
        cluster.connect(a);
        cluster.leader_after(term)?;
        thread::sleep(election_time());

        cluster.step(5);
        cluster.disconnect(a);
        cluster.connect(b);
        cluster.agree_within(random_command(), 2, ELECTED)?;

        cluster.step(6);
        cluster.connect(a);
        cluster.agree_on_any(3).map(drop)
    })
}

/// The steps of [`deposed_leader`].
pub const DEPOSED_LEADER_STEPS: &[&str] = &[
    "1. Agree on three servers; call the leader A",
    "2. Disconnect A, wait for a new leader B, and agree on B and C",
    "3. Disconnect B, reconnect A, and start a command on A, which C must refuse",
    "4. Reconnect B, and agree on three servers",
];

/// Three servers, of which a deposed leader meets a follower of its successor. If the follower
/// accepts its entries, or the leader counts a refusal, it commits a second command at an index
/// (§5.1).
pub fn deposed_leader(cluster: &Cluster) -> Result {
    rounds(cluster, || {
        cluster.step(1);
        cluster.agree_on_any(3)?;
        let a = cluster.one_leader()?;

        cluster.step(2);
        let term = cluster.term_of(a);
        cluster.disconnect(a);
        // Without a pause: a leader may stop sending entries to servers that have long been silent.
        let b = cluster.leader_after(term)?;
        cluster.agree_on_any(2)?;

        cluster.step(3);
        cluster.disconnect(b);
        // First, so that A's first message that arrives has the entry.
        cluster.submit(a, &random_command());
        cluster.connect(a);
        thread::sleep(election_time());

        cluster.step(4);
        cluster.connect(b);
        cluster.agree_on_any(3).map(drop)
    })
}

/// The steps of [`second_candidate`].
pub const SECOND_CANDIDATE_STEPS: &[&str] = &[
    "1. Agree on three servers",
    "2. Crash a follower, and restart the leader, so that the other two elect a leader",
    "3. Disconnect that leader, and start the follower, which stands in the same term",
    "4. Reconnect the leader, and agree on three servers",
];

/// Three servers, of which one is asked for its vote twice in a term, with a restart between. If it
/// votes again, that term has two leaders (§5.2).
pub fn second_candidate(cluster: &Cluster) -> Result {
    rounds(cluster, || {
        cluster.step(1);
        cluster.agree_on_any(3)?;
        let leader = cluster.one_leader()?;

        cluster.step(2);
        let late = cluster.after(leader, 1);
        cluster.crash(late);
        cluster.restart(leader)?;
        let winner = cluster.one_leader()?;

        cluster.step(3);
        cluster.disconnect(winner);
        cluster.ask_again(cluster.third(winner, late), &[late])?;

        cluster.step(4);
        cluster.connect(winner);
        cluster.agree_on_any(3).map(drop)
    })
}

fn rounds(cluster: &Cluster, round: impl Fn() -> Result) -> Result {
    for number in 1..=ROUNDS {
        cluster.ctx().round(number, ROUNDS);
        round()?;
    }
    cluster.ctx().rounds_over();
    Ok(())
}
