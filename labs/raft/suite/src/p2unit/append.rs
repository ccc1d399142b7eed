//! Tests how a follower handles AppendEntries (Figure 2 and §5.3 of the Raft paper).

use labkit::{Context, Failure, Test};
use raft_api::{AppendEntriesArgs, LogIndex, RaftInternals, Role, State, Term};

use super::expect;
use super::fixtures::{TERM, append_args, append_reply, build_server, candidate, follower, log};
use super::recorded::RecordedServer;
use super::rules::CheckedPart;
use super::test;

/// Terms of the entries in the follower's log, for the tests of log conflicts.
const CONFLICTING_LOG: &[Term] = &[2, 2, 2, 3, 3, 4, 4, 4, 4, 4, 4, 4];

/// Warning for a server that does what the course's published test expects, although the paper
/// forbids it.
const COURSE_VALUE_WARNING: &str = "a follower with an empty log copied the leader's commit index \
    (10) from a heartbeat. The course's published test expects 10, so this test passes. The Raft \
    paper requires the commit index to stay 0 (Figure 2, AppendEntries rule 5)";

/// The expected reply and server state after an AppendEntries call.
struct ExpectedOutcome<'a> {
    /// The `term`, `success` and `next_index` fields of the reply.
    reply: (Term, bool, LogIndex),
    log: &'a [Term],
    commit_index: LogIndex,
}

/// Builds a server in the state `initial`, and sends it `args`. Then checks the reply, the log and
/// the commit index.
fn check_append(
    ctx: &Context,
    initial: State,
    args: AppendEntriesArgs,
    expected: &ExpectedOutcome<'_>,
) -> Result<RecordedServer, Failure> {
    let server = build_server(ctx, initial)?;
    ctx.at("handle AppendEntries");
    let reply = server.append_entries(args);
    let (term, success, next) = expected.reply;
    expect::append_reply(&server, &reply, &append_reply(term, success, next))?;
    expect::log(&server, &log(expected.log))?;
    expect::commit_index(&server, expected.commit_index)?;
    Ok(server)
}

/// Returns the state of a follower whose log entries have the given `terms`.
fn follower_with_log(terms: &[Term]) -> State {
    State { log: log(terms), ..follower() }
}

pub(super) const OLD_TERM: Test = test(
    "append-entries-old-term",
    "TestAppendEntriesOldTermP2Unit",
    "A follower refuses an AppendEntries from an earlier term, and does not change its state \
     (§5.1)",
    &[
        "Create a follower in term 22",
        "Send the follower an AppendEntries with term 20",
        "Check that the follower refuses the request and replies with term 22",
    ],
    |ctx| {
        let server = build_server(ctx, follower())?;
        let reply = server.append_entries(append_args(20, (0, 0), &[20], 1));
        expect::reply_term(&server, reply.term, TERM)?;
        expect::success(&server, reply.success, false)?;
        expect::log(&server, &[])?;
        expect::role(&server, Role::Follower, TERM)
    },
);

pub(super) const NEW_TERM: Test = test(
    "append-entries-new-term",
    "TestAppendEntriesNewTermP2Unit",
    "A follower updates its term when it receives an AppendEntries from a later term (§5.1)",
    &[
        "Create a follower in term 22",
        "Send the follower an AppendEntries with term 30",
        "Check that the follower is now in term 30",
    ],
    |ctx| {
        let server = build_server(ctx, follower())?;
        let reply = server.append_entries(append_args(30, (0, 0), &[], 0));
        expect::reply_term(&server, reply.term, 30)?;
        expect::role(&server, Role::Follower, 30)
    },
);

