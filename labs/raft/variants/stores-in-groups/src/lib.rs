//! A Raft that waits for its disk as little as it may.
//!
//! A disk takes [a while](timing::DISK). So one thread writes, and each write stores everything
//! that has changed since the one before began (group commit). What leaves a server must be stored
//! before, with one exception: a leader's entries. It sends them at once, streams more without
//! waiting for answers, and counts itself among those who hold them only when they are on its disk.
//!
//! A leader that hears of no majority for an election timeout steps down (CheckQuorum, §6.2 of
//! Ongaro's thesis). Before it stands for election, a server may ask the others whether they would
//! vote for it (PreVote, §9.6); whether the servers of a run do so is drawn once.
//!
//! | module | what |
//! | --- | --- |
//! | [`server`] | the contract's trait, the lock, and the threads |
//! | [`state`] | what the lock protects, and the rules for all servers |
//! | [`stable`], [`writer`] | what survives a crash, and the thread that stores it |
//! | [`election`] | timers, ballots, and those who ask first (§5.2) |
//! | [`follower`] | answers candidates and leaders (§5.3, §5.4.1) |
//! | [`leader`], [`peer`] | replicates the log (§5.3, §5.4.2); a leader's view of one follower |
//! | [`applier`] | hands committed entries to the state machine |
//! | [`timing`] | periods and bounds |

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

/// The submission.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("stores-in-groups").raft::<server::Server>()
}
