//! Tests the search for deadlocks that involve channels, condition variables, calls and the locks
//! of the standard library. In each test, another server keeps the clock running.

#![allow(clippy::disallowed_types, reason = "the locks of std are tested too")]

use std::sync::{self, Arc};

use labrt::channel::{bounded, unbounded};
use labrt::machine;
use labrt::sync::{Condvar, Mutex, RwLock, Slot};
use labrt::thread::{self, Builder, JoinHandle, sleep};
use labrt::time::Duration;
use labrt::world::{self, Config, RuntimeFailure, VerdictKind};

use crate::common::line_of;

const MOMENT: Duration = Duration::from_millis(10);
const TIME_LIMIT: Duration = Duration::from_mins(1);

#[track_caller]
fn spawn(name: &str, body: impl FnOnce() + Send + 'static) -> JoinHandle<()> {
    Builder::new().server("server 1").name(name).spawn(body)
}

/// Calls `start`, and keeps the simulation active until it fails. Returns the failure and its time.
fn run_until_failure(start: fn()) -> (RuntimeFailure, Duration) {
    let outcome =
        world::run(Config { time_limit: Some(TIME_LIMIT), ..Config::sim(1) }, move || {
            start();
            let ticker = Builder::new().server("server 2").name("ticker").spawn(|| {
                loop {
                    sleep(10 * MOMENT);
                }
            });
            ticker.join().unwrap();
        });
    let time = outcome.stats.time;
    (outcome.returned().unwrap_err(), time)
}

/// Asserts that `failure` is a deadlock whose first details are `lines`, and whose location is in
/// the first of these lines. The folder of this file is ignored.
#[track_caller]
fn assert_deadlock(failure: &RuntimeFailure, message: &str, lines: &[String]) {
    let shorten = |text: &String| text.replace("engine/labrt/tests/", "");
    assert_eq!((failure.kind, &*failure.message), (VerdictKind::Deadlock, message), "{failure}");
    let details: Vec<String> = failure.details.iter().map(shorten).take(lines.len()).collect();
    assert_eq!(details, lines);
    let location = failure.location.as_ref().map(shorten).expect("a location");
    assert!(lines[0].contains(location.rsplit_once(':').expect("a column").0), "{failure}");
    assert!(!failure.to_string().contains("ticker"), "{failure}");
}

#[track_caller]
fn assert_no_deadlock(start: fn()) {
    let (failure, _) = run_until_failure(start);
    assert_eq!(failure.kind, VerdictKind::TimeLimit, "{failure}");
}

#[test]
fn cycle_through_a_lock_and_a_send_ends_the_run_before_its_time_limit() {
    let (failure, time) = run_until_failure(|| {
        let state = Arc::new(RwLock::new(()));
        let (sender, receiver) = bounded(0);
        let read_state = Arc::clone(&state);
        spawn("store", move || {
            while receiver.recv().is_ok() {
                drop(read_state.read()); // store reads
            }
        });
        spawn("applier", move || {
            let _state = state.write(); // applier writes
            (0..2).for_each(|entry| sender.send(entry).unwrap()); // applier sends
        });
    });
    let [reads, writes, sends] =
        [line_of!("store reads"), line_of!("applier writes"), line_of!("applier sends")];
    let lines = [
        format!("applier waits at {sends} for store to receive from a channel"),
        format!("store waits at {reads} for a lock that applier took at {writes}"),
    ];
    assert_deadlock(&failure, "2 threads of server 1 wait for each other", &lines);
    assert_eq!(failure.details.len(), 2);
    assert!(time < TIME_LIMIT / 4, "{time:?}");
}

#[test]
fn threads_that_send_to_each_other_are_a_deadlock() {
    let (failure, _) = run_until_failure(|| {
        let (to_a, for_a) = bounded(1);
        let (to_b, for_b) = bounded(1);
        for (name, inbox, outbox) in [("a", for_a, to_b), ("b", for_b, to_a)] {
            spawn(name, move || {
                outbox.send(()).unwrap();
                inbox.recv().unwrap();
                while outbox.send(()).is_ok() {} // floods
            });
        }
    });
    let floods = line_of!("floods");
    let lines = [
        format!("a waits at {floods} for b to receive from a channel"),
        format!("b waits at {floods} for a to receive from a channel"),
    ];
    assert_deadlock(&failure, "2 threads of server 1 wait for each other", &lines);
}

