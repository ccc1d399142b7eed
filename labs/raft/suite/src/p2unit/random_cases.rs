//! Tests a server with random logs and messages, and compares its behaviour with [Figure
//! 2](super::figure2).
//!
//! A wrong rule can give the right answer to a fixed example by chance. In the course's example, a
//! follower's hint of 3 happens to be half of the leader's next index, 6. These tests therefore use
//! different numbers in each run. The smallest cases come first, so that the failing case is short.

use labkit::{Context, Failure, Test};
use labrt::rand::rng;
use raft_api::{
    AppendEntriesArgs, Entry, Follower, LogIndex, RaftInternals, RequestVoteArgs, State, Term,
};
use rand::RngExt;

use super::fixtures::{self, SERVER_ID, TERM, append_reply, build_server, entries};
use super::rules::CheckedPart;
use super::{expect, figure2, test};

/// Number of random cases in each test.
const CASE_COUNT: usize = 48;
/// Maximum log length. The allowed length grows from case to case, and reaches this value in the
/// last cases. In a log of this length, no randomly generated term can exceed [`TERM`].
const MAX_LOG_LEN: usize = 8;

/// Calls `check` once for each random case, with the maximum log length for that case. The length
/// grows from case to case.
fn check_all_cases(
    ctx: &Context,
    check: impl Fn(&Context, usize) -> Result<(), Failure>,
) -> Result<(), Failure> {
    (0..CASE_COUNT).try_for_each(|case| check(ctx, 1 + case * MAX_LOG_LEN / CASE_COUNT))
}

/// Returns a uniformly distributed random number from `range`.
fn random_in(range: std::ops::RangeInclusive<usize>) -> usize {
    rng().random_range(range)
}

/// Returns random, non-decreasing terms for `count` entries, starting from `min_term`.
///
/// The terms are all even if `parity` is 0, and all odd if it is 1. Two logs with different parity
/// therefore share no term.
fn random_terms(count: usize, min_term: Term, parity: Term) -> Vec<Term> {
    let mut term = min_term;
    let mut next_term = || {
        if rng().random_ratio(1, 2) {
            term += 2;
        }
        term - term % 2 + parity
    };
    (0..count).map(|_| next_term()).collect()
}

/// Returns random logs for a follower and its leader, and the length of their common prefix. The
/// logs differ after the prefix, so only entries in the prefix may be committed.
fn random_log_pair(max_len: usize) -> (Vec<Term>, Vec<Term>, usize) {
    let common_len = random_in(0..=max_len);
    let prefix = random_terms(common_len, 2, 0);
    let min_term = prefix.last().copied().unwrap_or_default() + 2;
    let with_suffix = |parity| {
        let suffix = random_terms(random_in(0..=max_len - common_len), min_term, parity);
        [prefix.clone(), suffix].concat()
    };
    (with_suffix(0), with_suffix(1), common_len)
}

pub(super) const APPEND_ENTRIES: Test = test(
    "drawn-append-entries",
    "TestDrawnAppendEntriesP2Unit",
    "In 48 random cases, a server handles AppendEntries as Figure 2 specifies, and replies with \
     the `next_index` that the course requires (§5.3)",
    &[
        "Create a follower or a candidate with a random log",
        "Send the server an AppendEntries with a random part of the leader's log",
        "Check that the server's reply and new state follow Figure 2",
    ],
    |ctx| check_all_cases(ctx, check_random_append),
);

fn check_random_append(ctx: &Context, max_len: usize) -> Result<(), Failure> {
    let (follower_log, leader_log, common_len) = random_log_pair(max_len);
    let server =
        if rng().random_ratio(1, 4) { fixtures::candidate() } else { fixtures::follower() };
    let initial = State {
        log: fixtures::log(&follower_log),
        commit_index: random_in(0..=common_len) as u64,
        ..server
    };
    let prev = random_in(0..=leader_log.len());
    let sent_terms = &leader_log[prev..random_in(prev..=leader_log.len())];
    // Send a commit index of 0 in a heartbeat for an empty log, because the course and Figure 2
    // disagree about the result for higher values.
    let max_commit = if prev == 0 && sent_terms.is_empty() { 0 } else { leader_log.len() };
    let prev_term = prev.checked_sub(1).map_or(0, |before| leader_log[before]);
    let args = fixtures::append_args(
        TERM + random_in(0..=1) as Term,
        (prev as LogIndex, prev_term),
        sent_terms,
        random_in(0..=max_commit) as LogIndex,
    );
    check_append_against_model(ctx, initial, args)
}

