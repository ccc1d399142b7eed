//! Defines the API of the two-phase commit lab. Either all servers commit a transaction or no
//! server does, even if servers crash.

use std::time::Duration;

use labapi::Contract;
use serde::{Deserialize, Serialize};

/// The contract that each server implements. A server receives its own number when it starts.
pub struct TwoPhaseCommit;

impl Contract for TwoPhaseCommit {
    const KIND: &'static str = "two-phase-commit";
    type Init = usize;
    type Call = Call;
    type Answer = ();
    type Event = Event;
}

/// The number of the server that is the coordinator. All other servers are participants.
pub const COORDINATOR: usize = 0;

/// Time for which the coordinator keeps requesting a missing vote before it aborts the transaction.
pub const VOTE_TIMEOUT: Duration = Duration::from_secs(2);

/// The ID of a transaction. IDs are never reused.
pub type Txn = u64;

/// A participant's vote on whether it can commit a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Vote {
    Yes,
    No,
}

/// The outcome of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    Commit,
    Abort,
}

/// A test's request to a server. Each call returns immediately, without waiting for other servers.
#[derive(Debug, Serialize, Deserialize)]
pub enum Call {
    /// Tells a participant how to vote on a transaction. A participant may vote no if it did not
    /// receive this call, or if it crashed after the call and before it prepared.
    Execute(Txn, Vote),
    /// Tells the coordinator to start the commit protocol for a transaction.
    Begin(Txn),
}

/// A protocol step that a server has persisted.
///
/// A server can crash between persisting a step and emitting its event. After a restart, a server
/// must therefore emit the events of each transaction again, in their original order.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Event {
    /// A participant is about to vote yes. After this event, the participant must not abort unless
    /// the coordinator decides so.
    Prepared(Txn),
    /// A server has made or learned the decision for a transaction.
    Decided(Txn, Decision),
}
