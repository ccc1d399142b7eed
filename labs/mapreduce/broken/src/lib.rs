//! A second MapReduce, small and plain, in which each rule is a value. A bug replaces one of them.
//! `grader audit` and the toolkit's tests both run these bugs.
//!
//! | module | what |
//! | --- | --- |
//! | `rules` | the rules, and the correct ones |
//! | `bugs` | the broken rules, by name |
//! | `wire` | messages between worker and coordinator |
//! | `tasks` | the tasks and their states |
//! | `coordinator` | the socket, the thread behind it, the contract |
//! | `worker` | runs tasks |
//! | `credit` | the course's own application |
//! | `alone` | one worker does it all, and the others only look busy |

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

use coordinator::Plain;
use credit::Credit;
use rules::rules;

/// The name of the MapReduce that breaks no rule.
pub const RIGHT: &str = "plain-mapreduce";

/// The names of all bugs.
pub fn bugs() -> impl Iterator<Item = &'static str> {
    bugs::ALL.iter().map(|(name, _)| *name)
}

/// The MapReduce with the bug `name`, or [`RIGHT`].
///
/// # Panics
/// When there is none of that name, or this process has already made another.
pub fn submission(name: &str) -> Submission {
    rules::choose(bugs::find(name));
    if rules().alone.is_some() {
        return Submission::new(name).mapreduce::<alone::Idle>(|app, place| {
            alone::work(&*app, &place, rules().alone.expect("checked above"))
        });
    }
    let submission = Submission::new(name).mapreduce::<Plain>(worker::work);
    if rules().has_credit { submission.credit(Credit) } else { submission }
}

/// The correct coordinator with another worker.
///
/// # Panics
/// When this process has already made a MapReduce with a bug.
pub fn with_worker(name: &str, worker: Worker) -> Submission {
    rules::choose(bugs::find(RIGHT));
    Submission::new(name).mapreduce::<Plain>(worker).credit(Credit)
}
