//! Events of a scenario: what is done, to whom and when.

/// A time since the start of the cluster, in milliseconds on the clock in use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Millis(pub u32);

/// Something that happens at a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// When.
    pub at: Millis,
    /// What.
    pub action: Action,
}

/// Action of an event. Servers are numbered from 0.
///
/// An action that finds nobody does nothing: a crash of the leader while there is none, a start
/// while all run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Servers are asked to agree on fresh commands.
    Submit {
        /// The servers that are asked. With several servers, each gets a command of its own.
        to: Victim,
        /// How often, one right after the other; at least 1.
        count: u32,
    },
    /// Clients make calls, one after the other. A client that is still in a call makes none.
    Call {
        /// A [`Victim::Client`], or [`Victim::Clients`].
        client: Victim,
        /// Whether the calls read or write.
        access: Access,
        /// How many; at least 1.
        count: u32,
    },
    /// Servers lose power. What they had saved stays.
    Crash(Victim),
    /// Servers lose power, and start again at once.
    Restart(Victim),
    /// The first server that saves for the n-th time from now, counted from 1, loses power right
    /// after that save. The scenario waits for it as for a [`Victim::Next`].
    CrashAfterSave {
        /// The number of the save, up to [`MAX_SAVES`].
        nth: u32,
        /// Whether the server starts again at once.
        restarts: bool,
    },
    /// Servers start again.
    Start(Back),
    /// Servers are cut off from all others.
    Disconnect(Victim),
    /// Servers are connected again.
    Connect(Back),
    /// From now on servers reach only those of their own group. Servers in no group are one more
    /// group; a server in two groups is in the first of them.
    Partition(Vec<Vec<Victim>>),
    /// Calls from one server do not reach another. The other direction stays as it is: a call of
    /// the second to the first arrives, and so does its reply.
    Cut {
        /// The one whose calls get lost.
        from: Victim,
        /// The one whom they do not reach.
        to: Victim,
    },
    /// Nothing travels from one server or client to another: no request and no reply.
    CutWithReplies {
        /// The one whose messages get lost.
        from: Victim,
        /// The one whom they do not reach.
        to: Victim,
    },
    /// Nothing travels between two servers or clients.
    CutBothWays(Victim, Victim),
    /// Ends all partitions and cuts, and connects every server that runs.
    Heal,
    /// The network holds these messages until they are released or discarded.
    Hold(Messages),
    /// Held messages arrive.
    Release(Holds),
    /// Held messages are lost.
    Discard(Holds),
    /// No thread of these servers runs any more, while their clocks go on.
    Pause(Victim),
    /// Paused servers go on.
    Resume(Back),
    /// From now on the clocks of these servers run fast by so many percent, or slow if that is
    /// negative; at most by [`MAX_DRIFT_PERCENT`].
    Drift(Victim, i32),
}

/// The bound on a clock's drift that labs are promised; `labrt` has the same.
pub const MAX_DRIFT_PERCENT: i32 = 10;

/// What a client's call does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// It reads.
    Read,
    /// It writes a fresh value.
    Write,
}

/// The messages that a hold takes. A `None` does not narrow the choice.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Messages {
    /// Whether they are replies, and not requests.
    pub are_replies: bool,
    /// Their method, with or without its service.
    pub method: Option<String>,
    /// Their sender. A reply is sent by the server that was called.
    pub from: Option<Victim>,
    /// Their receiver.
    pub to: Option<Victim>,
    /// For how long messages are taken. Later ones pass.
    pub during: Option<Millis>,
}

/// The holds that end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Holds {
    /// The one that began first.
    Oldest,
    /// All of them.
    All,
}

