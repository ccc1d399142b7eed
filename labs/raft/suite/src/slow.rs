//! A workload in which the state machines apply commands slowly.

use labkit::Result;
use labrt::thread;
use labrt::time::Duration;
use raft_api::Command;

use super::Cluster;

/// Time that a state machine needs for each command. It is longer than a typical election timeout.
const APPLY_DELAY: Duration = Duration::from_millis(1500);
/// Number of commands that the test submits without a pause.
const COMMAND_COUNT: i64 = 4;

/// Descriptions of the steps of the [`slow_state_machine`] workload.
pub const SLOW_STEPS: &[&str] = &[
    "1. Agree on a command on three servers",
    "2. Let every state machine take 1.5 s for a command",
    "3. Start four commands on the leader",
    "4. Expect the same leader in the same term, while they are applied",
    "5. Expect all of them applied",
];

/// Checks that a slow state machine does not block the rest of Raft. The test uses three servers,
/// whose state machines read the apply channel slowly. The leader and the term must stay the same.
pub fn slow_state_machine(cluster: &Cluster) -> Result {
    cluster.step(1);
    let first = cluster.agree(1, 3)?;
    let leader = cluster.one_leader()?;
    let term = cluster.same_term()?;

    cluster.step(2);
    cluster.slow_down(APPLY_DELAY);

    cluster.step(3);
    let commands = 2..2 + COMMAND_COUNT;
    for command in commands.clone() {
        if cluster.submit(leader, &Command::from(command)).is_none() {
            return Err(cluster.ctx().failure(format!(
                "expected server {leader}, which leads, to accept command {command}"
            )));
        }
    }

    cluster.step(4);
    for _ in commands {
        thread::sleep(APPLY_DELAY);
        cluster.still_leads(leader)?;
        let new_term = cluster.same_term()?;
        if new_term != term {
            return Err(cluster.ctx().failure(format!(
                "expected term {term} to last while commands are applied slowly, since nothing \
                 else happens; it is term {new_term}"
            )));
        }
    }

    cluster.step(5);
    cluster.wait(first + COMMAND_COUNT as u64, 3, None)?;
    Ok(())
}
