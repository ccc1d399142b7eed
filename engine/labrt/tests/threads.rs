//! Tests threads, time, thread names, atomics and random numbers on both the simulated and the real
//! runtime.

mod common;

use std::sync::Arc;

use common::in_both_worlds;
use labrt::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use labrt::thread::{self, Builder};
use labrt::time::{Duration, Instant};
use labrt::world::{self, Config};
use rand::{Rng, RngExt};

in_both_worlds! {
    fn join_returns_the_result_of_the_thread() {
        let handles: Vec<_> = (0..10).map(|n| thread::spawn(move || n * n)).collect();
        let squares: Vec<u32> = handles.into_iter().map(|h| h.join().unwrap()).collect();
        assert_eq!(squares, [0, 1, 4, 9, 16, 25, 36, 49, 64, 81]);
    }

    fn is_finished_returns_true_only_after_the_thread_exits() {
        let go = Arc::new(AtomicBool::new(false));
        let may = Arc::clone(&go);
        let thread = thread::spawn(move || {
            while !may.load(Ordering::SeqCst) {
                thread::sleep(Duration::from_millis(1));
            }
        });
        assert!(!thread.is_finished());
        go.store(true, Ordering::SeqCst);
        while !thread.is_finished() {
            thread::yield_now();
        }
        thread.join().unwrap();
    }

    fn threads_can_spawn_threads_recursively() {
        fn count(depth: u32) -> u32 {
            if depth == 0 {
                return 1;
            }
            let left = thread::spawn(move || count(depth - 1));
            let right = thread::spawn(move || count(depth - 1));
            left.join().unwrap() + right.join().unwrap()
        }
        assert_eq!(count(5), 32);
    }

    fn thread_still_runs_after_the_join_handle_is_dropped() {
        let done = Arc::new(AtomicBool::new(false));
        let set = Arc::clone(&done);
        drop(thread::spawn(move || set.store(true, Ordering::SeqCst)));
        while !done.load(Ordering::SeqCst) {
            thread::sleep(Duration::from_millis(1));
        }
    }

    fn sleep_lasts_at_least_the_requested_duration() {
        for millis in [0, 1, 3, 10] {
            let asked = Duration::from_millis(millis);
            let (start, world) = (Instant::now(), world::elapsed());
            thread::sleep(asked);
            assert!(start.elapsed() >= asked);
            assert!(world::elapsed() >= world + asked);
        }
    }

    fn concurrent_sleeps_each_last_the_requested_duration() {
        let order = Arc::new(AtomicU64::new(0));
        let sleepers = [40_u64, 20].map(|millis| {
            let order = Arc::clone(&order);
            thread::spawn(move || {
                let start = Instant::now();
                thread::sleep(Duration::from_millis(millis));
                order.fetch_max(millis, Ordering::SeqCst);
                start.elapsed() >= Duration::from_millis(millis)
            })
        });
        assert!(sleepers.into_iter().all(|sleeper| sleeper.join().unwrap()));
        assert_eq!(order.load(Ordering::SeqCst), 40);
    }

    fn instant_supports_arithmetic_and_comparison() {
        let now = Instant::now();
        let hour = Duration::from_hours(1);
        assert_eq!(now + hour - hour, now);
        assert_eq!((now + hour) - now, hour);
        assert_eq!(now - (now + hour), Duration::ZERO);
        assert_eq!(now.checked_duration_since(now + hour), None);
        assert_eq!(now - (now - hour), hour, "a moment before the world began");
        assert_eq!(now.checked_sub(Duration::MAX), None);
        assert_eq!(now.checked_add(Duration::MAX), None);
        let mut moment = now;
        moment += hour;
        moment -= hour;
        assert!(moment == now && now < now + hour);
        assert!((now - hour).elapsed() >= hour);
    }

    fn spawned_thread_inherits_the_server_name_of_the_parent_thread() {
        assert_eq!(thread::label(), "main");
        let server = Builder::new().name("start").server("server 1").spawn(|| {
            let named = Builder::new().name("ticker").spawn(thread::label).join().unwrap();
            let nameless = thread::spawn(thread::label).join().unwrap();
            let other = thread::with_server("server 2", || {
                Builder::new().name("handler").spawn(thread::label).join().unwrap()
            });
            let after = Builder::new().name("after").spawn(thread::label).join().unwrap();
            (thread::label(), named, nameless, other, after)
        });
        let (own_label, named, nameless, other, after) = server.join().unwrap();
        assert_eq!(own_label, "server 1/start");
        assert_eq!(named, "server 1/ticker");
        assert!(nameless.starts_with("server 1/thread "), "{nameless}");
        assert_eq!(other, "server 2/handler");
        assert_eq!(after, "server 1/after");
        let outside = thread::spawn(thread::label).join().unwrap();
        assert!(outside.starts_with("thread "), "{outside}");
    }

    fn each_thread_has_a_unique_and_stable_number() {
        let number = || {
            let before = thread::ordinal();
            thread::yield_now();
            (before, thread::ordinal())
        };
        let others = [thread::spawn(number), thread::spawn(number)];
        let mut numbers = vec![number()];
        numbers.extend(others.map(|thread| thread.join().unwrap()));
        assert!(numbers.iter().all(|(before, after)| before == after), "{numbers:?}");
        let distinct: std::collections::BTreeSet<_> = numbers.iter().collect();
        assert_eq!(distinct.len(), 3, "{numbers:?}");
    }

    fn thread_label_is_restored_after_a_panic_in_with_server() {
        let panicked = std::panic::catch_unwind(|| {
            thread::with_server("server 7", || std::panic::resume_unwind(Box::new("on purpose")))
        });
        assert!(panicked.is_err());
        assert_eq!(thread::label(), "main");
    }

    fn atomics_lose_no_concurrent_updates() {
        let total = Arc::new(AtomicUsize::new(0));
        let threads: Vec<_> = (0..4)
            .map(|_| {
                let total = Arc::clone(&total);
                thread::spawn(move || (0..50).for_each(|_| {
                    total.fetch_add(1, Ordering::SeqCst);
                }))
            })
            .collect();
        for thread in threads {
            thread.join().unwrap();
        }
        assert_eq!(total.load(Ordering::SeqCst), 200);
        assert_eq!(total.swap(7, Ordering::SeqCst), 200);
        assert_eq!(total.compare_exchange(8, 9, Ordering::SeqCst, Ordering::SeqCst), Err(7));
        assert_eq!(total.compare_exchange(7, 9, Ordering::SeqCst, Ordering::SeqCst), Ok(7));
        assert_eq!(total.fetch_sub(1, Ordering::SeqCst), 9);
        assert_eq!(total.fetch_max(4, Ordering::SeqCst), 8);
        assert_eq!(Arc::into_inner(total).map(AtomicUsize::into_inner), Some(8));
    }

    fn rng_generates_random_numbers_and_bytes() {
        let mut rng = labrt::rand::rng();
        assert!((0..100).map(|_| rng.random_range(0..10)).all(|n| n < 10));
        let mut bytes = [0; 37];
        rng.fill_bytes(&mut bytes);
        assert!(bytes[32..].iter().any(|byte| *byte != 0));
        assert_ne!(rng.next_u64(), rng.next_u64());
    }

    fn caught_panic_does_not_fail_the_run() {
        let caught = std::panic::catch_unwind(|| panic!("on purpose"));
        assert!(caught.is_err());
        assert_eq!(thread::spawn(|| 5).join().unwrap(), 5);
    }

    fn hundreds_of_threads_can_run_concurrently() {
        let threads: Vec<_> = (0..500)
            .map(|_| thread::spawn(|| thread::sleep(Duration::from_millis(20))))
            .collect();
        for thread in threads {
            thread.join().unwrap();
        }
    }
}

