//! Computes the time spans of a run's roles, crashes, disconnections, partitions and network modes.

use std::collections::{BTreeMap, BTreeSet};

use super::{Absence, AbsenceCause, NetworkSpan, RoleName, RoleSpan, to_micros};
use crate::plain_text::sanitize_line;
use crate::trace::Trace;
use crate::trace::cluster::Cluster;
use crate::trace::model::{EventKind, NetworkMode, Role, TestAction};
use crate::trace::words::format_servers;

/// All time spans of a run: server roles, server downtime and network faults.
#[derive(Default)]
pub(super) struct Spans {
    pub(super) roles: Vec<RoleSpan>,
    pub(super) absences: Vec<Absence>,
    pub(super) network: Vec<NetworkSpan>,
}

/// A span that has started but has not ended yet.
struct OpenSpan<T> {
    since_us: u64,
    state: T,
}

/// Tracks the state of each key (such as a server) over time, and records a span for each state.
struct SpanTracker<K, T> {
    open: BTreeMap<K, OpenSpan<T>>,
    closed: Vec<Span<K, T>>,
}

impl<K: Ord + Clone, T: PartialEq> SpanTracker<K, T> {
    fn new() -> Self {
        Self { open: BTreeMap::new(), closed: Vec::new() }
    }

    /// Sets the state of `key` from the time `at_us` on, and closes the previous span if the state
    /// changed. A `state` of `None` opens no new span.
    fn set(&mut self, key: K, at_us: u64, state: Option<T>) {
        let is_same = self.open.get(&key).map(|span| &span.state) == state.as_ref();
        if is_same {
            return;
        }
        if let Some(OpenSpan { since_us, state }) = self.open.remove(&key) {
            self.closed.push((key.clone(), since_us, at_us, state));
        }
        if let Some(state) = state {
            self.open.insert(key, OpenSpan { since_us: at_us, state });
        }
    }

    /// Closes all open spans, and returns the spans between `start_us` and `end_us`, sorted by key
    /// and time. Empty spans are dropped unless they begin at `end_us`, because such a state may
    /// have caused the run's failure.
    fn finish(mut self, start_us: u64, end_us: u64) -> Vec<Span<K, T>> {
        for (key, OpenSpan { since_us, state }) in std::mem::take(&mut self.open) {
            self.closed.push((key, since_us, end_us, state));
        }
        self.closed.retain_mut(|(_, from_us, to_us, _)| {
            *from_us = (*from_us).max(start_us);
            from_us < to_us || *from_us == end_us
        });
        self.closed.sort_by(|a, b| (&a.0, a.1).cmp(&(&b.0, b.1)));
        self.closed
    }
}

impl Spans {
    /// Computes the spans of `trace` between `start_us` and `end_us`.
    pub(super) fn from_trace(trace: &Trace, start_us: u64, end_us: u64) -> Self {
        let mut cluster = Cluster::default();
        let mut roles = SpanTracker::new();
        let mut absences = SpanTracker::new();
        let mut network = SpanTracker::new();
        let mut modes = BTreeSet::new();
        let mut names: BTreeMap<usize, &str> = BTreeMap::new();
        for event in &trace.events {
            let at_us = to_micros(event.at_ns);
            match (&event.what, event.server) {
                (EventKind::Role(role), Some(server)) => {
                    roles.set(
                        server,
                        at_us,
                        Some((role_and_term(*role), names.get(&server).copied())),
                    );
                }
                (EventKind::Answer(answer), Some(server)) => {
                    if let Some(&OpenSpan { state: ((_, known_term), name), .. }) =
                        roles.open.get(&server)
                        && let Some(role) = answer.role_in_later_term(known_term)
                    {
                        roles.set(server, at_us, Some((role_and_term(role), name)));
                    }
                }
                (EventKind::NamedRoles(name), Some(server)) => {
                    names.insert(server, name);
                    let state =
                        roles.open.get(&server).map(|span| (span.state.0, Some(name.as_str())));
                    roles.set(server, at_us, state);
                }
                (EventKind::Action(driven), _) => {
                    cluster.apply_action(driven);
                    match driven {
                        TestAction::Start(server) if *server < trace.servers => {
                            let name = names.get(server).copied();
                            roles.set(*server, at_us, Some(((RoleName::Follower, 0), name)));
                        }
                        TestAction::Crash(server) | TestAction::Stop(server) => {
                            roles.set(*server, at_us, None);
                        }
                        TestAction::Network { mode, on } => update_modes(&mut modes, *mode, *on),
                        _ => {}
                    }
                    if let Some((server, cause)) = absence_after(&cluster, driven) {
                        absences.set(server, at_us, cause);
                    }
                    network.set((), at_us, network_state(&cluster, trace.servers, &modes));
                }
                _ => {}
            }
        }
        Self {
            roles: roles.finish(start_us, end_us).into_iter().map(role_span).collect(),
            absences: absences.finish(start_us, end_us).into_iter().map(absence_span).collect(),
            network: network.finish(start_us, end_us).into_iter().map(network_span).collect(),
        }
    }
}

