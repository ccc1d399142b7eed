//! Two-phase commit: all servers commit a transaction or none does, although they crash.

use std::time::Duration;

use labapi::Contract;
use serde::{Deserialize, Serialize};

/// The contract of one server, which is made from its number.
pub struct TwoPhaseCommit;

impl Contract for TwoPhaseCommit {
    const KIND: &'static str = "two-phase-commit";
    type Init = usize;
    type Call = Call;
    type Answer = ();
    type Event = Event;
}

/// The server that coordinates. All others are participants.
pub const COORDINATOR: usize = 0;

/// How long the coordinator keeps asking for a missing vote before it aborts.
pub const VOTE_TIMEOUT: Duration = Duration::from_secs(2);

/// The number of a transaction. None is used twice.
pub type Txn = u64;

/// Whether a participant can commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Vote {
    Yes,
    No,
}

/// How a transaction ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    Commit,
    Abort,
}

/// A test's request to a server. Calls return at once, without waiting for other servers.
#[derive(Debug, Serialize, Deserialize)]
pub enum Call {
    /// Tells a participant how to vote. If it was not told, or has crashed since without having
    /// prepared, it may vote no.
    Execute(Txn, Vote),
    /// Has the coordinator start the protocol.
    Begin(Txn),
}

/// A step that a server has saved. A crash can come between save and event, so a server that
/// restarts emits the events of each transaction again, in their order.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Event {
    /// A participant is about to vote yes, and from now on may not abort on its own.
    Prepared(Txn),
    /// A server has made or learnt the decision.
    Decided(Txn, Decision),
}
