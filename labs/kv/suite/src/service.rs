//! Servers and clients of a submission, and the history of their calls.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use kv_api::object::{Answer, Call, Init, ReportingKv};
use labkit::bookkeeping::Lock;
use labkit::cluster::{Objects, ServerId};
use labkit::history::Recorder;
use labkit::{Cluster, Context, Failure, FailureKind, Limit, Result};
use labrt::sync::Slot;
use labrt::thread::{self, Builder};
use labrt::time::{Duration, Instant};
use linearizability::{Model, kv};
use raft_suite::RaftCheckers;
use rand::RngExt;

pub(crate) const PROGRESS: Limit =
    Limit::new("progress-s", 15.0, "seconds for a call, while a majority can be reached");

/// The keys of most tests.
pub(crate) const KEYS: [&str; 3] = ["x", "y", "z"];

/// A cluster with its clients.
pub(crate) struct Service {
    pub(crate) cluster: Cluster<Objects<ReportingKv>>,
    raft: RaftCheckers,
    history: Arc<Recorder<kv::Kv>>,
    /// The number of values that were made up.
    values: AtomicU64,
}

/// The calls that one client is making.
pub(crate) struct Work {
    client: ServerId,
    /// The number of its calls so far, and the latest.
    current: Arc<Lock<(usize, Option<kv::Call>)>>,
    done: Slot<()>,
}

impl Work {
    pub(crate) fn is_done(&self) -> bool {
        self.done.is_set()
    }
}

/// The size of a service.
#[derive(Clone, Copy)]
pub(crate) struct Setup {
    pub(crate) servers: usize,
    pub(crate) clients: usize,
    pub(crate) snapshot_every: Option<u64>,
}

/// Runs `test` on a fresh service, reads all keys, and checks the history.
pub(crate) fn on_service(
    ctx: &Context,
    setup: Setup,
    test: impl FnOnce(&Service) -> Result,
) -> Result {
    on_service_with(ctx, setup, vec![setup.snapshot_every; setup.servers], test)
}

/// Like [`on_service`], but each server takes snapshots as its entry of `intervals` says.
pub(crate) fn on_service_with(
    ctx: &Context,
    setup: Setup,
    intervals: Vec<Option<u64>>,
    test: impl FnOnce(&Service) -> Result,
) -> Result {
    let Setup { servers, clients, .. } = setup;
    // Each life of a client's node is a new client.
    let next_client = AtomicU64::new(servers as u64);
    let init = move |node| {
        if node < servers {
            Init::ReportingServer(node, intervals[node])
        } else {
            Init::Client(next_client.fetch_add(1, Ordering::Relaxed))
        }
    };
    let raft = RaftCheckers::new(ctx, servers);
    let objects = || raft.watch(Objects::new(init, |_, _| Ok(())), |update| Some(update));
    let cluster = Cluster::with_clients(ctx, servers, clients, objects)?;
    let service = Service { cluster, raft, history: Arc::default(), values: AtomicU64::new(0) };
    test(&service)?;
    ctx.rounds_over();
    ctx.at("End: read all keys, and check the history");
    service.read_all(servers)?;
    service.check()?;
    service.cluster.stop();
    Ok(())
}

impl Service {
    /// A value that no other call writes.
    pub(crate) fn fresh(&self) -> String {
        format!("{};", self.values.fetch_add(1, Ordering::Relaxed) + 1)
    }

    /// An append of a fresh value.
    pub(crate) fn append(&self, key: &str) -> Call {
        Call::Append(key.into(), self.fresh())
    }

    /// Lets every client begin `count` random calls. Puts are rare, since they hide mistakes.
    pub(crate) fn begin_all(&self, count: usize) -> Vec<Work> {
        let mut rng = labrt::rand::rng();
        let mut call = || {
            let key = KEYS[rng.random_range(0..KEYS.len())];
            match rng.random_range(0..20) {
                0 => Call::Put(key.into(), self.fresh()),
                1..=8 => Call::Get(key.into()),
                _ => self.append(key),
            }
        };
        let begin = |client| self.begin(client, (0..count).map(|_| call()).collect());
        self.cluster.clients().map(begin).collect()
    }

