//! Builds the history of a key/value store from the recorded calls of its clients.
//!
//! The history of a key ends before the first event that makes the key's value uncertain. Examples
//! are a call of an unknown method with that key, a value that was not recorded, and an answer from
//! a second store. Operations that are in progress at that event have an unknown outcome. Every
//! prefix of a correct history is correct, so ending a history early never creates a violation.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use super::requests::{Requests, Server};
use super::whole_values::{Value, WholeValues};
use crate::event_log::{ClientCall, EventLog};
use crate::groups::Groups;
use crate::lanes::Lanes;
use crate::participants::{NodeId, Participants};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Method {
    Get,
    Put,
    Append,
}

/// The results of an operation that has returned.
#[derive(Clone, Default)]
pub(super) struct Outcome {
    pub(super) end_event: usize,
    /// The value that a `Get` has read, or the previous value that an `Append` has returned.
    pub(super) value: Option<Arc<str>>,
    /// The version that a `Get` has read from a versioned store.
    pub(super) version: Option<u64>,
    /// The error code that a versioned store has returned, such as `OK`.
    pub(super) code: Arc<str>,
}

pub(super) struct Operation<'a> {
    pub(super) method: Method,
    /// The client's number in the trace.
    pub(super) client: usize,
    pub(super) client_node: Option<NodeId>,
    /// The key as the trace shows it.
    pub(super) key: &'a str,
    whole_key: Arc<str>,
    /// The text that the operation writes. It is empty for a `Get`.
    pub(super) written: Arc<str>,
    /// The written value as it appears in the trace, which shortens long strings.
    pub(super) written_in_trace: &'a str,
    /// The version that a `Put` to a versioned store expects.
    pub(super) expected_version: Option<u64>,
    pub(super) start_event: usize,
    /// The values that the operation returned, or `None` if it is unknown whether the operation
    /// took effect.
    pub(super) outcome: Option<Outcome>,
    pub(super) server: Option<Server>,
    /// Whether the operation is a put that returned `ErrMaybe`, although no reply had shown its
    /// result. Such a put may never take effect.
    pub(super) is_abandoned: bool,
}

impl Operation<'_> {
    pub(super) fn is_versioned(&self) -> bool {
        self.expected_version.or(self.read_version()).is_some()
    }

    pub(super) fn read_value(&self) -> Option<&Arc<str>> {
        self.outcome.as_ref()?.value.as_ref()
    }

    pub(super) fn read_version(&self) -> Option<u64> {
        self.outcome.as_ref()?.version
    }

    pub(super) fn has_code(&self, code: &str) -> bool {
        self.outcome.as_ref().is_some_and(|outcome| &*outcome.code == code)
    }

    /// Returns the index of the event at which the operation returned, or else of its start event.
    pub(super) fn last_event(&self) -> usize {
        self.outcome.as_ref().map_or(self.start_event, |outcome| outcome.end_event)
    }

    /// Returns whether this operation returned before `other` was called.
    pub(super) fn precedes(&self, other: &Self) -> bool {
        self.outcome.is_some() && self.last_event() < other.start_event
    }
}

