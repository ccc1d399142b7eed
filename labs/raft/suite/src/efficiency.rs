//! Workloads that count how many RPCs and bytes a cluster needs to commit commands.

use labkit::Result;
use labkit::{Failure, Limit};
use labrt::thread;
use labrt::time::Duration;
use raft_api::{Command, LogIndex, ServerId, Started, Term};
use raft_checkers::CourseRule::{FewBytes, FewRpcs};
use rand::RngExt;

use super::{Cluster, election_time};
use crate::limits::{AGREEMENT_RPCS, FIRST_LEADER_RPCS, IDLE_RPCS, OTHER_BYTES, TRIES};

/// Delay before the test retries after a term change.
const RETRY_DELAY: Duration = Duration::from_secs(3);
/// Number of commands that are submitted to the leader. The test waits for all except the last
/// command.
const COMMAND_COUNT: usize = 12;

/// Descriptions of the steps of the [`rpc_efficiency`] workload.
pub const RPC_EFFICIENCY_STEPS: &[&str] = &[
    "1. Wait for the first leader, and check that the election took 1 to 30 RPCs",
    "2. Count the RPCs that the servers have received so far",
    "3. Submit twelve commands to the leader, and wait until all servers have applied the first \
     eleven",
    "4. If the term has not changed, check that the twelve commands took at most 42 RPCs",
    "5. Leave the servers idle for 1 s, and check that they send at most 60 RPCs",
];

/// Descriptions of the steps of the [`rpc_bytes`] workload.
pub const RPC_BYTES_STEPS: &[&str] = &[
    "1. Commit a small command",
    "2. Commit ten commands of 5000 bytes each, and check that they get consecutive log indices",
    "3. Count the bytes sent, to check that each command was sent to each server only once",
];

/// Number of large commands that `rpc_bytes` submits.
const LARGE_COMMANDS: u64 = 10;
/// Size of each large command, in bytes.
const COMMAND_SIZE: usize = 5000;

/// The result of one attempt to commit all commands within a single term.
enum AttemptResult {
    /// The commands were committed. The value is the total number of RPCs received by then.
    Committed(u64),
    /// An election interrupted the attempt.
    TermChanged,
}

/// Counts the RPCs that three servers need for an election, for twelve commands, and while idle.
///
/// Also checks that the commands get consecutive indices in the order of submission. The original
/// CS350 tester checks this, and the COMP385 tester does not. The paper requires it (Leader
/// Append-Only, Figure 3).
pub fn rpc_efficiency(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.one_leader()?;
    let received = rpc_count(cluster);
    let max_rpcs = FIRST_LEADER_RPCS.count();
    cluster.ctx().record_measurement(
        "RPCs for the first election",
        received as f64,
        max_rpcs as f64,
    );
    if !(1..=max_rpcs).contains(&received) {
        let message = format!(
            "expected the servers to need 1 to {max_rpcs} RPCs to elect the first leader, but they \
             used {received} RPCs"
        );
        return Err(too_many_rpcs(cluster, &FIRST_LEADER_RPCS, message));
    }

    let received = commit_in_one_term(cluster)?;

    cluster.step(5);
    thread::sleep(election_time());
    let idle = rpc_count(cluster) - received;
    let max_rpcs = IDLE_RPCS.count();
    cluster.ctx().record_measurement("RPCs while idle", idle as f64, max_rpcs as f64);
    if idle > max_rpcs {
        return Err(too_many_rpcs(
            cluster,
            &IDLE_RPCS,
            format!(
                "expected idle servers to send at most {max_rpcs} RPCs in {} s, but they sent \
                 {idle}",
                election_time().as_secs_f64()
            ),
        ));
    }
    Ok(())
}

#[track_caller]
fn too_many_rpcs(cluster: &Cluster, limit: &Limit, message: String) -> Failure {
    FewRpcs.broken(limit_exceeded(cluster, limit, message))
}

/// Creates the failure for a run that has sent more than `limit` allows. The details list the
/// requests that the servers sent, and explain how to raise the limit.
#[track_caller]
fn limit_exceeded(cluster: &Cluster, limit: &Limit, message: String) -> Failure {
    let sent = cluster.lab().observers.safety.with_checkers(|checkers| checkers.requests_by_kind());
    let sent = (!sent.is_empty())
        .then(|| format!("requests that the servers have sent since they started: {sent}"));
    let hint = format!(
        "the instructor can raise this limit by setting `limits.{}` under `[suites.ID]` in \
         `grader.toml`",
        limit.name
    );
    Failure { details: sent.into_iter().chain([hint]).collect(), ..cluster.ctx().failure(message) }
}

/// Returns the number of RPCs received so far. An RPC consists of two messages, so a one-way
/// message counts as half an RPC.
fn rpc_count(cluster: &Cluster) -> u64 {
    let one_way = cluster.ctx().network().one_way_count();
    cluster.rpcs_received().saturating_sub(one_way / 2)
}

