//! Defines the optional API for log compaction (§7).

use std::sync::Arc;

use labapi::Events;
use labrt::channel::Sender;
use serde::{Deserialize, Serialize};

use crate::{ApplyMsg, Config, LogIndex, Raft, State, Term};

/// The state of a state machine after it has applied all entries up to and including `index`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// Index of the last log entry that the snapshot includes.
    pub index: LogIndex,
    /// The serialized state of the state machine. Raft does not interpret these bytes.
    pub data: Arc<[u8]>,
}

/// A command or snapshot that a Raft server sends to its state machine.
///
/// The indices of successive updates must increase. A command has the index directly after the
/// previous update. A snapshot may skip ahead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Update {
    /// The next committed entry.
    Command(ApplyMsg),
    /// A snapshot that replaces the state machine's whole state. A server that restarts with a
    /// saved snapshot must send that snapshot first.
    Snapshot(Snapshot),
}

impl Update {
    /// Returns the last log index that the state machine has applied after this update.
    pub fn index(&self) -> LogIndex {
        match self {
            Self::Command(ApplyMsg { index, .. }) | Self::Snapshot(Snapshot { index, .. }) => {
                *index
            }
        }
    }
}

impl From<ApplyMsg> for Update {
    fn from(message: ApplyMsg) -> Self {
        Self::Command(message)
    }
}

impl From<Snapshot> for Update {
    fn from(snapshot: Snapshot) -> Self {
        Self::Snapshot(snapshot)
    }
}

/// The sender through which a Raft server passes commands and snapshots to its state machine.
///
/// Create it from the sender of a channel of [`Update`]s. A plain [`Config`] can also be converted
/// into a `Config<Updates>`, so a Raft needs only one constructor.
///
/// ```
/// # use raft_api::{Snapshot, Update, Updates};
/// let (sender, state_machine) = labrt::channel::unbounded::<Update>();
/// let updates = Updates::from(sender).reporting(|update| assert_eq!(update.index(), 7));
///
/// updates.send(Snapshot { index: 7, data: [1, 2, 3].into() }).unwrap();
/// assert_eq!(state_machine.recv().unwrap().index(), 7);
/// ```
#[derive(Clone, Debug)]
pub struct Updates {
    channel: Channel,
    /// A callback that reports each update to the Raft checkers, in a lab that builds on Raft.
    report: Option<Events<Update>>,
}

#[derive(Clone, Debug)]
enum Channel {
    Commands(Sender<ApplyMsg>),
    Updates(Sender<Update>),
}

/// The error that [`Updates::send`] returns if the state machine has dropped its receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Closed;

impl Updates {
    /// Adds the callback `report`, which is called with each update before the state machine
    /// receives it. Snapshots are reported without their data. A lab that builds on Raft uses the
    /// callback to forward updates to the Raft checkers.
    #[must_use]
    pub fn reporting(self, report: impl Fn(Update) + Send + Sync + 'static) -> Self {
        Self { report: Some(Events::new(report)), ..self }
    }

    /// Sends a command or a snapshot to the state machine.
    ///
    /// Do not hold the server's lock while calling this method. The call may block, and the state
    /// machine may call [`Snapshots::snapshot`] in the meantime.
    ///
    /// # Errors
    /// Returns `Closed` if the state machine has dropped its receiver.
    #[track_caller]
    pub fn send(&self, update: impl Into<Update>) -> Result<(), Closed> {
        let update = update.into();
        if let Some(report) = &self.report {
            report.emit(match &update {
                Update::Command(_) => update.clone(),
                Update::Snapshot(snapshot) => {
                    Snapshot { index: snapshot.index, data: Arc::default() }.into()
                }
            });
        }
        match (&self.channel, update) {
            (Channel::Updates(sender), update) => sender.send(update).map_err(|_| Closed),
            (Channel::Commands(sender), Update::Command(message)) => {
                sender.send(message).map_err(|_| Closed)
            }
            (Channel::Commands(_), Update::Snapshot(_)) => {
                panic!(
                    "Raft sent a snapshot to a state machine that never takes snapshots and \
                     accepts only commands. A state machine with snapshots must create its server \
                     with `make_with_snapshots`"
                )
            }
        }
    }
}

impl From<Sender<Update>> for Updates {
    fn from(sender: Sender<Update>) -> Self {
        Self { channel: Channel::Updates(sender), report: None }
    }
}

impl From<Config> for Config<Updates> {
    fn from(Config { peers, me, persister, apply }: Config) -> Self {
        let apply = Updates { channel: Channel::Commands(apply), report: None };
        Self { peers, me, persister, apply }
    }
}

/// A Raft server that supports log compaction. It must also serve
/// [`INSTALL_SNAPSHOT`](crate::INSTALL_SNAPSHOT).
///
/// Write the term, vote, snapshot and log in a single [`save`](crate::Persister::save). A crash
/// between two separate saves would leave a log that does not match the snapshot.
pub trait Snapshots: Raft {
    /// Creates a server, restores its state from `config.persister`, and starts its threads. This
    /// function must return quickly. You can implement [`Raft::make`] as
    /// `Self::make_with_snapshots(config.into())`.
    ///
    /// A lab that builds on Raft calls this function when it creates its own server. The lab's
    /// server must also offer [`Raft::services`] to its peers. It must not use the stable storage
    /// itself, because Raft uses that storage.
    ///
    /// This example is for such a lab. Other programs need neither `labapi` nor `reporting`.
    ///
    /// ```
    /// use std::sync::Arc;
    ///
    /// use labapi::Env;
    /// use labrt::channel::{self, Receiver};
    /// # use raft_api::{Config, ServerId, Snapshots, Update, Updates};
    ///
    /// /// Returns the Raft of server `me`, and the updates for its state machine.
    /// fn start_raft<R: Snapshots>(me: ServerId, env: Env<Update>) -> (Arc<R>, Receiver<Update>) {
    ///     let Env { peers, storage, events, .. } = env;
    ///     let (sender, updates) = channel::bounded(0);
    ///     // Report each update to the Raft checkers as an event.
    ///     let apply = Updates::from(sender).reporting(move |update| events.emit(update));
    ///     (R::make_with_snapshots(Config { peers, me, persister: storage, apply }), updates)
    /// }
    /// ```
    fn make_with_snapshots(config: Config<Updates>) -> Arc<Self>
    where
        Self: Sized;

    /// Saves a `snapshot` that the state machine has taken, and discards the log entries that it
    /// includes. Does nothing if the snapshot is not newer than the server's current snapshot.
    fn snapshot(&self, snapshot: Snapshot);

    /// Returns the server's internal state for the checkers. The default returns `None`. The
    /// checkers then verify only what is visible from outside, such as the server's network
    /// traffic. This method is never called after the server has been killed.
    fn inspect(&self) -> Option<Compacted> {
        None
    }
}

/// The state of a server whose log may have been shortened by a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compacted {
    /// Index of the last entry that the snapshot includes, or 0 if there is no snapshot.
    pub last_included_index: LogIndex,
    /// Term of the entry at `last_included_index`.
    pub last_included_term: Term,
    /// The server's state. Its `log` contains only the entries after `last_included_index`.
    pub state: State,
}
