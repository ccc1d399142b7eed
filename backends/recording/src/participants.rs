//! The servers and clients that records are about.
//!
//! A *node* is one life of a server, or a client. It may consist of several objects, as a key/value
//! server and its Raft do: those that one constructor makes, or all of one process.

use std::collections::HashMap;

use serde_json::Value;

use crate::record::{Class, Hook, Kind, Object, Record};
use crate::values::{Pointer, read};

/// The place of a node among all.
pub(crate) type NodeId = usize;

#[derive(Debug, Default)]
pub(crate) struct Node {
    /// The package of its outermost constructor, or its program.
    pub(crate) service: String,
    /// What that constructor was told of its group and of itself.
    pub(crate) group: Option<String>,
    pub(crate) me: Option<String>,
    pub(crate) is_server: bool,
    /// Whether a constructor has named it.
    is_made: bool,
}

/// An object's part in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Participant {
    pub(crate) node: NodeId,
    /// The number of its constructor's call, if it is a Raft.
    pub(crate) raft: Option<u64>,
}

#[derive(Debug, Default)]
pub(crate) struct Participants {
    pub(crate) nodes: Vec<Node>,
    objects: HashMap<Object, Participant>,
    /// The node that each process is, except the test's own.
    processes: HashMap<u32, NodeId>,
}

/// The id of the test's own process: `firstID` in the runtime.
const ROOT: u32 = 5_000_000;
/// More objects are not told apart.
const MOST_OBJECTS: usize = 200_000;

/// The beginning of a `name`, which is all that a node keeps of it.
fn short(name: &str) -> String {
    name.chars().take(100).collect()
}

/// The parameters of a constructor that begins, each with its name.
pub(crate) fn parameters<'a>(record: &Record<'a>) -> impl Iterator<Item = (&'a str, &'a [u8])> {
    record.name().split(' ').zip(record.fields()).skip(1)
}

impl Participants {
    pub(crate) fn of(&self, object: Object) -> Option<Participant> {
        self.objects.get(&object).copied()
    }

    /// The node of `object`, or else that of its process; none for the test itself.
    pub(crate) fn node(&self, object: Object) -> Option<NodeId> {
        self.of(object).map(|it| it.node).or_else(|| self.process(object.process))
    }

    /// The Raft that sends, applies or answers in `record`, as in [`Participant::raft`].
    pub(crate) fn acting_raft(&self, record: &Record<'_>) -> Option<u64> {
        let raft_of = |object| self.of(object)?.raft;
        match record.kind {
            Kind::Begin(Hook::Call) | Kind::End(Hook::Call) | Kind::Receive => {
                raft_of(record.caller)
            }
            // A Raft that calls itself may be halfway through a change.
            Kind::Begin(Hook::Method | Hook::Handler) | Kind::End(Hook::Method | Hook::Handler) => {
                raft_of(record.object).filter(|raft| raft_of(record.caller) != Some(*raft))
            }
            _ => None,
        }
    }

    pub(crate) fn process(&self, id: u32) -> Option<NodeId> {
        self.processes.get(&id).copied()
    }

    pub(crate) fn take(&mut self, record: &Record<'_>) {
        if self.objects.len().max(self.nodes.len()) >= MOST_OBJECTS {
            return;
        }
        match record.kind {
            Kind::Program => {
                let node = self.node_for(record);
                let program = record.name().rsplit('/').next().unwrap_or_default();
                self.nodes[node].service = short(program);
            }
            Kind::Begin(Hook::Constructor) => self.constructs(record),
            Kind::End(Hook::Constructor) => {
                let Some(made) = self.of(record.object) else { return };
                let first = record.field(0);
                let all = read::<Pointer>(first).map(|one| vec![one]).or_else(|| read(first));
                for Pointer { at, .. } in all.unwrap_or_default() {
                    // A service may return its Raft beside itself.
                    let known = self.objects.entry(record.at(at)).or_insert(made);
                    if known.node != made.node || made.raft.is_some() {
                        *known = made;
                    }
                }
            }
            Kind::Begin(Hook::Handler | Hook::Method) if self.of(record.object).is_none() => {
                // Its constructor has not returned yet, or it has none that is known.
                let raft = self.of(record.caller).and_then(|it| it.raft);
                let node = self.node_for(record);
                self.nodes[node].is_server |= record.class != Class::Client;
                self.objects.insert(record.object, Participant { node, raft });
            }
            _ => {}
        }
    }

    /// The node of the record's caller; a new one if that is the test.
    fn node_for(&mut self, record: &Record<'_>) -> NodeId {
        self.node(record.caller).unwrap_or_else(|| {
            if record.caller.process != ROOT {
                self.processes.insert(record.caller.process, self.nodes.len());
            }
            self.new_node()
        })
    }

    fn new_node(&mut self) -> NodeId {
        self.nodes.push(Node::default());
        self.nodes.len() - 1
    }

    fn constructs(&mut self, record: &Record<'_>) {
        let told = |names: &[&str]| {
            let mut all = parameters(record).filter(|(it, _)| names.contains(&&*it.to_lowercase()));
            all.find_map(|(_, value)| match read(value)? {
                Value::Number(number) => Some(number.to_string()),
                Value::String(text) => Some(short(&text)),
                _ => None,
            })
        };
        let (group, me) = (told(&["gid", "grp", "group"]), told(&["me", "srv", "id"]));
        // A proxy in front of a Raft is no further server.
        let mut given = parameters(record).filter_map(|(_, value)| read::<Pointer>(value));
        let wrapped = given.find_map(|it| self.of(record.at(it.at)).filter(|it| it.raft.is_some()));
        let has_peers = parameters(record).any(|(_, value)| value.starts_with(b"["));
        let is_proxy = me.is_none() || record.class == Class::Raft && !has_peers;
        if let Some(Participant { node, .. }) = wrapped.filter(|_| is_proxy) {
            let raft = (record.class == Class::Raft).then_some(record.number);
            self.objects.insert(record.object, Participant { node, raft });
            return;
        }
        let mut id = self.node_for(record);
        let outer = &self.nodes[id];
        let is_server = record.class != Class::Client;
        // A function may make a whole cluster.
        let is_another = outer.me.is_some() && me.is_some() && outer.me != me;
        if is_server
            && record.caller.process == ROOT
            && outer.is_made
            && (is_another || !outer.is_server)
        {
            id = self.new_node();
        }
        let node = &mut self.nodes[id];
        if !node.is_made || is_server && !node.is_server {
            node.service = short(record.name().split(' ').next().unwrap_or_default());
        }
        if is_server {
            (node.group, node.me) = (node.group.take().or(group), node.me.take().or(me));
        }
        (node.is_made, node.is_server) = (true, node.is_server || is_server);
        let raft = (record.class == Class::Raft).then_some(record.number);
        self.objects.insert(record.object, Participant { node: id, raft });
    }
}
