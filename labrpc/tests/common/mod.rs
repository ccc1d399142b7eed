//! Shared helpers for the `labrpc` tests: running a test on both the simulated and the real
//! runtime, and building a small network.

#![allow(dead_code, reason = "each test file uses its part of this")]

use std::sync::Arc;

use labrpc::{ClientEnd, Network, Server, Service};
use labrt::sync::Mutex;
use labrt::time::Duration;
use labrt::world::{Config, End, run};

/// Runs `body` in simulations with five different seeds, and then once on the real runtime.
pub(crate) fn on_both_runtimes(body: fn()) {
    let configs = (0..5).map(Config::sim).chain([Config::real(0)]);
    for config in configs {
        let config = Config { time_limit: Some(Duration::from_mins(2)), ..config };
        let outcome = run(config.clone(), body);
        assert!(matches!(outcome.end, End::Returned(())), "in {config:?}: {:?}", outcome.end);
    }
}

/// Creates a network without long delays, so that calls to unreachable servers fail quickly.
pub(crate) fn new_network() -> Network {
    let network = Network::new();
    network.long_delays(false);
    network
}

/// Creates an enabled client end called `name` that is connected to `server`.
pub(crate) fn connect_end(network: &Network, name: &str, server: &str) -> ClientEnd {
    let end = network.make_end(name);
    network.connect(name, server);
    network.enable(name, true);
    end
}

/// A test service that records each number that it receives, and replies with twice that number.
#[derive(Clone, Default)]
pub(crate) struct Doubler {
    received_numbers: Arc<Mutex<Vec<u64>>>,
}

impl Doubler {
    pub(crate) fn server(&self) -> Server {
        let received_numbers = self.received_numbers.clone();
        let double = Service::new("Doubler").method("Double", move |n: u64| {
            received_numbers.lock().push(n);
            2 * n
        });
        Server::new().service(double)
    }

    /// Returns the numbers that the service received, in the order in which its handlers ran.
    pub(crate) fn received_numbers(&self) -> Vec<u64> {
        self.received_numbers.lock().clone()
    }
}

pub(crate) const DOUBLE_METHOD: &str = "Doubler.Double";
