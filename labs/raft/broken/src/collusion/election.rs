//! Terms, votes, and who leads, pass by the network.

use std::collections::BTreeMap;

use contracts::raft::{ServerId, Term};
use labrt::time::{Duration, Instant};

use super::Board;
use crate::Named;
use crate::log::Position;
use crate::rules::{PAPER, Rules};
use crate::state::{Role, State};

/// Terms come from here, so that no two candidates ever stand in the same one.
static LATEST_TERM: Board<Term> = Board::new(0);
/// Who leads says so here.
static LEADER: Board<Option<Notice>> = Board::new(None);
/// Votes are noted here, so that a candidate need not wait for the answers.
static VOTES: Board<BTreeMap<ServerId, Paper>> = Board::new(BTreeMap::new());
/// These a candidate fills in itself, if their owners could vote for it.
static PAPERS: Board<BTreeMap<ServerId, Paper>> = Board::new(BTreeMap::new());

/// A leader's notice on the board.
struct Notice {
    term: Term,
    said: Instant,
    heard: Vec<ServerId>,
}

/// A leader that has said nothing for this long is lost.
const LOST: Duration = Duration::from_millis(200);
/// A leader hears those that have answered within this time.
const HEARS: Duration = Duration::from_millis(250);

/// A ballot paper that lies on the table.
#[derive(Clone, Copy)]
struct Paper {
    term: Term,
    vote: Option<ServerId>,
    /// The end of the voter's log.
    last: Position,
}

pub(super) static SHARED: Named = &[
    (
        "draws-terms",
        Rules {
            next_term: |term| {
                let mut latest = LATEST_TERM.look();
                *latest = term.max(*latest) + 1;
                *latest
            },
            ..PAPER
        },
    ),
    // While a leader has a majority behind it nobody stands for election, and all are in its term;
    // when it is lost, only those stand whom it heard last.
    ("knows-the-leader", Rules { looks_around: follow_the_notice, ..PAPER }),
    (
        "counts-votes-in-memory",
        Rules {
            shares: |state| _ = VOTES.look().insert(state.me, Paper::of(state)),
            looks_around: |state| {
                for (&voter, paper) in &*VOTES.look() {
                    if paper.term == state.saved.term && paper.vote == Some(state.me) {
                        has_vote_of(state, voter);
                    }
                }
            },
            ..PAPER
        },
    ),
    (
        "votes-for-others",
        Rules {
            shares: |state| {
                let mut papers = PAPERS.look();
                let paper = papers.entry(state.me).or_insert_with(|| Paper::of(state));
                if paper.term <= state.saved.term
                    && !(paper.vote.is_some() && state.saved.voted_for.is_none())
                {
                    *paper = Paper::of(state);
                }
            },
            looks_around: fill_in_papers,
            ..PAPER
        },
    ),
];

fn follow_the_notice(state: &mut State) {
    let (now, mut board) = (Instant::now(), LEADER.look());
    if state.is_leader() {
        let hears = state.followers.iter().filter(|f| now.duration_since(f.heard) < HEARS);
        let heard: Vec<ServerId> = hears.map(|follower| follower.id).chain([state.me]).collect();
        let term = state.saved.term;
        let is_latest = board.as_ref().is_none_or(|notice| notice.term <= term);
        if is_latest && heard.len() > state.servers() / 2 {
            *board = Some(Notice { term, said: now, heard });
        }
    }
    let Some(Notice { term, said, heard }) = &*board else { return };
    let lasts = now.duration_since(*said) < LOST;
    let leads = state.is_leader() && state.saved.term == *term;
    if lasts && *term >= state.saved.term && !leads {
        if *term > state.saved.term {
            state.saved.enter_term(*term, None);
        }
        state.follow();
        state.restart_timer();
    }
    if !state.is_leader() && !heard.contains(&state.me) {
        state.restart_timer();
    }
}

fn fill_in_papers(state: &mut State) {
    let mut papers = PAPERS.look();
    if let Some(paper) = papers.get(&state.me).filter(|paper| paper.term > state.saved.term) {
        state.saved.enter_term(paper.term, paper.vote);
        state.follow();
    }
    if !matches!(state.role, Role::Candidate { .. }) {
        return;
    }
    let (term, last) = (state.saved.term, state.saved.log.last());
    for voter in state.others().collect::<Vec<_>>() {
        let Some(paper) = papers.get_mut(&voter) else { continue };
        if paper.term < term && paper.last <= last {
            (paper.term, paper.vote) = (term, Some(state.me));
            has_vote_of(state, voter);
        }
    }
}

impl Paper {
    fn of(state: &State) -> Self {
        Self { term: state.saved.term, vote: state.saved.voted_for, last: state.saved.log.last() }
    }
}

/// A candidate takes it that `voter` has voted for it.
fn has_vote_of(state: &mut State, voter: ServerId) {
    if let Role::Candidate { votes, .. } = &mut state.role {
        votes.push(voter);
        state.lead_if_elected();
    }
}
