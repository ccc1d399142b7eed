// Only rustdoc reads the README, so a copy of `src` alone still compiles as a submission.
#![cfg_attr(doc, doc = include_str!("../README.md"))]
//!
//! ## Source code
//!
//! This crate is also the solution of the Raft lab, so these pages omit its source code. In a clone
//! of the repository, start reading at `raft/src/lib.rs`.
#![doc(html_no_source)]

// This implementation follows Figure 2 of the extended Raft paper, and adds the conflict hint of
// §5.3 and the snapshots of §7. Section numbers (§) refer to that paper.
//
// Read the modules in this order:
//
// | module | contents |
// | --- | --- |
// | `state` | the state that the lock protects, and the term rule for all servers |
// | `role` | follower, candidate and leader, and the three role transitions (Figure 4) |
// | `vote` | the RequestVote handler (§5.2, §5.4.1) |
// | `election` | how a candidate requests and counts votes (§5.2) |
// | `append` | the AppendEntries handler (§5.3) |
// | `replication` | how a leader sends AppendEntries and handles the replies (§5.3) |
// | `progress` | a leader's record of one follower, and when the next message is due |
// | `commit` | the rule for committing entries (§5.3, §5.4.2) |
// | `apply` | delivery of committed entries to the state machine |
// | `snapshot` | log compaction and InstallSnapshot (§7, Figure 13) |
// | `log` | the log and its indices |
// | `persist`, `image` | the state that survives a crash, and its encoding |
// | `server`, `lock` | the server, its threads and its single lock |
// | `timer`, `calls` | the election timer, and the limit on outstanding RPCs |
// | `timing` | all timeouts and limits, with the reasons for their values |
// | `invariants` | conditions that must be true whenever the lock is free |
// | `internals` | the white-box interface for unit tests |
//
// # Locking
//
// Courses annotate functions with "requires the lock" or "excludes the lock". This crate uses
// types instead. A function that *requires* the lock is a method of `State`, and a server's
// `State` is only accessible through `Server::lock`. A function that *excludes* the lock is a
// method of `Server`. Such a function must be called without the lock, because it waits, calls a
// peer, or acquires the lock itself. `State` has no reference to its server, so a function that
// requires the lock cannot call a function that excludes it.
//
// # Persistence
//
// The RPC handlers do not save the state explicitly. Each change to the term, the vote or the log
// marks the state as changed, and changed state is saved when the lock is released. As a result,
// no other thread or server can observe a change before it is saved.

mod append;
mod apply;
mod calls;
mod commit;
mod election;
#[cfg(test)]
mod fixtures;
mod image;
mod internals;
mod invariants;
mod lock;
mod log;
mod persist;
mod progress;
mod replication;
mod role;
mod server;
mod snapshot;
mod state;
mod timer;
pub mod timing;
mod vote;

pub use contracts::raft::{
    ApplyMsg, Command, Config, LogIndex, Persister, Raft, ServerId, Snapshot, Snapshots, Started,
    Term, Update, Updates,
};
pub use server::Server;

/// Returns the reference Raft as a submission. The submission supports snapshots, and exposes its
/// internals to the white-box test suite.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("reference-raft").open_raft::<Server>().raft_snapshots::<Server>()
}