#[test]
fn cycle_through_a_receive_is_reported_only_after_the_run_has_failed() {
    let (failure, time) = run_until_failure(|| {
        spawn("parent", || {
            let (sender, receiver) = unbounded();
            let worker = spawn("worker", move || while receiver.recv().is_ok() {}); // drains
            sender.send(()).unwrap();
            worker.join().unwrap(); // keeps sender
        });
    });
    let lines = [
        format!("worker waits at {} for a message from parent", line_of!("drains")),
        format!("parent waits at {} for worker to exit", line_of!("keeps sender")),
        "then: the test did not finish within 60 seconds of simulated time".to_owned(),
    ];
    assert_deadlock(&failure, "2 threads of server 1 wait for each other", &lines);
    assert!(time >= TIME_LIMIT);
}

#[test]
fn call_whose_handler_needs_the_callers_lock_is_a_deadlock() {
    let (failure, _) = run_until_failure(|| {
        spawn("caller", || {
            let state = Arc::new(Mutex::new(()));
            let reply = Slot::new();
            let handler_state = Arc::clone(&state);
            let handler_reply = reply.clone();
            let _state = state.lock(); // caller locks
            let handler =
                Builder::new().server("server 3").name("handler").spawn_detached(move || {
                    drop(handler_state.lock()); // handler locks
                    handler_reply.set(());
                });
            reply.wait_for_thread(handler); // caller waits
        });
    });
    let [waits, wanted, taken] =
        [line_of!("caller waits"), line_of!("handler locks"), line_of!("caller locks")];
    let lines = [
        format!("server 1/caller waits at {waits} for server 3/handler to reply to an RPC"),
        format!(
            "server 3/handler waits at {wanted} for a lock that server 1/caller took at {taken}"
        ),
    ];
    assert_deadlock(&failure, "2 threads wait for each other", &lines);
}

#[test]
fn lock_that_is_held_during_an_endless_condvar_wait_is_a_deadlock() {
    let (failure, _) = run_until_failure(|| {
        let shared = Arc::new((Mutex::new(()), Mutex::new(()), Condvar::new()));
        let other = Arc::clone(&shared);
        spawn("holder", move || {
            let _outer = shared.0.lock(); // outer lock
            drop(shared.2.wait(shared.1.lock())); // awaits signal
        });
        spawn("notifier", move || {
            sleep(MOMENT);
            let _outer = other.0.lock(); // notifier locks
            other.2.notify_all();
        });
    });
    let [awaits, wanted, taken] =
        [line_of!("awaits signal"), line_of!("notifier locks"), line_of!("outer lock")];
    let lines = [
        format!("holder has waited 60.0 s at {awaits} for a condition variable"),
        format!("notifier waits at {wanted} for a lock that holder took at {taken}"),
    ];
    let message = "server 1/holder holds a lock while it waits for a condition variable";
    assert_deadlock(&failure, message, &lines);
}

#[test]
fn threads_that_pile_up_behind_a_blocked_holder_end_the_run_as_a_deadlock() {
    let (failure, time) = run_until_failure(|| {
        let state = Arc::new(Mutex::new(()));
        let held = Arc::clone(&state);
        spawn("holder", move || {
            let _state = held.lock();
            let (_sender, receiver) = unbounded::<()>();
            receiver.recv().unwrap();
        });
        sleep(MOMENT);
        for _ in 0..2_000 {
            let state = Arc::clone(&state);
            spawn("handler", move || drop(state.lock()));
        }
    });
    assert!(failure.message.starts_with("server 1/holder holds a lock while"), "{failure}");
    assert_eq!((failure.kind, failure.details.len()), (VerdictKind::Deadlock, 2));
    assert!(time < TIME_LIMIT / 2, "{time:?}");
}

#[test]
fn locking_a_std_lock_twice_is_a_deadlock() {
    let mutex = || {
        spawn("handler", || {
            let state = sync::Mutex::new(());
            drop((state.lock(), state.lock())); // std mutex
        });
    };
    let rwlock = || {
        spawn("handler", || {
            let state = sync::RwLock::new(());
            drop((state.read(), state.write())); // std rwlock
        });
    };
    for (start, line) in [(mutex as fn(), line_of!("std mutex")), (rwlock, line_of!("std rwlock"))]
    {
        let lines = [format!("handler has waited 60.0 s at {line} for a lock from `std::sync`")];
        let message = "server 1/handler waits for a lock that is never released";
        assert_deadlock(&run_until_failure(start).0, message, &lines);
    }
}

