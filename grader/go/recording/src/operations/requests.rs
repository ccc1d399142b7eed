//! Finds the RPCs that a client sent during an operation, and the server that answered them.

use std::collections::HashMap;
use std::ops::Range;

use serde_json::{Map, Value};

use crate::deliveries::Deliveries;
use crate::event_log::{EventKind, EventLog};
use crate::groups::Groups;
use crate::lanes::Lanes;
use crate::participants::NodeId;
use crate::values::{format_value, parse_json};

/// Maximum number of RPCs that are searched for the reply to one operation. The search starts with
/// the operation's last RPC.
const MAX_SEARCHED_CALLS: usize = 64;

/// One incarnation of a server.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Server {
    /// The server's number in the trace.
    pub(super) lane: usize,
    pub(super) node: NodeId,
    /// The index of the server's Raft cluster in `Groups::clusters`, if the server has a Raft.
    pub(super) cluster: Option<usize>,
}

/// Returns the index of the Raft cluster of each node that has a Raft.
pub(super) fn clusters_by_node(groups: &Groups) -> HashMap<NodeId, usize> {
    let mut pairs: Vec<_> = groups.rafts.values().map(|raft| (raft.node, raft.group)).collect();
    // Sort the pairs, so that a node with several Rafts always gets the same cluster.
    pairs.sort_unstable();
    pairs.into_iter().collect()
}

/// Returns whether the recorded message or command `text` has a field with this non-empty `value`.
pub(super) fn has_field(text: &str, value: &str) -> bool {
    text.match_indices(value).any(|(start, _)| {
        let (before, after) = (&text[..start], &text[start + value.len()..]);
        before.ends_with('"') && after.starts_with('"') && !after.starts_with("\":")
            || before.ends_with(':') && after.starts_with([' ', '}']) && !before.ends_with("\":")
    })
}

/// Returns whether the field `name` of a request may change when the request is sent again.
fn may_change(name: &str) -> bool {
    const WORDS: [&str; 8] = ["conf", "cfg", "leader", "server", "gid", "time", "retr", "attempt"];
    let name = name.to_lowercase();
    name == "num" || WORDS.iter().any(|word| name.contains(word))
}

/// Returns whether the field `name` of a request contains the key, the value or the kind of the
/// operation. Such a field does not identify the request.
fn is_payload(name: &str) -> bool {
    let name = name.to_lowercase();
    ["key", "val", "op", "type"].iter().any(|word| name.starts_with(word))
        && !["id", "seq", "num", "index"].iter().any(|word| name.ends_with(word))
}

fn format_fields(fields: &Map<String, Value>) -> String {
    let texts: Vec<_> = fields.iter().map(|(name, value)| format!("{name}:{value}")).collect();
    texts.join(" ")
}

/// The RPCs of a run, indexed by their sender.
pub(super) struct Requests<'a> {
    event_log: &'a EventLog,
    /// For each sender, the event index and the call index of each RPC, in chronological order.
    by_sender: HashMap<Option<NodeId>, Vec<(usize, usize)>>,
    /// The server that handled each call, keyed by the call's index.
    handlers: HashMap<usize, Server>,
    /// For each call, the trace lane of the server that the request was sent to, if known.
    pub(super) receivers: Vec<Option<usize>>,
    clusters: HashMap<NodeId, usize>,
}

impl<'a> Requests<'a> {
    pub(super) fn new(event_log: &'a EventLog, groups: &Groups, lanes: &Lanes) -> Self {
        let deliveries = Deliveries::from_event_log(event_log, groups, lanes);
        let clusters = clusters_by_node(groups);
        let (mut by_sender, mut handlers) = (HashMap::<_, Vec<_>>::new(), HashMap::new());
        for (index, event) in event_log.events.iter().enumerate() {
            if let EventKind::RpcSent(call) = event.kind {
                by_sender.entry(event.node).or_default().push((index, call));
            } else if let Some(call) = deliveries.call_by_handler.get(&index)
                && let Some((node, lane)) = event.node.zip(lanes.node_lane(event.node))
            {
                handlers
                    .insert(*call, Server { lane, node, cluster: clusters.get(&node).copied() });
            }
        }
        Self { event_log, by_sender, handlers, receivers: deliveries.receivers, clusters }
    }

