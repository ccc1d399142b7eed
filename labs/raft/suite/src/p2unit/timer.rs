//! Calls that restart the election timer, and calls that do not.
//!
//! The timer restarts "only when getting an AppendEntries RPC from the current leader, when you
//! start an election, when you grant a vote to another peer" (COMP385; leaders need no timer). Each
//! test lets the timer of a server without threads run out, which has no consequence, makes one
//! call, and looks whether it runs again.

use labkit::expect::that;
use labkit::{Context, Failure, Test};
use labrt::thread;
use labrt::time::Duration;
use raft_api::{RaftInternals, State};

use super::given::{TERM, append, ask, build, candidate, follower, log, vote};
use super::recorded::RecordedServer;
use super::rules::Subject;
use super::words::list;
use super::{expect, test};

/// A timer that has not run out after this long is taken not to run at all.
const LONGEST: Duration = Duration::from_mins(1);

/// Checks whether `call` restarts the election timer of a server in the state `given`.
fn check(
    ctx: &Context,
    given: State,
    restarts: bool,
    call: impl FnOnce(&RecordedServer) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let server = build(ctx, given)?;
    ctx.at("let the election timer run out");
    let drawn = server.election_timer();
    let running = Duration::ZERO < drawn && drawn <= LONGEST;
    server.check(running, Subject::Timeout, || {
        format!("expected a new server's election timer to run for up to 60 s, saw {drawn:?}")
    })?;
    thread::sleep(drawn + Duration::from_millis(1));
    let left = server.election_timer();
    that(left.is_zero(), "no time left when the election timer has run out", left)?;
    ctx.at("make the call");
    call(&server)?;
    let left = server.election_timer();
    server.check(restarts != left.is_zero(), Subject::TimerRestart, || {
        if restarts {
            return "the expired election timer was not restarted".to_owned();
        }
        let left = left.as_millis();
        format!("the expired election timer runs again, for {left} ms; it must stay expired")
    })
}

pub(super) const APPEND_ENTRIES: Test = test(
    "reset-timer-append-entries",
    "TestResetTimerAppendEntriesP2Unit",
    "AppendEntries of the current leader restarts the election timer (§5.2)",
    &[
        "Build a follower in term 22",
        "Send a heartbeat of term 22: the timer runs again",
        "The same with an entry",
    ],
    |ctx| {
        [&[][..], &[TERM]].into_iter().try_for_each(|entries| {
            check(ctx, follower(), true, |server| {
                let reply = server.append_entries(append(TERM, (0, 0), entries, 0));
                expect::success(server, reply.success, true)
            })
        })
    },
);

pub(super) const APPEND_ENTRIES_REFUSED: Test = test(
    "reset-timer-append-entries-refused",
    "TestResetTimerAppendEntriesRefusedP2Unit",
    "AppendEntries of the current leader restarts the timer even when the logs do not match yet",
    &["Build a follower in term 22", "Heartbeat with prev (5, term 1)", "The timer runs again"],
    |ctx| {
        check(ctx, follower(), true, |server| {
            let reply = server.append_entries(append(TERM, (5, 1), &[], 0));
            expect::success(server, reply.success, false)
        })
    },
);

pub(super) const APPEND_ENTRIES_OLD_TERM: Test = test(
    "reset-timer-append-entries-old-term",
    "TestResetTimerAppendEntriesOldTermP2Unit",
    "AppendEntries of an old leader does not restart the election timer",
    &["Build a follower in term 22", "Send a heartbeat of term 20", "The timer stays expired"],
    |ctx| {
        check(ctx, follower(), false, |server| {
            let reply = server.append_entries(append(20, (0, 0), &[], 0));
            expect::success(server, reply.success, false)
        })
    },
);

pub(super) const VOTE_GRANTED: Test = test(
    "reset-timer-vote-granted",
    "TestResetTimerVoteGrantedP2Unit",
    "Granting a vote restarts the election timer (§5.2)",
    &["Build a follower in term 22", "Grant a vote", "The timer runs again"],
    |ctx| {
        check(ctx, follower(), true, |server| {
            let reply = server.request_vote(ask(TERM, (0, 0)));
            expect::vote_reply(server, reply, vote(TERM, true))
        })
    },
);

