//! Finds the time at which a Raft run stopped making progress.

use super::cluster::Cluster;
use super::model::{EventKind, Server, TestAction, Trace};

/// Minimum time without progress for a run to be considered stalled, in nanoseconds. Tests wait
/// longer than this before they fail.
const MIN_STALL_NS: u64 = 1_500_000_000;
/// Maximum time that a finished test needs to shut down its cluster, in nanoseconds.
const TEARDOWN_NS: u64 = 100_000_000;

impl Trace {
    /// Returns the time at which the run last made progress, in nanoseconds of simulated time. The
    /// run makes progress when the test starts a step or changes the cluster. It also makes
    /// progress when every server that can reach a majority has applied a command.
    ///
    /// A server may have accepted a new command after the last progress. This function then returns
    /// the time of the first such command, if that time is at least `MIN_STALL_NS` before the end
    /// of the run.
    ///
    /// Returns `None` if the run ended soon after its last progress, has not ended, or does not use
    /// Raft. Also returns `None` if the trace is truncated, or if no server can reach a majority.
    pub fn last_progress_ns(&self) -> Option<u64> {
        let end_ns = self.end.as_ref().filter(|_| self.servers > 0 && !self.is_cut)?.at_ns;
        let is_raft = self.events.iter().any(|event| matches!(event.what, EventKind::Role(_)));
        if !is_raft && self.has_objects() {
            return None;
        }
        let (mut cluster, mut applied_ns) = (Cluster::default(), vec![0; self.servers]);
        let mut last_action_ns = 0;
        let events = || {
            self.events.iter().take_while(|event| event.at_ns < end_ns.saturating_sub(TEARDOWN_NS))
        };
        for event in events() {
            match (&event.what, event.server) {
                (EventKind::Action(TestAction::Stop(_)), _) => {}
                (EventKind::Action(driven), _) => {
                    cluster.apply_action(driven);
                    last_action_ns = event.at_ns;
                }
                (EventKind::Step(_) | EventKind::Agreed(_), _) => last_action_ns = event.at_ns,
                (EventKind::Applied { .. }, Some(server)) if server < self.servers => {
                    applied_ns[server] = event.at_ns;
                }
                _ => {}
            }
        }
        let has_majority = |server: &Server| {
            let peers = (0..self.servers).filter(|peer| self.group(*peer) == self.group(*server));
            2 * peers.clone().filter(|peer| cluster.can_reach(*server, *peer)).count()
                > peers.count()
        };
        let slowest_ns =
            (0..self.servers).filter(has_majority).map(|server| applied_ns[server]).min();
        let since_ns = last_action_ns.max(slowest_ns?);
        let is_long_ago = |at_ns: &u64| end_ns.saturating_sub(*at_ns) >= MIN_STALL_NS;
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

    /// Builds a trace with three connected servers that ends after 12 s. The times in `events` are
    /// in seconds.
    fn trace_with(events: Vec<(u64, Option<Server>, EventKind)>) -> Trace {
        let starts =
            (0..3).flat_map(|server| [TestAction::Start(server), TestAction::Connect(server)]);
        let all_events = starts.map(|driven| (0, None, EventKind::Action(driven))).chain(events);
        let event = |(s, server, what)| Event { at_ns: s * SECOND_NS, server, what };
        let end = Some(End { at_ns: 12 * SECOND_NS, failure: Some(Vec::new()) });
        Trace { servers: 3, events: all_events.map(event).collect(), end, ..Trace::default() }
    }

    #[test]
    fn last_progress_time_comes_from_the_slowest_connected_server() {
        let applies =
            |s, server| (s, Some(server), EventKind::Applied { index: s, command: String::new() });
        let disconnects = |server| (1, None, EventKind::Action(TestAction::Disconnect(server)));
        let applied = || [applies(2, 2), applies(11, 0), applies(11, 1)];
        assert_eq!(trace_with(applied().into()).last_progress_ns(), Some(2 * SECOND_NS));
        let without_the_slow_one = [disconnects(2)].into_iter().chain(applied());
        assert_eq!(trace_with(without_the_slow_one.collect()).last_progress_ns(), None);
        assert_eq!(trace_with(vec![disconnects(1), disconnects(2)]).last_progress_ns(), None);
    }

    #[test]
    fn timeline_raises_the_term_of_a_follower_that_rejects_a_newer_candidate() {
        let reply = Reply::Vote { term: 5, granted: false };
        let (from, message, arrival) = (Some(2), None, Arrival::Open);
        let answer = Answer { call: 0, from, message, reply, arrival, is_idle: false };
        let follows = EventKind::Role(Role::Follower { term: 1, leader: Some(1) });
        let trace =
            trace_with(vec![(1, Some(0), follows), (3, Some(0), EventKind::Answer(answer))]);
        let spans = Timeline::from_trace(&trace).roles.into_iter().filter(|span| span.server == 0);
        let terms: Vec<_> = spans.map(|span| (span.from_us / 1_000_000, span.term)).collect();
        assert_eq!(terms, [(0, 0), (1, 1), (3, 5)]);
    }
}
