//! Raft's checkers under a lab that builds on Raft.
//!
//! The lab's servers call their Raft themselves. So the checkers see its messages and, if the
//! servers report them, its updates, but not the commands that it is given.

use std::ops::Range;
use std::sync::Arc;

use labapi::{Contract, Persister};
use labkit::cluster::{ClusterEvent, Incarnation, Objects, Observer, ServerId, Topology};
use labkit::{Context, PropertyCheck};
use labrpc::Answer;
use labrpc::tap::{HandleTap, SendTap};
use raft_api::{APPEND_ENTRIES, INSTALL_SNAPSHOT, REQUEST_VOTE, SERVICE, Update};
use raft_checkers::{Checkers, Property};

use crate::FORMATTER;
use crate::observe::Observers;
use crate::safety::Safety;
use crate::traffic::{Incoming, Outgoing};
use crate::watch::Applied;

/// Raft's checkers for a cluster of another lab. A violation ends the run at once.
///
/// ```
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
    /// The checkers for one cluster of so many servers, not counting its clients.
    pub fn new(ctx: &Context, servers: usize) -> Self {
        Self::of(ctx, 0..servers, None)
    }

    /// Returns the checkers for the Raft of one `group` of `topology`. Each group that runs a Raft
    /// gets its own.
    ///
    /// A server gives its Raft only the group's part of its `peers`, and as `me` its place in that
    /// part. Violations number the servers in the same way. The [crate's page](crate) has
    /// an example.
    #[track_caller]
    pub fn for_group(ctx: &Context, topology: &Topology, group: &str) -> Self {
        Self::of(ctx, topology.members(group), Some(group))
    }

    fn of(ctx: &Context, servers: Range<ServerId>, group: Option<&str>) -> Self {
        let mut safety = Safety::new(ctx, servers.len(), true);
        safety.group = group.map(|name| (name.to_owned(), servers.clone()));
        let safety = Arc::new(safety);
        safety.note(Checkers::submissions_are_unseen);
        let observers = Arc::new(Observers::under_another_lab(safety, ctx.checkers()));
        let watching = Arc::clone(&observers);
        ctx.add_monitor(move || watching.watched().into_iter().map(excused).collect());
        let applied = Arc::new(Applied::new(ctx, servers.len(), Arc::clone(&observers)));
        Self { ctx: ctx.clone(), servers, observers, applied }
    }

    /// Returns `objects` with the checkers on them, and Raft's messages in Raft's words.
    ///
    /// `update` finds the update in an event that a server has made of it by
    /// [`Updates::reporting`](raft_api::Updates::reporting), and returns none for other events.
    /// Without such events only the messages are checked.
    pub fn watch<C: Contract>(
        &self,
        objects: Objects<C>,
        update: fn(&C::Event) -> Option<&Update>,
    ) -> Objects<C> {
        objects.with_formatter(FORMATTER).observed_by(Watch { checkers: self.clone(), update })
    }

    /// Says which InstallSnapshot keeps a follower from catching up, if one does. That may be why a
    /// client's call does not return.
    pub fn stuck_after_snapshot(&self) -> Option<String> {
        let servers: Vec<ServerId> = (0..self.servers.len()).collect();
        self.observers.safety.note(|it| it.stuck_after_snapshot(&servers))
    }

    /// Returns the server that has won the latest election and may still lead, by its number in the
    /// cluster. It never waits, so it suits [`Workload::leader`](labkit::player::Workload::leader).
    pub fn leader(&self) -> Option<ServerId> {
        self.observers.safety.latest_winner().map(|(server, _)| self.servers.start + server)
    }

    /// The number of `server` in this Raft; none for a client or a server of another group.
    fn number(&self, server: ServerId) -> Option<ServerId> {
        self.servers.contains(&server).then(|| server - self.servers.start)
    }

    fn member(&self, life: Incarnation) -> Option<Incarnation> {
        Some(Incarnation { server: self.number(life.server)?, ..life })
    }
}

/// The lab is not about Raft. So messages that hide a property cost no points, and its servers need
/// not report their updates.
fn excused(mut check: PropertyCheck) -> PropertyCheck {
    let of_updates = [Property::NoGaps, Property::StateMachineSafety].map(Property::name);
    if check.checks == 0 && of_updates.contains(&check.property) {
        check.not_observed = Some(protocol::NOT_SHOWN.to_owned());
    }
    PropertyCheck { avoidable: false, ..check }
}

struct Watch<E> {
    checkers: RaftCheckers,
    update: fn(&E) -> Option<&Update>,
}

impl<E> Observer<E> for Watch<E> {
    fn starts(&self, life: Incarnation) -> Option<Arc<dyn HandleTap>> {
        let (at, observers) = (self.checkers.member(life)?, Arc::clone(&self.checkers.observers));
        self.checkers.applied.begin(at);
        observers.starts(at);
        Some(Arc::new(OfServers(Incoming { observers, at, inspector: None })))
    }

    fn restores(&self, life: Incarnation, storage: &Persister) {
        if let Some(life) = self.checkers.member(life) {
            self.checkers.observers.restores(life, storage);
        }
    }

    fn link(&self, from: Incarnation, to: ServerId) -> Option<Arc<dyn SendTap>> {
        let (checkers, sender) = (&self.checkers, self.checkers.member(from)?);
        Some(match checkers.number(to) {
            Some(to) => Arc::new(Outgoing::new(Arc::clone(&checkers.observers), sender, to)),
            None => Arc::new(OutOfGroup { ctx: checkers.ctx.clone(), from: from.server, to }),
        })
    }

    fn takes(&self, life: Incarnation, event: &E) -> bool {
        let update = self.checkers.member(life).zip((self.update)(event));
        update.map(|(life, update)| self.checkers.applied.reported(life, update)).is_some()
    }

    fn on_event(&self, event: ClusterEvent) {
        if let ClusterEvent::CutOff(life) = event
            && let Some(life) = self.checkers.member(life)
        {
            self.checkers.observers.crashes(life);
        }
    }
}

/// Listens on a link to another group, whose Raft would take this one's messages for its own.
struct OutOfGroup {
    ctx: Context,
    from: ServerId,
    to: ServerId,
}

impl SendTap for OutOfGroup {
    fn sent(&self, _: u32, method: &str, _: &[u8]) {
        let Self { ctx, from, to } = self;
        if [REQUEST_VOTE, APPEND_ENTRIES, INSTALL_SNAPSHOT].contains(&method) {
            ctx.fail(ctx.failure(format!(
                "server {from} sends {method} to server {to}, which is in another group; give a \
                 Raft only the peers of its own group"
            )));
        }
    }
}

/// Listens only to the requests of servers. A client's request carries no vote and no entry.
struct OfServers(Incoming);

impl HandleTap for OfServers {
    fn around(
        &self,
        call: u32,
        method: &str,
        request: &[u8],
        handle: &dyn Fn() -> Answer,
    ) -> Answer {
        if method.starts_with(SERVICE) || self.0.observers.is_of_a_server(call) {
            self.0.around(call, method, request, handle)
        } else {
            handle()
        }
    }
}
