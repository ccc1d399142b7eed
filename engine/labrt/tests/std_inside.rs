//! Tests how the standard library's locks, clocks and threads behave inside a simulation.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "how the banned items behave is what is tested"
)]

use std::fs;
use std::path::PathBuf;
use std::sync::{Arc, Condvar, Mutex, OnceLock, RwLock, mpsc};
use std::time::{Duration, Instant, SystemTime};

use crate::common::{
    POLICIES, child_command, expect_verdict, line_of, lossy_string, run_to_completion,
};
use labrt::thread::{self, Builder};
use labrt::world::{self, Config, End, VerdictKind};

/// Runs `body` under every scheduling policy, and asserts that it returns normally.
fn assert_returns(body: fn()) {
    for policy in POLICIES {
        for seed in 0..4 {
            let config = Config { policy, ..Config::sim(seed) };
            if let Err(verdict) = world::run(config, body).returned() {
                panic!("policy {policy:?}, seed {seed}: {verdict}");
            }
        }
    }
}

#[test]
fn std_mutex_can_be_held_across_a_simulated_sleep() {
    assert_returns(|| {
        let counter = Arc::new(Mutex::new(0));
        let threads: Vec<_> = (0..5)
            .map(|_| {
                let counter = Arc::clone(&counter);
                thread::spawn(move || {
                    for _ in 0..10 {
                        let mut counter = counter.lock().unwrap();
                        let before = *counter;
                        thread::sleep(Duration::from_micros(50));
                        *counter = before + 1;
                    }
                })
            })
            .collect();
        for thread in threads {
            thread.join().unwrap();
        }
        assert_eq!(*counter.lock().unwrap(), 50);
    });
}

#[test]
fn std_condvar_works_in_a_simulation() {
    assert_returns(|| {
        let pair = Arc::new((Mutex::new(0), Condvar::new()));
        let other = Arc::clone(&pair);
        let producer = thread::spawn(move || {
            for _ in 0..10 {
                thread::sleep(Duration::from_millis(1));
                *other.0.lock().unwrap() += 1;
                other.1.notify_all();
            }
        });
        let full = pair.1.wait_while(pair.0.lock().unwrap(), |count| *count < 10).unwrap();
        assert_eq!(*full, 10);
        let start = labrt::time::Instant::now();
        let (_full, result) = pair.1.wait_timeout(full, Duration::from_secs(20)).unwrap();
        assert!(result.timed_out());
        assert!(start.elapsed() >= Duration::from_secs(20));
        producer.join().unwrap();
    });
}

#[test]
fn std_rwlock_and_oncelock_work_in_a_simulation() {
    assert_returns(|| {
        static ONCE: OnceLock<u32> = OnceLock::new();
        let shared = Arc::new((RwLock::new(0), OnceLock::new()));
        let threads: Vec<_> = (0..4)
            .map(|index| {
                let shared = Arc::clone(&shared);
                thread::spawn(move || {
                    let value = *shared.1.get_or_init(|| {
                        thread::sleep(Duration::from_millis(5));
                        42
                    });
                    for _ in 0..5 {
                        if index == 0 {
                            let mut guard = shared.0.write().unwrap();
                            thread::sleep(Duration::from_micros(20));
                            *guard += value;
                        } else {
                            let _guard = shared.0.read().unwrap();
                            thread::sleep(Duration::from_micros(20));
                        }
                    }
                })
            })
            .collect();
        for thread in threads {
            thread.join().unwrap();
        }
        assert_eq!(*shared.0.read().unwrap(), 5 * 42);
        assert_eq!(*ONCE.get_or_init(|| 7), 7);
    });
}

#[test]
fn std_sleep_and_std_clocks_use_simulated_time() {
    assert_returns(|| {
        let (start, date) = (Instant::now(), SystemTime::now());
        let lab = labrt::time::Instant::now();
        std::thread::sleep(Duration::from_secs(30));
        for elapsed in [start.elapsed(), lab.elapsed(), date.elapsed().unwrap()] {
            assert!(elapsed >= Duration::from_secs(30));
            assert!(elapsed < Duration::from_secs(31));
        }
        std::thread::yield_now();
    });
}

#[test]
fn deadlock_of_std_mutexes_is_reported_with_source_lines() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let (left, right) = (Arc::new(Mutex::new(())), Arc::new(Mutex::new(())));
        let (other_left, other_right) = (Arc::clone(&left), Arc::clone(&right));
        Builder::new().name("other").spawn(move || {
            let _right = other_right.lock();
            thread::sleep(Duration::from_millis(30));
            let _left = other_left.lock(); // other
        });
        let _left = left.lock();
        thread::sleep(Duration::from_millis(30));
        let _right = right.lock(); // main
    });
    let shown = verdict.to_string();
    assert!(shown.contains(&line_of!("other")) && shown.contains(&line_of!("main")), "{shown}");
    assert!(shown.contains("a lock from `std::sync`"), "{shown}");
}

#[test]
fn simulation_waits_for_a_std_mutex_held_by_an_os_thread() {
    let lock = Arc::new(Mutex::new(0));
    let other = Arc::clone(&lock);
    let (send, held) = mpsc::channel();
    let (wanted, wait) = mpsc::channel::<()>();
    let outside = std::thread::spawn(move || {
        let mut guard = other.lock().unwrap();
        send.send(()).unwrap();
        wait.recv().unwrap();
        std::thread::sleep(Duration::from_millis(20));
        *guard = 5;
    });
    held.recv().unwrap();
    let outcome = world::run(Config::sim(1), move || {
        // Keep a timer pending. Without a timer, the simulation reports a deadlock if the OS thread
        // is delayed by a tenth of a second.
        thread::spawn(|| {
            loop {
                thread::sleep(Duration::from_millis(1));
            }
        });
        wanted.send(()).unwrap();
        *lock.lock().unwrap()
    });
    assert_eq!(outcome.returned().unwrap(), 5);
    outside.join().unwrap();
}

