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
    "1. Commit a command on three servers",
    "2. Slow down every state machine, so that applying a command takes 1.5 s",
    "3. Submit four commands to the leader",
    "4. Check that the leader and the term do not change while the four commands are applied",
    "5. Check that all servers apply all four commands",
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
                "server {leader} was the leader, but it refused to accept command {command}"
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
                "the term changed from {term} to {new_term} while the state machines applied \
                 commands slowly, although no server or network link failed. A slow state machine \
                 must not block the rest of Raft"
            )));
        }
    }

    cluster.step(5);
    cluster.wait(first + COMMAND_COUNT as u64, 3, None)?;
    Ok(())
}
