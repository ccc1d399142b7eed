//! Elections (§5.2, §5.4.1).

use contracts::raft::{RequestVoteArgs, ServerId};
use labrt::thread;
use labrt::time::Duration;
use rand::RngExt;

use crate::Named;
use crate::rules::{Heard, PAPER, Rules, distinct};
use crate::state::{Request, Role};

pub(super) static BUGS: Named = &[
    (
        "asks-one-voter-after-the-other",
        Rules {
            send: |server, peer, request| match request {
                Request::Vote(_) => server.exchange(peer, &request),
                Request::Append(_) => (PAPER.send)(server, peer, request),
            },
            ..PAPER
        },
    ),
    (
        "reads-its-term-when-the-ballot-leaves",
        Rules {
            send: |server, peer, request| match request {
                Request::Vote(ballot) => server.spawn("ballot", move |server| {
                    let term = server.enter(|state| state.saved.term);
                    server.exchange(peer, &Request::Vote(RequestVoteArgs { term, ..ballot }));
                }),
                Request::Append(_) => (PAPER.send)(server, peer, request),
            },
            ..PAPER
        },
    ),
    (
        "ballots-hide-the-log",
        Rules {
            ballot: |ballot| RequestVoteArgs { last_log_index: 0, last_log_term: 0, ..ballot },
            ..PAPER
        },
    ),
    (
        "ballots-count-from-one-entry",
        Rules {
            ballot: |ballot| {
                let last_log_index = ballot.last_log_index.max(1);
                RequestVoteArgs { last_log_index, ..ballot }
            },
            ..PAPER
        },
    ),
    (
        "carries-votes-over",
        Rules {
            first_votes: |state| {
                let earlier = match &state.role {
                    Role::Candidate { votes, .. } => &votes[..],
                    _ => &[],
                };
                earlier.iter().copied().chain([state.me]).collect()
            },
            ..PAPER
        },
    ),
    ("counts-refusals-as-votes", Rules { is_vote: |_| true, ..PAPER }),
    ("counts-a-voter-twice", Rules { elects: |votes, servers| votes.len() > servers / 2, ..PAPER }),
    (
        "elected-by-a-minority",
        Rules { elects: |votes, servers| distinct(votes) >= servers / 2, ..PAPER },
    ),
    (
        "takes-half-for-a-majority",
        Rules {
            elects: |votes, servers| distinct(votes) >= servers.div_ceil(2),
            quorum: |servers| servers.div_ceil(2),
            ..PAPER
        },
    ),
    ("counts-votes-in-answers-only", Rules { counts_votes_at_once: false, ..PAPER }),
    ("votes-twice-in-a-term", Rules { may_vote_for: |_, _| true, ..PAPER }),
    (
        "refuses-whom-it-has-voted-for",
        Rules { may_vote_for: |_, voted_for: Option<ServerId>| voted_for.is_none(), ..PAPER },
    ),
    ("votes-whatever-the-log", Rules { is_up_to_date: |_, _| true, ..PAPER }),
    ("refuses-logs-like-its-own", Rules { is_up_to_date: |last, own| last > own, ..PAPER }),
    ("compares-last-terms-only", Rules { is_up_to_date: |last, own| last.0 >= own.0, ..PAPER }),
    ("compares-log-lengths-only", Rules { is_up_to_date: |last, own| last.1 >= own.1, ..PAPER }),
    ("never-stands-again-after-leading", Rules { stands: |state| !state.has_led, ..PAPER }),
    (
        "waits-for-votes-for-ever",
        Rules { stands: |state| !matches!(state.role, Role::Candidate { .. }), ..PAPER },
    ),
    (
        "draws-its-timeout-once",
        Rules {
            timeout: |first| {
                let drawn = || labrt::rand::rng().random_range(5..=10);
                first.unwrap_or_else(|| Duration::from_millis(75 * drawn()))
            },
            ..PAPER
        },
    ),
    ("has-one-timeout-for-all", Rules { timeout: |_| Duration::from_millis(350), ..PAPER }),
    (
        "stands-at-every-look",
        Rules {
            restarts_timer: |heard| heard != Heard::Election && (PAPER.restarts_timer)(heard),
            pause: |_| thread::sleep(Duration::from_millis(10)),
            ..PAPER
        },
    ),
    (
        "restarts-its-timer-for-itself-only",
        Rules { restarts_timer: |heard| heard == Heard::Election, ..PAPER },
    ),
    (
        "entries-do-not-restart-its-timer",
        Rules {
            restarts_timer: |heard| {
                heard != Heard::Leader { entries: true } && (PAPER.restarts_timer)(heard)
            },
            ..PAPER
        },
    ),
    (
        "restarts-its-timer-for-old-leaders",
        Rules {
            restarts_timer: |heard| heard == Heard::OldLeader || (PAPER.restarts_timer)(heard),
            ..PAPER
        },
    ),
    (
        "restarts-its-timer-for-every-candidate",
        Rules {
            restarts_timer: |heard| {
                matches!(heard, Heard::Candidate { .. }) || (PAPER.restarts_timer)(heard)
            },
            ..PAPER
        },
    ),
    (
        "restarts-its-timer-for-every-answer",
        Rules {
            restarts_timer: |heard| heard == Heard::Answer || (PAPER.restarts_timer)(heard),
            ..PAPER
        },
    ),
    ("asks-for-votes-once", Rules { ask_again: Duration::from_hours(1), ..PAPER }),
    ("asks-for-votes-without-a-pause", Rules { ask_again: Duration::from_millis(5), ..PAPER }),
];
