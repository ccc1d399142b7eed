//! A second pair of weather aggregators, in which each rule is a value. A bug replaces one of them.
//! `grader audit` and the toolkit's tests both run these bugs.
//!
//! | module | what |
//! | --- | --- |
//! | `rules` | the rules, and the correct ones |
//! | `bugs` | the broken rules, by name |
//! | `aggregator` | the aggregator that follows the rules |
//! | [`std_lock`] | an aggregator with a lock that the runtime does not see |

mod aggregator;
mod bugs;
mod rules;
// The grader looks for locks only in a submission's own crate, so `bugs/hides-a-lock` links to this
// file and the audit compiles it in place of the reference's.
#[expect(clippy::disallowed_types, reason = "the lock is the bug")]
pub mod std_lock;

use contracts::Submission;
use contracts::weather::Aggregator;

use aggregator::aggregator;
use rules::{Lock, rules};

/// The name of the pair that breaks no rule.
pub const RIGHT: &str = "plain-weather";

/// The names of all bugs.
pub fn bugs() -> impl Iterator<Item = &'static str> {
    bugs::ALL.iter().map(|(name, _)| *name)
}

/// The pair with the bug `name`, or [`RIGHT`].
///
/// # Panics
/// When there is none of that name, or this process has already made another.
pub fn submission(name: &str) -> Submission {
    rules::choose(bugs::find(name));
    let channels: Aggregator = match rules().channels_lock {
        Lock::None => aggregator::<false>,
        Lock::Labrt => aggregator::<true>,
        Lock::Std => std_lock::aggregator,
    };
    let mutex = if rules().mutex_locks { aggregator::<true> } else { aggregator::<false> };
    Submission::new(name).weather(channels, mutex)
}
