//! Defines the groups, fixed links and roles of the servers in a cluster.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use labrt::trace;
use protocol::trace::{Lane, TraceEvent};

use super::ServerId;
use crate::bookkeeping::Lock;

/// Gives names to the servers of a cluster. Tests, logs, timelines and scenarios use these names.
///
/// A *group* is a fixed range of servers, such as one replica set. A *role*, such as `backup`,
/// moves between servers when the test [assigns](Self::assign) it. All clones of a topology share
/// the role assignments, so a checker can keep them up to date.
///
/// All groups are on one network, and server IDs are unique across groups. Each server and client
/// has all servers as its `peers`. Use the contract's `Init` to specify which peers belong to its
/// group.
///
/// ```
/// # use labkit::doctest::Store;
/// use labkit::cluster::{Cluster, Objects, Topology};
///
/// # labkit::doctest::run(|ctx| {
/// let topology = Topology::new().group("controller", 1).group("replica", 3).clients(2);
/// let topology = topology.role("primary");
/// let objects = Objects::<Store>::new(|_| (), |_, _| Ok(()));
/// let cluster = Cluster::with_topology(ctx, &topology, || objects)?;
/// assert_eq!((topology.members("replica"), cluster.clients()), (1..4, 4..6));
///
/// topology.assign("primary", [2]);
/// topology.servers("primary").into_iter().for_each(|server| cluster.crash(server));
/// assert_eq!(cluster.running(), [0, 1, 3]);
/// # Ok(()) });
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Topology {
    groups: Vec<(String, Range<ServerId>)>,
    pub(super) clients: usize,
    roles: Vec<(String, Arc<Lock<Vec<ServerId>>>)>,
    /// The pairs of servers that have a link, or `None` if all servers are linked to each other.
    links: Option<BTreeSet<(ServerId, ServerId)>>,
}

impl Topology {
    /// Returns a topology without servers and clients.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a group called `name` with `servers` servers. The servers get the next free IDs.
    ///
    /// # Panics
    /// If a group or a role already has that name.
    #[track_caller]
    pub fn group(mut self, name: &str, servers: usize) -> Self {
        self.groups.push((self.validate_new_name(name), self.size()..self.size() + servers));
        self
    }

    /// Sets the number of clients. Client IDs follow the server IDs.
    pub fn clients(self, clients: usize) -> Self {
        Self { clients, ..self }
    }

    /// Restricts the servers to the given bidirectional links. Faults may cut a link, but healing
    /// and restarts never add other links. Clients can still reach every server.
    ///
    /// ```
    /// # use labkit::cluster::Topology;
    /// let ring = Topology::new().group("", 5).links((0..5).map(|id| (id, (id + 1) % 5)));
    /// assert!(ring.has_link(0, 4) && !ring.has_link(0, 2));
    /// ```
    ///
    /// # Panics
    /// If an ID does not belong to a server. Add the groups first.
    #[track_caller]
    pub fn links(self, pairs: impl IntoIterator<Item = (ServerId, ServerId)>) -> Self {
        let links: BTreeSet<_> = pairs.into_iter().collect();
        if let Some((first, second)) = links.iter().find(|(a, b)| *a.max(b) >= self.size()) {
            let size = self.size();
            panic!(
                "cannot link server {first} and server {second}, because the topology has only \
                 {size} servers. Call `group` before `links`"
            );
        }
        Self { links: Some(links), ..self }
    }

    /// Returns whether the topology has a [link](Self::links) between `first` and `second`, even if
    /// a fault has cut that link. A server always has a link to itself, and a client has a link to
    /// every server.
    pub fn has_link(&self, first: ServerId, second: ServerId) -> bool {
        let Some(links) = &self.links else { return true };
        first == second
            || first.max(second) >= self.size()
            || links.contains(&(first, second))
            || links.contains(&(second, first))
    }

    /// Adds a role called `name`, which is not yet assigned to any server. Add roles before you
    /// clone the topology.
    ///
    /// # Panics
    /// If a group or a role already has that name.
    #[track_caller]
    pub fn role(mut self, name: &str) -> Self {
        self.roles.push((self.validate_new_name(name), Arc::default()));
        self
    }

    /// Returns the number of servers in all groups.
    pub fn size(&self) -> usize {
        self.groups.last().map_or(0, |(_, servers)| servers.end)
    }

    /// Returns the servers of `group`.
    ///
    /// # Panics
    /// If there is no such group.
    #[track_caller]
    pub fn members(&self, group: &str) -> Range<ServerId> {
        let Some((_, servers)) = self.groups.iter().find(|(name, _)| name == group) else {
            panic!(
                "the cluster has no group or role named `{group}`. Add the group or role to the \
                 cluster's `Topology`"
            );
        };
        servers.clone()
    }

    /// Returns the name of the group that contains `server`, or `None` for a client.
    pub fn group_of(&self, server: ServerId) -> Option<&str> {
        let (name, _) = self.groups.iter().find(|(_, servers)| servers.contains(&server))?;
        Some(name)
    }

    /// Returns the servers that currently have the role `name`, or the members of the group `name`.
    /// The result includes crashed servers.
    ///
    /// # Panics
    /// If there is no such role or group.
    #[track_caller]
    pub fn servers(&self, name: &str) -> Vec<ServerId> {
        match self.role_holders(name) {
            Some(holders) => holders.lock().clone(),
            None => self.members(name).collect(),
        }
    }

    /// Assigns `role` to `servers`, and removes it from all other servers. This method never
    /// blocks, so a checker may call it. Invalid server IDs are ignored, because they may come from
    /// a faulty solution.
    ///
    /// # Panics
    /// If there is no such role.
    #[track_caller]
    pub fn assign(&self, role: &str, servers: impl IntoIterator<Item = ServerId>) {
        let Some(holders) = self.role_holders(role) else {
            panic!("the cluster has no role named `{role}`. Add the role with `Topology::role`");
        };
        let assigned: Vec<ServerId> = servers.into_iter().collect();
        let current = (0..self.size()).filter(|server| assigned.contains(server)).collect();
        let previous = std::mem::replace(&mut *holders.lock(), current);
        for server in (0..self.size()).filter(|id| previous.contains(id) != assigned.contains(id)) {
            let roles = self.roles.iter().filter(|(_, holders)| holders.lock().contains(&server));
            let roles = roles.map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
            trace::remark(TraceEvent::Roles, server as u32, 0, format_args!("{roles}"));
        }
    }

    /// Returns the label for the row of `server` in the timeline, as text for the trace. Returns
    /// `None` if `server` is not in a named group.
    pub(super) fn lane_label(&self, server: ServerId) -> Option<String> {
        let group = self.groups.iter().position(|(_, servers)| servers.contains(&server))?;
        let name = match &self.groups[group] {
            (name, _) if name.is_empty() => return None,
            (name, servers) if servers.len() == 1 => name.clone(),
            (name, servers) => format!("{name} #{}", server - servers.start),
        };
        Some(Lane { group, name: &name }.to_string())
    }

    fn role_holders(&self, role: &str) -> Option<&Lock<Vec<ServerId>>> {
        self.roles.iter().find(|(name, _)| name == role).map(|(_, holders)| &**holders)
    }

    #[track_caller]
    fn validate_new_name(&self, name: &str) -> String {
        let is_used =
            self.role_holders(name).is_some() || self.groups.iter().any(|group| group.0 == name);
        assert!(
            !is_used,
            "the topology already has a group or role named `{name}`. Choose a different name"
        );
        name.to_owned()
    }
}
