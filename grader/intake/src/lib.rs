//! Reads what a class has handed in, and writes its grades for a platform. Readers report what they
//! find, with their doubts, and never choose what counts: `grader-ledger` does that.
//!
//! A module uses only those above it in this table.
//!
//! | module | what |
//! | --- | --- |
//! | [`files`], [`stored`] | text as people save it, and the JSON files of a class |
//! | [`names`], [`lookup`] | ids, and the rule by which two names are the same |
//! | [`table`] | CSV files and workbooks |
//! | [`unpack`] | archives, and the folder into which they are unpacked |
//! | [`git`] | the commits of a repository |
//! | [`upload`], [`file_name`] | the files of one student or group, and the facts in their names |
//! | `sheet`, `platform` | what a platform imports, and all else that sets one apart |
//! | [`platforms`] | a module for each platform, and the table of them |
//! | [`package`] | the work in an upload, and the doubts about it |
//! | [`download`] | a class as its platform delivers it, sorted into uploads |
//! | [`answers`], [`facts`] | the instructor's answers, and the record of statements and exports |
//! | [`list`], [`member`] | the list of a class, and one student |
//! | [`exceptions`] | the table of exceptions |
//! | [`roster`] | the uploads of each student |
//! | [`export`] | grades and feedback for a platform |
//!
//! This crate is a part of the command `grader`, and no public interface. The crate `classroom`
//! exports the items that were released.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "a class is read outside every world"
)]
#![allow(
    missing_docs,
    clippy::missing_errors_doc,
    rustdoc::private_intra_doc_links,
    reason = "only the command uses this crate"
)]

pub mod answers;
pub mod download;
pub mod exceptions;
pub mod export;
pub mod facts;
pub mod file_name;
pub mod files;
pub mod git;
pub mod list;
pub mod lookup;
pub mod member;
pub mod names;
pub mod package;
mod platform;
pub mod platforms;
pub mod roster;
mod sheet;
pub mod stored;
pub mod table;
pub mod unpack;
pub mod upload;

pub use handin::{Error, Result};
