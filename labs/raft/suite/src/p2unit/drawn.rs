//! Servers, logs and messages that are drawn, and compared with [Figure 2](super::figure2).
//!
//! An example has one right answer, and a wrong rule may come to it by chance: half of 6 is what a
//! follower hints at in the course's example. Here each run has other numbers. The first cases are
//! the smallest, so that the one that fails is short.

use labkit::{Context, Failure, Test};
use labrt::rand::rng;
use raft_api::{
    AppendEntriesArgs, Entry, Follower, LogIndex, RaftInternals, RequestVoteArgs, State, Term,
};
use rand::RngExt;

use super::given::{self, ME, TERM, append_reply, build, entries};
use super::rules::Subject;
use super::{expect, figure2, test};

/// Cases of each test.
const CASES: usize = 48;
/// The longest log, in the last cases. Its last term is one of [`TERM`] or before, however terms
/// are drawn.
const LONGEST: usize = 8;

/// Draws and checks all cases, each with the longest log that it may have.
fn each(
    ctx: &Context,
    check: impl Fn(&Context, usize) -> Result<(), Failure>,
) -> Result<(), Failure> {
    (0..CASES).try_for_each(|case| check(ctx, 1 + case * LONGEST / CASES))
}

/// A number of `range`, each as likely.
fn within(range: std::ops::RangeInclusive<usize>) -> usize {
    rng().random_range(range)
}

/// Terms of so many entries, which do not go back from `least`. Those of two leaders are odd and
/// even: no term has both.
fn terms(count: usize, least: Term, leader: Term) -> Vec<Term> {
    let mut term = least;
    let mut next = || {
        if rng().random_ratio(1, 2) {
            term += 2;
        }
        term - term % 2 + leader
    };
    (0..count).map(|_| next()).collect()
}

/// The logs of a follower and of its leader: the same up to some entry, of which that many may be
/// committed, and different from there on.
fn two_logs(longest: usize) -> (Vec<Term>, Vec<Term>, usize) {
    let common = within(0..=longest);
    let shared = terms(common, 2, 0);
    let least = shared.last().copied().unwrap_or_default() + 2;
    let with_own = |leader| {
        let own = terms(within(0..=longest - common), least, leader);
        [shared.clone(), own].concat()
    };
    (with_own(0), with_own(1), common)
}

pub(super) const APPEND_ENTRIES: Test = test(
    "drawn-append-entries",
    "TestDrawnAppendEntriesP2Unit",
    "Answers any AppendEntries as Figure 2 says, with the hint that the course demands (§5.3): 48 \
     drawn cases",
    &[
        "Build a follower, or a candidate, with a drawn log",
        "Send a part of its leader's log",
        "Compare with Figure 2",
    ],
    |ctx| each(ctx, one_append),
);

fn one_append(ctx: &Context, longest: usize) -> Result<(), Failure> {
    let (own, leaders, common) = two_logs(longest);
    let server = if rng().random_ratio(1, 4) { given::candidate() } else { given::follower() };
    let given = State { log: given::log(&own), commit_index: within(0..=common) as u64, ..server };
    let prev = within(0..=leaders.len());
    let sent = &leaders[prev..within(prev..=leaders.len())];
    // What the course wants of a heartbeat on an empty log is not what Figure 2 says.
    let commits = if prev == 0 && sent.is_empty() { 0 } else { leaders.len() };
    let prev_term = prev.checked_sub(1).map_or(0, |before| leaders[before]);
    let args = given::append(
        TERM + within(0..=1) as Term,
        (prev as LogIndex, prev_term),
        sent,
        within(0..=commits) as LogIndex,
    );
    append_as_in_figure2(ctx, given, args)
}

fn append_as_in_figure2(
    ctx: &Context,
    given: State,
    args: AppendEntriesArgs,
) -> Result<(), Failure> {
    let mut expected = given.clone();
    let reply = figure2::append_entries(&mut expected, &args);
    let server = build(ctx, given)?;
    expect::append_reply(&server, &server.append_entries(args), &reply)?;
    expect::role(&server, expected.role, expected.current_term)?;
    expect::log(&server, &expected.log)?;
    expect::commit_index(&server, expected.commit_index)
}

pub(super) const REQUEST_VOTE: Test = test(
    "drawn-request-vote",
    "TestDrawnRequestVoteP2Unit",
    "Answers any RequestVote as Figure 2 says: 48 drawn cases",
    &["Build a voter with a drawn log and vote", "Ask for its vote", "Compare with Figure 2"],
    |ctx| each(ctx, one_ballot),
);

fn one_ballot(ctx: &Context, longest: usize) -> Result<(), Failure> {
    let (mut own, mut candidates, _) = two_logs(longest);
    if rng().random_ratio(1, 2) {
        // Parts of one log, which may end in the same term.
        own = candidates[..within(0..=candidates.len())].to_vec();
        candidates.truncate(within(0..=candidates.len()));
    }
    let end = |log: &[Term]| (log.last().copied().unwrap_or_default(), log.len());
    // Who has the vote already was up to date when it got it.
    let known = if end(&candidates) < end(&own) { None } else { Some(2) };
    let voted_for = [None, None, Some(0), known][within(0..=3)];
    let given = State { log: given::log(&own), voted_for, ..given::follower() };
    let last = (candidates.len() as LogIndex, end(&candidates).0);
    let args = given::ask(TERM - 1 + within(0..=2) as Term, last);
    vote_as_in_figure2(ctx, given, args)
}

fn vote_as_in_figure2(ctx: &Context, given: State, args: RequestVoteArgs) -> Result<(), Failure> {
    let mut expected = given.clone();
    let reply = figure2::request_vote(&mut expected, &args);
    let server = build(ctx, given)?;
    expect::vote_reply(&server, server.request_vote(args), reply)?;
    let state = server.state();
    expect::equal(&server, Subject::Term, "term", state.current_term, expected.current_term)?;
    expect::equal(&server, Subject::Vote, "vote", state.voted_for, expected.voted_for)
}

pub(super) const APPEND_REPLY: Test = test(
    "drawn-append-reply",
    "TestDrawnAppendReplyP2Unit",
    "Continues at the index that a follower's reply names, whatever the numbers (§5.3): 48 drawn \
     cases",
    &["Build a leader with drawn indices", "Server 0 accepts or refuses", "Compare with Figure 2"],
    |ctx| each(ctx, one_reply),
);

fn one_reply(ctx: &Context, longest: usize) -> Result<(), Failure> {
    // Two entries at least, so that there is one to refuse.
    let last = within(1..=longest) + 1;
    let matched = within(0..=last - 2);
    // What was sent begins behind an entry that is not known to match.
    let next = within(matched + 2..=last + 1);
    let count = within(0..=last + 1 - next);
    let log: Vec<Entry> = entries(1, &vec![TERM; last]);
    let followers =
        given::followers(ME, &[next as LogIndex, last as LogIndex + 1], &[matched as LogIndex, 0]);
    let given = State { log, followers, ..given::leader() };
    let prev = next - 1;
    let args = given::sent(TERM, (prev as LogIndex, TERM), &vec![TERM; count]);
    let success = rng().random_ratio(1, 3);
    let hint = if success { next + count } else { within(matched + 1..=prev) };
    let reply = append_reply(TERM, success, hint as LogIndex);

    let mut expected = given.clone();
    figure2::append_reply(&mut expected, 0, &args, &reply);
    let Follower { next_index, match_index, .. } = expected.followers[0];
    let server = build(ctx, given)?;
    server.handle_append_reply(0, args, reply);
    expect::indices(&server, 0, next_index, match_index)
}
