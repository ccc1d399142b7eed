//! A Raft that is built to be broken. Each rule of the protocol is a value; a bug is the paper's
//! rules with one or two of them replaced.
//!
//! If no rule is broken, this is a correct Raft. It was written apart from the reference: that one
//! can change, and no bug has to follow. What is known of a bug (which tests see it, how students
//! come to make it) stands in `labs/raft/bugs`, under the same name.
//!
//! | module | what |
//! | --- | --- |
//! | `rules` | the rules, and the paper's |
//! | `bugs` | the rules that are broken, by name |
//! | `habits` | what a correct Raft may do besides |
//! | `dialects` | messages of a student's own, around any Raft |
//! | `collusion` | servers that share more than messages |
//! | `state` | what the lock protects, and when something is due |
//! | `election` | candidates and voters |
//! | `leader`, `follower` | both sides of replication, and when an entry is committed |
//! | `log`, `saved` | the log, and all that survives a crash |
//! | `server` | the lock, the threads, and the contract |
//! | `internals` | the view from inside, for `p2unit` |

mod bugs;
mod collusion;
mod dialects;
mod election;
mod follower;
mod habits;
mod internals;
mod leader;
mod log;
mod rules;
mod saved;
mod server;
mod state;

use std::sync::Arc;

use contracts::Submission;
use contracts::submission::RaftInstance;

pub use dialects::Dialect;
use rules::{PAPER, Rules};
use server::Server;

/// The name of the Raft that breaks no rule.
pub const RIGHT: &str = "breaks-nothing";

/// Names, and the rules that stand for them.
type Named = &'static [(&'static str, Rules)];

/// The names of all bugs.
pub fn bugs() -> impl Iterator<Item = &'static str> {
    bugs::ALL.iter().copied().flatten().map(|(name, _)| *name)
}

/// The Raft with the bug `name`, its internals open to whoever watches it. It may also be
/// [`RIGHT`], or one with a habit, or one whose servers share more than messages.
///
/// # Panics
/// When there is none of that name.
pub fn submission(name: &str) -> Submission {
    let rules = rules(name);
    closed(name).raft_from(move |config| {
        let server = Server::make_with(rules, config);
        RaftInstance { raft: Arc::clone(&server) as _, internals: Some(server), process: None }
    })
}

/// The same, but a running server shows nothing except its messages and what it applies.
///
/// # Panics
/// As [`submission`].
pub fn closed(name: &str) -> Submission {
    let rules = rules(name);
    let make = move |config| {
        let raft = Server::make_with(rules, config);
        RaftInstance { raft, internals: None, process: None }
    };
    let build = move |state| Box::new(Server::build_with(rules, state)) as _;
    Submission::new(name).raft_from(make).raft_internals_from(build)
}

fn rules(name: &str) -> &'static Rules {
    let known = bugs::ALL.iter().chain(collusion::ALL).chain([&habits::HABITS]).copied().flatten();
    match known.into_iter().find(|(known, _)| *known == name) {
        Some((_, rules)) => rules,
        None if name == RIGHT => &PAPER,
        None => panic!("there is no bug `{name}`"),
    }
}
