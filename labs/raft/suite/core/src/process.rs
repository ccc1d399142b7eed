//! Lets tests query and control the process that hosts a server. If the process does not support a
//! request, the related property is reported as not observed.

use std::sync::Arc;

use labkit::threads::join;
use labkit::{PropertyCheck, Result};
use labrt::group::Group;
use labrt::thread;
use labrt::time::Duration;
use labrt::waits::Thread;
use raft_api::{Config, Process, RaftInstance, ServerId};

use super::Cluster;

/// The name that reports use for the property that is checked with slow state machines.
const SLOW_APPLY_PROPERTY: &str = "nobody waits for the state machine";

/// A handle to the threads that one incarnation of a server has spawned, directly or indirectly.
#[derive(Clone)]
pub enum Threads {
    /// The threads run in the same process as the test.
    Here(Group),
    /// The threads run in a separate server process. That process lives at least as long as this
    /// handle.
    There(Arc<dyn Process>),
}

impl Threads {
    /// Returns the threads that are still alive, each with its current activity. Returns `None` if
    /// the server does not report its threads.
    pub fn living(&self) -> Option<Vec<Thread>> {
        match self {
            Self::Here(group) => Some(group.threads()),
            Self::There(process) => process.threads(),
        }
    }
}

impl Cluster {
    /// Starts `server` like `start`, and returns a handle to the threads that the new instance
    /// spawns.
    pub fn start_watched(&self, server: ServerId) -> Result<Threads> {
        let group = Group::new();
        let make = |config| {
            let cluster = self.clone();
            let builder = thread::Builder::new().name("make").group(&group);
            join(builder.spawn(move || cluster.make_instance(config)))
        };
        self.start_with(server, |start| self.start_incarnation(start, make))?;
        let process = self.process(server);
        Ok(process.map_or(Threads::Here(group), Threads::There))
    }

    /// Makes the state machine of each running, unpaused server wait for `delay` after each
    /// command, before it reads the next command.
    ///
    /// If a server process does not support this delay, the property "nobody waits for the state
    /// machine" is reported as not observed.
    pub fn slow_down(&self, delay: Duration) {
        let processes: Vec<_> =
            self.responsive().into_iter().map(|server| self.process(server)).collect();
        if processes.iter().any(Option::is_none) {
            self.applied().slow_down(delay);
        }
        let is_unsupported = processes.iter().flatten().any(|process| !process.slow_down(delay));
        let reason = "the servers' state machines cannot be slowed down";
        let not_observed = is_unsupported.then(|| reason.to_owned());
        self.ctx().record_check(PropertyCheck::new(SLOW_APPLY_PROPERTY, 1, not_observed));
    }

    /// Creates a Raft instance, and tracks its threads if the cluster does that.
    pub(super) fn make_tracked(&self, config: Config) -> Option<RaftInstance> {
        let Some(groups) = &self.lab().thread_groups else { return self.make_instance(config) };
        let group = Group::new();
        groups.lock()[config.me] = group.clone();
        group.add_spawned_by(|| self.make_instance(config))
    }

    /// Returns a handle to the threads of each server. Returns `None` if a server runs in this
    /// process, and its threads are not tracked.
    pub fn threads(&self) -> Option<Vec<Threads>> {
        let groups = self.lab().thread_groups.as_ref();
        let here =
            |server: ServerId| groups.map(|groups| Threads::Here(groups.lock()[server].clone()));
        let threads = |server| self.process(server).map(Threads::There).or_else(|| here(server));
        self.servers().map(threads).collect()
    }

    fn process(&self, server: ServerId) -> Option<Arc<dyn Process>> {
        self.instance(server)?.0.process
    }
}
