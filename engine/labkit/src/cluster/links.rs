//! Controls which servers can reach each other.

use std::sync::Arc;

use labrpc::ClientEnd;
use labrt::thread::Builder;
use labrt::trace;
use protocol::trace::TraceEvent;

use super::faults::FaultInterceptor;
use super::saves::SaveCrash;
use super::{Cluster, ClusterEvent, Incarnation, ServerId, Servers};

/// A recorded request. [`Cluster::record_requests`] records requests, and [`Cluster::repeat`]
/// delivers a recorded request again.
///
/// ```
/// # use labkit::{cluster::*, doctest::*};
/// # run(|ctx| {
/// # let objects = Objects::<Store>::new(|_| (), |_, _| Ok(()));
/// let cluster = Cluster::with_clients(ctx, 1, 1, || objects)?;
/// let sent = cluster.record_requests(|| Ok(drop(cluster.call(1, &put("x", "old"), SECOND))))?;
/// cluster.call(1, &put("x", "new"), SECOND);
/// sent.into_iter().for_each(|request| cluster.repeat(request));
/// labrt::thread::sleep(SECOND);
/// // The toy store does not recognize a duplicate.
/// assert_eq!(cluster.call(0, &get("x"), SECOND).as_deref(), Some("old"));
/// # Ok(()) });
/// ```
#[derive(Clone, Debug)]
pub struct Sent {
    /// The incarnation that sent the request.
    pub from: Incarnation,
    /// The server that the request was sent to.
    pub to: ServerId,
    /// The RPC's name.
    pub method: String,
    /// The encoded arguments.
    pub request: Vec<u8>,
}

impl<S: Servers> Cluster<S> {
    /// Returns the servers that are connected. A server counts as connected even if some of its
    /// links are cut.
    pub fn connected(&self) -> Vec<ServerId> {
        self.servers().filter(|server| self.is_connected(*server)).collect()
    }

    /// Returns whether `server` is connected. A server counts as connected even if some of its
    /// links are cut.
    pub fn is_connected(&self, server: ServerId) -> bool {
        self.0.mesh.is_connected(server)
    }

    /// Lets messages pass between `server` and every connected server. Links that are cut stay cut.
    pub fn connect(&self, server: ServerId) {
        super::trace_action(TraceEvent::Connect, server, "connect");
        self.set_connected(server, true);
    }

    /// Disconnects `server` from all other servers. The server keeps running, and the test can
    /// still call it.
    ///
    /// With the default network settings, an RPC to an unreachable server fails after up to 7 s.
    /// After `ctx.network().long_delays(false)`, it fails after up to 0.1 s.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| { let cluster = cluster(ctx, 3)?;
    /// cluster.disconnect(2);
    /// assert_eq!(cluster.call(0, &put("x", "1"), SECOND), None);
    /// assert_eq!(cluster.connected(), [0, 1]);
    /// # Ok(()) });
    /// ```
    pub fn disconnect(&self, server: ServerId) {
        super::trace_action(TraceEvent::Disconnect, server, "disconnect");
        self.set_connected(server, false);
    }

    /// Connects each of `servers`.
    pub fn connect_all(&self, servers: impl IntoIterator<Item = ServerId>) {
        servers.into_iter().for_each(|server| self.connect(server));
    }

    /// Disconnects each of `servers`.
    pub fn disconnect_all(&self, servers: impl IntoIterator<Item = ServerId>) {
        servers.into_iter().for_each(|server| self.disconnect(server));
    }

    /// Blocks the calls from `from` to `to`. The link stays cut even if a server restarts. Calls
    /// and one-way messages in the opposite direction still arrive and are still answered.
    pub fn cut(&self, from: ServerId, to: ServerId) {
        self.0.mesh.cut(from, to);
    }

    /// Cuts the link between `first` and `second` in both directions, so that no message can pass.
    pub fn cut_both_ways(&self, first: ServerId, second: ServerId) {
        for (from, to) in [(first, second), (second, first)] {
            // Skip the direction that leads to a client, because clients never receive calls.
            if to < self.size() {
                self.cut(from, to);
            }
        }
    }

