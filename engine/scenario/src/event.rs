//! Defines the events of a scenario. Each event has a time, an action and usually a target.

use crate::stall::Stall;

/// A time since the start of the cluster, in milliseconds on the run's clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Millis(pub u32);

/// An action that a scenario performs at a given time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The time at which the action is performed.
    pub at: Millis,
    /// The action to perform.
    pub action: Action,
}

/// The action of a scenario event. Servers are numbered from 0.
///
/// An action without a matching target has no effect. Examples are crashing the leader while there
/// is no leader, and starting a server while all servers are running.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Submits new commands to servers, so that the cluster agrees on them.
    Submit {
        /// The servers that receive the commands. If there are several servers, each receives a
        /// different command.
        to: Victim,
        /// Number of commands that are submitted in immediate succession, at least 1.
        count: u32,
    },
    /// Makes clients perform calls, one after the other. A client that is still waiting for an
    /// earlier call makes no new call.
    Call {
        /// The clients that make the calls, either a [`Victim::Client`] or [`Victim::Clients`].
        client: Victim,
        /// Whether the calls read or write.
        access: Access,
        /// Number of calls, at least 1.
        count: u32,
    },
    /// Crashes the servers as in a power failure. Their persisted state survives.
    Crash(Victim),
    /// Crashes the servers and restarts them immediately.
    Restart(Victim),
    /// Waits until any server has saved its state `nth` more times, and crashes that server
    /// immediately after the save. The wait works in the same way as for [`Victim::Next`].
    CrashAfterSave {
        /// The number of the save after which the server crashes, from 1 to [`MAX_SAVES`].
        nth: u32,
        /// Whether the server restarts immediately after the crash.
        restarts: bool,
    },
    /// Starts servers that have crashed.
    Start(Back),
    /// Disconnects the servers from all other servers.
    Disconnect(Victim),
    /// Reconnects servers that were disconnected.
    Connect(Back),
    /// Partitions the network, so that each server reaches only the servers in its own group.
    ///
    /// The servers that are in no group form one additional group. A server that is listed in two
    /// groups belongs to the first.
    Partition(Vec<Vec<Victim>>),
    /// Drops the calls that the server `from` makes to the server `to`. Calls in the opposite
    /// direction still arrive, and so do their replies.
    Cut {
        /// The server whose calls are dropped.
        from: Victim,
        /// The server that does not receive the calls.
        to: Victim,
    },
    /// Drops all messages from one server or client to another, both requests and replies.
    CutWithReplies {
        /// The server or client whose messages are dropped.
        from: Victim,
        /// The server or client that does not receive the messages.
        to: Victim,
    },
    /// Drops all messages between two servers or clients, in both directions.
    CutBothWays(Victim, Victim),
    /// Removes all partitions and link cuts, and reconnects every running server.
    Heal,
    /// Makes the network hold back the matching messages until they are released or discarded.
    Hold(Messages),
    /// Delivers messages that the network has held back.
    Release(Holds),
    /// Drops messages that the network has held back.
    Discard(Holds),
    /// Suspends all threads of the servers. The servers' clocks keep running.
    Pause(Victim),
    /// Resumes paused servers.
    Resume(Back),
    /// Makes the servers' clocks run fast by the given percentage, or slow if it is negative. The
    /// absolute value is at most [`MAX_DRIFT_PERCENT`].
    Drift(Victim, i32),
    /// Pauses the scenario until any server performs the given action, such as winning an election.
    /// The next events of the scenario happen at that moment. This event injects no fault. It has
    /// the same timeout as [`Victim::Next`], and delays later events in the same way.
    Wait(Trigger),
    /// Makes the threads of all servers often stall at one place in the submission's code. The
    /// fault lasts until the next stall event, or until the end of the safety phase.
    Stall(Stall),
}

/// The maximum clock drift in percent that a lab's solution has to tolerate. `labrt` uses the same
/// bound.
pub const MAX_DRIFT_PERCENT: i32 = 10;

/// Specifies whether a client's call reads or writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// The call reads a value.
    Read,
    /// The call writes a new value.
    Write,
}

/// A filter that selects the messages that `Action::Hold` holds back. A field that is `None`
/// matches all messages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Messages {
    /// Whether the filter selects replies (`true`) or requests (`false`).
    pub are_replies: bool,
    /// The RPC method of the messages, with or without the service name.
    pub method: Option<String>,
    /// The sender of the messages. The sender of a reply is the server that was called.
    pub from: Option<Victim>,
    /// The receiver of the messages.
    pub to: Option<Victim>,
    /// The length of the period in which matching messages are captured. The captured messages are
    /// held back until they are released or discarded. Later messages are delivered normally.
    pub during: Option<Millis>,
}

/// Selects the active holds that `Action::Release` or `Action::Discard` ends. Each `Action::Hold`
/// starts one hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Holds {
    /// The active hold that started first.
    Oldest,
    /// All active holds.
    All,
}

/// The servers or clients that an action targets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Victim {
    /// The leader at the time of the event, as the lab determines it. In Raft, this is the server
    /// with the highest term among the running servers that claim to be leader.
    Leader,
    /// The server with this index.
    Server(usize),
    /// The client with this index, starting at 0.
    Client(usize),
    /// Every client.
    Clients,
    /// Every running server except the leader. If there is no leader, all running servers.
    Others,
    /// Every running server.
    All,
    /// The next server that performs the given trigger action.
    ///
    /// The scenario waits for the trigger for at most [`TRIGGER_TIMEOUT`], and continues as soon as
    /// the trigger occurs. All later events are delayed by the waiting time.
    Next(Trigger),
    /// The servers that have this lab-defined role, or belong to this lab-defined group, at the
    /// time of the event.
    Role(&'static str),
}

