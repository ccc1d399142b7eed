//! The reference key/value service, as in §8 of the extended Raft paper. Reads go through the log.
//!
//! | module | what |
//! | --- | --- |
//! | `rpc` | what a client asks, and a server answers |
//! | `client` | finds the leader, and tries until it has an answer |
//! | `store` | the replicated state: values, and the table that filters duplicates |
//! | `server` | puts requests into the log, applies them, and takes snapshots |

mod client;
mod rpc;
mod server;
mod store;

pub use client::Client;
pub use server::Server;

/// The service as a submission.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("reference-kv").kv::<Server, Client>()
}
