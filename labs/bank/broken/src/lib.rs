//! A second bank, built unlike the reference, in which each rule is a value. A bug replaces one of
//! them. `grader audit` and the toolkit's tests both run these bugs.
//!
//! | module | what |
//! | --- | --- |
//! | `rules` | the rules, and the correct ones |
//! | `bugs` | the broken rules, by name |
//! | `shards` | the accounts and their locks |
//! | `branch` | the operations, the contract |

mod branch;
mod bugs;
mod rules;
mod shards;

use contracts::Submission;

/// The name of the bank that breaks no rule.
pub const RIGHT: &str = "bank-shards";

/// The names of all bugs.
pub fn bugs() -> impl Iterator<Item = &'static str> {
    bugs::ALL.iter().map(|(name, _)| *name)
}

/// The bank with the bug `name`, or [`RIGHT`].
///
/// # Panics
/// When there is none of that name, or this process has already made another.
pub fn submission(name: &str) -> Submission {
    rules::choose(bugs::find(name));
    Submission::new(name).bank::<branch::Branch>()
}
