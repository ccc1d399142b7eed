//! Runs the Raft checkers in a lab that builds on Raft.
//!
//! In such a lab, the servers call their Raft instances directly. The checkers therefore do not see
//! the submitted commands. They see the Raft messages, and also the applied updates if the servers
//! report them.

use std::ops::Range;
use std::sync::Arc;

use labapi::{Contract, Persister};
use labkit::cluster::{ClusterEvent, Incarnation, Objects, Observer, ServerId, Topology};
use labkit::{Context, PropertyCheck};
use labrpc::Answer;
use labrpc::tap::{HandleTap, SendTap};
use protocol::hint::Explanation;
use raft_api::{APPEND_ENTRIES, INSTALL_SNAPSHOT, REQUEST_VOTE, SERVICE, Update};
use raft_checkers::{Checkers, Property};

use crate::FORMATTER;
use crate::observe::Observers;
use crate::safety::Safety;
use crate::traffic::{IncomingTap, OutgoingTap};
use crate::watch::Applied;

/// The Raft checkers for the cluster of a lab that builds on Raft. A violation ends the run
/// immediately.
///
/// ```
/// # use raft_suite_core as raft_suite;
/// # use labkit::cluster::Objects;
/// # use labkit::{Cluster, Context, Result};
/// # fn test<C>(ctx: &Context) -> Result
/// # where C: labapi::Contract<Init = usize, Event = raft_api::Update> {
/// let checkers = raft_suite::RaftCheckers::new(ctx, 3);
/// let objects = Objects::<C>::new(|server| server, |_, _| Ok(()));
/// let cluster = Cluster::new(ctx, 3, || checkers.watch(objects, |event| Some(event)))?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct RaftCheckers {
    ctx: Context,
    servers: Range<ServerId>,
    observers: Arc<Observers>,
    applied: Arc<Applied>,
}

impl RaftCheckers {
    /// Creates the checkers for a cluster of `servers` servers. Clients are not included in this
    /// number.
    pub fn new(ctx: &Context, servers: usize) -> Self {
        Self::for_range(ctx, 0..servers, None)
    }

    /// Creates the checkers for the Raft servers in one `group` of `topology`. Each group that runs
    /// Raft needs separate checkers.
    ///
    /// A server must pass only the `peers` of its group to its Raft instance, and use its index
    /// within the group as `me`. Violation messages also number the servers within the group. The
    /// [crate documentation](crate) has an example.
    #[track_caller]
    pub fn for_group(ctx: &Context, topology: &Topology, group: &str) -> Self {
        Self::for_range(ctx, topology.members(group), Some(group))
    }

    fn for_range(ctx: &Context, servers: Range<ServerId>, group: Option<&str>) -> Self {
        let mut safety = Safety::new(ctx, servers.len(), true);
        safety.group = group.map(|name| (name.to_owned(), servers.clone()));
        let safety = Arc::new(safety);
        safety.with_checkers(Checkers::submissions_are_unseen);
        let observers = Arc::new(Observers::for_embedded_raft(safety, ctx.checkers()));
        let monitored = Arc::clone(&observers);
        ctx.add_monitor(move || {
            monitored.property_checks().into_iter().map(relax_property_check).collect()
        });
        let applied = Arc::new(Applied::new(ctx, servers.len(), Arc::clone(&observers)));
        Self { ctx: ctx.clone(), servers, observers, applied }
    }

    /// Attaches the checkers to `objects`, together with a formatter that shows Raft messages in
    /// the trace.
    ///
    /// `get_update` extracts the Raft update from an event that a server has emitted through
    /// [`Updates::reporting`](raft_api::Updates::reporting). It must return `None` for other
    /// events. If the servers emit no such events, only the messages are checked.
    pub fn watch<C: Contract>(
        &self,
        objects: Objects<C>,
        get_update: fn(&C::Event) -> Option<&Update>,
    ) -> Objects<C> {
        objects
            .with_formatter(FORMATTER)
            .observed_by(CheckerObserver { checkers: self.clone(), get_update })
    }

    /// Describes the InstallSnapshot request that prevents a follower from catching up, or returns
    /// `None` if there is no such request. A stuck follower can explain why a client's call does
    /// not return.
    pub fn stuck_after_snapshot(&self) -> Option<Explanation> {
        let servers: Vec<ServerId> = (0..self.servers.len()).collect();
        self.observers.safety.with_checkers(|checkers| checkers.stuck_after_snapshot(&servers))
    }

    /// Returns the cluster-wide ID of the leader, if it has committed its whole log.
    #[doc(hidden)]
    pub fn idle_leader(&self) -> Option<ServerId> {
        let leader = self.observers.safety.with_checkers(|checkers| checkers.idle_leader());
        leader.map(|server| self.servers.start + server)
    }

