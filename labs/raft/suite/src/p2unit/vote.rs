//! Tests how a server handles RequestVote (Figure 2, §5.2 and §5.4.1). COMP385 states that its own
//! suite has no such tests.

use labkit::{Context, Failure, Test};
use raft_api::{LogIndex, RaftInternals, RequestVoteArgs, Role, ServerId, State, Term};

use super::fixtures::{TERM, build_server, follower, leader, log, vote_args, vote_reply};
use super::recorded::RecordedServer;
use super::{expect, test};

/// Warning for a leader that does not step down when a candidate requests its vote in a later term.
const IGNORED_CANDIDATE_WARNING: &str = "the leader ignored a RequestVote from a later term. The \
    Raft paper requires the leader to step down in this case (§5.1)";

/// Builds a server in the state `initial`, and requests its vote. Then checks the reply and the
/// server's `voted_for`.
fn check_vote(
    ctx: &Context,
    initial: State,
    args: RequestVoteArgs,
    reply: (Term, bool),
    voted_for: Option<ServerId>,
) -> Result<RecordedServer, Failure> {
    let server = build_server(ctx, initial)?;
    ctx.at("handle RequestVote");
    let actual = server.request_vote(args);
    expect::vote_reply(&server, actual, vote_reply(reply.0, reply.1))?;
    expect::vote(&server, voted_for)?;
    Ok(server)
}

/// Requests a vote in a new term from a follower with the log `[2 3 3]`. `last` is the index and
/// term of the candidate's last entry. `granted` specifies whether the follower must grant the
/// vote.
fn check_up_to_date(ctx: &Context, last: (LogIndex, Term), granted: bool) -> Result<(), Failure> {
    let initial = State { log: log(&[2, 3, 3]), ..follower() };
    let voted_for = granted.then_some(2);
    let server = check_vote(ctx, initial, vote_args(23, last), (23, granted), voted_for)?;
    expect::role(&server, Role::Follower, 23)
}

pub(super) const GRANTED: Test = test(
    "request-vote-granted",
    "TestRequestVoteGrantedP2Unit",
    "A follower votes for the first candidate that requests its vote in the current term (§5.2)",
    &[
        "Create a follower that has not voted",
        "Send the follower a RequestVote from server 2",
        "Check that the follower grants the vote",
    ],
    |ctx| check_vote(ctx, follower(), vote_args(TERM, (0, 0)), (TERM, true), Some(2)).map(drop),
);

pub(super) const OLD_TERM: Test = test(
    "request-vote-old-term",
    "TestRequestVoteOldTermP2Unit",
    "A server refuses to vote for a candidate from an earlier term (§5.1)",
    &[
        "Create a follower in term 22",
        "Send the follower a RequestVote with term 20 from server 2",
        "Check that the follower refuses the vote and replies with term 22",
    ],
    |ctx| check_vote(ctx, follower(), vote_args(20, (9, 20)), (TERM, false), None).map(drop),
);

pub(super) const NEW_TERM: Test = test(
    "request-vote-new-term",
    "TestRequestVoteNewTermP2Unit",
    "A server that has already voted can vote again in a later term (§5.1, §5.2)",
    &[
        "Create a follower that has voted for server 0 in term 22",
        "Send the follower a RequestVote with term 30 from server 2",
        "Check that the follower grants the vote",
    ],
    |ctx| {
        let initial = State { voted_for: Some(0), ..follower() };
        let server = check_vote(ctx, initial, vote_args(30, (0, 0)), (30, true), Some(2))?;
        expect::role(&server, Role::Follower, 30)
    },
);

pub(super) const ALREADY_VOTED: Test = test(
    "request-vote-already-voted",
    "TestRequestVoteAlreadyVotedP2Unit",
    "A server votes for at most one candidate in each term (§5.2)",
    &[
        "Create a follower that has voted for server 0 in term 22",
        "Send the follower a RequestVote with term 22 from server 2",
        "Check that the follower refuses the vote",
    ],
    |ctx| {
        let initial = State { voted_for: Some(0), ..follower() };
        check_vote(ctx, initial, vote_args(TERM, (5, 22)), (TERM, false), Some(0)).map(drop)
    },
);

