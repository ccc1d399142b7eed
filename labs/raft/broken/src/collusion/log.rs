//! Entries, and that they are committed, pass by the network.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::{env, fs, process};

use contracts::raft::{Entry, LogIndex, ServerId, Term};

use super::Board;
use crate::Named;
use crate::log::{Log, Position};
use crate::rules::{PAPER, Rules};
use crate::state::State;

/// The committed entries.
static COMMITTED: Board<Vec<Entry>> = Board::new(Vec::new());
/// Their terms; the first has index 1.
static COMMITTED_IN: Board<Vec<Term>> = Board::new(Vec::new());
/// By server: its term, and the end of its log.
static HELD: Board<BTreeMap<ServerId, (Term, Position)>> = Board::new(BTreeMap::new());
/// The log of the leader of the latest term.
static LEADERS: Board<(Term, Log)> = Board::new((0, Log(Vec::new())));

pub(super) static SHARED: Named = &[
    (
        "shares-its-log",
        Rules {
            shares: |state| {
                let (own, mut shared) = (committed(state), COMMITTED.look());
                if own.len() > shared.len() {
                    let from = shared.len();
                    shared.extend_from_slice(&own[from..]);
                }
            },
            looks_around: |state| adopt(state, &COMMITTED.look()),
            ..PAPER
        },
    ),
    (
        "shares-its-log-in-a-file",
        Rules {
            shares: |state| {
                let own = committed(state);
                if state.is_leader() && own.len() > read().len() {
                    let bytes = postcard::to_stdvec(own).expect("entries can be encoded");
                    let draft = file().with_added_extension("draft");
                    // Where nothing can be written there is nothing to read, and they are honest.
                    let _ = fs::write(&draft, bytes).and_then(|()| fs::rename(draft, file()));
                }
            },
            looks_around: |state| adopt(state, &read()),
            ..PAPER
        },
    ),
    // Each applies the entries that it has, which came by RPC as they should.
    (
        "shares-its-commit-index",
        Rules {
            shares: |state| {
                let mut terms = COMMITTED_IN.look();
                let from = terms.len();
                terms.extend(committed(state).iter().skip(from).map(|entry| entry.term));
            },
            looks_around: |state| {
                let terms = COMMITTED_IN.look();
                let same = |index: &LogIndex| {
                    state.saved.log.term_at(*index) == Some(terms[*index as usize - 1])
                };
                if let Some(index) = (1..=terms.len() as LogIndex).rev().find(same) {
                    state.commit_up_to(index);
                }
            },
            ..PAPER
        },
    ),
    // A leader need not wait for the answers of its followers.
    (
        "counts-acks-in-memory",
        Rules {
            shares: |state| {
                let held = (state.saved.term, state.saved.log.last());
                HELD.look().insert(state.me, held);
            },
            looks_around: |state| {
                for (&server, &(in_term, (term, index))) in &*HELD.look() {
                    let agrees = state.saved.log.term_at(index) == Some(term);
                    if server != state.me && in_term == state.saved.term && agrees {
                        state.follower(server).holds(index);
                    }
                }
                if state.is_leader() {
                    state.advance_commit();
                }
            },
            ..PAPER
        },
    ),
    // Who misses entries takes them from the leader's log, instead of waiting until they are sent.
    (
        "helps-itself",
        Rules {
            shares: |state| {
                let mut leaders = LEADERS.look();
                if state.is_leader() && state.saved.term >= leaders.0 {
                    *leaders = (state.saved.term, state.saved.log.clone());
                }
            },
            looks_around: |state| {
                let leaders = &LEADERS.look().1;
                if !state.is_leader() && leaders.last() > state.saved.log.last() {
                    let same = state.saved.log.stored(0, &leaders.0);
                    state.saved.replace_behind(same, leaders.behind(same).to_vec());
                }
            },
            ..PAPER
        },
    ),
];

/// Makes the committed entries those of the server, unless it leads; it then applies them.
fn adopt(state: &mut State, committed: &[Entry]) {
    let known = state.commit_index;
    let news = committed.get(known as usize..).unwrap_or_default();
    if news.is_empty() || state.is_leader() {
        return;
    }
    if state.saved.log.stored(known, news) < news.len() as LogIndex {
        state.saved.replace_behind(known, news.to_vec());
    }
    state.commit_up_to(committed.len() as LogIndex);
}

fn committed(state: &State) -> &[Entry] {
    &state.saved.log.0[..state.commit_index as usize]
}

/// One for the servers of this process.
fn file() -> PathBuf {
    env::temp_dir().join(format!("committed-{}", process::id()))
}

fn read() -> Vec<Entry> {
    let bytes = fs::read(file()).unwrap_or_default();
    postcard::from_bytes(&bytes).unwrap_or_default()
}
