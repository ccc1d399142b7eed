//! Tests how a candidate requests and counts votes (§5.2). COMP385 states that its own suite has no
//! such tests.

use labkit::{Context, Failure, Test};
use raft_api::{RaftInternals, RequestVoteArgs, Role, State, Term};

use super::fixtures::{SERVER_ID, TERM, build_server, follower, followers, log, vote_reply};
use super::recorded::RecordedServer;
use super::rules::CheckedPart;
use super::{expect, test};
use crate::blank_entries;

/// Term of the election that the server under test starts. The server begins in `TERM`.
const ELECTION_TERM: Term = TERM + 1;

/// Builds server 1 of five, with two log entries from terms 2 and 3, and makes the server start an
/// election. Returns the server and its RequestVote arguments.
fn new_candidate(ctx: &Context) -> Result<(RecordedServer, RequestVoteArgs), Failure> {
    let initial = State {
        log: log(&[2, 3]),
        followers: followers(SERVER_ID, &[1; 4], &[0; 4]),
        ..follower()
    };
    let server = build_server(ctx, initial)?;
    ctx.at("start an election");
    let ballot = server.start_election();
    Ok((server, ballot))
}

pub(super) const START_ELECTION: Test = test(
    "start-election",
    "TestStartElectionP2Unit",
    "A candidate enters a new term, votes for itself, and describes its log in its ballot (§5.2)",
    &["Build a follower in term 22 with log [2 3]", "Its timer runs out", "Look at its ballot"],
    |ctx| {
        let (server, ballot) = new_candidate(ctx)?;
        let expected = RequestVoteArgs {
            term: ELECTION_TERM,
            candidate_id: SERVER_ID,
            last_log_index: 2,
            last_log_term: 3,
        };
        expect::equal(&server, CheckedPart::Ballot, "ballot", ballot, expected)?;
        expect::role(&server, Role::Candidate, ELECTION_TERM)?;
        expect::vote(&server, Some(SERVER_ID))
    },
);

pub(super) const FIRST_ELECTION: Test = test(
    "first-election",
    "TestFirstElectionP2Unit",
    "A new server first stands for election in term 1, with a ballot that names no entry (§5.1, \
     Figure 2)",
    &["Build a follower in term 0 with an empty log", "Its timer runs out", "Look at its ballot"],
    |ctx| {
        let server = build_server(ctx, State { current_term: 0, ..follower() })?;
        ctx.at("start an election");
        let ballot = server.start_election();
        let expected = RequestVoteArgs {
            term: 1,
            candidate_id: SERVER_ID,
            last_log_index: 0,
            last_log_term: 0,
        };
        expect::equal(&server, CheckedPart::Ballot, "ballot", ballot, expected)?;
        expect::role(&server, Role::Candidate, 1)
    },
);

pub(super) const MAJORITY: Test = test(
    "send-ballot-majority",
    "TestSendBallotMajorityP2Unit",
    "The vote that completes a majority makes a leader, the one before does not (§5.2)",
    &[
        "Build a candidate of five servers",
        "Server 0 votes for it: still a candidate",
        "Server 3 votes for it: leader; next indices are past its log, match indices 0",
    ],
    |ctx| {
        let (server, ballot) = new_candidate(ctx)?;
        server.handle_vote_reply(0, ballot.clone(), vote_reply(ELECTION_TERM, true));
        expect::role(&server, Role::Candidate, ELECTION_TERM)?;
        server.handle_vote_reply(3, ballot, vote_reply(ELECTION_TERM, true));
        expect::role(&server, Role::Leader, ELECTION_TERM)?;
        let entries = server.state().log;
        if entries.len() == 3 && entries[2].term == ELECTION_TERM {
            let failure = Failure::check("log: expected 2 entries, saw 3");
            return Err(blank_entries::explain_added_blank(failure, 3, "leave it out"));
        }
        expect::log(&server, &log(&[2, 3]))?;
        [0, 2, 3, 4].into_iter().try_for_each(|id| expect::indices(&server, id, 3, 0))
    },
);

