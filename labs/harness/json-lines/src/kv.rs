//! Implements the key/value lab's contract with JSON-lines processes. Each server process contains
//! both a Raft and its state machine.

use std::sync::Arc;

use kv_api::object::{Answer, Call, Init, Kv};
use labapi::{Env, Object, Submission};
use labrpc::Service;
use raft_api::Raft;
use serde_json::json;

use crate::bridge::{Launcher, ProcessConfig};
use crate::message::EventKind;
use crate::raft::{RAFT_RPC_CODEC, Server, action_to_update, parse_reply};
use crate::storage::{Disks, Storage};

/// Adds the key/value servers and clients to `submission`.
pub(super) fn implement(submission: Submission, launcher: Arc<Launcher>) -> Submission {
    let disks = Disks::default();
    submission.implement::<Kv, _>(move |init, Env { peers, storage, .. }| {
        let (role, me, init) = match init {
            Init::Server(me, interval) | Init::ReportingServer(me, interval) => {
                ("server", me, json!({ "role": "kv-server", "snapshot_every": interval }))
            }
            Init::Client(id) => ("client", id as usize, json!({ "role": "kv-client" })),
        };
        let is_size_checked = !init["snapshot_every"].is_null();
        let storage = Storage::open(storage, (!is_size_checked).then_some(&disks));
        let config = ProcessConfig {
            name: format!("{role} {me}"),
            me,
            init_fields: init,
            peers,
            storage,
            rpc_codec: RAFT_RPC_CODEC,
        };
        Arc::new(Server(launcher.launch(config, |action| action_to_update(action, true).map(drop))))
    })
}

impl Object<Kv> for Server {
    fn call(&self, call: Call) -> Answer {
        let (op, key, value) = match call {
            Call::Get(key) => ("get", key, None),
            Call::Put(key, value) => ("put", key, Some(value)),
            Call::Append(key, value) => ("append", key, Some(value)),
            Call::Leads => {
                let (term, leads) = self.state();
                return Answer::Leads(term, leads);
            }
            Call::Kill => {
                self.kill();
                return Answer::Value(String::new());
            }
        };
        let lab_fields = json!({ "op": op, "key": key, "value": value });
        let parse_result =
            move |result| if op == "get" { parse_reply(result, "a string") } else { Ok(None) };
        let value = self.0.request(|id| EventKind::Call { id, lab: lab_fields }, parse_result);
        Answer::Value(value.flatten().unwrap_or_default())
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        self.0.services()
    }
}