#[test]
fn runtime_uses_real_threads_and_clock_by_default() {
    assert_eq!(world::clock(), labrt::Clock::Real);
    let panicking = thread::spawn(|| panic!("on purpose"));
    assert!(panicking.join().is_err());
    assert_eq!(thread::spawn(|| 3).join().unwrap(), 3);
}

#[test]
fn simulation_can_sleep_for_100_years_of_virtual_time() {
    let outcome = world::run(world::Config::sim(1), || {
        thread::sleep(Duration::from_hours(24 * 365 * 100));
        labrt::Clock::Sim == world::clock()
    });
    assert!(outcome.stats.time >= Duration::from_hours(24 * 365 * 100));
    assert!(outcome.returned().unwrap());
}

#[test]
fn spawned_thread_can_stop_the_whole_run() {
    for config in [world::Config::sim(1), world::Config::real(1)] {
        let outcome = world::run(config, || {
            thread::spawn(|| world::end(String::from("enough")));
            thread::sleep(Duration::from_hours(1));
        });
        let world::End::Ended(payload) = outcome.end else { panic!("{:?}", outcome.end) };
        assert_eq!(*payload.downcast::<String>().unwrap(), "enough");
    }
}

#[test]
fn real_runtime_queues_threads_above_the_thread_limit() {
    const THREADS: usize = 8_200;
    let outcome = world::run(world::Config::real(1), || {
        // Each thread blocks until the sender is dropped. Polling would keep every core busy.
        let (sender, receiver) = labrt::channel::unbounded::<()>();
        let threads: Vec<_> = (0..THREADS)
            .map(|_| {
                let receiver = receiver.clone();
                thread::spawn(move || assert!(receiver.recv().is_err()))
            })
            .collect();
        drop(sender);
        for thread in threads {
            thread.join().unwrap();
        }
    });
    assert!(
        outcome.stats.notes.iter().any(|note| note.contains("the run reached the limit of")),
        "{:?}",
        outcome.stats.notes
    );
    outcome.returned().unwrap();
}

/// Runs three simulations in parallel. They constantly pass coroutine stacks to each other, which
/// must not block any of them.
#[test]
fn parallel_simulations_do_not_block_each_other() {
    let run_simulations = || {
        for seed in 0..300 {
            let outcome = world::run(Config::sim(seed), || {
                let threads: Vec<_> = (0..30).map(|_| thread::spawn(thread::yield_now)).collect();
                for thread in threads {
                    thread.join().unwrap();
                }
            });
            outcome.returned().expect("no verdict");
        }
    };
    std::thread::scope(|scope| (0..3).for_each(|_| drop(scope.spawn(run_simulations))));
}
