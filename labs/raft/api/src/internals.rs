//! Defines the white-box trait for the `p2unit` suite. That suite builds a server in a given state,
//! and calls one function at a time.

use labrt::time::Duration;

use super::{AppendEntriesArgs, AppendEntriesReply, RequestVoteArgs, RequestVoteReply, ServerId};
pub use super::{Follower, Role, State};

/// White-box access to a Raft server. In the `p2unit` suite, the server has no peers and no
/// threads. In other suites, the checkers read the [`state`](Self::state) of a running server.
pub trait RaftInternals: Send + Sync + 'static {
    /// Creates a server in exactly the given state, with a newly started election timer.
    fn build(state: State) -> Self
    where
        Self: Sized;

    /// Returns the server's current state. Never called after the server has been
    /// [killed](super::Raft::kill).
    fn state(&self) -> State;

    /// Returns the time until the election timer expires, measured on the `labrt` clock. Returns
    /// zero if the timer has already expired.
    ///
    /// The tests use this value to check which calls restart the timer. The value is ignored for a
    /// leader, which does not use its election timer.
    fn election_timer(&self) -> Duration;

    /// Handles an incoming RequestVote request and returns the reply (§5.2, §5.4.1).
    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply;

    /// Handles an incoming AppendEntries request and returns the reply (§5.3).
    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply;

    /// Makes the server a candidate in a new term, as if its election timer had expired. Returns
    /// the RequestVote request for all other servers (§5.2).
    fn start_election(&self) -> RequestVoteArgs;

    /// Handles `reply`, which server `from` sent in response to the RequestVote request `args`
    /// (§5.2).
    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply);

    /// Handles `reply`, which server `from` sent in response to the AppendEntries request `args`
    /// (§5.3).
    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    );

    /// Advances a leader's commit index according to the followers' match indices (Figure 2, last
    /// rule for leaders; §5.4.2). An implementation may advance it as far as possible, or by one
    /// step per call.
    fn update_commit_index(&self);
}
