//! A leader advances its commit index (last rule for leaders in Figure 2; §5.3, §5.4.2).

use labkit::{Context, Failure, Test};
use raft_api::{LogIndex, RaftInternals, State, Term};

use super::given::{build, followers, leader, log};
use super::rules::Subject;
use super::{expect, test};

const TERM: Term = 3;
const LOG: &[Term] = &[1, 1, 1, 2, 2, 3, 3, 3, 3];
const COMMITTED: LogIndex = 2;

/// One line of the table: the match indices of the other servers, and where the commit index is to
/// come to rest.
struct Case {
    name: &'static str,
    matched: &'static [LogIndex],
    expected: LogIndex,
}

const fn case(name: &'static str, matched: &'static [LogIndex], expected: LogIndex) -> Case {
    Case { name, matched, expected }
}

const CASES: &[Case] = &[
    case("a", &[9, 1, 9], 9),
    case("b", &[8, 1, 8], 8),
    case("c", &[6, 8, 1, 9], 8),
    case("d", &[4, 5, 1, 5], 2),
    case("e", &[2, 1, 2, 2], 2),
    case("f", &[1, 1, 7, 2], 2),
    case("g", &[4, 8, 1, 5], 2),
];

pub(super) const UPDATE_COMMIT_INDEX: Test = test(
    "update-commit-index",
    "TestUpdateCommitIndexP2Unit",
    "Commits what a majority stores, counting only entries of its own term (§5.4.2). The test \
     calls it until the index stops moving, and accepts any path that the paper allows",
    &[
        "Build leader 0 in term 3 with log [1 1 1 2 2 3 3 3 3], commit index 2",
        "Give it the match indices of case a to g; advance the commit index until it stops moving",
        "a 9, b 8, c 8, all others 2",
    ],
    |ctx| CASES.iter().try_for_each(|case| check(ctx, case)),
);

fn check(ctx: &Context, case: &Case) -> Result<(), Failure> {
    let next: Vec<LogIndex> = case.matched.iter().map(|m| m + 1).collect();
    let server = build(
        ctx,
        State {
            me: 0,
            current_term: TERM,
            voted_for: Some(0),
            log: log(LOG),
            commit_index: COMMITTED,
            last_applied: COMMITTED,
            followers: followers(0, &next, case.matched),
            ..leader()
        },
    )?;
    ctx.at(format!("case {}: advance the commit index until it stops moving", case.name));
    let mut index = COMMITTED;
    // Each step commits at least one entry, so that the log's length bounds the steps.
    for _ in 0..=LOG.len() {
        server.update_commit_index();
        let seen = server.state().commit_index;
        if seen == index {
            break;
        }
        let allowed = seen > index && may_commit(case.matched, seen);
        server.check(allowed, Subject::CommitIndex, || {
            let why = if seen < index {
                ": a commit index never goes back".to_owned()
            } else {
                why_not(case, seen)
            };
            format!("expected {}, saw {seen}{why}", allowed_after(case, index))
        })?;
        index = seen;
    }
    let what = format!("commit index in case {}", case.name);
    expect::equal(&server, Subject::CommitIndex, &what, index, case.expected)
}

/// Whether the paper lets a leader with this log commit up to `index`: it is of the leader's term,
/// and a majority, the leader included, stores it.
fn may_commit(matched: &[LogIndex], index: LogIndex) -> bool {
    let own_term = LOG.get(index as usize - 1) == Some(&TERM);
    let stored = 1 + matched.iter().filter(|m| **m >= index).count();
    own_term && 2 * stored > matched.len() + 1
}

/// Why a leader with this log may not commit up to `index`, if that is what is wrong with it.
fn why_not(case: &Case, index: LogIndex) -> String {
    match LOG.get((index as usize).wrapping_sub(1)) {
        Some(term) if *term != TERM => {
            format!(": that entry is of term {term}, and the leader leads term {TERM} (§5.4.2)")
        }
        Some(_) if !may_commit(case.matched, index) => ": no majority stores that entry".to_owned(),
        _ => String::new(),
    }
}

fn allowed_after(case: &Case, index: LogIndex) -> String {
    let last = LOG.len() as LogIndex;
    let allowed: Vec<_> = (index + 1..=last).filter(|n| may_commit(case.matched, *n)).collect();
    let or = match &*allowed {
        [] => String::new(),
        [only] => format!(" or {only}"),
        several => format!(" or one of {several:?}"),
    };
    format!("a commit index of {index}{or} in case {}", case.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_expected_names_no_choice_where_there_is_none() {
        let said = |case: usize| allowed_after(&CASES[case], COMMITTED);
        assert!(said(3).starts_with("a commit index of 2 in"), "{}", said(3));
        assert!(said(2).starts_with("a commit index of 2 or one of [6, 7, 8]"), "{}", said(2));
    }

    #[test]
    fn what_must_not_be_committed_has_its_reason() {
        assert!(why_not(&CASES[3], 5).contains("is of term 2, and the leader leads term 3"));
        assert!(why_not(&CASES[3], 6).contains("no majority"));
        assert_eq!(why_not(&CASES[2], 6), "");
    }

    #[test]
    fn the_table_follows_from_the_paper() {
        for case in CASES {
            let last = LOG.len() as LogIndex;
            let highest = (COMMITTED + 1..=last).rfind(|n| may_commit(case.matched, *n));
            assert_eq!(highest.unwrap_or(COMMITTED), case.expected, "case {}", case.name);
        }
    }
}
