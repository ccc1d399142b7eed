//! The events that the network, the tests and the harness leave in the trace of a run, and the
//! [lines](stderr) that the runtime leaves on standard error.
//!
//! The network and the suites write them, the pages and the log of a run are drawn from them. Each
//! type here has its writer and its reader side by side.
//!
//! | module | what |
//! | --- | --- |
//! | `event` | which events there are, and what their object and data mean |
//! | [`mod@line`] | an event as a line of a trace file |
//! | [`fields`] | the texts of steps, commands and messages, and the name of a server |
//! | [`log`] | the level and the target of a line of a submission's log |
//! | [`stderr`] | what the runtime prints when something goes wrong |
//! | `verdict` | the kinds of problems with which the runtime ends a run |

mod event;
pub mod fields;
pub mod line;
pub mod log;
pub mod stderr;
mod verdict;

pub use event::{Kind, NetworkMode, TraceEvent};
pub use fields::{Accepted, Applied, Lane, Request, ServerName, Step, Text};
pub use line::Line;
pub use verdict::VerdictKind;
