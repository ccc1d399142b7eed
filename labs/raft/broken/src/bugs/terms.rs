//! Terms, and leaders of the same or another one (§5.1, §5.2).

use crate::Named;
use crate::rules::{Message, PAPER, Rules};

pub(super) static BUGS: Named = &[
    (
        "ignores-later-terms-in-replies",
        Rules {
            enters_term: |_, message| !matches!(message, Message::VoteReply | Message::AppendReply),
            ..PAPER
        },
    ),
    (
        "ignores-later-terms-in-requests",
        Rules {
            enters_term: |_, message| matches!(message, Message::VoteReply | Message::AppendReply),
            ..PAPER
        },
    ),
    (
        "refuses-before-it-enters-the-term",
        Rules {
            enters_term: |state, message| match message {
                Message::RequestVote(last) => last >= state.saved.log.last(),
                _ => true,
            },
            ..PAPER
        },
    ),
    ("keeps-its-vote-in-later-terms", Rules { vote_in_new_term: |vote| vote, ..PAPER }),
    (
        "votes-in-old-terms",
        Rules {
            is_current: |state, message, term| {
                matches!(message, Message::RequestVote(_))
                    || (PAPER.is_current)(state, message, term)
            },
            ..PAPER
        },
    ),
    (
        "counts-stale-ballots",
        Rules {
            is_current: |state, message, term| {
                message == Message::VoteReply || (PAPER.is_current)(state, message, term)
            },
            ..PAPER
        },
    ),
    (
        "accepts-stale-appends",
        Rules {
            is_current: |state, message, term| {
                message == Message::AppendEntries || (PAPER.is_current)(state, message, term)
            },
            ..PAPER
        },
    ),
    (
        "uses-replies-of-older-terms",
        Rules {
            is_current: |state, message, term| match message {
                Message::AppendReply => state.is_leader(),
                _ => (PAPER.is_current)(state, message, term),
            },
            ..PAPER
        },
    ),
    (
        "commits-whatever-is-acknowledged",
        Rules {
            is_current: |state, message, term| {
                message == Message::AppendReply || (PAPER.is_current)(state, message, term)
            },
            commits_by_replicas: |_, _| true,
            ..PAPER
        },
    ),
    ("goes-on-as-candidate", Rules { gives_way: |_, _| {}, ..PAPER }),
    (
        "gives-way-to-heartbeats-only",
        Rules {
            gives_way: |state, args| {
                if args.entries.is_empty() {
                    state.follow();
                }
            },
            ..PAPER
        },
    ),
    (
        "forgets-its-vote-as-a-follower",
        Rules {
            gives_way: |state, _| {
                state.follow();
                state.saved.voted_for = None;
                state.saved.changed.vote = true;
            },
            ..PAPER
        },
    ),
];