    /// Returns the server that `node` is, or `None` for a client.
    pub(super) fn server(&self, node: Option<NodeId>, lanes: &Lanes) -> Option<Server> {
        let lane = lanes.node_lane(node).filter(|lane| *lane < lanes.server_count)?;
        Some(Server { lane, node: node?, cluster: self.clusters.get(&node?).copied() })
    }

    pub(super) fn is_handled(&self, call: usize) -> bool {
        self.handlers.contains_key(&call)
    }

    /// Returns the event index and the call index of each RPC that `sender` sent during `events`.
    pub(super) fn sent_by(
        &self,
        sender: Option<NodeId>,
        events: Range<usize>,
    ) -> &[(usize, usize)] {
        let all = self.by_sender.get(&sender).map_or(&[][..], Vec::as_slice);
        let position = |limit| all.partition_point(|(event, _)| *event < limit);
        &all[position(events.start)..position(events.end)]
    }

    pub(super) fn mentions(&self, call: usize, key: &str) -> bool {
        str::from_utf8(&self.event_log.calls[call].arguments).is_ok_and(|json| has_field(json, key))
    }

    /// Returns the server that sent the last reply about `key` to `client` during `events`. If no
    /// request shows the key, returns the server that sent the last reply of any kind.
    pub(super) fn answering_server(
        &self,
        client: Option<NodeId>,
        key: &str,
        events: Range<usize>,
    ) -> Option<Server> {
        let end = events.end;
        let calls = self.sent_by(client, events).iter().rev().take(MAX_SEARCHED_CALLS);
        let replies = calls.filter_map(|&(_, call)| match self.event_log.calls[call].returned {
            Some((event, Some(_))) if event < end => Some((self.mentions(call, key), event, call)),
            _ => None,
        });
        self.handlers.get(&replies.max()?.2).copied()
    }

    /// Returns the indices of the calls about `key` that `client` sent during `events`.
    pub(super) fn attempts(
        &self,
        client: Option<NodeId>,
        key: &str,
        events: Range<usize>,
    ) -> Vec<usize> {
        let calls = self.sent_by(client, events).iter().map(|(_, call)| *call);
        calls.filter(|call| self.mentions(*call, key)).collect()
    }

    /// Compares the first and the last request about `key` that `client` sent during `events`.
    /// Returns the name of a field that differs, and its two values. Fields that may change in a
    /// correct retry, such as the number of a configuration, are ignored.
    pub(super) fn changed_field(
        &self,
        client: Option<NodeId>,
        key: &str,
        events: Range<usize>,
    ) -> Option<(String, [Value; 2])> {
        let attempts = self.attempts(client, key, events);
        let (first, mut last) = (self.fields(*attempts.first()?)?, self.fields(*attempts.last()?)?);
        first.into_iter().find_map(|(name, old)| {
            let new = last.remove(&name).filter(|new| *new != old && !may_change(&name))?;
            Some((name, [old, new]))
        })
    }

    /// Returns whether the requests about `key` that `client` sent during `events` may carry a
    /// correct request ID. Such a field is equal in all of these attempts, but has another value in
    /// a different request of the client. The key, the value and the operation's name do not count.
    pub(super) fn may_have_stable_id(
        &self,
        client: Option<NodeId>,
        key: &str,
        events: Range<usize>,
    ) -> bool {
        let attempts = self.attempts(client, key, events.clone());
        let mut all_fields = attempts.iter().filter_map(|call| self.fields(*call));
        let mut stable = all_fields.next().unwrap_or_default();
        all_fields.for_each(|fields| stable.retain(|name, value| fields.get(name) == Some(value)));
        stable.retain(|name, _| !is_payload(name));
        let earlier = self.sent_by(client, 0..events.start).iter().rev().take(MAX_SEARCHED_CALLS);
        let later = self.sent_by(client, events.end..usize::MAX).iter().take(MAX_SEARCHED_CALLS);
        let others: Vec<_> =
            earlier.chain(later).filter_map(|(_, call)| self.fields(*call)).collect();
        stable.iter().any(|(name, value)| {
            let mut other_values = others.iter().filter_map(|fields| fields.get(name)).peekable();
            other_values.peek().is_none() || other_values.any(|other| other != value)
        })
    }

