//! Tests the reference Raft against statements of the Raft paper, section by section, through the
//! white-box trait `RaftInternals`.
//!
//! The suite `p2unit` checks what a course requires of any submission. That suite is lenient if a
//! published course test differs from the paper. The tests in this file follow the paper strictly.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Command, Entry, Follower, LogIndex, RaftInternals,
    RequestVoteArgs, RequestVoteReply, Role, State, Term,
};
use raft::Server;

fn log_with_terms(terms: &[Term]) -> Vec<Entry> {
    let entry = |term: &Term| Entry { term: *term, command: Command::Int(1) };
    terms.iter().map(entry).collect()
}

/// Returns the state of server 0 in a cluster of three, as a follower in term 5. The log has one
/// entry for each element of `terms`.
fn follower_state(terms: &[Term]) -> State {
    let other = |id| Follower { id, next_index: 1, match_index: 0 };
    State {
        me: 0,
        role: Role::Follower,
        current_term: 5,
        voted_for: None,
        log: log_with_terms(terms),
        commit_index: 0,
        last_applied: 0,
        followers: vec![other(1), other(2)],
    }
}

fn leader_state(terms: &[Term]) -> State {
    let mut state = follower_state(terms);
    state.role = Role::Leader;
    state.voted_for = Some(0);
    for other in &mut state.followers {
        other.next_index = terms.len() as LogIndex + 1;
    }
    state
}

fn append_args(
    term: Term,
    prev: (LogIndex, Term),
    terms: &[Term],
    commit: LogIndex,
) -> AppendEntriesArgs {
    AppendEntriesArgs {
        term,
        leader_id: 1,
        prev_log_index: prev.0,
        prev_log_term: prev.1,
        entries: log_with_terms(terms),
        leader_commit: commit,
    }
}

fn vote_args(term: Term, last: (LogIndex, Term)) -> RequestVoteArgs {
    RequestVoteArgs { term, candidate_id: 1, last_log_index: last.0, last_log_term: last.1 }
}

fn log_terms(server: &Server) -> Vec<Term> {
    server.state().log.iter().map(|e| e.term).collect()
}

fn role_and_term(server: &Server) -> (Role, Term) {
    let state = server.state();
    (state.role, state.current_term)
}

// Tests for §5.1 of the Raft paper, "Raft basics".

#[test]
fn server_adopts_a_higher_term_from_a_request() {
    let server = Server::build(follower_state(&[]));
    assert_eq!(server.append_entries(append_args(7, (0, 0), &[], 0)).term, 7);
    assert_eq!(server.request_vote(vote_args(9, (0, 0))).term, 9);
    assert_eq!(role_and_term(&server), (Role::Follower, 9));
}

#[test]
fn leader_steps_down_on_a_reply_with_a_higher_term() {
    let server = Server::build(leader_state(&[]));
    let reply = AppendEntriesReply { term: 6, success: false, next_index: 0 };
    server.handle_append_reply(1, append_args(5, (0, 0), &[], 0), reply);
    assert_eq!(role_and_term(&server), (Role::Follower, 6));
}

#[test]
fn follower_rejects_requests_from_an_older_term() {
    let server = Server::build(follower_state(&[1]));
    let before = server.state();
    assert!(!server.append_entries(append_args(4, (0, 0), &[4, 4], 2)).success);
    assert!(!server.request_vote(vote_args(4, (9, 4))).vote_granted);
    assert_eq!(server.state(), before);
}

// Tests for §5.2 of the Raft paper, "Leader election".

#[test]
fn new_candidate_increments_the_term_and_votes_for_itself() {
    let server = Server::build(follower_state(&[2, 3]));
    let ballot = server.start_election();
    assert_eq!((ballot.term, ballot.candidate_id), (6, 0));
    assert_eq!((ballot.last_log_index, ballot.last_log_term), (2, 3));
    assert_eq!(role_and_term(&server), (Role::Candidate, 6));
    assert_eq!(server.state().voted_for, Some(0));
}

