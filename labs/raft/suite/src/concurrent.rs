//! A workload that submits several commands to a leader at the same time, each from a separate
//! thread.

use labkit::Result;
use labkit::threads::join;
use labrt::thread;
use labrt::time::Duration;
use raft_api::{Command, ServerId, Started, Term};

use super::Cluster;
use crate::limits::TRIES;

/// Delay before the test retries after a term change.
const RETRY_DELAY: Duration = Duration::from_secs(3);
/// The values of the five commands that are submitted concurrently.
const COMMANDS: std::ops::Range<i64> = 100..105;

/// Descriptions of the steps of the [`concurrent_starts`] workload.
pub const CONCURRENT_STARTS_STEPS: &[&str] = &[
    "1. Wait for a leader",
    "2. Submit five commands to the leader at the same time, from five threads",
    "3. Check that all servers commit all five commands in the leader's term",
];

/// Specifies whether the test submits an extra command before the concurrent commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prelude {
    /// The test submits no extra command (COMP385).
    Nothing,
    /// The test submits one extra command before the concurrent commands (CS350).
    OneCommand,
}

/// Submits five commands to the leader concurrently, and checks that every server commits all of
/// them in the leader's term. If the term changes during an attempt, the test tries again.
pub fn concurrent_starts(cluster: &Cluster, prelude: Prelude) -> Result {
    let tries = TRIES.count() as u32;
    let since = labrt::world::elapsed();
    for number in 1..=tries {
        if number > 1 {
            thread::sleep(RETRY_DELAY);
        }
        cluster.ctx().round(number, tries);
        cluster.step(1);
        let leader = cluster.one_leader()?;
        if let Some(term) = leading_term(cluster, leader, prelude)
            && try_commit_in_term(cluster, leader, term)?
        {
            cluster.ctx().rounds_over();
            return Ok(());
        }
    }
    Err(cluster.ctx().failure(cluster.no_leader_reason(since).prefixed(format!(
        "the term must stay the same while five commands are committed, because no server or \
         network link fails. But the term changed in each of {tries} attempts, which were {} s \
         apart",
        RETRY_DELAY.as_secs(),
    ))))
}

/// Returns the term in which `leader` is the leader, or `None` if that server is no longer the
/// leader. With `Prelude::OneCommand`, this function submits a command to find out.
fn leading_term(cluster: &Cluster, leader: ServerId, prelude: Prelude) -> Option<Term> {
    match prelude {
        Prelude::OneCommand => Some(cluster.submit(leader, &Command::Int(1))?.term),
        Prelude::Nothing => {
            let (term, is_leader) = cluster.state(leader)?;
            is_leader.then_some(term)
        }
    }
}

/// Submits the five commands concurrently and waits for them. Returns `true` if all were committed,
/// and `false` if the term changed.
fn try_commit_in_term(cluster: &Cluster, leader: ServerId, term: Term) -> Result<bool> {
    cluster.step(2);
    let responses = submit_concurrently(cluster, leader);
    if !cluster.all_in(term) {
        return Ok(false);
    }

    cluster.step(3);
    let mut committed = Vec::new();
    for (command, started) in COMMANDS.zip(responses) {
        let Some(Started { index, .. }) = started.filter(|started| started.term == term) else {
            return Err(cluster.ctx().failure(format!(
                "expected server {leader} to accept command {command} in term {term}, because it \
                 was the leader of that term the whole time. Instead, {}",
                started.map_or("the server refused the command".to_string(), |entry| format!(
                    "the server's `start` method returned term {}",
                    entry.term
                )),
            )));
        };
        match cluster.wait(index, cluster.size(), Some(term))? {
            Some(command) => committed.push(command),
            None => return Ok(false),
        }
    }
    match COMMANDS.map(Command::Int).find(|command| !committed.contains(command)) {
        None => Ok(true),
        Some(missing) => Err(cluster.ctx().failure(format!(
            "the leader accepted commands 100 to 104, but command {missing} was not applied at any \
             of the indices that the leader returned. The commands at those indices are {}",
            format_commands(&committed)
        ))),
    }
}

/// Submits each command to `leader` from a separate thread. Returns the responses in the order of
/// the commands.
fn submit_concurrently(cluster: &Cluster, leader: ServerId) -> Vec<Option<Started>> {
    let clients: Vec<_> = COMMANDS
        .map(|command| {
            cluster.client(format!("client {command}"), move |cluster| {
                Ok(cluster.submit(leader, &Command::Int(command)))
            })
        })
        .collect();
    clients.into_iter().map(join).collect()
}

/// Formats `commands` as a comma-separated list, such as "100, 102, 103".
pub(crate) fn format_commands(commands: &[Command]) -> String {
    let texts: Vec<String> = commands.iter().map(ToString::to_string).collect();
    texts.join(", ")
}
