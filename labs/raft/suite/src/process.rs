//! Requests of tests to the process that hosts a server. Where it cannot answer, nothing is
//! observed.

use std::sync::Arc;

use labkit::threads::join;
use labkit::{PropertyCheck, Result};
use labrt::group::Group;
use labrt::thread;
use labrt::time::Duration;
use labrt::waits::Thread;
use raft_api::{Process, ServerId};

use super::Cluster;

/// Observed where state machines take their time; its name in reports.
const NOBODY_WAITS: &str = "nobody waits for the state machine";

/// The threads that one life of a server has started, and those that they have started.
#[derive(Clone)]
pub enum Threads {
    /// In this process.
    Here(Group),
    /// In that of the server, which lives at least as long as this.
    There(Arc<dyn Process>),
}

impl Threads {
    /// The threads that still live, each with what it is doing; none where the servers do not
    /// report them.
    pub fn living(&self) -> Option<Vec<Thread>> {
        match self {
            Self::Here(group) => Some(group.threads()),
            Self::There(process) => process.threads(),
        }
    }
}

impl Cluster {
    /// Like `start`, with a look at the threads that the instance will have started.
    pub fn start_watched(&self, server: ServerId) -> Result<Threads> {
        let group = Group::new();
        let make = |config| {
            let cluster = self.clone();
            let made = thread::Builder::new().name("make").group(&group);
            join(made.spawn(move || cluster.make(config)))
        };
        self.start_with(server, |birth| self.begin(birth, make))?;
        let process = self.process(server);
        Ok(process.map_or(Threads::Here(group), Threads::There))
    }

    /// From now on the state machine of each responsive server takes `pace` for a command before it
    /// reads the next. Where one will not, it is not observed that nobody waits for it.
    pub fn slow_down(&self, pace: Duration) {
        let processes: Vec<_> =
            self.responsive().into_iter().map(|server| self.process(server)).collect();
        if processes.iter().any(Option::is_none) {
            self.applied().slow_down(pace);
        }
        let declined = processes.iter().flatten().any(|process| !process.slow_down(pace));
        let why = "the servers' state machines cannot be slowed down";
        let not_observed = declined.then(|| why.to_owned());
        self.ctx().record_check(PropertyCheck::new(NOBODY_WAITS, 1, not_observed));
    }

    /// The threads of each server; none unless all run, in processes of their own.
    pub fn threads(&self) -> Option<Vec<Threads>> {
        self.servers().map(|server| self.process(server).map(Threads::There)).collect()
    }

    fn process(&self, server: ServerId) -> Option<Arc<dyn Process>> {
        self.instance(server)?.0.process
    }
}