/// A completed span, as the tuple `(key, from_us, to_us, state)`.
type Span<K, T> = (K, u64, u64, T);

fn role_and_term(role: Role) -> (RoleName, u64) {
    match role {
        Role::Follower { term, .. } => (RoleName::Follower, term),
        Role::Candidate { term } => (RoleName::Candidate, term),
        Role::Leader { term } => (RoleName::Leader, term),
    }
}

/// A server's Raft role with its term, and the server's lab-specific roles, if any.
type RoleState<'a> = ((RoleName, u64), Option<&'a str>);

fn role_span(
    (server, from_us, to_us, ((role, term), name)): Span<usize, RoleState<'_>>,
) -> RoleSpan {
    RoleSpan { server, from_us, to_us, role, term, name: name.map_or_default(sanitize_line) }
}

/// Returns the server that the test action `driven` affects. If the server is unavailable after the
/// action, also returns the reason. Returns `None` if the action does not target a single server.
fn absence_after(cluster: &Cluster, driven: &TestAction) -> Option<(usize, Option<AbsenceCause>)> {
    let (TestAction::Start(server)
    | TestAction::Crash(server)
    | TestAction::Stop(server)
    | TestAction::Connect(server)
    | TestAction::Disconnect(server)) = *driven
    else {
        return None;
    };
    let cause = match driven {
        TestAction::Stop(_) => Some(AbsenceCause::Stopped),
        _ if !cluster.is_running(server) => Some(AbsenceCause::Crashed),
        _ if !cluster.is_connected(server) => Some(AbsenceCause::Disconnected),
        _ => None,
    };
    Some((server, cause))
}

fn absence_span((server, from_us, to_us, why): Span<usize, AbsenceCause>) -> Absence {
    Absence { server, from_us, to_us, why }
}

/// The state of a faulty network: a description, and the groups of servers if there is a partition.
type NetworkState = (String, Option<Vec<Vec<usize>>>);

/// Updates `modes`, the set of network modes that differ from the default, after `mode` is switched
/// on or off.
fn update_modes(modes: &mut BTreeSet<String>, mode: NetworkMode, on: bool) {
    let (mode, is_unusual) =
        if mode == NetworkMode::Reliable { ("unreliable", !on) } else { (mode.name(), on) };
    if is_unusual {
        modes.insert(sanitize_line(mode));
    } else {
        modes.remove(mode);
    }
}

fn network_state(
    cluster: &Cluster,
    servers: usize,
    modes: &BTreeSet<String>,
) -> Option<NetworkState> {
    let mut parts = Vec::new();
    let groups = cluster.partition_groups(servers).filter(|_| cluster.has_cuts());
    match &groups {
        Some(groups) => {
            let groups: Vec<String> = groups.iter().map(|group| format_servers(group)).collect();
            parts.push(format!("partitioned: {}", groups.join(" | ")));
        }
        None if cluster.has_cuts() => parts.push("some network links are cut".to_owned()),
        None => {}
    }
    parts.extend(modes.iter().cloned().chain(cluster.faults().map(|fault| sanitize_line(&fault))));
    (!parts.is_empty()).then(|| (parts.join("; "), groups))
}

fn network_span(((), from_us, to_us, (text, groups)): Span<(), NetworkState>) -> NetworkSpan {
    NetworkSpan { from_us, to_us, text, groups }
}
