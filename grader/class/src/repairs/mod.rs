//! Repairs. A repair is the instructor's edited copy of a student's work, in `OUT/repairs/ID`. It
//! is recorded as a hand-in, with the digest of the work that it repairs.
//!
//! A merge copies the shards' repairs into its own folder, and grades the repairs in that folder.
//!
//! | module | what |
//! | --- | --- |
//! | `store` | the folders, and the work that each rests on |
//! | `record` | each folder as a hand-in in the ledger |
//! | `begin` | a new repair, from `--repair` or from an edit of an unpacked folder |

mod begin;
mod record;
mod store;

pub(crate) use begin::Rows;
pub(crate) use store::Repairs;
