//! The program that hosts a submission, and knows no test.
//!
//! A judge starts it. Most of its processes are *nodes*: each hosts one life of one server, speaks
//! the [node protocol](protocol::node) with the judge, and has nothing else to do with anybody.
//! Inside it is a simulated world, whose time is the judge's.
//!
//! | module | what |
//! | --- | --- |
//! | [`program`] | the part that each process of the program plays |
//! | [`offer`] | the contracts that the submission implements |
//! | [`private`] | keeps pipes of a process from the submission in it |
//! | [`template`] | the process from which lives are split off |
//! | [`spawner`] | the judge's end of that process |
//! | [`output_reader`] | a node's reports and output, in the order in which they come |
//! | `life` | one life, from its first event to its end: [`live`] |
//! | [`answer`] | answers to requests |
//! | `prints` | copies printed lines into the trace |
//! | `mail` | events from the judge, and outputs for it |
//! | `link` | the pipes, and the judge as host of the world |
//! | `verdict` | faults that the runtime finds, as the protocol writes them |
//! | `debugger` | waits for gdb |
//! | [`log`] | where `tracing` events go |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "it makes the world and speaks for it: its own locks are no points of choice"
)]

pub mod answer;
#[doc(hidden)]
pub mod debugger;
mod life;
mod link;
pub mod log;
mod mail;
pub mod offer;
pub mod output_reader;
#[doc(hidden)]
pub mod prints;
pub mod private;
pub mod program;
pub mod spawner;
pub mod template;
mod verdict;

pub use life::live;
pub use link::Pipes;
pub use program::main;

/// Makes the submission. It is called only where the submission's code may run.
pub type Make = &'static (dyn Fn() -> labapi::Submission + Sync);

/// Turns a package's `submission()` into a [`Make`].
pub fn maker<S: Into<labapi::Submission> + 'static>(submission: fn() -> S) -> Make {
    Box::leak(Box::new(move || submission().into()))
}
