//! Calls into the submission.

use std::sync::Arc;

use contracts::raft::{Command, Raft, ServerId, Started, Term};
use labrt::{thread, trace, world};
use trace_events::{Accepted, TraceEvent};

use super::Cluster;
use super::demands::{AT_ONCE, STATE, Severity};
use super::observe::Life;
use crate::hashes;

impl Cluster {
    /// Asks the instance of `server` for agreement on `command`. None when it refuses or does not
    /// run.
    pub fn submit(&self, server: ServerId, command: &Command) -> Option<Started> {
        let (instance, life) = self.instance(server)?;
        let asked = self.0.observers.asks(life);
        // The call is under way until it is known what has come of it.
        self.on_behalf(server, "start", || {
            self.0.observers.safety.submitting(server, command, || {
                let started = instance.start(command.clone())?;
                self.accepted(life, asked, command, started);
                Some(started)
            })
        })
    }

    fn accepted(&self, life: Life, asked: Term, command: &Command, started: Started) {
        let (server, Started { index, term }) = (life.server, started);
        trace::emit(
            TraceEvent::Accept,
            server as u32,
            hashes::entry_hash(index, command),
            format_args!("{}", Accepted { index, term, command }),
        );
        if index == 0 {
            self.fail(format!(
                "server {server} accepted {command} at index 0; the first index is 1"
            ));
        }
        self.0.observers.accepted(life, asked, command, started);
    }

    /// The term of `server`, and whether it claims to lead it. None when it does not run.
    pub fn state(&self, server: ServerId) -> Option<(Term, bool)> {
        let (instance, life) = self.instance(server)?;
        let name = Arc::clone(&self.0.names[server]);
        let asked = self.0.observers.asks(life);
        self.0.observers.calls(server, STATE);
        let (term, leads) = thread::with_server(name, || instance.state());
        self.0.observers.returned();
        self.0.observers.state(life, asked, term, leads);
        Some((term, leads))
    }

    pub(super) fn instance(&self, server: ServerId) -> Option<(Arc<dyn Raft>, Life)> {
        let place = &self.0.places.lock()[server];
        let instance = place.instance.as_ref()?;
        Some((Arc::clone(&instance.raft), Life { server, number: place.life }))
    }

    /// Calls into the submission, which must return at once, for `server`: what it spawns carries
    /// the server's name.
    pub(super) fn on_behalf<T>(
        &self,
        server: ServerId,
        call: &'static str,
        f: impl FnOnce() -> T,
    ) -> T {
        let name = Arc::clone(&self.0.names[server]);
        let began = world::elapsed();
        self.0.observers.calls(server, call);
        let result = thread::with_server(name, f);
        let told = self.0.observers.returned();
        if !told && world::elapsed().saturating_sub(began) > AT_ONCE {
            let message = format!(
                "server {server}: {call} took longer than {} s; it must return at once",
                AT_ONCE.as_secs()
            );
            match self.0.at_once {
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
