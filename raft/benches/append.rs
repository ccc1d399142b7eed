//! Benchmarks the cost of persisting one more log entry, for several log lengths.
//!
//! `append_entries` and `start` update the already encoded state and copy it once. For comparison,
//! `encoding_anew` measures a server that encodes its whole log on every change.

use std::cell::Cell;

use contracts::raft::{
    AppendEntriesArgs, Command, Entry, LogIndex, Persister, Raft, RaftInternals, Role, State,
};
use divan::{Bencher, black_box};
use raft::Server;

const LOG_LENGTHS: [u64; 4] = [100, 1_000, 10_000, 100_000];

fn main() {
    divan::main();
}

fn entry() -> Entry {
    Entry { term: 1, command: Command::Int(1_000_000) }
}

fn build_server(role: Role, length: u64) -> Server {
    Server::build(State {
        me: 0,
        role,
        current_term: 1,
        voted_for: Some(0),
        log: vec![entry(); length as usize],
        commit_index: 0,
        last_applied: 0,
        followers: Vec::new(),
    })
}

/// Measures how long a follower takes to handle an AppendEntries with one new entry.
#[divan::bench(args = LOG_LENGTHS)]
fn append_entries(bencher: Bencher<'_, '_>, length: u64) {
    let server = build_server(Role::Follower, length);
    let last: Cell<LogIndex> = Cell::new(length);
    bencher.bench_local(|| {
        let prev_log_index = last.replace(last.get() + 1);
        server.append_entries(AppendEntriesArgs {
            term: 1,
            leader_id: 1,
            prev_log_index,
            prev_log_term: 1,
            entries: vec![entry()],
            leader_commit: 0,
        })
    });
}

/// Measures how long a follower takes to handle a heartbeat, which persists nothing.
#[divan::bench(args = LOG_LENGTHS)]
fn heartbeat(bencher: Bencher<'_, '_>, length: u64) {
    let server = build_server(Role::Follower, length);
    bencher.bench_local(|| {
        server.append_entries(AppendEntriesArgs {
            term: 1,
            leader_id: 1,
            prev_log_index: length,
            prev_log_term: 1,
            entries: Vec::new(),
            leader_commit: 0,
        })
    });
}

/// Measures how long a leader takes to accept a command from a client.
#[divan::bench(args = LOG_LENGTHS)]
fn start(bencher: Bencher<'_, '_>, length: u64) {
    let server = build_server(Role::Leader, length);
    bencher.bench_local(|| server.start(black_box(Command::Int(1_000_000))));
}

/// Measures encoding and saving the whole log, as a baseline for the other benchmarks.
#[divan::bench(args = LOG_LENGTHS)]
fn encoding_anew(bencher: Bencher<'_, '_>, length: u64) {
    let (persister, log) = (Persister::new(), vec![entry(); length as usize]);
    bencher.bench_local(|| {
        let bytes = postcard::to_vec(black_box(&(1_u64, Some(0_usize), &log)));
        persister.save(bytes.expect("a log can be encoded"));
    });
}