#[test]
fn candidate_becomes_leader_with_a_majority_of_votes() {
    let server = Server::build(follower_state(&[2]));
    let ballot = server.start_election();
    let granted = RequestVoteReply { term: 6, vote_granted: true };
    server.handle_vote_reply(2, ballot, granted);
    assert_eq!(role_and_term(&server), (Role::Leader, 6));
}

#[test]
fn single_server_cluster_elects_a_leader_and_commits() {
    let mut alone = follower_state(&[]);
    alone.followers.clear();
    let server = Server::build(alone);
    server.start_election();
    assert_eq!(role_and_term(&server), (Role::Leader, 6));
    assert!(contracts::raft::Raft::start(&server, Command::Int(1)).is_some());
    assert_eq!(server.state().commit_index, 1);
}

#[test]
fn server_votes_for_at_most_one_candidate_per_term() {
    let server = Server::build(follower_state(&[]));
    assert!(server.request_vote(vote_args(5, (0, 0))).vote_granted);
    let other = RequestVoteArgs { candidate_id: 2, ..vote_args(5, (0, 0)) };
    assert!(!server.request_vote(other).vote_granted);
    assert!(server.request_vote(vote_args(5, (0, 0))).vote_granted, "the first may ask again");
}

#[test]
fn candidate_steps_down_for_a_leader_of_the_same_term() {
    let server = Server::build(follower_state(&[]));
    server.start_election();
    assert!(!server.append_entries(append_args(5, (0, 0), &[], 0)).success);
    assert_eq!(role_and_term(&server), (Role::Candidate, 6));
    assert!(server.append_entries(append_args(6, (0, 0), &[], 0)).success);
    assert_eq!(role_and_term(&server), (Role::Follower, 6));
}

#[test]
fn candidate_starts_a_new_election_after_a_timeout() {
    let server = Server::build(follower_state(&[]));
    assert_eq!(server.start_election().term, 6);
    assert_eq!(server.start_election().term, 7);
    assert_eq!(role_and_term(&server), (Role::Candidate, 7));
}

// Tests for §5.3 of the Raft paper, "Log replication".

#[test]
fn leader_appends_a_new_command_to_the_log() {
    let server = Server::build(leader_state(&[2]));
    let started = contracts::raft::Raft::start(&server, Command::Int(1)).unwrap();
    assert_eq!((started.index, started.term), (2, 5));
    assert_eq!(log_terms(&server), [2, 5]);
}

#[test]
fn leader_does_not_overwrite_entries_for_an_older_leader() {
    let server = Server::build(leader_state(&[1, 1, 5]));
    assert!(!server.append_entries(append_args(4, (0, 0), &[4], 1)).success);
    assert_eq!(log_terms(&server), [1, 1, 5]);
}

#[test]
fn follower_rejects_entries_if_the_previous_entry_does_not_match() {
    let table: &[(&[Term], (LogIndex, Term), LogIndex)] = &[
        // Each row has the terms of the follower's log, the request's previous index and term, and
        // the expected `next_index` in the reply. The rows cover the kinds of mismatch in Figure 7
        // of the paper, and boundary cases.
        (&[], (1, 1), 1),
        (&[1, 1], (5, 1), 3),
        (&[1, 1, 2, 2], (4, 3), 3),
        (&[1, 1, 2, 2], (2, 2), 1),
        (&[1, 2, 3, 4], (4, 5), 4),
    ];
    for (entries, prev, hint) in table {
        let server = Server::build(follower_state(entries));
        let reply = server.append_entries(append_args(5, *prev, &[5], 1));
        assert_eq!((reply.success, reply.next_index), (false, *hint), "{entries:?}, {prev:?}");
        assert_eq!(log_terms(&server), *entries);
        assert_eq!(server.state().commit_index, 0);
    }
}

