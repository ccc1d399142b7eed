//! The data for drawing one run as a timeline, with a lane for each server and an arrow for each
//! message.
//!
//! A [`Timeline`] is built from a run's [`Trace`], stored in a small file, and drawn by the script
//! of the HTML page. `docs/formats.md` refers to the comments on these types as the documentation
//! of the file format.
//!
//! | module | contents |
//! | --- | --- |
//! | this module | the `Timeline` type and its parts |
//! | `actor_lanes` | the lanes of a test without a cluster |
//! | `events` | the events, stored in columns |
//! | `logs` | the changes to the servers' Raft logs |
//! | `spans` | the time spans of roles, crashes, partitions and network modes |
//! | [`mod@file`] | the timeline file, and its encoding for an HTML page |

mod actor_lanes;
mod events;
pub mod file;
mod logs;
mod spans;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::plain_text::sanitize_line;
use crate::trace::Trace;
use crate::trace::model::Operation;

pub use events::{Events, Fate, Kind};
pub use logs::Logs;

/// Name of the timeline file's schema, without the version.
pub(crate) const SCHEMA_NAME: &str = "lab-timeline";

/// Version of the timeline file's schema. Within a version, fields may be added, but no field is
/// removed or changes its meaning.
pub(crate) const SCHEMA_VERSION: u32 = 1;

/// Maximum number of events in a timeline. If a run has more events, the earliest events are
/// dropped.
pub const EVENT_CAP: usize = 150_000;

/// The events and states of one run. All times are in microseconds of simulated time since the run
/// started.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is a field of the file format")]
pub struct Timeline {
    /// Name and version of the schema, for example `lab-timeline/1`.
    pub schema: String,
    /// Number of servers in the cluster, or 0 if the test has no cluster. Servers are numbered from
    /// 0.
    pub servers: usize,
    /// Start time of the timeline, in microseconds. For a run, this is 0 unless early events were
    /// dropped.
    pub start_us: u64,
    /// The time at which the run ended, in microseconds.
    pub end_us: u64,
    /// Number of events before `start_us` that were dropped, because the run had too many events.
    pub left_out: usize,
    /// Whether the timeline was built from a truncated trace.
    pub is_cut: bool,
    /// Lines that explain why the run failed, most important first. `None` if the run passed or its
    /// result is unknown.
    pub failure: Option<Vec<String>>,
    /// The time at which the run stopped making progress, in microseconds. `None` unless the run
    /// failed for lack of progress.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stalled_us: Option<u64>,
    /// The Raft roles of the servers (§5.1), as inferred from their messages. Sorted by server and
    /// time.
    pub roles: Vec<RoleSpan>,
    /// The periods in which servers were crashed, disconnected or stopped, sorted by server and
    /// time.
    pub absences: Vec<Absence>,
    /// The periods with network faults, such as cut links and lost, delayed or reordered messages.
    /// Sorted by time.
    pub network: Vec<NetworkSpan>,
    /// The changes to the servers' Raft logs. `None` if the logs are too long or cannot be
    /// inferred, or if an earlier release wrote the file.
    #[serde(default)]
    pub logs: Option<Logs>,
    /// Whether the events are drawn evenly spaced, and without Raft roles or logs. This applies to
    /// a cluster without Raft, and to a test without a cluster whose calls take almost no time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_sequence: bool,
    /// Whether the test has threads or processes instead of a cluster of servers. `clients` then
    /// lists the lanes in which those threads or processes are drawn.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_actors: bool,
    /// The IDs of the clients. The clients' lanes are drawn after the servers' lanes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clients: Vec<u64>,
    /// The display name of each server, followed by the display name of each client. Empty if no
    /// lane has a name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<String>,
    /// The operations that the clients performed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<OperationSpan>,
    /// Whether the timeline shows a history of client operations that was read from a file. In that
    /// case, one millisecond represents one line of the file.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_in_lines: bool,
    /// How the probability of the failure changed during the run. Only `grader replay --why` sets
    /// this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub risk: Option<Risk>,
    /// The events of the run, in chronological order.
    pub events: Events,
}

/// How the probability of a failure changes during a run. To measure the probability at a given
/// time, the grader continues the run from that time with different seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Risk {
    /// The corner points of a non-decreasing curve of the failure probability. Each point is
    /// `[time_us, failed, total]`. The probability at that point is `failed / total`: `total` runs
    /// were continued with different seeds, and `failed` of them failed.
    pub points: Vec<[u64; 3]>,
    /// The `[start, end]` times of each window in which the failure probability jumps, in
    /// microseconds. The most important window comes first.
    pub windows: Vec<[u64; 2]>,
}

/// A client operation, with the times of its call and its return.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationSpan {
    /// ID of the client that performed the operation.
    pub client: u64,
    /// The time at which the operation was called, in microseconds.
    pub from_us: u64,
    /// The time at which the operation returned, in microseconds. `None` if its outcome is unknown.
    pub to_us: Option<u64>,
    /// A description of the operation, for example `read x = "a"`.
    pub text: String,
    /// Whether the operation is part of the evidence for a violation.
    pub is_blamed: bool,
}

/// A period during which a server's role and term do not change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleSpan {
    /// ID of the server that has the role.
    pub server: usize,
    /// The time at which this period began, in microseconds.
    pub from_us: u64,
    /// The time at which this period ended, in microseconds.
    pub to_us: u64,
    /// The server's Raft role during this period.
    pub role: RoleName,
    /// The server's term during this period, or 0 if the term is not known yet.
    pub term: u64,
    /// The lab-specific roles of the server, such as `backup`. Empty if the server has no such
    /// role.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
}

