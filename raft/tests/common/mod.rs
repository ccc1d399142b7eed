//! A small cluster of reference Raft servers. It is used to test threads, timing and network
//! traffic, which the white-box tests cannot observe.

#![allow(dead_code, reason = "each of its users takes a part")]

use std::sync::Arc;

use labrpc::{Mesh, Network};
use labrt::channel::{Receiver, unbounded};
use labrt::sync::Mutex;
use labrt::thread;
use labrt::time::{Duration, Instant};
use labrt::world::{self, End};
use raft::{ApplyMsg, Command, Config, LogIndex, Persister, Raft, Server, ServerId, Term};

pub(crate) const MS: Duration = Duration::from_millis(1);

/// Runs `body` on the simulated clock once for each seed in `0..seeds`, and then once on the real
/// clock.
pub(crate) fn on_both_clocks(seeds: u64, body: fn()) {
    in_simulation(seeds, body);
    run(world::Config::real(1), body);
}

/// Runs `body` on the simulated clock once for each seed in `0..seeds`.
pub(crate) fn in_simulation(seeds: u64, body: fn()) {
    for seed in 0..seeds {
        run(world::Config::sim(seed), body);
    }
}

fn run(config: world::Config, body: fn()) {
    let label = format!("{:?} world, seed {}", config.clock, config.seed);
    let outcome = world::run(config, body);
    assert!(matches!(outcome.end, End::Returned(())), "{label}: {:?}", outcome.end);
}

/// The commands that a server has applied since its last start, in order.
type AppliedCommands = Arc<Mutex<Vec<Command>>>;

#[derive(Default)]
struct Member {
    server: Option<Arc<Server>>,
    persister: Persister,
    applied: AppliedCommands,
}

/// A Raft cluster whose servers can be crashed, restarted and disconnected.
pub(crate) struct Cluster {
    pub(crate) network: Network,
    pub(crate) mesh: Mesh,
    members: Vec<Member>,
}

impl Cluster {
    /// Creates a cluster of `size` servers, and starts and connects all of them.
    pub(crate) fn new(size: usize) -> Self {
        let network = Network::new();
        let members = (0..size).map(|_| Member::default()).collect();
        let mut cluster = Self { mesh: network.mesh(size), network, members };
        for id in 0..size {
            cluster.start(id);
        }
        cluster
    }

    pub(crate) fn size(&self) -> usize {
        self.members.len()
    }

    pub(crate) fn ids(&self) -> std::ops::Range<ServerId> {
        0..self.size()
    }

    /// Starts server `id` from its persisted state, and connects the server.
    pub(crate) fn start(&mut self, id: ServerId) {
        let peers = self.mesh.ends(id);
        let (apply, messages) = unbounded();
        let persister = self.members[id].persister.clone();
        let server = thread::with_server(self.mesh.name(id), || {
            Server::make(Config { peers, me: id, persister, apply })
        });
        self.mesh.start(id, Arc::clone(&server).services());
        let member = &mut self.members[id];
        member.server = Some(server);
        member.applied = AppliedCommands::default();
        let applied = Arc::clone(&member.applied);
        thread::spawn(move || collect_applied(&messages, &applied));
    }

    /// Crashes server `id`. Any state that the crashed server saves afterwards is lost.
    pub(crate) fn crash(&mut self, id: ServerId) {
        self.mesh.crash(id);
        let member = &mut self.members[id];
        member.persister = member.persister.copy();
        member.server.take().expect("a running server").kill();
    }

    pub(crate) fn server(&self, id: ServerId) -> &Arc<Server> {
        self.members[id].server.as_ref().expect("a running server")
    }

    /// Returns the ID and term of the connected leader with the highest term, or `None` if no
    /// connected server is a leader.
    pub(crate) fn current_leader(&self) -> Option<(ServerId, Term)> {
        let connected = self.ids().filter(|id| self.mesh.is_connected(*id));
        let states = connected.map(|id| (id, self.server(id).state()));
        let mut leaders: Vec<_> = states.filter(|(_, s)| s.1).map(|(id, s)| (s.0, id)).collect();
        leaders.sort_unstable();
        let mut terms: Vec<_> = leaders.iter().map(|(term, _)| *term).collect();
        terms.dedup();
        assert_eq!(terms.len(), leaders.len(), "one leader a term: {leaders:?}");
        leaders.pop().map(|(term, id)| (id, term))
    }

    /// Waits until a connected server is the leader, and returns its ID.
    pub(crate) fn wait_for_leader(&self) -> ServerId {
        eventually("a leader", || self.current_leader()).0
    }

    /// Returns the commands that server `id` has applied since its last start.
    pub(crate) fn applied_commands(&self, id: ServerId) -> Vec<Command> {
        self.members[id].applied.lock().clone()
    }

    /// Returns the number of servers that have applied `command` at `index`.
    pub(crate) fn count_applied(&self, index: LogIndex, command: &Command) -> usize {
        let offset = index as usize - 1;
        self.ids()
            .filter(|id| self.members[*id].applied.lock().get(offset) == Some(command))
            .count()
    }

    /// Submits `command` to the current leader, with retries, until at least `servers` servers have
    /// applied it. Returns the index of the command.
    pub(crate) fn agree(&self, command: impl Into<Command>, servers: usize) -> LogIndex {
        let command = command.into();
        eventually("an agreement", || {
            let (leader, _) = self.current_leader()?;
            let started = self.server(leader).start(command.clone())?;
            let agreed = || (self.count_applied(started.index, &command) >= servers).then_some(());
            poll_with_timeout(MS * 2000, agreed).map(|()| started.index)
        })
    }
}

/// Appends the commands from a server's apply channel to `applied`, until the channel closes.
/// Panics unless the indices start at 1 and have no gaps.
fn collect_applied(messages: &Receiver<ApplyMsg>, applied: &AppliedCommands) {
    for message in messages {
        let mut applied = applied.lock();
        applied.push(message.command);
        assert_eq!(message.index as usize, applied.len(), "entries are applied in order");
    }
}

/// Calls `poll` every 10 ms until it returns a value. Returns `None` if `timeout` expires first.
pub(crate) fn poll_with_timeout<T>(
    timeout: Duration,
    mut poll: impl FnMut() -> Option<T>,
) -> Option<T> {
    let start = Instant::now();
    loop {
        if let Some(value) = poll() {
            return Some(value);
        }
        if start.elapsed() > timeout {
            return None;
        }
        thread::sleep(MS * 10);
    }
}

/// Calls `poll` repeatedly until it returns a value. Panics after 20 s, with `description` in the
/// message.
pub(crate) fn eventually<T>(description: &str, poll: impl FnMut() -> Option<T>) -> T {
    poll_with_timeout(MS * 20_000, poll).unwrap_or_else(|| panic!("no {description} within 20 s"))
}
