//! What a correct Raft may do beyond the paper. Some of it is not what a course asks for.

use contracts::raft::Command;
use labrt::time::{Duration, Instant};

use crate::Named;
use crate::rules::{PAPER, Rules};

/// A leader that has heard no majority for this long steps down.
const ALONE: Duration = Duration::from_millis(600);

pub(crate) static HABITS: Named = &[
    // It stands again and again while it is alone, and brings a later term along (§6.2 of Ongaro's
    // thesis).
    (
        "steps-down-when-alone",
        Rules {
            looks_around: |state| {
                let now = Instant::now();
                let heard = state.followers.iter().filter(|f| f.heard + ALONE > now);
                if state.is_leader() && heard.count() < state.servers() / 2 {
                    state.follow();
                }
            },
            ..PAPER
        },
    ),
    // A new leader adds a blank entry at once (§8).
    (
        "adds-a-blank-entry",
        Rules {
            takes_over: |state| {
                state.start(Command::from(""));
            },
            ..PAPER
        },
    ),
    // A leader puts an entry without meaning before the first command of its term.
    (
        "begins-with-an-entry-of-its-own",
        Rules {
            start: |server, command| {
                server.enter(|state| {
                    if state.saved.log.last().0 != state.saved.term {
                        state.start(Command::Int(0));
                    }
                    state.start(command)
                })
            },
            ..PAPER
        },
    ),
];