fn check_append_against_model(
    ctx: &Context,
    initial: State,
    args: AppendEntriesArgs,
) -> Result<(), Failure> {
    let mut expected = initial.clone();
    let reply = figure2::append_entries(&mut expected, &args);
    let server = build_server(ctx, initial)?;
    expect::append_reply(&server, &server.append_entries(args), &reply)?;
    expect::role(&server, expected.role, expected.current_term)?;
    expect::log(&server, &expected.log)?;
    expect::commit_index(&server, expected.commit_index)
}

pub(super) const REQUEST_VOTE: Test = test(
    "drawn-request-vote",
    "TestDrawnRequestVoteP2Unit",
    "In 48 random cases, a server handles RequestVote as Figure 2 specifies",
    &[
        "Create a server with a random log and a random `voted_for`",
        "Send the server a RequestVote",
        "Check that the server's reply and new state follow Figure 2",
    ],
    |ctx| check_all_cases(ctx, check_random_vote),
);

fn check_random_vote(ctx: &Context, max_len: usize) -> Result<(), Failure> {
    let (mut voter_log, mut candidate_log, _) = random_log_pair(max_len);
    if rng().random_ratio(1, 2) {
        // Make both logs prefixes of the same log, so that their last terms can be equal.
        voter_log = candidate_log[..random_in(0..=candidate_log.len())].to_vec();
        candidate_log.truncate(random_in(0..=candidate_log.len()));
    }
    let log_end = |log: &[Term]| (log.last().copied().unwrap_or_default(), log.len());
    // An earlier vote for this candidate (server 2) is possible only if the candidate's log is up
    // to date.
    let earlier_vote = if log_end(&candidate_log) < log_end(&voter_log) { None } else { Some(2) };
    let voted_for = [None, None, Some(0), earlier_vote][random_in(0..=3)];
    let initial = State { log: fixtures::log(&voter_log), voted_for, ..fixtures::follower() };
    let last = (candidate_log.len() as LogIndex, log_end(&candidate_log).0);
    let args = fixtures::vote_args(TERM - 1 + random_in(0..=2) as Term, last);
    check_vote_against_model(ctx, initial, args)
}

fn check_vote_against_model(
    ctx: &Context,
    initial: State,
    args: RequestVoteArgs,
) -> Result<(), Failure> {
    let mut expected = initial.clone();
    let reply = figure2::request_vote(&mut expected, &args);
    let server = build_server(ctx, initial)?;
    expect::vote_reply(&server, server.request_vote(args), reply)?;
    let state = server.state();
    expect::equal(
        &server,
        CheckedPart::Term,
        "server's term",
        state.current_term,
        expected.current_term,
    )?;
    expect::equal(
        &server,
        CheckedPart::Vote,
        "server's `voted_for`",
        state.voted_for,
        expected.voted_for,
    )
}

pub(super) const APPEND_REPLY: Test = test(
    "drawn-append-reply",
    "TestDrawnAppendReplyP2Unit",
    "In 48 random cases, a leader sets a follower's next index to the `next_index` in the \
     follower's reply (§5.3)",
    &[
        "Create a leader with a random next index and match index for server 0",
        "Deliver a reply in which server 0 accepts or refuses an AppendEntries",
        "Check that the leader's next index and match index for server 0 follow Figure 2",
    ],
    |ctx| check_all_cases(ctx, check_random_reply),
);

fn check_random_reply(ctx: &Context, max_len: usize) -> Result<(), Failure> {
    // The log needs at least two entries, so that the follower has an entry to refuse.
    let last = random_in(1..=max_len) + 1;
    let matched = random_in(0..=last - 2);
    // The entry before the sent entries must be above the match index, so that the follower can
    // refuse the request.
    let next = random_in(matched + 2..=last + 1);
    let count = random_in(0..=last + 1 - next);
    let log: Vec<Entry> = entries(1, &vec![TERM; last]);
    let followers = fixtures::followers(
        SERVER_ID,
        &[next as LogIndex, last as LogIndex + 1],
        &[matched as LogIndex, 0],
    );
    let initial = State { log, followers, ..fixtures::leader() };
    let prev = next - 1;
    let args = fixtures::sent_append_args(TERM, (prev as LogIndex, TERM), &vec![TERM; count]);
    let success = rng().random_ratio(1, 3);
    let hint = if success { next + count } else { random_in(matched + 1..=prev) };
    let reply = append_reply(TERM, success, hint as LogIndex);

    let mut expected = initial.clone();
    figure2::handle_append_reply(&mut expected, 0, &args, &reply);
    let Follower { next_index, match_index, .. } = expected.followers[0];
    let server = build_server(ctx, initial)?;
    server.handle_append_reply(0, args, reply);
    expect::indices(&server, 0, next_index, match_index)
}
