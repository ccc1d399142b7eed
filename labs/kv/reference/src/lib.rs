//! Implements the reference key/value service, as described in §8 of the extended Raft paper. Reads
//! also go through the Raft log.
//!
//! | module | purpose |
//! | --- | --- |
//! | `rpc` | the requests of clients and the replies of servers |
//! | `client` | finds the leader, and retries a request until it succeeds |
//! | `store` | the replicated state: the values, and the table that detects duplicate requests |
//! | `server` | appends requests to the log, applies them, and takes snapshots |

mod client;
mod rpc;
mod server;
mod store;

pub use client::Client;
pub use server::Server;

/// Returns the reference key/value service as a submission.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("reference-kv").kv::<Server, Client>()
}
