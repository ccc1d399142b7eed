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
    /// Ends all partitions and cuts, and connects every server that runs.
    Heal,
}

/// Servers to which something is done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Victim {
    /// The leader at that moment: of the servers that run and claim to lead, the one of the highest
    /// term.
    Leader,
    /// This server.
    Server(usize),
    /// Every server that runs but the leader; every one when nobody leads.
    Others,
    /// Every server that runs.
    All,
    /// The next server to do this. The scenario waits for it, for at most [`TRIGGER_TIMEOUT`], and
    /// goes on at that very moment: all later events come as much later.
    Next(Trigger),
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
        let named = |victim: &Victim| match victim {
            Victim::Server(server) => Some(*server),
            _ => None,
        };
        match self {
            Self::Submit { to, .. } => named(to).into_iter().collect(),
            Self::Crash(victim) | Self::Restart(victim) | Self::Disconnect(victim) => {
                named(victim).into_iter().collect()
            }
            Self::Start(Back::Server(server)) | Self::Connect(Back::Server(server)) => {
                vec![*server]
            }
            Self::Partition(groups) => groups.iter().flatten().filter_map(named).collect(),
            Self::Cut { from, to } => [from, to].into_iter().filter_map(named).collect(),
            Self::Start(_) | Self::Connect(_) | Self::Heal | Self::CrashAfterSave { .. } => {
                Vec::new()
            }
        }
    }
}
