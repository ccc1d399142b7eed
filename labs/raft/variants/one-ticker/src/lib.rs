//! A Raft implementation with one lock and one ticker thread that drives all timers.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`server`] | implements the `Raft` trait, and contains the lock and the threads |
//! | [`state`] | the state that the lock protects, and the work of each tick |
//! | [`receive`] | handles both RPCs (Figure 2, "receiver implementation") |
//! | [`reply`] | handles the replies that a candidate or leader receives |

mod receive;
mod reply;
mod server;
mod state;

/// Returns this Raft implementation as a submission that the grader can test.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("one-ticker").raft::<server::Server>()
}
