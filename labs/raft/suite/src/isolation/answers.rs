//! Nobody is cut off, but no answer comes back.

use labkit::Result;
use labkit::cluster::Messages;
use labrt::thread;
use raft_api::{Command, ServerId};

use super::super::{Cluster, election_time};
use super::settle;
use crate::traffic::REQUESTS;

/// The steps of [`lost_answers`].
pub const LOST_ANSWERS_STEPS: &[&str] = &[
    "1. Agree on a command on five servers",
    "2. Lose every reply, and the followers' messages of methods that are not in the contract",
    "3. Start three commands on the leader",
    "4. Expect nobody to apply them, although all may hold them",
    "5. Crash the leader",
    "6. Expect no new leader, although all may have voted",
    "7. Stop losing replies, restart the leader and agree on five servers",
    "8. Hold back a candidate's votes until it stands again; they must not elect it",
];

/// Five servers, on a network whose unreliability is that requests arrive and answers do not.
pub fn lost_answers(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, 5)?;
    let leader = cluster.one_leader()?;

    cluster.step(2);
    let known = cluster.applied().progress();
    cluster.reliable(false);
    // An answer may travel as a message of its own.
    let others: Vec<ServerId> = cluster.servers().filter(|server| *server != leader).collect();
    let requests = Messages::requests().sent_by_any(others.clone());
    let answers = cluster.hold(requests.except_methods(REQUESTS));

    cluster.step(3);
    // At once: later the leader may take the others for dead, and send them nothing.
    let started = [11, 12, 13].map(|command| cluster.submit(leader, &Command::from(command)));
    // Earlier entries may have been committed in time, and be applied late.
    let earlier = started.iter().flatten().next().map_or(0, |first| first.index - 1);
    settle();
    let term = cluster.latest_term();

    cluster.step(4);
    thread::sleep(2 * election_time());
    for (server, known) in cluster.servers().zip(known) {
        cluster.has_not_moved(server, known.max(earlier))?;
    }

    cluster.step(5);
    cluster.crash(leader);

    cluster.step(6);
    for _ in 0..6 {
        thread::sleep(election_time() / 2);
        cluster.nobody_elected(&others, term)?;
    }

    cluster.step(7);
    answers.discard();
    cluster.reliable(true);
    cluster.start(leader)?;
    cluster.connect(leader);
    cluster.agree(21, 5)?;

    cluster.step(8);
    crate::late_votes::outdated_votes(cluster)
}
