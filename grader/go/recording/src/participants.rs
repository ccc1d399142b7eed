//! Identifies the servers and clients that records refer to.
//!
//! In this crate, a *node* is a client or one incarnation of a server. A node may consist of
//! several objects, such as a key/value server and its Raft. Objects belong to the same node if one
//! constructor call creates them, or if they are in the same subprocess.

use std::collections::HashMap;

use serde_json::Value;

use crate::record::{Class, Hook, ObjectId, Record, RecordKind};
use crate::values::{Pointer, parse_json};

/// The index of a node in `Participants::nodes`.
pub(crate) type NodeId = usize;

#[derive(Debug, Default)]
pub(crate) struct Node {
    /// The name of the node's service. This is the Go package of the node's outermost constructor,
    /// or the name of the node's program.
    pub(crate) service: String,
    /// The group ID that was passed to the node's constructor, if any.
    pub(crate) group: Option<String>,
    pub(crate) me: Option<String>,
    pub(crate) is_server: bool,
    /// Whether a constructor call has been recorded for the node.
    has_constructor: bool,
}

/// Describes which node an object belongs to, and whether the object is a Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Participant {
    pub(crate) node: NodeId,
    /// The ID of the Raft instance that this object is part of, or `None` if it is not part of a
    /// Raft. The ID is the `call_id` from the record of that Raft's constructor. An object with no
    /// recorded constructor gets the ID of the object that first calls it.
    pub(crate) raft: Option<u64>,
}

#[derive(Debug, Default)]
pub(crate) struct Participants {
    pub(crate) nodes: Vec<Node>,
    objects: HashMap<ObjectId, Participant>,
    /// The node of each process, keyed by process ID. The test's own process is not included.
    processes: HashMap<u32, NodeId>,
}

/// The ID of the test's own process. It must match `firstID` in the Go runtime.
const TEST_PROCESS_ID: u32 = 5_000_000;
/// Maximum number of objects or nodes that are tracked. Additional objects are ignored.
const MAX_OBJECTS: usize = 200_000;

/// Truncates `name` to the 100 characters that a node stores.
fn truncate_name(name: &str) -> String {
    name.chars().take(100).collect()
}

/// Returns the name and the JSON value of each parameter in the record of a constructor call.
pub(crate) fn parameters<'a>(record: &Record<'a>) -> impl Iterator<Item = (&'a str, &'a [u8])> {
    record.name().split(' ').zip(record.fields()).skip(1)
}

impl Participants {
    pub(crate) fn get(&self, object: ObjectId) -> Option<Participant> {
        self.objects.get(&object).copied()
    }

    /// Returns the node that `object` belongs to, or the node of its process if the object is
    /// unknown. Returns `None` for the test itself.
    pub(crate) fn node(&self, object: ObjectId) -> Option<NodeId> {
        self.get(object)
            .map(|participant| participant.node)
            .or_else(|| self.process_node(object.process))
    }

    /// Returns the ID (see [`Participant::raft`]) of the Raft that sends a request, applies an
    /// entry or handles a call in `record`.
    pub(crate) fn acting_raft(&self, record: &Record<'_>) -> Option<u64> {
        let raft_of = |object| self.get(object)?.raft;
        match record.kind {
            RecordKind::Begin(Hook::Call) | RecordKind::End(Hook::Call) | RecordKind::Receive => {
                raft_of(record.caller)
            }
            // Ignore calls that a Raft makes to its own methods, because its state may be in the
            // middle of an update.
            RecordKind::Begin(Hook::Method | Hook::Handler)
            | RecordKind::End(Hook::Method | Hook::Handler) => {
                raft_of(record.object).filter(|raft| raft_of(record.caller) != Some(*raft))
            }
            _ => None,
        }
    }

    pub(crate) fn process_node(&self, id: u32) -> Option<NodeId> {
        self.processes.get(&id).copied()
    }

