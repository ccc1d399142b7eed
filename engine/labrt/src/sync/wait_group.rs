//! Provides `WaitGroup`, which waits for several threads to finish their work.

use std::sync::Arc;

use super::{Condvar, Mutex};

/// Waits until all clones have been dropped, similar to Go's `sync.WaitGroup`. Give each thread a
/// clone, and let the thread drop it when its work is done.
///
/// ```
/// use std::sync::Arc;
///
/// use labrt::sync::{Mutex, WaitGroup};
///
/// let (group, saved) = (WaitGroup::new(), Arc::new(Mutex::new(0)));
/// for _ in 0..3 {
///     let (member, saved) = (group.clone(), Arc::clone(&saved));
///     labrt::thread::spawn(move || {
///         *saved.lock() += 1;
///         drop(member);
///     });
/// }
/// group.wait();
/// assert_eq!(*saved.lock(), 3);
/// ```
#[derive(Debug)]
pub struct WaitGroup {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    members: Mutex<usize>,
    all_done: Condvar,
}

impl WaitGroup {
    /// Creates a group whose only member is the returned value.
    pub fn new() -> Self {
        Self { shared: Arc::new(Shared { members: Mutex::new(1), all_done: Condvar::new() }) }
    }

    /// Leaves the group, and blocks until all other members have been dropped.
    #[track_caller]
    pub fn wait(self) {
        let shared = Arc::clone(&self.shared);
        drop(self);
        let members = shared.members.lock();
        drop(shared.all_done.wait_while(members, |members| *members > 0));
    }
}

impl Default for WaitGroup {
    fn default() -> Self {
        Self::new()
    }
}

impl Clone for WaitGroup {
    fn clone(&self) -> Self {
        *self.shared.members.lock() += 1;
        Self { shared: Arc::clone(&self.shared) }
    }
}

impl Drop for WaitGroup {
    fn drop(&mut self) {
        let mut members = self.shared.members.lock();
        *members -= 1;
        let is_empty = *members == 0;
        drop(members);
        if is_empty {
            self.shared.all_done.notify_all();
        }
    }
}
