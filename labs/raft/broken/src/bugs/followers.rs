//! Followers (Figure 2, "AppendEntries RPC"; §5.3).

use crate::Named;
use crate::rules::{PAPER, Rules};

pub(super) static BUGS: Named = &[
    (
        "follows-only-whom-it-voted-for",
        Rules {
            follows: |state, args| state.saved.voted_for.is_none_or(|vote| vote == args.leader_id),
            ..PAPER
        },
    ),
    (
        "trusts-heartbeats",
        Rules {
            is_consistent: |log, args| args.entries.is_empty() || (PAPER.is_consistent)(log, args),
            follows_commit: |leader_commit, _, last| leader_commit.min(last),
            ..PAPER
        },
    ),
    (
        "refuses-the-first-entries",
        Rules {
            is_consistent: |log, args| args.prev_log_index > 0 && (PAPER.is_consistent)(log, args),
            ..PAPER
        },
    ),
    ("refuses-without-a-hint", Rules { hint: |_, prev, _| prev, ..PAPER }),
    (
        "hint-off-by-one",
        Rules { hint: |log, prev, _| log.hint(prev).min(log.last_index()), ..PAPER },
    ),
    (
        "hint-for-the-leaders-term",
        Rules {
            hint: |log, prev, term| match log.term_at(prev) {
                Some(_) => log.first_of(term),
                None => log.hint(prev),
            },
            ..PAPER
        },
    ),
    (
        "truncates-what-matches",
        Rules { merge: |saved, prev, entries| saved.replace_behind(prev, entries), ..PAPER },
    ),
    (
        "appends-again-what-it-has",
        Rules {
            merge: |saved, prev, entries| {
                let same = prev + saved.log.stored(prev, &entries);
                if same < prev + entries.len() as u64 {
                    saved.replace_behind(same, []);
                }
                saved.replace_behind(saved.log.last_index(), entries);
            },
            ..PAPER
        },
    ),
    (
        "keeps-conflicting-entries",
        Rules {
            merge: |saved, prev, entries| {
                let last = saved.log.last_index();
                let there = last.saturating_sub(prev) as usize;
                saved.replace_behind(last, entries.into_iter().skip(there));
            },
            ..PAPER
        },
    ),
    (
        "stores-one-entry-of-several",
        Rules {
            merge: |saved, prev, mut entries| {
                entries.truncate(1);
                (PAPER.merge)(saved, prev, entries);
            },
            ..PAPER
        },
    ),
    (
        "commits-to-the-end-of-its-log",
        Rules { follows_commit: |leader_commit, _, last| leader_commit.min(last), ..PAPER },
    ),
    (
        "takes-over-the-leaders-commit-index",
        Rules { follows_commit: |leader_commit, _, _| leader_commit, ..PAPER },
    ),
    ("commit-index-goes-back", Rules { commit_index: |_, new| new, ..PAPER }),
];
