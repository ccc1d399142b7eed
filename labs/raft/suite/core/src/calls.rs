//! Calls the Raft methods of the submission and reports each call to the observers.

use labkit::cluster::Incarnation;
use labrt::{stall, thread, trace, world};
use protocol::trace::{Accepted, TraceEvent};
use raft_api::{Command, ServerId, Started, Term};
use raft_checkers::CourseRule;

use super::Cluster;
use super::demands::{STATE_METHOD, Severity};
use crate::hashes;
use crate::limits::MAX_CALL_TIME;

impl Cluster {
    /// Submits `command` to `server` by calling its `start` method. Returns `None` if the server
    /// refuses the command, is not running or is paused.
    pub fn submit(&self, server: ServerId, command: &Command) -> Option<Started> {
        let (instance, incarnation) = self.instance(server).filter(|_| !self.is_paused(server))?;
        let term_before = self.lab().observers.term_before_call(incarnation);
        // Record the result inside the closure, so that the observers treat the call as pending
        // until they know its result.
        self.call_as_server(server, "start", || {
            self.lab().observers.safety.track_submission(server, command, || {
                let started = instance.raft.start(command.clone())?;
                self.record_accepted(incarnation, term_before, command, started);
                Some(started)
            })
        })
    }

    fn record_accepted(
        &self,
        incarnation: Incarnation,
        term_before: Term,
        command: &Command,
        started: Started,
    ) {
        let (server, Started { index, term }) = (incarnation.server, started);
        trace::emit(
            TraceEvent::Accept,
            server as u32,
            hashes::entry_hash(index, command),
            format_args!("{}", Accepted { index, term, command }),
        );
        if index == 0 {
            let message = format!(
                "server {server} accepted command {command} at index 0, but log indices must start \
                 at 1"
            );
            self.ctx().fail(CourseRule::Numbering.broken(self.ctx().failure(message)));
        }
        self.lab().observers.on_accepted(incarnation, term_before, command, started);
    }

    /// Returns the current term of `server` and whether it claims to be the leader. Returns `None`
    /// if the server is not running or is paused.
    pub fn state(&self, server: ServerId) -> Option<(Term, bool)> {
        let (instance, incarnation) = self.instance(server).filter(|_| !self.is_paused(server))?;
        let name = self.name(server);
        let term_before = self.lab().observers.term_before_call(incarnation);
        self.lab().observers.on_call_start(server, STATE_METHOD);
        let (term, is_leader) =
            thread::with_server(name, || stall::exempt(|| instance.raft.state()));
        self.lab().observers.on_call_return();
        self.lab().observers.on_state(incarnation, term_before, term, is_leader);
        Some((term, is_leader))
    }

    /// Runs `f`, which calls a method of the submission that must return immediately. A slow call
    /// causes a warning or a failure, depending on the course.
    ///
    /// Threads that the call spawns are labelled with the name of `server`.
    pub(super) fn call_as_server<T>(
        &self,
        server: ServerId,
        method_name: &'static str,
        f: impl FnOnce() -> T,
    ) -> T {
        let name = self.name(server);
        let start_time = world::elapsed();
        let could_stall = stall::is_possible();
        self.lab().observers.on_call_start(server, method_name);
        let result = thread::with_server(name, f);
        let is_reported = self.lab().observers.on_call_return();
        let is_slow = world::elapsed().saturating_sub(start_time) > MAX_CALL_TIME.time();
        if is_slow && !is_reported && !could_stall {
            let message = format!(
                "server {server}: the call to `{method_name}` took longer than {} s. This method \
                 must return immediately, so move slow work to a background thread",
                MAX_CALL_TIME.value()
            );
            match self.lab().slow_call_severity {
                Severity::Warning => self.ctx().warn(message),
                Severity::Failure => self.fail(message),
            }
        }
        result
    }

    #[track_caller]
    fn fail(&self, message: String) -> ! {
        self.ctx().fail(self.ctx().failure(message))
    }
}