/// Returns the clients' key/value operations in the order of their calls. If something unknown may
/// have changed a key, such as a call of an unrecognized method, the later operations on that key
/// are left out.
pub(super) fn collect<'a>(
    values: &WholeValues,
    event_log: &'a EventLog,
    requests: &Requests<'_>,
    participants: &Participants,
    groups: &Groups,
    lanes: &Lanes,
) -> Vec<Operation<'a>> {
    let mut ends = CheckCutoffs::default();
    // The test may send its own requests, without a client. Such a request may change a key, so
    // treat each string in the request as a key, and stop checking that key from then on.
    for &(event, call) in requests.sent_by(None, 0..usize::MAX) {
        let json = str::from_utf8(&event_log.calls[call].arguments).unwrap_or_default();
        json.split('"').skip(1).step_by(2).for_each(|text| ends.end_at(text, event));
    }
    let mut operations = Vec::new();
    for call in &event_log.client_calls {
        match parse_call(call, values, event_log, lanes) {
            Some(operation) => operations.push(operation),
            None => call.texts.iter().for_each(|text| ends.end_at(text, call.start_event)),
        }
    }
    for operation in &mut operations {
        let events = operation.start_event..operation.last_event();
        operation.is_abandoned = operation.has_code("ErrMaybe")
            && requests.lacks_result(operation.client_node, operation.key, events.clone());
        operation.server = requests.answering_server(operation.client_node, operation.key, events);
    }
    interpret_write_results(&mut operations);
    // A read without an answer says nothing about the store.
    operations.retain(|operation| operation.method != Method::Get || operation.outcome.is_some());
    end_keys_at_second_store(&operations, participants, groups, &mut ends);
    operations.retain_mut(|operation| {
        let end = ends.0.get(operation.key).copied().unwrap_or(usize::MAX);
        operation.outcome.take_if(|outcome| outcome.end_event > end);
        operation.start_event < end
            && (operation.method != Method::Get || operation.outcome.is_some())
    });
    operations
}

/// Maps a key to the index of the event after which its operations can no longer be checked. Keys
/// that can be checked until the end of the run have no entry.
#[derive(Default)]
struct CheckCutoffs<'a>(HashMap<&'a str, usize>);

impl<'a> CheckCutoffs<'a> {
    fn end_at(&mut self, key: &'a str, event: usize) {
        self.0.entry(key).and_modify(|end| *end = event.min(*end)).or_insert(event);
    }
}

/// Returns the operation for `call`, or `None` unless the call has one of the known signatures.
fn parse_call<'a>(
    call: &'a ClientCall,
    values: &WholeValues,
    event_log: &EventLog,
    lanes: &Lanes,
) -> Option<Operation<'a>> {
    use Value::{Number, Text};
    let values = values.get(call.call_id)?;
    let (method, key, written, expected_version) =
        match (&*call.method, values.arguments.as_deref()?) {
            ("Get", [Text(key)]) => (Method::Get, key, None, None),
            ("Put", [Text(key), Text(text)]) => (Method::Put, key, Some(text), None),
            ("Put", [Text(key), Text(text), Number(version)]) => {
                (Method::Put, key, Some(text), Some(*version))
            }
            ("Append", [Text(key), Text(text)]) => (Method::Append, key, Some(text), None),
            _ => return None,
        };
    let mut outcome = None;
    if let Some(end_event) = call.end_event {
        let empty = Outcome { end_event, ..Outcome::default() };
        outcome = match (method, expected_version, values.results.as_deref()?) {
            (Method::Get, _, [Text(value), Number(version), Text(code)]) => {
                let value = Some(Arc::clone(value));
                let version = Some(*version);
                matches!(&**code, "OK" | "ErrNoKey").then(|| Outcome {
                    end_event,
                    value,
                    version,
                    code: Arc::clone(code),
                })
            }
            (_, Some(_), [Text(code)]) => {
                matches!(&**code, "OK" | "ErrNoKey" | "ErrVersion" | "ErrMaybe")
                    .then(|| Outcome { code: Arc::clone(code), ..empty })
            }
            (_, None, [Text(value)]) => Some(Outcome { value: Some(Arc::clone(value)), ..empty }),
            (Method::Put | Method::Append, None, []) => Some(empty),
            _ => return None,
        };
    }
    let client_node = event_log.events[call.start_event].node;
    Some(Operation {
        method,
        client: lanes.node_lane(client_node).filter(|lane| *lane >= lanes.server_count)?,
        client_node,
        key: call.texts.first()?,
        whole_key: Arc::clone(key),
        written: written.cloned().unwrap_or_default(),
        written_in_trace: call.texts.get(1).map_or("", String::as_str),
        expected_version,
        start_event: call.start_event,
        outcome,
        server: None,
        is_abandoned: false,
    })
}

