//! Computes the grades of a class from its *ledger*, which records everything that was submitted,
//! and its *policy*, which contains the course's settings and tables.
//!
//! ```text
//! downloads, clones, lists ─► read ─► ledger ─► decide ─► reports, exports, feedback
//!                                       ▲         │
//!                                       └── run ◄─┘  work that has no result yet
//! ```
//!
//! This crate never reads a file, the clock or the environment. It is internal to the `grader`
//! command, and is not a public API.
//!
//! | term | meaning |
//! | --- | --- |
//! | account | a name under which work arrives: a platform's user, a folder or a repository |
//! | team | students who are graded on the same accounts |
//! | row | a line of the class summary, usually one student |
//! | hand-in | one upload, commit, working tree or repair, with its time |
//! | repair | a copy of a student's work that the instructor has edited |
//! | work | a package in a hand-in, identified by the digest of its files |
//! | result | the outcome of the tests for one work |
//! | doubt | an uncertain fact, with the values that the fact may have |
//! | choice | one of those values |
//! | provisional choice | the choice that is used until the instructor answers |
//! | question | an unanswered doubt whose choices give different grades |
//! | ruling | the instructor's order to grade a hand-in, or to ignore a hand-in or a download |
//!
//! | module | purpose |
//! | --- | --- |
//! | [`hand_in`], [`history`], [`ledger`] | what was submitted |
//! | [`download`], [`team`] | which download and which team each hand-in came from |
//! | [`overlap`] | the work that a download shares with another grades folder |
//! | [`ruling`] | the instructor's rulings |
//! | [`policy`], [`penalty`] | the course's rules, and the cost of late work |
//! | [`doubt`], [`branch_answer`] | uncertain facts, and answers to them |
//! | `questions` | every kind of doubt: its named choices, its ID and its wording |
//! | [`mod@decide`], [`grade`] | the function that computes the grades, and its output |
//! | [`stored_keys`] | strings that graded classes contain, and that must never change |

#![allow(
    missing_docs,
    clippy::return_self_not_must_use,
    clippy::struct_excessive_bools,
    reason = "only the command uses this crate, and facts about a hand-in are independent"
)]

pub mod branch_answer;
pub mod decide;
pub mod doubt;
pub mod download;
pub mod grade;
pub mod hand_in;
pub mod history;
pub mod ledger;
pub mod overlap;
pub mod penalty;
pub mod policy;
mod questions;
pub mod ruling;
pub mod stored_keys;
pub mod team;

pub use decide::decide;
pub use questions::downloads::describe as describe_download;
