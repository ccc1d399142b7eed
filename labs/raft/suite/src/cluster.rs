//! A cluster of Rafts: the kit's cluster, with those who watch it.

use std::ops::Deref;
use std::sync::Arc;

use labapi::Env;
use labkit::cluster::{ClusterEvent, Incarnation, Servers, StartContext};
use labkit::{Context, Result};
use labrpc::{ClientEnd, Server};
use labrt::channel;
use labrt::thread::JoinHandle;
use labrt::time::Duration;
use raft_api::compacting::Compaction;
use raft_api::{Compacted, Config, RaftInstance, ServerId, needs_description};
use scenario::Trigger;

use super::demands::{Demands, Severity, Watcher};
use super::observe::Observers;
use super::proxy;
use super::safety::{Inspector, Safety};
use super::situations::Situations;
use super::traffic::{Incoming, Outgoing, REQUESTS};
use super::watch::Applied;
use crate::limits::{HEARTBEATS, NEW_LEADER};

/// The settings that a cluster starts with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Setup {
    /// Number of servers.
    pub servers: usize,
    /// Whether the network loses and delays messages.
    pub unreliable: bool,
    /// Whether a call to an unreachable server may take up to 7 s to fail, instead of 0.1 s.
    pub long_delays: bool,
    /// The course's demands beyond correctness.
    pub demands: Demands,
    /// Whether somebody looks for new situations.
    pub situations: bool,
    /// When state machines take snapshots; none for never.
    pub compaction: Option<Compaction>,
}

impl Setup {
    /// A cluster of COMP385: reliable, and calls to unreachable servers hang long.
    pub const fn comp385(servers: usize) -> Self {
        Self {
            servers,
            unreliable: false,
            long_delays: true,
            demands: Demands::COMP385,
            situations: false,
            compaction: None,
        }
    }

    /// A cluster of CS350: reliable, and calls to unreachable servers hang long. Its tester
    /// switches them on, while its network begins without them.
    pub const fn cs350(servers: usize) -> Self {
        Self { demands: Demands::CS350, ..Self::comp385(servers) }
    }

    /// Makes the network unreliable.
    #[must_use]
    pub const fn unreliable(self) -> Self {
        Self { unreliable: true, ..self }
    }
}

/// A cluster of Raft servers on the test's network. Clones drive the same cluster.
#[derive(Clone, Debug)]
pub struct Cluster(labkit::Cluster<Rafts>);

impl Deref for Cluster {
    type Target = labkit::Cluster<Rafts>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

/// Makes and watches the servers of a [`Cluster`].
pub struct Rafts {
    applied: Arc<Applied>,
    pub(super) observers: Arc<Observers>,
    /// The consequence of a call that must return at once and does not.
    pub(super) at_once: Severity,
    /// When each server's state machine takes snapshots.
    compactions: Vec<Option<Compaction>>,
}

impl Servers for Rafts {
    type Instance = RaftInstance;

    fn start(
        cluster: &labkit::Cluster<Self>,
        start: StartContext,
    ) -> Result<(RaftInstance, Server)> {
        let cluster = Cluster(cluster.clone());
        match cluster.lab().compactions[start.life.server] {
            None => cluster.begin(start, |config| cluster.make(config)),
            Some(compaction) => cluster.begin_compacting(start, compaction),
        }
    }

    fn stop(cluster: &labkit::Cluster<Self>, life: Incarnation, instance: RaftInstance) {
        cluster.lab().applied.retire(life.server);
        Cluster(cluster.clone()).on_behalf(life.server, "kill", || instance.raft.kill());
    }

    fn tap(&self, from: Incarnation, to: ServerId, end: ClientEnd) -> ClientEnd {
        let end = end.with_requests(REQUESTS);
        if !self.observers.tapped() {
            return end;
        }
        let tap = Outgoing::new(Arc::clone(&self.observers), from, to);
        end.tapped(Arc::new(tap)).describing(needs_description)
    }

    fn separate_saves(instance: &RaftInstance, count: u32) {
        instance.raft.separate_saves(count);
    }

    fn on_event(&self, event: ClusterEvent) {
        match event {
            ClusterEvent::Connected(server, is) => self.observers.connects(server, is),
            ClusterEvent::Reliable(is) => self.observers.reliable(is),
            ClusterEvent::Reordering(is) => self.observers.reordering(is),
            ClusterEvent::Saved(..) => {}
            ClusterEvent::CutOff(life) => self.observers.crashes(life),
            ClusterEvent::CrashedAfterSave(life) => self.applied.retire(life.server),
            ClusterEvent::Ending(life) => self.observers.safety.await_inspections(life.server),
        }
    }
}

impl Cluster {
    /// Starts and connects `setup.servers` servers.
    pub fn new(ctx: &Context, setup: Setup) -> Result<Self> {
        Self::with_compactions(ctx, setup, vec![setup.compaction; setup.servers])
    }

    /// Like [`new`](Self::new), but each server takes snapshots as its entry of `compactions` says.
    pub(super) fn with_compactions(
        ctx: &Context,
        setup: Setup,
        compactions: Vec<Option<Compaction>>,
    ) -> Result<Self> {
        ctx.set_commits(0);
        ctx.network().reliable(!setup.unreliable);
        ctx.network().long_delays(setup.long_delays);
        let observers = observers(ctx, setup);
        let rafts = || Rafts {
            applied: Arc::new(Applied::new(ctx, setup.servers, Arc::clone(&observers))),
            observers,
            at_once: setup.demands.at_once,
            compactions,
        };
        labkit::Cluster::new(ctx, setup.servers, rafts).map(Self)
    }

