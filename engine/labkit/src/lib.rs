//! The library for writing a lab's tests. `docs/extending.md` builds a lab with it.
//!
//! | module | what |
//! | --- | --- |
//! | [`suite`] | a lab, a suite and a test, as data |
//! | [`context`] | the context of a test: the submission, the network, steps, counters, warnings |
//! | [`cluster`] | servers that crash, restart and lose their links |
//! | [`expect`] | checks that say what was expected and what was seen |
//! | [`history`] | records clients' operations, and checks that they are linearizable |
//! | [`threads`] | threads that tests start and wait for |
//! | [`bookkeeping`] | the lock of a checker's own books |
//! | [`conduct`] | the rules for a suite's own code |
//! | [`limit`] | limits inside tests, which a course can set |
//! | [`player`] | carries out the events of a scenario |
//! | `knobs` | a scenario's network as the simulated network's constants |
//! | [`network`] | the network's own suite |

#![allow(clippy::missing_errors_doc, reason = "every error is a failed check")]

pub mod bookkeeping;
pub mod cluster;
pub mod conduct;
pub mod context;
pub mod expect;
pub mod history;
mod knobs;
pub mod limit;
pub mod network;
pub mod player;
pub mod suite;
pub mod threads;

pub use cluster::Cluster;
pub use context::{Context, Tally, Watched};
pub use knobs::knobs;
pub use limit::Limit;
pub use protocol::{Failure, FailureKind};
pub use scenario::Scenario;
pub use suite::{Explorer, Lab, Suite, Test, Together};

/// How a test, or an operation of it, ends.
pub type Result<T = (), E = Failure> = std::result::Result<T, E>;
