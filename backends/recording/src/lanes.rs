//! The number and the name of each server and client in a trace.
//!
//! All lives of a server share a lane. The servers of a group stand together, and clients last.
//! Servers are numbered by their `me` and grouped by their `gid`.

use std::collections::{HashMap, HashSet};

use crate::groups::Groups;
use crate::participants::{NodeId, Participants};
use crate::story::{Story, What};

/// Further servers are left out, and further clients share the last lane.
const MOST_SERVERS: usize = 200;
const MOST_CLIENTS: usize = 50;

#[derive(Debug, Default)]
pub(crate) struct Lanes {
    /// The group and the name of each lane.
    pub(crate) names: Vec<(usize, String)>,
    /// How many of them are those of servers.
    pub(crate) servers: usize,
    /// The lanes of the nodes, and that of the test if it makes calls itself.
    of_nodes: HashMap<Option<NodeId>, usize>,
    /// The first lane of each group of Rafts.
    of_groups: Vec<usize>,
}

impl Lanes {
    pub(crate) fn new(story: &Story, who: &Participants, groups: &Groups) -> Self {
        let mut lanes = Self::default();
        let mut known = HashMap::new();
        for group in &groups.all {
            let (first, number) = (lanes.names.len(), known.len());
            let begins = *known.entry((&group.name, group.size())).or_insert(first);
            if begins == first && first < MOST_SERVERS {
                let name = |server| (number, format!("{} #{server}", group.name));
                lanes.names.extend((0..group.size()).map(name));
            }
            lanes.of_groups.push(begins);
        }
        lanes.servers = lanes.names.len();
        for raft in groups.rafts.values() {
            let lane = lanes.of_raft(raft.group, raft.life.server);
            lanes.of_nodes.extend(lane.map(|lane| (Some(raft.node), lane)));
        }
        lanes.add_servers(story, who, known.len());
        // The servers of the only group are called by their numbers.
        if lanes.servers > 1 && lanes.names.iter().all(|(group, _)| *group == 0) {
            lanes.names.iter_mut().for_each(|(_, name)| name.clear());
        }
        for call in &story.calls {
            if !lanes.of_nodes.contains_key(&call.node) {
                if lanes.names.len() < lanes.servers + MOST_CLIENTS {
                    let name = call.node.map_or("the test", |node| &who.nodes[node].service);
                    lanes.names.push((0, name.to_owned()));
                }
                lanes.of_nodes.insert(call.node, lanes.names.len() - 1);
            }
        }
        lanes
    }

    /// Adds the servers that are no Rafts, after this many `groups`. One whose handlers nobody
    /// calls may be any object with such a method, unless it was told its number.
    fn add_servers(&mut self, story: &Story, who: &Participants, groups: usize) {
        let mut takes_part: Vec<bool> = who.nodes.iter().map(|node| node.me.is_some()).collect();
        let requests: HashSet<u64> = story.calls.iter().map(|it| it.hash).collect();
        for event in &story.events {
            if let (What::Handles(hash), Some(node)) = (&event.what, event.node) {
                takes_part[node] |= requests.contains(hash);
            }
        }
        // After a restart, a wrapper may still count as a part of the life that it was made for.
        let senders: HashSet<NodeId> = story.calls.iter().filter_map(|call| call.node).collect();
        for wrapper in story.wrappers.difference(&senders) {
            takes_part[*wrapper] = false;
        }
        let mut all = Vec::<(String, Vec<(Option<&String>, Vec<NodeId>)>)>::new();
        for (id, node) in who.nodes.iter().enumerate() {
            if !node.is_server || !takes_part[id] || self.of_nodes.contains_key(&Some(id)) {
                continue;
            }
            let service = if node.service.is_empty() { "server" } else { &node.service };
            let name = node.group.iter().fold(service.to_owned(), |name, id| name + " " + id);
            let group = entry(&mut all, name);
            // Without a number, nothing says that it is another life of an earlier one.
            match node.me.as_ref() {
                None => group.push((None, vec![id])),
                me => entry(group, me).push(id),
            }
        }
        for (number, (name, mut servers)) in all.into_iter().enumerate() {
            servers.sort_by_key(|(me, _)| me.and_then(|me| me.parse::<u64>().ok()));
            let is_alone = servers.len() == 1;
            for (place, (me, nodes)) in servers.into_iter().enumerate() {
                if self.names.len() < MOST_SERVERS {
                    self.of_nodes.extend(nodes.into_iter().map(|it| (Some(it), self.names.len())));
                    let me = me.and_then(|me| me.parse().ok()).unwrap_or(place);
                    let name = if is_alone { name.clone() } else { format!("{name} #{me}") };
                    self.names.push((groups + number, name));
                }
            }
        }
        self.servers = self.names.len();
    }

    /// The lane of `node`, or that of the test's own calls.
    pub(crate) fn of(&self, node: Option<NodeId>) -> Option<usize> {
        self.of_nodes.get(&node).copied()
    }

    pub(crate) fn of_raft(&self, group: usize, server: usize) -> Option<usize> {
        Some(self.of_groups[group] + server).filter(|lane| *lane < self.servers)
    }
}

/// The list of `key` in `all`, which keeps the order in which keys came.
fn entry<K: PartialEq, V>(all: &mut Vec<(K, Vec<V>)>, key: K) -> &mut Vec<V> {
    let place = all.iter().position(|(known, _)| *known == key).unwrap_or_else(|| {
        all.push((key, Vec::new()));
        all.len() - 1
    });
    &mut all[place].1
}
