//! Reads the uploads of a class, and writes the grades in a format that a course platform imports.
//! The readers report everything that they find, including uncertain facts. The crate
//! `class-ledger` then chooses the work that is graded.
//!
//! A module uses only the modules that are listed above it in this table.
//!
//! | module | purpose |
//! | --- | --- |
//! | `stored_keys` | strings that graded classes contain, and that must never change |
//! | [`files`], [`stored`] | decodes text files, and reads and writes the JSON files of a class |
//! | [`names`], [`lookup`] | normalizes IDs, and decides whether two names match |
//! | [`table`] | parses CSV files and workbooks |
//! | [`unpack`] | reads archives, and manages the folder into which they are unpacked |
//! | [`git`] | reads the commits of a repository |
//! | [`upload`], [`file_name`] | the files of a student or group, and their parsed names |
//! | `sheet`, `platform` | the table that a platform imports, and the description of a platform |
//! | [`platforms`] | one module for each platform, and the list of all platforms |
//! | [`package`] | finds the packages in an upload, and reports uncertain facts |
//! | [`download`] | splits a platform's download into uploads |
//! | [`answers`], [`facts`] | stores the instructor's answers, stated times and past exports |
//! | [`list`], [`member`] | the student list, and the data about one student |
//! | [`groups`], [`late_report`] | adds teams and submission times from other files |
//! | [`exceptions`] | reads the table of exceptions for individual students |
//! | [`roster`] | matches uploads with students |
//! | [`export`] | writes grades and feedback for a platform |
//!
//! This crate is internal to the `grader` command and is not a public API.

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
pub mod groups;
pub mod late_report;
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
mod stored_keys;
pub mod table;
pub mod unpack;
pub mod upload;

pub use handin::{Error, Result};
