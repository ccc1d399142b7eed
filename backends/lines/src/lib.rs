//! Raft servers, and a key/value service on them, in any language: programs that speak JSON lines.
//!
//! Such a server is a state machine: it is told what has happened, one event at a time, and answers
//! what is to be done. The clock, the network and the storage are the run's own, so the server
//! needs no threads and no clock, and simulated time costs it nothing. `docs/languages.md`
//! describes every message.
//!
//! | module | what |
//! | --- | --- |
//! | `disk` | what servers have stored |
//! | `message` | events and actions, and the bodies of messages as JSON |
//! | `program` | one process and the conversation with it |
//! | `sealed` | keeps that process from all others |
//! | `server` | the Raft server that the process decides for |
//! | `kv` | the same process as a server or a client of the key/value service |
//! | `lives` | all that was said in a run; whether it is said again when told again |
//! | `check` | a scripted conversation with one server, which finds what it does wrong |
//! | `peer` | the submission's own fields in that conversation's messages |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "it starts processes, and lives outside the world"
)]

pub mod check;
mod disk;
mod kv;
mod lives;
mod message;
mod peer;
mod program;
pub mod sealed;
mod server;

use std::sync::Arc;

use kv_api::object::Kv;
use labapi::Submission;
use protocol::NodeCommand;
use raft_api::{Config, RaftInstance, Snapshots};

use crate::disk::Disks;
use crate::server::{Launcher, Role};
pub use lives::Lives;

/// A submission whose servers are processes of `command`, which are added to `lives`. They are
/// delayed as often as threads that are delayed at one point of choice in `delay_one_in`.
pub fn submission(command: NodeCommand, lives: Arc<Lives>, delay_one_in: u32) -> Submission {
    let launcher = Arc::new(Launcher { command, lives, disks: Disks::default(), delay_one_in });
    let [plain, compacting] = [Arc::clone(&launcher), Arc::clone(&launcher)];
    let plain = move |config: Config| {
        let raft = plain.launch(config.into(), Role::Raft);
        RaftInstance { raft, internals: None, process: None }
    };
    let compacting =
        move |config| compacting.launch(config, Role::Compacting) as Arc<dyn Snapshots>;
    let all = raft_api::object::implement(Submission::new("program"), Arc::new(plain));
    let all = raft_api::compacting::implement(all, Arc::new(compacting));
    all.implement::<Kv, _>(move |init, env| kv::launch(&launcher, init, env))
}
