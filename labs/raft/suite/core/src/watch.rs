//! Records the entries that servers apply, and checks State Machine Safety (Figure 3 of the paper).
//! A server must apply every index once and in order. No two servers may apply different commands
//! at the same index.

use std::sync::Arc;

use labapi::Events;
use labkit::Context;
use labkit::bookkeeping::Lock;
use labkit::cluster::Incarnation;
use labrt::channel::Receiver;
use labrt::thread;
use labrt::time::Duration;
use protocol::hint::Part;
use protocol::trace::TraceEvent;
use raft_api::compacting::{Digest, Event};
use raft_api::{ApplyMsg, Command, LogIndex, ServerId, Update};
use raft_checkers::{AppliedLog, CourseRule, Property, SafetyResult, Violation};

use super::blank_entries;
use super::observe::Observers;
use crate::hashes;

/// The command applied at one log index, and the servers that have applied it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Committed {
    /// The servers that have applied the log index since their last start.
    pub servers: Vec<ServerId>,
    /// The command applied at the log index, or `None` if `servers` is empty.
    pub command: Option<Command>,
}

/// A record of all entries that the servers of a cluster have applied.
#[derive(Debug)]
pub struct Applied {
    ctx: Context,
    observers: Arc<Observers>,
    state: Lock<AppliedState>,
    /// Time that a state machine waits after each command, before it reads the next command.
    apply_delay: Lock<Duration>,
}

#[derive(Debug)]
struct AppliedState {
    log: AppliedLog<Command>,
    /// For each server, the sequence number of its current Raft instance. Entries that an older
    /// instance applies are discarded.
    current_instances: Vec<u64>,
}

impl Applied {
    /// Creates an empty record for a cluster of `servers` servers.
    pub(super) fn new(ctx: &Context, servers: usize, observers: Arc<Observers>) -> Self {
        Self {
            ctx: ctx.clone(),
            observers,
            state: Lock::new(AppliedState {
                log: AppliedLog::new(servers),
                current_instances: vec![0; servers],
            }),
            apply_delay: Lock::new(Duration::ZERO),
        }
    }

    /// Ignores all further entries that the current instance of `server` applies. The entries that
    /// it has already applied stay recorded for the server until its next start.
    pub fn retire(&self, server: ServerId) {
        self.state.lock().current_instances[server] += 1;
    }

    /// Spawns a thread that records the entries that a new incarnation applies, starting again at
    /// index 1.
    ///
    /// The thread reads until the channel is closed, even after the incarnation has crashed. A
    /// crashed instance therefore never blocks on a send.
    pub(super) fn spawn_apply_reader(
        self: &Arc<Self>,
        incarnation: Incarnation,
        messages: Receiver<ApplyMsg>,
    ) {
        let (server, instance) = (incarnation.server, self.register_instance(incarnation));
        let applied = Arc::clone(self);
        thread::Builder::new().name(format!("watcher of server {server}")).spawn(move || {
            while let Ok(message) = messages.recv() {
                applied.record(incarnation, instance, message);
                applied.sleep_after_apply();
            }
        });
    }

    /// Returns an event sink that records the commands and snapshots of `incarnation`. Use this
    /// sink if the server's state machine takes snapshots.
    pub(super) fn snapshot_event_sink(self: &Arc<Self>, incarnation: Incarnation) -> Events<Event> {
        let (applied, instance) = (Arc::clone(self), self.register_instance(incarnation));
        Events::new(move |event| match event {
            Event::Got(Update::Command(message)) => applied.record(incarnation, instance, message),
            _ if applied.state.lock().current_instances[incarnation.server] != instance => {}
            Event::Got(Update::Snapshot(snapshot)) => {
                applied.record_snapshot(incarnation, snapshot.index, Some(&snapshot.data));
            }
            Event::Takes(index) => {
                applied.trace_snapshot(incarnation.server, "taken", index);
                let safety = &applied.observers.safety;
                safety
                    .with_checkers(|checkers| checkers.has_snapshot_at(incarnation.server, index));
            }
        })
    }

    /// Records an update that a running server has passed to its state machine. This method is for
    /// labs that build on Raft. Such a lab has its own state machine, so the snapshot data cannot
    /// be checked.
    pub(super) fn record_update(&self, incarnation: Incarnation, update: &Update) {
        let instance = self.state.lock().current_instances[incarnation.server];
        match update {
            Update::Command(message) => self.record(incarnation, instance, message.clone()),
            Update::Snapshot(snapshot) => self.record_snapshot(incarnation, snapshot.index, None),
        }
    }

    /// Registers a new Raft instance for a server, and resets the server's last applied index to 0.
    /// Returns the number of the new instance.
    pub(super) fn register_instance(&self, incarnation: Incarnation) -> u64 {
        let mut state = self.state.lock();
        state.log.skip_to(incarnation.server, 0);
        state.current_instances[incarnation.server] += 1;
        state.current_instances[incarnation.server]
    }

    fn record_snapshot(&self, incarnation: Incarnation, index: LogIndex, data: Option<&[u8]>) {
        let server = incarnation.server;
        self.trace_snapshot(server, "restored", index);
        let restored = self.state.lock().restore(server, index, data);
        if let Err(violation) = restored {
            self.observers.fail_on_invalid_restore(
                server,
                index,
                &violation.servers([server]).index(index),
            );
        }
        self.observers.safety.check_event(|checkers| checkers.restored(incarnation, index));
    }

