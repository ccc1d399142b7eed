//! Selects the Raft rule that is shown for a failed check. The comments in the starter explain the
//! same rules in more detail.

/// A method of `RaftInternals` that a test calls. Except for `build`, the starter's `State` has
/// methods with the same names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ServerMethod {
    Build,
    AppendEntries,
    RequestVote,
    StartElection,
    HandleVoteReply,
    HandleAppendReply,
    UpdateCommitIndex,
}

/// The part of a reply or of the server's state that a check examines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CheckedPart {
    Term,
    Role,
    Vote,
    Ballot,
    Success,
    NextIndexOfSuccess,
    NextIndexOfRefusal,
    Log,
    CommitIndex,
    Indices,
    TimerRestart,
    Timeout,
}

impl ServerMethod {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Build => "build",
            Self::AppendEntries => "append_entries",
            Self::RequestVote => "request_vote",
            Self::StartElection => "start_election",
            Self::HandleVoteReply => "handle_vote_reply",
            Self::HandleAppendReply => "handle_append_reply",
            Self::UpdateCommitIndex => "update_commit_index",
        }
    }
}

/// Returns the text of the Raft rule that applies to `subject` after a call of `function`. If the
/// mistake may be in a helper function of the starter, the text mentions that helper.
pub(super) fn rule_text(function: ServerMethod, subject: CheckedPart) -> &'static str {
    use {CheckedPart as S, ServerMethod as F};
    match (function, subject) {
        (_, S::Success) => {
            "a follower replies with success if and only if the request's term is at least the \
             follower's term, and the entry at `prev_log_index` has the term `prev_log_term`"
        }
        (_, S::NextIndexOfSuccess) => {
            "in a successful reply, `next_index` is `prev_log_index` + the number of entries in \
             the request + 1, even if the follower's log is longer"
        }
        (_, S::NextIndexOfRefusal) => {
            "if the follower's log is too short, it refuses with `next_index` = its last index + \
             1. If an entry conflicts, `next_index` is the first index of the conflicting term"
        }
        (_, S::Ballot) => {
            "a RequestVote contains the candidate's new term, and the index and term of its last \
             log entry. If the log is empty, the last index and last term are 0"
        }
        (_, S::TimerRestart) => {
            "a server restarts its election timer only when it receives a request from the current \
             leader, grants a vote, starts an election, or steps down as leader"
        }
        (_, S::Timeout) => {
            "each time the election timer restarts, choose a new random timeout from a wide range \
             (see `restart_election_timer`)"
        }
        (F::StartElection, S::Term | S::Role | S::Vote) => {
            "a new candidate increments its term and votes for itself (see `become_candidate`). \
             The candidate becomes the leader only with votes from a majority of all servers"
        }
        (F::RequestVote, S::Vote) => {
            "a server votes for at most one candidate per term, and grants that candidate's \
             repeated requests. The server refuses if the candidate's term is old or its log is \
             less up-to-date (compare last terms, then lengths)"
        }
        (_, S::Vote) => {
            "a server clears `voted_for` when it enters a later term, and at no other time (see \
             `observe_term`)"
        }
        (F::HandleVoteReply, S::Role) => {
            "a candidate becomes the leader when a majority has voted for it in the current term. \
             Count each voter only once. `become_candidate` must clear the votes of earlier \
             elections"
        }
        (F::AppendEntries, S::Role) => {
            "a server becomes a follower when it receives an AppendEntries with its current term \
             or a later term"
        }
        (_, S::Term | S::Role) => {
            "if a request or reply has a later term, the server first updates its term and becomes \
             a follower. A message with an equal or earlier term does not change the server's term \
             (see `observe_term`)"
        }
        (F::AppendEntries, S::Log) => {
            "a follower that refuses a request must not change its log. A follower that accepts \
             deletes only the first conflicting entry and all later entries, and appends only the \
             missing entries"
        }
        (_, S::Log) => "only the methods `start` and `append_entries` may change the log",
        (F::AppendEntries, S::CommitIndex) => {
            "after accepting a request, a follower raises its commit index to min(`leader_commit`, \
             `prev_log_index` + the number of entries). The commit index never decreases"
        }
        (_, S::CommitIndex) => {
            "only a leader decides that entries are committed. The leader commits up to the last \
             entry of its current term that a majority stores, and counts itself exactly once"
        }
        (F::HandleVoteReply, S::Indices) => {
            "a new leader sets each next index to its last log index + 1, and each match index to \
             0 (see `become_leader`)"
        }
        (_, S::Indices) => {
            "a successful reply raises the match index to `prev_log_index` + the number of \
             entries. A refusal sets the next index to the reply's `next_index`, but always above \
             the match index. Ignore replies to requests from earlier terms"
        }
    }
}
