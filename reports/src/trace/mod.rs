//! Parses the full trace of one run into a model, and displays it with one column per server.
//!
//! ```text
//! trace file ─► line    one JSON object per line
//!            ─► read    builds events, joins the lines of each RPC, and infers roles
//!            ─► select  filters the events
//!            ─► digest  groups related events into entries, and counts idle heartbeats
//!            ─► rows    formats the entries, and merges identical entries of several servers
//!            ─► columns prints one column per server
//! ```
//!
//! | module | contents |
//! | --- | --- |
//! | [`model`] | the types for the events of a run |
//! | `read` | parses trace lines into events |
//! | `actors` | reads the calls of a test without a cluster |
//! | `cluster` | tracks which servers are running and connected |
//! | `roles` | infers each server's Raft role from its messages |
//! | `progress` | finds the time at which a run stopped making progress |
//! | `pings` | detects repeated identical RPCs in any lab |
//! | [`select`] | filters the events to show |
//! | `narrow` | finds the events of one key, one client or one group |
//! | `command_origins` | finds the RPC behind each accepted or applied command |
//! | `digest` | groups related events into one entry |
//! | `rows` | converts entries to rows of text |
//! | `words` | formats an event as text |
//! | `server_states` | tracks each server's role and connectivity while the rows are printed |
//! | [`columns`] | prints the rows, with one column per server if there is room |
//! | `list` | returns the same rows as a list, one line per row |

mod actors;
pub(crate) mod cluster;
pub mod columns;
mod command_origins;
mod digest;
pub mod list;
pub mod model;
mod narrow;
mod pings;
mod progress;
mod read;
mod roles;
mod rows;
pub mod select;
mod server_states;
pub(crate) mod words;

pub use model::Trace;
pub use read::ReadError;
pub use select::Selection;
