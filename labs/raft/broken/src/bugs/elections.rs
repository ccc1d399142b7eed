//! Defines bugs in leader election (§5.2, §5.4.1).

use contracts::raft::{RequestVoteArgs, ServerId};
use labrt::thread;
use labrt::time::Duration;
use rand::RngExt;

use crate::NamedRules;
use crate::rules::{PAPER_RULES, Rules, TimerEvent, count_distinct};
use crate::state::{Request, Role};

pub(super) static BUGS: NamedRules = &[
    (
        "asks-one-voter-after-the-other",
        Rules {
            send: |server, peer, request| match request {
                Request::Vote(_) => server.call_and_handle(peer, &request),
                Request::Append(_) => (PAPER_RULES.send)(server, peer, request),
            },
            ..PAPER_RULES
        },
    ),
    (
        "reads-its-term-when-the-ballot-leaves",
        Rules {
            send: |server, peer, request| match request {
                Request::Vote(ballot) => server.spawn("ballot", move |server| {
                    let term = server.with_state(|state| state.persistent.term);
                    server
                        .call_and_handle(peer, &Request::Vote(RequestVoteArgs { term, ..ballot }));
                }),
                Request::Append(_) => (PAPER_RULES.send)(server, peer, request),
            },
            ..PAPER_RULES
        },
    ),
    (
        "ballots-hide-the-log",
        Rules {
            outgoing_vote_request: |ballot| RequestVoteArgs {
                last_log_index: 0,
                last_log_term: 0,
                ..ballot
            },
            ..PAPER_RULES
        },
    ),
    (
        "ballots-count-from-one-entry",
        Rules {
            outgoing_vote_request: |ballot| {
                let last_log_index = ballot.last_log_index.max(1);
                RequestVoteArgs { last_log_index, ..ballot }
            },
            ..PAPER_RULES
        },
    ),
    (
        "carries-votes-over",
        Rules {
            initial_votes: |state| {
                let earlier_votes = match &state.role {
                    Role::Candidate { votes, .. } => &votes[..],
                    _ => &[],
                };
                earlier_votes.iter().copied().chain([state.me]).collect()
            },
            ..PAPER_RULES
        },
    ),
    ("counts-refusals-as-votes", Rules { counts_as_vote: |_| true, ..PAPER_RULES }),
    (
        "counts-a-voter-twice",
        Rules { wins_election: |votes, servers| votes.len() > servers / 2, ..PAPER_RULES },
    ),
    (
        "elected-by-a-minority",
        Rules {
            wins_election: |votes, servers| count_distinct(votes) >= servers / 2,
            ..PAPER_RULES
        },
    ),
    (
        "takes-half-for-a-majority",
        Rules {
            wins_election: |votes, servers| count_distinct(votes) >= servers.div_ceil(2),
            quorum: |servers| servers.div_ceil(2),
            ..PAPER_RULES
        },
    ),
    ("counts-votes-in-answers-only", Rules { counts_votes_at_once: false, ..PAPER_RULES }),
    ("votes-twice-in-a-term", Rules { may_vote_for: |_, _| true, ..PAPER_RULES }),
    (
        "refuses-whom-it-has-voted-for",
        Rules { may_vote_for: |_, voted_for: Option<ServerId>| voted_for.is_none(), ..PAPER_RULES },
    ),
    ("votes-whatever-the-log", Rules { is_up_to_date: |_, _| true, ..PAPER_RULES }),
    (
        "refuses-logs-like-its-own",
        Rules { is_up_to_date: |candidate, voter| candidate > voter, ..PAPER_RULES },
    ),
    (
        "compares-last-terms-only",
        Rules { is_up_to_date: |candidate, voter| candidate.0 >= voter.0, ..PAPER_RULES },
    ),
    (
        "compares-log-lengths-only",
        Rules { is_up_to_date: |candidate, voter| candidate.1 >= voter.1, ..PAPER_RULES },
    ),
    (
        "never-stands-again-after-leading",
        Rules { should_start_election: |state| !state.has_led, ..PAPER_RULES },
    ),
    (
        "waits-for-votes-for-ever",
        Rules {
            should_start_election: |state| !matches!(state.role, Role::Candidate { .. }),
            ..PAPER_RULES
        },
    ),
    (
        "draws-its-timeout-once",
        Rules {
            election_timeout: |first| {
                let random_factor = || labrt::rand::rng().random_range(5..=10);
                first.unwrap_or_else(|| Duration::from_millis(75 * random_factor()))
            },
            ..PAPER_RULES
        },
    ),
    (
        "has-one-timeout-for-all",
        Rules { election_timeout: |_| Duration::from_millis(350), ..PAPER_RULES },
    ),
    (
        "stands-at-every-look",
        Rules {
            restarts_timer: |event| {
                event != TimerEvent::ElectionStarted && (PAPER_RULES.restarts_timer)(event)
            },
            pause: |_| thread::sleep(Duration::from_millis(10)),
            ..PAPER_RULES
        },
    ),
    (
        "restarts-its-timer-for-itself-only",
        Rules { restarts_timer: |event| event == TimerEvent::ElectionStarted, ..PAPER_RULES },
    ),
    (
        "entries-do-not-restart-its-timer",
        Rules {
            restarts_timer: |event| {
                event != TimerEvent::LeaderAppend { has_entries: true }
                    && (PAPER_RULES.restarts_timer)(event)
            },
            ..PAPER_RULES
        },
    ),
    (
        "restarts-its-timer-for-old-leaders",
        Rules {
            restarts_timer: |event| {
                event == TimerEvent::StaleAppend || (PAPER_RULES.restarts_timer)(event)
            },
            ..PAPER_RULES
        },
    ),
    (
        "restarts-its-timer-for-every-candidate",
        Rules {
            restarts_timer: |event| {
                matches!(event, TimerEvent::VoteRequest { .. })
                    || (PAPER_RULES.restarts_timer)(event)
            },
            ..PAPER_RULES
        },
    ),
    (
        "restarts-its-timer-for-every-answer",
        Rules {
            restarts_timer: |event| {
                event == TimerEvent::VoteReply || (PAPER_RULES.restarts_timer)(event)
            },
            ..PAPER_RULES
        },
    ),
    ("asks-for-votes-once", Rules { vote_retry_interval: Duration::from_hours(1), ..PAPER_RULES }),
    (
        "asks-for-votes-without-a-pause",
        Rules { vote_retry_interval: Duration::from_millis(5), ..PAPER_RULES },
    ),
];