pub(super) const EMPTY_LOG: Test = test(
    "append-entries-empty-log",
    "TestAppendEntriesEmptyLogP2Unit",
    "A follower with an empty log accepts a heartbeat, and its commit index stays 0 (AppendEntries \
     rule 5). The course's published test expects the leader's commit index, 10, so 10 passes with \
     a warning",
    &[
        "Create a follower with an empty log",
        "Send the follower a heartbeat with `leader_commit` 10",
        "Check that the follower replies with success and `next_index` 1",
    ],
    |ctx| {
        let server = build_server(ctx, follower())?;
        let reply = server.append_entries(append_args(TERM, (0, 0), &[], 10));
        expect::append_reply(&server, &reply, &append_reply(TERM, true, 1))?;
        match server.state().commit_index {
            0 => Ok(()),
            10 => {
                ctx.warn(COURSE_VALUE_WARNING);
                Ok(())
            }
            other => expect::equal(&server, CheckedPart::CommitIndex, "commit index", other, 0),
        }
    },
);

pub(super) const BASIC: Test = test(
    "append-entries-basic",
    "TestAppendEntriesBasicP2Unit",
    "A follower appends one entry to its empty log, and does not move its commit index past that \
     entry",
    &[
        "Create a follower with an empty log",
        "Send the follower one entry, with `leader_commit` 2",
        "Check that the follower stores and commits the entry",
    ],
    |ctx| {
        let expected = ExpectedOutcome { reply: (TERM, true, 2), log: &[1], commit_index: 1 };
        check_append(ctx, follower(), append_args(TERM, (0, 0), &[1], 2), &expected).map(drop)
    },
);

pub(super) const LONG_PREV_INDEX: Test = test(
    "append-entries-long-prev-index",
    "TestAppendEntriesLongPrevIndexP2Unit",
    "A follower refuses entries that would leave a gap in its log, and replies with the index \
     after its last entry",
    &[
        "Create a follower with an empty log",
        "Send the follower an entry with `prev_log_index` 5 and `prev_log_term` 1",
        "Check that the follower refuses the request and replies with `next_index` 1",
    ],
    |ctx| {
        let expected = ExpectedOutcome { reply: (TERM, false, 1), log: &[], commit_index: 0 };
        check_append(ctx, follower(), append_args(TERM, (5, 1), &[1], 2), &expected).map(drop)
    },
);

pub(super) const LONGER_LOG: Test = test(
    "append-entries-longer",
    "TestAppendEntriesLongerP2Unit",
    "A follower with three entries in its log appends two more entries",
    &[
        "Create a follower whose log has three entries of term 2",
        "Send the follower two new entries of term 3",
        "Check that the follower replies with success and `next_index` 6",
    ],
    |ctx| {
        let expected =
            ExpectedOutcome { reply: (TERM, true, 6), log: &[2, 2, 2, 3, 3], commit_index: 2 };
        let args = append_args(TERM, (3, 2), &[3, 3], 2);
        check_append(ctx, follower_with_log(&[2, 2, 2]), args, &expected).map(drop)
    },
);

pub(super) const CONFLICT_ONE: Test = test(
    "append-entries-conflict-one",
    "TestAppendEntriesConflictOneP2Unit",
    "If the entry at `prev_log_index` conflicts, a follower refuses the request, keeps its log, \
     and replies with the first index of the conflicting term (§5.3)",
    &[
        "Create a follower whose entries at indices 6 to 12 have term 4",
        "Send the follower an AppendEntries with `prev_log_index` 9 and `prev_log_term` 6",
        "Check that the follower refuses the request and replies with `next_index` 6",
    ],
    |ctx| {
        let expected =
            ExpectedOutcome { reply: (TERM, false, 6), log: CONFLICTING_LOG, commit_index: 0 };
        let args = append_args(TERM, (9, 6), &[6], 0);
        check_append(ctx, follower_with_log(CONFLICTING_LOG), args, &expected).map(drop)
    },
);

pub(super) const CONFLICT_TWO: Test = test(
    "append-entries-conflict-two",
    "TestAppendEntriesConflictTwoP2Unit",
    "If an entry of an older term conflicts, a follower refuses the request and replies with the \
     first index of that term (§5.3)",
    &[
        "Create a follower whose entries at indices 4 and 5 have term 3",
        "Send the follower an AppendEntries with `prev_log_index` 5 and `prev_log_term` 5",
        "Check that the follower refuses the request and replies with `next_index` 4",
    ],
    |ctx| {
        let expected =
            ExpectedOutcome { reply: (TERM, false, 4), log: CONFLICTING_LOG, commit_index: 0 };
        let args = append_args(TERM, (5, 5), &[5, 6, 6, 6, 6], 0);
        check_append(ctx, follower_with_log(CONFLICTING_LOG), args, &expected).map(drop)
    },
);

