//! Finds a client that keeps sending a request to servers that cannot execute it.

use std::collections::{BTreeMap, BTreeSet};

use protocol::LogFocus;
use protocol::hint::{Explanation as Headline, Part};

use super::Explanation;
use super::requests::{Requests, Server};
use super::suspects::{ONE_SERVER, SHARD_NEVER_READY, STOPPED_GROUP};
use super::wording::Names;
use crate::event_log::{ClientCall, EventKind, EventLog};
use crate::lanes::Lanes;
use crate::values::{format_value, normalize_name};

/// Minimum number of useless requests in a row. A correct client may try a server a few times.
const MIN_REQUESTS: usize = 10;
/// Minimum time, in nanoseconds, for which a stuck client has tried only one server.
const MIN_ONE_SERVER_NS: u64 = 3_000_000_000;
/// Minimum time, in nanoseconds, for which no server has received a stuck client's requests. This
/// is longer than the time for which tests disconnect a client or stop a group.
const MIN_UNRECEIVED_NS: u64 = 10_000_000_000;
/// The report points to this many of the client's last requests in the log.
const FOCUSED_REQUESTS: usize = 5;

pub(super) struct StuckClientSearch<'a> {
    pub(super) event_log: &'a EventLog,
    pub(super) requests: &'a Requests<'a>,
    pub(super) lanes: &'a Lanes,
    pub(super) names: &'a Names<'a>,
    /// Whether no other explanation exists. Only then is a client that gets replies described.
    pub(super) is_last_resort: bool,
}

