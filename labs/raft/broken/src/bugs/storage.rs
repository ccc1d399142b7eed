//! What is left after a crash (Figure 2, "Persistent state").

use labrt::thread;
use labrt::time::Duration;

use super::threads::hand_over;
use crate::Named;
use crate::log::Log;
use crate::rules::{PAPER, Rules, Saving};
use crate::saved::Saved;
use crate::state::{Role, State, Step};

/// `Never` for the steps in which a bug forgets to save.
fn never_if(forgets: bool) -> Saving {
    if forgets { Saving::Never } else { Saving::Now }
}

/// Whether the term or the vote has changed.
fn has_voted(state: &State) -> bool {
    state.saved.changed.term || state.saved.changed.vote
}

pub(super) static BUGS: Named = &[
    ("saves-nothing", Rules { saves: |_| Saving::Never, ..PAPER }),
    (
        "saves-entries-only-with-a-vote",
        Rules {
            saves: |state| if has_voted(state) { Saving::Now } else { Saving::Later },
            ..PAPER
        },
    ),
    (
        "saves-when-it-commits",
        Rules {
            saves: |state| {
                if has_voted(state) || state.commits { Saving::Now } else { Saving::Later }
            },
            ..PAPER
        },
    ),
    (
        "saves-in-the-background",
        Rules {
            saves: |_| Saving::Later,
            made: |server| {
                server.spawn("saver", |server| {
                    while !server.state.lock().killed {
                        server.save();
                        thread::sleep(Duration::from_millis(5));
                    }
                });
            },
            ..PAPER
        },
    ),
    (
        "asks-before-it-saves",
        Rules {
            saves: |state| match state.role {
                Role::Candidate { .. } if state.step == Step::Own => Saving::Later,
                _ => Saving::Now,
            },
            pause: |server| {
                server.save();
                server.pause();
            },
            ..PAPER
        },
    ),
    (
        "heartbeats-are-not-saved",
        Rules {
            saves: |state| never_if(state.step == Step::Append { entries: false, success: true }),
            ..PAPER
        },
    ),
    (
        "refusals-are-not-saved",
        Rules {
            saves: |state| never_if(matches!(state.step, Step::Append { success: false, .. })),
            ..PAPER
        },
    ),
    (
        "refused-ballots-are-not-saved",
        Rules { saves: |state| never_if(state.step == Step::Vote { granted: false }), ..PAPER },
    ),
    (
        "votes-in-its-term-are-not-saved",
        Rules {
            saves: |state| {
                let votes = state.step == Step::Vote { granted: true };
                never_if(votes && !state.saved.changed.term)
            },
            ..PAPER
        },
    ),
    (
        "terms-in-answers-are-not-saved",
        Rules { saves: |state| never_if(state.step == Step::Answer), ..PAPER },
    ),
    (
        "saves-term-and-vote-apart",
        Rules {
            writes: |persister, new| {
                let old = Saved::load(persister);
                if old.term != new.term {
                    Saved { voted_for: None, ..old }.write(persister);
                }
                new.write(persister);
            },
            ..PAPER
        },
    ),
    (
        "saves-its-log-in-a-second-write",
        Rules {
            writes: |persister, new| {
                Saved { log: Log::default(), ..new.clone() }.write(persister);
                new.write(persister);
            },
            ..PAPER
        },
    ),
    (
        "forgets-its-term",
        Rules {
            after_loading: |state| {
                (state.saved.term, state.saved.voted_for) = (state.saved.log.last().0, None);
            },
            ..PAPER
        },
    ),
    ("forgets-its-vote", Rules { after_loading: |state| state.saved.voted_for = None, ..PAPER }),
    ("forgets-its-log", Rules { after_loading: |state| state.saved.log = Log::default(), ..PAPER }),
    (
        "goes-on-applying-after-a-restart",
        Rules {
            after_loading: |state| {
                let applied = state.saved.applied;
                (state.commit_index, state.last_applied) = (applied, applied);
            },
            apply: |server, apply| {
                while let Some(messages) = server.await_committed() {
                    hand_over(apply, messages);
                    // What was applied is saved with the log.
                    server.enter(|state| state.saved.changed.log = true);
                }
            },
            ..PAPER
        },
    ),
    (
        "takes-its-log-for-committed-after-a-restart",
        Rules { after_loading: |state| state.commit_index = state.saved.log.last_index(), ..PAPER },
    ),
];
