//! One run as a picture shows it: servers as lanes, messages as arrows, what happened in between.
//!
//! A [`Timeline`] is made of a run's [`Trace`], kept in a small file, and drawn by the script of
//! the HTML page. `docs/formats.md` sends readers of that file to the comments of these types.
//!
//! | module | what |
//! | --- | --- |
//! | this one | what a timeline holds |
//! | `events` | the events, column by column |
//! | `logs` | the logs of the servers, change by change |
//! | `spans` | roles, crashes, partitions and modes of the network, from when to when |
//! | [`mod@file`] | the file, and what of it goes into a page |

mod events;
pub mod file;
mod logs;
mod spans;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::account::words;
use crate::trace::Trace;
use crate::trace::model::Operation;

pub use events::{Events, Fate, Kind};
pub use logs::Logs;

/// Name of the file's schema, without its version.
pub const SCHEMA_NAME: &str = "lab-timeline";

/// Version of the schema. Within a version fields may be added; none is removed or changes its
/// meaning.
pub const SCHEMA_VERSION: u32 = 1;

/// Most events that a timeline keeps: the last of the run, where there are more.
pub const EVENT_CAP: usize = 150_000;

/// The events and states of one run. Times are virtual microseconds since the world began.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Timeline {
    /// Name and version of the schema: `lab-timeline/1`.
    pub schema: String,
    /// Servers of the cluster, numbered from 0; none where the test has no cluster.
    pub servers: usize,
    /// When it begins: 0, or later where events were left out.
    pub start_us: u64,
    /// When the run ended.
    pub end_us: u64,
    /// Events before `start_us` that were left out, because there were too many.
    pub left_out: usize,
    /// Whether the trace that it was made of breaks off.
    pub is_cut: bool,
    /// Why the run failed, what is most important first; none when it passed or when that is not
    /// known.
    pub failure: Option<Vec<String>>,
    /// When progress stopped; none unless the run failed for lack of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stalled_us: Option<u64>,
    /// The roles of the servers (§5.1), as far as traffic shows them; sorted by server and time.
    pub roles: Vec<RoleSpan>,
    /// When servers were crashed or disconnected; sorted by server and time.
    pub absences: Vec<Absence>,
    /// When the network was not as usual: links cut, messages lost, delayed, reordered; in order of
    /// time.
    pub network: Vec<NetworkSpan>,
    /// The logs of the servers; none when they are too long, or in a file of an earlier release.
    #[serde(default)]
    pub logs: Option<Logs>,
    /// Whether it is of another lab than Raft. Then it has no roles and logs to speak of, and its
    /// events are drawn at equal distances.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_sequence: bool,
    /// The numbers of the clients, whose lanes follow those of the servers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clients: Vec<u64>,
    /// What each server and then each client is called besides its number; none where no lane has
    /// such a name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<String>,
    /// The operations of the clients.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<OperationSpan>,
    /// Whether it shows a history from a file. Then each millisecond stands for a line.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_in_lines: bool,
    /// How likely the failure was in the course of the run; only after `grader replay --why`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub risk: Option<Risk>,
    /// The events, in order.
    pub events: Events,
}

/// How often a run fails if it is continued from a moment on with other seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Risk {
    /// The corners of a curve that never falls. Each has its time, the continuations that failed
    /// at that level of the curve, and all at that level.
    pub points: Vec<[u64; 3]>,
    /// The start and the end of each window in which the share of failures jumps; the main one
    /// first.
    pub windows: Vec<[u64; 2]>,
}

/// An operation of a client, from its call to its return.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationSpan {
    /// The client's number.
    pub client: u64,
    /// When it is called.
    pub from_us: u64,
    /// When it returns; none where its outcome is unknown.
    pub to_us: Option<u64>,
    /// In words: `read x = "a"`.
    pub text: String,
    /// Whether it is one of those that show a violation.
    pub is_blamed: bool,
}

/// A server's role for some time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleSpan {
    /// The server.
    pub server: usize,
    /// When it begins.
    pub from_us: u64,
    /// When it ends.
    pub to_us: u64,
    /// The role.
    pub role: RoleName,
    /// Term of the role; 0 while none is known.
    pub term: u64,
    /// The roles that its lab has given the server, such as `backup`; empty for none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
}

/// A role (§5.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RoleName {
    /// Follows a leader, or waits for one.
    Follower,
    /// Asks for votes.
    Candidate,
    /// Leads.
    Leader,
}

