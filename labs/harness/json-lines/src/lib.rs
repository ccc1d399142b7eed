//! Runs servers that are written in any language, for any lab. Each server is a program that
//! exchanges lines of JSON with the harness.
//!
//! A server is a state machine. It receives one event at a time and responds with a list of
//! actions. The harness provides the clock, the network and the storage, so the server needs no
//! threads and no clock, and waiting for simulated time costs nothing. `docs/languages.md`
//! describes every message.
//!
//! | module | purpose |
//! | --- | --- |
//! | `message` | the event and action types |
//! | `program` | sends events to one server process and reads its actions |
//! | `output` | buffers the text that a process prints during one event |
//! | `traceback` | parses an exception or a panic in the printed text |
//! | `crash` | builds the failure message for a process that has exited or hangs |
//! | `refusal` | recognizes errors that the sandbox has caused |
//! | `short_timers` | detects timers that were set in seconds instead of milliseconds |
//! | `sources` | searches the submission's files to explain a failure |
//! | `sealed` | forks the server processes and isolates them from each other |
//! | `bridge` | connects a process to the run's clock, network and storage |
//! | `storage` | the persistent state of servers |
//! | `object` | implements any contract on top of `bridge` |
//! | `raft`, `kv` | implement these two labs on top of `bridge`, with lab-specific messages |
//! | `figure2` | encodes and validates the bodies of Raft's RPCs |
//! | `transcript` | records all events and responses, and replays them to check determinism |
//! | `habits` | finds code that cannot work in a simulation, and suggests replacements |
//! | `examples` | generates example lines for the contracts that a test uses |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "it starts processes, and lives outside the world"
)]

mod bridge;
mod crash;
pub mod examples;
mod figure2;
pub mod habits;
mod kv;
mod message;
mod object;
mod output;
mod program;
mod raft;
mod refusal;
pub mod sealed;
mod short_timers;
mod sources;
mod storage;
mod traceback;
mod transcript;

use std::sync::Arc;

use labapi::Submission;

pub use bridge::{Launcher, Mode};
pub use short_timers::ShortTimer;
pub use transcript::Lives;

/// Path of this crate's source folder, as it appears in the thread locations that the runtime
/// reports.
pub const SOURCES: &str = "labs/harness/json-lines/src/";

/// Returns a submission whose servers are external processes started by `launcher`.
pub fn submission(launcher: Launcher) -> Submission {
    let launcher = Arc::new(launcher);
    let mappings = [raft::implement, kv::implement, object::implement];
    mappings.iter().fold(Submission::new("program"), |submission, implement| {
        implement(submission, Arc::clone(&launcher))
    })
}
