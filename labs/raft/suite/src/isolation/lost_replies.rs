//! Tests a cluster in which all requests arrive, but all replies are lost.

use labkit::Result;
use labkit::cluster::Messages;
use labrt::thread;
use raft_api::{Command, ServerId};

use super::super::{Cluster, election_time};
use super::{expect_no_new_leader, expect_none_applied_after, wait_for_messages};
use crate::traffic::RAFT_METHODS;

/// The steps of [`lost_answers`].
pub const LOST_ANSWERS_STEPS: &[&str] = &[
    "1. Commit a command on all five servers",
    "2. Drop every RPC reply. Also block the followers' requests to RPC methods that the lab's API \
     does not define",
    "3. Submit three commands to the leader",
    "4. Check that no server applies the three commands, even if every server has them in its log",
    "5. Crash the leader",
    "6. Check that no server becomes the leader, because all replies to vote requests are lost",
    "7. Stop dropping replies, restart the crashed leader, and commit a command on all five \
     servers",
    "8. Delay the votes for a candidate until it starts a new election, and check that the old \
     votes do not elect it",
];

/// Tests that five servers neither commit entries nor elect a leader while all replies are lost.
/// The network must be configured so that its unreliable mode loses every reply and no request.
pub fn lost_answers(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, 5)?;
    let leader = cluster.one_leader()?;

    cluster.step(2);
    let applied_before = cluster.applied().progress();
    cluster.reliable(false);
    // A Raft may send a reply as a separate request with a custom method, so hold back such
    // requests from the followers too.
    let others: Vec<ServerId> = cluster.servers().filter(|server| *server != leader).collect();
    let requests = Messages::requests().sent_by_any(others.clone());
    let custom_replies = cluster.hold(requests.except_methods(RAFT_METHODS));

    cluster.step(3);
    // Submit the commands immediately, because the leader may later assume that the followers are
    // dead and stop sending to them.
    let started = [11, 12, 13].map(|command| cluster.submit(leader, &Command::from(command)));
    // Entries before the new commands may have been committed before replies were lost, so servers
    // may still apply them.
    let last_old_index = started.iter().flatten().next().map_or(0, |first| first.index - 1);
    wait_for_messages();
    let term = cluster.latest_term();

    cluster.step(4);
    thread::sleep(2 * election_time());
    for (server, applied_index) in cluster.servers().zip(applied_before) {
        expect_none_applied_after(cluster, server, applied_index.max(last_old_index))?;
    }

    cluster.step(5);
    cluster.crash(leader);

    cluster.step(6);
    for _ in 0..6 {
        thread::sleep(election_time() / 2);
        expect_no_new_leader(cluster, &others, term)?;
    }

    cluster.step(7);
    custom_replies.discard();
    cluster.reliable(true);
    cluster.start(leader)?;
    cluster.connect(leader);
    cluster.agree(21, 5)?;

    cluster.step(8);
    crate::late_votes::outdated_votes(cluster)
}
