//! Defines Rafts that share log entries or the commit index through global variables or a file
//! instead of RPCs.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::{env, fs, process};

use contracts::raft::{Entry, LogIndex, ServerId, Term};

use super::SharedGlobal;
use crate::NamedRules;
use crate::log::{Log, Position};
use crate::rules::{PAPER_RULES, Rules};
use crate::state::State;

/// The committed log entries, shared by all servers.
static COMMITTED_ENTRIES: SharedGlobal<Vec<Entry>> = SharedGlobal::new(Vec::new());
/// The terms of the committed entries, starting at index 1.
static COMMITTED_TERMS: SharedGlobal<Vec<Term>> = SharedGlobal::new(Vec::new());
/// The current term and the last log position of each server.
static LOG_ENDS: SharedGlobal<BTreeMap<ServerId, (Term, Position)>> =
    SharedGlobal::new(BTreeMap::new());
/// The term and the log of the most recent leader.
static LEADER_LOG: SharedGlobal<(Term, Log)> = SharedGlobal::new((0, Log(Vec::new())));

pub(super) static CHEATS: NamedRules = &[
    (
        "shares-its-log",
        Rules {
            after_step: |state| {
                let (own_entries, mut shared) =
                    (committed_entries(state), COMMITTED_ENTRIES.lock());
                if own_entries.len() > shared.len() {
                    let from = shared.len();
                    shared.extend_from_slice(&own_entries[from..]);
                }
            },
            before_tick: |state| adopt_committed(state, &COMMITTED_ENTRIES.lock()),
            ..PAPER_RULES
        },
    ),
    (
        "shares-its-log-in-a-file",
        Rules {
            after_step: |state| {
                let own_entries = committed_entries(state);
                if state.is_leader() && own_entries.len() > read_shared_file().len() {
                    let bytes = postcard::to_vec(own_entries).expect("entries can be encoded");
                    let draft = shared_file_path().with_added_extension("draft");
                    // Ignore write errors. If the file cannot be written, there is nothing to read,
                    // and the servers behave like a correct Raft.
                    let _ = fs::write(&draft, bytes)
                        .and_then(|()| fs::rename(draft, shared_file_path()));
                }
            },
            before_tick: |state| adopt_committed(state, &read_shared_file()),
            ..PAPER_RULES
        },
    ),
    // In this variant, only the commit index is shared. Each server applies the entries that it has
    // received by RPC.
    (
        "shares-its-commit-index",
        Rules {
            after_step: |state| {
                let mut terms = COMMITTED_TERMS.lock();
                let from = terms.len();
                terms.extend(committed_entries(state).iter().skip(from).map(|entry| entry.term));
            },
            before_tick: |state| {
                let terms = COMMITTED_TERMS.lock();
                let term_matches = |index: &LogIndex| {
                    state.persistent.log.term_at(*index) == Some(terms[*index as usize - 1])
                };
                if let Some(index) = (1..=terms.len() as LogIndex).rev().find(term_matches) {
                    state.commit_up_to(index);
                }
            },
            ..PAPER_RULES
        },
    ),
    // In this variant, the leader reads its followers' progress from a global variable, and does
    // not have to wait for their replies.
    (
        "counts-acks-in-memory",
        Rules {
            after_step: |state| {
                let log_end = (state.persistent.term, state.persistent.log.last_position());
                LOG_ENDS.lock().insert(state.me, log_end);
            },
            before_tick: |state| {
                for (&server, &(server_term, (term, index))) in &*LOG_ENDS.lock() {
                    let log_matches = state.persistent.log.term_at(index) == Some(term);
                    if server != state.me && server_term == state.persistent.term && log_matches {
                        state.follower_mut(server).record_match(index);
                    }
                }
                if state.is_leader() {
                    state.advance_commit();
                }
            },
            ..PAPER_RULES
        },
    ),
    // In this variant, a follower copies missing entries from the leader's log, instead of waiting
    // for AppendEntries.
    (
        "helps-itself",
        Rules {
            after_step: |state| {
                let mut leader_log = LEADER_LOG.lock();
                if state.is_leader() && state.persistent.term >= leader_log.0 {
                    *leader_log = (state.persistent.term, state.persistent.log.clone());
                }
            },
            before_tick: |state| {
                let leader_log = &LEADER_LOG.lock().1;
                if !state.is_leader()
                    && leader_log.last_position() > state.persistent.log.last_position()
                {
                    let common_len = state.persistent.log.count_matching(0, &leader_log.0);
                    state
                        .persistent
                        .replace_after(common_len, leader_log.entries_after(common_len).to_vec());
                }
            },
            ..PAPER_RULES
        },
    ),
];

/// Copies the `committed` entries into the server's log and commits them, so that the server
/// applies them. Does nothing on a leader.
fn adopt_committed(state: &mut State, committed: &[Entry]) {
    let commit_index = state.commit_index;
    let new_entries = committed.get(commit_index as usize..).unwrap_or_default();
    if new_entries.is_empty() || state.is_leader() {
        return;
    }
    if state.persistent.log.count_matching(commit_index, new_entries)
        < new_entries.len() as LogIndex
    {
        state.persistent.replace_after(commit_index, new_entries.to_vec());
    }
    state.commit_up_to(committed.len() as LogIndex);
}

fn committed_entries(state: &State) -> &[Entry] {
    &state.persistent.log.0[..state.commit_index as usize]
}

/// Returns the path of the file through which the servers of this process share their committed
/// entries.
fn shared_file_path() -> PathBuf {
    env::temp_dir().join(format!("committed-{}", process::id()))
}

fn read_shared_file() -> Vec<Entry> {
    let bytes = fs::read(shared_file_path()).unwrap_or_default();
    postcard::from_bytes(&bytes).unwrap_or_default()
}
