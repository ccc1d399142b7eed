//! Implements a bank into which bugs can be injected. Its design differs from the reference bank.
//!
//! Each rule of the bank is a field of `Rules`, and each bug replaces one field. Both
//! `grader audit` and the toolkit's tests run these bugs.
//!
//! | module | purpose |
//! | --- | --- |
//! | `rules` | the configurable rules, and their correct values |
//! | `bugs` | the name and the rules of each bug |
//! | `shards` | the accounts and their locks |
//! | `branch` | the operations, which implement the `Bank` trait |

mod branch;
mod bugs;
mod rules;
mod shards;

use contracts::Submission;

/// The submission name of the bank that has no bug.
pub const RIGHT: &str = "bank-shards";

/// Returns the names of all bugs.
pub fn bugs() -> impl Iterator<Item = &'static str> {
    bugs::ALL.iter().map(|(name, _)| *name)
}

/// Returns a submission whose bank has the bug `name`. If `name` is [`RIGHT`], the bank has no bug.
///
/// # Panics
/// Panics if no bug has this name, or if this process has already selected a different bug.
pub fn submission(name: &str) -> Submission {
    rules::select_rules(bugs::rules_by_name(name));
    Submission::new(name).bank::<branch::ConfigurableBank>()
}
