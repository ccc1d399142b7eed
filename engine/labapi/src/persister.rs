//! The stable storage of one server.

use std::fmt;
use std::sync::Arc;

use labrt::sync::Mutex;

/// Holds the bytes that a server must not lose in a crash, and nothing else of it.
///
/// The handle is shared: what one clone saves, the other loads. A crash takes a
/// [`copy`](Persister::copy), so that a late write of the old instance never reaches the new one.
#[derive(Clone, Default)]
pub struct Persister {
    state: Arc<Mutex<Arc<[u8]>>>,
    /// Is told of everything that is saved, in order.
    listener: Option<Listener>,
}

type Listener = Arc<dyn Fn(&[u8]) + Send + Sync>;

impl Persister {
    /// An empty storage, as on a server's first start.
    pub fn new() -> Self {
        Self::default()
    }

    /// A storage with this content, of which every later write is also told to `listener`: for who
    /// keeps the real one elsewhere.
    pub fn forwarding(
        state: impl Into<Arc<[u8]>>,
        listener: impl Fn(&[u8]) + Send + Sync + 'static,
    ) -> Self {
        let state = Arc::new(Mutex::new(state.into()));
        Self { state, listener: Some(Arc::new(listener)) }
    }

    /// Replaces what is stored, as one atomic write that is durable when the call returns.
    pub fn save(&self, state: impl Into<Arc<[u8]>>) {
        let mut stored = self.state.lock();
        *stored = state.into();
        if let Some(listener) = &self.listener {
            listener(&stored);
        }
    }

    /// Returns the state that was saved last; empty when there is none.
    pub fn load(&self) -> Arc<[u8]> {
        self.state.lock().clone()
    }

    /// Returns the size of the stored state, in bytes.
    pub fn size(&self) -> usize {
        self.state.lock().len()
    }

    /// A storage of its own with the same content. Later saves to either do not show in the other.
    #[must_use]
    pub fn copy(&self) -> Self {
        Self { state: Arc::new(Mutex::new(self.load())), listener: None }
    }
}

impl fmt::Debug for Persister {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Persister").field("state", &self.state).finish_non_exhaustive()
    }
}
