//! Reads what servers apply, and checks State Machine Safety (Figure 3 of the paper): a server
//! applies every index once and in order, and no two servers ever apply different commands at one
//! index.

use std::sync::Arc;

use labapi::Events;
use labkit::Context;
use labkit::bookkeeping::Lock;
use labkit::cluster::Incarnation;
use labrt::channel::Receiver;
use labrt::thread;
use labrt::time::Duration;
use protocol::trace::TraceEvent;
use raft_api::compacting::{Digest, Event};
use raft_api::{ApplyMsg, Command, LogIndex, ServerId, Update};
use raft_checkers::{AppliedLog, CourseRule, Property, SafetyResult, Violation};

use super::blank;
use super::observe::Observers;
use crate::hashes;

/// Which servers have applied an index, and what.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Committed {
    /// Servers that have applied the index since their last start.
    pub servers: Vec<ServerId>,
    /// The command they applied; none when there is no such server.
    pub command: Option<Command>,
}

/// Everything that any server has applied.
#[derive(Debug)]
pub struct Applied {
    ctx: Context,
    observers: Arc<Observers>,
    state: Lock<State>,
    /// The time that a state machine takes for a command.
    pace: Lock<Duration>,
}

#[derive(Debug)]
struct State {
    log: AppliedLog<Command>,
    /// The instance of each server that counts; what an older one still applies is discarded.
    instances: Vec<u64>,
}

impl Applied {
    /// Nothing applied yet, by `servers` servers.
    pub(super) fn new(ctx: &Context, servers: usize, observers: Arc<Observers>) -> Self {
        Self {
            ctx: ctx.clone(),
            observers,
            state: Lock::new(State { log: AppliedLog::new(servers), instances: vec![0; servers] }),
            pace: Lock::new(Duration::ZERO),
        }
    }

    /// From now on nothing that the server's instance applies counts. What it applied so far counts
    /// until the server's next start.
    pub fn retire(&self, server: ServerId) {
        self.state.lock().instances[server] += 1;
    }

    /// Starts to read what a new instance of `server` applies; it begins again at index 1. The
    /// thread reads until the channel is closed, past the instance's end, so that a retired
    /// instance never hangs in a send.
    pub(super) fn watch(self: &Arc<Self>, life: Incarnation, messages: Receiver<ApplyMsg>) {
        let (server, instance) = (life.server, self.begin(life));
        let applied = Arc::clone(self);
        thread::Builder::new().name(format!("watcher of server {server}")).spawn(move || {
            while let Ok(message) = messages.recv() {
                applied.record(life, instance, message);
                applied.take_time();
            }
        });
    }

    /// Watches the events of an instance whose state machine takes snapshots.
    pub(super) fn listen(self: &Arc<Self>, life: Incarnation) -> Events<Event> {
        let (applied, instance) = (Arc::clone(self), self.begin(life));
        Events::new(move |event| match event {
            Event::Got(Update::Command(message)) => applied.record(life, instance, message),
            _ if applied.state.lock().instances[life.server] != instance => {}
            Event::Got(Update::Snapshot(snapshot)) => {
                applied.restore(life, snapshot.index, Some(&snapshot.data));
            }
            Event::Takes(index) => applied.trace_snapshot(life.server, "taken", index),
        })
    }

    /// Takes in an update that a living server has given to a state machine of another lab, whose
    /// snapshots cannot be checked.
    pub(super) fn reported(&self, life: Incarnation, update: &Update) {
        let instance = self.state.lock().instances[life.server];
        match update {
            Update::Command(message) => self.record(life, instance, message.clone()),
            Update::Snapshot(snapshot) => self.restore(life, snapshot.index, None),
        }
    }

    /// Returns the number of a new instance.
    pub(super) fn begin(&self, life: Incarnation) -> u64 {
        let mut state = self.state.lock();
        state.log.skip_to(life.server, 0);
        state.instances[life.server] += 1;
        state.instances[life.server]
    }

    fn restore(&self, life: Incarnation, index: LogIndex, data: Option<&[u8]>) {
        let server = life.server;
        self.trace_snapshot(server, "restored", index);
        let restored = self.state.lock().restore(server, index, data);
        if let Err(violation) = restored {
            self.observers.applied_wrongly(
                server,
                index,
                &violation.servers([server]).index(index),
            );
        }
        self.observers.safety.with(|it| it.restored(life, index));
    }