impl StuckClientSearch<'_> {
    /// Describes the earliest key/value operation that is stuck at the end of the run.
    pub(super) fn find(&self) -> Option<Explanation> {
        let mut pending = self.event_log.client_calls.iter().filter(|call| {
            call.end_event.is_none() && matches!(&*call.method, "Get" | "Put" | "Append")
        });
        let servers = self.final_servers();
        pending.find_map(|call| self.examine(call, &servers))
    }

    /// Maps each lane to its last incarnation, and to the event that stopped that incarnation.
    fn final_servers(&self) -> BTreeMap<usize, (Server, Option<usize>)> {
        let mut servers = BTreeMap::new();
        for (index, event) in self.event_log.events.iter().enumerate() {
            if matches!(event.kind, EventKind::NodeStarted | EventKind::NodeCrashed)
                && let Some(server) = self.requests.server(event.node, self.lanes)
            {
                if matches!(event.kind, EventKind::NodeStarted) {
                    servers.insert(server.lane, (server, None));
                } else if let Some((last, stop @ None)) = servers.get_mut(&server.lane) {
                    *stop = (*last == server).then_some(index);
                }
            }
        }
        servers
    }

    fn examine(
        &self,
        operation: &ClientCall,
        servers: &BTreeMap<usize, (Server, Option<usize>)>,
    ) -> Option<Explanation> {
        let Self { event_log, requests, names, .. } = *self;
        let start = &event_log.events[operation.start_event];
        let EventKind::ClientCall(text) = &start.kind else { return None };
        let ns = |event: usize| event_log.events[event].ns;
        let mut sent = requests.sent_by(start.node, operation.start_event..usize::MAX);
        // Ignore the client's other requests, such as its queries for the configuration.
        let key = operation.texts.first()?;
        let about_key: Vec<_> =
            sent.iter().copied().filter(|(_, call)| requests.mentions(*call, key)).collect();
        if !about_key.is_empty() {
            sent = &about_key;
        }
        // The end of the run may have interrupted the last request.
        if event_log.calls[sent.last()?.1].returned.is_none() {
            sent = &sent[..sent.len() - 1];
        }
        let &(last_event, last_call) = sent.last()?;
        if event_log.events.last()?.ns.saturating_sub(ns(last_event)) > MIN_UNRECEIVED_NS {
            return None;
        }
        let last_requests = |min_ns: u64, is_useless: &dyn Fn(usize) -> bool| {
            let count = sent.iter().rev().take_while(|(_, call)| is_useless(*call)).count();
            let tail = &sent[sent.len() - count..];
            (count >= MIN_REQUESTS && ns(last_event).saturating_sub(ns(tail[0].0)) >= min_ns)
                .then_some(tail)
        };
        let target = |call: usize| servers.get(&requests.receivers[call]?);
        let is_refused_by_one_server = |call: usize| {
            requests.receivers[call] == requests.receivers[last_call]
                && (event_log.calls[call].returned.as_ref())
                    .is_some_and(|(_, reply)| reply.as_deref().is_none_or(denies_leadership))
        };
        let one_server = last_requests(MIN_ONE_SERVER_NS, &is_refused_by_one_server)
            .zip(target(last_call))
            .filter(|(tail, (server, _))| self.has_other_leader(*server, tail[0].0));

        let (tail, behavior, suspect, result) = if let Some((tail, (server, _))) = one_server {
            let reply = tail.iter().rev().find_map(|(_, call)| event_log.calls[*call].reply());
            let result = reply.map_or("the client got no reply".to_owned(), |reply| {
                format!("the last reply was {}", format_value(reply))
            });
            let behavior = format!("tries only {}", names.server(*server));
            (tail, behavior, Some(ONE_SERVER), result)
        } else if let Some(tail) =
            last_requests(MIN_UNRECEIVED_NS, &|call| !requests.is_handled(call))
        {
            // The cluster and the stop event of each server that the client tries.
            let stops: Option<BTreeSet<_>> = (tail.iter().rev().take(MIN_REQUESTS))
                .map(|(_, call)| target(*call).and_then(|(server, stop)| stop.zip(server.cluster)))
                .collect();
            let has_running_group =
                servers.values().any(|(server, stop)| server.cluster.is_some() && stop.is_none());
            let result = "no server received these requests".to_owned();
            match stops.as_ref().and_then(BTreeSet::last).filter(|(stop, cluster)| {
                ns(last_event).saturating_sub(ns(*stop)) >= MIN_UNRECEIVED_NS
                    && has_running_group
                    && (servers.values())
                        .all(|(server, stop)| server.cluster != Some(*cluster) || stop.is_some())
            }) {
                Some(&(stop, cluster)) => {
                    let (group, time) = (names.cluster(cluster), names.time(stop));
                    let behavior = format!("keeps trying {group}, which was shut down at {time}");
                    (tail, behavior, Some(STOPPED_GROUP), result)
                }
                None => (tail, "reaches no server".to_owned(), None, result),
            }
        } else {
            let tail = last_requests(MIN_UNRECEIVED_NS, &|_| self.is_last_resort)?;
            let replies = requests.last_replies(start.node, key, tail[0].0..usize::MAX).join(", ");
            if !normalize_name(&replies).contains("wronggroup") {
                return None;
            }
            let behavior = "finds no group that serves the key".to_owned();
            (tail, behavior, Some(SHARD_NEVER_READY), format!("the last replies were {replies}"))
        };
        let client = self.lanes.node_lane(start.node)?;
        let mut headline = Headline::without_hint(format!(
            "client {client}'s {text}, called at {}, never returned, and the client {behavior}",
            names.time(operation.start_event)
        ));
        headline.hint = suspect.map(|(part, advice)| part.advise(advice).or_at([Part::Retrying]));
        let repeats = format!(
            "from {} to {}, the client sent {} requests. The last request was {}",
            names.time(tail[0].0),
            names.time(last_event),
            tail.len(),
            event_log.calls[last_call].describe()
        );
        let from_ns = ns(tail[tail.len() - FOCUSED_REQUESTS].0);
        Some(Explanation {
            lines: vec![headline.into(), repeats, result],
            listed_start_events: vec![operation.start_event],
            log_focus: LogFocus::new(key, from_ns, ns(last_event)),
        })
    }

    /// Returns whether another server in the cluster of `server` has acted as the leader after
    /// `event`.
    fn has_other_leader(&self, server: Server, event: usize) -> bool {
        self.event_log.events[event..].iter().any(|event| {
            let EventKind::RpcSent(call) = event.kind else { return false };
            let call = &self.event_log.calls[call];
            call.raft.is_some()
                && normalize_name(&call.method).contains("append")
                && (self.requests.server(call.node, self.lanes))
                    .is_some_and(|other| other.cluster == server.cluster && other != server)
        })
    }
}

/// Returns whether the JSON `reply` says that its sender is not the leader.
fn denies_leadership(reply: &[u8]) -> bool {
    let reply = normalize_name(&String::from_utf8_lossy(reply)).replace("leader\":false", "");
    reply.contains("wrongleader") || reply.contains("notleader")
}
