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
            "the reply is a success exactly if the leader's term is not old and the log has an \
             entry of prev_log_term at prev_log_index"
        }
        (_, S::NextIndexOfSuccess) => {
            "on success, next_index is prev_log_index + the number of entries + 1, even if the log \
             is longer"
        }
        (_, S::NextIndexOfRefusal) => {
            "on a refusal, next_index is one past the end of a log that is too short, else the \
             first index of the conflicting term"
        }
        (_, S::Ballot) => {
            "a ballot has the new term, and the index and term of the last entry: both 0 if the \
             log is empty"
        }
        (_, S::TimerRestart) => {
            "four things restart the timer: any message of the current leader, a granted vote, a \
             new election, and a leader's stepping down"
        }
        (_, S::Timeout) => {
            "each election timeout is drawn anew, from a wide range (`restart_election_timer`)"
        }
        (F::StartElection, S::Term | S::Role | S::Vote) => {
            "a candidate enters the next term and votes for itself (`become_candidate`); it leads \
             only with a majority of the whole cluster"
        }
        (F::RequestVote, S::Vote) => {
            "one candidate a term gets the vote, again if it asks again, unless its term is old or \
             its log is behind (by last term, then by length)"
        }
        (_, S::Vote) => "a later term clears the vote, and nothing else does (`observe_term`)",
        (F::HandleVoteReply, S::Role) => {
            "a candidate leads with votes of this term from a majority, each voter counted once; \
             `become_candidate` forgets earlier votes"
        }
        (F::AppendEntries, S::Role) => {
            "a server follows whoever sends AppendEntries in its own term or a later one"
        }
        (_, S::Term | S::Role) => {
            "a later term in any request or reply is entered first, as a follower; no other term \
             changes anything (`observe_term`)"
        }
        (F::AppendEntries, S::Log) => {
            "a refusal leaves the log alone; a success deletes only from the first conflict on, \
             and appends only what is missing"
        }
        (_, S::Log) => "only `start` and `append_entries` change the log",
        (F::AppendEntries, S::CommitIndex) => {
            "on success the commit index rises to the leader's, but not past prev_log_index + the \
             number of entries; it never goes back"
        }
        (_, S::CommitIndex) => {
            "only a leader commits: up to the last entry of its own term that a majority has, \
             itself counted once"
        }
        (F::HandleVoteReply, S::Indices) => {
            "a new leader sets each next index one past its log, and each match index to 0 \
             (`become_leader`)"
        }
        (_, S::Indices) => {
            "for a request of this term, a success raises match to prev_log_index + the number of \
             entries; a refusal sets next to the reply's; next stays above match"
        }
    }
}
