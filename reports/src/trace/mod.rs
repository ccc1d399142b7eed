//! The events of one run: its full trace, read into a model and shown in columns.
//!
//! ```text
//! trace file ─► line    one JSON object
//!            ─► read    events of servers and messages; calls joined by their number; roles
//!            ─► select  what is to be seen
//!            ─► digest  what belongs together in one entry; idle heartbeats counted
//!            ─► rows    each in words; what servers do alike is one row
//!            ─► columns one column a server
//! ```
//!
//! | module | what |
//! | --- | --- |
//! | [`model`] | the events of a run |
//! | `read` | from lines to events |
//! | `cluster` | who runs and who can reach whom |
//! | `roles` | who leads, as far as traffic shows |
//! | `progress` | when a run stopped making progress |
//! | `pings` | messages of any lab that only repeat themselves |
//! | [`select`] | which events are shown |
//! | `digest` | events that belong together, as one |
//! | `rows` | entries as rows of text |
//! | `words` | an event in words |
//! | [`columns`] | the text for a person |
//! | `list` | the same rows, one line each |

pub(crate) mod cluster;
pub mod columns;
mod digest;
#[doc(hidden)]
pub mod list;
pub mod model;
mod pings;
mod progress;
mod read;
mod roles;
mod rows;
pub mod select;
pub(crate) mod words;

pub use model::Trace;
pub use read::ReadError;
pub use select::Selection;
