//! Controls which servers can reach each other.

use std::sync::Arc;

use labrpc::ClientEnd;
use labrt::thread::Builder;
use labrt::trace;
use protocol::trace::TraceEvent;
use rand::RngExt;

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
        self.servers_where(|member| member.connected)
    }

    /// Returns whether `server` is connected. A server counts as connected even if some of its
    /// links are cut.
    pub fn is_connected(&self, server: ServerId) -> bool {
        self.0.members.lock()[server].connected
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
        trace::emit(
            TraceEvent::Cut,
            from as u32,
            to as u64,
            format_args!("cut the link from server {from} to server {to}"),
        );
        let mut members = self.0.members.lock();
        members[from].cut_targets.insert(to);
        if let Some(end) = members[from].end_names.get(to) {
            self.ctx().network().enable(end, false);
        }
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
        let group = |server: ServerId| groups.iter().position(|group| group.contains(&server));
        for from in self.servers().chain(self.clients().filter(|id| group(*id).is_some())) {
            for to in self.servers().filter(|to| group(from) != group(*to)) {
                self.cut(from, to);
            }
        }
    }

    /// Delivers a recorded request again, as if the network had duplicated it. The request arrives
    /// even if its link is cut, and the reply is discarded.
    pub fn repeat(&self, Sent { from, to, method, request }: Sent) {
        let text = format_args!("the network delivers a duplicate of an earlier request");
        trace::remark(TraceEvent::Told, from.server as u32, 0, text);
        let (end, name) = self.create_client_end(from, to);
        self.ctx().network().enable(&name, self.topology().has_link(from.server, to));
        Builder::new().name("repeated request").spawn(move || drop(end.exchange(&method, request)));
    }

    /// Ends all link cuts and partitions. [`heal`](Self::heal) also ends the other faults. For
    /// links that must never exist, see [`Topology::links`](super::Topology::links).
    pub fn heal_links(&self) {
        trace::emit(TraceEvent::Mend, 0, 0, format_args!("restore all links"));
        self.heal_replies();
        let network = self.ctx().network();
        let mut members = self.0.members.lock();
        for from in self.servers().chain(self.clients()) {
            for to in std::mem::take(&mut members[from].cut_targets) {
                if members[from].connected
                    && members[to].connected
                    && let Some(end) = members[from].end_names.get(to)
                {
                    network.enable(end, self.topology().has_link(from, to));
                }
            }
        }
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
        let network = self.ctx().network();
        let mut members = self.0.members.lock();
        // The test can make a server crash right after it saves its state. Such a server must stay
        // disconnected until its instance is stopped.
        let connected = connected && !matches!(members[server].save_crash, SaveCrash::Triggered(_));
        members[server].connected = connected;
        for (peer, member) in members.iter().enumerate() {
            if (connected && !member.connected) || !self.topology().has_link(server, peer) {
                continue;
            }
            let local = &members[server];
            if let Some(outgoing) =
                local.end_names.get(peer).filter(|_| !local.cut_targets.contains(&peer))
            {
                network.enable(outgoing, connected);
            }
            if let Some(incoming) =
                member.end_names.get(server).filter(|_| !member.cut_targets.contains(&server))
            {
                network.enable(incoming, connected);
            }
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

    /// Creates a `ClientEnd` with a random name from the incarnation `from` to each server. Returns
    /// the ends and their names. The ends are initially disabled.
    pub(super) fn create_client_ends(&self, from: Incarnation) -> (Vec<ClientEnd>, Vec<Arc<str>>) {
        let (ends, names): (_, Vec<_>) =
            self.servers().map(|to| self.create_client_end(from, to)).unzip();
        // Register `from` as the owner of the ends only if `from` is a server. The network uses the
        // owner to detect one-way messages that answer another message. A client can neither send
        // nor receive such answers.
        for end in names.iter().filter(|_| from.server < self.size()) {
            self.ctx().network().assign(end, self.name(from.server));
        }
        (ends, names)
    }

    fn create_client_end(&self, from: Incarnation, to: ServerId) -> (ClientEnd, Arc<str>) {
        let network = self.ctx().network();
        let name: Arc<str> = format!("{:016x}", labrt::rand::rng().random::<u64>()).into();
        let end = network.make_end(Arc::clone(&name)).sent_by(from.server);
        network.connect(&name, Arc::clone(&self.0.names[to]));
        let faults = FaultInterceptor {
            faults: Arc::clone(&self.0.faults),
            caller: from.server,
            server: to,
            is_between_servers: from.server < self.size(),
        };
        (self.lab().tap(from, to, end.intercepted(Arc::new(faults))), name)
    }
}
