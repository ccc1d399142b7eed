//! Wraps a Raft server and a test state machine that takes snapshots, so that a node process can
//! host them. Solutions do not need this module.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use labapi::{Contract, Env, Events, Object, Submission, encode};
use labrpc::Service;
use labrpc::describe::Filter;
use labrt::channel::{self, Receiver};
use labrt::stall;
use labrt::thread::{self, Builder};
use labrt::time::Duration;
use serde::{Deserialize, Serialize};

use crate::object::{Answer, Call, Server};
use crate::{Command, Config, LogIndex, ServerId, Snapshot, Snapshots, Update, Updates};

/// A function that creates a Raft server with snapshot support.
pub type Make = Arc<dyn Fn(Config<Updates>) -> Arc<dyn Snapshots> + Send + Sync>;

/// The interface between a test and a Raft server with snapshot support. It covers one incarnation
/// of the server, from its start until it crashes or is killed.
#[derive(Debug)]
pub struct Compacting;

impl Contract for Compacting {
    const KIND: &'static str = "raft-snapshots";
    const DESCRIBED: Filter = Server::DESCRIBED;
    type Init = (ServerId, Compaction);
    type Call = Call;
    type Answer = Answer;
    type Event = Event;

    fn thread(call: &Call) -> Option<Cow<'static, str>> {
        Server::thread(call)
    }
}

/// Settings that control when the test's state machine takes snapshots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compaction {
    /// Number of commands between two snapshots.
    pub every: u64,
    /// Whether the state machine repeats its snapshot calls. After each new snapshot except the
    /// first, it passes the new snapshot to Raft again, and then the previous snapshot. This
    /// imitates a slow thread in a service.
    pub repeats: bool,
}

/// An event that a state machine reports to its test.
#[derive(Debug, Serialize, Deserialize)]
pub enum Event {
    /// The state machine received this update from its Raft server.
    Got(Update),
    /// The state machine is taking a snapshot at this log index.
    Takes(LogIndex),
}

/// The state of the test's state machine. It contains a hash of all applied commands, which lets a
/// test verify a snapshot.
#[derive(Clone, Copy, Debug, Default)]
pub struct Digest {
    index: LogIndex,
    hash: u64,
    /// Minimum size of a snapshot in bytes. With 0, snapshots are not padded and have only a few
    /// bytes.
    min_size: u64,
}

impl Digest {
    /// The prefix of the command that [`resize`](Self::resize) returns.
    const RESIZE_PREFIX: &str = "snapshot size ";

    /// Returns a command that changes the size of later snapshots. Their size is then at least
    /// `bytes`, and up to about 25 % more.
    pub fn resize(bytes: u32) -> Command {
        Command::from(format!("{}{bytes}", Self::RESIZE_PREFIX).as_str())
    }

    /// Returns the state that results from applying `command`.
    #[must_use]
    pub fn after(self, command: &Command) -> Self {
        let hash = labrt::trace::payload_hash(&encode(&(self.hash, command)));
        let new_size = match command {
            Command::Text(text) => {
                text.strip_prefix(Self::RESIZE_PREFIX).and_then(|digits| digits.parse().ok())
            }
            Command::Int(_) => None,
        };
        Self { index: self.index + 1, hash, min_size: new_size.unwrap_or(self.min_size) }
    }

    /// Encodes the state as a snapshot. The data is a string, so that it can be embedded in JSON.
    pub fn snapshot(self) -> Snapshot {
        let Self { index, hash, min_size } = self;
        let mut data = format!("{index}:{hash:x}");
        if min_size > 0 {
            let length = (min_size + hash % min_size.div_ceil(4)) as usize;
            // Pad with numbered blocks, so that a snapshot chunk at the wrong offset can be
            // detected.
            let mut block = 0_u64;
            while block == 0 || data.len() < length {
                data.extend([format!(":{min_size}:{block}"), format!(":{hash:x}").repeat(15)]);
                block += 1;
            }
        }
        Snapshot { index, data: data.into_bytes().into() }
    }

