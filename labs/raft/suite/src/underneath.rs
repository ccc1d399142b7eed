//! Raft's checkers under a lab that builds on Raft.
//!
//! The lab's servers call their Raft themselves. So the checkers see its messages and, if the
//! servers report them, its updates, but not the commands that it is given.

use std::sync::Arc;

use labapi::Contract;
use labkit::cluster::{Change, Life, Objects, Observer, ServerId};
use labkit::{Context, PropertyCheck};
use labrpc::Answer;
use labrpc::tap::{HandleTap, SendTap};
use raft_api::{SERVICE, Update};
use raft_checkers::Checkers;

use crate::WORDS;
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
    servers: usize,
    observers: Arc<Observers>,
    applied: Arc<Applied>,
}

impl RaftCheckers {
    /// The checkers for one cluster of so many servers, not counting its clients.
    pub fn new(ctx: &Context, servers: usize) -> Self {
        let safety = Arc::new(Safety::new(ctx, servers, true));
        safety.note(Checkers::submissions_are_unseen);
        let observers = Arc::new(Observers::under_another_lab(safety, ctx.checkers()));
        let watching = Arc::clone(&observers);
        // The lab is not about Raft, so messages that hide a property cost no points here.
        let harmless = |watched| PropertyCheck { avoidable: false, ..watched };
        ctx.set_monitor(move || watching.watched().into_iter().map(harmless).collect());
        let applied = Arc::new(Applied::new(ctx, servers, Arc::clone(&observers)));
        Self { servers, observers, applied }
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
        objects.with_words(WORDS).observed_by(Watch { checkers: self.clone(), update })
    }

    /// Says which InstallSnapshot keeps a follower from catching up, if one does. That may be why a
    /// client's call does not return.
    pub fn stuck_after_snapshot(&self) -> Option<String> {
        let servers: Vec<ServerId> = (0..self.servers).collect();
        self.observers.safety.note(|it| it.stuck_after_snapshot(&servers))
    }

    /// The observers, if they watch `life`: it is a server's, and not a client's.
    fn observers_of(&self, life: Life) -> Option<Arc<Observers>> {
        (life.server < self.servers).then(|| Arc::clone(&self.observers))
    }
}

struct Watch<E> {
    checkers: RaftCheckers,
    update: fn(&E) -> Option<&Update>,
}

impl<E> Observer<E> for Watch<E> {
    fn starts(&self, life: Life) -> Option<Arc<dyn HandleTap>> {
        let observers = self.checkers.observers_of(life)?;
        self.checkers.applied.begin(life);
        observers.starts(life);
        Some(Arc::new(OfServers(Incoming { observers, at: life, inspector: None })))
    }

    fn link(&self, from: Life, to: ServerId) -> Option<Arc<dyn SendTap>> {
        Some(Arc::new(Outgoing::new(self.checkers.observers_of(from)?, from, to)))
    }

    fn takes(&self, life: Life, event: &E) -> bool {
        let update = (self.update)(event).filter(|_| life.server < self.checkers.servers);
        update.map(|update| self.checkers.applied.reported(life, update)).is_some()
    }

    fn changed(&self, change: Change) {
        if let Change::CutOff(life) = change
            && let Some(observers) = self.checkers.observers_of(life)
        {
            observers.crashes(life);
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
