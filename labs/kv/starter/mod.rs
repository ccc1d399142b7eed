//! A key/value service on your Raft (§8 of the extended paper). Each call of a client must take
//! effect exactly once, at one moment between its start and its return: it is *linearizable*.
//!
//! Write it in this order, after `raft/snapshots.rs`:
//!
//! 1. `client`, `store`, and `server` without snapshots. Tests: `kv` up to `kv/crashes`.
//! 2. Snapshots in `Server::apply_all`. Tests: the rest of `kv`; `kv/bounded-memory` needs them.
//!
//! | module | what |
//! | --- | --- |
//! | `rpc` | what a client asks, and a server answers; it is written already |
//! | `client` | finds the leader, and tries until it has an answer |
//! | `store` | the replicated state: values, and the table that filters duplicates |
//! | `server` | puts requests into the log, applies them, and takes snapshots |
//!
//! # Common mistakes
//!
//! - **A read from the leader's own state.** It may have been deposed without knowing it. Put gets
//!   into the log, too.
//! - **A retry that takes effect again.** A lost reply looks like a lost request, so the log can
//!   hold one request twice. Filter duplicates when you *apply*, on every server.
//! - **Success because the index was reached.** Another leader's entry may stand there.
//! - **A snapshot without the duplicate table.** After a restart, old requests count as new.

mod client;
mod rpc;
mod server;
mod store;

pub use client::Client;
pub use server::Server;