    /// Parses the state from the data of a snapshot. Returns `None` if the data is malformed.
    pub fn read(data: &[u8]) -> Option<Self> {
        let mut fields = str::from_utf8(data).ok()?.split(':');
        Some(Self {
            index: fields.next()?.parse().ok()?,
            hash: u64::from_str_radix(fields.next()?, 16).ok()?,
            min_size: fields.next().map_or(Some(0), |size| size.parse().ok())?,
        })
    }

    /// Returns the number of commands that have been applied.
    pub fn index(self) -> LogIndex {
        self.index
    }
}

/// Adds a Raft implementation with snapshot support to `submission`.
pub fn implement(submission: Submission, make: Make) -> Submission {
    submission.implement::<Compacting, _>(move |(me, compaction), env| {
        let Env { peers, storage, events } = env;
        let (apply, updates) = channel::bounded(0);
        let raft = make(Config { peers, me, persister: storage, apply: apply.into() });
        Arc::new(HostedServer {
            raft,
            compaction,
            updates,
            events,
            apply_delay_ns: AtomicU64::new(0),
        })
    })
}

struct HostedServer {
    raft: Arc<dyn Snapshots>,
    compaction: Compaction,
    updates: Receiver<Update>,
    events: Events<Event>,
    /// Time for which the state machine sleeps after each update, in nanoseconds.
    apply_delay_ns: AtomicU64,
}

impl HostedServer {
    fn run_state_machine(&self) {
        let (mut state, mut last_snapshot) = (Digest::default(), Digest::default());
        while let Ok(update) = self.updates.recv() {
            match &update {
                Update::Command(message) => state = state.after(&message.command),
                // Malformed snapshot data is not reported here, because the test checks the data
                // itself.
                Update::Snapshot(snapshot) => {
                    state = Digest::read(&snapshot.data).unwrap_or_default();
                    last_snapshot = state;
                }
            }
            self.events.emit(Event::Got(update));
            let delay_ns = self.apply_delay_ns.load(Ordering::Relaxed);
            if delay_ns > 0 {
                thread::sleep(Duration::from_nanos(delay_ns));
            }
            if state.index - last_snapshot.index >= self.compaction.every {
                self.events.emit(Event::Takes(state.index));
                self.raft.snapshot(state.snapshot());
                if self.compaction.repeats && last_snapshot.index > 0 {
                    self.raft.snapshot(state.snapshot());
                    self.raft.snapshot(last_snapshot.snapshot());
                }
                last_snapshot = state;
            }
        }
    }
}

impl Object<Compacting> for HostedServer {
    fn call(&self, call: Call) -> Answer {
        match call {
            Call::Start(command) => return Answer::Started(self.raft.start(command)),
            Call::Leads => {
                let (term, is_leader) = stall::exempt(|| self.raft.state());
                return Answer::Leads(term, is_leader);
            }
            Call::Inspect => return Answer::Inspected(stall::exempt(|| self.raft.inspect())),
            Call::Kill => stall::exempt(|| self.raft.kill()),
            Call::Pace(pace) => {
                self.apply_delay_ns.store(pace.as_nanos() as u64, Ordering::Relaxed);
            }
            _ => return Answer::Declined,
        }
        Answer::Done
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        Arc::clone(&self.raft).services()
    }

    fn ready(self: Arc<Self>) {
        Builder::new().name("state machine").spawn(move || self.run_state_machine());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_restored_from_a_snapshot_behaves_like_the_original() {
        for bytes in [0, 1, 20_000] {
            let state = Digest::default().after(&Digest::resize(bytes)).after(&7.into());
            let data = state.snapshot().data;
            assert!((bytes as usize..bytes as usize * 5 / 4 + 300).contains(&data.len()));
            let restored = Digest::read(&data).expect("a state");
            assert_eq!(restored.after(&8.into()).snapshot(), state.after(&8.into()).snapshot());
        }
    }
}
