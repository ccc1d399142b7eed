//! A small MapReduce implementation into which known bugs can be injected.
//!
//! Each decision that an implementation can get wrong is a field of `Rules`. A bug replaces one of
//! these fields. Both `grader audit` and the toolkit's tests run the bugs.
//!
//! | module | purpose |
//! | --- | --- |
//! | `rules` | defines `Rules` and the correct value of each rule |
//! | `bugs` | lists the name and the rules of each bug |
//! | `wire` | defines the messages between worker and coordinator |
//! | `tasks` | tracks the state of each task |
//! | `coordinator` | implements the `Coordinator` trait and serves the socket |
//! | `worker` | runs tasks |
//! | `credit` | implements the course's `credit` application |
//! | `alone` | lets one worker do the whole job while the other workers pretend to work |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "MapReduce runs in real processes, on the real clock"
)]

mod alone;
mod bugs;
mod coordinator;
mod credit;
mod rules;
mod tasks;
mod wire;
mod worker;

use contracts::Submission;
use contracts::mapreduce::Worker;

use coordinator::PlainCoordinator;
use credit::Credit;
use rules::rules;

/// Name that selects the correct implementation, without any bug.
pub const RIGHT: &str = "plain-mapreduce";

/// Returns the names of all bugs.
pub fn bugs() -> impl Iterator<Item = &'static str> {
    bugs::ALL_BUGS.iter().map(|(name, _)| *name)
}

/// Returns the MapReduce submission with the bug `name`. If `name` is [`RIGHT`], returns the
/// correct submission.
///
/// # Panics
/// Panics if there is no bug with this name, or if this process has already created a submission
/// with different rules.
pub fn submission(name: &str) -> Submission {
    rules::select_rules(bugs::find_rules(name));
    if rules().fake_work.is_some() {
        return Submission::new(name).mapreduce::<alone::Idle>(|app, workplace| {
            alone::work(&*app, &workplace, rules().fake_work.expect("checked above"))
        });
    }
    let submission = Submission::new(name).mapreduce::<PlainCoordinator>(worker::run_worker);
    if rules().has_credit_app { submission.credit(Credit) } else { submission }
}

/// Returns a submission that combines the correct coordinator with the given `worker`.
///
/// # Panics
/// Panics if this process has already created a MapReduce submission with a bug.
pub fn with_worker(name: &str, worker: Worker) -> Submission {
    rules::select_rules(bugs::find_rules(RIGHT));
    Submission::new(name).mapreduce::<PlainCoordinator>(worker).credit(Credit)
}
