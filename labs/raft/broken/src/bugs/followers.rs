//! Defines bugs in how a follower handles AppendEntries (Figure 2, "AppendEntries RPC", and §5.3).

use crate::NamedRules;
use crate::rules::{PAPER_RULES, Rules};

pub(super) static BUGS: NamedRules = &[
    (
        "follows-only-whom-it-voted-for",
        Rules {
            accepts_leader: |state, args| {
                state.persistent.voted_for.is_none_or(|vote| vote == args.leader_id)
            },
            ..PAPER_RULES
        },
    ),
    (
        "trusts-heartbeats",
        Rules {
            is_consistent: |log, args| {
                args.entries.is_empty() || (PAPER_RULES.is_consistent)(log, args)
            },
            follower_commit_index: |leader_commit, _, last| leader_commit.min(last),
            ..PAPER_RULES
        },
    ),
    (
        "refuses-the-first-entries",
        Rules {
            is_consistent: |log, args| {
                args.prev_log_index > 0 && (PAPER_RULES.is_consistent)(log, args)
            },
            ..PAPER_RULES
        },
    ),
    ("refuses-without-a-hint", Rules { conflict_hint: |_, prev, _| prev, ..PAPER_RULES }),
    (
        "hint-off-by-one",
        Rules {
            conflict_hint: |log, prev, _| log.conflict_hint(prev).min(log.last_index()),
            ..PAPER_RULES
        },
    ),
    (
        "hint-for-the-leaders-term",
        Rules {
            conflict_hint: |log, prev, term| match log.term_at(prev) {
                Some(_) => log.first_index_of_term(term),
                None => log.conflict_hint(prev),
            },
            ..PAPER_RULES
        },
    ),
    (
        "truncates-what-matches",
        Rules {
            merge_entries: |saved, prev, entries| saved.replace_after(prev, entries),
            ..PAPER_RULES
        },
    ),
    (
        "appends-again-what-it-has",
        Rules {
            merge_entries: |saved, prev, entries| {
                let last_match = prev + saved.log.count_matching(prev, &entries);
                if last_match < prev + entries.len() as u64 {
                    saved.replace_after(last_match, []);
                }
                saved.replace_after(saved.log.last_index(), entries);
            },
            ..PAPER_RULES
        },
    ),
    (
        "keeps-conflicting-entries",
        Rules {
            merge_entries: |saved, prev, entries| {
                let last = saved.log.last_index();
                let overlap = last.saturating_sub(prev) as usize;
                saved.replace_after(last, entries.into_iter().skip(overlap));
            },
            ..PAPER_RULES
        },
    ),
    (
        "stores-one-entry-of-several",
        Rules {
            merge_entries: |saved, prev, mut entries| {
                entries.truncate(1);
                (PAPER_RULES.merge_entries)(saved, prev, entries);
            },
            ..PAPER_RULES
        },
    ),
    (
        "commits-to-the-end-of-its-log",
        Rules {
            follower_commit_index: |leader_commit, _, last| leader_commit.min(last),
            ..PAPER_RULES
        },
    ),
    (
        "takes-over-the-leaders-commit-index",
        Rules { follower_commit_index: |leader_commit, _, _| leader_commit, ..PAPER_RULES },
    ),
    ("commit-index-goes-back", Rules { next_commit_index: |_, new| new, ..PAPER_RULES }),
];
