//! Builds a cluster of Raft servers on top of `labkit::Cluster`, and attaches the observers that
//! check it.

use std::ops::Deref;
use std::sync::Arc;

use labapi::Env;
use labkit::bookkeeping::Lock;
use labkit::cluster::{ClusterEvent, Incarnation, Servers, StartContext};
use labkit::{Context, Result};
use labrpc::{ClientEnd, Server};
use labrt::channel;
use labrt::group::Group;
use labrt::stall;
use labrt::thread::JoinHandle;
use labrt::time::Duration;
use raft_api::compacting::Compaction;
use raft_api::{Compacted, Config, RaftInstance, ServerId, needs_description};
use scenario::Trigger;

use super::demands::{DemandChecker, Demands, Severity};
use super::observe::Observers;
use super::proxy;
use super::safety::{Inspector, Safety};
use super::situations::SituationTracker;
use super::traffic::{IncomingTap, OutgoingTap, RAFT_METHODS};
use super::watch::Applied;
use crate::limits::{HEARTBEATS, NEW_LEADER};

/// The initial settings of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Setup {
    /// Number of servers.
    pub servers: usize,
    /// Whether the network loses and delays messages.
    pub unreliable: bool,
    /// Whether a call to an unreachable server may take up to 7 s to fail, instead of up to 0.1 s.
    pub long_delays: bool,
    /// The requirements of the course other than correctness, such as a limit on the heartbeat
    /// rate.
    pub demands: Demands,
    /// Whether to track situations, which are sequences of three events at one server. An
    /// exploration uses them to measure coverage. `Cluster::next` also needs this tracking.
    /// Such a cluster also tracks [the threads of its servers](Cluster::threads).
    pub situations: bool,
    /// The rule for when state machines take snapshots, or `None` if they take no snapshots.
    pub compaction: Option<Compaction>,
}

impl Setup {
    /// Returns the settings for a COMP385 cluster. The network is reliable, and calls to
    /// unreachable servers can take a long time to fail.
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

    /// Returns the settings for a CS350 cluster. The network is reliable, and calls to unreachable
    /// servers can take a long time to fail.
    ///
    /// The original CS350 network has these long delays off by default, but the course's tester
    /// enables them.
    pub const fn cs350(servers: usize) -> Self {
        Self { demands: Demands::CS350, ..Self::comp385(servers) }
    }

    /// Returns these settings with a network that loses and delays messages.
    #[must_use]
    pub const fn unreliable(self) -> Self {
        Self { unreliable: true, ..self }
    }
}

/// A cluster of Raft servers on the network of a test. Clones of this value control the same
/// cluster.
#[derive(Clone, Debug)]
pub struct Cluster(labkit::Cluster<Rafts>);

impl Deref for Cluster {
    type Target = labkit::Cluster<Rafts>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

/// The Raft-specific part of a [`Cluster`], which creates the servers and monitors them.
pub struct Rafts {
    applied: Arc<Applied>,
    #[doc(hidden)]
    pub observers: Arc<Observers>,
    /// Whether a slow call to `make`, `start` or `kill` causes a warning or a failure.
    pub(super) slow_call_severity: Severity,
    /// For each server, the rule for when its state machine takes snapshots. `None` disables
    /// snapshots.
    compactions: Vec<Option<Compaction>>,
    /// The threads of each server's latest incarnation in this process. `None` if the threads are
    /// not tracked, which makes a run faster.
    pub(super) thread_groups: Option<Lock<Vec<Group>>>,
}

impl Servers for Rafts {
    type Instance = RaftInstance;

    fn start(
        cluster: &labkit::Cluster<Self>,
        start: StartContext,
    ) -> Result<(RaftInstance, Server)> {
        let cluster = Cluster(cluster.clone());
        match cluster.lab().compactions[start.life.server] {
            None => cluster.start_incarnation(start, |config| cluster.make_tracked(config)),
            Some(compaction) => cluster.start_compacting(start, compaction),
        }
    }

    fn stop(cluster: &labkit::Cluster<Self>, incarnation: Incarnation, instance: RaftInstance) {
        cluster.lab().applied.retire(incarnation.server);
        Cluster(cluster.clone())
            .call_as_server(incarnation.server, "kill", || stall::exempt(|| instance.raft.kill()));
    }

