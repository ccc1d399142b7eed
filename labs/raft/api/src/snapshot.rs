//! Log compaction (§7), an optional part of the contract.

use std::sync::Arc;

use labapi::Events;
use labrt::channel::Sender;
use serde::{Deserialize, Serialize};

use crate::{ApplyMsg, Config, LogIndex, Raft, State, Term};

/// The state of a state machine after the entry at `index`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// The last entry that it includes.
    pub index: LogIndex,
    /// The state machine's bytes, which are opaque to Raft.
    pub data: Arc<[u8]>,
}

/// A server's update to its state machine. Indices only rise: a command follows the index before
/// it, and a snapshot skips ahead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Update {
    /// The next committed entry.
    Command(ApplyMsg),
    /// Replaces the whole state. A server that restarts with a snapshot sends that first.
    Snapshot(Snapshot),
}

impl Update {
    /// Returns the index that a state machine has reached once it has applied this update.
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

/// The sender through which a Raft hands commands and snapshots to its state machine.
///
/// Make it from the sender of a channel of [`Update`]s. A plain [`Config`] converts into one with
/// this, so that a Raft needs only one constructor.
///
/// ```
/// use raft_api::{Snapshot, Update, Updates};
///
/// let (sender, state_machine) = labrt::channel::unbounded::<Update>();
/// let updates = Updates::from(sender).reporting(|update| assert_eq!(update.index(), 7));
///
/// updates.send(Snapshot { index: 7, data: [1, 2, 3].into() }).unwrap();
/// assert_eq!(state_machine.recv().unwrap().index(), 7);
/// ```
#[derive(Clone, Debug)]
pub struct Updates {
    channel: Channel,
    /// Where the checkers learn of each update, in a lab that builds on Raft.
    report: Option<Events<Update>>,
}

#[derive(Clone, Debug)]
enum Channel {
    Commands(Sender<ApplyMsg>),
    All(Sender<Update>),
}

/// The error of [`Updates::send`]: the state machine has dropped its receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Closed;

impl Updates {
    /// Also calls `report` with each update, before the state machine gets it. A reported snapshot
    /// has no data. A lab that builds on Raft passes the updates on to Raft's checkers.
    #[must_use]
    pub fn reporting(self, report: impl Fn(Update) + Send + Sync + 'static) -> Self {
        Self { report: Some(Events::new(report)), ..self }
    }

    /// Hands a command or a snapshot to the state machine. It may block, and meanwhile the state
    /// machine may call [`Snapshots::snapshot`]: do not hold the server's lock.
    ///
    /// # Errors
    /// When the state machine has ended.
    #[track_caller]
    pub fn send(&self, update: impl Into<Update>) -> Result<(), Closed> {
        let update = update.into();
        if let Some(report) = &self.report {
            report.emit(match &update {
                Update::Command(_) => update.clone(),
                Update::Snapshot(it) => Snapshot { index: it.index, data: Arc::default() }.into(),
            });
        }
        match (&self.channel, update) {
            (Channel::All(to), update) => to.send(update).map_err(|_| Closed),
            (Channel::Commands(to), Update::Command(it)) => to.send(it).map_err(|_| Closed),
            (Channel::Commands(_), Update::Snapshot(_)) => {
                panic!("a snapshot is sent to a state machine that has never taken one")
            }
        }
    }
}

impl From<Sender<Update>> for Updates {
    fn from(sender: Sender<Update>) -> Self {
        Self { channel: Channel::All(sender), report: None }
    }
}

impl From<Config> for Config<Updates> {
    fn from(Config { peers, me, persister, apply }: Config) -> Self {
        let apply = Updates { channel: Channel::Commands(apply), report: None };
        Self { peers, me, persister, apply }
    }
}

/// A Raft that compacts its log. It serves [`INSTALL_SNAPSHOT`](crate::INSTALL_SNAPSHOT), too.
///
/// Term, vote, snapshot and log go into one [`save`](crate::Persister::save): a crash between two
/// saves would leave a log that does not fit its snapshot.
pub trait Snapshots: Raft {
    /// Creates a server from `config`, restores what its persister holds, and starts its threads.
    /// It returns at once. [`Raft::make`] can be `Self::make_with_snapshots(config.into())`.
    ///
    /// A lab that builds on Raft calls it where its own server is made. That server must also offer
    /// [`Raft::services`] to its peers, and leave the storage to Raft.
    ///
    /// ```
    /// use std::sync::Arc;
    ///
    /// use labapi::Env;
    /// use labrt::channel::{self, Receiver};
    /// use raft_api::{Config, ServerId, Snapshots, Update, Updates};
    ///
    /// /// Returns the Raft of server `me`, and the updates for its state machine.
    /// fn start_raft<R: Snapshots>(me: ServerId, env: Env<Update>) -> (Arc<R>, Receiver<Update>) {
    ///     let Env { peers, storage, events, .. } = env;
    ///     let (sender, updates) = channel::bounded(0);
    ///     // Raft's checkers learn of each update as an event.
    ///     let apply = Updates::from(sender).reporting(move |update| events.emit(update));
    ///     (R::make_with_snapshots(Config { peers, me, persister: storage, apply }), updates)
    /// }
    /// ```
    fn make_with_snapshots(config: Config<Updates>) -> Arc<Self>
    where
        Self: Sized;

    /// The state machine has taken `snapshot`: the server saves it and discards the entries that it
    /// includes. One that is no later than the server's own changes nothing.
    fn snapshot(&self, snapshot: Snapshot);

    /// Returns the server's state for the checkers. With `None`, the default, they judge only its
    /// traffic. Nobody asks a server that was killed.
    fn inspect(&self) -> Option<Compacted> {
        None
    }
}

/// The state of a server whose log begins after a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compacted {
    /// The last index that the snapshot includes; 0 where there is none.
    pub last_included_index: LogIndex,
    /// Term of the entry there.
    pub last_included_term: Term,
    /// The state, whose `log` has only the entries after that.
    pub state: State,
}