    pub(crate) fn process_record(&mut self, record: &Record<'_>) {
        if self.objects.len().max(self.nodes.len()) >= MAX_OBJECTS {
            return;
        }
        match record.kind {
            RecordKind::Program => {
                let node = self.caller_node_or_new(record);
                let program = record.name().rsplit('/').next().unwrap_or_default();
                self.nodes[node].service = truncate_name(program);
            }
            RecordKind::Begin(Hook::Constructor) => self.on_constructor(record),
            RecordKind::End(Hook::Constructor) => {
                let Some(constructed) = self.get(record.object) else { return };
                let first = record.field(0);
                let pointers = parse_json::<Pointer>(first)
                    .map(|pointer| vec![pointer])
                    .or_else(|| parse_json(first));
                for Pointer { at, .. } in pointers.unwrap_or_default() {
                    // A service's constructor may return its Raft together with the service. Keep
                    // the existing entry for that Raft.
                    let entry = self.objects.entry(record.object_at(at)).or_insert(constructed);
                    if entry.node != constructed.node || constructed.raft.is_some() {
                        *entry = constructed;
                    }
                }
            }
            RecordKind::Begin(Hook::Handler | Hook::Method)
                if self.get(record.object).is_none() =>
            {
                // The object is unknown, because its constructor has not returned yet or was not
                // recorded. Attribute the object to the caller's node, or to a new node if the
                // caller has none.
                let raft = self.get(record.caller).and_then(|participant| participant.raft);
                let node = self.caller_node_or_new(record);
                self.nodes[node].is_server |= record.class != Class::Client;
                self.objects.insert(record.object, Participant { node, raft });
            }
            _ => {}
        }
    }

    /// Returns the node of the record's caller. Creates a new node if the caller has none, for
    /// example if the caller is the test itself or a new process.
    fn caller_node_or_new(&mut self, record: &Record<'_>) -> NodeId {
        self.node(record.caller).unwrap_or_else(|| {
            if record.caller.process != TEST_PROCESS_ID {
                self.processes.insert(record.caller.process, self.nodes.len());
            }
            self.new_node()
        })
    }

    fn new_node(&mut self) -> NodeId {
        self.nodes.push(Node::default());
        self.nodes.len() - 1
    }

    fn on_constructor(&mut self, record: &Record<'_>) {
        let find_parameter = |names: &[&str]| {
            let mut matching =
                parameters(record).filter(|(name, _)| names.contains(&&*name.to_lowercase()));
            matching.find_map(|(_, value)| match parse_json(value)? {
                Value::Number(number) => Some(number.to_string()),
                Value::String(text) => Some(truncate_name(&text)),
                _ => None,
            })
        };
        let (group, me) =
            (find_parameter(&["gid", "grp", "group"]), find_parameter(&["me", "srv", "id"]));
        // A proxy that wraps an existing Raft belongs to that Raft's node, and is not a new server.
        let mut pointers = parameters(record).filter_map(|(_, value)| parse_json::<Pointer>(value));
        let wrapped = pointers.find_map(|pointer| {
            self.get(record.object_at(pointer.at)).filter(|participant| participant.raft.is_some())
        });
        let has_peers = parameters(record).any(|(_, value)| value.starts_with(b"["));
        let is_proxy = me.is_none() || record.class == Class::Raft && !has_peers;
        if let Some(Participant { node, .. }) = wrapped.filter(|_| is_proxy) {
            let raft = (record.class == Class::Raft).then_some(record.call_id);
            self.objects.insert(record.object, Participant { node, raft });
            return;
        }
        let mut id = self.caller_node_or_new(record);
        let outer = &self.nodes[id];
        let is_server = record.class != Class::Client;
        // One function may construct a whole cluster, so a different `me` value indicates a
        // different server.
        let is_other_server = outer.me.is_some() && me.is_some() && outer.me != me;
        if is_server
            && record.caller.process == TEST_PROCESS_ID
            && outer.has_constructor
            && (is_other_server || !outer.is_server)
        {
            id = self.new_node();
        }
        let node = &mut self.nodes[id];
        if !node.has_constructor || is_server && !node.is_server {
            node.service = truncate_name(record.name().split(' ').next().unwrap_or_default());
        }
        if is_server {
            (node.group, node.me) = (node.group.take().or(group), node.me.take().or(me));
        }
        (node.has_constructor, node.is_server) = (true, node.is_server || is_server);
        let raft = (record.class == Class::Raft).then_some(record.call_id);
        self.objects.insert(record.object, Participant { node: id, raft });
    }
}
