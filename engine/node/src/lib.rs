//! The program that hosts a submission's code. It contains no tests.
//!
//! A judge starts this program. Most of its processes are *nodes*. Each node hosts one incarnation
//! of one server, from its start to its crash. A node communicates only with the judge, using the
//! [node protocol](protocol::node). It runs a simulation whose clock the judge controls.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`program`] | the entry point, which selects the role of each process |
//! | [`offer`] | lists the contracts that the submission implements |
//! | [`private`] | hides a process's pipes from the submission's code |
//! | [`template`] | the template process, which forks a node for each incarnation |
//! | [`spawner`] | the judge's handle to the template process |
//! | [`proxy`] | the judge's proxy for one node, which sends events and handles outputs |
//! | [`pipe`] | reads and writes the pipes between the judge and a node |
//! | [`output_reader`] | reads a node's reports and printed output in order |
//! | `incarnation` | runs one incarnation of a server, in [`run_incarnation`] |
//! | `answer` | converts RPC results between `labrpc` and the node protocol |
//! | `prints` | copies printed lines into the trace |
//! | `mailbox` | queues events from the judge and outputs for the judge |
//! | `link` | connects the node's simulation to the judge |
//! | `verdict` | converts failures to protocol messages and back |
//! | `debugger` | waits for gdb to attach |
//! | [`log`] | writes `tracing` events to the log |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "it makes the world and speaks for it: its own locks are no points of choice"
)]

mod answer;
pub mod debugger;
mod incarnation;
mod link;
pub mod log;
mod mailbox;
pub mod offer;
pub mod output_reader;
pub mod pipe;
pub mod prints;
pub mod private;
pub mod program;
pub mod proxy;
pub mod spawner;
pub mod template;
mod verdict;

pub use incarnation::run_incarnation;
pub use labrt::worker::Allocator;
pub use link::Pipes;
pub use program::main;

/// A function that creates the submission. It is called only in processes that may run the
/// submission's code.
pub type Make = &'static (dyn Fn() -> labapi::Submission + Sync);

/// Wraps a package's `submission()` function in a [`Make`].
pub fn maker<S: Into<labapi::Submission> + 'static>(submission: fn() -> S) -> Make {
    Box::leak(Box::new(move || submission().into()))
}