pub(super) const CONFLICT_THREE: Test = test(
    "append-entries-conflict-three",
    "TestAppendEntriesConflictThreeP2Unit",
    "A follower deletes a conflicting entry and all later entries, and appends the leader's \
     entries (§5.3)",
    &[
        "Create a follower with 12 entries of terms 2 to 4",
        "Send the follower seven entries of terms 5 and 6, with `prev_log_index` 3 and \
         `prev_log_term` 2",
        "Check that the new entries replace all of the follower's entries after index 3",
    ],
    |ctx| {
        let expected = ExpectedOutcome {
            reply: (TERM, true, 11),
            log: &[2, 2, 2, 5, 5, 5, 6, 6, 6, 6],
            commit_index: 6,
        };
        let args = append_args(TERM, (3, 2), &[5, 5, 5, 6, 6, 6, 6], 6);
        check_append(ctx, follower_with_log(CONFLICTING_LOG), args, &expected).map(drop)
    },
);

pub(super) const REPEATED_REQUEST: Test = test(
    "append-entries-repeated",
    "TestAppendEntriesRepeatedP2Unit",
    "A follower accepts the same AppendEntries twice, but stores the entries only once",
    &[
        "Create a follower whose log has one entry of term 2",
        "Send the follower the same AppendEntries twice, with two entries of term 3",
        "Check that both requests succeed, and that the log entries have the terms [2 3 3]",
    ],
    |ctx| {
        let expected = ExpectedOutcome { reply: (TERM, true, 4), log: &[2, 3, 3], commit_index: 0 };
        let args = append_args(TERM, (1, 2), &[3, 3], 0);
        let server = check_append(ctx, follower_with_log(&[2]), args.clone(), &expected)?;
        ctx.at("send the same AppendEntries a second time");
        expect::append_reply(&server, &server.append_entries(args), &append_reply(TERM, true, 4))?;
        expect::log(&server, &log(&[2, 3, 3]))
    },
);

pub(super) const OVERTAKEN_REQUEST: Test = test(
    "append-entries-overtaken",
    "TestAppendEntriesOvertakenP2Unit",
    "A follower keeps its newer entries when an old AppendEntries arrives late (AppendEntries rule \
     3)",
    &[
        "Create a follower whose log entries have the terms [2 2 2 3 3]",
        "Send the follower the entries at indices 2 and 3 again, with `prev_log_index` 1",
        "Check that the follower's log is unchanged",
    ],
    |ctx| {
        let terms = &[2, 2, 2, 3, 3];
        let expected = ExpectedOutcome { reply: (TERM, true, 4), log: terms, commit_index: 0 };
        let args = append_args(TERM, (1, 2), &[2, 2], 0);
        check_append(ctx, follower_with_log(terms), args, &expected).map(drop)
    },
);

pub(super) const HEARTBEAT_KEEPS_LOG: Test = test(
    "append-entries-heartbeat-keeps-log",
    "TestAppendEntriesHeartbeatKeepsLogP2Unit",
    "A follower keeps its entries after `prev_log_index` when it receives a heartbeat \
     (AppendEntries rule 3)",
    &[
        "Create a follower whose log has three entries of term 2",
        "Send the follower a heartbeat with `prev_log_index` 1",
        "Check that the follower's log is unchanged",
    ],
    |ctx| {
        let expected = ExpectedOutcome { reply: (TERM, true, 2), log: &[2, 2, 2], commit_index: 0 };
        let args = append_args(TERM, (1, 2), &[], 0);
        check_append(ctx, follower_with_log(&[2, 2, 2]), args, &expected).map(drop)
    },
);

