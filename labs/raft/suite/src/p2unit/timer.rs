//! Tests which calls restart the election timer.
//!
//! According to COMP385, the timer restarts "only when getting an AppendEntries RPC from the
//! current leader, when you start an election, when you grant a vote to another peer". Leaders need
//! no timer.
//!
//! Most tests let the timer expire, make one call, and check whether the timer is running again.
//! The expiry does not start an election, because the server has no threads.

use labkit::expect::that;
use labkit::{Context, Failure, Test};
use labrt::thread;
use labrt::time::Duration;
use raft_api::{RaftInternals, State};

use super::describe::format_list;
use super::fixtures::{
    TERM, append_args, build_server, candidate, follower, log, vote_args, vote_reply,
};
use super::recorded::RecordedServer;
use super::rules::CheckedPart;
use super::{expect, test};

/// Longest election timeout that the tests accept. A timer with a longer timeout is treated as not
/// running.
const MAX_ELECTION_TIMEOUT: Duration = Duration::from_mins(1);

/// Builds a server in the state `initial`, and lets its election timer expire. Then checks that
/// `call` restarts the timer if and only if `should_restart` is true.
fn check_timer(
    ctx: &Context,
    initial: State,
    should_restart: bool,
    call: impl FnOnce(&RecordedServer) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let server = build_server(ctx, initial)?;
    ctx.at("let the election timer run out");
    let timeout = server.election_timer();
    let is_running = Duration::ZERO < timeout && timeout <= MAX_ELECTION_TIMEOUT;
    server.check(is_running, CheckedPart::Timeout, || {
        format!("expected a new server's election timer to run for up to 60 s, saw {timeout:?}")
    })?;
    thread::sleep(timeout + Duration::from_millis(1));
    let remaining = server.election_timer();
    that(remaining.is_zero(), "no time left when the election timer has run out", remaining)?;
    ctx.at("make the call");
    call(&server)?;
    let remaining = server.election_timer();
    server.check(should_restart != remaining.is_zero(), CheckedPart::TimerRestart, || {
        if should_restart {
            return "the expired election timer was not restarted".to_owned();
        }
        let remaining_ms = remaining.as_millis();
        format!(
            "the expired election timer runs again, for {remaining_ms} ms; it must stay expired"
        )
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
            check_timer(ctx, follower(), true, |server| {
                let reply = server.append_entries(append_args(TERM, (0, 0), entries, 0));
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
        check_timer(ctx, follower(), true, |server| {
            let reply = server.append_entries(append_args(TERM, (5, 1), &[], 0));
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
        check_timer(ctx, follower(), false, |server| {
            let reply = server.append_entries(append_args(20, (0, 0), &[], 0));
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
        check_timer(ctx, follower(), true, |server| {
            let reply = server.request_vote(vote_args(TERM, (0, 0)));
            expect::vote_reply(server, reply, vote_reply(TERM, true))
        })
    },
);

pub(super) const VOTE_REFUSED: Test = test(
    "reset-timer-vote-refused",
    "TestResetTimerVoteRefusedP2Unit",
    "Refusing a vote that another candidate already has does not restart the election timer",
    &["Build a follower that voted for 0", "Server 2 asks", "The timer stays expired"],
    |ctx| {
        let initial = State { voted_for: Some(0), ..follower() };
        check_timer(ctx, initial, false, |server| {
            let reply = server.request_vote(vote_args(TERM, (0, 0)));
            expect::vote_reply(server, reply, vote_reply(TERM, false))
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
        let initial = State { log: log(&[2, 3]), ..follower() };
        check_timer(ctx, initial, false, |server| {
            let reply = server.request_vote(vote_args(25, (0, 0)));
            expect::vote_reply(server, reply, vote_reply(25, false))
        })
    },
);

pub(super) const VOTE_OLD_TERM: Test = test(
    "reset-timer-vote-old-term",
    "TestResetTimerVoteOldTermP2Unit",
    "Refusing a candidate of an earlier term does not restart the election timer",
    &["Build a follower in term 22", "Server 2 asks in term 20", "The timer stays expired"],
    |ctx| {
        check_timer(ctx, follower(), false, |server| {
            let reply = server.request_vote(vote_args(20, (0, 0)));
            expect::vote_reply(server, reply, vote_reply(TERM, false))
        })
    },
);

pub(super) const ELECTION: Test = test(
    "reset-timer-election",
    "TestResetTimerElectionP2Unit",
    "Starting an election restarts the election timer (§5.2)",
    &["Build a follower", "Start an election", "The timer runs again"],
    |ctx| {
        check_timer(ctx, follower(), true, |server| {
            expect::equal(
                server,
                CheckedPart::Ballot,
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
        check_timer(ctx, candidate(), false, |server| {
            let mut ballot = vote_args(TERM, (0, 0));
            ballot.candidate_id = super::fixtures::SERVER_ID;
            server.handle_vote_reply(2, ballot, vote_reply(30, false));
            expect::equal(server, CheckedPart::Term, "term", server.state().current_term, 30)
        })
    },
);

/// Number of elections that the server starts in the [`RANDOM_TIMEOUTS`] test.
const ELECTION_COUNT: usize = 20;
/// Minimum difference between the longest and the shortest election timeout that a server chooses.
///
/// The value is greater than the delay between starting an election and reading the timer. It is
/// smaller than any useful range of random timeouts.
const MIN_TIMEOUT_SPREAD: Duration = Duration::from_millis(25);

pub(super) const RANDOM_TIMEOUTS: Test = test(
    "reset-timer-drawn-anew",
    "TestResetTimerDrawnAnewP2Unit",
    "Draws a new election timeout for each election, so that servers that stood together do not do \
     so again (§5.2)",
    &["Build a follower", "Start 20 elections", "The timer runs for different times"],
    |ctx| {
        let server = build_server(ctx, follower())?;
        ctx.at("start 20 elections");
        let timeouts: Vec<Duration> = (0..ELECTION_COUNT)
            .map(|_| {
                server.start_election();
                server.election_timer()
            })
            .collect();
        let (shortest, longest) = (timeouts.iter().min(), timeouts.iter().max());
        let spread = longest.zip(shortest).map(|(longest, shortest)| longest.abs_diff(*shortest));
        server.check(spread >= Some(MIN_TIMEOUT_SPREAD), CheckedPart::Timeout, || {
            format!(
                "expected election time-outs that differ by {} ms or more, saw {} ms",
                MIN_TIMEOUT_SPREAD.as_millis(),
                format_list(timeouts.iter().map(Duration::as_millis))
            )
        })
    },
);
