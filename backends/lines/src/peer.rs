//! Adds the submission's own fields to the scripted messages of a [check](super::check).
//!
//! A server may count on fields that its peers add to the contract's, and the script knows none of
//! them. So a second process of the same program is asked what it would answer.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::NodeCommand;
use serde_json::Value;

use super::lives::Lives;
use super::message::{Action, Event, EventKind, Saved};
use super::program::Program;

/// The scripted peer's source of extra fields.
pub(super) struct Peer<'a> {
    command: &'a NodeCommand,
    me: usize,
    servers: usize,
    /// Apart from the conversation's, which are shown and told again.
    lives: Arc<Lives>,
    /// Started by the first call.
    program: Option<Program>,
    calls: u64,
    /// The latest arguments that the checked server has sent, by method.
    sent: BTreeMap<String, Value>,
}

impl<'a> Peer<'a> {
    pub(super) fn new(command: &'a NodeCommand, me: usize, servers: usize) -> Self {
        let (lives, sent) = (Arc::default(), BTreeMap::new());
        Self { command, me, servers, lives, program: None, calls: 0, sent }
    }

    /// The scripted `result` of a call, with the extra fields that the program itself answers.
    pub(super) fn completed_result(&mut self, method: &str, args: Value, result: Value) -> Value {
        self.sent.insert(method.to_owned(), args.clone());
        completed(result, self.ask(method, args).as_ref())
    }

    /// The scripted `args`, with the extra fields that the checked server sends itself.
    pub(super) fn completed_args(&self, method: &str, args: Value) -> Value {
        completed(args, self.sent.get(method))
    }

    /// The program's result, if it answers at once. What it does wrong here, the check finds
    /// itself.
    fn ask(&mut self, method: &str, args: Value) -> Option<Value> {
        if self.calls == 0 {
            self.program = Program::start(self.command, &self.lives).ok();
            let (me, servers) = (self.me, self.servers);
            self.tell(EventKind::Init { me, servers, seed: 0, saved: Saved::new(), service: None });
        }
        self.calls += 1;
        let message = EventKind::Message { id: self.calls, method: method.to_owned(), args };
        self.tell(message)?.into_iter().find_map(|action| match action {
            Action::Reply { id, result } if id == self.calls => Some(result),
            _ => None,
        })
    }

    fn tell(&mut self, what: EventKind) -> Option<Vec<Action>> {
        let actions = self.program.as_mut()?.tell(&Event { now: 0.0, what }).ok();
        if actions.is_none() {
            self.program = None;
        }
        actions
    }
}

impl Drop for Peer<'_> {
    fn drop(&mut self) {
        self.program = None;
        self.lives.stop();
    }
}

/// `scripted`, with those fields of `own` that it lacks.
fn completed(mut scripted: Value, own: Option<&Value>) -> Value {
    let (Some(fields), Some(Value::Object(own))) = (scripted.as_object_mut(), own) else {
        return scripted;
    };
    for (name, value) in own {
        fields.entry(name).or_insert_with(|| value.clone());
    }
    scripted
}
