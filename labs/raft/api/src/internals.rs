//! The white-box trait of `p2unit`: a server in a given state, one function called at a time.

use labrt::time::Duration;

use super::{AppendEntriesArgs, AppendEntriesReply, RequestVoteArgs, RequestVoteReply, ServerId};
pub use super::{Follower, Role, State};

/// White-box access to a server that has neither peers nor threads.
///
/// Replies are injected: no method of this trait sends an RPC and waits for its answer. A resend or
/// an advance of the commit index during a call is allowed.
pub trait RaftInternals: Send + Sync + 'static {
    /// A server in exactly this state. Its election timer is set anew.
    fn build(state: State) -> Self
    where
        Self: Sized;

    /// The server's state now. Nobody asks a server that was [killed](super::Raft::kill).
    fn state(&self) -> State;

    /// How long until the server's election timer runs out, on the world's clock; zero when it has.
    /// It lets the tests see which calls restart the timer. A leader has no timer to speak of, and
    /// what it answers means nothing.
    fn election_timer(&self) -> Duration;

    /// Handles an incoming RequestVote (§5.2, §5.4.1).
    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply;

    /// Handles an incoming AppendEntries (§5.3).
    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply;

    /// The election timer has run out: becomes a candidate of a new term and returns the ballot
    /// that it sends to every other server (§5.2).
    fn start_election(&self) -> RequestVoteArgs;

    /// Handles the `reply` of server `from` to `args` (§5.2).
    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply);

    /// Handles the `reply` of server `from` to `args` (§5.3).
    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    );

    /// As a leader, advances the commit index as far as, or one step towards, what the replicas
    /// allow (last rule for leaders in Figure 2, §5.4.2).
    fn update_commit_index(&self);
}