    /// Returns whether `client` sent requests about `key` during `events`, but got no reply with
    /// the result of a versioned put.
    pub(super) fn lacks_result(
        &self,
        client: Option<NodeId>,
        key: &str,
        events: Range<usize>,
    ) -> bool {
        let attempts = self.attempts(client, key, events);
        let mut replies = attempts.iter().filter_map(|call| self.event_log.calls[*call].reply());
        let has_result = |reply: &[u8]| {
            let reply = String::from_utf8_lossy(reply);
            ["OK", "ErrVersion", "ErrNoKey", "ErrMaybe"].iter().any(|code| has_field(&reply, code))
        };
        !attempts.is_empty() && !replies.any(has_result)
    }

    /// Finds the first request about `key` that `client` sent during `events`, and formats its ID
    /// fields, such as `ClientID:7 Seq:1`. Returns `None` if the request has no client ID field.
    pub(super) fn identity(
        &self,
        client: Option<NodeId>,
        key: &str,
        events: Range<usize>,
    ) -> Option<String> {
        let names_client =
            |name: &str| ["client", "clerk"].iter().any(|word| name.to_lowercase().contains(word));
        let mut fields = self.fields(*self.attempts(client, key, events).first()?)?;
        fields.retain(|name, _| !may_change(name) && !is_payload(name));
        fields.keys().any(|name| names_client(name)).then(|| format_fields(&fields))
    }

    /// Formats the error fields of the last reply about `key` that `client` received during
    /// `events`, such as `Err:3`. Returns `None` if there is no reply with such a field.
    pub(super) fn last_status(
        &self,
        client: Option<NodeId>,
        key: &str,
        events: Range<usize>,
    ) -> Option<String> {
        let calls = self.sent_by(client, events.clone()).iter().rev().take(MAX_SEARCHED_CALLS);
        let replies = calls.filter_map(|&(_, call)| match &self.event_log.calls[call].returned {
            Some((event, Some(reply))) if *event < events.end && self.mentions(call, key) => {
                Some((*event, reply))
            }
            _ => None,
        });
        let mut fields: Map<String, Value> = parse_json(replies.max()?.1)?;
        fields.retain(|name, _| {
            let name = name.to_lowercase();
            ["err", "status", "success", "wrong"].iter().any(|word| name.starts_with(word))
        });
        (!fields.is_empty()).then(|| format_fields(&fields))
    }

    fn fields(&self, call: usize) -> Option<Map<String, Value>> {
        parse_json(&self.event_log.calls[call].arguments)
    }

    /// Returns the distinct texts of the last replies about `key` that `client` has received during
    /// `events`.
    pub(super) fn last_replies(
        &self,
        client: Option<NodeId>,
        key: &str,
        events: Range<usize>,
    ) -> Vec<String> {
        const MAX_REPLIES: usize = 3;
        let mut replies = Vec::new();
        for call in self.attempts(client, key, events).into_iter().rev().take(MAX_SEARCHED_CALLS) {
            if let Some((_, Some(reply))) = &self.event_log.calls[call].returned {
                let text = format_value(reply);
                if replies.len() < MAX_REPLIES && !replies.contains(&text) {
                    replies.push(text);
                }
            }
        }
        replies
    }

    /// Returns two counts. The first is the number of requests about `key` that `client` sent
    /// during `events`. The second is how many of them a server handled without its reply reaching
    /// the client.
    pub(super) fn count_attempts(
        &self,
        client: Option<NodeId>,
        key: &str,
        events: Range<usize>,
    ) -> (usize, usize) {
        let calls = self.attempts(client, key, events);
        let has_lost_reply = |call: &&usize| {
            self.handlers.contains_key(call)
                && matches!(self.event_log.calls[**call].returned, Some((_, None)))
        };
        (calls.len(), calls.iter().filter(has_lost_reply).count())
    }
}
