//! A server puts requests into the log, applies them, and takes snapshots.

use std::sync::Arc;

use contracts::kv::{KvServer, ServerConfig};
use contracts::raft::{LogIndex, Update};
use labrpc::Service;
use labrt::channel::Receiver;
use labrt::sync::{Condvar, Mutex};

use super::rpc::{Reply, Request};
use super::store::Store;

/// The Raft that the service runs on. If your course provides one, name that here.
type MyRaft = crate::raft::Server;

/// A server of the service. Many threads call it at once.
pub struct Server {
    raft: Arc<MyRaft>,
    state: Mutex<State>,
    /// Notify it after each update.
    applied: Condvar,
}

#[derive(Default)]
struct State {
    store: Store,
    /// The last index that `store` includes.
    index: LogIndex,
}

impl KvServer for Server {
    type Raft = MyRaft;

    /// Creates a server with an empty state, and starts a thread that runs `apply_all`. Its Raft
    /// runs already, and brings back all that was committed before a crash.
    fn make(config: ServerConfig<MyRaft>) -> Arc<Self> {
        todo!("make a server and start its thread")
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        vec![Service::new("Kv").method("Execute", move |request| self.execute(&request))]
    }
}

impl Server {
    /// Handles a client's request, a get like any other.
    ///
    /// 1. Encode it (`postcard::to_stdvec`), and start `Command::from(&bytes[..])` on Raft; import
    ///    the trait `contracts::raft::Raft` for that. If it does not lead, answer `Retry`.
    /// 2. Wait for `applied` until the state has reached the entry's index, but for 500 ms at most
    ///    (`wait_timeout`): a leader that is cut off never gets there.
    /// 3. If the store [has applied](Store::has_applied) the request, answer `Done` with the
    ///    store's answer. Otherwise answer `Retry`.
    fn execute(&self, request: &Request) -> Reply {
        todo!("put a request into the log, and wait for it")
    }

    /// Applies each update, until the channel is closed.
    ///
    /// A command holds a request: `Command::to_bytes`, then `postcard::from_bytes`. Skip one that
    /// holds none. A snapshot *replaces* the store. After either, move `index` to the update's, and
    /// notify `applied`.
    ///
    /// When `snapshot_every` entries were applied since the last snapshot, encode the whole store,
    /// release the lock, and hand it to `Snapshots::snapshot`, with the index that it includes.
    fn apply_all(&self, updates: &Receiver<Update>, snapshot_every: Option<u64>) {
        todo!("apply what Raft commits")
    }
}
