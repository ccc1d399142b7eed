//! Calls into the submission.

use labkit::cluster::Incarnation;
use labrt::{thread, trace, world};
use protocol::trace::{Accepted, TraceEvent};
use raft_api::{Command, ServerId, Started, Term};
use raft_checkers::CourseRule;

use super::Cluster;
use super::demands::{STATE, Severity};
use crate::hashes;
use crate::limits::AT_ONCE;

impl Cluster {
    /// Asks the instance of `server` for agreement on `command`. None when it refuses, does not
    /// run or is paused.
    pub fn submit(&self, server: ServerId, command: &Command) -> Option<Started> {
        let (instance, life) = self.instance(server).filter(|_| !self.is_paused(server))?;
        let asked = self.lab().observers.asks(life);
        // The call is under way until it is known what has come of it.
        self.on_behalf(server, "start", || {
            self.lab().observers.safety.submitting(server, command, || {
                let started = instance.raft.start(command.clone())?;
                self.accepted(life, asked, command, started);
                Some(started)
            })
        })
    }

    fn accepted(&self, life: Incarnation, asked: Term, command: &Command, started: Started) {
        let (server, Started { index, term }) = (life.server, started);
        trace::emit(
            TraceEvent::Accept,
            server as u32,
            hashes::entry_hash(index, command),
            format_args!("{}", Accepted { index, term, command }),
        );
        if index == 0 {
            let message =
                format!("server {server} accepted {command} at index 0; the first index is 1");
            self.ctx().fail(CourseRule::Numbering.broken(self.ctx().failure(message)));
        }
        self.lab().observers.accepted(life, asked, command, started);
    }

    /// The term of `server`, and whether it claims to lead it. None when it does not run or is
    /// paused.
    pub fn state(&self, server: ServerId) -> Option<(Term, bool)> {
        let (instance, life) = self.instance(server).filter(|_| !self.is_paused(server))?;
        let name = self.name(server);
        let asked = self.lab().observers.asks(life);
        self.lab().observers.calls(server, STATE);
        let (term, leads) = thread::with_server(name, || instance.raft.state());
        self.lab().observers.returned();
        self.lab().observers.state(life, asked, term, leads);
        Some((term, leads))
    }

    /// Calls into the submission, which must return at once, for `server`: what it spawns carries
    /// the server's name.
    pub(super) fn on_behalf<T>(
        &self,
        server: ServerId,
        call: &'static str,
        f: impl FnOnce() -> T,
    ) -> T {
        let name = self.name(server);
        let began = world::elapsed();
        self.lab().observers.calls(server, call);
        let result = thread::with_server(name, f);
        let told = self.lab().observers.returned();
        if !told && world::elapsed().saturating_sub(began) > AT_ONCE.time() {
            let message = format!(
                "server {server}: {call} took longer than {} s; it must return at once",
                AT_ONCE.value()
            );
            match self.lab().at_once {
                Severity::Warning => self.ctx().warn(message),
                Severity::Failure => self.fail(message),
            }
        }
        result
    }

    fn fail(&self, message: String) -> ! {
        self.ctx().fail(self.ctx().failure(message))
    }
}
