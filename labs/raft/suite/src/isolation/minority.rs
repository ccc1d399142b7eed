//! A leader with less than a majority; everybody from all but a few.

use labkit::Result;
use labrt::thread;
use raft_api::{Command, ServerId, Term};

use super::super::{Cluster, election_time};
use super::settle;

/// The steps of [`minority`].
pub const MINORITY_STEPS: &[&str] = &[
    "1. Agree on a command on five servers",
    "2. Partition the leader and a follower from the other three",
    "3. Start three commands on the leader",
    "4. Wait for a new leader among the three, and agree on three other commands",
    "5. Expect the two to know nothing of that",
    "6. Heal the network, and agree on five servers",
    "7. Expect nobody to have applied what was started on the old leader",
];

/// Five servers in two parts, each of which goes its own way, and only one gets anywhere.
pub fn minority(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, 5)?;

    cluster.step(2);
    let old = cluster.one_leader()?;
    let two = [old, cluster.after(old, 1)];
    cluster.partition(&[two.to_vec()]);
    settle();
    let known = two.map(|server| cluster.applied_to(server));
    let term = cluster.term_of(old);

    cluster.step(3);
    let lost: [Command; 3] = [21, 22, 23].map(Command::from);
    for command in &lost {
        cluster.submit(old, command);
    }

    cluster.step(4);
    three_agree(cluster, &two, term)?;

    cluster.step(5);
    thread::sleep(election_time());
    for (server, known) in two.into_iter().zip(known) {
        cluster.has_not_moved(server, known)?;
    }
    cluster.nobody_elected(&two, term)?;

    cluster.step(6);
    cluster.heal_links();
    cluster.agree(41, 5)?;

    cluster.step(7);
    let applied = cluster.applied().commands();
    match lost.iter().find(|command| applied.contains(command)) {
        None => Ok(()),
        Some(command) => Err(cluster.ctx().failure(format!(
            "command {command} was accepted by server {old} without a majority, and other commands \
             were agreed on in its place; it was applied all the same"
        ))),
    }
}

/// Waits for a leader behind `term` that is none of `two`, and starts commands on it until three
/// servers have applied them.
fn three_agree(cluster: &Cluster, two: &[ServerId], term: Term) -> Result {
    let began = labrt::time::Instant::now();
    let since = labrt::world::elapsed();
    while began.elapsed() < 10 * election_time() {
        let leader = cluster.one_leader()?;
        let leads = cluster.state(leader).is_some_and(|(now, leads)| leads && now > term);
        if !leads || two.contains(&leader) {
            cluster.nobody_elected(two, term)?;
            continue;
        }
        let mut started =
            [31, 32, 33].map(|command| cluster.submit(leader, &Command::from(command)));
        let Some(last) = started[2].take() else { continue };
        if cluster.wait(last.index, 3, Some(last.term))?.is_some() {
            return Ok(());
        }
    }
    Err(cluster.ctx().overdue(format!(
        "expected three of five servers, which reach each other, to agree on three commands within \
         {} s{}",
        (10 * election_time()).as_secs_f64(),
        cluster.why_nobody_leads(since)
    )))
}

/// The steps of [`no_majority`].
pub const NO_MAJORITY_STEPS: &[&str] = &[
    "1. Agree on a command on all servers",
    "2. Partition the servers into two, two and one",
    "3. Start a command on each of them",
    "4. Expect no new leader, and nothing applied",
    "5. Heal the network, and agree on all servers",
];

/// Five servers in three parts, or four in two, none of which gets anywhere.
pub fn no_majority(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, cluster.size())?;

    cluster.step(2);
    let leader = cluster.one_leader()?;
    let at = |k| cluster.after(leader, k);
    cluster.partition(&[vec![leader, at(1)], vec![at(2), at(3)]]);
    settle();
    let term = cluster.term_of(leader);
    let known = cluster.applied().progress();

    cluster.step(3);
    for (server, command) in cluster.servers().zip(11_i64..) {
        cluster.submit(server, &command.into());
    }

    cluster.step(4);
    let everybody: Vec<ServerId> = cluster.servers().collect();
    for _ in 0..6 {
        thread::sleep(election_time() / 2);
        cluster.nobody_elected(&everybody, term)?;
    }
    for (server, known) in cluster.servers().zip(known) {
        cluster.has_not_moved(server, known)?;
    }

    cluster.step(5);
    cluster.heal_links();
    cluster.agree(21, cluster.size())?;
    Ok(())
}