    /// From now on a state machine takes `pace` for each command before it reads the next.
    pub fn slow_down(&self, pace: Duration) {
        *self.pace.lock() = pace;
    }

    fn trace_snapshot(&self, server: ServerId, verb: &str, index: LogIndex) {
        let text = format_args!("{verb} at {index}");
        labrt::trace::emit(TraceEvent::Snapshot, self.observers.safety.lane(server), index, text);
    }

    fn take_time(&self) {
        let pace = *self.pace.lock();
        if !pace.is_zero() {
            thread::sleep(pace);
        }
    }

    /// Which servers have applied `index`, and what.
    pub fn at(&self, index: LogIndex) -> Committed {
        let state = self.state.lock();
        let there = state.log.at(index);
        let has_applied = |(_, last): &(ServerId, &LogIndex)| there.is_some() && **last >= index;
        let progress = state.log.progress().iter().enumerate();
        let servers: Vec<ServerId> = progress.filter(has_applied).map(|(id, _)| id).collect();
        let command = there.filter(|_| !servers.is_empty()).cloned();
        Committed { servers, command }
    }

    /// Every command that any server has applied since the test began, in order of its index.
    pub fn commands(&self) -> Vec<Command> {
        self.state.lock().log.commands().cloned().collect()
    }

    /// The last index that each server has applied since its last start.
    pub fn progress(&self) -> Vec<LogIndex> {
        self.state.lock().log.progress().to_vec()
    }

    fn record(&self, life: Incarnation, instance: u64, message: ApplyMsg) {
        let server = life.server;
        let recorded = {
            let mut state = self.state.lock();
            if state.instances[server] != instance {
                return;
            }
            let applied =
                protocol::trace::Applied { index: message.index, command: &message.command };
            labrt::trace::emit(
                TraceEvent::Apply,
                self.observers.safety.lane(server),
                hashes::entry_hash(message.index, &message.command),
                format_args!("{applied}"),
            );
            state.log.record(server, message.index, &message.command)
        };
        match recorded {
            Ok(true) if self.observers.safety.group.is_some() => self.ctx.add_commits(1),
            Ok(true) => self.ctx.set_commits(message.index),
            Ok(false) => {}
            Err(mut violation) => {
                let skipped = violation.applied_before.map(|before| before + 1);
                let skipped = skipped.filter(|skipped| *skipped < message.index);
                let is_blank = |at| self.observers.safety.note(|it| it.may_be_blank_at(at));
                if let Some(blank) = skipped.filter(|first| (*first..message.index).all(is_blank)) {
                    violation = blank::was_skipped(violation, blank);
                } else if skipped.is_some() && self.observers.safety.compacts() {
                    violation.message += "; to skip entries, it must first send its snapshot (§7)";
                }
                self.observers.applied_wrongly(server, message.index, &violation)
            }
        }
        self.observers.applied(life, message.index, &message.command);
    }
}

impl State {
    /// Takes in a snapshot, with its `data` if that should be a [`Digest`]'s. The error says what
    /// is wrong with it.
    fn restore(&mut self, server: ServerId, index: LogIndex, data: Option<&[u8]>) -> SafetyResult {
        let last = self.log.progress()[server];
        let wrong = |property, why: String| {
            let message = format!("server {server} restores a snapshot of index {index}{why} (§7)");
            Err(Violation::new(property, message))
        };
        if index < last {
            let why = format!(" after it has applied index {last}: the snapshot is stale");
            // It would apply the same commands again, and so come to the same states.
            let stale = wrong(Property::NoGaps, why);
            return stale.map_err(|it: Violation| it.of_rule(CourseRule::IndicesOnlyRise));
        }
        // Another lab's state machine may apply and save, unseen, while its server is crashed.
        if data.is_some() && index > 0 && self.log.at(index).is_none() {
            return wrong(Property::CommitRule, ", which no state machine has reached".to_owned());
        }
        let commands = || self.log.commands().take(index as usize);
        if let Some(data) = data.filter(|_| index > 0)
            && *commands().fold(Digest::default(), Digest::after).snapshot().data != *data
        {
            let why = match Digest::read(data).map(Digest::index) {
                Some(other) if other != index => format!(" with the data of index {other}"),
                _ if data.is_empty() => " without its data".to_owned(),
                _ => " with data that no state machine has had there".to_owned(),
            };
            return wrong(Property::StateMachineSafety, why);
        }
        self.log.skip_to(server, index);
        Ok(())
    }
}
