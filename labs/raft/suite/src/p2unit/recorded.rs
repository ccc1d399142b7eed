//! A server that writes down what was given to it and called.
//!
//! Whatever a test then finds wrong, and also a panic in the middle of a call, is told together
//! with the state that the server was built in and with every call since.

use labkit::Context;
use labkit::bookkeeping::Lock;
use labrt::time::Duration;
use raft_api::{
    AppendEntriesArgs, AppendEntriesReply, RaftInternals, RequestVoteArgs, RequestVoteReply,
    ServerId, State,
};

use super::words::Words;

/// A server of the submission, and what was done to it.
pub(super) struct RecordedServer {
    ctx: Context,
    server: Box<dyn RaftInternals>,
    given: String,
    /// The calls, and how often each was made in a row.
    calls: Lock<Vec<(String, u32)>>,
}

impl RecordedServer {
    /// A server that is to be built in the state `given`.
    pub(super) fn build(ctx: &Context, given: State) -> Option<Self> {
        let words = given.words();
        ctx.set_context(lines(&words, &[]));
        let server = crate::proxy::build(ctx.submission(), given)?;
        Some(Self { ctx: ctx.clone(), server, given: words, calls: Lock::default() })
    }

    /// The server is about to be called.
    fn called(&self, call: String) {
        let mut calls = self.calls.lock();
        match calls.last_mut() {
            Some((last, times)) if *last == call => *times += 1,
            _ => calls.push((call, 1)),
        }
        self.ctx.set_context(lines(&self.given, &calls));
    }
}

/// The lines that a failure tells: the state that was given, and the calls.
fn lines(given: &str, calls: &[(String, u32)]) -> Vec<String> {
    let call = |(call, times): &(String, u32)| match times {
        1 => format!("call   {call}"),
        times => format!("call   {call} ({times} times)"),
    };
    std::iter::once(format!("given  {given}")).chain(calls.iter().map(call)).collect()
}

impl RaftInternals for RecordedServer {
    fn build(_: State) -> Self {
        unreachable!("it is built by its context")
    }

    fn state(&self) -> State {
        self.server.state()
    }

    fn election_timer(&self) -> Duration {
        self.server.election_timer()
    }

    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply {
        self.called(args.words());
        self.server.request_vote(args)
    }

    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        self.called(args.words());
        self.server.append_entries(args)
    }

    fn start_election(&self) -> RequestVoteArgs {
        self.called("start an election".to_owned());
        self.server.start_election()
    }

    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply) {
        self.called(format!("reply of server {from}, {}, to {}", reply.words(), args.words()));
        self.server.handle_vote_reply(from, args, reply);
    }

    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        self.called(format!("reply of server {from}, {}, to {}", reply.words(), args.words()));
        self.server.handle_append_reply(from, args, reply);
    }

    fn update_commit_index(&self) {
        self.called("update the commit index".to_owned());
        self.server.update_commit_index();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_given_and_called_stands_in_columns() {
        let calls = [("start an election".to_owned(), 20), ("x".to_owned(), 1)];
        let expected = ["given  a follower", "call   start an election (20 times)", "call   x"];
        assert_eq!(lines("a follower", &calls), expected);
    }
}
