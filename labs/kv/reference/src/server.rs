//! Implements the server, which appends requests to the Raft log, applies committed requests, and
//! takes snapshots.

use std::sync::Arc;

use contracts::kv::{KvServer, ServerConfig};
use contracts::raft::{Command, LogIndex, Raft, Snapshot, Snapshots, Update};
use labrpc::Service;
use labrt::channel::Receiver;
use labrt::sync::{Condvar, Mutex, MutexGuard};
use labrt::thread::Builder;
use labrt::time::{Duration, Instant};

use crate::rpc::{Reply, Request};
use crate::store::Store;

/// Maximum time that a request waits for its log entry to be applied. A partitioned leader never
/// commits the entry, so the timeout lets the client try another server.
const APPLY_TIMEOUT: Duration = Duration::from_millis(500);

/// A server of the key/value service.
#[derive(Debug)]
pub struct Server {
    raft: Arc<kv_raft::Server>,
    state: Mutex<State>,
    /// Condition variable that is notified each time the server has applied an update from Raft.
    applied: Condvar,
}

#[derive(Debug, Default)]
struct State {
    store: Store,
    /// Index of the last log entry that has been applied to `store`.
    last_applied: LogIndex,
}

impl KvServer for Server {
    type Raft = kv_raft::Server;

    fn make(config: ServerConfig<kv_raft::Server>) -> Arc<Self> {
        let ServerConfig { raft, updates, snapshot_every, .. } = config;
        let server = Arc::new(Self { raft, state: Mutex::default(), applied: Condvar::new() });
        let applier = Arc::clone(&server);
        Builder::new()
            .name("service")
            .spawn(move || applier.apply_updates(&updates, snapshot_every));
        server
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        vec![Service::new("Kv").method("Execute", move |request| self.execute(&request))]
    }
}

impl Server {
    /// Handles a client's request.
    fn execute(&self, request: &Request) -> Reply {
        let bytes = postcard::to_vec(request).expect("a request can be encoded");
        let Some(started) = self.raft.start(Command::from(&bytes[..])) else { return Reply::Retry };
        let state = self.wait_until_applied(started.index);
        // Check the duplicate table, because another leader may have put a different entry at this
        // index. A `Get` may read a newer state than the state at its log entry. That is correct,
        // because the newer state also existed during the client's call.
        if state.store.has_applied(request) {
            Reply::Done(state.store.reply_value(request))
        } else {
            Reply::Retry
        }
    }

    /// Waits until the log entry at `index` has been applied or [`APPLY_TIMEOUT`] expires, and
    /// returns the locked state.
    fn wait_until_applied(&self, index: LogIndex) -> MutexGuard<'_, State> {
        let (mut state, start) = (self.state.lock(), Instant::now());
        while state.last_applied < index
            && let Some(remaining) =
                APPLY_TIMEOUT.checked_sub(start.elapsed()).filter(|remaining| !remaining.is_zero())
        {
            state = self.applied.wait_timeout(state, remaining).0;
        }
        state
    }

    /// Applies the commands and snapshots that Raft delivers, until Raft is killed.
    fn apply_updates(&self, updates: &Receiver<Update>, snapshot_every: Option<u64>) {
        let mut last_snapshot = 0;
        while let Ok(update) = updates.recv() {
            let mut state = self.state.lock();
            state.last_applied = update.index();
            match update {
                Update::Command(message) => state.apply(&message.command),
                Update::Snapshot(snapshot) => {
                    state.store = postcard::from_bytes(&snapshot.data).expect("a snapshot of ours");
                    last_snapshot = snapshot.index;
                }
            }
            self.applied.notify_all();
            if snapshot_every.is_some_and(|interval| state.last_applied - last_snapshot >= interval)
            {
                last_snapshot = state.last_applied;
                let data = postcard::to_vec(&state.store).expect("a store can be encoded");
                drop(state);
                self.raft.snapshot(Snapshot { index: last_snapshot, data: data.into() });
            }
        }
    }
}

impl State {
    /// Applies the client request in `command`. Entries that Raft itself appended contain no
    /// request, and are skipped.
    fn apply(&mut self, command: &Command) {
        if let Some(Ok(request)) = command.to_bytes().map(|bytes| postcard::from_bytes(&bytes)) {
            self.store.apply(request);
        }
    }
}
