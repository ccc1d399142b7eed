//! Defines bugs in how a server saves and restores its state (Figure 2, "Persistent state").

use labrt::thread;
use labrt::time::Duration;

use super::threads::apply_messages;
use crate::NamedRules;
use crate::log::Log;
use crate::persistence::Saved;
use crate::rules::{PAPER_RULES, Rules, SaveTiming};
use crate::state::{Role, State, StepKind};

/// Returns `SaveTiming::Never` if the bug forgets to save in this step, and `SaveTiming::Now`
/// otherwise.
fn skip_save_if(forgets: bool) -> SaveTiming {
    if forgets { SaveTiming::Never } else { SaveTiming::Now }
}

/// Returns whether the term or the vote has changed since the last save.
fn term_or_vote_changed(state: &State) -> bool {
    state.persistent.changed.term || state.persistent.changed.vote
}

pub(super) static BUGS: NamedRules = &[
    ("saves-nothing", Rules { save_timing: |_| SaveTiming::Never, ..PAPER_RULES }),
    (
        "saves-entries-only-with-a-vote",
        Rules {
            save_timing: |state| {
                if term_or_vote_changed(state) { SaveTiming::Now } else { SaveTiming::Later }
            },
            ..PAPER_RULES
        },
    ),
    (
        "saves-when-it-commits",
        Rules {
            save_timing: |state| {
                if term_or_vote_changed(state) || state.commit_changed {
                    SaveTiming::Now
                } else {
                    SaveTiming::Later
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "saves-in-the-background",
        Rules {
            save_timing: |_| SaveTiming::Later,
            on_created: |server| {
                server.spawn("saver", |server| {
                    while !server.state.lock().killed {
                        server.save();
                        thread::sleep(Duration::from_millis(5));
                    }
                });
            },
            ..PAPER_RULES
        },
    ),
    (
        "asks-before-it-saves",
        Rules {
            save_timing: |state| match state.role {
                Role::Candidate { .. } if state.step == StepKind::Local => SaveTiming::Later,
                _ => SaveTiming::Now,
            },
            pause: |server| {
                server.save();
                server.sleep_until_due();
            },
            ..PAPER_RULES
        },
    ),
    (
        "heartbeats-are-not-saved",
        Rules {
            save_timing: |state| {
                skip_save_if(state.step == StepKind::Append { has_entries: false, success: true })
            },
            ..PAPER_RULES
        },
    ),
    (
        "refusals-are-not-saved",
        Rules {
            save_timing: |state| {
                skip_save_if(matches!(state.step, StepKind::Append { success: false, .. }))
            },
            ..PAPER_RULES
        },
    ),
    (
        "refused-ballots-are-not-saved",
        Rules {
            save_timing: |state| skip_save_if(state.step == StepKind::Vote { granted: false }),
            ..PAPER_RULES
        },
    ),
    (
        "votes-in-its-term-are-not-saved",
        Rules {
            save_timing: |state| {
                let granted_vote = state.step == StepKind::Vote { granted: true };
                skip_save_if(granted_vote && !state.persistent.changed.term)
            },
            ..PAPER_RULES
        },
    ),
    (
        "terms-in-answers-are-not-saved",
        Rules { save_timing: |state| skip_save_if(state.step == StepKind::Reply), ..PAPER_RULES },
    ),
    (
        "saves-term-and-vote-apart",
        Rules {
            write_state: |persister, new| {
                let old = Saved::load(persister);
                if old.term != new.term {
                    Saved { voted_for: None, ..old }.write(persister);
                }
                new.write(persister);
            },
            ..PAPER_RULES
        },
    ),
    (
        "saves-its-log-in-a-second-write",
        Rules {
            write_state: |persister, new| {
                Saved { log: Log::default(), ..new.clone() }.write(persister);
                new.write(persister);
            },
            ..PAPER_RULES
        },
    ),
    (
        "forgets-its-term",
        Rules {
            after_loading: |state| {
                (state.persistent.term, state.persistent.voted_for) =
                    (state.persistent.log.last_position().0, None);
            },
            ..PAPER_RULES
        },
    ),
    (
        "forgets-its-vote",
        Rules { after_loading: |state| state.persistent.voted_for = None, ..PAPER_RULES },
    ),
    (
        "forgets-its-log",
        Rules { after_loading: |state| state.persistent.log = Log::default(), ..PAPER_RULES },
    ),
    (
        "goes-on-applying-after-a-restart",
        Rules {
            after_loading: |state| {
                let applied = state.persistent.applied;
                (state.commit_index, state.last_applied) = (applied, applied);
            },
            apply: |server, apply| {
                while let Some(messages) = server.await_committed() {
                    apply_messages(apply, messages);
                    // Mark the log as changed, so that the index of the last applied entry is saved
                    // too.
                    server.with_state(|state| state.persistent.changed.log = true);
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "takes-its-log-for-committed-after-a-restart",
        Rules {
            after_loading: |state| state.commit_index = state.persistent.log.last_index(),
            ..PAPER_RULES
        },
    ),
];