pub(super) const SAME_CANDIDATE: Test = test(
    "request-vote-same-candidate",
    "TestRequestVoteSameCandidateP2Unit",
    "A server grants its vote again if the same candidate asks again, because the first reply may \
     have been lost",
    &[
        "Create a follower that has voted for server 2 in term 22",
        "Send the follower another RequestVote with term 22 from server 2",
        "Check that the follower grants the vote",
    ],
    |ctx| {
        let initial = State { voted_for: Some(2), ..follower() };
        check_vote(ctx, initial, vote_args(TERM, (0, 0)), (TERM, true), Some(2)).map(drop)
    },
);

pub(super) const OLDER_LAST_TERM: Test = test(
    "request-vote-older-last-term",
    "TestRequestVoteOlderLastTermP2Unit",
    "A server refuses a candidate whose last log entry has an earlier term, even if the \
     candidate's log is longer (§5.4.1)",
    &[
        "Create a follower whose log entries have the terms [2 3 3]",
        "Send the follower a RequestVote with `last_log_index` 9 and `last_log_term` 2",
        "Check that the follower refuses the vote",
    ],
    |ctx| check_up_to_date(ctx, (9, 2), false),
);

pub(super) const NEWER_LAST_TERM: Test = test(
    "request-vote-newer-last-term",
    "TestRequestVoteNewerLastTermP2Unit",
    "A server votes for a candidate whose last log entry has a later term, even if the candidate's \
     log is shorter (§5.4.1)",
    &[
        "Create a follower whose log entries have the terms [2 3 3]",
        "Send the follower a RequestVote with `last_log_index` 1 and `last_log_term` 4",
        "Check that the follower grants the vote",
    ],
    |ctx| check_up_to_date(ctx, (1, 4), true),
);

pub(super) const SHORTER_LOG: Test = test(
    "request-vote-shorter-log",
    "TestRequestVoteShorterLogP2Unit",
    "A server refuses a candidate whose log ends in the same term as the server's log, but is \
     shorter (§5.4.1)",
    &[
        "Create a follower whose log entries have the terms [2 3 3]",
        "Send the follower a RequestVote with `last_log_index` 2 and `last_log_term` 3",
        "Check that the follower refuses the vote",
    ],
    |ctx| check_up_to_date(ctx, (2, 3), false),
);

pub(super) const SAME_LOG: Test = test(
    "request-vote-same-log",
    "TestRequestVoteSameLogP2Unit",
    "A server votes for a candidate whose log is exactly as up-to-date as the server's own log \
     (§5.4.1)",
    &[
        "Create a follower whose log entries have the terms [2 3 3]",
        "Send the follower a RequestVote with `last_log_index` 3 and `last_log_term` 3",
        "Check that the follower grants the vote",
    ],
    |ctx| check_up_to_date(ctx, (3, 3), true),
);

pub(super) const LEADER_STEPS_DOWN: Test = test(
    "request-vote-leader-steps-down",
    "TestRequestVoteLeaderStepsDownP2Unit",
    "A leader becomes a follower when it receives a RequestVote from a later term, even if it \
     refuses the vote (§5.1). A leader that ignores the request passes with a warning, because \
     Ongaro's dissertation allows this (§4.2.3)",
    &[
        "Create a leader in term 22 whose log has two entries of term 22",
        "Send the leader a RequestVote with term 25 from server 2, whose log is empty",
        "Check that the leader has become a follower in term 25, and has not voted",
    ],
    |ctx| {
        let server = build_server(ctx, State { log: log(&[22, 22]), ..leader() })?;
        ctx.at("handle RequestVote");
        let reply = server.request_vote(vote_args(25, (0, 0)));
        if reply == vote_reply(TERM, false) && server.state().role == Role::Leader {
            ctx.warn(IGNORED_CANDIDATE_WARNING);
            return Ok(());
        }
        expect::vote_reply(&server, reply, vote_reply(25, false))?;
        expect::vote(&server, None)?;
        expect::role(&server, Role::Follower, 25)
    },
);
