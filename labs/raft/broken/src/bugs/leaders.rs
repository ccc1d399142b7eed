//! Defines bugs in how a leader replicates and commits entries (§5.3, §5.4.2).

use contracts::raft::AppendEntriesArgs;
use labrt::time::Duration;

use crate::NamedRules;
use crate::leader::Follower;
use crate::rules::{PAPER_RULES, Rules, last_index_of};
use crate::state::Request;

pub(super) static BUGS: NamedRules = &[
    (
        "overwrites-its-log",
        Rules { append_after_index: |_, commit_index| commit_index, ..PAPER_RULES },
    ),
    (
        "sends-heartbeats-too-often",
        Rules { heartbeat_interval: Duration::from_millis(15), ..PAPER_RULES },
    ),
    ("waits-for-each-reply", Rules { max_calls: 1, ..PAPER_RULES }),
    ("never-sends-entries-again", Rules { resends_entries: false, ..PAPER_RULES }),
    (
        "first-heartbeat-has-no-term",
        Rules {
            outgoing_append: |_, follower, args| match follower.last_sent_at {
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
            ..PAPER_RULES
        },
    ),
    (
        "sends-the-whole-log",
        Rules {
            outgoing_append: |state, _, args| {
                let entries = state.persistent.log.0.clone();
                AppendEntriesArgs { prev_log_index: 0, prev_log_term: 0, entries, ..args }
            },
            ..PAPER_RULES
        },
    ),
    (
        "keeps-match-indices-of-earlier-terms",
        Rules {
            initial_follower_state: |follower, last, now| {
                // Start at the end of the log if `match_index` is 0, as in the server's first term
                // as leader.
                let next = if follower.match_index > 0 {
                    follower.next_index.min(last + 1)
                } else {
                    last + 1
                };
                Follower::new(follower.id, next, follower.match_index, now)
            },
            ..PAPER_RULES
        },
    ),
    (
        "match-index-from-next-index",
        Rules {
            initial_follower_state: |follower, last, now| {
                Follower::new(follower.id, last + 1, last, now)
            },
            ..PAPER_RULES
        },
    ),
    (
        "matches-the-whole-log",
        Rules {
            on_append_accepted: |follower, _, _, last| follower.record_match(last),
            ..PAPER_RULES
        },
    ),
    (
        "believes-the-hint-of-a-success",
        Rules {
            on_append_accepted: |follower, _, reply, _| {
                follower.record_match(reply.next_index.saturating_sub(1));
            },
            ..PAPER_RULES
        },
    ),
    (
        "counts-heartbeats-as-entries",
        Rules {
            on_append_accepted: |follower, _, _, _| follower.record_match(follower.match_index + 1),
            ..PAPER_RULES
        },
    ),
    (
        "drops-answers-to-older-requests",
        Rules {
            on_append_accepted: |follower, args, _, _| {
                if follower.next_index == args.prev_log_index + 1 {
                    follower.record_match(last_index_of(args));
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "match-index-goes-back",
        Rules {
            on_append_accepted: |follower, args, _, _| {
                (follower.match_index, follower.next_index) = (0, 1);
                follower.record_match(last_index_of(args));
            },
            ..PAPER_RULES
        },
    ),
    (
        "next-index-stuck-below-match-index",
        Rules {
            on_append_accepted: |follower, args, _, _| {
                if last_index_of(args) > follower.match_index {
                    follower.record_match(last_index_of(args));
                }
            },
            on_append_refused: |follower, args, reply| {
                follower.rewind_next_index(reply.next_index.min(args.prev_log_index).max(1));
            },
            ..PAPER_RULES
        },
    ),
    (
        "next-index-underflows",
        Rules {
            on_append_refused: |follower, _, _| {
                follower.rewind_next_index(follower.next_index.checked_sub(1).expect("an index"));
            },
            ..PAPER_RULES
        },
    ),
    (
        "backs-up-one-by-one",
        Rules {
            on_append_refused: |follower, args, _| {
                follower.record_mismatch(args.prev_log_index, args.prev_log_index);
            },
            ..PAPER_RULES
        },
    ),
    (
        "halves-the-next-index",
        Rules {
            on_append_refused: |follower, args, _| {
                follower.record_mismatch(args.prev_log_index, follower.next_index / 2);
            },
            ..PAPER_RULES
        },
    ),
    (
        "goes-back-by-what-it-sent",
        Rules {
            on_append_refused: |follower, args, _| {
                let next = (args.prev_log_index + 1).saturating_sub(args.entries.len() as u64);
                follower.record_mismatch(args.prev_log_index, next);
            },
            ..PAPER_RULES
        },
    ),
    ("counts-itself-twice", Rules { quorum: |servers| (servers / 2).max(1), ..PAPER_RULES }),
    ("commits-older-terms", Rules { commits_by_replicas: |_, _| true, ..PAPER_RULES }),
    ("commits-in-answers-only", Rules { counts_replicas_at_once: false, ..PAPER_RULES }),
    ("entries-wait-for-a-heartbeat", Rules { sends_at_once: false, ..PAPER_RULES }),
    (
        "sends-everything-at-each-start",
        Rules {
            start: |server, command| {
                server.with_state(|state| {
                    state.followers.iter_mut().for_each(|follower| follower.last_in_flight = None);
                    state.start(command)
                })
            },
            ..PAPER_RULES
        },
    ),
    (
        "sends-entries-to-silent-servers",
        Rules { silence_timeout: Duration::from_hours(1), ..PAPER_RULES },
    ),
    ("calls-without-a-bound", Rules { max_calls: u32::MAX, ..PAPER_RULES }),
    (
        "waits-before-its-first-heartbeat",
        Rules {
            initial_follower_state: |follower, last, now| {
                let first_send_time = now + Duration::from_millis(300);
                Follower {
                    last_reply_at: first_send_time,
                    ..Follower::new(follower.id, last + 1, 0, now)
                }
            },
            ..PAPER_RULES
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
                (PAPER_RULES.send)(server, peer, request);
            },
            ..PAPER_RULES
        },
    ),
];
