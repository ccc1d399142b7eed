//! Converts the filter options of `grader replay --log` to a selection of events, and rejects
//! filters that name nothing in the run.

use std::collections::BTreeSet;

use reports::trace::{Selection, Trace};

use crate::cli::LogArgs;
use crate::exit::{Result, Stop};

/// Tolerance in nanoseconds for `--from` and `--to`. The log rounds times to microseconds, so a
/// time that the user copies from it can be off by this amount.
const ROUNDING_NS: u64 = 500;

/// Converts the log options in `args` to a filter for the events of `trace`. Fails if an option
/// names a server, client or group that the run does not have.
pub(super) fn build_log_selection(args: &LogArgs, trace: &Trace) -> Result<Selection> {
    let LogArgs { servers, key, client, group, level, targets, from, to, only, all, .. } = args;
    servers.iter().try_for_each(|server| check_server(*server, trace))?;
    client.iter().try_for_each(|client| check_client(*client, trace))?;
    let selection = Selection {
        servers: (!servers.is_empty()).then(|| servers.iter().copied().collect()),
        key: key.clone(),
        client: *client,
        group: group.as_deref().map(|name| find_group(name, trace)).transpose()?,
        level: level.unwrap_or_default(),
        targets: targets.clone(),
        from_ns: from.unwrap_or(0).saturating_sub(ROUNDING_NS),
        to_ns: to.map(|to| to.saturating_add(ROUNDING_NS)),
        topics: (!only.is_empty()).then(|| only.iter().copied().collect()),
        all: *all,
    };
    if !trace.has_match(&selection) {
        crate::terminal::warn(
            "no event of this run matches the given `--key`, `--client` or `--group`. Use `--log` \
             without these options to see what the run contains",
        );
    }
    Ok(selection)
}

fn check_server(server: usize, trace: &Trace) -> Result<()> {
    let reason = match trace.servers {
        count if server < count => return Ok(()),
        0 => "this test has no cluster of servers. Remove `--server`".to_owned(),
        count => format!("this test has only the servers 0 to {}", count - 1),
    };
    Err(Stop::usage(format!("cannot use `--server {server}`, because {reason}")))
}

fn check_client(client: usize, trace: &Trace) -> Result<()> {
    let nodes = trace.servers..trace.servers + trace.clients;
    // Some clients are plain threads of the test, and not nodes of the simulated network. Their IDs
    // appear only in the recorded operations.
    let threads = trace.operations.iter().filter(|_| trace.actors.is_empty());
    let clients: BTreeSet<usize> = nodes.chain(threads.map(|operation| operation.client)).collect();
    let reason = match (clients.first(), clients.last()) {
        _ if clients.contains(&client) => return Ok(()),
        (Some(first), Some(last)) if first == last => {
            format!("the only client of this run has the number {first}")
        }
        (Some(first), Some(last)) => {
            format!("the clients of this run have the numbers {first} to {last}")
        }
        _ => "this test has no clients. To follow a thread or a process, pass its name to `--key`"
            .to_owned(),
    };
    Err(Stop::usage(format!("cannot use `--client {client}`, because {reason}")))
}

/// Returns the servers of the groups whose name is `name`, or contains the word `name`.
fn find_group(name: &str, trace: &Trace) -> Result<BTreeSet<usize>> {
    let groups = trace.named_groups();
    let is_match =
        |group: &str| group.split(' ').chain([group]).any(|word| word.eq_ignore_ascii_case(name));
    let matching = groups.iter().filter(|(group, _)| is_match(group));
    let servers: BTreeSet<usize> = matching.flat_map(|(_, servers)| servers).copied().collect();
    if !servers.is_empty() {
        return Ok(servers);
    }
    let names: Vec<String> = groups.iter().map(|(group, _)| format!("`{group}`")).collect();
    let reason = if names.is_empty() {
        "this test does not divide its servers into groups. Use `--server` instead".to_owned()
    } else {
        format!("this run has only these groups: {}", names.join(", "))
    };
    Err(Stop::usage(format!("cannot use `--group {name}`, because {reason}")))
}
