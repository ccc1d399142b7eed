//! A Raft implementation with switchable bugs. Each rule of the protocol is a field of `Rules`, and
//! a bug replaces one or two of the correct rules.
//!
//! With the correct rules, this is a correct Raft. It is independent of the reference solution, so
//! the reference can change without affecting the bugs. Each bug has a folder with the same name in
//! `labs/raft/bugs`, which describes how students make the mistake and which tests detect it.
//!
//! | module | contents |
//! | --- | --- |
//! | `rules` | the `Rules` type, and the correct rules from the paper |
//! | `bugs` | the named bugs |
//! | `variants` | optional behaviours of a correct Raft |
//! | `dialects` | wrappers that make any Raft use custom RPC messages |
//! | `collusion` | servers that cheat by sharing memory or files |
//! | `state` | the state behind the server's lock, and the timing of requests |
//! | `election` | requesting, granting and counting votes |
//! | `leader`, `follower` | both sides of log replication, and committing entries |
//! | `log`, `persistence` | the log, and the state that survives a crash |
//! | `server` | the lock, the threads, and the implementation of the `Raft` trait |
//! | `internals` | white-box access for the `p2unit` suite |

mod bugs;
mod collusion;
mod dialects;
mod election;
mod follower;
mod internals;
mod leader;
mod log;
mod persistence;
mod rules;
mod server;
mod state;
mod variants;

use std::sync::Arc;

use contracts::Submission;
use contracts::submission::RaftInstance;

pub use dialects::Dialect;
use rules::{PAPER_RULES, Rules};
use server::Server;

/// Name of the correct Raft, which has no bug.
pub const RIGHT: &str = "breaks-nothing";

/// A list of Raft variants, each with its name and its rules.
type NamedRules = &'static [(&'static str, Rules)];

/// Returns the names of all bugs.
pub fn bugs() -> impl Iterator<Item = &'static str> {
    bugs::ALL.iter().copied().flatten().map(|(name, _)| *name)
}

/// Returns a submission with the bug `name`. Its running servers expose their internal state to the
/// checkers.
///
/// `name` may also be [`RIGHT`], a correct variant from the `variants` module, or a cheating
/// variant from the `collusion` module.
///
/// # Panics
/// Panics if there is no Raft called `name`.
pub fn submission(name: &str) -> Submission {
    let rules = rules_by_name(name);
    closed(name).raft_from(move |config| {
        let server = Server::make_with(rules, config);
        RaftInstance { raft: Arc::clone(&server) as _, internals: Some(server), process: None }
    })
}

/// Like [`submission`], but running servers do not expose their internal state. Tests see only what
/// is visible from outside, such as the messages that the servers send and the commands that they
/// apply.
///
/// # Panics
/// Panics if there is no Raft called `name`.
pub fn closed(name: &str) -> Submission {
    let rules = rules_by_name(name);
    let make = move |config| {
        let raft = Server::make_with(rules, config);
        RaftInstance { raft, internals: None, process: None }
    };
    let build = move |state| Box::new(Server::build_with(rules, state)) as _;
    Submission::new(name).raft_from(make).raft_internals_from(build)
}

fn rules_by_name(name: &str) -> &'static Rules {
    let all_rules = bugs::ALL
        .iter()
        .chain(collusion::ALL)
        .chain([&variants::CORRECT_VARIANTS])
        .copied()
        .flatten();
    match all_rules.into_iter().find(|(candidate, _)| *candidate == name) {
        Some((_, rules)) => rules,
        None if name == RIGHT => &PAPER_RULES,
        None => panic!("there is no bug `{name}`"),
    }
}
