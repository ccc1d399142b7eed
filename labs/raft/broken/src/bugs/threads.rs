//! Defines bugs in locking, waiting, applying entries, and the methods of the `Raft` trait.

use contracts::raft::{ApplyMsg, Started};
use labrt::channel::Sender;
use labrt::thread;
use labrt::time::Duration;

use crate::NamedRules;
use crate::rules::{PAPER_RULES, Rules};
use crate::server::Server;
use crate::state::Request;

/// Takes the committed entries that have not been applied yet, without waiting for any. Returns
/// `None` once the server has been killed.
fn poll_committed(server: &Server) -> Option<Vec<ApplyMsg>> {
    let mut state = server.state.lock();
    (!state.killed).then(|| state.take_committed())
}

/// Sends `messages` to the state machine. Ignores send errors, because the receiver may have been
/// dropped.
pub(super) fn apply_messages(
    apply: &Sender<ApplyMsg>,
    messages: impl IntoIterator<Item = ApplyMsg>,
) {
    for message in messages {
        let _ = apply.send(message);
    }
}

/// Calls the custom `Raft.Hello` method of another server, and blocks until the call returns.
fn call_hello(server: &Server) {
    let peer = server.state.lock().peer_ids().next();
    if let Some(peer) = peer {
        let _ = server.peers[peer].call::<u8, u8>("Raft.Hello", &0);
    }
}

pub(super) static BUGS: NamedRules = &[
    (
        "applies-in-threads",
        Rules {
            apply: |server, apply| {
                while let Some(messages) = server.await_committed() {
                    for message in messages {
                        let apply = apply.clone();
                        thread::spawn(move || {
                            let _ = apply.send(message);
                        });
                    }
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "applies-newest-first",
        Rules {
            apply: |server, apply| {
                while let Some(messages) = server.await_committed() {
                    apply_messages(apply, messages.into_iter().rev());
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "applies-under-the-lock",
        Rules {
            apply: |server, apply| {
                let mut state = server.state.lock();
                while !state.killed {
                    apply_messages(apply, state.take_committed());
                    state = server.wake_applier.wait(state);
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "applier-sleeps-before-it-looks",
        Rules {
            apply: |server, apply| loop {
                drop(server.wake_applier.wait(server.state.lock()));
                let Some(messages) = poll_committed(server) else { return };
                apply_messages(apply, messages);
            },
            ..PAPER_RULES
        },
    ),
    (
        "polls-for-commits",
        Rules {
            apply: |server, apply| {
                while let Some(messages) = poll_committed(server) {
                    apply_messages(apply, messages);
                    thread::yield_now();
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "counts-indices-from-zero",
        Rules {
            start: |server, command| {
                let Started { index, term } = (PAPER_RULES.start)(server, command)?;
                Some(Started { index: index - 1, term })
            },
            apply: |server, apply| {
                while let Some(messages) = server.await_committed() {
                    let shift_index =
                        |message: ApplyMsg| ApplyMsg { index: message.index - 1, ..message };
                    apply_messages(apply, messages.into_iter().map(shift_index));
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "lets-go-before-it-appends",
        Rules {
            start: |server, command| {
                let index = server.with_state(|state| state.persistent.log.last_index()) + 1;
                let Started { term, .. } = (PAPER_RULES.start)(server, command)?;
                Some(Started { index, term })
            },
            ..PAPER_RULES
        },
    ),
    (
        "start-waits-for-the-commit",
        Rules {
            start: |server, command| {
                let started = (PAPER_RULES.start)(server, command)?;
                let should_wait = || {
                    server.with_state(|state| {
                        let is_uncommitted = state.commit_index < started.index;
                        is_uncommitted && state.is_leader() && !state.killed
                    })
                };
                while should_wait() {
                    thread::sleep(Duration::from_millis(10));
                }
                Some(started)
            },
            ..PAPER_RULES
        },
    ),
    (
        "reads-role-and-term-at-two-moments",
        Rules {
            state: |server| {
                let is_leader = server.with_state(|state| state.is_leader());
                let term = server.with_state(|state| state.persistent.term);
                (term, is_leader)
            },
            ..PAPER_RULES
        },
    ),
    (
        "calls-under-the-lock",
        Rules {
            send: |server, peer, request| match request {
                Request::Vote(_) => (PAPER_RULES.send)(server, peer, request),
                Request::Append(_) => server.spawn("append", move |server| {
                    server.with_state(|state| {
                        let answer = server.call(peer, &request);
                        state.end_call(peer, &request, answer);
                    });
                }),
            },
            ..PAPER_RULES
        },
    ),
    (
        "retries-without-a-pause",
        Rules {
            send: |server, peer, request| match request {
                Request::Vote(_) => (PAPER_RULES.send)(server, peer, request),
                Request::Append(args) => server.spawn("append", move |server| {
                    let is_over = || {
                        server
                            .with_state(|state| state.killed || state.persistent.term != args.term)
                    };
                    let request = Request::Append(args.clone());
                    let mut answer = server.call(peer, &request);
                    while answer.is_none() && !is_over() {
                        answer = server.call(peer, &request);
                    }
                    server.with_state(|state| state.end_call(peer, &request, answer));
                }),
            },
            ..PAPER_RULES
        },
    ),
    ("looks-at-its-timer-without-a-pause", Rules { pause: |_| thread::yield_now(), ..PAPER_RULES }),
    (
        "sleeps-for-a-microsecond",
        Rules { pause: |_| thread::sleep(Duration::from_micros(1)), ..PAPER_RULES },
    ),
    ("lives-on-after-kill", Rules { kill: |_| {}, ..PAPER_RULES }),
    (
        "wakes-nobody-when-killed",
        Rules { kill: |server| server.state.lock().killed = true, ..PAPER_RULES },
    ),
    (
        "applies-everything-at-each-commit",
        Rules {
            apply: |server, apply| {
                while server.await_committed().is_some() {
                    server.state.lock().last_applied = 0;
                    apply_messages(apply, poll_committed(server).into_iter().flatten());
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "says-that-it-leads",
        Rules {
            state: |server| server.with_state(|state| (state.persistent.term, true)),
            ..PAPER_RULES
        },
    ),
    (
        "kill-takes-two-seconds",
        Rules {
            kill: |server| {
                (PAPER_RULES.kill)(server);
                thread::sleep(Duration::from_secs(2));
            },
            ..PAPER_RULES
        },
    ),
    (
        "start-asks-another-server",
        Rules {
            start: |server, command| {
                call_hello(server);
                (PAPER_RULES.start)(server, command)
            },
            ..PAPER_RULES
        },
    ),
    ("make-asks-another-server", Rules { on_created: |server| call_hello(server), ..PAPER_RULES }),
];
