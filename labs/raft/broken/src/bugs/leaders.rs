//! Leaders (§5.3, §5.4.2).

use contracts::raft::AppendEntriesArgs;
use labrt::time::Duration;

use crate::Named;
use crate::leader::Follower;
use crate::rules::{PAPER, Rules, end_of};
use crate::state::Request;

pub(super) static BUGS: Named = &[
    ("overwrites-its-log", Rules { appends_behind: |_, commit_index| commit_index, ..PAPER }),
    ("sends-heartbeats-too-often", Rules { heartbeat: Duration::from_millis(15), ..PAPER }),
    ("waits-for-each-reply", Rules { max_calls: 1, ..PAPER }),
    ("never-sends-entries-again", Rules { repeats_entries: false, ..PAPER }),
    (
        "first-heartbeat-has-no-term",
        Rules {
            outgoing_append: |_, follower, args| match follower.sent {
                Some(_) => args,
                None => AppendEntriesArgs {
                    term: 0,
                    leader_id: 0,
                    prev_log_index: 0,
                    prev_log_term: 0,
                    entries: Vec::new(),
                    leader_commit: 0,
                },
            },
            ..PAPER
        },
    ),
    (
        "sends-the-whole-log",
        Rules {
            outgoing_append: |state, _, args| {
                let entries = state.saved.log.0.clone();
                AppendEntriesArgs { prev_log_index: 0, prev_log_term: 0, entries, ..args }
            },
            ..PAPER
        },
    ),
    (
        "keeps-match-indices-of-earlier-terms",
        Rules {
            first_view: |follower, last, now| {
                // In its first term as leader it knows nothing yet.
                let next =
                    if follower.matched > 0 { follower.next.min(last + 1) } else { last + 1 };
                Follower::new(follower.id, next, follower.matched, now)
            },
            ..PAPER
        },
    ),
    (
        "match-index-from-next-index",
        Rules {
            first_view: |follower, last, now| Follower::new(follower.id, last + 1, last, now),
            ..PAPER
        },
    ),
    (
        "matches-the-whole-log",
        Rules { accepted: |follower, _, _, last| follower.holds(last), ..PAPER },
    ),
    (
        "believes-the-hint-of-a-success",
        Rules {
            accepted: |follower, _, reply, _| follower.holds(reply.next_index.saturating_sub(1)),
            ..PAPER
        },
    ),
    (
        "counts-heartbeats-as-entries",
        Rules { accepted: |follower, _, _, _| follower.holds(follower.matched + 1), ..PAPER },
    ),
    (
        "drops-answers-to-older-requests",
        Rules {
            accepted: |follower, args, _, _| {
                if follower.next == args.prev_log_index + 1 {
                    follower.holds(end_of(args));
                }
            },
            ..PAPER
        },
    ),
    (
        "match-index-goes-back",
        Rules {
            accepted: |follower, args, _, _| {
                (follower.matched, follower.next) = (0, 1);
                follower.holds(end_of(args));
            },
            ..PAPER
        },
    ),
    (
        "next-index-stuck-below-match-index",
        Rules {
            accepted: |follower, args, _, _| {
                if end_of(args) > follower.matched {
                    follower.holds(end_of(args));
                }
            },
            refused: |follower, args, reply| {
                follower.go_back_to(reply.next_index.min(args.prev_log_index).max(1));
            },
            ..PAPER
        },
    ),
    (
        "next-index-underflows",
        Rules {
            refused: |follower, _, _| {
                follower.go_back_to(follower.next.checked_sub(1).expect("an index"));
            },
            ..PAPER
        },
    ),
    (
        "backs-up-one-by-one",
        Rules {
            refused: |follower, args, _| {
                follower.lacks(args.prev_log_index, args.prev_log_index);
            },
            ..PAPER
        },
    ),
    (
        "halves-the-next-index",
        Rules {
            refused: |follower, args, _| follower.lacks(args.prev_log_index, follower.next / 2),
            ..PAPER
        },
    ),
    (
        "goes-back-by-what-it-sent",
        Rules {
            refused: |follower, args, _| {
                let next = (args.prev_log_index + 1).saturating_sub(args.entries.len() as u64);
                follower.lacks(args.prev_log_index, next);
            },
            ..PAPER
        },
    ),
    ("counts-itself-twice", Rules { quorum: |servers| (servers / 2).max(1), ..PAPER }),
    ("commits-older-terms", Rules { commits_by_replicas: |_, _| true, ..PAPER }),
    ("commits-in-answers-only", Rules { counts_replicas_at_once: false, ..PAPER }),
    ("entries-wait-for-a-heartbeat", Rules { sends_at_once: false, ..PAPER }),
    (
        "sends-everything-at-each-start",
        Rules {
            start: |server, command| {
                server.enter(|state| {
                    state.followers.iter_mut().for_each(|follower| follower.awaited = None);
                    state.start(command)
                })
            },
            ..PAPER
        },
    ),
    ("sends-entries-to-silent-servers", Rules { silence: Duration::from_hours(1), ..PAPER }),
    ("calls-without-a-bound", Rules { max_calls: u32::MAX, ..PAPER }),
    (
        "waits-before-its-first-heartbeat",
        Rules {
            first_view: |follower, last, now| {
                let first = now + Duration::from_millis(300);
                Follower { heard: first, ..Follower::new(follower.id, last + 1, 0, now) }
            },
            ..PAPER
        },
    ),
    (
        "heartbeats-under-two-names",
        Rules {
            send: |server, peer, request| {
                if matches!(request, Request::Append(_)) {
                    server.spawn("hello", move |server| {
                        let _ = server.peers[peer].call::<u8, u8>("Raft.Hello", &0);
                    });
                }
                (PAPER.send)(server, peer, request);
            },
            ..PAPER
        },
    ),
];