/// Servers or clients to which something is done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Victim {
    /// The leader at that moment: of the servers that run and claim to lead, the one of the highest
    /// term.
    Leader,
    /// This server.
    Server(usize),
    /// This client, counted from 0.
    Client(usize),
    /// Every client.
    Clients,
    /// Every server that runs but the leader; every one when nobody leads.
    Others,
    /// Every server that runs.
    All,
    /// The next server to do this. The scenario waits for it, for at most [`TRIGGER_TIMEOUT`], and
    /// goes on at that very moment: all later events come as much later.
    Next(Trigger),
    /// The servers that have this role of the lab's at that moment, or are in this group.
    Role(&'static str),
}

/// The highest number of a save that a crash may wait for.
pub const MAX_SAVES: u32 = 9;

/// The longest time for which a scenario waits for a [trigger](Trigger): an election or two.
pub const TRIGGER_TIMEOUT: Millis = Millis(1_000);
/// The longest time for which it waits in all. After that, an event that would wait finds nobody.
pub const TRIGGER_TIMEOUT_IN_ALL: Millis = Millis(10_000);

/// Something that a server does, and that an event waits for. A fault right after it shows what the
/// server has not saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trigger {
    /// It asks for votes.
    Stands,
    /// It votes for another server.
    Votes,
    /// It refuses a candidate or a leader.
    Refuses,
    /// It takes entries from a leader.
    Follows,
    /// It begins to send messages as a leader.
    Wins,
}

impl Trigger {
    /// All of them.
    pub const ALL: [Self; 5] =
        [Self::Stands, Self::Votes, Self::Refuses, Self::Follows, Self::Wins];

    /// The word for the server that does it.
    pub const fn who(self) -> &'static str {
        match self {
            Self::Stands => "candidate",
            Self::Votes => "voter",
            Self::Refuses => "refuser",
            Self::Follows => "follower",
            Self::Wins => "winner",
        }
    }
}

/// Servers that come back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Back {
    /// The one that has been away for the longest time.
    Longest,
    /// This server.
    Server(usize),
    /// All that are away.
    All,
}

impl Action {
    /// The servers that it names by their numbers.
    pub fn servers(&self) -> Vec<usize> {
        let named = |victim| if let Victim::Server(server) = victim { Some(server) } else { None };
        self.victims().into_iter().filter_map(named).collect()
    }

    /// The clients that it names by their numbers.
    pub fn clients(&self) -> Vec<usize> {
        let named = |victim| if let Victim::Client(client) = victim { Some(client) } else { None };
        self.victims().into_iter().filter_map(named).collect()
    }

    /// Whether a cluster of so many servers and clients has all that it names.
    pub fn fits(&self, servers: usize, clients: usize) -> bool {
        self.victims().into_iter().all(|victim| victim.fits(servers, clients))
    }

    pub(crate) fn victims(&self) -> Vec<Victim> {
        match *self {
            Self::Submit { to: one, .. }
            | Self::Call { client: one, .. }
            | Self::Crash(one)
            | Self::Restart(one)
            | Self::Disconnect(one)
            | Self::Pause(one)
            | Self::Drift(one, _) => vec![one],
            Self::Start(back) | Self::Connect(back) | Self::Resume(back) => match back {
                Back::Server(server) => vec![Victim::Server(server)],
                Back::Longest | Back::All => Vec::new(),
            },
            Self::Partition(ref groups) => groups.concat(),
            Self::Cut { from, to }
            | Self::CutWithReplies { from, to }
            | Self::CutBothWays(from, to) => vec![from, to],
            Self::Hold(Messages { from, to, .. }) => from.into_iter().chain(to).collect(),
            Self::Heal | Self::CrashAfterSave { .. } | Self::Release(_) | Self::Discard(_) => {
                Vec::new()
            }
        }
    }
}

impl Victim {
    /// Whether a cluster of so many servers and clients has it.
    pub(crate) fn fits(self, servers: usize, clients: usize) -> bool {
        match self {
            Self::Server(server) => server < servers,
            Self::Client(client) => client < clients,
            Self::Clients => clients > 0,
            Self::Leader | Self::Others | Self::All | Self::Next(_) | Self::Role(_) => true,
        }
    }
}