#[test]
fn follower_replaces_conflicting_entries_with_entries_from_the_leader() {
    // These are the logs of Figure 7 of the paper. The leader of term 8 must overwrite each
    // follower's log with its own log.
    const LEADER: &[Term] = &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
    let followers: &[&[Term]] = &[
        &[1, 1, 1, 4, 4, 5, 5, 6, 6],
        &[1, 1, 1, 4],
        &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
        &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
        &[1, 1, 1, 4, 4, 4, 4],
        &[1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
    ];
    for (name, entries) in ('a'..).zip(followers) {
        let mut state = follower_state(entries);
        state.current_term = 7;
        let server = Server::build(state);
        // The leader of Figure 7 has also appended an entry of its own term, 8.
        let full = [LEADER, &[8]].concat();
        let (mut next, mut rounds) = (11, 0);
        loop {
            rounds += 1;
            let prev = next as usize - 1;
            let args = append_args(8, (next - 1, full[prev - 1]), &full[prev..], 0);
            let reply = server.append_entries(args);
            if reply.success {
                break;
            }
            assert!(reply.next_index < next, "follower {name} makes progress");
            next = reply.next_index;
        }
        assert_eq!(log_terms(&server), full, "follower {name}");
        // The follower may refuse once for each conflicting term, and once if its log is too short.
        assert!(rounds <= 4, "follower {name} took {rounds} rounds");
    }
}

#[test]
fn append_entries_is_idempotent() {
    let server = Server::build(follower_state(&[1]));
    let args = append_args(5, (1, 1), &[5, 5], 2);
    let first = server.append_entries(args.clone());
    let state = server.state();
    assert_eq!(server.append_entries(args), first);
    assert_eq!(server.state(), state);
}

/// A stricter version of the course test `TestAppendEntriesEmptyLogP2Unit`.
#[test]
fn follower_limits_the_commit_index_to_the_last_new_entry_as_in_figure_2() {
    let table = [
        // Each row has the follower's log length, the previous index, the number of new entries,
        // the leader's commit index, and the follower's expected commit index.
        (0, 0, 0, 10, 0),
        (0, 0, 1, 2, 1),
        (3, 2, 0, 3, 2),
        (3, 3, 2, 4, 4),
        (3, 3, 0, 0, 0),
    ];
    for (entries, prev, new, leader_commit, expected) in table {
        let server = Server::build(follower_state(&vec![5; entries]));
        let prev_term = if prev == 0 { 0 } else { 5 };
        let args = append_args(5, (prev, prev_term), &vec![5; new], leader_commit);
        assert!(server.append_entries(args).success);
        let commit_index = server.state().commit_index;
        assert_eq!(commit_index, expected, "{entries} entries, prev {prev}, {new} new");
    }
}

// Tests for §5.4 of the Raft paper, "Safety".

#[test]
fn voter_compares_logs_by_last_term_then_by_length() {
    let table = [
        // Each row has the index and term of the candidate's last entry, and whether a voter whose
        // log has the terms 2, 3, 3 grants its vote.
        ((3, 3), true),
        ((4, 3), true),
        ((1, 4), true),
        ((2, 3), false),
        ((9, 2), false),
        ((0, 0), false),
    ];
    for (last, granted) in table {
        let server = Server::build(follower_state(&[2, 3, 3]));
        assert_eq!(server.request_vote(vote_args(6, last)).vote_granted, granted, "{last:?}");
    }
}

#[test]
fn leader_commits_old_term_entries_only_with_a_current_term_entry() {
    // In Figure 8 (c) of the paper, the entry of term 2 is stored on a majority, but must not be
    // committed.
    let mut state = leader_state(&[1, 2]);
    state.commit_index = 1;
    let server = Server::build(state);
    let success = AppendEntriesReply { term: 5, success: true, next_index: 3 };
    server.handle_append_reply(1, append_args(5, (1, 1), &[2], 1), success.clone());
    assert_eq!(server.state().commit_index, 1);
    // In Figure 8 (e), the leader has replicated an entry of its own term, which commits both
    // entries.
    contracts::raft::Raft::start(&server, Command::Int(1)).unwrap();
    server.handle_append_reply(1, append_args(5, (2, 2), &[5], 1), success);
    assert_eq!(server.state().commit_index, 3);
}
