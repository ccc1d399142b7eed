//! Figure 2 of the paper as a function: a state and a call in, the state and the reply out.
//!
//! It says what each server must do in the cases that [`drawn`](super::drawn) draws, and nothing of
//! others. Hints are those that COMP385 demands (§5.3): the index after a log that is too short, or
//! the first of the term that conflicts.

use raft_api::{
    AppendEntriesArgs, AppendEntriesReply, Entry, LogIndex, RequestVoteArgs, RequestVoteReply,
    Role, ServerId, State, Term,
};

/// A server answers AppendEntries ("Receiver implementation" of that RPC).
pub(super) fn append_entries(server: &mut State, args: &AppendEntriesArgs) -> AppendEntriesReply {
    let reply = |server: &State, success, next_index| AppendEntriesReply {
        term: server.current_term,
        success,
        next_index,
    };
    // 1.
    if args.term < server.current_term {
        return reply(server, false, 0);
    }
    server.current_term = args.term;
    server.role = Role::Follower;
    // 2.
    if let Some(hint) = conflict(&server.log, args.prev_log_index, args.prev_log_term) {
        return reply(server, false, hint);
    }
    // 3 and 4.
    let mut end = args.prev_log_index as usize;
    for entry in &args.entries {
        if server.log.get(end).is_some_and(|held| held.term != entry.term) {
            server.log.truncate(end);
        }
        if end == server.log.len() {
            server.log.push(entry.clone());
        }
        end += 1;
    }
    // 5.
    let last_new = end as LogIndex;
    server.commit_index = server.commit_index.max(args.leader_commit.min(last_new));
    reply(server, true, last_new + 1)
}

/// Where the leader should go on, if `log` has no entry of this term at `index`.
fn conflict(log: &[Entry], index: LogIndex, term: Term) -> Option<LogIndex> {
    let before = (index as usize).checked_sub(1)?;
    match log.get(before) {
        None => Some(log.len() as LogIndex + 1),
        Some(held) if held.term == term => None,
        Some(held) => log.iter().position(|entry| entry.term == held.term).map(|at| at as u64 + 1),
    }
}

/// A server answers RequestVote ("Receiver implementation" of that RPC).
pub(super) fn request_vote(server: &mut State, args: &RequestVoteArgs) -> RequestVoteReply {
    if args.term > server.current_term {
        server.current_term = args.term;
        server.voted_for = None;
        server.role = Role::Follower;
    }
    let last_term = server.log.last().map_or(0, |entry| entry.term);
    let own = (last_term, server.log.len() as LogIndex);
    let is_free = server.voted_for.is_none_or(|candidate| candidate == args.candidate_id);
    let vote_granted = args.term == server.current_term
        && is_free
        && (args.last_log_term, args.last_log_index) >= own;
    if vote_granted {
        server.voted_for = Some(args.candidate_id);
    }
    RequestVoteReply { term: server.current_term, vote_granted }
}

/// A leader handles the reply of `from` to what it has just sent ("Rules for Servers: Leaders"):
/// next and match index of that follower.
pub(super) fn append_reply(
    server: &mut State,
    from: ServerId,
    args: &AppendEntriesArgs,
    reply: &AppendEntriesReply,
) {
    for follower in server.followers.iter_mut().filter(|follower| follower.id == from) {
        if reply.success {
            follower.match_index = args.prev_log_index + args.entries.len() as LogIndex;
            follower.next_index = follower.match_index + 1;
        } else {
            follower.next_index = reply.next_index;
        }
    }
}
