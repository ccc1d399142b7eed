//! Links: which servers can reach each other.

use std::sync::Arc;

use labrpc::ClientEnd;
use labrt::thread::Builder;
use labrt::trace;
use protocol::trace::TraceEvent;
use rand::RngExt;

use super::faults::Link;
use super::saves::SaveCrash;
use super::{Cluster, ClusterEvent, Incarnation, ServerId, Servers};

/// A request that was sent. [`Cluster::record_requests`] returns them, and [`Cluster::repeat`]
/// delivers one again.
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
/// // The toy store does not recognise a duplicate.
/// assert_eq!(cluster.call(0, &get("x"), SECOND).as_deref(), Some("old"));
/// # Ok(()) });
/// ```
#[derive(Clone, Debug)]
pub struct Sent {
    /// The incarnation that sent the request.
    pub from: Incarnation,
    /// The server that it was meant for.
    pub to: ServerId,
    /// The RPC's name.
    pub method: String,
    /// The encoded arguments.
    pub request: Vec<u8>,
}

impl<S: Servers> Cluster<S> {
    /// Returns the servers that are connected. Cut links do not count.
    pub fn connected(&self) -> Vec<ServerId> {
        self.servers_where(|place| place.connected)
    }

    /// Returns whether `server` is connected. Cut links do not count.
    pub fn is_connected(&self, server: ServerId) -> bool {
        self.0.places.lock()[server].connected
    }

    /// Lets messages pass between `server` and every connected server.
    pub fn connect(&self, server: ServerId) {
        super::trace(TraceEvent::Connect, server, "connect");
        self.set_connected(server, true);
    }

    /// Cuts `server` off from all others. It runs on, and the test can still call it.
    ///
    /// An RPC that reaches nobody fails after up to 7 s, or 0.1 s after
    /// `ctx.network().long_delays(false)`.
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
        super::trace(TraceEvent::Disconnect, server, "disconnect");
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

    /// Keeps calls of `from` from reaching `to`, now and after restarts. Calls of `to` still arrive
    /// at `from` and are answered, and so are its one-way messages.
    pub fn cut(&self, from: ServerId, to: ServerId) {
        trace::emit(
            TraceEvent::Cut,
            from as u32,
            to as u64,
            format_args!("cut the link from server {from} to server {to}"),
        );
        let mut places = self.0.places.lock();
        places[from].cut.insert(to);
        if let Some(end) = places[from].ends.get(to) {
            self.ctx().network().enable(end, false);
        }
    }

    /// Cuts the link between `one` and `other`, so that nothing travels on it.
    pub fn cut_both_ways(&self, one: ServerId, other: ServerId) {
        for (from, to) in [(one, other), (other, one)] {
            // Nobody calls a client.
            if to < self.size() {
                self.cut(from, to);
            }
        }
    }

    /// Splits the network into the sides `groups`, in place of all earlier cuts. A server or client
    /// reaches only its own side. The servers that are not named form one more side. A client that
    /// is not named reaches all servers.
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
        for from in self.servers().chain(self.clients().filter(|it| group(*it).is_some())) {
            for to in self.servers().filter(|to| group(from) != group(*to)) {
                self.cut(from, to);
            }
        }
    }

    /// Lets a request arrive once more, whatever links are cut, as a network does that has kept a
    /// copy. Nobody gets the reply.
    pub fn repeat(&self, Sent { from, to, method, request }: Sent) {
        let text = format_args!("the network repeats an earlier request");
        trace::remark(TraceEvent::Told, from.server as u32, 0, text);
        let (end, name) = self.fresh_end(from, to);
        self.ctx().network().enable(&name, self.topology().has_link(from.server, to));
        Builder::new().name("repeated request").spawn(move || drop(end.exchange(&method, request)));
    }

    /// Ends all cuts and partitions. [`heal`](Self::heal) also ends the other faults. For links
    /// that must never exist, see [`Topology::links`](super::Topology::links).
    pub fn heal_links(&self) {
        trace::emit(TraceEvent::Mend, 0, 0, format_args!("mend all links"));
        self.heal_replies();
        let network = self.ctx().network();
        let mut places = self.0.places.lock();
        for from in self.servers().chain(self.clients()) {
            for to in std::mem::take(&mut places[from].cut) {
                if places[from].connected
                    && places[to].connected
                    && let Some(end) = places[from].ends.get(to)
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
        let mut places = self.0.places.lock();
        // An instance that has crashed after a save stays cut off until it is killed.
        let connected = connected && !matches!(places[server].save_crash, SaveCrash::Struck(_));
        places[server].connected = connected;
        for (peer, place) in places.iter().enumerate() {
            if (connected && !place.connected) || !self.topology().has_link(server, peer) {
                continue;
            }
            let here = &places[server];
            if let Some(outgoing) = here.ends.get(peer).filter(|_| !here.cut.contains(&peer)) {
                network.enable(outgoing, connected);
            }
            if let Some(incoming) = place.ends.get(server).filter(|_| !place.cut.contains(&server))
            {
                network.enable(incoming, connected);
            }
        }
    }

    /// Makes the network reliable if `on`, as it is at first. Otherwise it loses a tenth of the
    /// requests and of the replies, and delays requests by up to 30 ms.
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

    /// Delays about two thirds of the replies and one-way answers by 0.2 to 2.2 s while `on`.
    pub fn long_reordering(&self, on: bool) {
        if on {
            self.lab().on_event(ClusterEvent::Reordering(true));
        }
        self.ctx().network().long_reordering(on);
        if !on {
            self.lab().on_event(ClusterEvent::Reordering(false));
        }
    }

    /// Client ends of random names from one life to every server, not enabled yet.
    pub(super) fn fresh_ends(&self, from: Incarnation) -> (Vec<ClientEnd>, Vec<Arc<str>>) {
        let (ends, names): (_, Vec<_>) = self.servers().map(|to| self.fresh_end(from, to)).unzip();
        // Nothing is sent to a client, so it neither answers nor is answered one way.
        for end in names.iter().filter(|_| from.server < self.size()) {
            self.ctx().network().assign(end, self.name(from.server));
        }
        (ends, names)
    }

    fn fresh_end(&self, from: Incarnation, to: ServerId) -> (ClientEnd, Arc<str>) {
        let network = self.ctx().network();
        let name: Arc<str> = format!("{:016x}", labrt::rand::rng().random::<u64>()).into();
        let end = network.make_end(Arc::clone(&name)).sent_by(from.server);
        network.connect(&name, Arc::clone(&self.0.names[to]));
        let link = Link {
            faults: Arc::clone(&self.0.faults),
            caller: from.server,
            server: to,
            is_between_servers: from.server < self.size(),
        };
        (self.lab().tap(from, to, end.intercepted(Arc::new(link))), name)
    }
}
