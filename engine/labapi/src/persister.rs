//! The stable storage of one server.

use std::fmt;
use std::sync::Arc;

use labrt::sync::Mutex;

/// The stable storage of one server: the only bytes that it keeps over a crash.
///
/// Clones share the storage: what one saves, the other loads. At a crash the cluster takes a
/// [`copy`](Persister::copy), so a late write of the crashed server never reaches the restarted
/// one.
///
/// ```
/// use labapi::{Persister, decode, encode};
///
/// let storage = Persister::new();
/// assert!(storage.load().is_empty());
/// storage.save(encode(&7_u64));
///
/// let after_crash = storage.copy();
/// storage.save(encode(&8_u64));
/// assert_eq!(decode(&after_crash.load()), Some(7_u64));
/// ```
#[derive(Clone, Default)]
pub struct Persister {
    state: Arc<Mutex<Arc<[u8]>>>,
    /// Is told of everything that is saved, in order.
    listener: Option<Listener>,
    began_with_state: bool,
}

type Listener = Arc<dyn Fn(&[u8]) + Send + Sync>;

impl Persister {
    /// Returns an empty storage, as on a server's first start.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns a storage that holds `state`, and calls `listener` with the bytes of each later
    /// save, in order. The listener must not use this storage.
    pub fn forwarding(
        state: impl Into<Arc<[u8]>>,
        listener: impl Fn(&[u8]) + Send + Sync + 'static,
    ) -> Self {
        Self { listener: Some(Arc::new(listener)), ..Self::holding(state.into()) }
    }

    fn holding(state: Arc<[u8]>) -> Self {
        let began_with_state = !state.is_empty();
        Self { state: Arc::new(Mutex::new(state)), listener: None, began_with_state }
    }

    /// Whether it was made with a saved state. Unlike `size`, this is no point of choice.
    #[doc(hidden)]
    pub fn began_with_state(&self) -> bool {
        self.began_with_state
    }

    /// Replaces all that is stored with `state`. The write is atomic, and durable when the call
    /// returns.
    pub fn save(&self, state: impl Into<Arc<[u8]>>) {
        let mut stored = self.state.lock();
        *stored = state.into();
        if let Some(listener) = &self.listener {
            listener(&stored);
        }
    }

    /// Returns the bytes that were saved last; they are empty before the first save.
    pub fn load(&self) -> Arc<[u8]> {
        self.state.lock().clone()
    }

    /// Returns the size of the stored state, in bytes.
    pub fn size(&self) -> usize {
        self.state.lock().len()
    }

    /// Returns a separate storage with the same content. Later saves to either do not show in the
    /// other.
    #[must_use]
    pub fn copy(&self) -> Self {
        Self::holding(self.load())
    }
}

impl fmt::Debug for Persister {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Persister").field("state", &self.state).finish_non_exhaustive()
    }
}
