//! Messages between a *judge* and a *node*.
//!
//! The judge is the trusted process of one run: it has the test, the network, the clock and the
//! checkers. A node is a process that nobody trusts, and hosts one life of one server. They share
//! nothing but two pipes, one each way, and speak in turns:
//!
//! ```text
//! judge  ── Turn   { now, until, quiet, events }   ─►  node
//! judge  ◄─ Report { now, wakes, waited, events }   ──  node
//! ```
//!
//! A [`Turn`] says what time it is and what has come for the node. The node works until all of its
//! threads wait, or its time is up, and answers with a [`Report`] of what it did. Meanwhile the
//! judge waits, so virtual time stands still for everybody else, and nothing ever arrives in a
//! node's past. On the real clock time stands still for nobody, and each side speaks when it has
//! something to say.
//!
//! `docs/trust.md` in the toolkit says what the judge believes of a node.
//!
//! | module | what |
//! | --- | --- |
//! | [`turn`] | the two messages, and the events that they carry |
//! | [`object`] | the object that a node hosts, and the calls that it takes |
//! | [`frame`] | messages as bytes, bounded |
//! | [`thread`] | the state of a thread |

pub mod frame;
pub mod object;
pub mod thread;
pub mod turn;

pub use object::{Call, Object, Value};
pub use serde_bytes::ByteBuf;
pub use thread::{Held, Thread, Wait};
pub use turn::{Answer, CallError, Event, MAKING, Output, Report, Start, Turn};

/// The version of this protocol. Judge and node must agree on it.
pub const VERSION: u32 = 9;
