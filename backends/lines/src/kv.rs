//! Maps the key/value service onto the bridge. A server is a Raft with its own state machine.

use std::sync::Arc;

use kv_api::object::{Answer, Call, Init, Kv};
use labapi::{Env, Object, Submission};
use labrpc::Service;
use raft_api::Raft;
use serde_json::json;

use crate::bridge::{Launcher, Setup};
use crate::message::EventKind;
use crate::raft::{RPCS, Server, read, update};
use crate::storage::{Disks, Storage};

/// Adds the service's servers and clients to `submission`.
pub(super) fn implement(submission: Submission, launcher: Arc<Launcher>) -> Submission {
    let disks = Disks::default();
    submission.implement::<Kv, _>(move |init, Env { peers, storage, .. }| {
        let (role, me, init) = match init {
            Init::Server(me, every) | Init::ReportingServer(me, every) => {
                ("server", me, json!({ "role": "kv-server", "snapshot_every": every }))
            }
            Init::Client(id) => ("client", id as usize, json!({ "role": "kv-client" })),
        };
        let is_measured = !init["snapshot_every"].is_null();
        let storage = Storage::open(storage, (!is_measured).then_some(&disks));
        let setup = Setup { name: format!("{role} {me}"), me, init, peers, storage, rpcs: RPCS };
        Arc::new(Server(launcher.launch(setup, |action| update(action, true).map(drop))))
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
        let lab = json!({ "op": op, "key": key, "value": value });
        let value = move |result| if op == "get" { read(result, "a string") } else { Ok(None) };
        let value = self.0.ask(|id| EventKind::Call { id, lab }, value);
        Answer::Value(value.flatten().unwrap_or_default())
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        self.0.services()
    }
}
