//! States that last: roles, crashes, disconnections, partitions and modes of the network.

use std::collections::{BTreeMap, BTreeSet};

use super::{Absence, AbsenceCause, NetworkSpan, RoleName, RoleSpan, micros};
use crate::account::words;
use crate::trace::Trace;
use crate::trace::cluster::Cluster;
use crate::trace::model::{Driven, EventKind, NetworkMode, Role};
use crate::trace::words::list;

/// All of them.
#[derive(Default)]
pub(super) struct Spans {
    pub(super) roles: Vec<RoleSpan>,
    pub(super) absences: Vec<Absence>,
    pub(super) network: Vec<NetworkSpan>,
}

/// A state that lasts until further notice.
struct OpenSpan<T> {
    since_us: u64,
    state: T,
}

/// States by what they are about.
struct States<K, T> {
    open: BTreeMap<K, OpenSpan<T>>,
    closed: Vec<Span<K, T>>,
}

impl<K: Ord + Clone, T: PartialEq> States<K, T> {
    fn new() -> Self {
        Self { open: BTreeMap::new(), closed: Vec::new() }
    }

    /// The state of `key` is now this one, or none.
    fn set(&mut self, key: K, at_us: u64, state: Option<T>) {
        let is_same = self.open.get(&key).map(|lasting| &lasting.state) == state.as_ref();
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

    /// The states that lasted for some time between `start_us` and `end_us`, and those that began
    /// at the very end, since a run may fail because of them; sorted by key and time.
    fn end(mut self, start_us: u64, end_us: u64) -> Vec<Span<K, T>> {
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
    /// Those of a run between two moments.
    pub(super) fn of(trace: &Trace, start_us: u64, end_us: u64) -> Self {
        let mut cluster = Cluster::default();
        let mut roles = States::new();
        let mut absences = States::new();
        let mut network = States::new();
        let mut modes = BTreeSet::new();
        let mut names: BTreeMap<usize, &str> = BTreeMap::new();
        for event in &trace.events {
            let at_us = micros(event.at_ns);
            match (&event.what, event.server) {
                (EventKind::Role(role), Some(server)) => {
                    roles.set(server, at_us, Some((named(*role), names.get(&server).copied())));
                }
                (EventKind::Answer(answer), Some(server)) => {
                    if let Some(&OpenSpan { state: ((_, known), name), .. }) =
                        roles.open.get(&server)
                        && let Some(role) = answer.later_role(known)
                    {
                        roles.set(server, at_us, Some((named(role), name)));
                    }
                }
                (EventKind::NamedRoles(name), Some(server)) => {
                    names.insert(server, name);
                    let state = roles.open.get(&server).map(|it| (it.state.0, Some(name.as_str())));
                    roles.set(server, at_us, state);
                }
                (EventKind::Driven(driven), _) => {
                    cluster.drive(driven);
                    match driven {
                        Driven::Start(server) if *server < trace.servers => {
                            let name = names.get(server).copied();
                            roles.set(*server, at_us, Some(((RoleName::Follower, 0), name)));
                        }
                        Driven::Crash(server) | Driven::Stop(server) => {
                            roles.set(*server, at_us, None);
                        }
                        Driven::Network { mode, on } => switch(&mut modes, *mode, *on),
                        _ => {}
                    }
                    if let Some((server, why)) = absence(&cluster, driven) {
                        absences.set(server, at_us, why);
                    }
                    network.set((), at_us, state(&cluster, trace.servers, &modes));
                }
                _ => {}
            }
        }
        Self {
            roles: roles.end(start_us, end_us).into_iter().map(role_span).collect(),
            absences: absences.end(start_us, end_us).into_iter().map(absence_span).collect(),
            network: network.end(start_us, end_us).into_iter().map(network_span).collect(),
        }
    }
}

/// A state with what it is about, from when to when.
type Span<K, T> = (K, u64, u64, T);

fn named(role: Role) -> (RoleName, u64) {
    match role {
        Role::Follower { term, .. } => (RoleName::Follower, term),
        Role::Candidate { term } => (RoleName::Candidate, term),
        Role::Leader { term } => (RoleName::Leader, term),
    }
}

/// A role of Raft's with its term, and the roles of the lab's own.
type Roles<'a> = ((RoleName, u64), Option<&'a str>);

fn role_span((server, from_us, to_us, ((role, term), name)): Span<usize, Roles<'_>>) -> RoleSpan {
    RoleSpan { server, from_us, to_us, role, term, name: name.map(words).unwrap_or_default() }
}

/// The server that the test has acted on, if it was one, and why it is away now, if it is.
fn absence(cluster: &Cluster, driven: &Driven) -> Option<(usize, Option<AbsenceCause>)> {
    let (Driven::Start(server)
    | Driven::Crash(server)
    | Driven::Stop(server)
    | Driven::Connect(server)
    | Driven::Disconnect(server)) = *driven
    else {
        return None;
    };
    let why = match driven {
        Driven::Stop(_) => Some(AbsenceCause::Stopped),
        _ if !cluster.runs(server) => Some(AbsenceCause::Crashed),
        _ if !cluster.is_connected(server) => Some(AbsenceCause::Disconnected),
        _ => None,
    };
    Some((server, why))
}

fn absence_span((server, from_us, to_us, why): Span<usize, AbsenceCause>) -> Absence {
    Absence { server, from_us, to_us, why }
}

/// An unusual state of the network: in words, and the groups into which cut links part the servers.
type Network = (String, Option<Vec<Vec<usize>>>);

/// Keeps account of the modes that are not as usual.
fn switch(modes: &mut BTreeSet<String>, mode: NetworkMode, on: bool) {
    let (mode, is_unusual) =
        if mode == NetworkMode::Reliable { ("unreliable", !on) } else { (mode.name(), on) };
    if is_unusual {
        modes.insert(words(mode));
    } else {
        modes.remove(mode);
    }
}

fn state(cluster: &Cluster, servers: usize, modes: &BTreeSet<String>) -> Option<Network> {
    let mut parts = Vec::new();
    let groups = cluster.groups(servers).filter(|_| cluster.has_cuts());
    match &groups {
        Some(groups) => {
            let groups: Vec<String> = groups.iter().map(|group| list(group)).collect();
            parts.push(format!("partitioned: {}", groups.join(" | ")));
        }
        None if cluster.has_cuts() => parts.push("some links are cut".to_owned()),
        None => {}
    }
    parts.extend(modes.iter().cloned().chain(cluster.faults().map(|fault| words(&fault))));
    (!parts.is_empty()).then(|| (parts.join("; "), groups))
}

fn network_span(((), from_us, to_us, (text, groups)): Span<(), Network>) -> NetworkSpan {
    NetworkSpan { from_us, to_us, text, groups }
}
