//! Defines Rafts that share terms, votes or the current leader through global variables instead of
//! RPCs.

use std::collections::BTreeMap;

use contracts::raft::{ServerId, Term};
use labrt::time::{Duration, Instant};

use super::SharedGlobal;
use crate::NamedRules;
use crate::log::Position;
use crate::rules::{PAPER_RULES, Rules};
use crate::state::{Role, State};

/// A global counter from which candidates take their terms, so that no two candidates ever use the
/// same term.
static LATEST_TERM: SharedGlobal<Term> = SharedGlobal::new(0);
/// The latest announcement of the current leader, which all servers can read.
static LEADER_NOTICE: SharedGlobal<Option<LeaderNotice>> = SharedGlobal::new(None);
/// The current vote of each server. A candidate reads the votes here, so that it does not have to
/// wait for replies.
static VOTES: SharedGlobal<BTreeMap<ServerId, VoteRecord>> = SharedGlobal::new(BTreeMap::new());
/// The vote record of each server. A candidate writes votes for itself into the records of the
/// servers that could vote for it.
static WRITABLE_VOTES: SharedGlobal<BTreeMap<ServerId, VoteRecord>> =
    SharedGlobal::new(BTreeMap::new());

/// An announcement that a leader publishes in a global variable while it can reach a majority.
struct LeaderNotice {
    term: Term,
    published_at: Instant,
    reachable: Vec<ServerId>,
}

/// Age after which a leader's announcement expires, so that the servers consider the leader lost.
const NOTICE_LIFETIME: Duration = Duration::from_millis(200);
/// A leader considers a follower reachable if the follower has replied within this time.
const REACHABLE_TIMEOUT: Duration = Duration::from_millis(250);

/// A server's term, vote and last log position, as published in a global variable.
#[derive(Clone, Copy)]
struct VoteRecord {
    term: Term,
    vote: Option<ServerId>,
    /// Position of the last entry in the voter's log.
    last_position: Position,
}

pub(super) static CHEATS: NamedRules = &[
    (
        "draws-terms",
        Rules {
            next_term: |term| {
                let mut latest = LATEST_TERM.lock();
                *latest = term.max(*latest) + 1;
                *latest
            },
            ..PAPER_RULES
        },
    ),
    // While the leader can reach a majority, all servers adopt its term and start no election.
    // After the leader is lost, only the servers that it could last reach start an election.
    ("knows-the-leader", Rules { before_tick: follow_leader_notice, ..PAPER_RULES }),
    (
        "counts-votes-in-memory",
        Rules {
            after_step: |state| _ = VOTES.lock().insert(state.me, VoteRecord::from_state(state)),
            before_tick: |state| {
                for (&voter, record) in &*VOTES.lock() {
                    if record.term == state.persistent.term && record.vote == Some(state.me) {
                        count_vote(state, voter);
                    }
                }
            },
            ..PAPER_RULES
        },
    ),
    (
        "votes-for-others",
        Rules {
            after_step: |state| {
                let mut records = WRITABLE_VOTES.lock();
                let record =
                    records.entry(state.me).or_insert_with(|| VoteRecord::from_state(state));
                if record.term <= state.persistent.term
                    && !(record.vote.is_some() && state.persistent.voted_for.is_none())
                {
                    *record = VoteRecord::from_state(state);
                }
            },
            before_tick: forge_votes,
            ..PAPER_RULES
        },
    ),
];

fn follow_leader_notice(state: &mut State) {
    let (now, mut shared_notice) = (Instant::now(), LEADER_NOTICE.lock());
    if state.is_leader() {
        let responsive = state
            .followers
            .iter()
            .filter(|follower| now.duration_since(follower.last_reply_at) < REACHABLE_TIMEOUT);
        let reachable: Vec<ServerId> =
            responsive.map(|follower| follower.id).chain([state.me]).collect();
        let term = state.persistent.term;
        let is_latest = shared_notice.as_ref().is_none_or(|notice| notice.term <= term);
        if is_latest && reachable.len() > state.cluster_size() / 2 {
            *shared_notice = Some(LeaderNotice { term, published_at: now, reachable });
        }
    }
    let Some(LeaderNotice { term, published_at, reachable }) = &*shared_notice else { return };
    let is_fresh = now.duration_since(*published_at) < NOTICE_LIFETIME;
    let is_that_leader = state.is_leader() && state.persistent.term == *term;
    if is_fresh && *term >= state.persistent.term && !is_that_leader {
        if *term > state.persistent.term {
            state.persistent.enter_term(*term, None);
        }
        state.become_follower();
        state.restart_timer();
    }
    if !state.is_leader() && !reachable.contains(&state.me) {
        state.restart_timer();
    }
}

fn forge_votes(state: &mut State) {
    let mut records = WRITABLE_VOTES.lock();
    if let Some(record) =
        records.get(&state.me).filter(|record| record.term > state.persistent.term)
    {
        state.persistent.enter_term(record.term, record.vote);
        state.become_follower();
    }
    if !matches!(state.role, Role::Candidate { .. }) {
        return;
    }
    let (term, last_position) = (state.persistent.term, state.persistent.log.last_position());
    for voter in state.peer_ids().collect::<Vec<_>>() {
        let Some(record) = records.get_mut(&voter) else { continue };
        if record.term < term && record.last_position <= last_position {
            (record.term, record.vote) = (term, Some(state.me));
            count_vote(state, voter);
        }
    }
}

impl VoteRecord {
    fn from_state(state: &State) -> Self {
        Self {
            term: state.persistent.term,
            vote: state.persistent.voted_for,
            last_position: state.persistent.log.last_position(),
        }
    }
}

/// Counts a vote from `voter` if the server is a candidate, and makes the server leader if it then
/// has enough votes.
fn count_vote(state: &mut State, voter: ServerId) {
    if let Role::Candidate { votes, .. } = &mut state.role {
        votes.push(voter);
        state.lead_if_elected();
    }
}
