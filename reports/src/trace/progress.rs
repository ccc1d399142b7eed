//! The moment at which a run of Raft stopped making progress.

use super::cluster::Cluster;
use super::model::{Driven, EventKind, Server, Trace};

/// Tests wait longer than this before they give up.
const PATIENCE_NS: u64 = 1_500_000_000;
/// A test that is over takes its cluster apart within this time.
const TEARDOWN_NS: u64 = 100_000_000;

impl Trace {
    /// Returns when the run last made progress, in virtual nanoseconds: when its test last took a
    /// step or changed the cluster, or all connected servers last applied something. If a command
    /// was accepted after that, it is the time of the first. Returns `None` if the run ended soon
    /// after, has not ended, or has no Raft.
    pub fn last_progress_ns(&self) -> Option<u64> {
        let end_ns = self.end.as_ref().filter(|_| self.servers > 0 && !self.is_cut)?.at_ns;
        let is_raft = self.events.iter().any(|event| matches!(event.what, EventKind::Role(_)));
        if !is_raft && self.has_objects() {
            return None;
        }
        let (mut cluster, mut applied_ns) = (Cluster::default(), vec![0; self.servers]);
        let mut driven_ns = 0;
        let events = || {
            self.events.iter().take_while(|event| event.at_ns < end_ns.saturating_sub(TEARDOWN_NS))
        };
        for event in events() {
            match (&event.what, event.server) {
                (EventKind::Driven(Driven::Stop(_)), _) => {}
                (EventKind::Driven(driven), _) => {
                    cluster.drive(driven);
                    driven_ns = event.at_ns;
                }
                (EventKind::Step(_) | EventKind::Agreed(_), _) => driven_ns = event.at_ns,
                (EventKind::Applied { .. }, Some(server)) if server < self.servers => {
                    applied_ns[server] = event.at_ns;
                }
                _ => {}
            }
        }
        let has_majority = |server: &Server| {
            let peers = (0..self.servers).filter(|peer| self.group(*peer) == self.group(*server));
            2 * peers.clone().filter(|peer| cluster.reaches(*server, *peer)).count() > peers.count()
        };
        let slowest = (0..self.servers).filter(has_majority).map(|server| applied_ns[server]).min();
        let since_ns = driven_ns.max(slowest?);
        let is_long_ago = |at_ns: &u64| end_ns.saturating_sub(*at_ns) >= PATIENCE_NS;
        let accepted = events().filter(|event| matches!(event.what, EventKind::Accepted { .. }));
        let accepted_ns = accepted.map(|event| event.at_ns).find(|at_ns| *at_ns >= since_ns);
        accepted_ns.filter(is_long_ago).or(Some(since_ns).filter(is_long_ago))
    }
}
