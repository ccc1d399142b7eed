//! Workload: commands whose RPCs, or their bytes, are counted.

use labkit::Result;
use labkit::{Failure, Limit};
use labrt::thread;
use labrt::time::Duration;
use raft_api::{Command, LogIndex, ServerId, Started, Term};
use raft_checkers::CourseRule::{FewBytes, FewRpcs};
use rand::RngExt;

use super::{Cluster, election_time};
use crate::limits::{AGREEMENT_RPCS, FIRST_LEADER_RPCS, IDLE_RPCS, OTHER_BYTES, TRIES};

/// Pause between tries.
const PAUSE: Duration = Duration::from_secs(3);
/// Commands started on the leader; all but the last are waited for.
const COMMANDS: usize = 12;

/// The steps of [`rpc_efficiency`].
pub const RPC_EFFICIENCY_STEPS: &[&str] = &[
    "1. Wait for the first leader: it takes 1 to 30 RPCs",
    "2. Count the RPCs received so far",
    "3. Start twelve commands on the leader and wait for the first eleven",
    "4. Expect at most 42 RPCs for them, if the term did not change",
    "5. Expect at most 60 RPCs in a second of idleness",
];

/// The steps of [`rpc_bytes`].
pub const RPC_BYTES_STEPS: &[&str] = &[
    "1. Agree on a small command",
    "2. Agree on ten commands of 5000 bytes and expect them at consecutive indices",
    "3. Expect each command to have travelled to each server once",
];

/// Large commands,
const LARGE_COMMANDS: u64 = 10;
/// of so many bytes.
const LARGE: usize = 5000;

/// The result of one try.
enum Try {
    /// RPCs received in total when the commands were committed.
    Committed(u64),
    /// An election came between.
    TermChanged,
}

/// Counts the RPCs for an election, for twelve commands and in idleness, with three servers.
///
/// The commands are also expected at consecutive indices, as they were started: COMP385's tester
/// does not look, CS350's does, and the paper wants it (Leader Append-Only, Figure 3).
pub fn rpc_efficiency(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.one_leader()?;
    let received = rpcs(cluster);
    let most = FIRST_LEADER_RPCS.count();
    if !(1..=most).contains(&received) {
        let message = format!("expected 1 to {most} RPCs until the first leader, got {received}");
        return Err(too_many(cluster, &FIRST_LEADER_RPCS, message));
    }

    let received = commit_in_one_term(cluster)?;

    cluster.step(5);
    thread::sleep(election_time());
    let idle = rpcs(cluster) - received;
    let most = IDLE_RPCS.count();
    if idle > most {
        return Err(too_many(
            cluster,
            &IDLE_RPCS,
            format!(
                "expected at most {most} RPCs in {} s of idleness, got {idle}",
                election_time().as_secs_f64()
            ),
        ));
    }
    Ok(())
}

fn too_many(cluster: &Cluster, limit: &Limit, message: String) -> Failure {
    FewRpcs.broken(over(cluster, limit, message))
}

/// The failure of a run that has sent more than `limit` allows, with what it has sent.
fn over(cluster: &Cluster, limit: &Limit, message: String) -> Failure {
    let sent = cluster.lab().observers.safety.note(|checkers| checkers.requests_by_kind());
    let sent = (!sent.is_empty()).then(|| format!("since their start, the servers sent {sent}"));
    let raise = format!(
        "a course can raise this limit: `limits.{}` under [suites.ID] in grader.toml",
        limit.name
    );
    Failure { details: sent.into_iter().chain([raise]).collect(), ..cluster.ctx().failure(message) }
}

/// The RPCs received so far. An RPC is two messages, so a one-way message counts as half of one.
fn rpcs(cluster: &Cluster) -> u64 {
    let one_way = cluster.ctx().network().one_way_count();
    cluster.rpcs_received().saturating_sub(one_way / 2)
}

/// RPCs received in total when the commands of the first undisturbed try were committed.
fn commit_in_one_term(cluster: &Cluster) -> Result<u64> {
    let tries = TRIES.count() as u32;
    for number in 1..=tries {
        if number > 1 {
            thread::sleep(PAUSE);
        }
        cluster.ctx().round(number, tries);
        if let Try::Committed(received) = try_once(cluster)? {
            cluster.ctx().rounds_over();
            return Ok(received);
        }
    }
    Err(cluster.ctx().failure(format!(
        "expected the term to stay the same while twelve commands are committed; it changed in \
         each of {tries} tries, {} s apart, although nothing failed",
        PAUSE.as_secs()
    )))
}

fn try_once(cluster: &Cluster) -> Result<Try> {
    cluster.step(2);
    let leader = cluster.one_leader()?;
    let before = rpcs(cluster);

    cluster.step(3);
    let commands: Vec<Command> = {
        let mut rng = labrt::rand::rng();
        (0..COMMANDS).map(|_| Command::Int(rng.random_range(0..1 << 31))).collect()
    };
    let Some((first, term)) = start_in_one_term(cluster, leader, &commands)? else {
        return Ok(Try::TermChanged);
    };
    for (index, command) in (first..).zip(&commands).take(COMMANDS - 1) {
        match cluster.wait(index, cluster.size(), Some(term))? {
            None => return Ok(Try::TermChanged),
            Some(seen) if seen == *command => {}
            Some(seen) => {
                return Err(cluster.ctx().failure(format!(
                    "expected command {command} at index {index}, where the leader of term {term} \
                     had put it; {seen} was applied there"
                )));
            }
        }
    }

    cluster.step(4);
    if !cluster.all_in(term) {
        return Ok(Try::TermChanged);
    }
    let received = rpcs(cluster);
    let most = AGREEMENT_RPCS.count();
    if received - before > most {
        return Err(too_many(
            cluster,
            &AGREEMENT_RPCS,
            format!(
                "expected at most {most} RPCs for {COMMANDS} commands, got {}",
                received - before
            ),
        ));
    }
    Ok(Try::Committed(received))
}

/// Starts the commands; the index of the first and their term, or none if the term changed.
fn start_in_one_term(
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

/// Counts the bytes of the RPCs for a few large commands: no server should be sent a command twice.
pub fn rpc_bytes(cluster: &Cluster) -> Result {
    cluster.step(1);
    let first = cluster.agree_at_once(99, cluster.size())?;
    let before = cluster.ctx().network().total_bytes();

    cluster.step(2);
    for expected in first + 1..=first + LARGE_COMMANDS {
        let index = cluster.agree_at_once(random_text(LARGE), cluster.size())?;
        if index != expected {
            let message = format!(
                "expected a command of {LARGE} bytes at index {expected}; it is at index {index}"
            );
            return Err(cluster.misplaced(index, message));
        }
    }

    cluster.step(3);
    let sent = cluster.ctx().network().total_bytes() - before;
    let most = cluster.size() as u64 * LARGE_COMMANDS * LARGE as u64 + OTHER_BYTES.count();
    if sent > most {
        return Err(FewBytes.broken(over(cluster, &OTHER_BYTES, format!(
            "expected at most {most} bytes in RPCs for {LARGE_COMMANDS} commands of {LARGE} bytes \
             each, got {sent}"
        ))));
    }
    Ok(())
}

/// A text of so many letters that no other command will equal.
pub(super) fn random_text(bytes: usize) -> Command {
    let mut rng = labrt::rand::rng();
    let text: String = (0..bytes).map(|_| char::from(rng.random_range(b'a'..=b'z'))).collect();
    Command::Text(text.into())
}
