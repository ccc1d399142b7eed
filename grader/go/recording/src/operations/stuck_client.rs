//! Finds a client that keeps sending a request to servers that cannot execute it.

use std::collections::{BTreeMap, BTreeSet};

use protocol::LogFocus;
use protocol::hint::{Explanation as Headline, Part};

use super::Explanation;
use super::requests::{Requests, Server};
use super::suspects::{ONE_SERVER, SHARD_NEVER_READY, STOPPED_GROUP, Suspect};
use super::wording::Names;
use crate::Diagnosis;
use crate::event_log::{ClientCall, EventKind, EventLog};
use crate::lanes::Lanes;
use crate::participants::NodeId;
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

/// Maps each lane to its last incarnation, and to the event that stopped that incarnation.
type FinalServers = BTreeMap<usize, (Server, Option<usize>)>;

/// A client's request, as the index of the event that sent it and the index of its RPC call.
type SentRequest = (usize, usize);

/// The way in which a client is stuck.
struct Finding<'a> {
    /// The useless requests that the client sent in a row at the end of the run.
    tail: &'a [SentRequest],
    /// The client's mistake, such as "reaches no server". The message puts the words "the client"
    /// in front of this text.
    behavior: String,
    suspect: Option<Suspect>,
    /// A sentence about the replies to the requests in `tail`.
    result: String,
}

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

    fn final_servers(&self) -> FinalServers {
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

    /// Describes `operation` if its client is stuck.
    fn examine(&self, operation: &ClientCall, servers: &FinalServers) -> Option<Explanation> {
        let Self { event_log, names, .. } = *self;
        let start = &event_log.events[operation.start_event];
        let EventKind::ClientCall(text) = &start.kind else { return None };
        let key = operation.texts.first()?;
        let sent = self.sent_requests(operation, key)?;
        let &(last_event, last_call) = sent.last()?;
        if event_log.events.last()?.ns.saturating_sub(self.ns(last_event)) > MIN_UNRECEIVED_NS {
            return None;
        }
        let Finding { tail, behavior, suspect, result } = self
            .find_only_one_server(&sent, servers)
            .or_else(|| self.find_unreceived(&sent, servers))
            .or_else(|| self.find_unserved_key(&sent, start.node, key))?;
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
        let from_ns = self.ns(tail[tail.len() - FOCUSED_REQUESTS].0);
        Some(Explanation {
            diagnosis: Diagnosis::new(headline, [repeats, result]),
            listed_start_events: vec![operation.start_event],
            log_focus: LogFocus::new(key, from_ns, self.ns(last_event)),
        })
    }

    /// Returns the requests that the client has sent for `operation`, whose key is `key`.
    fn sent_requests(&self, operation: &ClientCall, key: &str) -> Option<Vec<SentRequest>> {
        let client = self.event_log.events[operation.start_event].node;
        let all = self.requests.sent_by(client, operation.start_event..usize::MAX);
        // Ignore the client's other requests, such as its queries for the configuration.
        let about_key: Vec<_> =
            all.iter().copied().filter(|(_, call)| self.requests.mentions(*call, key)).collect();
        let mut sent = if about_key.is_empty() { all.to_vec() } else { about_key };
        // The end of the run may have interrupted the last request.
        if self.event_log.calls[sent.last()?.1].returned.is_none() {
            sent.pop();
        }
        Some(sent)
    }

    /// Detects a client that tries only one server, although another server is the leader.
    fn find_only_one_server<'s>(
        &self,
        sent: &'s [SentRequest],
        servers: &FinalServers,
    ) -> Option<Finding<'s>> {
        let Self { event_log, requests, names, .. } = *self;
        let receiver = requests.receivers[sent.last()?.1]?;
        let is_refused_by_receiver = |call: usize| {
            requests.receivers[call] == Some(receiver)
                && (event_log.calls[call].returned.as_ref())
                    .is_some_and(|(_, reply)| reply.as_deref().is_none_or(denies_leadership))
        };
        let tail = self.useless_tail(sent, MIN_ONE_SERVER_NS, is_refused_by_receiver)?;
        let &(server, _) = servers.get(&receiver)?;
        if !self.has_other_leader(server, tail[0].0) {
            return None;
        }
        let reply = tail.iter().rev().find_map(|(_, call)| event_log.calls[*call].reply());
        let result = reply.map_or("the client got no reply".to_owned(), |reply| {
            format!("the last reply was {}", format_value(reply))
        });
        let behavior = format!("tries only {}", names.server(server));
        Some(Finding { tail, behavior, suspect: Some(ONE_SERVER), result })
    }

    /// Detects a client whose requests no server receives, for example because the client keeps
    /// trying a group that was shut down.
    fn find_unreceived<'s>(
        &self,
        sent: &'s [SentRequest],
        servers: &FinalServers,
    ) -> Option<Finding<'s>> {
        let Self { requests, names, .. } = *self;
        let tail = self.useless_tail(sent, MIN_UNRECEIVED_NS, |call| !requests.is_handled(call))?;
        let last_ns = self.ns(tail.last()?.0);
        let target = |call: usize| servers.get(&requests.receivers[call]?);
        // The cluster and the stop event of each server that the client tries.
        let stops: Option<BTreeSet<_>> = (tail.iter().rev().take(MIN_REQUESTS))
            .map(|(_, call)| target(*call).and_then(|(server, stop)| stop.zip(server.cluster)))
            .collect();
        let has_running_group =
            servers.values().any(|(server, stop)| server.cluster.is_some() && stop.is_none());
        let stopped_group = stops.as_ref().and_then(BTreeSet::last).filter(|(stop, cluster)| {
            last_ns.saturating_sub(self.ns(*stop)) >= MIN_UNRECEIVED_NS
                && has_running_group
                && (servers.values())
                    .all(|(server, stop)| server.cluster != Some(*cluster) || stop.is_some())
        });
        let behavior = stopped_group.map_or("reaches no server".to_owned(), |&(stop, cluster)| {
            let group = names.cluster(cluster);
            let time = names.time(stop);
            format!("keeps trying {group}, which was shut down at {time}")
        });
        let result = "no server received these requests".to_owned();
        Some(Finding { tail, behavior, suspect: stopped_group.map(|_| STOPPED_GROUP), result })
    }

    /// Detects a client that is told that `key` belongs to another group.
    fn find_unserved_key<'s>(
        &self,
        sent: &'s [SentRequest],
        client: Option<NodeId>,
        key: &str,
    ) -> Option<Finding<'s>> {
        let tail = self.useless_tail(sent, MIN_UNRECEIVED_NS, |_| self.is_last_resort)?;
        let replies = self.requests.last_replies(client, key, tail[0].0..usize::MAX).join(", ");
        normalize_name(&replies).contains("wronggroup").then(|| Finding {
            tail,
            behavior: "finds no group that serves the key".to_owned(),
            suspect: Some(SHARD_NEVER_READY),
            result: format!("the last replies were {replies}"),
        })
    }

    /// Returns the requests at the end of `sent` whose calls satisfy `is_useless`. Returns `None`
    /// if there are fewer than [`MIN_REQUESTS`], or if they span less than `min_ns` nanoseconds.
    fn useless_tail<'s>(
        &self,
        sent: &'s [SentRequest],
        min_ns: u64,
        is_useless: impl Fn(usize) -> bool,
    ) -> Option<&'s [SentRequest]> {
        let count = sent.iter().rev().take_while(|(_, call)| is_useless(*call)).count();
        let tail = &sent[sent.len() - count..];
        let span_ns = self.ns(tail.last()?.0).saturating_sub(self.ns(tail[0].0));
        (count >= MIN_REQUESTS && span_ns >= min_ns).then_some(tail)
    }

    /// Returns the time of `event`, in nanoseconds.
    fn ns(&self, event: usize) -> u64 {
        self.event_log.events[event].ns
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
