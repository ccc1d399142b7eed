//! A server with a state machine that takes snapshots, as an object that a node can host. Solutions
//! need nothing of this.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use labapi::{Contract, Env, Events, Object, Submission, encode};
use labrpc::Service;
use labrpc::describe::Filter;
use labrt::channel::{self, Receiver};
use labrt::thread::{self, Builder};
use labrt::time::Duration;
use serde::{Deserialize, Serialize};

use crate::object::{Answer, Call, Server};
use crate::{Command, Config, LogIndex, ServerId, Snapshot, Snapshots, Update, Updates};

/// Makes a server.
pub type Make = Arc<dyn Fn(Config<Updates>) -> Arc<dyn Snapshots> + Send + Sync>;

/// The contract of one life of one server.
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

/// When a state machine takes snapshots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compaction {
    /// After so many commands since its last.
    pub every: u64,
    /// Whether it then hands in the snapshot before once more, as a slow thread of a service might.
    pub repeats: bool,
}

/// An event that a state machine reports to its test.
#[derive(Debug, Serialize, Deserialize)]
pub enum Event {
    /// The state machine received this update from its server.
    Got(Update),
    /// It takes a snapshot at this index.
    Takes(LogIndex),
}

/// The state of a state machine: a hash of its commands, by which a test can check a snapshot.
#[derive(Clone, Copy, Debug, Default)]
pub struct Digest {
    index: LogIndex,
    hash: u64,
    /// The least size of its snapshots in bytes; 0 for a few bytes.
    size: u64,
}

impl Digest {
    /// The prefix of the command that [`resize`](Self::resize) makes.
    const RESIZE: &str = "snapshot size ";

    /// A command after which snapshots have between `bytes` and a quarter more.
    pub fn resize(bytes: u32) -> Command {
        Command::from(format!("{}{bytes}", Self::RESIZE).as_str())
    }

    /// The state after one more command.
    #[must_use]
    pub fn after(self, command: &Command) -> Self {
        let hash = labrt::trace::payload_hash(&encode(&(self.hash, command)));
        let size = match command {
            Command::Text(text) => text.strip_prefix(Self::RESIZE).and_then(|it| it.parse().ok()),
            Command::Int(_) => None,
        };
        Self { index: self.index + 1, hash, size: size.unwrap_or(self.size) }
    }

    /// Encodes the state as a snapshot. The data is text, so that it fits into JSON.
    pub fn snapshot(self) -> Snapshot {
        let Self { index, hash, size } = self;
        let mut data = format!("{index}:{hash:x}");
        if size > 0 {
            let length = (size + hash % size.div_ceil(4)) as usize;
            // Each block differs from all others, so a chunk in the wrong place shows.
            let mut block = 0_u64;
            while block == 0 || data.len() < length {
                data.extend([format!(":{size}:{block}"), format!(":{hash:x}").repeat(15)]);
                block += 1;
            }
        }
        Snapshot { index, data: data.into_bytes().into() }
    }

    /// The state in the data of a snapshot; none for data that no state machine has made.
    pub fn read(data: &[u8]) -> Option<Self> {
        let mut fields = str::from_utf8(data).ok()?.split(':');
        Some(Self {
            index: fields.next()?.parse().ok()?,
            hash: u64::from_str_radix(fields.next()?, 16).ok()?,
            size: fields.next().map_or(Some(0), |size| size.parse().ok())?,
        })
    }

    /// The number of its commands.
    pub fn index(self) -> LogIndex {
        self.index
    }
}

/// Adds a Raft with snapshots to `submission`.
pub fn implement(submission: Submission, make: Make) -> Submission {
    submission.implement::<Compacting, _>(move |(me, compaction), env| {
        let Env { peers, storage, events } = env;
        let (apply, updates) = channel::bounded(0);
        let raft = make(Config { peers, me, persister: storage, apply: apply.into() });
        Arc::new(Running { raft, compaction, updates, events, pace_ns: AtomicU64::new(0) })
    })
}

struct Running {
    raft: Arc<dyn Snapshots>,
    compaction: Compaction,
    updates: Receiver<Update>,
    events: Events<Event>,
    pace_ns: AtomicU64,
}

impl Running {
    fn run_state_machine(&self) {
        let (mut state, mut saved) = (Digest::default(), Digest::default());
        while let Ok(update) = self.updates.recv() {
            match &update {
                Update::Command(message) => state = state.after(&message.command),
                // The test refuses other data.
                Update::Snapshot(snapshot) => {
                    state = Digest::read(&snapshot.data).unwrap_or_default();
                    saved = state;
                }
            }
            self.events.emit(Event::Got(update));
            let pace_ns = self.pace_ns.load(Ordering::Relaxed);
            if pace_ns > 0 {
                thread::sleep(Duration::from_nanos(pace_ns));
            }
            if state.index - saved.index >= self.compaction.every {
                self.events.emit(Event::Takes(state.index));
                self.raft.snapshot(state.snapshot());
                if self.compaction.repeats && saved.index > 0 {
                    self.raft.snapshot(state.snapshot());
                    self.raft.snapshot(saved.snapshot());
                }
                saved = state;
            }
        }
    }
}

impl Object<Compacting> for Running {
    fn call(&self, call: Call) -> Answer {
        match call {
            Call::Start(command) => return Answer::Started(self.raft.start(command)),
            Call::Leads => {
                let (term, leads) = self.raft.state();
                return Answer::Leads(term, leads);
            }
            Call::Inspect => return Answer::Inspected(self.raft.inspect()),
            Call::Kill => self.raft.kill(),
            Call::Pace(pace) => self.pace_ns.store(pace.as_nanos() as u64, Ordering::Relaxed),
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
    fn a_restored_state_goes_on_like_the_one_that_was_saved() {
        for bytes in [0, 1, 20_000] {
            let state = Digest::default().after(&Digest::resize(bytes)).after(&7.into());
            let data = state.snapshot().data;
            assert!((bytes as usize..bytes as usize * 5 / 4 + 300).contains(&data.len()));
            let restored = Digest::read(&data).expect("a state");
            assert_eq!(restored.after(&8.into()).snapshot(), state.after(&8.into()).snapshot());
        }
    }
}
