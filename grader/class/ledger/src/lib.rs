//! The model of a class: a ledger of what happened, a policy, and the function that computes
//! grades from the two. Nothing here reads a file, a clock or the environment.
//!
//! ```text
//! downloads, clones, lists ─► read ─► ledger ─► decide ─► reports, exports, feedback
//!                                       ▲         │
//!                                       └── run ◄─┘  work that has no result yet
//! ```
//!
//! | term | meaning |
//! | --- | --- |
//! | account | a name under which work arrives: a platform's user, a folder, a repository |
//! | team | students who share their accounts |
//! | hand-in | an upload, an attempt, a commit, a working tree or a repair, with its time |
//! | work | a package in a hand-in, known by the digest of its files |
//! | result | what the tests gave for one work |
//! | doubt | an uncertain fact, with its possible values |
//! | ruling | the instructor's choice among those values |
//! | question | a doubt without a ruling whose values give different grades |
//!
//! This crate is a part of the command `grader`, and no public interface.

#![allow(
    missing_docs,
    clippy::return_self_not_must_use,
    clippy::struct_excessive_bools,
    reason = "only the command uses this crate, and facts about a hand-in are independent"
)]

pub mod decide;
pub mod doubt;
pub mod grade;
pub mod hand_in;
pub mod history;
pub mod ledger;
pub mod penalty;
pub mod policy;
pub mod stored_keys;

pub use decide::decide;
