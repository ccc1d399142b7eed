//! Which servers of a group reach each other at the end of a run, and since when.
//!
//! Courses switch their networks in many ways, so this goes by the requests that arrive.

use raft_checkers::ServerId;

/// A link is cut if a request has been under way for so long, and no other has arrived since.
const UNDER_WAY_NS: u64 = 200_000_000;
/// A server that is cut off tries again within this time, if only by standing for election.
const SAME_ROUND_NS: u64 = 2_000_000_000;
/// An unreliable network seldom loses so many requests in a row.
const BY_CHANCE: u32 = 3;
/// Testers stop their servers one by one. A group that goes on for longer has not been stopped.
pub(crate) const TEARDOWN_NS: u64 = 100_000_000;

/// The requests between two servers, in both directions.
#[derive(Clone, Copy, Debug, Default)]
struct Link {
    /// How many have left since one arrived, and when the first of them did.
    missing: Option<(u32, u64)>,
    /// When the last one left, and when the last one arrived.
    tried_ns: u64,
    arrived_ns: u64,
    /// When the first one arrived after the link was last cut.
    mended_ns: u64,
}

#[derive(Debug)]
pub(crate) struct Reach {
    /// The link between `a` and `b`, where `a` is less, is at `a * size + b`.
    links: Vec<Link>,
    /// When the last life of each server began, and when it ended; none before the first.
    lives: Vec<Option<(u64, Option<u64>)>>,
}

/// The largest set of servers that ran and reached each other when the test ended.
#[derive(Debug)]
pub(crate) struct Connected {
    pub(crate) servers: Vec<ServerId>,
    /// When the last of them started or came back.
    pub(crate) since_ns: u64,
    /// When the test stopped them; none if it did not.
    pub(crate) stopped_ns: Option<u64>,
}

impl Reach {
    pub(crate) fn new(servers: usize) -> Self {
        Self { links: vec![Link::default(); servers * servers], lives: vec![None; servers] }
    }

    pub(crate) fn bytes(&self) -> usize {
        size_of_val(&*self.links)
    }

    fn place(&self, a: ServerId, b: ServerId) -> usize {
        a.min(b) * self.lives.len() + a.max(b)
    }

    pub(crate) fn starts(&mut self, server: ServerId, ns: u64) {
        self.lives[server] = Some((ns, None));
    }

    pub(crate) fn crashes(&mut self, server: ServerId, ns: u64) {
        if let Some((_, ended)) = &mut self.lives[server] {
            ended.get_or_insert(ns);
        }
    }

    pub(crate) fn leaves(&mut self, from: ServerId, to: ServerId, ns: u64) {
        let place = self.place(from, to);
        let (count, _) = self.links[place].missing.get_or_insert((0, ns));
        *count = count.saturating_add(1);
        self.links[place].tried_ns = ns;
    }

    pub(crate) fn arrives(&mut self, from: ServerId, to: ServerId, ns: u64) {
        let place = self.place(from, to);
        let link = &mut self.links[place];
        link.arrived_ns = ns;
        if let Some((count, first_ns)) = link.missing.take()
            && count > BY_CHANCE
            && ns.saturating_sub(first_ns) > UNDER_WAY_NS
        {
            link.mended_ns = ns;
        }
    }

    /// Returns the servers that were connected before the test stopped them all, or else at
    /// `end_ns`.
    pub(crate) fn connected(&self, end_ns: u64) -> Option<Connected> {
        let ends = || self.lives.iter().flatten().map(|(_, ended)| *ended);
        let stopped_ns = ends().flatten().max().filter(|_| ends().all(|ended| ended.is_some()));
        let now_ns = stopped_ns.unwrap_or(end_ns);
        let started_ns = |server: ServerId| {
            let (started_ns, ended) = self.lives[server]?;
            let is_teardown = |ns: u64| stopped_ns.is_some() && now_ns - ns <= TEARDOWN_NS;
            ended.is_none_or(is_teardown).then_some(started_ns)
        };
        let running = || (0..self.lives.len()).filter(|server| started_ns(*server).is_some());
        let link = |a, b| self.links[self.place(a, b)];
        let is_cut = |a: ServerId, b: ServerId| {
            let is_late = |(_, ns): (u32, u64)| now_ns.saturating_sub(ns) > UNDER_WAY_NS;
            a != b && link(a, b).missing.is_some_and(is_late)
        };
        // Followers send each other nothing, so the latest news of a link may be old. It lapses if
        // both servers have long since got through to others.
        let arrived_ns = |server| running().map(|other| link(server, other).arrived_ns).max();
        let is_apart = |a, b| {
            let tried_ns = Some(link(a, b).tried_ns.saturating_add(SAME_ROUND_NS));
            is_cut(a, b) && (tried_ns > arrived_ns(a) || tried_ns > arrived_ns(b))
        };
        let around = |first: ServerId| {
            let mut servers = vec![first];
            for server in running().filter(|server| *server != first) {
                if servers.iter().all(|known| !is_apart(*known, server)) {
                    servers.push(server);
                }
            }
            servers.sort_unstable();
            servers
        };
        let recent = |servers: &[ServerId]| {
            servers.iter().filter_map(|server| arrived_ns(*server)).map(u128::from).sum::<u128>()
        };
        let servers = running().map(around).max_by_key(|all| (all.len(), recent(all)))?;
        let pairs = servers.iter().flat_map(|a| servers.iter().map(|b| link(*a, *b).mended_ns));
        let since_ns = pairs.chain(servers.iter().filter_map(|one| started_ns(*one))).max()?;
        Some(Connected { servers, since_ns, stopped_ns })
    }
}