    /// Returns whether any server has restarted or has received a snapshot.
    #[doc(hidden)]
    pub fn may_have_restored(&self) -> bool {
        self.observers.safety.with_checkers(|checkers| checkers.may_have_restored())
    }

    /// Returns the cluster-wide ID of the server that won the latest election, if that server may
    /// still be the leader. This method never blocks, so it can implement
    /// [`Workload::leader`](labkit::player::Workload::leader).
    pub fn leader(&self) -> Option<ServerId> {
        self.observers.safety.latest_winner().map(|(server, _)| self.servers.start + server)
    }

    /// Converts the cluster-wide ID `server` to an ID within this Raft group. Returns `None` for a
    /// client or for a server of another group.
    fn local_id(&self, server: ServerId) -> Option<ServerId> {
        self.servers.contains(&server).then(|| server - self.servers.start)
    }

    fn local_incarnation(&self, incarnation: Incarnation) -> Option<Incarnation> {
        Some(Incarnation { server: self.local_id(incarnation.server)?, ..incarnation })
    }
}

/// Relaxes the result of a property check for a lab that uses Raft to implement another service. In
/// such a lab, messages that the checkers cannot decode cost no points. The servers also do not
/// have to report the updates that Raft delivers to them.
fn relax_property_check(mut check: PropertyCheck) -> PropertyCheck {
    let update_properties = [Property::NoGaps, Property::StateMachineSafety].map(Property::name);
    if check.checks == 0 && update_properties.contains(&check.property) {
        check.not_observed = Some(protocol::NotObserved::NotShown.into());
    }
    PropertyCheck { avoidable: false, ..check }
}

/// Forwards a cluster's events to the Raft checkers, in a lab that builds on Raft.
struct CheckerObserver<E> {
    checkers: RaftCheckers,
    get_update: fn(&E) -> Option<&Update>,
}

impl<E> Observer<E> for CheckerObserver<E> {
    fn starts(&self, incarnation: Incarnation) -> Option<Arc<dyn HandleTap>> {
        let (receiver, observers) =
            (self.checkers.local_incarnation(incarnation)?, Arc::clone(&self.checkers.observers));
        self.checkers.applied.register_instance(receiver);
        observers.on_start(receiver);
        Some(Arc::new(ServerRequestTap(IncomingTap { observers, receiver, inspector: None })))
    }

    fn restores(&self, incarnation: Incarnation, storage: &Persister) {
        if let Some(incarnation) = self.checkers.local_incarnation(incarnation) {
            self.checkers.observers.on_restore(incarnation, storage);
        }
    }

    fn link(&self, from: Incarnation, to: ServerId) -> Option<Arc<dyn SendTap>> {
        let (checkers, sender) = (&self.checkers, self.checkers.local_incarnation(from)?);
        Some(match checkers.local_id(to) {
            Some(to) => Arc::new(OutgoingTap::new(Arc::clone(&checkers.observers), sender, to)),
            None => Arc::new(CrossGroupTap { ctx: checkers.ctx.clone(), from: from.server, to }),
        })
    }

    fn takes(&self, incarnation: Incarnation, event: &E) -> bool {
        let update = self.checkers.local_incarnation(incarnation).zip((self.get_update)(event));
        update
            .map(|(incarnation, update)| self.checkers.applied.record_update(incarnation, update))
            .is_some()
    }

    fn on_event(&self, event: ClusterEvent) {
        if let ClusterEvent::CutOff(incarnation) = event
            && let Some(incarnation) = self.checkers.local_incarnation(incarnation)
        {
            self.checkers.observers.on_crash(incarnation);
        }
    }
}

/// Fails the test if a server sends a Raft request to a server of another group. The receiver would
/// treat the request as a message from its own group.
struct CrossGroupTap {
    ctx: Context,
    from: ServerId,
    to: ServerId,
}

impl SendTap for CrossGroupTap {
    fn sent(&self, _: u32, method: &str, _: &[u8]) {
        let Self { ctx, from, to } = self;
        if [REQUEST_VOTE, APPEND_ENTRIES, INSTALL_SNAPSHOT].contains(&method) {
            ctx.fail(ctx.failure(format!(
                "server {from} sent the Raft RPC `{method}` to server {to}, which belongs to a \
                 different Raft group. Give each Raft instance only the peers of its own group"
            )));
        }
    }
}

/// Passes only the requests from servers to the checkers. Requests from clients are skipped,
/// because they contain no votes and no log entries.
struct ServerRequestTap(IncomingTap);

impl HandleTap for ServerRequestTap {
    fn around(
        &self,
        call: u32,
        method: &str,
        request: &[u8],
        handle: &dyn Fn() -> Answer,
    ) -> Answer {
        if method.starts_with(SERVICE) || self.0.observers.is_undecoded_server_call(call) {
            self.0.around(call, method, request, handle)
        } else {
            handle()
        }
    }
}
