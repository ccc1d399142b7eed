//! Defines `Mesh`, which links numbered servers with each other, and partitions or crashes them.

// The scheduler does not see a `std` lock, so a fault takes effect at once for all links. No call
// under this lock waits, or is a scheduling point.
#![allow(
    clippy::disallowed_types,
    reason = "a lock under which nothing can wait needs no scheduler"
)]

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use labrt::trace;
use protocol::trace::TraceEvent;
use rand::RngExt;

use crate::{ClientEnd, Name, Network, Server};

/// A group of servers in which each server has a [`ClientEnd`] to every server. Create it with
/// [`Network::mesh`]. Clones are handles to the same mesh.
///
/// The servers have the IDs `0..size`, and all methods panic on any other ID. A call arrives if its
/// receiver is [running](Self::start), both servers are [connected](Self::connect), and their link
/// is not [cut](Self::cut), for example by a [partition](Self::partition).
///
/// ```
/// use labrpc::{Network, Service};
///
/// let network = Network::new();
/// network.long_delays(false);
/// let mesh = network.mesh(3);
/// for id in 0..3 {
///     mesh.start(id, Service::new("Node").method("Id", move |(): ()| id));
/// }
/// let ask = |from: usize, to: usize| mesh.ends(from)[to].call::<_, usize>("Node.Id", &()).ok();
///
/// mesh.partition(&[&[0, 1], &[2]]);
/// assert_eq!([ask(0, 1), ask(0, 2), ask(2, 0)], [Some(1), None, None]);
/// mesh.heal();
/// assert_eq!(ask(0, 2), Some(2));
/// ```
#[derive(Clone)]
pub struct Mesh(Arc<MeshState>);

struct MeshState {
    network: Network,
    /// The network names of the nodes. The servers come first. The other nodes are the clients of a
    /// lab's cluster, which make calls but never receive calls.
    names: Vec<Name>,
    server_count: usize,
    has_link: Box<dyn Fn(usize, usize) -> bool + Send + Sync>,
    nodes: Mutex<Vec<Node>>,
}

#[derive(Default)]
struct Node {
    connected: bool,
    /// The servers that this node's calls cannot reach, even if both sides are connected.
    cut_targets: BTreeSet<usize>,
    /// The node's current client end to each server. Empty before the first `renew_ends`.
    ends: Vec<ClientEnd>,
}

impl Mesh {
    /// Returns the client ends through which server `from` makes its calls. The end at index `to`
    /// leads to server `to`, and the list includes an end to `from` itself.
    ///
    /// The ends stay valid until the server [crashes](Self::crash). They pass `from` to
    /// [handlers that need the sender's ID](crate::Service::method_with_sender).
    pub fn ends(&self, from: usize) -> Vec<ClientEnd> {
        self.nodes(&[from])[from].ends.clone()
    }

    /// Makes server `id` handle calls with `services`, and [connects](Self::connect) the server.
    /// `services` is a [`Service`](crate::Service), a `Vec` of services, or a [`Server`].
    pub fn start(&self, id: usize, services: impl Into<Server>) {
        self.0.network.add_server(self.name(id), services.into());
        self.connect(id);
    }

    /// Removes server `id` from the network, and permanently disables its client ends. To restart
    /// the server, get its new [`ends`](Self::ends), and [`start`](Self::start) it again.
    ///
    /// The network cannot stop the server's threads. They keep running, but their calls fail.
    pub fn crash(&self, id: usize) {
        self.disconnect(id);
        self.0.network.delete_server(&self.name(id));
        self.renew_ends(id);
    }

    /// Partitions the mesh into `groups`, replacing all earlier partitions and cuts. A server can
    /// only reach the servers in its own group. The servers that are not listed form one more
    /// group, so `partition(&[&[2]])` isolates server 2.
    ///
    /// The partition lasts until [`heal`](Self::heal), even if a server restarts.
    pub fn partition(&self, groups: &[&[usize]]) {
        self.check_ids(&groups.concat());
        self.heal();
        let group_of = |id: usize| groups.iter().position(|group| group.contains(&id));
        // A client that is not listed can reach all servers.
        let is_affected = |id: &usize| *id < self.0.server_count || group_of(*id).is_some();
        for from in (0..self.0.names.len()).filter(is_affected) {
            for to in (0..self.0.server_count).filter(|to| group_of(from) != group_of(*to)) {
                self.cut(from, to);
            }
        }
    }

    /// Blocks the calls from server `from` to server `to` until [`heal`](Self::heal), even if a
    /// server restarts. Calls in the opposite direction still arrive and are still answered.
    pub fn cut(&self, from: usize, to: usize) {
        let node = &mut self.nodes(&[from, to])[from];
        let text = format_args!("cut the link from server {from} to server {to}");
        trace::emit(TraceEvent::Cut, from as u32, to as u64, text);
        node.cut_targets.insert(to);
        self.enable_end(node, to, false);
    }

