//! Tests how a server handles RequestVote (Figure 2, §5.2 and §5.4.1). COMP385 states that its own
//! suite has no such tests.

use labkit::{Context, Failure, Test};
use raft_api::{LogIndex, RaftInternals, RequestVoteArgs, Role, ServerId, State, Term};

use super::fixtures::{TERM, build_server, follower, leader, log, vote_args, vote_reply};
use super::recorded::RecordedServer;
use super::{expect, test};

/// Warning for a leader that does not step down when a candidate requests its vote in a later term.
const IGNORED_CANDIDATE_WARNING: &str = "the leader disregards a candidate of a later term; the \
                          Raft paper wants it to step down (§5.1)";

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
    "Votes for the first candidate that asks in its term (§5.2)",
    &["Build a follower that has not voted", "Server 2 asks for its vote", "It gets it"],
    |ctx| check_vote(ctx, follower(), vote_args(TERM, (0, 0)), (TERM, true), Some(2)).map(drop),
);

pub(super) const OLD_TERM: Test = test(
    "request-vote-old-term",
    "TestRequestVoteOldTermP2Unit",
    "Refuses a candidate of an earlier term (§5.1)",
    &["Build a follower in term 22", "Server 2 asks in term 20", "Reply: term 22, refused"],
    |ctx| check_vote(ctx, follower(), vote_args(20, (9, 20)), (TERM, false), None).map(drop),
);

pub(super) const NEW_TERM: Test = test(
    "request-vote-new-term",
    "TestRequestVoteNewTermP2Unit",
    "Can vote again in a later term (§5.1, §5.2)",
    &["Build a follower that voted for 0 in term 22", "2 asks in term 30", "It gets the vote"],
    |ctx| {
        let initial = State { voted_for: Some(0), ..follower() };
        let server = check_vote(ctx, initial, vote_args(30, (0, 0)), (30, true), Some(2))?;
        expect::role(&server, Role::Follower, 30)
    },
);

pub(super) const ALREADY_VOTED: Test = test(
    "request-vote-already-voted",
    "TestRequestVoteAlreadyVotedP2Unit",
    "Votes for one candidate a term (§5.2)",
    &["Build a follower that voted for 0 in term 22", "2 asks in term 22", "Refused"],
    |ctx| {
        let initial = State { voted_for: Some(0), ..follower() };
        check_vote(ctx, initial, vote_args(TERM, (5, 22)), (TERM, false), Some(0)).map(drop)
    },
);

pub(super) const SAME_CANDIDATE: Test = test(
    "request-vote-same-candidate",
    "TestRequestVoteSameCandidateP2Unit",
    "Grants its vote again to the candidate that has it: the first reply may have been lost",
    &["Build a follower that voted for 2 in term 22", "2 asks again", "Granted"],
    |ctx| {
        let initial = State { voted_for: Some(2), ..follower() };
        check_vote(ctx, initial, vote_args(TERM, (0, 0)), (TERM, true), Some(2)).map(drop)
    },
);

pub(super) const OLDER_LAST_TERM: Test = test(
    "request-vote-older-last-term",
    "TestRequestVoteOlderLastTermP2Unit",
    "Refuses a candidate whose last entry is of an earlier term, however long its log (§5.4.1)",
    &["Build a follower with log [2 3 3]", "2 asks with last entry (9, term 2)", "Refused"],
    |ctx| check_up_to_date(ctx, (9, 2), false),
);

pub(super) const NEWER_LAST_TERM: Test = test(
    "request-vote-newer-last-term",
    "TestRequestVoteNewerLastTermP2Unit",
    "Votes for a candidate whose last entry is of a later term, however short its log (§5.4.1)",
    &["Build a follower with log [2 3 3]", "2 asks with last entry (1, term 4)", "Granted"],
    |ctx| check_up_to_date(ctx, (1, 4), true),
);

pub(super) const SHORTER_LOG: Test = test(
    "request-vote-shorter-log",
    "TestRequestVoteShorterLogP2Unit",
    "Refuses a candidate with the same last term and a shorter log (§5.4.1)",
    &["Build a follower with log [2 3 3]", "2 asks with last entry (2, term 3)", "Refused"],
    |ctx| check_up_to_date(ctx, (2, 3), false),
);

pub(super) const SAME_LOG: Test = test(
    "request-vote-same-log",
    "TestRequestVoteSameLogP2Unit",
    "Votes for a candidate whose log is just as up-to-date (§5.4.1)",
    &["Build a follower with log [2 3 3]", "2 asks with last entry (3, term 3)", "Granted"],
    |ctx| check_up_to_date(ctx, (3, 3), true),
);

pub(super) const LEADER_STEPS_DOWN: Test = test(
    "request-vote-leader-steps-down",
    "TestRequestVoteLeaderStepsDownP2Unit",
    "A leader becomes a follower in the later term of a candidate, even of one that it refuses \
     (§5.1). One that disregards candidates while it leads, as Ongaro's dissertation allows \
     (§4.2.3), passes with a warning",
    &[
        "Build a leader in term 22 with log [22 22]",
        "Server 2 asks in term 25 with an empty log",
        "It follows in term 25, without a vote",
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
