//! A model implementation of Figure 2 of the Raft paper. Each function updates a server's state for
//! one message, and returns the reply if there is one.
//!
//! The model covers only the cases that [`random_cases`](super::random_cases) generates. A refusal
//! contains the hint that COMP385 requires (§5.3). The hint is the index after the end of a log
//! that is too short, or the first index of the conflicting term.

use raft_api::{
    AppendEntriesArgs, AppendEntriesReply, Entry, LogIndex, RequestVoteArgs, RequestVoteReply,
    Role, ServerId, State, Term,
};

/// Handles an AppendEntries request, as in "Receiver implementation" in Figure 2.
pub(super) fn append_entries(server: &mut State, args: &AppendEntriesArgs) -> AppendEntriesReply {
    let reply = |server: &State, success, next_index| AppendEntriesReply {
        term: server.current_term,
        success,
        next_index,
    };
    // Rule 1: refuse a request from an older term.
    if args.term < server.current_term {
        return reply(server, false, 0);
    }
    server.current_term = args.term;
    server.role = Role::Follower;
    // Rule 2: refuse the request if the log has no matching entry at `prev_log_index`.
    if let Some(hint) = conflict_hint(&server.log, args.prev_log_index, args.prev_log_term) {
        return reply(server, false, hint);
    }
    // Rules 3 and 4: truncate the log at the first conflict, and append the missing entries.
    let mut end = args.prev_log_index as usize;
    for entry in &args.entries {
        if server.log.get(end).is_some_and(|existing| existing.term != entry.term) {
            server.log.truncate(end);
        }
        if end == server.log.len() {
            server.log.push(entry.clone());
        }
        end += 1;
    }
    // Rule 5: advance the commit index, but not past the last entry of the request.
    let last_new = end as LogIndex;
    server.commit_index = server.commit_index.max(args.leader_commit.min(last_new));
    reply(server, true, last_new + 1)
}

/// Returns the index from which the leader should retry, if `log` has no entry with `term` at
/// `index`. Returns `None` if the entry matches or `index` is 0.
fn conflict_hint(log: &[Entry], index: LogIndex, term: Term) -> Option<LogIndex> {
    let offset = (index as usize).checked_sub(1)?;
    match log.get(offset) {
        None => Some(log.len() as LogIndex + 1),
        Some(existing) if existing.term == term => None,
        Some(existing) => {
            log.iter().position(|entry| entry.term == existing.term).map(|first| first as u64 + 1)
        }
    }
}

/// Handles a RequestVote request, as in "Receiver implementation" in Figure 2.
pub(super) fn request_vote(server: &mut State, args: &RequestVoteArgs) -> RequestVoteReply {
    if args.term > server.current_term {
        server.current_term = args.term;
        server.voted_for = None;
        server.role = Role::Follower;
    }
    let last_term = server.log.last().map_or(0, |entry| entry.term);
    let own_log_end = (last_term, server.log.len() as LogIndex);
    let can_vote = server.voted_for.is_none_or(|candidate| candidate == args.candidate_id);
    let vote_granted = args.term == server.current_term
        && can_vote
        && (args.last_log_term, args.last_log_index) >= own_log_end;
    if vote_granted {
        server.voted_for = Some(args.candidate_id);
    }
    RequestVoteReply { term: server.current_term, vote_granted }
}

/// Updates the leader's next index and match index for the follower `from`, as in "Rules for
/// Servers: Leaders" in Figure 2. `reply` answers the leader's latest request, `args`.
pub(super) fn handle_append_reply(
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
