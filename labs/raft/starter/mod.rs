//! Raft, a replicated log that survives crashes, lost messages and network partitions.
//!
//! Section numbers (§) refer to the extended paper, "In Search of an Understandable Consensus
//! Algorithm". Figure 2 of the paper describes the whole algorithm on one page, and every sentence
//! in it matters.
//!
//! Implement the parts in this order. Each part has its own tests, and the tests of the earlier
//! parts must keep passing.
//!
//! 1. Write `server` (except `start` and `apply_committed`), `state`, `election`, and the
//!    heartbeats in `replication`. Tests: `part1`, `4a`.
//! 2. Write the rest of `replication`, `Server::start` and `Server::apply_committed`. Tests:
//!    `p2unit`, `part2`, and `4b` up to the first test with crashes.
//! 3. Write `persist`, which does nothing until this part. Tests: `part3`, the rest of `4b`.
//! 4. Test on a network that loses, delays and reorders messages. If the earlier parts are correct,
//!    this part needs no new code. Tests: `part4`.
//!
//! | module | contents |
//! | --- | --- |
//! | `server` | the server's threads, and the methods that clients and peers call |
//! | `state` | the state that the lock protects, and the term rule for all servers |
//! | `election` | requesting, granting and counting votes (§5.2, §5.4.1) |
//! | `replication` | sending, storing and committing log entries (§5.3, §5.4.2) |
//! | `persist` | saving and restoring the state that survives a crash |
//! | `timing` | all timeouts and intervals, with the reasons for their values |
//! | `internals` | the interface for the white-box suite `p2unit` (already written) |
//!
//! # Locking
//!
//! One mutex protects the whole `State`. Code that *needs* the lock is a method of `State`, so you
//! must hold the lock to call it. Code that waits or calls a peer must *not* hold the lock, and is
//! a method of `Server`. `State` has no access to the peers, so it cannot call a peer by mistake.
//!
//! # Common mistakes
//!
//! - **Holding the lock during an RPC.** A call to an unreachable server takes seconds. Copy the
//!   data for the request, release the lock, make the call, and then acquire the lock again.
//! - **Using a stale reply.** The term and the role may change while a call is in progress. Use a
//!   reply only if the term of its request is still the current term.
//! - **Replying before saving.** A crash erases any vote or entry that was not saved. If the server
//!   has already replied, two leaders can be elected in one term, or an acknowledged entry can be
//!   lost.
//! - **Truncating the log without a conflict.** An old AppendEntries request may arrive late.
//!   Delete entries only if an existing entry *conflicts* with an entry in the request. Never
//!   delete entries because the request has fewer entries than the log.
//! - **Treating heartbeats as a special case.** A heartbeat is an AppendEntries request without
//!   entries. It goes through the same checks, and it can fail.
//! - **Restarting the election timer too often or too rarely.** Exactly four events restart the
//!   timer: receiving a message from the *current* leader, *granting* a vote, starting an election,
//!   and stepping down as leader. A leader's timer expired long ago, so a leader that steps down
//!   without restarting the timer starts an election immediately.
//! - **Counting replicas of an entry from an earlier term** (Figure 8, §5.4.2). A leader counts
//!   replicas only for entries from its current term. Committing such an entry also commits all
//!   earlier entries.

mod election;
mod internals;
mod persist;
mod replication;
mod server;
mod state;
mod timing;

pub use server::Server;
use state::State;
