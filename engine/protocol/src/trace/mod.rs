//! Defines the events that the network, the tests and the harness write to the trace of a run. Also
//! defines the [lines](stderr) that the runtime prints to standard error.
//!
//! The HTML pages and the log of a run are generated from these events. The code that writes each
//! format is next to the code that parses it.
//!
//! | module | contents |
//! | --- | --- |
//! | `event` | the kinds of events, and the meaning of their `object` and `data` fields |
//! | [`hash`] | the text form of a trace hash, and its versions |
//! | [`mod@line`] | an event as a line of a trace file |
//! | [`fields`] | the text formats of steps, commands, messages and server names |
//! | [`log`] | the level and the target of a line in a submission's log |
//! | [`stderr`] | the error messages that the runtime prints |
//! | `verdict` | the kinds of problems for which the runtime ends a run |

mod event;
pub mod fields;
pub mod hash;
pub mod line;
pub mod log;
pub mod stderr;
mod verdict;

pub use event::{Kind, NetworkMode, TraceEvent};
pub use fields::{Accepted, Applied, Lane, Request, ServerName, Step, Text};
pub use line::Line;
pub use verdict::VerdictKind;
