//! Determines which servers of a Raft cluster can reach each other at the end of a run, and since
//! when.
//!
//! Courses control their networks in many different ways, so connectivity is inferred from which
//! requests arrive.

use raft_checkers::ServerId;

/// A link counts as cut if a request has been in transit for this many nanoseconds, and no other
/// request has arrived on the link since.
const MAX_TRANSIT_NS: u64 = 200_000_000;
/// Maximum time, in nanoseconds, before a disconnected server tries to send again. Even a follower
/// sends within this time, because it starts an election.
const MAX_RETRY_INTERVAL_NS: u64 = 2_000_000_000;
/// An unreliable network may lose this many consecutive requests. More losses indicate a cut link.
const MAX_RANDOM_LOSSES: u32 = 3;
/// Maximum time, in nanoseconds, that a test takes to stop all servers at its end. A server that
/// stopped more than this long before the last server counts as crashed.
pub(crate) const TEARDOWN_NS: u64 = 100_000_000;

/// Statistics on the requests between two servers, in both directions.
#[derive(Clone, Copy, Debug, Default)]
struct Link {
    /// The number of requests sent since a request last arrived, and the time when the first of
    /// these requests was sent.
    undelivered: Option<(u32, u64)>,
    /// The time when the latest request was sent on this link, in nanoseconds.
    last_sent_ns: u64,
    last_arrived_ns: u64,
    /// The time when the first request arrived after the link was last cut, in nanoseconds.
    restored_ns: u64,
}

#[derive(Debug)]
pub(crate) struct Connectivity {
    /// The links between all pairs of servers. For `a < b`, the link between `a` and `b` is at
    /// index `a * server_count + b`.
    links: Vec<Link>,
    /// The start time and the optional end time of each server's latest incarnation. `None` if the
    /// server has not started yet.
    lifetimes: Vec<Option<(u64, Option<u64>)>>,
}

/// The largest set of servers that were running and could reach each other when the test ended.
#[derive(Debug)]
pub(crate) struct ConnectedServers {
    pub(crate) servers: Vec<ServerId>,
    /// The time when the last of the connected servers started or was reconnected, in nanoseconds.
    pub(crate) since_ns: u64,
    /// The time when the test stopped all servers, in nanoseconds, or `None` if it did not stop
    /// them.
    pub(crate) stopped_ns: Option<u64>,
}

impl Connectivity {
    pub(crate) fn new(servers: usize) -> Self {
        Self { links: vec![Link::default(); servers * servers], lifetimes: vec![None; servers] }
    }

    pub(crate) fn memory_bytes(&self) -> usize {
        size_of_val(&*self.links)
    }

    fn link_index(&self, a: ServerId, b: ServerId) -> usize {
        a.min(b) * self.lifetimes.len() + a.max(b)
    }

    pub(crate) fn record_start(&mut self, server: ServerId, ns: u64) {
        self.lifetimes[server] = Some((ns, None));
    }

    pub(crate) fn record_crash(&mut self, server: ServerId, ns: u64) {
        if let Some((_, ended)) = &mut self.lifetimes[server] {
            ended.get_or_insert(ns);
        }
    }

    pub(crate) fn record_send(&mut self, from: ServerId, to: ServerId, ns: u64) {
        let index = self.link_index(from, to);
        let (count, _) = self.links[index].undelivered.get_or_insert((0, ns));
        *count = count.saturating_add(1);
        self.links[index].last_sent_ns = ns;
    }

    pub(crate) fn record_arrival(&mut self, from: ServerId, to: ServerId, ns: u64) {
        let index = self.link_index(from, to);
        let link = &mut self.links[index];
        link.last_arrived_ns = ns;
        if let Some((count, first_ns)) = link.undelivered.take()
            && count > MAX_RANDOM_LOSSES
            && ns.saturating_sub(first_ns) > MAX_TRANSIT_NS
        {
            link.restored_ns = ns;
        }
    }

    /// Returns the largest set of servers that were connected just before the test stopped all
    /// servers. If the test did not stop them, uses the time `end_ns` instead.
    pub(crate) fn largest_connected_set(&self, end_ns: u64) -> Option<ConnectedServers> {
        let end_times = || self.lifetimes.iter().flatten().map(|(_, ended)| *ended);
        let stopped_ns =
            end_times().flatten().max().filter(|_| end_times().all(|ended| ended.is_some()));
        let now_ns = stopped_ns.unwrap_or(end_ns);
        let started_ns = |server: ServerId| {
            let (started_ns, ended) = self.lifetimes[server]?;
            let is_teardown = |ns: u64| stopped_ns.is_some() && now_ns - ns <= TEARDOWN_NS;
            ended.is_none_or(is_teardown).then_some(started_ns)
        };
        let running = || (0..self.lifetimes.len()).filter(|server| started_ns(*server).is_some());
        let link = |a, b| self.links[self.link_index(a, b)];
        let is_cut = |a: ServerId, b: ServerId| {
            let is_late = |(_, ns): (u32, u64)| now_ns.saturating_sub(ns) > MAX_TRANSIT_NS;
            a != b && link(a, b).undelivered.is_some_and(is_late)
        };
        // Followers do not send requests to each other, so a link that looks cut may have been
        // restored. Treat the link as working if both servers still exchanged requests with other
        // servers at least `MAX_RETRY_INTERVAL_NS` after the last request on this link.
        let arrived_ns = |server| running().map(|other| link(server, other).last_arrived_ns).max();
        let is_separated = |a, b| {
            let retry_deadline_ns =
                Some(link(a, b).last_sent_ns.saturating_add(MAX_RETRY_INTERVAL_NS));
            is_cut(a, b) && (retry_deadline_ns > arrived_ns(a) || retry_deadline_ns > arrived_ns(b))
        };
        let connected_set_of = |first: ServerId| {
            let mut servers = vec![first];
            for server in running().filter(|server| *server != first) {
                if servers.iter().all(|member| !is_separated(*member, server)) {
                    servers.push(server);
                }
            }
            servers.sort_unstable();
            servers
        };
        let recency = |servers: &[ServerId]| {
            servers.iter().filter_map(|server| arrived_ns(*server)).map(u128::from).sum::<u128>()
        };
        let servers = running()
            .map(connected_set_of)
            .max_by_key(|members| (members.len(), recency(members)))?;
        let restore_times =
            servers.iter().flat_map(|a| servers.iter().map(|b| link(*a, *b).restored_ns));
        let since_ns =
            restore_times.chain(servers.iter().filter_map(|server| started_ns(*server))).max()?;
        Some(ConnectedServers { servers, since_ns, stopped_ns })
    }
}