/// Spawns a thread that holds a lock while it calls `send`, and a receiver that needs the lock.
fn spawn_send_cycle(send: fn(&labrt::channel::Sender<()>) -> bool) {
    let state = Arc::new(Mutex::new(()));
    let (sender, receiver) = bounded(0);
    let store_state = Arc::clone(&state);
    spawn("store", move || receiver.iter().for_each(|()| drop(store_state.lock())));
    spawn("applier", move || {
        let _state = state.lock();
        while send(&sender) {}
    });
}

#[test]
fn cycle_with_a_timeout_is_no_deadlock() {
    assert_no_deadlock(|| {
        spawn_send_cycle(|sender| sender.send_timeout((), 2 * TIME_LIMIT).is_ok());
    });
}

#[test]
fn send_to_a_channel_with_a_second_receiver_is_no_deadlock() {
    assert_no_deadlock(|| {
        let state = Arc::new(Mutex::new(()));
        let (sender, receiver) = bounded(0);
        let wanted = Arc::clone(&state);
        let late_receiver = receiver.clone();
        spawn("store", move || receiver.iter().for_each(|()| drop(wanted.lock())));
        spawn("late store", move || {
            sleep(2 * TIME_LIMIT);
            late_receiver.recv().unwrap();
        });
        spawn("applier", move || {
            let _state = state.lock();
            (0..2).for_each(|_| sender.send(()).unwrap());
        });
    });
}

#[test]
fn idle_workers_that_share_a_receiver_are_no_deadlock() {
    assert_no_deadlock(|| {
        let (sender, receiver) = unbounded::<()>();
        let jobs = Arc::new(Mutex::new(receiver.clone()));
        let std_jobs = Arc::new(sync::Mutex::new(receiver));
        for _ in 0..3 {
            let jobs = Arc::clone(&jobs);
            let std_jobs = Arc::clone(&std_jobs);
            spawn("worker", move || jobs.lock().recv().unwrap());
            spawn("std worker", move || std_jobs.lock().unwrap().recv().unwrap());
        }
        std::mem::forget(sender);
    });
}

#[test]
fn idle_threads_that_await_each_others_messages_are_no_deadlock() {
    assert_no_deadlock(|| {
        let (to_a, for_a) = unbounded();
        let (to_b, for_b) = unbounded();
        for (inbox, outbox) in [(for_a, to_b), (for_b, to_a)] {
            spawn("idle", move || {
                outbox.send(()).unwrap();
                while inbox.recv().is_ok() {}
            });
        }
        spawn("idle in std", || {
            let state = sync::Mutex::new(());
            let changed = sync::Condvar::new();
            drop(changed.wait(state.lock().unwrap()));
        });
    });
}

#[test]
fn long_queue_for_a_std_lock_that_is_released_is_no_deadlock() {
    assert_no_deadlock(|| {
        let state = Arc::new(sync::Mutex::new(()));
        for _ in 0..200 {
            let state = Arc::clone(&state);
            spawn("handler", move || {
                let _state = state.lock();
                sleep(50 * MOMENT);
            });
        }
    });
}

#[test]
fn cycle_in_a_crashed_server_is_no_deadlock() {
    assert_no_deadlock(|| {
        spawn_send_cycle(|sender| sender.send(()).is_ok());
        machine::crash("server 1");
    });
}

#[test]
fn time_limit_lists_the_holder_and_the_tests_call_but_no_idle_thread() {
    let (failure, _) = run_until_failure(|| {
        let state = Arc::new(Mutex::new(()));
        let held = Arc::clone(&state);
        spawn("idle", || drop(Condvar::new().wait(Mutex::new(()).lock())));
        spawn("holder", move || {
            let _state = held.lock();
            sleep(2 * TIME_LIMIT);
        });
        spawn("sleeper", || sleep(2 * TIME_LIMIT));
        sleep(MOMENT);
        thread::with_server("server 1", || drop(state.lock()));
    });
    assert_eq!(failure.kind, VerdictKind::TimeLimit);
    let names = failure.details.iter().filter_map(|line| line.split(" has waited ").next());
    assert_eq!(names.collect::<Vec<_>>(), ["server 1/holder", "server 1/main"]);
}