    /// Partitions the network into `groups`, replacing all earlier cuts. A server or client can
    /// only reach the servers in its own group. The servers that are not listed form one more
    /// group. A client that is not listed can reach all servers.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| { let cluster = cluster(ctx, 3)?;
    /// cluster.partition(&[vec![0]]); // servers 1 and 2 are the other side
    /// assert_eq!(cluster.call(0, &put("x", "1"), SECOND), None);
    /// cluster.heal_links();
    /// assert!(cluster.call(0, &put("x", "2"), SECOND).is_some());
    /// # Ok(()) });
    /// ```
    pub fn partition(&self, groups: &[Vec<ServerId>]) {
        self.heal_links();
        self.0.mesh.partition(&Vec::from_iter(groups.iter().map(Vec::as_slice)));
    }

    /// Delivers a recorded request again, as if the network had duplicated it. The request arrives
    /// even if its link is cut, and the reply is discarded.
    pub fn repeat(&self, Sent { from, to, method, request }: Sent) {
        let text = format_args!("the network delivers a duplicate of an earlier request");
        trace::remark(TraceEvent::Told, from.server as u32, 0, text);
        let end = self.with_hooks(from, to, self.0.mesh.make_end(from.server, to));
        self.ctx().network().enable(end.name(), self.topology().has_link(from.server, to));
        Builder::new().name("repeated request").spawn(move || drop(end.exchange(&method, request)));
    }

    /// Ends all link cuts and partitions. [`heal`](Self::heal) also ends the other faults. For
    /// links that must never exist, see [`Topology::links`](super::Topology::links).
    pub fn heal_links(&self) {
        trace::emit(TraceEvent::Mend, 0, 0, format_args!("restore all links"));
        self.heal_replies();
        self.0.mesh.heal();
    }

    fn set_connected(&self, server: ServerId, connected: bool) {
        if !connected {
            self.lab().on_event(ClusterEvent::Connected(server, false));
        }
        self.enable_ends(server, connected);
        if connected {
            self.lab().on_event(ClusterEvent::Connected(server, true));
        }
    }

    fn enable_ends(&self, server: ServerId, connected: bool) {
        // The test can make a server crash right after it saves its state. Such a server must stay
        // disconnected until its instance is stopped. The lock delays that crash until the links
        // have changed.
        let members = self.0.members.lock();
        if connected && !matches!(members[server].save_crash, SaveCrash::Triggered(_)) {
            self.0.mesh.connect(server);
        } else {
            self.0.mesh.disconnect(server);
        }
    }

    /// Makes the network reliable (the default) if `on` is true, or unreliable otherwise. With the
    /// default network settings, an unreliable network drops 10% of the requests and 10% of the
    /// replies, and delays requests by up to 30 ms.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| { let cluster = cluster(ctx, 3)?;
    /// cluster.reliable(false);
    /// assert!(cluster.call(0, &put("x", "1"), 10 * SECOND).is_some()); // the store retries
    /// # Ok(()) });
    /// ```
    pub fn reliable(&self, on: bool) {
        if !on {
            self.lab().on_event(ClusterEvent::Reliable(false));
        }
        self.ctx().network().reliable(on);
        if on {
            self.lab().on_event(ClusterEvent::Reliable(true));
        }
    }

    /// Enables or disables long reordering. With the default network settings, long reordering
    /// delays about two thirds of the replies by 0.2 to 2.2 s. A one-way message that answers
    /// another message counts as a reply.
    pub fn long_reordering(&self, on: bool) {
        if on {
            self.lab().on_event(ClusterEvent::Reordering(true));
        }
        self.ctx().network().long_reordering(on);
        if !on {
            self.lab().on_event(ClusterEvent::Reordering(false));
        }
    }

    /// Creates a `ClientEnd` from the incarnation `from` to each server. The ends are initially
    /// disabled.
    pub(super) fn create_client_ends(&self, from: Incarnation) -> Vec<ClientEnd> {
        self.0.mesh.renew_ends(from.server);
        let ends = self.0.mesh.ends(from.server).into_iter().enumerate();
        ends.map(|(to, end)| self.with_hooks(from, to, end)).collect()
    }

    /// Attaches the cluster's faults and the lab's tap to `end`, which leads from `from` to `to`.
    fn with_hooks(&self, from: Incarnation, to: ServerId, end: ClientEnd) -> ClientEnd {
        let faults = FaultInterceptor {
            faults: Arc::clone(&self.0.faults),
            caller: from.server,
            server: to,
            is_between_servers: from.server < self.size(),
        };
        self.lab().tap(from, to, end.intercepted(Arc::new(faults)))
    }
}
