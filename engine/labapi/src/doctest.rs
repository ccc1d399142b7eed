//! A toy contract and its solution, which the examples in the docs share.
//!
//! The functions are generic or `#[inline]`, so only the examples compile them.

use std::sync::Arc;

use labrt::sync::Mutex;
use labrt::thread;
use labrt::time::Duration;
use labrt::world::{self, Config};

use crate::{Contract, Env, Instance, Object, Submission};

/// A counter that starts at its `Init`. A call adds to it and returns the sum, after 1 s.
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
    Submission::new("toy").implement(|first, env| Arc::new(Solution(Mutex::new(first), env)))
}

/// Runs `example` on the simulated clock, with a counter that starts at 0.
pub fn run(example: impl FnOnce(Instance<Counter>) + Send + 'static) {
    let start = || submission().start("counter", &0, Env::default()).expect("it has a counter");
    world::run(Config::sim(1), move || example(start())).returned().expect("the example passes");
}