pub(super) const SAME_VOTER: Test = test(
    "send-ballot-same-voter",
    "TestSendBallotSameVoterP2Unit",
    "Counts each voter once, however often its reply comes",
    &["Build a candidate of five servers", "Server 0's vote comes twice", "Still a candidate"],
    |ctx| {
        let (server, ballot) = new_candidate(ctx)?;
        server.handle_vote_reply(0, ballot.clone(), vote_reply(ELECTION_TERM, true));
        server.handle_vote_reply(0, ballot, vote_reply(ELECTION_TERM, true));
        expect::role(&server, Role::Candidate, ELECTION_TERM)
    },
);

pub(super) const VOTES_REFUSED: Test = test(
    "send-ballot-refused",
    "TestSendBallotRefusedP2Unit",
    "Counts votes, not replies",
    &["Build a candidate of five servers", "All others refuse", "Still a candidate"],
    |ctx| {
        let (server, ballot) = new_candidate(ctx)?;
        for id in [0, 2, 3, 4] {
            server.handle_vote_reply(id, ballot.clone(), vote_reply(ELECTION_TERM, false));
        }
        expect::role(&server, Role::Candidate, ELECTION_TERM)
    },
);

pub(super) const HIGHER_TERM: Test = test(
    "send-ballot-higher-term",
    "TestSendBallotHigherTermP2Unit",
    "A reply of a later term makes a candidate a follower in that term, free to vote (§5.1)",
    &["Build a candidate in term 23", "Server 0 refuses in term 30", "It follows in term 30"],
    |ctx| {
        let (server, ballot) = new_candidate(ctx)?;
        server.handle_vote_reply(0, ballot, vote_reply(30, false));
        expect::role(&server, Role::Follower, 30)?;
        expect::vote(&server, None)
    },
);

pub(super) const STALE_TERM: Test = test(
    "send-ballot-stale-term",
    "TestSendBallotStaleTermP2Unit",
    "Ignores votes of an earlier election: they were given for that term only (§5.2)",
    &[
        "Build a candidate of five servers in term 23; server 4 votes for it",
        "Its timer runs out again: a candidate in term 24",
        "Servers 0, 2 and 3 vote for it in term 23: still a candidate",
        "Server 0 votes for it in term 24: still a candidate",
    ],
    |ctx| {
        let (server, old_ballot) = new_candidate(ctx)?;
        server.handle_vote_reply(4, old_ballot.clone(), vote_reply(ELECTION_TERM, true));
        expect::role(&server, Role::Candidate, ELECTION_TERM)?;
        let ballot = server.start_election();
        for id in [0, 2, 3] {
            server.handle_vote_reply(id, old_ballot.clone(), vote_reply(ELECTION_TERM, true));
        }
        expect::role(&server, Role::Candidate, ELECTION_TERM + 1)?;
        server.handle_vote_reply(0, ballot, vote_reply(ELECTION_TERM + 1, true));
        expect::role(&server, Role::Candidate, ELECTION_TERM + 1)
    },
);

pub(super) const NO_LONGER_CANDIDATE: Test = test(
    "send-ballot-not-running",
    "TestSendBallotNotRunningP2Unit",
    "Ignores votes that come after it has given way to a leader (§5.2)",
    &[
        "Build a candidate of five servers in term 23",
        "Server 4 proves to be the leader of term 23",
        "Servers 0, 2 and 3 vote for it: still a follower",
    ],
    |ctx| {
        let (server, ballot) = new_candidate(ctx)?;
        let mut heartbeat = super::fixtures::append_args(ELECTION_TERM, (0, 0), &[], 0);
        heartbeat.leader_id = 4;
        server.append_entries(heartbeat);
        for id in [0, 2, 3] {
            server.handle_vote_reply(id, ballot.clone(), vote_reply(ELECTION_TERM, true));
        }
        expect::role(&server, Role::Follower, ELECTION_TERM)
    },
);
