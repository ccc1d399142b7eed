//! The groups of a cluster's servers, their fixed links, and the roles that they take.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use labrt::trace;
use protocol::trace::{Lane, TraceEvent};

use super::ServerId;
use crate::bookkeeping::Lock;

/// Names the servers of a cluster, for the test, the log, the timeline and scenarios.
///
/// A *group* is a fixed run of servers, such as one replica set. A *role*, such as `backup`, moves
/// between servers as the test [assigns](Self::assign) it. Clones share their roles, so a checker
/// can keep them up to date.
///
/// All groups are on one network. Servers are numbered across groups, and each server and client
/// has all servers as its `peers`. Tell it in the contract's `Init` which of them are its own.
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
    /// The pairs of servers that have a link; `None` if all have.
    links: Option<BTreeSet<(ServerId, ServerId)>>,
}

impl Topology {
    /// Returns a topology without servers and clients.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds the group `name` with `servers` servers. They get the next free numbers.
    ///
    /// # Panics
    /// If a group or a role has that name already.
    #[track_caller]
    pub fn group(mut self, name: &str, servers: usize) -> Self {
        self.groups.push((self.unused(name), self.size()..self.size() + servers));
        self
    }

    /// Sets the number of clients. They are numbered after all servers.
    pub fn clients(self, clients: usize) -> Self {
        Self { clients, ..self }
    }

    /// Gives the servers only these links, each in both directions. Faults may cut a link, but
    /// neither healing nor a restart adds one. Clients still reach every server.
    ///
    /// ```
    /// # use labkit::cluster::Topology;
    /// let ring = Topology::new().group("", 5).links((0..5).map(|one| (one, (one + 1) % 5)));
    /// assert!(ring.has_link(0, 4) && !ring.has_link(0, 2));
    /// ```
    ///
    /// # Panics
    /// If a number is not that of a server. Add the groups first.
    #[track_caller]
    pub fn links(self, pairs: impl IntoIterator<Item = (ServerId, ServerId)>) -> Self {
        let links: BTreeSet<_> = pairs.into_iter().collect();
        if let Some((one, other)) = links.iter().find(|(a, b)| *a.max(b) >= self.size()) {
            let size = self.size();
            panic!("cannot link {one} and {other} among {size} servers; add the groups first");
        }
        Self { links: Some(links), ..self }
    }

    /// Returns whether `one` and `other` have a [link](Self::links), even if a fault has cut it.
    /// A server has one to itself, and a client to every server.
    pub fn has_link(&self, one: ServerId, other: ServerId) -> bool {
        let Some(links) = &self.links else { return true };
        one == other
            || one.max(other) >= self.size()
            || links.contains(&(one, other))
            || links.contains(&(other, one))
    }

    /// Adds the role `name`, which no server has yet. Add roles before you clone the topology.
    ///
    /// # Panics
    /// If a group or a role has that name already.
    #[track_caller]
    pub fn role(mut self, name: &str) -> Self {
        self.roles.push((self.unused(name), Arc::default()));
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
            panic!("the cluster has no group or role `{group}`; add it to its `Topology`");
        };
        servers.clone()
    }

    /// Returns the name of the group that `server` is in; `None` for a client.
    pub fn group_of(&self, server: ServerId) -> Option<&str> {
        let (name, _) = self.groups.iter().find(|(_, servers)| servers.contains(&server))?;
        Some(name)
    }

    /// Returns the servers that have the role `name` now, or else those of the group `name`.
    /// Crashed servers are among them.
    ///
    /// # Panics
    /// If there is no such role or group.
    #[track_caller]
    pub fn servers(&self, name: &str) -> Vec<ServerId> {
        match self.holders(name) {
            Some(holders) => holders.lock().clone(),
            None => self.members(name).collect(),
        }
    }

    /// Gives `role` to exactly `servers`, and takes it from all others. It never waits, so a
    /// checker may call it. Numbers that are no server's are ignored, since they may come from a
    /// faulty solution.
    ///
    /// # Panics
    /// If there is no such role.
    #[track_caller]
    pub fn assign(&self, role: &str, servers: impl IntoIterator<Item = ServerId>) {
        let Some(holders) = self.holders(role) else {
            panic!("the cluster has no role `{role}`; add it with `Topology::role`");
        };
        let named: Vec<ServerId> = servers.into_iter().collect();
        let now = (0..self.size()).filter(|server| named.contains(server)).collect();
        let before = std::mem::replace(&mut *holders.lock(), now);
        for server in (0..self.size()).filter(|it| before.contains(it) != named.contains(it)) {
            let roles = self.roles.iter().filter(|(_, holders)| holders.lock().contains(&server));
            let roles = roles.map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
            trace::remark(TraceEvent::Roles, server as u32, 0, format_args!("{roles}"));
        }
    }

    /// Returns the text that gives `server` its lane in a trace; `None` if it has no name.
    pub(super) fn lane(&self, server: ServerId) -> Option<String> {
        let group = self.groups.iter().position(|(_, servers)| servers.contains(&server))?;
        let name = match &self.groups[group] {
            (name, _) if name.is_empty() => return None,
            (name, servers) if servers.len() == 1 => name.clone(),
            (name, servers) => format!("{name} #{}", server - servers.start),
        };
        Some(Lane { group, name: &name }.to_string())
    }

    fn holders(&self, role: &str) -> Option<&Lock<Vec<ServerId>>> {
        self.roles.iter().find(|(name, _)| name == role).map(|(_, holders)| &**holders)
    }

    #[track_caller]
    fn unused(&self, name: &str) -> String {
        let is_used = self.holders(name).is_some() || self.groups.iter().any(|it| it.0 == name);
        assert!(!is_used, "the topology has `{name}` already; take another name");
        name.to_owned()
    }
}
