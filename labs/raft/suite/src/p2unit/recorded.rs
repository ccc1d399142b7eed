//! A server that writes down what was given to it and called.
//!
//! Whatever a test then finds wrong, and also a panic in the middle of a call, is told together
//! with the state that the server was built in and with every call since. A failed check
//! also names the function that was called last, and the rule that it broke.

use labkit::bookkeeping::Lock;
use labkit::{Context, Failure};
use labrt::time::Duration;
use raft_api::{
    AppendEntriesArgs, AppendEntriesReply, RaftInternals, RequestVoteArgs, RequestVoteReply,
    ServerId, State,
};

use super::rules::{Function, Subject, rule};
use super::words::Words;

/// A server of the submission, and what was done to it.
pub(super) struct RecordedServer {
    ctx: Context,
    server: Box<dyn RaftInternals>,
    given: String,
    /// The calls, and how often each was made in a row.
    calls: Lock<Vec<(String, u32)>>,
    /// The function that was called last.
    latest: Lock<Function>,
}

impl RecordedServer {
    /// A server that is to be built in the state `given`.
    pub(super) fn build(ctx: &Context, given: State) -> Option<Self> {
        let words = given.words();
        ctx.set_context(lines(&words, &[]));
        let server = crate::proxy::build(ctx.submission(), given)?;
        let (calls, latest) = (Lock::default(), Lock::new(Function::Build));
        Some(Self { ctx: ctx.clone(), server, given: words, calls, latest })
    }

    /// Fails unless `holds` is true of `subject`. `message` says what was expected and seen.
    pub(super) fn check(
        &self,
        holds: bool,
        subject: Subject,
        message: impl FnOnce() -> String,
    ) -> Result<(), Failure> {
        if holds {
            return Ok(());
        }
        let function = *self.latest.lock();
        // The rule comes first, since a short report cuts the details off.
        let mut context = vec![format!("rule   {}", rule(function, subject))];
        context.extend(lines(&self.given, &self.calls.lock()));
        self.ctx.set_context(context);
        Err(Failure::check(format!("after `{}`, {}", function.name(), message())))
    }

    /// The server is about to be called.
    fn called(&self, function: Function, call: String) {
        *self.latest.lock() = function;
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
        self.called(Function::RequestVote, args.words());
        self.server.request_vote(args)
    }

    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        self.called(Function::AppendEntries, args.words());
        self.server.append_entries(args)
    }

    fn start_election(&self) -> RequestVoteArgs {
        self.called(Function::StartElection, "start an election".to_owned());
        self.server.start_election()
    }

    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply) {
        self.called(
            Function::HandleVoteReply,
            format!("reply of server {from}, {}, to {}", reply.words(), args.words()),
        );
        self.server.handle_vote_reply(from, args, reply);
    }

    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        self.called(
            Function::HandleAppendReply,
            format!("reply of server {from}, {}, to {}", reply.words(), args.words()),
        );
        self.server.handle_append_reply(from, args, reply);
    }

    fn update_commit_index(&self) {
        self.called(Function::UpdateCommitIndex, "update the commit index".to_owned());
        self.server.update_commit_index();
    }
}

#[cfg(test)]
mod tests {
    use super::super::{expect, given};
    use super::*;

    #[test]
    fn a_wrong_next_index_on_success_is_told_with_function_and_rule() {
        let failure = labkit::doctest::failure(|ctx| {
            let state = State { log: given::log(&[2, 2, 2]), ..given::follower() };
            let server = RecordedServer {
                ctx: ctx.clone(),
                given: state.words(),
                server: Box::new(raft::Server::build(state)),
                calls: Lock::default(),
                latest: Lock::new(Function::Build),
            };
            let right = server.append_entries(given::append(given::TERM, (1, 2), &[], 0));
            expect::append_reply(&server, &given::append_reply(given::TERM, true, 4), &right)
        });
        let message = "after `append_entries`, next_index of a success: expected 2, saw 4";
        assert_eq!(failure.message, message);
        assert!(failure.details[0].contains("prev_log_index + the number of entries + 1"));
    }

    #[test]
    fn what_was_given_and_called_stands_in_columns() {
        let calls = [("start an election".to_owned(), 20), ("x".to_owned(), 1)];
        let expected = ["given  a follower", "call   start an election (20 times)", "call   x"];
        assert_eq!(lines("a follower", &calls), expected);
    }
}
