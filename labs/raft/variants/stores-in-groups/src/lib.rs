//! A Raft implementation that minimizes the time spent waiting for the disk.
//!
//! A disk write takes [some time](timing::DISK_WRITE_TIME). One thread does all writes, and each
//! write stores all changes since the previous write began (group commit). A server persists its
//! state before it sends a message that depends on that state. The main exception is the leader's
//! new entries. The leader sends them immediately, and streams more without waiting for replies. It
//! counts itself towards the majority only after the entries are on its disk.
//!
//! A leader steps down if no majority replies within an election timeout (CheckQuorum, §6.2 of
//! Ongaro's thesis). Before a server starts an election, it may ask its peers whether they would
//! vote for it (PreVote, §9.6). PreVote is enabled or disabled at random, once per process.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`server`] | implements the `Raft` trait, and contains the lock and the threads |
//! | [`state`] | the state that the lock protects, and the rules for all servers |
//! | [`stable`], [`writer`] | the persistent state, and the thread that writes it |
//! | [`election`] | timers, vote requests and PreVote (§5.2) |
//! | [`follower`] | handles requests from candidates and leaders (§5.3, §5.4.1) |
//! | [`leader`], [`peer`] | log replication (§5.3, §5.4.2), and its state for each follower |
//! | [`applier`] | sends committed entries to the state machine |
//! | [`timing`] | timeouts and limits |

mod applier;
mod election;
mod follower;
mod leader;
mod peer;
mod server;
mod stable;
mod state;
mod timing;
mod writer;

/// Returns this Raft implementation as a submission that the grader can test.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("stores-in-groups").raft::<server::Server>()
}
