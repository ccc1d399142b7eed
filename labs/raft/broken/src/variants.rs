//! Defines variants of a correct Raft that do more than the paper's basic rules. A course might
//! reject some of these variants.

use contracts::raft::Command;
use labrt::time::{Duration, Instant};

use crate::NamedRules;
use crate::rules::{PAPER_RULES, Rules};

/// Time after which a leader steps down if it has not heard from a majority.
const QUORUM_TIMEOUT: Duration = Duration::from_millis(600);

pub(crate) static CORRECT_VARIANTS: NamedRules = &[
    // In this variant, an isolated leader steps down (§6.2 of Ongaro's thesis). The server then
    // starts one election after another, and rejoins with a higher term.
    (
        "steps-down-when-alone",
        Rules {
            before_tick: |state| {
                let now = Instant::now();
                let responsive = state
                    .followers
                    .iter()
                    .filter(|follower| follower.last_reply_at + QUORUM_TIMEOUT > now);
                if state.is_leader() && responsive.count() < state.cluster_size() / 2 {
                    state.become_follower();
                }
            },
            ..PAPER_RULES
        },
    ),
    // In this variant, a new leader immediately appends a blank (no-op) entry (§8).
    (
        "adds-a-blank-entry",
        Rules {
            on_elected: |state| {
                state.start(Command::from(""));
            },
            ..PAPER_RULES
        },
    ),
    // In this variant, a leader appends a dummy entry before the first command of its term.
    (
        "begins-with-an-entry-of-its-own",
        Rules {
            start: |server, command| {
                server.with_state(|state| {
                    if state.persistent.log.last_position().0 != state.persistent.term {
                        state.start(Command::Int(0));
                    }
                    state.start(command)
                })
            },
            ..PAPER_RULES
        },
    ),
];
