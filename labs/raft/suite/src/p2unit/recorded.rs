//! Wraps a server to record its initial state and all calls to it.
//!
//! Every test failure, including a panic during a call, is reported with the initial state and the
//! list of calls. A failed check also reports the function that was called last, and the Raft rule
//! that was broken.

use labkit::bookkeeping::Lock;
use labkit::{Context, Failure};
use labrt::time::Duration;
use raft_api::{
    AppendEntriesArgs, AppendEntriesReply, RaftInternals, RequestVoteArgs, RequestVoteReply,
    ServerId, State,
};

use super::describe::Describe;
use super::rules::{CheckedPart, ServerMethod, rule_text};

/// A server of the submission, together with its initial state and the calls that a test has made.
pub(super) struct RecordedServer {
    ctx: Context,
    server: Box<dyn RaftInternals>,
    initial_state: String,
    /// A description of each call, with the number of times that the call was made in a row.
    calls: Lock<Vec<(String, u32)>>,
    /// The server function that was called most recently.
    last_function: Lock<ServerMethod>,
}

impl RecordedServer {
    /// Builds a server in the state `initial`. Returns `None` if the submission does not expose its
    /// internals.
    pub(super) fn build(ctx: &Context, initial: State) -> Option<Self> {
        let description = initial.describe();
        ctx.set_context(context_lines(&description, &[]));
        let server = crate::proxy::build_with_state(ctx.submission(), initial)?;
        let (calls, last_function) = (Lock::default(), Lock::new(ServerMethod::Build));
        Some(Self { ctx: ctx.clone(), server, initial_state: description, calls, last_function })
    }

    /// Returns a failure if `is_ok` is false. `subject` selects the rule that the failure quotes,
    /// and `message` describes the expected and the actual value.
    #[track_caller]
    pub(super) fn check(
        &self,
        is_ok: bool,
        subject: CheckedPart,
        message: impl FnOnce() -> String,
    ) -> Result<(), Failure> {
        if is_ok {
            return Ok(());
        }
        let function = *self.last_function.lock();
        // Put the rule first, because a short report truncates the details.
        let mut context = vec![format!("rule   {}", rule_text(function, subject))];
        context.extend(context_lines(&self.initial_state, &self.calls.lock()));
        self.ctx.set_context(context);
        let failure = Failure::check(format!("after `{}`, {}", function.name(), message()));
        Err(failure.distinguished_by((function as u8, subject as u8)))
    }

    /// Records a call that is about to be made, so that the call is reported even if the server
    /// panics.
    fn record_call(&self, function: ServerMethod, call: String) {
        *self.last_function.lock() = function;
        let mut calls = self.calls.lock();
        match calls.last_mut() {
            Some((last, times)) if *last == call => *times += 1,
            _ => calls.push((call, 1)),
        }
        self.ctx.set_context(context_lines(&self.initial_state, &calls));
    }
}

/// Formats the initial state and the recorded calls as the detail lines of a failure.
fn context_lines(initial_state: &str, calls: &[(String, u32)]) -> Vec<String> {
    let format_call = |(call, times): &(String, u32)| match times {
        1 => format!("call   {call}"),
        times => format!("call   {call} ({times} times)"),
    };
    std::iter::once(format!("given  {initial_state}"))
        .chain(calls.iter().map(format_call))
        .collect()
}

impl RaftInternals for RecordedServer {
    fn build(_: State) -> Self {
        unreachable!(
            "a `RecordedServer` must be created with `RecordedServer::build`, which takes the \
             test's context"
        )
    }

    fn state(&self) -> State {
        self.server.state()
    }

    fn election_timer(&self) -> Duration {
        self.server.election_timer()
    }

    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply {
        self.record_call(ServerMethod::RequestVote, args.describe());
        self.server.request_vote(args)
    }

    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        self.record_call(ServerMethod::AppendEntries, args.describe());
        self.server.append_entries(args)
    }

    fn start_election(&self) -> RequestVoteArgs {
        self.record_call(ServerMethod::StartElection, "start an election".to_owned());
        self.server.start_election()
    }

    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply) {
        self.record_call(
            ServerMethod::HandleVoteReply,
            format!(
                "server {from} replies with {} to this request: {}",
                reply.describe(),
                args.describe()
            ),
        );
        self.server.handle_vote_reply(from, args, reply);
    }

    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        self.record_call(
            ServerMethod::HandleAppendReply,
            format!(
                "server {from} replies with {} to this request: {}",
                reply.describe(),
                args.describe()
            ),
        );
        self.server.handle_append_reply(from, args, reply);
    }

    fn update_commit_index(&self) {
        self.record_call(ServerMethod::UpdateCommitIndex, "update the commit index".to_owned());
        self.server.update_commit_index();
    }
}

#[cfg(test)]
mod tests {
    use super::super::{expect, fixtures};
    use super::*;

    #[test]
    fn failure_for_a_wrong_next_index_shows_the_function_and_the_rule() {
        let failure = labkit::doctest::failure(|ctx| {
            let state = State { log: fixtures::log(&[2, 2, 2]), ..fixtures::follower() };
            let server = RecordedServer {
                ctx: ctx.clone(),
                initial_state: state.describe(),
                server: Box::new(raft::Server::build(state)),
                calls: Lock::default(),
                last_function: Lock::new(ServerMethod::Build),
            };
            let correct_reply =
                server.append_entries(fixtures::append_args(fixtures::TERM, (1, 2), &[], 0));
            expect::append_reply(
                &server,
                &fixtures::append_reply(fixtures::TERM, true, 4),
                &correct_reply,
            )
        });
        let message = "after `append_entries`, expected the `next_index` in the successful reply \
                       to be 2, but it was 4";
        assert_eq!(failure.message, message);
        assert!(
            failure.details[0]
                .contains("`prev_log_index` + the number of entries in the request + 1")
        );
    }

    #[test]
    fn failure_details_align_the_initial_state_and_calls_in_columns() {
        let calls = [("start an election".to_owned(), 20), ("x".to_owned(), 1)];
        let expected = ["given  a follower", "call   start an election (20 times)", "call   x"];
        assert_eq!(context_lines("a follower", &calls), expected);
    }
}