    /// Ends all partitions and cuts. Disconnected and crashed servers stay unreachable.
    pub fn heal(&self) {
        let mut nodes = self.nodes(&[]);
        for from in 0..nodes.len() {
            for to in std::mem::take(&mut nodes[from].cut_targets) {
                if nodes[from].connected && nodes[to].connected {
                    self.enable_end(&nodes[from], to, (self.0.has_link)(from, to));
                }
            }
        }
    }

    /// Disconnects server `id` from all servers, including itself. The server keeps running.
    pub fn disconnect(&self, id: usize) {
        self.set_connected(id, false);
    }

    /// Lets calls pass between server `id` and every connected server. Links that are cut stay cut.
    pub fn connect(&self, id: usize) {
        self.set_connected(id, true);
    }

    /// Returns whether server `id` is connected. Partitions and cuts do not affect the result.
    pub fn is_connected(&self, id: usize) -> bool {
        self.nodes(&[id])[id].connected
    }

    /// Returns the name of server `id` on the network, such as `server 2`. Methods such as
    /// [`Network::rpc_count`] and [`Network::connect`] take this name.
    pub fn name(&self, id: usize) -> Name {
        self.check_ids(&[id]);
        Arc::clone(&self.0.names[id])
    }

    fn set_connected(&self, id: usize, connected: bool) {
        let mut nodes = self.nodes(&[id]);
        nodes[id].connected = connected;
        for (peer, peer_node) in nodes.iter().enumerate() {
            if (connected && !peer_node.connected) || !(self.0.has_link)(id, peer) {
                continue;
            }
            for (caller, to) in [(&nodes[id], peer), (peer_node, id)] {
                if !caller.cut_targets.contains(&to) {
                    self.enable_end(caller, to, connected);
                }
            }
        }
    }

    /// Enables or disables the client end from `caller` to the node `to`, if that end exists.
    fn enable_end(&self, caller: &Node, to: usize, enabled: bool) {
        if let Some(end) = caller.ends.get(to) {
            self.0.network.enable(end.name(), enabled);
        }
    }

    /// Checks that `ids` are valid, and locks the state of all nodes.
    fn nodes(&self, ids: &[usize]) -> MutexGuard<'_, Vec<Node>> {
        self.check_ids(ids);
        self.0.nodes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn check_ids(&self, ids: &[usize]) {
        let size = self.0.names.len();
        if let Some(id) = ids.iter().find(|id| **id >= size) {
            panic!("there is no server {id}. An ID must be less than {size}");
        }
    }
}

/// The labs' clusters use these methods. Such a cluster may have clients and fixed links, and it
/// creates the client ends of a server only when the server starts.
#[doc(hidden)]
impl Mesh {
    /// Creates a mesh whose nodes are disconnected, and have no client ends yet. The first
    /// `server_count` of the `names` belong to servers, and the others belong to clients. Two nodes
    /// can reach each other only if `has_link` returns `true` for their IDs.
    pub fn unwired(
        network: Network,
        names: Vec<Name>,
        server_count: usize,
        has_link: impl Fn(usize, usize) -> bool + Send + Sync + 'static,
    ) -> Self {
        let nodes = Mutex::new(names.iter().map(|_| Node::default()).collect());
        let has_link = Box::new(has_link);
        Self(Arc::new(MeshState { network, names, server_count, has_link, nodes }))
    }

    /// Replaces the client ends of the disconnected node `from`. The new ends are disabled until
    /// the node is connected.
    pub fn renew_ends(&self, from: usize) {
        let ends: Vec<_> = (0..self.0.server_count).map(|to| self.make_end(from, to)).collect();
        // The network uses the owner of an end to detect one-way messages that answer another
        // message. A client can neither send nor receive such answers.
        if from < self.0.server_count {
            for end in &ends {
                self.0.network.assign(end.name(), self.name(from));
            }
        }
        self.nodes(&[from])[from].ends = ends;
    }

    /// Creates a disabled client end from the node `from` to the server `to`. The end has a random
    /// name. The mesh does not store the end, so partitions and crashes do not affect the end.
    pub fn make_end(&self, from: usize, to: usize) -> ClientEnd {
        let name = format!("{:016x}", labrt::rand::rng().random::<u64>());
        let end = self.0.network.make_end(name).sent_by(from);
        self.0.network.connect(end.name(), self.name(to));
        end
    }
}

impl fmt::Debug for Mesh {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Mesh").field(&self.0.names).finish()
    }
}