    /// The situations that servers got into, by numbers that mean nothing else; none unless the
    /// setup wants them.
    pub fn situations(&self) -> Vec<u32> {
        self.lab().observers.situations()
    }

    /// Waits for the next server that does this, for at most `timeout`; none where nobody looks
    /// for situations.
    pub fn next(&self, trigger: Trigger, timeout: Duration) -> Option<ServerId> {
        self.lab().observers.next(trigger)?.wait_timeout(timeout)
    }

    pub(super) fn make(&self, config: Config) -> Option<RaftInstance> {
        self.on_behalf(config.me, "make", || proxy::make(self.ctx().submission(), config))
    }

    /// Begins a life with the instance that `make` makes.
    pub(super) fn begin(
        &self,
        StartContext { life, peers, storage }: StartContext,
        make: impl FnOnce(Config) -> Option<RaftInstance>,
    ) -> Result<(RaftInstance, Server)> {
        let (apply, messages) = channel::bounded(0);
        self.lab().applied.watch(life, messages);
        self.lab().observers.starts(life);
        self.lab().observers.restores(life, &storage);

        let config = Config { peers, me: life.server, persister: storage, apply };
        let instance =
            make(config).ok_or_else(|| self.ctx().failure("the submission has no Raft"))?;
        let inspector = instance.internals.clone().map(|internals| -> Inspector {
            let (last_included_index, last_included_term) = (0, 0);
            Box::new(move || {
                Some(Compacted {
                    last_included_index,
                    last_included_term,
                    state: internals.state(),
                })
            })
        });
        Ok(self.serve(life, instance, inspector))
    }

    /// Begins a life whose state machine takes snapshots.
    pub(super) fn begin_compacting(
        &self,
        StartContext { life, peers, storage }: StartContext,
        compaction: Compaction,
    ) -> Result<(RaftInstance, Server)> {
        let env = Env { peers, storage, events: self.lab().applied.listen(life) };
        self.lab().observers.starts(life);
        self.lab().observers.restores(life, &env.storage);
        let make =
            || proxy::make_compacting(self.ctx().submission(), (life.server, compaction), env);
        let (instance, inspector) = self
            .on_behalf(life.server, "make", make)
            .ok_or_else(|| self.ctx().failure("the submission's Raft takes no snapshots"))?;
        Ok(self.serve(life, instance, Some(inspector)))
    }

    /// Adds the server that answers the peers of `instance`, and is watched.
    fn serve(
        &self,
        life: Incarnation,
        instance: RaftInstance,
        inspector: Option<Inspector>,
    ) -> (RaftInstance, Server) {
        let services = Arc::clone(&instance.raft).services();
        let mut services = services.into_iter().fold(Server::new(), Server::service);
        if self.lab().observers.tapped() {
            let observers = Arc::clone(&self.lab().observers);
            if inspector.is_some() {
                observers.opens(life);
            }
            let tap = Arc::new(Incoming { observers, at: life, inspector });
            services = services.tapped(tap).describing(needs_description);
        }
        (instance, services)
    }

    /// See [`labkit::Cluster::client`].
    #[track_caller]
    pub fn client<T: Send + 'static>(
        &self,
        name: String,
        f: impl FnOnce(&Self) -> Result<T> + Send + 'static,
    ) -> JoinHandle<T> {
        self.0.client(name, |cluster| f(&Self(cluster.clone())))
    }

    /// See [`labkit::Cluster::background`].
    #[track_caller]
    pub fn background<T: Send + 'static>(
        &self,
        name: String,
        f: impl FnOnce(&Self) -> Result<T> + Send + 'static,
    ) -> JoinHandle<T> {
        self.0.background(name, |cluster| f(&Self(cluster.clone())))
    }

    /// The entries that the servers have applied.
    pub fn applied(&self) -> &Applied {
        &self.lab().applied
    }
}

/// Those who watch the whole run of a cluster, as far as the test wants them.
fn observers(ctx: &Context, setup: Setup) -> Arc<Observers> {
    let Setup { servers, unreliable, demands, situations, .. } = setup;
    let requests_per_s = HEARTBEATS.configured().map(|own| own as u32);
    let leader_within = NEW_LEADER.configured().map(Duration::from_secs_f64);
    let demands = Demands {
        requests_per_s: demands.requests_per_s.map(|usual| requests_per_s.unwrap_or(usual)),
        leader_within: demands.leader_within.map(|usual| leader_within.unwrap_or(usual)),
        ..demands
    };
    let tapped = ctx.checkers();
    let safety = Arc::new(Safety::new(ctx, servers, setup.compaction.is_some()));
    let demands = tapped.then(|| Watcher::new(ctx, &safety, demands, servers, !unreliable));
    let situations = (tapped && situations).then(|| Situations::new(servers));
    let observers = Arc::new(Observers::new(safety, tapped, demands, situations));
    let watching = Arc::clone(&observers);
    ctx.set_monitor(move || watching.watched());
    observers
}