/// The role of a Raft server (§5.1 of the Raft paper).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RoleName {
    /// The server follows a leader, or waits to hear from a leader.
    Follower,
    /// The server requests votes to become the leader.
    Candidate,
    /// The server is the leader of its term.
    Leader,
}

/// A period during which a server is crashed, disconnected or stopped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Absence {
    /// ID of the unavailable server.
    pub server: usize,
    /// The time at which this period began, in microseconds.
    pub from_us: u64,
    /// The time at which this period ended, in microseconds. The server became available again, the
    /// reason (`why`) changed, or the run ended.
    pub to_us: u64,
    /// The reason why the server is unavailable.
    pub why: AbsenceCause,
}

/// The reason why a server is unavailable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AbsenceCause {
    /// The server has crashed and is not running.
    Crashed,
    /// The server is running, but is disconnected from the network.
    Disconnected,
    /// The server was stopped because the test is over.
    Stopped,
}

/// A period during which the network has faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NetworkSpan {
    /// The time at which this network state began, in microseconds.
    pub from_us: u64,
    /// The time at which this network state ended, in microseconds.
    pub to_us: u64,
    /// A description of the network's faults, for example `partitioned: 0 2 | 1; unreliable`.
    pub text: String,
    /// The groups of servers in a network partition. `None` if no links are cut, or if the cut
    /// links do not split the servers into separate, fully connected groups.
    pub groups: Option<Vec<Vec<usize>>>,
}

impl Timeline {
    /// Builds the timeline of a run from its trace.
    pub fn from_trace(trace: &Trace) -> Self {
        let shared_lanes = actor_lanes::share_lanes(trace);
        let trace = shared_lanes.as_ref().unwrap_or(trace);
        let has_actors = !trace.actors.is_empty();
        let last_ns = trace.events.last().map_or(0, |event| event.at_ns);
        let end_ns = trace.end.as_ref().map_or(last_ns, |end| end.at_ns.max(last_ns));
        let left_out = trace.events.len().saturating_sub(EVENT_CAP);
        let start_ns = if left_out == 0 { 0 } else { trace.events[left_out].at_ns };
        let (start_us, end_us) = (to_micros(start_ns), to_micros(end_ns));
        let failure = trace.end.as_ref().and_then(|end| end.failure.as_ref());
        let spans = spans::Spans::from_trace(trace, start_us, end_us);
        let to_span = |op: &Operation| OperationSpan {
            client: op.client as u64,
            from_us: to_micros(op.from_ns),
            to_us: op.to_ns.map(to_micros),
            text: sanitize_line(&op.text),
            is_blamed: op.is_blamed,
        };
        let operations: Vec<_> = trace.operations.iter().map(to_span).collect();
        let lanes = (0..trace.servers + trace.clients).map(|lane| trace.name(lane));
        let actors = trace.actors.iter().map(String::as_str);
        let names: Vec<_> = lanes.chain(actors).map(sanitize_line).collect();
        // If the trace has no client nodes, take the client IDs from the operations. Such clients
        // are threads of the test, and can have arbitrary IDs.
        let client_count = trace.clients + trace.actors.len();
        let client_nodes = (trace.servers as u64..).take(client_count);
        let thread_clients = operations.iter().map(|op| op.client).filter(|_| client_count == 0);
        Self {
            schema: schema_id(),
            clients: client_nodes.chain(thread_clients.collect::<BTreeSet<_>>()).collect(),
            names: if names.iter().all(String::is_empty) { Vec::new() } else { names },
            operations,
            is_in_lines: false,
            risk: None,
            servers: trace.servers,
            start_us,
            end_us,
            left_out,
            has_actors,
            is_sequence: if has_actors {
                actor_lanes::has_instant_calls(trace, end_ns)
            } else {
                trace.has_objects()
            },
            is_cut: trace.is_cut,
            failure: failure.map(|lines| lines.iter().map(|line| sanitize_line(line)).collect()),
            stalled_us: trace.stalled_ns.map(to_micros).filter(|at_us| *at_us >= start_us),
            roles: spans.roles,
            absences: spans.absences,
            network: spans.network,
            logs: Logs::from_trace(trace, left_out, start_us),
            events: Events::from_trace_events(&trace.events[left_out..], start_us),
        }
    }

    /// Builds the timeline of a history of client operations that was read from a file. The times
    /// in `operations` are line numbers.
    pub fn from_history(mut operations: Vec<OperationSpan>, failure: Option<&str>) -> Self {
        for op in &mut operations {
            (op.from_us, op.to_us) = (op.from_us * 1000, op.to_us.map(|line| line * 1000));
            op.text = sanitize_line(&op.text);
        }
        let clients: BTreeSet<u64> = operations.iter().map(|op| op.client).collect();
        let relevant_ops = operations.iter().filter(|op| op.is_blamed || failure.is_none());
        Self {
            schema: schema_id(),
            start_us: operations.iter().map(|op| op.from_us).min().unwrap_or(0),
            end_us: relevant_ops.map(|op| op.to_us.unwrap_or(op.from_us)).max().unwrap_or(0),
            failure: failure.map(|sentence| vec![sanitize_line(sentence)]),
            clients: clients.into_iter().collect(),
            operations,
            is_in_lines: true,
            ..Self::default()
        }
    }
}

/// Returns the value that this crate writes to [`Timeline::schema`].
pub(crate) fn schema_id() -> String {
    format!("{SCHEMA_NAME}/{SCHEMA_VERSION}")
}

/// Converts nanoseconds to the nearest microsecond, which matches the rounding of times in
/// messages.
fn to_micros(ns: u64) -> u64 {
    (ns + 500) / 1_000
}