    /// Makes each state machine wait for `delay` after every command, before it reads the next
    /// command.
    pub fn slow_down(&self, delay: Duration) {
        *self.apply_delay.lock() = delay;
    }

    fn trace_snapshot(&self, server: ServerId, verb: &str, index: LogIndex) {
        let text = format_args!("{verb} at {index}");
        labrt::trace::emit(
            TraceEvent::Snapshot,
            self.observers.safety.trace_id(server),
            index,
            text,
        );
    }

    fn sleep_after_apply(&self) {
        let delay = *self.apply_delay.lock();
        if !delay.is_zero() {
            thread::sleep(delay);
        }
    }

    /// Returns the command applied at `index`, and the servers that have applied it since their
    /// last start.
    pub fn at(&self, index: LogIndex) -> Committed {
        let state = self.state.lock();
        let logged_command = state.log.at(index);
        let has_applied =
            |(_, last): &(ServerId, &LogIndex)| logged_command.is_some() && **last >= index;
        let progress = state.log.progress().iter().enumerate();
        let servers: Vec<ServerId> = progress.filter(has_applied).map(|(id, _)| id).collect();
        let command = logged_command.filter(|_| !servers.is_empty()).cloned();
        Committed { servers, command }
    }

    /// Returns every command that any server has applied since the test began, in log order.
    pub fn commands(&self) -> Vec<Command> {
        self.state.lock().log.commands().cloned().collect()
    }

    /// Returns, for each server, the last index that it has applied or restored from a snapshot
    /// since its last start.
    pub fn progress(&self) -> Vec<LogIndex> {
        self.state.lock().log.progress().to_vec()
    }

    fn record(&self, incarnation: Incarnation, instance: u64, message: ApplyMsg) {
        let server = incarnation.server;
        let recorded = {
            let mut state = self.state.lock();
            if state.current_instances[server] != instance {
                return;
            }
            let applied =
                protocol::trace::Applied { index: message.index, command: &message.command };
            labrt::trace::emit(
                TraceEvent::Apply,
                self.observers.safety.trace_id(server),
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
                let is_blank = |index| {
                    self.observers.safety.with_checkers(|checkers| checkers.may_be_blank_at(index))
                };
                if let Some(blank) = skipped.filter(|first| (*first..message.index).all(is_blank)) {
                    violation = blank_entries::explain_skipped_blank(violation, blank);
                } else if skipped.is_some() && self.observers.safety.compacts() {
                    violation.message += ". A server may skip entries only if it first sends a \
                                          snapshot to its state machine (§7)";
                }
                self.observers.fail_on_invalid_apply(server, message.index, &violation)
            }
        }
        self.observers.on_applied(incarnation, message.index, &message.command);
    }
}

impl AppliedState {
    /// Checks and records that `server` has restored a snapshot at `index`. If `data` is given, it
    /// must encode the [`Digest`] of the commands up to `index`. The error describes what is wrong
    /// with the snapshot.
    fn restore(&mut self, server: ServerId, index: LogIndex, data: Option<&[u8]>) -> SafetyResult {
        let last = self.log.progress()[server];
        let violation = |property, detail: String| {
            let message =
                format!("server {server} restored a snapshot of index {index}{detail} (§7)");
            Err(Violation::new(property, message))
        };
        if index < last {
            let detail = format!(
                ", but the server has already applied index {last}, so the snapshot is stale"
            );
            // Report a stale snapshot as a violation of a course rule. It is not unsafe, because
            // the server would apply the same commands again and reach the same states.
            let stale = violation(Property::NoGaps, detail);
            return stale.map_err(|error: Violation| error.of_rule(CourseRule::IndicesOnlyRise));
        }
        // Skip this check if there is no `data`, as in a lab that builds on Raft. The state machine
        // of such a lab may apply and save entries after its server has crashed. The checkers do
        // not see those entries.
        if data.is_some() && index > 0 && self.log.at(index).is_none() {
            let detail = ", but no server has applied the snapshot's index yet".to_owned();
            let hint = Part::TakingSnapshots
                .advise("how a server takes a snapshot, which must keep the service's index")
                .or_at([Part::SendingSnapshots]);
            return violation(Property::CommitRule, detail).map_err(|error| error.hint(hint));
        }
        let commands = || self.log.commands().take(index as usize);
        if let Some(data) = data.filter(|_| index > 0)
            && *commands().fold(Digest::default(), Digest::after).snapshot().data != *data
        {
            let detail = match Digest::read(data).map(Digest::index) {
                Some(other) if other != index => {
                    format!(", but the snapshot contains the data for index {other}")
                }
                _ if data.is_empty() => ", but the snapshot's data is empty".to_owned(),
                _ => ", but the snapshot's data does not match the commands that were applied up \
                      to the snapshot's index"
                    .to_owned(),
            };
            let hint = Part::TakingSnapshots
                .advise("how a server takes a snapshot, whose data must stay with its index")
                .or_at([Part::Saving]);
            return violation(Property::StateMachineSafety, detail)
                .map_err(|error| error.hint(hint));
        }
        self.log.skip_to(server, index);
        Ok(())
    }
}
