//! Provides a toy contract and its solution for the documentation examples.
//!
//! The functions are generic or `#[inline]`, so their machine code is generated only for the
//! examples.

use std::sync::Arc;

use labrt::sync::Mutex;
use labrt::thread;
use labrt::time::Duration;
use labrt::world::{self, Config};

use crate::{Contract, Env, Instance, Object, Submission};

/// Contract of a counter whose initial value is `Init`. Each call sleeps for 1 s, adds its argument
/// to the counter, and returns the new sum.
#[derive(Debug)]
pub struct Counter;

impl Contract for Counter {
    const KIND: &'static str = "counter";
    type Init = u64;
    type Call = u64;
    type Answer = u64;
    type Event = u64;
}

struct Solution(Mutex<u64>, Env<u64>);

impl Object<Counter> for Solution {
    #[inline]
    fn call(&self, amount: u64) -> u64 {
        thread::sleep(Duration::from_secs(1));
        let mut sum = self.0.lock();
        *sum += amount;
        self.1.events.emit(*sum);
        *sum
    }
}

/// Returns a submission that implements [`Counter`].
#[inline]
pub fn submission() -> Submission {
    Submission::new("toy").implement(|initial, env| Arc::new(Solution(Mutex::new(initial), env)))
}

/// Runs `example` on the simulated clock, with a counter that starts at 0.
pub fn run(example: impl FnOnce(Instance<Counter>) + Send + 'static) {
    let start = || submission().start("counter", &0, Env::default()).expect("it has a counter");
    world::run(Config::sim(1), move || example(start())).returned().expect("the example passes");
}
