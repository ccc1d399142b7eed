//! A process as a server or a client of the key/value service.

use std::sync::Arc;

use kv_api::object::{Answer, Call, Init, Kv};
use labapi::{Env, Object};
use labrpc::Service;
use labrt::channel;
use raft_api::{Config, Raft, Update};

use crate::server::{Launcher, Role, Server};

/// Starts the process for one life.
pub(super) fn launch(launcher: &Launcher, init: Init, env: Env<()>) -> Arc<Server> {
    let (me, role) = match init {
        Init::Server(me, snapshot_every) | Init::ReportingServer(me, snapshot_every) => {
            (me, Role::KvServer { snapshot_every })
        }
        Init::Client(id) => (id as usize, Role::KvClient),
    };
    // The program has its own state machine.
    let (apply, _) = channel::bounded::<Update>(0);
    launcher
        .launch(Config { peers: env.peers, me, persister: env.storage, apply: apply.into() }, role)
}

impl Object<Kv> for Server {
    fn call(&self, call: Call) -> Answer {
        let value = match call {
            Call::Get(key) => self.operate("get", key, None),
            Call::Put(key, value) => self.operate("put", key, Some(value)),
            Call::Append(key, value) => self.operate("append", key, Some(value)),
            Call::Leads => {
                let (term, leads) = self.state();
                return Answer::Leads(term, leads);
            }
            Call::Kill => {
                self.kill();
                None
            }
        };
        Answer::Value(value.unwrap_or_default())
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        Raft::services(self)
    }
}
