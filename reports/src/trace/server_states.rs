//! Tracks the role and the connectivity of each server while a log is printed.

use std::collections::BTreeMap;

use super::cluster::Cluster;
use super::model::{EventKind, Role, Server, TestAction, Trace};
use super::words::{self, format_servers};
use crate::terminal::text::{TextStyle, plain};

/// The known state of a server at one point in the trace.
#[derive(Clone, Copy, Debug)]
pub(super) struct ServerState {
    is_running: bool,
    is_connected: bool,
    role: Option<Role>,
}

impl ServerState {
    pub(super) fn lifeline(self) -> (TextStyle, &'static str) {
        match self.role {
            _ if !self.is_running => (TextStyle::Dim, "·"),
            Some(role @ Role::Leader { .. }) => {
                (words::role_style(role), if self.is_connected { "┃" } else { "┇" })
            }
            Some(role @ Role::Candidate { .. }) => (words::role_style(role), "?"),
            _ => (TextStyle::Dim, if self.is_connected { "│" } else { "┊" }),
        }
    }

    /// Returns the style and text of the heading for the server called `name`, for example
    /// `server 0: leader, t3, cut off`.
    pub(super) fn heading(self, name: &str) -> (TextStyle, String) {
        let (style, role) = match self.role {
            _ if !self.is_running => (TextStyle::Dim, ": down".to_owned()),
            None => (TextStyle::Bold, String::new()),
            Some(role) => {
                let (word, term) = (words::role_name(role), role.term());
                (words::role_style(role), format!(": {word}, t{term}"))
            }
        };
        let cut_off = if self.is_running && !self.is_connected { ", cut off" } else { "" };
        (style, format!("{name}{role}{cut_off}"))
    }
}

/// The states of all servers at one point in a trace, after its first `applied_events` events.
pub(super) struct ServerStates<'a> {
    trace: &'a Trace,
    cluster: Cluster,
    /// The last known role of each server since that server last started.
    roles: Vec<Option<Role>>,
    /// The lab-specific roles of each server, such as `backup`.
    named_roles: BTreeMap<Server, &'a str>,
    /// Number of trace events that have been applied to the states.
    pub(super) applied_events: usize,
}

impl<'a> ServerStates<'a> {
    pub(super) fn new(trace: &'a Trace) -> Self {
        Self {
            trace,
            cluster: Cluster::default(),
            roles: vec![None; trace.servers],
            named_roles: BTreeMap::new(),
            applied_events: 0,
        }
    }

    /// Returns the label of a server's column, such as `server 1` or `server 1 (backup)`. The
    /// parentheses contain the server's lab-specific role, or its display name if it has no such
    /// role.
    pub(super) fn server_label(&self, server: Server) -> String {
        let roles = self.named_roles.get(&server).copied().filter(|roles| !roles.is_empty());
        match roles.unwrap_or(self.trace.name(server)) {
            "" => format!("server {server}"),
            name => format!("server {server} ({})", plain(name)),
        }
    }

    /// Updates the tracked server states to reflect the first `event_count` events of the trace.
    pub(super) fn advance_to(&mut self, event_count: usize) {
        let new_events = self.applied_events.min(event_count)..event_count;
        for event in &self.trace.events[new_events] {
            let (server, role) = match (&event.what, event.server) {
                (EventKind::Action(driven), _) => {
                    self.cluster.apply_action(driven);
                    let TestAction::Start(server) = driven else { continue };
                    (*server, None)
                }
                (EventKind::Role(role), Some(server)) => (server, Some(*role)),
                (EventKind::Answer(answer), Some(server)) => {
                    let known_term = self.server_state(server).role.map_or(0, Role::term);
                    let Some(role) = answer.role_in_later_term(known_term) else { continue };
                    (server, Some(role))
                }
                (EventKind::NamedRoles(roles), Some(server)) => {
                    self.named_roles.insert(server, roles);
                    continue;
                }
                _ => continue,
            };
            if let Some(slot) = self.roles.get_mut(server) {
                *slot = role;
            }
        }
        self.applied_events = self.applied_events.max(event_count);
    }

    pub(super) fn server_state(&self, server: Server) -> ServerState {
        ServerState {
            is_running: self.cluster.is_running(server),
            is_connected: self.cluster.is_connected(server),
            role: self.roles.get(server).copied().flatten(),
        }
    }

    /// Describes the state of the cluster, for example ` (connected: 0 2; cut off: 1; down: 3 4)`.
    /// Returns an empty string if no server is running.
    pub(super) fn describe_cluster(&self) -> String {
        let count = self.roles.len();
        let select = |predicate: fn(ServerState) -> bool| -> Vec<Server> {
            (0..count).filter(|server| predicate(self.server_state(*server))).collect()
        };
        let groups = [
            ("connected", select(|state| state.is_running && state.is_connected)),
            ("cut off", select(|state| state.is_running && !state.is_connected)),
            ("down", select(|state| !state.is_running)),
        ];
        if groups[2].1.len() == count {
            return String::new();
        }
        let mut texts: Vec<String> = groups
            .iter()
            .filter(|(_, servers)| !servers.is_empty())
            .map(|(label, servers)| match servers.len() {
                len if len == count => format!("all {label}"),
                _ => format!("{label}: {}", format_servers(servers)),
            })
            .collect();
        if self.cluster.has_cuts() {
            texts.push(match self.cluster.partition_groups(count) {
                Some(groups) => {
                    let groups: Vec<String> =
                        groups.iter().map(|group| format_servers(group)).collect();
                    format!("partitioned: {}", groups.join(" | "))
                }
                None => "some network links are cut".to_owned(),
            });
        }
        format!(" ({})", texts.join("; "))
    }
}