/// Interprets the strings that writes return. In some labs an append returns the key's previous
/// value, and in other labs it returns the new value or an error code. The string is kept only if
/// the run shows that appends return the previous value.
fn interpret_write_results(operations: &mut [Operation<'_>]) {
    /// A returned string is recognized as the previous value if it ends with the text of a recent
    /// write to the key. This is the number of recent writes that are tried.
    const COMPARED_WRITES: usize = 16;
    let mut written = HashMap::<&str, Vec<Arc<str>>>::new();
    let (mut previous_values, mut new_values) = (0_usize, 0_usize);
    for write in operations.iter().filter(|operation| !operation.written.is_empty()) {
        let earlier = written.entry(write.key).or_default();
        let mut latest = earlier.iter().rev().take(COMPARED_WRITES);
        match write.read_value().filter(|_| write.method == Method::Append) {
            Some(value) if value.ends_with(&*write.written) => new_values += 1,
            Some(value) if latest.any(|text| value.ends_with(&**text)) => previous_values += 1,
            _ => {}
        }
        earlier.push(Arc::clone(&write.written));
    }
    for write in operations {
        let returns_value = match write.method {
            Method::Get => true,
            Method::Put => false,
            Method::Append => previous_values > new_values,
        };
        let outcome = write.outcome.as_mut().filter(|_| !returns_value);
        if let Some(text) = outcome.and_then(|outcome| outcome.value.take())
            && !matches!(&*text, "" | "OK")
            && !text.ends_with(&*write.written)
        {
            write.outcome = None;
        }
    }
}

/// Identifies one key/value store by the servers that provide it. A test may create several
/// independent stores.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Store {
    /// A single server that does not use Raft. After a restart, it counts as a different store.
    Server(NodeId),
    /// The Raft cluster with this index.
    Cluster(usize),
    /// All replica groups of a sharded service. A test may replace a cluster with a new cluster of
    /// the same name, which starts a new store. The number counts these replacements up to the
    /// creation of the group.
    ReplicaGroups(usize),
}

/// Finds the first operation on each key that may have gone to a different store than the earlier
/// operations. Records in `ends` that the key cannot be checked from that operation on.
fn end_keys_at_second_store<'a>(
    operations: &[Operation<'a>],
    participants: &Participants,
    groups: &Groups,
    ends: &mut CheckCutoffs<'a>,
) {
    // Several clusters form one store only if they have different group IDs, or if the same client
    // gets answers from several of them.
    let (mut first_clusters, mut first_group_id) = (HashMap::new(), None);
    let is_sharded = operations.iter().any(|operation| {
        let Some(Server { node, cluster: Some(cluster), .. }) = operation.server else {
            return false;
        };
        let group_id = participants.nodes[node].group.as_ref();
        *first_clusters.entry(operation.client_node).or_insert(cluster) != cluster
            || group_id.is_some_and(|id| *first_group_id.get_or_insert(id) != id)
    });
    let mut names = HashSet::new();
    let replacements: Vec<usize> = (groups.clusters.iter())
        .scan(0, |count, cluster| {
            *count += usize::from(!names.insert(&cluster.name));
            Some(*count)
        })
        .collect();
    let (mut first_stores, mut first_operations) = (HashMap::new(), HashMap::new());
    for operation in operations {
        let store = operation.server.map(|server| match server.cluster {
            Some(cluster) if is_sharded => Store::ReplicaGroups(replacements[cluster]),
            Some(cluster) => Store::Cluster(cluster),
            None => Store::Server(server.node),
        });
        let first: &Operation<'_> = first_operations.entry(operation.key).or_insert(operation);
        if store.is_some_and(|store| *first_stores.entry(operation.key).or_insert(store) != store)
            || first.is_versioned() != operation.is_versioned()
            || first.whole_key != operation.whole_key
        {
            ends.end_at(operation.key, operation.start_event);
        }
    }
}
