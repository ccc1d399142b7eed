//! Defines the messages between a *judge* and a *node*.
//!
//! The judge is the trusted process of a run. It contains the test, the network, the clock and the
//! checkers. A node is an untrusted process that hosts one incarnation of one server. The two
//! processes share only a pair of pipes, one in each direction, and take turns sending messages:
//!
//! ```text
//! judge  ── Turn   { now, until, quiet, events }   ─►  node
//! judge  ◄─ Report { now, wakes, waited, events }   ──  node
//! ```
//!
//! A [`Turn`] gives the node the current time and its incoming events. The node runs until all of
//! its threads are blocked or its time is up, and then responds with a [`Report`] of what it did.
//! The judge waits during the turn, so simulated time does not advance for the other nodes, and no
//! event can arrive in a node's past. On the real clock there are no turns, and each side sends a
//! message whenever it has events.
//!
//! The judge measures the number of messages, their size, the time and the applied log entries
//! itself, so a node cannot lie about these values. The run fails if a node sends a malformed or
//! oversized message. "Known gaps" in the toolkit's `docs/trust.md` lists the facts for which the
//! judge has to trust a node.
//!
//! | module | contents |
//! | --- | --- |
//! | [`turn`] | the `Turn` and `Report` messages, and the events that they carry |
//! | [`object`] | the object that a node hosts, and the calls that it accepts |
//! | [`frame`] | encodes messages as size-limited frames |
//! | [`thread`] | the state of a thread |

#[cfg(feature = "judge")]
pub mod frame;
pub mod object;
pub mod thread;
#[cfg(feature = "judge")]
pub mod turn;

pub use object::{NodeCall, Object, Value};
pub use serde_bytes::ByteBuf;
pub use thread::{Held, Thread, Wait, WaitKind};
#[cfg(feature = "judge")]
pub use turn::{Answer, CONSTRUCTOR_CALL, CallError, Event, Output, Report, Start, Turn};

/// Version of the protocol between the judge and a node. Both must use the same version.
pub const VERSION: u32 = 11;
