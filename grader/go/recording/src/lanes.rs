//! Assigns a lane (a numbered row in the trace) and a name to each server and client.
//!
//! All incarnations of a server share one lane. The servers of a group get consecutive lanes, and
//! clients come last. Servers are numbered by their `me` parameter and grouped by their `gid`
//! parameter.

use std::collections::{HashMap, HashSet};

use crate::event_log::{EventKind, EventLog};
use crate::groups::Groups;
use crate::participants::{NodeId, Participants};

/// Maximum number of server lanes in a trace. Additional servers are left out.
const MAX_SERVER_LANES: usize = 200;
/// Maximum number of client lanes in a trace. Additional clients share the last lane.
const MAX_CLIENT_LANES: usize = 50;

#[derive(Debug, Default)]
pub(crate) struct Lanes {
    /// The group number and the display name of each trace lane.
    pub(crate) names: Vec<(usize, String)>,
    /// Number of trace lanes that belong to servers. These lanes come before the client lanes.
    pub(crate) server_count: usize,
    /// The trace lane of each node. The key `None` is used for the test itself, if it makes RPC
    /// calls.
    lane_by_node: HashMap<Option<NodeId>, usize>,
    /// The first trace lane of each Raft cluster.
    first_lane_by_group: Vec<usize>,
}

impl Lanes {
    pub(crate) fn new(event_log: &EventLog, participants: &Participants, groups: &Groups) -> Self {
        let mut lanes = Self::default();
        let mut first_lanes = HashMap::new();
        for group in &groups.clusters {
            let (first, number) = (lanes.names.len(), first_lanes.len());
            let first_lane = *first_lanes.entry((&group.name, group.size())).or_insert(first);
            if first_lane == first && first < MAX_SERVER_LANES {
                let name = |server| (number, format!("{} #{server}", group.name));
                lanes.names.extend((0..group.size()).map(name));
            }
            lanes.first_lane_by_group.push(first_lane);
        }
        lanes.server_count = lanes.names.len();
        for raft in groups.rafts.values() {
            let lane = lanes.raft_lane(raft.group, raft.incarnation.server);
            lanes.lane_by_node.extend(lane.map(|lane| (Some(raft.node), lane)));
        }
        lanes.add_servers(event_log, participants, first_lanes.len());
        // If there is only one group, clear the lane names, so that the trace shows just the server
        // numbers.
        if lanes.server_count > 1 && lanes.names.iter().all(|(group, _)| *group == 0) {
            lanes.names.iter_mut().for_each(|(_, name)| name.clear());
        }
        for call in &event_log.calls {
            if !lanes.lane_by_node.contains_key(&call.node) {
                if lanes.names.len() < lanes.server_count + MAX_CLIENT_LANES {
                    let name =
                        call.node.map_or("the test", |node| &participants.nodes[node].service);
                    lanes.names.push((0, name.to_owned()));
                }
                lanes.lane_by_node.insert(call.node, lanes.names.len() - 1);
            }
        }
        lanes
    }

    /// Adds lanes for the servers that are not Raft servers. Their group numbers start at
    /// `group_count`.
    ///
    /// An object can look like a server without being one. If its handlers are never called, the
    /// object gets a lane only if its constructor received a server number.
    fn add_servers(
        &mut self,
        event_log: &EventLog,
        participants: &Participants,
        group_count: usize,
    ) {
        let mut is_active: Vec<bool> =
            participants.nodes.iter().map(|node| node.me.is_some()).collect();
        let requests: HashSet<u64> = event_log.calls.iter().map(|call| call.hash).collect();
        for event in &event_log.events {
            if let (EventKind::HandlerStarted(hash), Some(node)) = (&event.kind, event.node) {
                is_active[node] |= requests.contains(hash);
            }
        }
        // Give no lane to a wrapper object that only forwards requests to a Raft server. After the
        // server restarts, the wrapper may still be attributed to the server's old incarnation.
        let senders: HashSet<NodeId> =
            event_log.calls.iter().filter_map(|call| call.node).collect();
        for wrapper in event_log.wrappers.difference(&senders) {
            is_active[*wrapper] = false;
        }
        let mut groups = Vec::<(String, Vec<(Option<&String>, Vec<NodeId>)>)>::new();
        let (mut group_indices, mut server_indices) = (HashMap::new(), HashMap::new());
        for (id, node) in participants.nodes.iter().enumerate() {
            if !node.is_server || !is_active[id] || self.lane_by_node.contains_key(&Some(id)) {
                continue;
            }
            let service = if node.service.is_empty() { "server" } else { &node.service };
            let name = node.group.iter().fold(service.to_owned(), |name, id| name + " " + id);
            let group_index = *group_indices.entry(name).or_insert_with_key(|name| {
                groups.push((name.clone(), Vec::new()));
                groups.len() - 1
            });
            let servers = &mut groups[group_index].1;
            // A server without a number gets its own lane, because it cannot be identified as a
            // restart of an earlier server.
            let identity = node.me.as_ref().ok_or(id);
            let server_index =
                *server_indices.entry((group_index, identity)).or_insert_with(|| {
                    servers.push((node.me.as_ref(), Vec::new()));
                    servers.len() - 1
                });
            servers[server_index].1.push(id);
        }
        for (number, (name, mut servers)) in groups.into_iter().enumerate() {
            servers.sort_by_key(|(me, _)| me.and_then(|me| me.parse::<u64>().ok()));
            let is_only_server = servers.len() == 1;
            for (index, (me, nodes)) in servers.into_iter().enumerate() {
                if self.names.len() < MAX_SERVER_LANES {
                    self.lane_by_node
                        .extend(nodes.into_iter().map(|node| (Some(node), self.names.len())));
                    let me = me.and_then(|me| me.parse().ok()).unwrap_or(index);
                    let name = if is_only_server { name.clone() } else { format!("{name} #{me}") };
                    self.names.push((group_count + number, name));
                }
            }
        }
        self.server_count = self.names.len();
    }

    /// Returns the trace lane of `node`. If `node` is `None`, returns the lane for the test's own
    /// calls.
    pub(crate) fn node_lane(&self, node: Option<NodeId>) -> Option<usize> {
        self.lane_by_node.get(&node).copied()
    }

    pub(crate) fn raft_lane(&self, group: usize, server: usize) -> Option<usize> {
        Some(self.first_lane_by_group[group] + server).filter(|lane| *lane < self.server_count)
    }
}