/// A server that is not there for some time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Absence {
    /// The server.
    pub server: usize,
    /// When it goes.
    pub from_us: u64,
    /// When it is back, or the run ends.
    pub to_us: u64,
    /// In which way.
    pub why: AbsenceCause,
}

/// Why a server is not there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AbsenceCause {
    /// It does not run.
    Crashed,
    /// It runs, and nobody reaches it.
    Disconnected,
    /// The test is over.
    Stopped,
}

/// An unusual state of the network that lasts for some time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NetworkSpan {
    /// When it begins.
    pub from_us: u64,
    /// When it ends.
    pub to_us: u64,
    /// In words: `partitioned: 0 2 | 1; unreliable`.
    pub text: String,
    /// The groups into which cut links part the servers; none where they do not part them cleanly,
    /// or where it is something else than cut links.
    pub groups: Option<Vec<Vec<usize>>>,
}

impl Timeline {
    /// The timeline of a run.
    pub fn of(trace: &Trace) -> Self {
        let last_ns = trace.events.last().map_or(0, |event| event.at_ns);
        let end_ns = trace.end.as_ref().map_or(last_ns, |end| end.at_ns.max(last_ns));
        let left_out = trace.events.len().saturating_sub(EVENT_CAP);
        let start_ns = if left_out == 0 { 0 } else { trace.events[left_out].at_ns };
        let (start_us, end_us) = (micros(start_ns), micros(end_ns));
        let failure = trace.end.as_ref().and_then(|end| end.failure.as_ref());
        let spans = spans::Spans::of(trace, start_us, end_us);
        let operation = |it: &Operation| OperationSpan {
            client: it.client as u64,
            from_us: micros(it.from_ns),
            to_us: it.to_ns.map(micros),
            text: words(&it.text),
            is_blamed: it.is_blamed,
        };
        let operations: Vec<_> = trace.operations.iter().map(operation).collect();
        let lanes = 0..trace.servers + trace.clients;
        let names: Vec<_> = lanes.map(|lane| words(trace.name(lane))).collect();
        // A lab's clients may be threads of its test, with any numbers.
        let nodes = (trace.servers as u64..).take(trace.clients);
        let others = operations.iter().map(|it| it.client).filter(|_| trace.clients == 0);
        Self {
            schema: schema_id(),
            clients: nodes.chain(others.collect::<BTreeSet<_>>()).collect(),
            names: if names.iter().all(String::is_empty) { Vec::new() } else { names },
            operations,
            is_in_lines: false,
            risk: None,
            servers: trace.servers,
            start_us,
            end_us,
            left_out,
            is_sequence: trace.has_objects(),
            is_cut: trace.is_cut,
            failure: failure.map(|lines| lines.iter().map(|line| words(line)).collect()),
            stalled_us: trace.stalled_ns.map(micros).filter(|at_us| *at_us >= start_us),
            roles: spans.roles,
            absences: spans.absences,
            network: spans.network,
            logs: Logs::of(trace, left_out, start_us),
            events: Events::of(&trace.events[left_out..], start_us),
        }
    }

    /// The timeline of a history from a file. The times of `operations` are the numbers of lines.
    pub fn of_history(mut operations: Vec<OperationSpan>, failure: Option<&str>) -> Self {
        for it in &mut operations {
            (it.from_us, it.to_us) = (it.from_us * 1000, it.to_us.map(|line| line * 1000));
            it.text = words(&it.text);
        }
        let clients: BTreeSet<u64> = operations.iter().map(|it| it.client).collect();
        let counted = operations.iter().filter(|it| it.is_blamed || failure.is_none());
        Self {
            schema: schema_id(),
            start_us: operations.iter().map(|it| it.from_us).min().unwrap_or(0),
            end_us: counted.map(|it| it.to_us.unwrap_or(it.from_us)).max().unwrap_or(0),
            failure: failure.map(|sentence| vec![words(sentence)]),
            clients: clients.into_iter().collect(),
            operations,
            is_in_lines: true,
            ..Self::default()
        }
    }
}

/// The value of [`Timeline::schema`] that this crate writes.
pub fn schema_id() -> String {
    format!("{SCHEMA_NAME}/{SCHEMA_VERSION}")
}

/// Whole microseconds, rounded as times are in texts.
fn micros(ns: u64) -> u64 {
    (ns + 500) / 1_000
}
