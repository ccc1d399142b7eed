//! Manages repairs. A repair is the instructor's edited copy of a student's submission, in
//! `OUT/repairs/ID`. It is recorded in the ledger as a `HandIn`, together with the digest of the
//! original submission.
//!
//! `--merge` copies the repairs of the shards into the merged grades folder, and grades the repairs
//! in that folder.
//!
//! | module | purpose |
//! | --- | --- |
//! | `store` | stores the repair folders, and records the original of each repair |
//! | `record` | adds each repair to the ledger |
//! | `begin` | creates a repair from `--repair` or from an edit of an unpacked folder |

mod begin;
mod record;
mod store;

pub(crate) use begin::RepairContext;
pub(crate) use store::Repairs;