    /// Lets `client` begin to make `calls`, one after the other.
    pub(crate) fn begin(&self, client: ServerId, calls: Vec<Call>) -> Work {
        let (instance, _) = self.cluster.instance(client).expect("clients do not crash");
        let (history, current, done) = (Arc::clone(&self.history), Arc::default(), Slot::new());
        let work = Work { client, current: Arc::clone(&current), done: done.clone() };
        Builder::new().name(format!("caller of client {client}")).spawn(move || {
            for (number, call) in (1..).zip(calls) {
                let modelled = match &call {
                    Call::Get(key) => kv::Call::get(key),
                    Call::Put(key, value) => kv::Call::put(key, value),
                    Call::Append(key, value) => kv::Call::append(key, value),
                    Call::Leads | Call::Kill => unreachable!("no call of a client"),
                };
                *current.lock() = (number, Some(modelled.clone()));
                history.record(client, modelled, || match instance.call(&call) {
                    Answer::Value(value) => Some(value.into()),
                    other @ Answer::Leads(..) => instance.unexpected(&other),
                });
            }
            done.set(());
        });
        work
    }

    /// Waits until the calls have returned. Their clients must be able to reach a majority.
    pub(crate) fn finish(&self, all: impl IntoIterator<Item = Work>) -> Result {
        for Work { client, current, done } in all {
            let mut before = current.lock().0;
            while done.wait_timeout(PROGRESS.time()).is_none() {
                let (number, call) = current.lock().clone();
                if std::mem::replace(&mut before, number) == number {
                    let call = call
                        .map(|call| kv::Kv::describe_operation(&call, None))
                        .unwrap_or_default();
                    return Err(self.stuck(format!(
                        "client {client}'s {call} has not returned for {} s, although it can reach \
                         a majority of the servers",
                        PROGRESS.value()
                    )));
                }
            }
        }
        Ok(())
    }

    /// The failure of a service that makes no progress; a wrong answer before that says more.
    fn stuck(&self, message: String) -> Failure {
        let message = match self.raft.stuck_after_snapshot() {
            Some(cause) => format!("{cause}; {message}"),
            None => message,
        };
        let stuck =
            || Failure { kind: FailureKind::Liveness, ..self.cluster.ctx().overdue(message) };
        self.check().err().filter(|it| it.kind == FailureKind::Safety).unwrap_or_else(stuck)
    }

    /// Lets `client` make `calls`, and waits for them.
    pub(crate) fn run(&self, client: ServerId, calls: Vec<Call>) -> Result {
        self.finish([self.begin(client, calls)])
    }

    /// Lets `client` read all [`KEYS`].
    pub(crate) fn read_all(&self, client: ServerId) -> Result {
        self.run(client, KEYS.map(|key| Call::Get(key.into())).into())
    }

    /// Checks the history so far.
    pub(crate) fn check(&self) -> Result {
        self.history.check(self.cluster.ctx())
    }

    /// The same, with what the test knows about the cause of a violation.
    pub(crate) fn check_with(&self, cause: &str) -> Result {
        self.check().map_err(|failure| match failure.kind {
            FailureKind::Safety => {
                Failure { message: format!("{cause}: {}", failure.message), ..failure }
            }
            _ => failure,
        })
    }

    /// The server that leads the latest term, of those that run and are not paused.
    pub(crate) fn current_leader(&self) -> Option<ServerId> {
        let claim = |server| {
            let (instance, _) = self.cluster.instance(server)?;
            match instance.call(&Call::Leads) {
                Answer::Leads(term, leads) => leads.then_some((term, server)),
                other @ Answer::Value(_) => instance.unexpected(&other),
            }
        };
        self.cluster.responsive().into_iter().filter_map(claim).max().map(|(_, leader)| leader)
    }

    /// Waits until there is a [current leader](Self::current_leader).
    pub(crate) fn leader(&self) -> Result<ServerId> {
        let began = Instant::now();
        while began.elapsed() < PROGRESS.time() {
            if let Some(leader) = self.current_leader() {
                return Ok(leader);
            }
            thread::sleep(Duration::from_millis(200));
        }
        Err(self.stuck(format!("no server leads after {} s", PROGRESS.value())))
    }

    /// Plays `round` so many times, with its number from 1.
    pub(crate) fn rounds(&self, count: u32, mut round: impl FnMut(u32) -> Result) -> Result {
        (1..=count).try_for_each(|number| {
            self.cluster.ctx().round(number, count);
            round(number)
        })
    }

    /// Crashes all servers, and restarts them.
    pub(crate) fn restart_all(&self) -> Result {
        self.cluster.servers().for_each(|server| self.cluster.crash(server));
        self.cluster.servers().try_for_each(|server| self.cluster.restart(server))
    }
}

/// Sleeps for a random time of up to so many milliseconds, and at least a tenth of that.
pub(crate) fn pause(most_ms: u64) {
    let most = Duration::from_millis(most_ms);
    thread::sleep(labrt::rand::rng().random_range(most / 10..=most));
}
