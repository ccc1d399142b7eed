//! Tests that random scheduling exposes a race condition.

use std::sync::Arc;

use labrt::sync::Mutex;
use labrt::thread;
use labrt::time::Duration;
use labrt::world::{self, Config, Policy};
use rand::RngExt;

/// Runs two threads that increment a shared balance every few milliseconds of simulated time. Each
/// thread releases the lock between its read and its write. Returns `true` if an increment was
/// lost.
fn race_loses_update() -> bool {
    const ROUNDS: u32 = 50;
    let balance = Arc::new(Mutex::new(0));
    let servers: Vec<_> = (0..2)
        .map(|_| {
            let balance = Arc::clone(&balance);
            thread::spawn(move || {
                for _ in 0..ROUNDS {
                    let pause = labrt::rand::rng().random_range(1_000..10_000);
                    thread::sleep(Duration::from_micros(pause));
                    let old_balance = *balance.lock();
                    *balance.lock() = old_balance + 1;
                }
            })
        })
        .collect();
    for server in servers {
        server.join().unwrap();
    }
    *balance.lock() != 2 * ROUNDS
}

/// Runs the race `runs` times with different seeds, and returns the number of runs that lost an
/// update.
fn count_lost_update_runs(policy: Policy, runs: u64) -> usize {
    (0..runs)
        .filter(|seed| {
            let config = Config { policy, ..Config::sim(*seed) };
            world::run(config, race_loses_update).returned().unwrap()
        })
        .count()
}

#[test]
fn default_scheduler_finds_a_lost_update_in_at_least_half_of_runs() {
    const RUNS: u64 = 200;
    let policies = [
        Policy::Fifo,
        Policy::Random { delay_one_in: 0 },
        Policy::Random { delay_one_in: 100 },
        Policy::Random { delay_one_in: 20 },
        Policy::Pct { depth: 3, length: 1_000 },
    ];
    let by_default = count_lost_update_runs(Policy::default(), RUNS);
    println!("lost updates found in {RUNS} runs:\n{by_default:4}  {:?}", Policy::default());
    for policy in policies {
        println!("{:4}  {policy:?}", count_lost_update_runs(policy, RUNS));
    }
    assert!(by_default as u64 >= RUNS / 2, "{by_default} of {RUNS}");
}