pub(super) const VOTE_REFUSED: Test = test(
    "reset-timer-vote-refused",
    "TestResetTimerVoteRefusedP2Unit",
    "Refusing a vote that another candidate already has does not restart the election timer",
    &["Build a follower that voted for 0", "Server 2 asks", "The timer stays expired"],
    |ctx| {
        let given = State { voted_for: Some(0), ..follower() };
        check(ctx, given, false, |server| {
            let reply = server.request_vote(ask(TERM, (0, 0)));
            expect::vote_reply(server, reply, vote(TERM, false))
        })
    },
);

pub(super) const VOTE_REFUSED_NEW_TERM: Test = test(
    "reset-timer-vote-refused-new-term",
    "TestResetTimerVoteRefusedNewTermP2Unit",
    "Refusing a candidate of a later term whose log is behind does not restart the timer: that \
     could keep servers that can win from trying",
    &["Build a follower with log [2 3]", "2 asks in term 25, log empty", "Stays expired"],
    |ctx| {
        let given = State { log: log(&[2, 3]), ..follower() };
        check(ctx, given, false, |server| {
            let reply = server.request_vote(ask(25, (0, 0)));
            expect::vote_reply(server, reply, vote(25, false))
        })
    },
);

pub(super) const VOTE_OLD_TERM: Test = test(
    "reset-timer-vote-old-term",
    "TestResetTimerVoteOldTermP2Unit",
    "Refusing a candidate of an earlier term does not restart the election timer",
    &["Build a follower in term 22", "Server 2 asks in term 20", "The timer stays expired"],
    |ctx| {
        check(ctx, follower(), false, |server| {
            let reply = server.request_vote(ask(20, (0, 0)));
            expect::vote_reply(server, reply, vote(TERM, false))
        })
    },
);

pub(super) const ELECTION: Test = test(
    "reset-timer-election",
    "TestResetTimerElectionP2Unit",
    "Starting an election restarts the election timer (§5.2)",
    &["Build a follower", "Start an election", "The timer runs again"],
    |ctx| {
        check(ctx, follower(), true, |server| {
            expect::equal(
                server,
                Subject::Ballot,
                "term of the ballot",
                server.start_election().term,
                TERM + 1,
            )
        })
    },
);

pub(super) const BALLOT_REPLY: Test = test(
    "reset-timer-ballot-reply",
    "TestResetTimerBallotReplyP2Unit",
    "A reply to a ballot does not restart the election timer, not even one of a later term",
    &["Build a candidate", "Server 2 refuses in term 30", "The timer stays expired"],
    |ctx| {
        check(ctx, candidate(), false, |server| {
            let mut ballot = ask(TERM, (0, 0));
            ballot.candidate_id = super::given::ME;
            server.handle_vote_reply(2, ballot, vote(30, false));
            expect::equal(server, Subject::Term, "term", server.state().current_term, 30)
        })
    },
);

/// How many elections a server starts in [`DRAWN_ANEW`].
const ELECTIONS: usize = 20;
/// The least by which the longest of their time-outs is longer than the shortest: more than passes
/// between the start of an election and the look at its timer, and less than any range in which it
/// helps to draw.
const APART: Duration = Duration::from_millis(25);

pub(super) const DRAWN_ANEW: Test = test(
    "reset-timer-drawn-anew",
    "TestResetTimerDrawnAnewP2Unit",
    "Draws a new election timeout for each election, so that servers that stood together do not do \
     so again (§5.2)",
    &["Build a follower", "Start 20 elections", "The timer runs for different times"],
    |ctx| {
        let server = build(ctx, follower())?;
        ctx.at("start 20 elections");
        let drawn: Vec<Duration> = (0..ELECTIONS)
            .map(|_| {
                server.start_election();
                server.election_timer()
            })
            .collect();
        let (shortest, longest) = (drawn.iter().min(), drawn.iter().max());
        let apart = longest.zip(shortest).map(|(longest, shortest)| longest.abs_diff(*shortest));
        server.check(apart >= Some(APART), Subject::Timeout, || {
            format!(
                "expected election time-outs that differ by {} ms or more, saw {} ms",
                APART.as_millis(),
                list(drawn.iter().map(Duration::as_millis))
            )
        })
    },
);