    fn tap(&self, from: Incarnation, to: ServerId, end: ClientEnd) -> ClientEnd {
        let end = end.with_requests(RAFT_METHODS);
        if !self.observers.needs_traffic() {
            return end;
        }
        let tap = OutgoingTap::new(Arc::clone(&self.observers), from, to);
        end.tapped(Arc::new(tap)).describing(needs_description)
    }

    fn separate_saves(instance: &RaftInstance, count: u32) {
        instance.raft.separate_saves(count);
    }

    fn on_event(&self, event: ClusterEvent) {
        match event {
            ClusterEvent::Connected(server, is_connected) => {
                self.observers.on_connection_change(server, is_connected);
            }
            ClusterEvent::Reliable(is_reliable) => {
                self.observers.on_reliability_change(is_reliable);
            }
            ClusterEvent::Reordering(is_reordering) => {
                self.observers.on_reordering_change(is_reordering);
            }
            ClusterEvent::Saved(..) => {}
            ClusterEvent::CutOff(incarnation) => self.observers.on_crash(incarnation),
            ClusterEvent::CrashedAfterSave(incarnation) => self.applied.retire(incarnation.server),
            ClusterEvent::Ending(incarnation) => {
                self.observers.safety.await_inspections(incarnation.server);
            }
        }
    }
}

impl Cluster {
    /// Creates a cluster of `setup.servers` servers, and starts and connects them.
    pub fn new(ctx: &Context, setup: Setup) -> Result<Self> {
        Self::with_compactions(ctx, setup, vec![setup.compaction; setup.servers])
    }

    /// Like [`new`](Self::new), but takes a separate snapshot rule for each server in
    /// `compactions`.
    #[doc(hidden)]
    pub fn with_compactions(
        ctx: &Context,
        setup: Setup,
        compactions: Vec<Option<Compaction>>,
    ) -> Result<Self> {
        ctx.set_commits(0);
        ctx.network().reliable(!setup.unreliable);
        ctx.network().long_delays(setup.long_delays);
        let observers = create_observers(ctx, setup);
        let rafts = || Rafts {
            applied: Arc::new(Applied::new(ctx, setup.servers, Arc::clone(&observers))),
            observers,
            slow_call_severity: setup.demands.at_once,
            compactions,
            thread_groups: (setup.situations && labrt::world::clock() == labrt::Clock::Sim)
                .then(|| Lock::new(vec![Group::new(); setup.servers])),
        };
        labkit::Cluster::new(ctx, setup.servers, rafts).map(Self)
    }

    /// Returns opaque IDs of the situations that the servers have reached, as a measure of
    /// coverage. A situation is a sequence of three events at one server. The list is empty unless
    /// `Setup::situations` is enabled.
    pub fn situations(&self) -> Vec<u32> {
        self.lab().observers.situation_ids()
    }

    /// Waits until a server performs the action `trigger`, and returns the ID of that server.
    /// Returns `None` if `timeout` expires, or if the cluster does not track the events at its
    /// servers (see `Setup::situations`).
    pub fn next(&self, trigger: Trigger, timeout: Duration) -> Option<ServerId> {
        self.lab().observers.register_trigger(trigger)?.wait_timeout(timeout)
    }

    pub(super) fn make_instance(&self, config: Config) -> Option<RaftInstance> {
        self.call_as_server(config.me, "make", || {
            proxy::create_server(self.ctx().submission(), config)
        })
    }

    /// Starts a new incarnation of a server, and calls `make` to create its Raft instance.
    pub(super) fn start_incarnation(
        &self,
        StartContext { life: incarnation, peers, storage }: StartContext,
        make: impl FnOnce(Config) -> Option<RaftInstance>,
    ) -> Result<(RaftInstance, Server)> {
        let (apply, messages) = channel::bounded(0);
        self.lab().applied.spawn_apply_reader(incarnation, messages);
        self.lab().observers.on_start(incarnation);
        self.lab().observers.on_restore(incarnation, &storage);

        let config = Config { peers, me: incarnation.server, persister: storage, apply };
        let instance = make(config)
            .ok_or_else(|| self.ctx().failure("the submission does not implement Raft"))?;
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
        Ok(self.attach_rpc_server(incarnation, instance, inspector))
    }

