//! Tracks which servers are running and connected, based on the test's actions.

use std::collections::{BTreeMap, BTreeSet};

use super::model::{Server, TestAction};

/// The state of a cluster's servers and network at one point in time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Cluster {
    running: BTreeSet<Server>,
    connected: BTreeSet<Server>,
    /// The directed network links that are cut, as `(from, to)` pairs.
    cut_links: BTreeSet<(Server, Server)>,
    /// Descriptions of the active faults other than cut links, keyed by fault ID.
    faults: BTreeMap<u32, String>,
}

impl Cluster {
    /// Updates the cluster's state for an action of the test.
    pub(crate) fn apply_action(&mut self, action: &TestAction) {
        match action {
            TestAction::Start(server) => {
                self.running.insert(*server);
                self.connected.remove(server);
            }
            TestAction::Crash(server) | TestAction::Stop(server) => {
                self.running.remove(server);
                self.connected.remove(server);
            }
            TestAction::Connect(server) => {
                self.connected.insert(*server);
            }
            TestAction::Disconnect(server) => {
                self.connected.remove(server);
            }
            TestAction::Cut { from, to } => {
                self.cut_links.insert((*from, *to));
            }
            TestAction::Mend => self.cut_links.clear(),
            TestAction::Fault { number, begins: true, text } => {
                self.faults.insert(*number, text.clone());
            }
            TestAction::Fault { number, .. } => {
                self.faults.remove(number);
            }
            TestAction::Network { .. } => {}
        }
    }

    /// Returns the descriptions of the active faults: held requests, pauses, clock drift,
    /// duplicated requests and lost replies.
    pub(crate) fn faults(&self) -> impl Iterator<Item = String> {
        self.faults.values().cloned()
    }

    /// Returns `true` if `server` is running.
    pub(crate) fn is_running(&self, server: Server) -> bool {
        self.running.contains(&server)
    }

    /// Returns `true` if `server` is connected to the network. Starting, crashing or stopping a
    /// server also disconnects it.
    pub(crate) fn is_connected(&self, server: Server) -> bool {
        self.connected.contains(&server)
    }

    /// Returns `true` if a request from the server `from` can reach the server `to`.
    pub(crate) fn can_reach(&self, from: Server, to: Server) -> bool {
        self.is_connected(from) && self.is_connected(to) && !self.cut_links.contains(&(from, to))
    }

    /// Returns `true` if any network link is cut.
    pub(crate) fn has_cuts(&self) -> bool {
        !self.cut_links.is_empty()
    }

    /// Returns the groups into which the cut links partition the servers `0..servers`. Returns
    /// `None` if the cuts do not form a clean partition.
    pub(crate) fn partition_groups(&self, servers: usize) -> Option<Vec<Vec<Server>>> {
        let is_linked = |a, b| !self.cut_links.contains(&(a, b));
        let mut groups: Vec<Vec<Server>> = Vec::new();
        for server in 0..servers {
            match groups.iter_mut().find(|group| is_linked(group[0], server)) {
                Some(group) => group.push(server),
                None => groups.push(vec![server]),
            }
        }
        let group_of = |server| groups.iter().position(|group| group.contains(&server));
        let is_clean = (0..servers).all(|a| {
            (0..servers).all(|b| a == b || is_linked(a, b) == (group_of(a) == group_of(b)))
        });
        is_clean.then_some(groups)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster_after(actions: &[TestAction]) -> Cluster {
        let mut cluster = Cluster::default();
        for action in actions {
            cluster.apply_action(action);
        }
        cluster
    }

    #[test]
    fn server_is_reachable_only_if_connected_and_the_link_is_up() {
        use TestAction::{Connect, Crash, Cut, Mend, Start};
        let mut steps = vec![Start(0), Start(1), Connect(0), Connect(1)];
        assert!(cluster_after(&steps).can_reach(0, 1));
        steps.push(Cut { from: 0, to: 1 });
        assert!(!cluster_after(&steps).can_reach(0, 1));
        assert!(cluster_after(&steps).can_reach(1, 0));
        steps.push(Mend);
        assert!(cluster_after(&steps).can_reach(0, 1));
        steps.extend([Crash(1), Start(1)]);
        assert!(!cluster_after(&steps).can_reach(0, 1), "a started server is not connected yet");
    }

    #[test]
    fn partition_groups_are_derived_from_cut_links() {
        let cuts = |pairs: &[(usize, usize)]| {
            cluster_after(
                &pairs.iter().map(|&(from, to)| TestAction::Cut { from, to }).collect::<Vec<_>>(),
            )
        };
        let partitioned = cuts(&[(0, 1), (1, 0), (2, 1), (1, 2)]);
        assert_eq!(partitioned.partition_groups(3), Some(vec![vec![0, 2], vec![1]]));
        assert_eq!(cuts(&[(0, 1)]).partition_groups(3), None, "one way only");
        assert_eq!(cuts(&[(0, 1), (1, 0)]).partition_groups(3), None, "both still reach 2");
    }
}
