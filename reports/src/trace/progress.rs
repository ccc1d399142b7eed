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

#[cfg(test)]
mod tests {
    use super::super::model::{Answer, Arrival, End, Event, Reply, Role};
    use super::*;
    use crate::Timeline;

    const SECOND_NS: u64 = 1_000_000_000;

    /// Three connected servers, these events at whole seconds, and an end after 12 s.
    fn run(events: Vec<(u64, Option<Server>, EventKind)>) -> Trace {
        let starts = (0..3).flat_map(|server| [Driven::Start(server), Driven::Connect(server)]);
        let all = starts.map(|driven| (0, None, EventKind::Driven(driven))).chain(events);
        let event = |(s, server, what)| Event { at_ns: s * SECOND_NS, server, what };
        let end = Some(End { at_ns: 12 * SECOND_NS, failure: Some(Vec::new()) });
        Trace { servers: 3, events: all.map(event).collect(), end, ..Trace::default() }
    }

    #[test]
    fn progress_ends_with_the_slowest_server_of_a_majority() {
        let applies =
            |s, server| (s, Some(server), EventKind::Applied { index: s, command: String::new() });
        let disconnects = |server| (1, None, EventKind::Driven(Driven::Disconnect(server)));
        let applied = || [applies(2, 2), applies(11, 0), applies(11, 1)];
        assert_eq!(run(applied().into()).last_progress_ns(), Some(2 * SECOND_NS));
        let without_the_slow_one = [disconnects(2)].into_iter().chain(applied());
        assert_eq!(run(without_the_slow_one.collect()).last_progress_ns(), None);
        assert_eq!(run(vec![disconnects(1), disconnects(2)]).last_progress_ns(), None);
    }

    #[test]
    fn a_followers_term_rises_when_it_refuses_a_later_candidate() {
        let reply = Reply::Vote { term: 5, granted: false };
        let (from, message, arrival) = (Some(2), None, Arrival::Open);
        let answer = Answer { call: 0, from, message, reply, arrival, is_idle: false };
        let follows = EventKind::Role(Role::Follower { term: 1, leader: Some(1) });
        let trace = run(vec![(1, Some(0), follows), (3, Some(0), EventKind::Answer(answer))]);
        let spans = Timeline::of(&trace).roles.into_iter().filter(|span| span.server == 0);
        let terms: Vec<_> = spans.map(|span| (span.from_us / 1_000_000, span.term)).collect();
        assert_eq!(terms, [(0, 0), (1, 1), (3, 5)]);
    }
}