    /// Starts a new incarnation of a server whose state machine takes snapshots.
    #[doc(hidden)]
    pub fn start_compacting(
        &self,
        StartContext { life: incarnation, peers, storage }: StartContext,
        compaction: Compaction,
    ) -> Result<(RaftInstance, Server)> {
        let env =
            Env { peers, storage, events: self.lab().applied.snapshot_event_sink(incarnation) };
        self.lab().observers.on_start(incarnation);
        self.lab().observers.on_restore(incarnation, &env.storage);
        let make = || {
            proxy::create_compacting_server(
                self.ctx().submission(),
                (incarnation.server, compaction),
                env,
            )
        };
        let (instance, inspector) =
            self.call_as_server(incarnation.server, "make", make).ok_or_else(|| {
                self.ctx().failure("the submission's Raft does not implement snapshots")
            })?;
        Ok(self.attach_rpc_server(incarnation, instance, Some(inspector)))
    }

    /// Creates the RPC server that handles requests to `instance`, and returns both the instance
    /// and the RPC server. If the observers check network traffic, they also receive each incoming
    /// request.
    fn attach_rpc_server(
        &self,
        incarnation: Incarnation,
        instance: RaftInstance,
        inspector: Option<Inspector>,
    ) -> (RaftInstance, Server) {
        let services = Arc::clone(&instance.raft).services();
        let mut services = Server::from(services);
        if self.lab().observers.needs_traffic() {
            let observers = Arc::clone(&self.lab().observers);
            if inspector.is_some() {
                observers.mark_inspectable(incarnation);
            }
            let tap = Arc::new(IncomingTap { observers, receiver: incarnation, inspector });
            services = services.tapped(tap).describing(needs_description);
        }
        (instance, services)
    }

    /// Spawns a client thread that runs `f` on this cluster. See [`labkit::Cluster::client`].
    #[track_caller]
    pub fn client<T: Send + 'static>(
        &self,
        name: String,
        f: impl FnOnce(&Self) -> Result<T> + Send + 'static,
    ) -> JoinHandle<T> {
        self.0.client(name, |cluster| f(&Self(cluster.clone())))
    }

    /// Spawns a thread that runs `f` and may still be running when the test ends. See
    /// [`labkit::Cluster::background`].
    #[track_caller]
    pub fn background<T: Send + 'static>(
        &self,
        name: String,
        f: impl FnOnce(&Self) -> Result<T> + Send + 'static,
    ) -> JoinHandle<T> {
        self.0.background(name, |cluster| f(&Self(cluster.clone())))
    }

    /// Returns the record of the entries that the servers have applied.
    pub fn applied(&self) -> &Applied {
        &self.lab().applied
    }
}

/// Creates the observers that monitor a cluster during the whole run. `ctx` and `setup` determine
/// which observers are enabled.
fn create_observers(ctx: &Context, setup: Setup) -> Arc<Observers> {
    let Setup { servers, unreliable, demands, situations, .. } = setup;
    let requests_per_s = HEARTBEATS.configured().map(|limit| limit as u32);
    let leader_within = NEW_LEADER.configured().map(Duration::from_secs_f64);
    let demands = Demands {
        requests_per_s: demands.requests_per_s.map(|default| requests_per_s.unwrap_or(default)),
        leader_within: demands.leader_within.map(|default| leader_within.unwrap_or(default)),
        ..demands
    };
    let checks_traffic = ctx.checkers();
    let safety = Arc::new(Safety::new(ctx, servers, setup.compaction.is_some()));
    let demands =
        checks_traffic.then(|| DemandChecker::new(ctx, &safety, demands, servers, !unreliable));
    let situations = (checks_traffic && situations).then(|| SituationTracker::new(servers));
    let observers = Arc::new(Observers::new(safety, checks_traffic, demands, situations));
    let monitored = Arc::clone(&observers);
    ctx.set_monitor(move || monitored.property_checks());
    observers
}
