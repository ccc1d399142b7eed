//! Provides a barrier, at which several threads wait for each other.

use super::{Condvar, Mutex};

/// Blocks threads until a given number of them have arrived, like [`std::sync::Barrier`].
///
/// ```
/// let ready = std::sync::Arc::new(labrt::sync::Barrier::new(2));
/// let other = std::sync::Arc::clone(&ready);
/// let other = labrt::thread::spawn(move || other.wait());
/// assert_ne!(ready.wait(), other.join().unwrap());
/// ```
#[derive(Debug)]
pub struct Barrier {
    threads: usize,
    state: Mutex<State>,
    passed: Condvar,
}

#[derive(Debug)]
struct State {
    arrived: usize,
    /// Number of times that the barrier has opened. Waiting threads use it to distinguish one round
    /// from the next.
    round: u64,
}

impl Barrier {
    /// Creates a barrier for `threads` threads. If `threads` is 0 or 1, `wait` never blocks.
    pub const fn new(threads: usize) -> Self {
        Self { threads, state: Mutex::new(State { arrived: 0, round: 0 }), passed: Condvar::new() }
    }

    /// Blocks until all threads have reached the barrier. Returns `true` in exactly one of the
    /// threads.
    #[track_caller]
    pub fn wait(&self) -> bool {
        let mut state = self.state.lock();
        state.arrived += 1;
        if state.arrived >= self.threads {
            state.arrived = 0;
            state.round += 1;
            drop(state);
            self.passed.notify_all();
            return true;
        }
        let round = state.round;
        let _state = self.passed.wait_while(state, |state| state.round == round);
        false
    }
}