/// Asserts that `body`, which blocks the simulation's OS thread, causes a `BlockedOutside` verdict
/// at `expected_location`.
#[track_caller]
fn assert_blocked_outside(expected_location: &str, body: fn()) {
    let verdict = expect_verdict(VerdictKind::BlockedOutside, move || {
        Builder::new().name("offender").spawn(body).join().unwrap();
    });
    assert!(
        verdict
            .message
            .starts_with("offender blocked in a call that would stop the whole simulation"),
        "{verdict}"
    );
    let location = verdict.location.unwrap_or_default();
    assert!(
        location.contains(&format!("{expected_location}:")),
        "{location} instead of {expected_location}"
    );
}

#[test]
fn parking_the_os_thread_fails_the_simulation() {
    assert_blocked_outside(&line_of!("park"), || {
        std::thread::park(); // park
        // Prevent a tail call, which could remove this closure's frame from the backtrace.
        std::hint::black_box(());
    });
    assert_blocked_outside(&line_of!("mpsc"), || {
        let (_sender, receiver) = mpsc::channel::<()>();
        let _ = receiver.recv(); // mpsc
    });
    assert_blocked_outside(&line_of!("crossbeam"), || {
        let (_sender, receiver) = crossbeam_channel::bounded::<()>(1);
        let _ = receiver.recv(); // crossbeam
    });
}

#[test]
fn os_thread_sleeps_after_a_simulation_has_failed_in_park() {
    static STAT_FILE: OnceLock<PathBuf> = OnceLock::new();
    expect_verdict(VerdictKind::BlockedOutside, || {
        STAT_FILE.get_or_init(|| fs::canonicalize("/proc/thread-self/stat").unwrap());
        std::thread::park();
    });
    let is_sleeping = || fs::read_to_string(STAT_FILE.get().unwrap()).unwrap().contains(") S ");
    let start = Instant::now();
    while !is_sleeping() {
        assert!(start.elapsed() < Duration::from_mins(1), "the OS thread keeps running");
        std::thread::sleep(Duration::from_millis(1));
    }
}

#[test]
fn spawning_an_os_thread_fails_the_simulation() {
    let verdict = expect_verdict(VerdictKind::ForeignThread, || {
        let _ = std::thread::spawn(|| ()).join(); // spawn
    });
    assert!(verdict.message.starts_with("main started an OS thread"), "{verdict}");
    assert!(verdict.location.unwrap_or_default().contains(&line_of!("spawn")));
}

#[test]
fn endless_loop_is_reported_with_thread_name_and_source_line() {
    let verdict = expect_verdict(VerdictKind::EndlessLoop, || {
        Builder::new().server("server 1").name("spinner").spawn(|| {
            while std::hint::black_box(true) {} // spin
        });
        thread::sleep(Duration::from_secs(1));
    });
    assert!(verdict.message.contains("server 1/spinner"), "{verdict}");
    let location = verdict.location.unwrap_or_default();
    assert!(location.contains(&line_of!("spin")), "{location}");
}

#[test]
fn blocked_pipe_read_is_reported_with_thread_name_and_source_line() {
    use std::io::Read;
    let verdict = expect_verdict(VerdictKind::BlockedOutside, || {
        Builder::new().name("reader").spawn(|| {
            let (mut reader, _writer) = std::io::pipe().unwrap();
            let _ = reader.read(&mut [0]); // read
        });
        thread::sleep(Duration::from_secs(1));
    });
    assert!(verdict.message.contains("reader"), "{verdict}");
    assert!(verdict.location.unwrap_or_default().contains(&line_of!("read")));
}

#[test]
fn long_loop_of_sleeps_is_not_reported_as_an_endless_loop() {
    let outcome = world::run(Config::sim(1), || {
        let start = std::time::Duration::from_secs(40_000);
        for _ in 0..400_000 {
            thread::sleep(Duration::from_millis(100));
        }
        assert!(world::elapsed() >= start);
    });
    outcome.returned().unwrap();
}

#[test]
fn runtime_call_from_an_unknown_os_thread_fails_the_simulation() {
    let test = "std_inside::runtime_call_from_an_unknown_os_thread_fails_the_simulation";
    let output = run_to_completion(child_command(test, || {
        let (send, started) = mpsc::channel();
        std::thread::spawn(move || {
            started.recv().unwrap();
            labrt::thread::yield_now(); // foreign
        });
        let outcome = world::run(Config { exclusive: true, ..Config::sim(1) }, move || {
            send.send(()).unwrap();
            loop {
                thread::sleep(Duration::from_secs(1));
            }
        });
        let End::Verdict(verdict) = outcome.end else { panic!("no verdict") };
        let verdict = verdict.looked_up();
        assert_eq!(verdict.kind, VerdictKind::ForeignThread);
        println!("{verdict}");
    }));
    let written = lossy_string(&output.stdout);
    assert!(output.status.success(), "{written}{}", lossy_string(&output.stderr));
    assert!(
        written.contains("is not part of the simulation") && written.contains(&line_of!("foreign")),
        "{written}"
    );
}

#[test]
fn simulated_channel_panics_when_used_outside_the_simulation() {
    let (sender, receiver) =
        world::run(Config::sim(1), labrt::channel::unbounded::<u8>).returned().unwrap();
    let used = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| sender.send(1)));
    assert!(used.is_err());
    drop((sender, receiver));
}
