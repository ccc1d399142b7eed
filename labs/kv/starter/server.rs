//! The key/value server, which adds requests to Raft's log, applies them, and takes snapshots.

use std::sync::Arc;

use contracts::kv::{KvServer, ServerConfig};
use contracts::raft::{LogIndex, Update};
use labrpc::Service;
use labrt::channel::Receiver;
use labrt::sync::{Condvar, Mutex};

use super::rpc::{Reply, Request};
use super::store::Store;

/// The Raft implementation that the service uses. If your course provides a Raft, put its type
/// here.
type MyRaft = crate::raft::Server;

/// A server of the key/value service. Many threads call its methods at the same time.
#[allow(dead_code, reason = "your design may not use all of this")]
pub struct Server {
    raft: Arc<MyRaft>,
    state: Mutex<State>,
    /// Wakes the handlers that wait for their request to be applied. Notify it after applying each
    /// update.
    applied: Condvar,
}

#[derive(Default)]
#[allow(dead_code, reason = "your design may not use all of this")]
struct State {
    store: Store,
    /// Index of the last log entry that has been applied to `store`.
    index: LogIndex,
}

impl KvServer for Server {
    type Raft = MyRaft;

    /// Creates a server with an empty state, and starts a thread that runs `apply_all`.
    ///
    /// The Raft in `config` is already running. After a crash, it delivers the committed state
    /// again.
    fn make(config: ServerConfig<MyRaft>) -> Arc<Self> {
        // Write this function, and delete `_to_call`, which hides warnings about missing calls.
        let _to_call = Self::apply_all;
        todo!("create a server and start its thread")
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        vec![Service::new("Kv").method("Execute", move |request| self.execute(&request))]
    }
}

impl Server {
    /// Handles a client's request. A `Get` is handled in the same way as any other request.
    ///
    /// 1. Encode the request with `postcard::to_vec`, and pass `Command::from(&bytes[..])` to
    ///    Raft's `start` method. You need to import the trait `contracts::raft::Raft` for this
    ///    call. If this server is not the leader, return `Retry`.
    /// 2. Wait on `applied` until the state has reached the new entry's index. Wait for at most 500
    ///    ms (`wait_timeout`), because a disconnected leader never reaches that index.
    /// 3. If the store [has applied](Store::has_applied) the request, return `Done` with the result
    ///    of `Store::answer`. Otherwise, return `Retry`.
    fn execute(&self, request: &Request) -> Reply {
        // Write this function, and delete `_to_call`, which hides warnings about missing calls.
        let _to_call = (Store::has_applied, Store::answer);
        todo!("add a request to Raft's log, and wait until the request is applied")
    }

    /// Applies each update from Raft to the store, until the channel is closed.
    ///
    /// Decode a command into a request with `Command::to_bytes` and then `postcard::from_bytes`.
    /// If your Raft adds commands of its own, such as blank entries, skip them. A snapshot
    /// *replaces* the whole store. After each command or snapshot, set `index` to the update's
    /// index, and notify `applied`.
    ///
    /// Take a snapshot when `snapshot_every` entries have been applied since the last snapshot.
    /// Encode the whole store, and release the lock. Then pass the bytes and the last applied index
    /// to `Snapshots::snapshot`.
    fn apply_all(&self, updates: &Receiver<Update>, snapshot_every: Option<u64>) {
        // Write this function, and delete `_to_call`, which hides warnings about missing calls.
        let _to_call = Store::apply;
        todo!("apply the commands and snapshots that Raft delivers")
    }
}
