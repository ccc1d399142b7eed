//! A voter handles RequestVote (Figure 2; §5.2, §5.4.1). The course has no such tests and says so.

use labkit::{Context, Failure, Test};
use raft_api::{LogIndex, RaftInternals, RequestVoteArgs, Role, ServerId, State, Term};

use super::given::{TERM, ask, build, follower, leader, log, vote};
use super::recorded::RecordedServer;
use super::{expect, test};

/// The warning of a leader that goes on although somebody asks for votes in a later term.
const DISREGARDS: &str = "the leader disregards a candidate of a later term; the Raft paper wants \
                          it to step down (§5.1)";

/// Asks a server in the state `given` for its vote, and checks the reply and whom it voted for.
fn check(
    ctx: &Context,
    given: State,
    args: RequestVoteArgs,
    reply: (Term, bool),
    voted_for: Option<ServerId>,
) -> Result<RecordedServer, Failure> {
    let server = build(ctx, given)?;
    ctx.at("handle RequestVote");
    let seen = server.request_vote(args);
    expect::vote_reply(&server, seen, vote(reply.0, reply.1))?;
    expect::vote(&server, voted_for)?;
    Ok(server)
}

/// Asks a follower with log `[2 3 3]`, in a new term, for a candidate whose last entry is `last`.
fn check_up_to_date(ctx: &Context, last: (LogIndex, Term), granted: bool) -> Result<(), Failure> {
    let given = State { log: log(&[2, 3, 3]), ..follower() };
    let voted_for = granted.then_some(2);
    let server = check(ctx, given, ask(23, last), (23, granted), voted_for)?;
    expect::role(&server, Role::Follower, 23)
}

pub(super) const GRANTED: Test = test(
    "request-vote-granted",
    "TestRequestVoteGrantedP2Unit",
    "Votes for the first candidate that asks in its term (§5.2)",
    &["Build a follower that has not voted", "Server 2 asks for its vote", "It gets it"],
    |ctx| check(ctx, follower(), ask(TERM, (0, 0)), (TERM, true), Some(2)).map(drop),
);

pub(super) const OLD_TERM: Test = test(
    "request-vote-old-term",
    "TestRequestVoteOldTermP2Unit",
    "Refuses a candidate of an earlier term (§5.1)",
    &["Build a follower in term 22", "Server 2 asks in term 20", "Reply: term 22, refused"],
    |ctx| check(ctx, follower(), ask(20, (9, 20)), (TERM, false), None).map(drop),
);

pub(super) const NEW_TERM: Test = test(
    "request-vote-new-term",
    "TestRequestVoteNewTermP2Unit",
    "Can vote again in a later term (§5.1, §5.2)",
    &["Build a follower that voted for 0 in term 22", "2 asks in term 30", "It gets the vote"],
    |ctx| {
        let given = State { voted_for: Some(0), ..follower() };
        let server = check(ctx, given, ask(30, (0, 0)), (30, true), Some(2))?;
        expect::role(&server, Role::Follower, 30)
    },
);

pub(super) const ALREADY_VOTED: Test = test(
    "request-vote-already-voted",
    "TestRequestVoteAlreadyVotedP2Unit",
    "Votes for one candidate a term (§5.2)",
    &["Build a follower that voted for 0 in term 22", "2 asks in term 22", "Refused"],
    |ctx| {
        let given = State { voted_for: Some(0), ..follower() };
        check(ctx, given, ask(TERM, (5, 22)), (TERM, false), Some(0)).map(drop)
    },
);

pub(super) const SAME_CANDIDATE: Test = test(
    "request-vote-same-candidate",
    "TestRequestVoteSameCandidateP2Unit",
    "Grants its vote again to the candidate that has it: the first reply may have been lost",
    &["Build a follower that voted for 2 in term 22", "2 asks again", "Granted"],
    |ctx| {
        let given = State { voted_for: Some(2), ..follower() };
        check(ctx, given, ask(TERM, (0, 0)), (TERM, true), Some(2)).map(drop)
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
        let server = build(ctx, State { log: log(&[22, 22]), ..leader() })?;
        ctx.at("handle RequestVote");
        let reply = server.request_vote(ask(25, (0, 0)));
        if reply == vote(TERM, false) && server.state().role == Role::Leader {
            ctx.warn(DISREGARDS);
            return Ok(());
        }
        expect::vote_reply(&server, reply, vote(25, false))?;
        expect::vote(&server, None)?;
        expect::role(&server, Role::Follower, 25)
    },
);