/// Commits the commands, and retries if the term changes. Returns the total number of RPCs received
/// when the commands were committed.
fn commit_in_one_term(cluster: &Cluster) -> Result<u64> {
    let tries = TRIES.count() as u32;
    for number in 1..=tries {
        if number > 1 {
            thread::sleep(RETRY_DELAY);
        }
        cluster.ctx().round(number, tries);
        if let AttemptResult::Committed(received) = try_once(cluster)? {
            cluster.ctx().rounds_over();
            return Ok(received);
        }
    }
    Err(cluster.ctx().failure(format!(
        "the term must stay the same while twelve commands are committed, because no server or \
         network link fails. But the term changed in each of {tries} attempts, which were {} s \
         apart",
        RETRY_DELAY.as_secs()
    )))
}

fn try_once(cluster: &Cluster) -> Result<AttemptResult> {
    cluster.step(2);
    let leader = cluster.one_leader()?;
    let before = rpc_count(cluster);

    cluster.step(3);
    let commands: Vec<Command> = {
        let mut rng = labrt::rand::rng();
        (0..COMMAND_COUNT).map(|_| Command::Int(rng.random_range(0..1 << 31))).collect()
    };
    let Some((first, term)) = submit_in_one_term(cluster, leader, &commands)? else {
        return Ok(AttemptResult::TermChanged);
    };
    for (index, command) in (first..).zip(&commands).take(COMMAND_COUNT - 1) {
        match cluster.wait(index, cluster.size(), Some(term))? {
            None => return Ok(AttemptResult::TermChanged),
            Some(applied) if applied == *command => {}
            Some(applied) => {
                return Err(cluster.ctx().failure(format!(
                    "the leader of term {term} accepted command {command} at index {index}, but \
                     the servers applied command {applied} at that index"
                )));
            }
        }
    }

    cluster.step(4);
    if !cluster.all_in(term) {
        return Ok(AttemptResult::TermChanged);
    }
    let received = rpc_count(cluster);
    let max_rpcs = AGREEMENT_RPCS.count();
    let used = received - before;
    cluster.ctx().record_measurement("RPCs for twelve commands", used as f64, max_rpcs as f64);
    if used > max_rpcs {
        return Err(too_many_rpcs(
            cluster,
            &AGREEMENT_RPCS,
            format!(
                "expected the servers to need at most {max_rpcs} RPCs to commit {COMMAND_COUNT} \
                 commands, but they used {used} RPCs"
            ),
        ));
    }
    Ok(AttemptResult::Committed(received))
}

/// Submits `commands` to `leader`, and checks that they get consecutive indices. Returns the index
/// and term of the first command, or `None` if the leader refuses a command or the term changes.
fn submit_in_one_term(
    cluster: &Cluster,
    leader: ServerId,
    commands: &[Command],
) -> Result<Option<(LogIndex, Term)>> {
    let mut first: Option<Started> = None;
    for (offset, command) in (0..).zip(commands) {
        let Some(started) = cluster.submit(leader, command) else {
            return Ok(None);
        };
        let Started { index, term } = *first.get_or_insert(started);
        if started.term != term {
            return Ok(None);
        }
        let expected = index + offset;
        cluster.index_within(command.clone(), started.index, expected..=expected)?;
    }
    Ok(first.map(|started| (started.index, started.term)))
}

/// Counts the RPC bytes that the cluster needs for several large commands. A leader should not send
/// the same command to a server twice.
pub fn rpc_bytes(cluster: &Cluster) -> Result {
    cluster.step(1);
    let first = cluster.agree_at_once(99, cluster.size())?;
    let before = cluster.ctx().network().total_bytes();

    cluster.step(2);
    for expected in first + 1..=first + LARGE_COMMANDS {
        let index = cluster.agree_at_once(random_text(COMMAND_SIZE), cluster.size())?;
        if index != expected {
            let message = format!(
                "expected the next {COMMAND_SIZE}-byte command at log index {expected}, but the \
                 command is at index {index}"
            );
            return Err(cluster.wrong_index_failure(index, message));
        }
    }

    cluster.step(3);
    let sent = cluster.ctx().network().total_bytes() - before;
    let max_bytes =
        cluster.size() as u64 * LARGE_COMMANDS * COMMAND_SIZE as u64 + OTHER_BYTES.count();
    cluster.ctx().record_measurement("bytes for ten commands", sent as f64, max_bytes as f64);
    if sent > max_bytes {
        return Err(FewBytes.broken(limit_exceeded(
            cluster,
            &OTHER_BYTES,
            format!(
                "the servers sent {sent} bytes in RPCs to commit {LARGE_COMMANDS} commands of \
                 {COMMAND_SIZE} bytes each, but the limit is {max_bytes} bytes. Send each command \
                 to each follower only once"
            ),
        )));
    }
    Ok(())
}

/// Returns a command that consists of `bytes` random letters. A long random command is unique in
/// practice.
pub(super) fn random_text(bytes: usize) -> Command {
    let mut rng = labrt::rand::rng();
    let text: String = (0..bytes).map(|_| char::from(rng.random_range(b'a'..=b'z'))).collect();
    Command::Text(text.into())
}
