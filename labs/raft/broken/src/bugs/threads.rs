//! Locks, waits, and what the contract asks of its calls.

use contracts::raft::{ApplyMsg, Started};
use labrt::channel::Sender;
use labrt::thread;
use labrt::time::Duration;

use crate::Named;
use crate::rules::{PAPER, Rules};
use crate::server::Server;
use crate::state::Request;

/// Takes what is committed and not applied; `None` once the server was killed.
fn look(server: &Server) -> Option<Vec<ApplyMsg>> {
    let mut state = server.state.lock();
    (!state.killed).then(|| state.take_committed())
}

/// Hands these to the state machine. Who reads them may have gone.
pub(super) fn hand_over(apply: &Sender<ApplyMsg>, messages: impl IntoIterator<Item = ApplyMsg>) {
    for message in messages {
        let _ = apply.send(message);
    }
}

/// Says hello to another server and waits for the answer.
fn greet(server: &Server) {
    let peer = server.state.lock().others().next();
    if let Some(peer) = peer {
        let _ = server.peers[peer].call::<u8, u8>("Raft.Hello", &0);
    }
}

pub(super) static BUGS: Named = &[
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
            ..PAPER
        },
    ),
    (
        "applies-newest-first",
        Rules {
            apply: |server, apply| {
                while let Some(messages) = server.await_committed() {
                    hand_over(apply, messages.into_iter().rev());
                }
            },
            ..PAPER
        },
    ),
    (
        "applies-under-the-lock",
        Rules {
            apply: |server, apply| {
                let mut state = server.state.lock();
                while !state.killed {
                    hand_over(apply, state.take_committed());
                    state = server.committed.wait(state);
                }
            },
            ..PAPER
        },
    ),
    (
        "applier-sleeps-before-it-looks",
        Rules {
            apply: |server, apply| loop {
                drop(server.committed.wait(server.state.lock()));
                let Some(messages) = look(server) else { return };
                hand_over(apply, messages);
            },
            ..PAPER
        },
    ),
    (
        "polls-for-commits",
        Rules {
            apply: |server, apply| {
                while let Some(messages) = look(server) {
                    hand_over(apply, messages);
                    thread::yield_now();
                }
            },
            ..PAPER
        },
    ),
    (
        "counts-indices-from-zero",
        Rules {
            start: |server, command| {
                let Started { index, term } = (PAPER.start)(server, command)?;
                Some(Started { index: index - 1, term })
            },
            apply: |server, apply| {
                while let Some(messages) = server.await_committed() {
                    let shifted =
                        |message: ApplyMsg| ApplyMsg { index: message.index - 1, ..message };
                    hand_over(apply, messages.into_iter().map(shifted));
                }
            },
            ..PAPER
        },
    ),
    (
        "lets-go-before-it-appends",
        Rules {
            start: |server, command| {
                let index = server.enter(|state| state.saved.log.last_index()) + 1;
                let Started { term, .. } = (PAPER.start)(server, command)?;
                Some(Started { index, term })
            },
            ..PAPER
        },
    ),
    (
        "start-waits-for-the-commit",
        Rules {
            start: |server, command| {
                let started = (PAPER.start)(server, command)?;
                let waits = || {
                    server.enter(|state| {
                        let waits = state.commit_index < started.index;
                        waits && state.is_leader() && !state.killed
                    })
                };
                while waits() {
                    thread::sleep(Duration::from_millis(10));
                }
                Some(started)
            },
            ..PAPER
        },
    ),
    (
        "reads-role-and-term-at-two-moments",
        Rules {
            state: |server| {
                let leads = server.enter(|state| state.is_leader());
                let term = server.enter(|state| state.saved.term);
                (term, leads)
            },
            ..PAPER
        },
    ),
    (
        "calls-under-the-lock",
        Rules {
            send: |server, peer, request| match request {
                Request::Vote(_) => (PAPER.send)(server, peer, request),
                Request::Append(_) => server.spawn("append", move |server| {
                    server.enter(|state| {
                        let answer = server.call(peer, &request);
                        state.end_call(peer, &request, answer);
                    });
                }),
            },
            ..PAPER
        },
    ),
    (
        "retries-without-a-pause",
        Rules {
            send: |server, peer, request| match request {
                Request::Vote(_) => (PAPER.send)(server, peer, request),
                Request::Append(args) => server.spawn("append", move |server| {
                    let is_over = || server.enter(|s| s.killed || s.saved.term != args.term);
                    let request = Request::Append(args.clone());
                    let mut answer = server.call(peer, &request);
                    while answer.is_none() && !is_over() {
                        answer = server.call(peer, &request);
                    }
                    server.enter(|state| state.end_call(peer, &request, answer));
                }),
            },
            ..PAPER
        },
    ),
    ("looks-at-its-timer-without-a-pause", Rules { pause: |_| thread::yield_now(), ..PAPER }),
    (
        "sleeps-for-a-microsecond",
        Rules { pause: |_| thread::sleep(Duration::from_micros(1)), ..PAPER },
    ),
    ("lives-on-after-kill", Rules { kill: |_| {}, ..PAPER }),
    (
        "wakes-nobody-when-killed",
        Rules { kill: |server| server.state.lock().killed = true, ..PAPER },
    ),
    (
        "applies-everything-at-each-commit",
        Rules {
            apply: |server, apply| {
                while server.await_committed().is_some() {
                    server.state.lock().last_applied = 0;
                    hand_over(apply, look(server).into_iter().flatten());
                }
            },
            ..PAPER
        },
    ),
    (
        "says-that-it-leads",
        Rules { state: |server| server.enter(|state| (state.saved.term, true)), ..PAPER },
    ),
    (
        "kill-takes-two-seconds",
        Rules {
            kill: |server| {
                (PAPER.kill)(server);
                thread::sleep(Duration::from_secs(2));
            },
            ..PAPER
        },
    ),
    (
        "start-asks-another-server",
        Rules {
            start: |server, command| {
                greet(server);
                (PAPER.start)(server, command)
            },
            ..PAPER
        },
    ),
    ("make-asks-another-server", Rules { made: |server| greet(server), ..PAPER }),
];
