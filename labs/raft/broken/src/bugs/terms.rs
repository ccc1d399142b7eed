//! Defines bugs in how a server handles terms, and messages from the leader of the same or another
//! term (§5.1, §5.2).

use crate::NamedRules;
use crate::rules::{MessageKind, PAPER_RULES, Rules};

pub(super) static BUGS: NamedRules = &[
    (
        "ignores-later-terms-in-replies",
        Rules {
            adopts_higher_term: |_, message| {
                !matches!(message, MessageKind::VoteReply | MessageKind::AppendReply)
            },
            ..PAPER_RULES
        },
    ),
    (
        "ignores-later-terms-in-requests",
        Rules {
            adopts_higher_term: |_, message| {
                matches!(message, MessageKind::VoteReply | MessageKind::AppendReply)
            },
            ..PAPER_RULES
        },
    ),
    (
        "refuses-before-it-enters-the-term",
        Rules {
            adopts_higher_term: |state, message| match message {
                MessageKind::RequestVote(last) => last >= state.persistent.log.last_position(),
                _ => true,
            },
            ..PAPER_RULES
        },
    ),
    ("keeps-its-vote-in-later-terms", Rules { vote_in_new_term: |vote| vote, ..PAPER_RULES }),
    (
        "votes-in-old-terms",
        Rules {
            is_current: |state, message, term| {
                matches!(message, MessageKind::RequestVote(_))
                    || (PAPER_RULES.is_current)(state, message, term)
            },
            ..PAPER_RULES
        },
    ),
    (
        "counts-stale-ballots",
        Rules {
            is_current: |state, message, term| {
                message == MessageKind::VoteReply || (PAPER_RULES.is_current)(state, message, term)
            },
            ..PAPER_RULES
        },
    ),
    (
        "accepts-stale-appends",
        Rules {
            is_current: |state, message, term| {
                message == MessageKind::AppendEntries
                    || (PAPER_RULES.is_current)(state, message, term)
            },
            ..PAPER_RULES
        },
    ),
    (
        "uses-replies-of-older-terms",
        Rules {
            is_current: |state, message, term| match message {
                MessageKind::AppendReply => state.is_leader(),
                _ => (PAPER_RULES.is_current)(state, message, term),
            },
            ..PAPER_RULES
        },
    ),
    (
        "commits-whatever-is-acknowledged",
        Rules {
            is_current: |state, message, term| {
                message == MessageKind::AppendReply
                    || (PAPER_RULES.is_current)(state, message, term)
            },
            commits_by_replicas: |_, _| true,
            ..PAPER_RULES
        },
    ),
    ("goes-on-as-candidate", Rules { step_down_for_leader: |_, _| {}, ..PAPER_RULES }),
    (
        "gives-way-to-heartbeats-only",
        Rules {
            step_down_for_leader: |state, args| {
                if args.entries.is_empty() {
                    state.become_follower();
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "forgets-its-vote-as-a-follower",
        Rules {
            step_down_for_leader: |state, _| {
                state.become_follower();
                state.persistent.voted_for = None;
                state.persistent.changed.vote = true;
            },
            ..PAPER_RULES
        },
    ),
];
