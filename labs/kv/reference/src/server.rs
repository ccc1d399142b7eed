//! A server puts requests into the log, applies them, and takes snapshots.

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

/// How long a request waits for its entry. A leader that is cut off never commits it, and its
/// client must get the chance to ask another.
const PATIENCE: Duration = Duration::from_millis(500);

/// A server of the service.
#[derive(Debug)]
pub struct Server {
    raft: Arc<kv_raft::Server>,
    state: Mutex<State>,
    /// Notified after each update.
    applied: Condvar,
}

#[derive(Debug, Default)]
struct State {
    store: Store,
    /// The last index that `store` includes.
    index: LogIndex,
}

impl KvServer for Server {
    type Raft = kv_raft::Server;

    fn make(config: ServerConfig<kv_raft::Server>) -> Arc<Self> {
        let ServerConfig { raft, updates, snapshot_every, .. } = config;
        let server = Arc::new(Self { raft, state: Mutex::default(), applied: Condvar::new() });
        let applier = Arc::clone(&server);
        Builder::new().name("service").spawn(move || applier.apply_all(&updates, snapshot_every));
        server
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        vec![Service::new("Kv").method("Execute", move |request| self.execute(&request))]
    }
}

impl Server {
    /// Handles a client's request.
    fn execute(&self, request: &Request) -> Reply {
        let bytes = postcard::to_stdvec(request).expect("a request can be encoded");
        let Some(started) = self.raft.start(Command::from(&bytes[..])) else { return Reply::Retry };
        let state = self.wait_for(started.index);
        // Another leader's entry may stand at that index, so only the table tells. A get may read a
        // later state than that of its entry: that is still a moment within the call.
        if state.store.has_applied(request) {
            Reply::Done(state.store.answer(request))
        } else {
            Reply::Retry
        }
    }

    /// The state once `index` is applied, or after [`PATIENCE`].
    fn wait_for(&self, index: LogIndex) -> MutexGuard<'_, State> {
        let (mut state, began) = (self.state.lock(), Instant::now());
        while state.index < index
            && let Some(left) = PATIENCE.checked_sub(began.elapsed()).filter(|left| !left.is_zero())
        {
            state = self.applied.wait_timeout(state, left).0;
        }
        state
    }

    /// Applies what Raft commits, until Raft is killed.
    fn apply_all(&self, updates: &Receiver<Update>, snapshot_every: Option<u64>) {
        let mut last_snapshot = 0;
        while let Ok(update) = updates.recv() {
            let mut state = self.state.lock();
            state.index = update.index();
            match update {
                Update::Command(message) => state.apply(&message.command),
                Update::Snapshot(snapshot) => {
                    state.store = postcard::from_bytes(&snapshot.data).expect("a snapshot of ours");
                    last_snapshot = snapshot.index;
                }
            }
            self.applied.notify_all();
            if snapshot_every.is_some_and(|every| state.index - last_snapshot >= every) {
                last_snapshot = state.index;
                let data = postcard::to_stdvec(&state.store).expect("a store can be encoded");
                drop(state);
                self.raft.snapshot(Snapshot { index: last_snapshot, data: data.into() });
            }
        }
    }
}

impl State {
    /// Applies the request in `command`. Raft's own entries hold none.
    fn apply(&mut self, command: &Command) {
        if let Some(Ok(request)) = command.to_bytes().map(|bytes| postcard::from_bytes(&bytes)) {
            self.store.apply(request);
        }
    }
}