/// Maximum number of saves that `Action::CrashAfterSave` can wait for.
pub const MAX_SAVES: u32 = 9;

/// Maximum time for which a scenario waits for one [trigger](Trigger). This is enough for one or
/// two elections.
pub const TRIGGER_TIMEOUT: Millis = Millis(1_000);
/// Maximum total time for which a scenario waits for triggers. After this time is used up, an event
/// that would wait for a trigger has no effect.
pub const TRIGGER_TIMEOUT_IN_ALL: Millis = Millis(10_000);

/// A server's action that an event can wait for. A fault immediately after such an action reveals
/// state that the server has not persisted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trigger {
    /// The server requests votes as a candidate.
    Stands,
    /// The server votes for another server.
    Votes,
    /// The server rejects a request from a candidate or a leader.
    Refuses,
    /// The server accepts entries from a leader.
    Follows,
    /// The server starts to send messages as a leader.
    Wins,
    /// The server rejects an AppendEntries of its current leader, so its log needs a repair.
    RefusesEntries,
    /// The server accepts entries for the first time since it rejected an AppendEntries.
    AcknowledgesRepair,
    /// The server answers an InstallSnapshot of its current leader.
    InstallsSnapshot,
}

impl Trigger {
    /// The triggers that occur in any run with elections and commands. The list does not include
    /// the triggers that occur only while a log is repaired.
    pub const ALL: [Self; 5] =
        [Self::Stands, Self::Votes, Self::Refuses, Self::Follows, Self::Wins];

    /// The triggers that occur while a leader repairs a follower's log.
    const DURING_REPAIR: [Self; 3] =
        [Self::RefusesEntries, Self::AcknowledgesRepair, Self::InstallsSnapshot];

    /// Returns the trigger that a scenario's text calls `word`.
    pub(crate) fn from_word(word: &str) -> Option<Self> {
        Self::ALL.into_iter().chain(Self::DURING_REPAIR).find(|trigger| trigger.who() == word)
    }

    /// Returns whether a wait for this trigger ends when a server performs `action`. For example,
    /// a wait for `Refuses` also ends at `RefusesEntries`, which is a special case of `Refuses`.
    #[doc(hidden)]
    pub fn is_fired_by(self, action: Self) -> bool {
        self == action
            || matches!(
                (self, action),
                (Self::Refuses, Self::RefusesEntries) | (Self::Follows, Self::AcknowledgesRepair)
            )
    }

    /// Returns the word for the triggering server in a scenario's text, such as `voter`.
    pub const fn who(self) -> &'static str {
        match self {
            Self::Stands => "candidate",
            Self::Votes => "voter",
            Self::Refuses => "refuser",
            Self::Follows => "follower",
            Self::Wins => "winner",
            Self::RefusesEntries => "entry-refuser",
            Self::AcknowledgesRepair => "repaired-follower",
            Self::InstallsSnapshot => "snapshot-installer",
        }
    }
}

/// Selects the servers that an action restarts, reconnects or resumes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Back {
    /// The server that has been crashed, disconnected or paused for the longest time.
    Longest,
    /// The server with this index.
    Server(usize),
    /// All servers that are crashed, disconnected or paused, depending on the action.
    All,
}

impl Action {
    /// Returns the servers that this action refers to by index.
    pub fn servers(&self) -> Vec<usize> {
        let server_index =
            |victim| if let Victim::Server(server) = victim { Some(server) } else { None };
        self.victims().into_iter().filter_map(server_index).collect()
    }

    /// Returns the clients that this action refers to by index.
    pub fn clients(&self) -> Vec<usize> {
        let client_index =
            |victim| if let Victim::Client(client) = victim { Some(client) } else { None };
        self.victims().into_iter().filter_map(client_index).collect()
    }

    /// Returns whether every server and client that this action refers to exists in a cluster of
    /// the given size.
    pub fn fits(&self, servers: usize, clients: usize) -> bool {
        self.victims().into_iter().all(|victim| victim.exists_in(servers, clients))
    }

    pub(crate) fn victims(&self) -> Vec<Victim> {
        match *self {
            Self::Submit { to: victim, .. }
            | Self::Call { client: victim, .. }
            | Self::Crash(victim)
            | Self::Restart(victim)
            | Self::Disconnect(victim)
            | Self::Pause(victim)
            | Self::Drift(victim, _) => vec![victim],
            Self::Start(back) | Self::Connect(back) | Self::Resume(back) => match back {
                Back::Server(server) => vec![Victim::Server(server)],
                Back::Longest | Back::All => Vec::new(),
            },
            Self::Partition(ref groups) => groups.concat(),
            Self::Cut { from, to }
            | Self::CutWithReplies { from, to }
            | Self::CutBothWays(from, to) => vec![from, to],
            Self::Hold(Messages { from, to, .. }) => from.into_iter().chain(to).collect(),
            Self::Wait(trigger) => vec![Victim::Next(trigger)],
            Self::Heal
            | Self::CrashAfterSave { .. }
            | Self::Release(_)
            | Self::Discard(_)
            | Self::Stall(_) => Vec::new(),
        }
    }
}

impl Victim {
    /// Returns whether this target exists in a cluster with the given numbers of servers and
    /// clients.
    pub fn exists_in(self, servers: usize, clients: usize) -> bool {
        match self {
            Self::Server(server) => server < servers,
            Self::Client(client) => client < clients,
            Self::Clients => clients > 0,
            Self::Leader | Self::Others | Self::All | Self::Next(_) | Self::Role(_) => true,
        }
    }
}