pub(super) const HEARTBEAT_CONFLICT: Test = test(
    "append-entries-heartbeat-conflict",
    "TestAppendEntriesHeartbeatConflictP2Unit",
    "A follower refuses a heartbeat and commits nothing if its entry at `prev_log_index` has a \
     different term",
    &[
        "Create a follower whose entries at indices 6 to 12 have term 4",
        "Send the follower a heartbeat with `prev_log_index` 9 and `prev_log_term` 6",
        "Check that the follower refuses the heartbeat and replies with `next_index` 6",
    ],
    |ctx| {
        let expected =
            ExpectedOutcome { reply: (TERM, false, 6), log: CONFLICTING_LOG, commit_index: 0 };
        let args = append_args(TERM, (9, 6), &[], 9);
        check_append(ctx, follower_with_log(CONFLICTING_LOG), args, &expected).map(drop)
    },
);

pub(super) const HEARTBEAT_LONG_PREV_INDEX: Test = test(
    "append-entries-heartbeat-long-prev-index",
    "TestAppendEntriesHeartbeatLongPrevIndexP2Unit",
    "A follower refuses a heartbeat and commits nothing if `prev_log_index` is past the end of its \
     log",
    &[
        "Create a follower whose log has two entries of term 2",
        "Send the follower a heartbeat with `prev_log_index` 7 and `prev_log_term` 2",
        "Check that the follower refuses the heartbeat and replies with `next_index` 3",
    ],
    |ctx| {
        let expected = ExpectedOutcome { reply: (TERM, false, 3), log: &[2, 2], commit_index: 0 };
        let args = append_args(TERM, (7, 2), &[], 7);
        check_append(ctx, follower_with_log(&[2, 2]), args, &expected).map(drop)
    },
);

pub(super) const COMMIT_LAST_NEW: Test = test(
    "append-entries-commit-last-new",
    "TestAppendEntriesCommitLastNewP2Unit",
    "A follower commits only the entries that the request confirms, because its later entries may \
     differ from the leader's log (AppendEntries rule 5)",
    &[
        "Create a follower whose log entries have the terms [2 2 2 3 3]",
        "Send the follower a heartbeat with `prev_log_index` 2 and `leader_commit` 5",
        "Check that the follower's commit index is 2",
    ],
    |ctx| {
        let terms = &[2, 2, 2, 3, 3];
        let expected = ExpectedOutcome { reply: (TERM, true, 3), log: terms, commit_index: 2 };
        let args = append_args(TERM, (2, 2), &[], 5);
        check_append(ctx, follower_with_log(terms), args, &expected).map(drop)
    },
);

pub(super) const COMMIT_NEVER_BACK: Test = test(
    "append-entries-commit-never-back",
    "TestAppendEntriesCommitNeverBackP2Unit",
    "A follower never decreases its commit index, even if an old AppendEntries has a lower \
     `leader_commit` (AppendEntries rule 5)",
    &[
        "Create a follower with commit index 3",
        "Send the follower a heartbeat with `leader_commit` 1",
        "Check that the follower's commit index is still 3",
    ],
    |ctx| {
        let initial = State { commit_index: 3, ..follower_with_log(&[2, 2, 2]) };
        let expected = ExpectedOutcome { reply: (TERM, true, 4), log: &[2, 2, 2], commit_index: 3 };
        check_append(ctx, initial, append_args(TERM, (3, 2), &[], 1), &expected).map(drop)
    },
);

pub(super) const CANDIDATE_STEPS_DOWN: Test = test(
    "append-entries-candidate-steps-down",
    "TestAppendEntriesCandidateStepsDownP2Unit",
    "A candidate becomes a follower when it receives an AppendEntries with its current term, and \
     keeps its `voted_for` (§5.2)",
    &[
        "Create a candidate in term 22",
        "Send the candidate an AppendEntries with term 22",
        "Check that the candidate has become a follower",
    ],
    |ctx| {
        let server = build_server(ctx, candidate())?;
        let reply = server.append_entries(append_args(TERM, (0, 0), &[], 0));
        expect::append_reply(&server, &reply, &append_reply(TERM, true, 1))?;
        expect::role(&server, Role::Follower, TERM)?;
        expect::vote(&server, Some(super::fixtures::SERVER_ID))
    },
);
