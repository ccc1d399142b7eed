//! Defines `Persister`, the stable storage of one server.

use std::fmt;
use std::sync::Arc;

use labrt::sync::Mutex;

/// The stable storage of one server. Only the data in this storage survives a crash.
///
/// All clones share the same storage. When a server crashes, the cluster makes a
/// [`copy`](Persister::copy) of the storage, so a late write by the crashed server never reaches
/// the restarted server.
///
/// ```
/// # use labapi::Persister;
/// let storage = Persister::new();
/// assert!(storage.load().is_empty());
/// storage.save([7]);
///
/// let after_crash = storage.copy();
/// storage.save([8]);
/// assert_eq!(*after_crash.load(), [7]);
/// ```
#[derive(Clone, Default)]
pub struct Persister {
    state: Arc<Mutex<Arc<[u8]>>>,
    /// Callback that receives the bytes of every save, in order.
    listener: Option<Listener>,
    began_with_state: bool,
}

type Listener = Arc<dyn Fn(&[u8]) + Send + Sync>;

impl Persister {
    /// Creates an empty storage, as a server has on its first start.
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates a storage that initially contains `state`, and that calls `listener` with the bytes
    /// of each later save, in order. The listener must not use this storage.
    pub fn forwarding(
        state: impl Into<Arc<[u8]>>,
        listener: impl Fn(&[u8]) + Send + Sync + 'static,
    ) -> Self {
        Self { listener: Some(Arc::new(listener)), ..Self::with_state(state.into()) }
    }

    fn with_state(state: Arc<[u8]>) -> Self {
        let began_with_state = !state.is_empty();
        Self { state: Arc::new(Mutex::new(state)), listener: None, began_with_state }
    }

    /// Returns whether this storage was created with a non-empty state. Unlike `size`, this method
    /// takes no lock, so it is not a scheduling point.
    #[doc(hidden)]
    pub fn began_with_state(&self) -> bool {
        self.began_with_state
    }

    /// Replaces the stored data with `state`. The write is atomic, and is durable when this method
    /// returns.
    // A scenario can stall a thread at the caller's line, because this method takes a lock.
    #[track_caller]
    pub fn save(&self, state: impl Into<Arc<[u8]>>) {
        let mut stored = self.state.lock();
        *stored = state.into();
        if let Some(listener) = &self.listener {
            listener(&stored);
        }
    }

    /// Returns the most recently saved bytes. Before the first save, returns the initial state,
    /// which is empty for a storage from [`new`](Self::new).
    pub fn load(&self) -> Arc<[u8]> {
        self.state.lock().clone()
    }

    /// Returns the size of the stored state, in bytes.
    pub fn size(&self) -> usize {
        self.state.lock().len()
    }

    /// Returns an independent storage with the same content. Later saves to one storage do not
    /// affect the other storage.
    #[must_use]
    pub fn copy(&self) -> Self {
        Self::with_state(self.load())
    }
}

impl fmt::Debug for Persister {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Persister").field("state", &self.state).finish_non_exhaustive()
    }
}
