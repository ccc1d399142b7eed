//! Tests how a leader advances its commit index (the last rule for leaders in Figure 2, §5.3 and
//! §5.4.2).

use labkit::{Context, Failure, Test};
use raft_api::{LogIndex, RaftInternals, State, Term};

use super::fixtures::{build_server, followers, leader, log};
use super::rules::CheckedPart;
use super::{expect, test};

const TERM: Term = 3;
const LOG: &[Term] = &[1, 1, 1, 2, 2, 3, 3, 3, 3];
const INITIAL_COMMIT: LogIndex = 2;

/// A test case, with the match indices of the leader's followers and the expected final commit
/// index.
struct CommitCase {
    name: &'static str,
    match_indices: &'static [LogIndex],
    expected: LogIndex,
}

const fn case(
    name: &'static str,
    match_indices: &'static [LogIndex],
    expected: LogIndex,
) -> CommitCase {
    CommitCase { name, match_indices, expected }
}

const CASES: &[CommitCase] = &[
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
    "A leader commits an entry only if it is from the current term and a majority stores it \
     (§5.4.2). The commit index may advance in several steps, if the paper allows each step",
    &[
        "Create a leader (server 0) in term 3, with commit index 2 and log entries of the terms [1 \
         1 1 2 2 3 3 3 3]",
        "For each case (a to g), set the leader's match indices, and call `update_commit_index` \
         until the commit index stops changing",
        "Check that the commit index is 9 in case a, 8 in cases b and c, and 2 in all other cases",
    ],
    |ctx| CASES.iter().try_for_each(|case| check_case(ctx, case)),
);

fn check_case(ctx: &Context, case: &CommitCase) -> Result<(), Failure> {
    let next_indices: Vec<LogIndex> =
        case.match_indices.iter().map(|match_index| match_index + 1).collect();
    let server = build_server(
        ctx,
        State {
            me: 0,
            current_term: TERM,
            voted_for: Some(0),
            log: log(LOG),
            commit_index: INITIAL_COMMIT,
            last_applied: INITIAL_COMMIT,
            followers: followers(0, &next_indices, case.match_indices),
            ..leader()
        },
    )?;
    ctx.at(format!(
        "case {}: call `update_commit_index` until the commit index stops changing",
        case.name
    ));
    let mut index = INITIAL_COMMIT;
    // Each call that makes progress commits at least one entry, so the length of the log limits the
    // number of calls.
    for _ in 0..=LOG.len() {
        server.update_commit_index();
        let actual = server.state().commit_index;
        if actual == index {
            break;
        }
        let is_allowed = actual > index && may_commit(case.match_indices, actual);
        server.check(is_allowed, CheckedPart::CommitIndex, || {
            let reason = if actual < index {
                ". The commit index must never decrease".to_owned()
            } else {
                forbidden_commit_reason(case, actual)
            };
            format!(
                "expected {}, but it was {actual}{reason}",
                describe_allowed_commits(case, index)
            )
        })?;
        index = actual;
    }
    let label = format!("commit index in test case `{}`", case.name);
    expect::equal(&server, CheckedPart::CommitIndex, &label, index, case.expected)
}

/// Returns whether the paper allows a leader with the log `LOG` to commit up to `index`. The entry
/// at `index` must be from the leader's term, and a majority (including the leader) must store it.
fn may_commit(match_indices: &[LogIndex], index: LogIndex) -> bool {
    let is_current_term = LOG.get(index as usize - 1) == Some(&TERM);
    let replicas = 1 + match_indices.iter().filter(|match_index| **match_index >= index).count();
    is_current_term && 2 * replicas > match_indices.len() + 1
}

/// Explains why the leader may not commit up to `index`, as a suffix for the failure message.
/// Returns an empty string if the commit is allowed or the log has no such entry.
fn forbidden_commit_reason(case: &CommitCase, index: LogIndex) -> String {
    match LOG.get((index as usize).wrapping_sub(1)) {
        Some(term) if *term != TERM => {
            format!(
                ". The entry at index {index} is from term {term}, but the leader's current term \
                 is {TERM} (§5.4.2)"
            )
        }
        Some(_) if !may_commit(case.match_indices, index) => {
            format!(". The entry at index {index} is not stored on a majority of the servers")
        }
        _ => String::new(),
    }
}

/// Describes the commit indices that are allowed after one more update, if the current commit index
/// is `index`.
fn describe_allowed_commits(case: &CommitCase, index: LogIndex) -> String {
    let last = LOG.len() as LogIndex;
    let allowed: Vec<_> =
        (index + 1..=last).filter(|n| may_commit(case.match_indices, *n)).collect();
    let alternatives = match &*allowed {
        [] => String::new(),
        [only] => format!(" or {only}"),
        several => format!(" or one of the indices {several:?}"),
    };
    format!("the commit index in test case `{}` to be {index}{alternatives}", case.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failure_message_lists_the_allowed_commit_indices() {
        let describe = |case: usize| describe_allowed_commits(&CASES[case], INITIAL_COMMIT);
        assert_eq!(describe(3), "the commit index in test case `d` to be 2");
        assert_eq!(
            describe(2),
            "the commit index in test case `c` to be 2 or one of the indices [6, 7, 8]"
        );
    }

    #[test]
    fn failure_message_explains_why_an_index_must_not_be_committed() {
        assert!(
            forbidden_commit_reason(&CASES[3], 5)
                .contains("is from term 2, but the leader's current term is 3")
        );
        assert!(forbidden_commit_reason(&CASES[3], 6).contains("not stored on a majority"));
        assert_eq!(forbidden_commit_reason(&CASES[2], 6), "");
    }

    #[test]
    fn expected_commit_indices_follow_the_rule_of_the_raft_paper() {
        for case in CASES {
            let last = LOG.len() as LogIndex;
            let highest = (INITIAL_COMMIT + 1..=last).rfind(|n| may_commit(case.match_indices, *n));
            assert_eq!(highest.unwrap_or(INITIAL_COMMIT), case.expected, "case {}", case.name);
        }
    }
}
