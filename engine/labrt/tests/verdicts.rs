//! Tests the failures that the runtime detects by itself, such as deadlocks and panics, and the
//! messages that report them.

#![allow(clippy::disallowed_methods, reason = "std's clock is compared with the world's")]
#![allow(clippy::todo, clippy::unimplemented, reason = "what they do is told apart")]

mod common;

use std::hint::black_box;
use std::mem;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Arc;

use common::{expect_verdict, expect_verdict_with, line_of};
use labrt::channel::{Receiver, bounded, unbounded};
use labrt::machine;
use labrt::sync::atomic::{AtomicBool, Ordering};
use labrt::sync::{Condvar, Mutex, MutexGuard, RwLock, Slot};
use labrt::thread::{self, Builder, JoinHandle};
use labrt::time::Duration;
use labrt::world::{self, Config, Policy, RuntimeFailure, VerdictKind};

#[track_caller]
fn assert_location(verdict: &RuntimeFailure, expected_location: &str) {
    let location = verdict.location.as_deref().unwrap_or("no place");
    assert!(
        location.contains(&format!("{expected_location}:")),
        "{location} instead of {expected_location}"
    );
}

#[track_caller]
fn assert_mentions(verdict: &RuntimeFailure, parts: &[&str]) {
    let text = verdict.to_string();
    for part in parts {
        assert!(text.contains(part), "no `{part}` in: {text}");
    }
}

/// Returns the function names in `frames`, which have the form `function at file:line`.
fn functions(frames: &[String]) -> Vec<&str> {
    frames.iter().filter_map(|frame| frame.split(" at ").next()).collect()
}

/// Keeps the simulation active for an hour. Three server threads wake up periodically, while the
/// calling thread polls.
fn keep_simulation_active() {
    for server in 1..=3 {
        Builder::new().server(format!("server {server}")).name("ticker").spawn(|| {
            loop {
                thread::sleep(Duration::from_millis(50));
            }
        });
    }
    for _ in 0..360_000 {
        thread::sleep(Duration::from_millis(10));
    }
}

/// Spawns threads that deadlock in a cycle. Each thread holds one lock and waits for the lock of
/// the next thread.
fn spawn_lock_cycle(threads: usize) {
    let locks: Vec<_> = (0..threads).map(|_| Arc::new(Mutex::new(()))).collect();
    for index in 0..threads {
        let (own_lock, next_lock) =
            (Arc::clone(&locks[index]), Arc::clone(&locks[(index + 1) % threads]));
        Builder::new().server(format!("server {index}")).name("worker").spawn(move || {
            let _own = own_lock.lock(); // own
            thread::sleep(Duration::from_millis(10));
            let _next = next_lock.lock(); // next
        });
    }
}

#[test]
fn lock_cycle_is_reported_as_a_deadlock_while_other_threads_run() {
    for threads in [2, 3] {
        let (verdict, _) = expect_verdict_with(Config::sim(1), VerdictKind::Deadlock, move || {
            spawn_lock_cycle(threads);
            keep_simulation_active();
        });
        assert_location(&verdict, &line_of!("next"));
        assert_eq!(verdict.details.len(), threads, "{verdict}");
        assert_mentions(&verdict, &["wait for each other", "server 0/worker", "server 1/worker"]);
        for line in &verdict.details {
            let (wanted, held) = line.split_once(" for a lock that ").expect("two places");
            assert!(held.ends_with(&line_of!("own")), "{line}");
            assert!(wanted.ends_with(&line_of!("next")), "{line}");
        }
        assert!(!verdict.to_string().contains("ticker"), "{verdict}");
    }
}

#[test]
fn locking_a_mutex_twice_in_one_thread_is_a_deadlock() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let lock = Mutex::new(());
        let _first = lock.lock(); // first
        let _second = lock.lock(); // second
    });
    assert_location(&verdict, &line_of!("second"));
    assert_mentions(&verdict, &["main waits for a lock that it already holds", &line_of!("first")]);
}

/// Locks `state` through a helper function, as many programs do. A test looks for this function's
/// name in a backtrace.
#[inline(never)]
fn locked(state: &Mutex<()>) -> MutexGuard<'_, ()> {
    let guard = state.lock();
    // Prevent a tail call to `lock`, which would remove this function's frame from the backtrace.
    black_box(());
    guard
}

/// Locks `state` one call deeper. A test looks for this function's name in a backtrace.
#[inline(never)]
fn starts(state: &Mutex<()>) {
    let _again = locked(state);
}

#[test]
fn deadlock_report_for_double_locking_includes_the_call_stack() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let state = Mutex::new(());
        let _first = locked(&state);
        starts(&state);
    });
    assert!(functions(&verdict.details[1..]).starts_with(&["locked", "starts"]), "{verdict}");
}

#[test]
fn second_read_lock_while_a_writer_waits_is_a_deadlock() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let lock = Arc::new(RwLock::new(()));
        let _first = lock.read();
        let writes = Arc::clone(&lock);
        thread::spawn(move || drop(writes.write()));
        thread::sleep(Duration::from_millis(1));
        let _again = lock.read();
    });
    assert_mentions(&verdict, &["already holds", "while a writer is waiting"]);
}

#[test]
fn taking_a_write_lock_while_holding_the_read_lock_is_a_deadlock() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let lock = RwLock::new(());
        let _reader = lock.read();
        let _writer = lock.write();
    });
    assert_mentions(&verdict, &["already holds"]);
}

#[test]
fn cycle_of_read_and_write_locks_is_a_deadlock() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let (left, right) = (Arc::new(RwLock::new(())), Arc::new(RwLock::new(())));
        for (first, second) in [(left.clone(), right.clone()), (right, left)] {
            thread::spawn(move || {
                let _reader = first.read();
                thread::sleep(Duration::from_millis(10));
                let _writer = second.write();
            });
        }
        keep_simulation_active();
    });
    assert_mentions(&verdict, &["wait for each other"]);
}

#[test]
fn locking_a_mutex_held_by_an_exited_thread_is_a_deadlock() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let lock = Arc::new(Mutex::new(()));
        let other = Arc::clone(&lock);
        thread::spawn(move || mem::forget(other.lock())).join().unwrap(); // forgotten
        drop(lock.lock());
    });
    assert_mentions(&verdict, &["and exited without releasing it", &line_of!("forgotten")]);
}

#[test]
fn deadlock_is_reported_if_a_lock_holder_exits_while_a_thread_waits() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let lock = Arc::new(Mutex::new(()));
        let (held, wanted) = (Arc::clone(&lock), lock);
        thread::spawn(move || {
            mem::forget(held.lock());
            thread::sleep(Duration::from_secs(1));
        });
        Builder::new().name("late").spawn(move || {
            thread::sleep(Duration::from_millis(500));
            drop(wanted.lock()); // wanted
        });
        keep_simulation_active();
    });
    assert_mentions(&verdict, &["late waits for a lock that will never be released"]);
    assert_location(&verdict, &line_of!("wanted"));
}

#[test]
fn threads_that_join_each_other_are_a_deadlock() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        type Handles = Receiver<JoinHandle<()>>;
        let joiner = |handles: Handles| move || handles.recv().unwrap().join().unwrap();
        let ((to_a, for_a), (to_b, for_b)) = (bounded(1), bounded(1));
        let a = Builder::new().name("a").spawn(joiner(for_a));
        let b = Builder::new().name("b").spawn(joiner(for_b));
        to_a.send(b).unwrap();
        to_b.send(a).unwrap();
        keep_simulation_active();
    });
    assert_mentions(&verdict, &["wait for each other", "for a to exit"]);
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let (sender, receiver) = bounded::<JoinHandle<()>>(1);
        let self_joiner =
            Builder::new().name("own").spawn(move || receiver.recv().unwrap().join().unwrap());
        sender.send(self_joiner).unwrap();
        keep_simulation_active();
    });
    assert_mentions(&verdict, &["own waits for itself"]);
}

#[test]
fn joining_a_thread_that_needs_a_held_lock_is_a_deadlock() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let lock = Arc::new(Mutex::new(()));
        let _guard = lock.lock();
        let other = Arc::clone(&lock);
        Builder::new().name("child").spawn(move || drop(other.lock())).join().unwrap();
    });
    assert_mentions(&verdict, &["main", "child"]);
}

#[test]
fn deadlock_report_lists_every_blocked_thread() {
    let verdict = expect_verdict(VerdictKind::Deadlock, || {
        let (silent, receiver) = unbounded::<()>();
        let (full, idle) = bounded::<()>(0);
        let pair = Arc::new((Mutex::new(()), Condvar::new()));
        Builder::new().name("reads").spawn(move || receiver.recv()); // reads
        Builder::new().name("writes").spawn(move || full.send(())); // writes
        let waited = Arc::clone(&pair);
        Builder::new().name("waits").spawn(move || drop(waited.1.wait(waited.0.lock()))); // waits
        Slot::<()>::new().wait(); // slot
        drop((silent, idle));
    });
    assert_mentions(&verdict, &["all threads are blocked"]);
    for (name, wait, line) in [
        ("main", "a reply", line_of!("slot")),
        ("reads", "a message from a channel", line_of!("reads")),
        ("writes", "a `send` on a channel to complete", line_of!("writes")),
        ("waits", "a condition variable", line_of!("waits")),
    ] {
        let is_listed = |detail: &String| {
            let words = [&format!("{name} has waited 0 ms for {wait} at ")[..], &line[..]];
            words.iter().all(|words| detail.contains(words))
        };
        assert!(verdict.details.iter().any(is_listed), "{name}, {line}: {verdict}");
    }
}

#[test]
fn select_that_spins_on_a_closed_channel_is_explained_by_that_channel() {
    let (verdict, notes) = expect_verdict_with(Config::sim(1), VerdictKind::BusyWait, || {
        let (_, closed) = labrt::channel::unbounded::<()>();
        let (_sender, open) = labrt::channel::unbounded::<()>();
        loop {
            labrt::select! { recv(open) -> _ => {} recv(closed) -> _ => {} } // closed select
            thread::yield_now();
        }
    });
    assert_location(&verdict, &line_of!("closed select"));
    assert_mentions(&verdict, &["keeps receiving from a closed channel", &notes[0]]);
    assert!(!verdict.message.contains("never sleeps"), "{verdict:?}");
}

#[test]
fn lock_of_a_thread_that_the_test_has_blocked_causes_no_warning() {
    let outcome = world::run(Config::sim(1), || {
        let lock = Arc::new(Mutex::new(()));
        for _ in 0..2 {
            let lock = Arc::clone(&lock);
            thread::spawn(move || {
                let _guard = lock.lock();
                machine::crash_current_thread();
                thread::sleep(Duration::from_hours(1));
            });
        }
        thread::sleep(Duration::from_mins(1));
    });
    assert_eq!(outcome.stats.notes, [""; 0]);
}

#[test]
fn polling_without_sleeping_is_reported_as_a_busy_wait() {
    let done = Arc::new(AtomicBool::new(false));
    let lock = Arc::new(Mutex::new(false));
    let verdict = expect_verdict(VerdictKind::BusyWait, move || {
        Builder::new().server("server 1").name("poller").spawn(move || {
            while !done.load(Ordering::SeqCst) {} // poll
        });
        keep_simulation_active();
    });
    assert_location(&verdict, &line_of!("poll"));
    assert_mentions(&verdict, &["server 1/poller", "without ever waiting", "never sleeps"]);
    // The polling loop is still a busy wait if it sometimes blocks because another thread holds the
    // lock.
    let verdict = expect_verdict(VerdictKind::BusyWait, move || {
        let other = Arc::clone(&lock);
        thread::spawn(move || {
            loop {
                let _guard = other.lock();
                thread::sleep(Duration::from_millis(1));
            }
        });
        while !*lock.lock() {}
    });
    assert_mentions(&verdict, &["main has run"]);
}

#[test]
fn reading_the_clock_in_a_loop_advances_simulated_time() {
    let outcome = world::run(Config::sim(1), || {
        let start = labrt::time::Instant::now();
        while start.elapsed() < Duration::from_millis(20) {}
        let start = std::time::Instant::now();
        while start.elapsed() < Duration::from_millis(20) {}
    });
    outcome.returned().unwrap();
}

/// The outer function of a panicking call chain. A test looks for its name in a backtrace.
#[inline(never)]
fn sends() {
    reads();
}

/// The inner function of a panicking call chain. A test looks for its name in a backtrace.
#[inline(never)]
fn reads() {
    panic!("nothing there");
}

#[test]
fn panic_report_includes_the_call_stack() {
    for config in [Config::sim(1), Config::real(1)] {
        let (verdict, _) = expect_verdict_with(config, VerdictKind::Panic, sends);
        assert!(functions(&verdict.details).starts_with(&["reads", "sends"]), "{verdict}");
    }
}

#[test]
fn panic_inside_the_standard_library_is_located_in_the_calling_code() {
    let verdict = expect_verdict(VerdictKind::Panic, || {
        let entries = black_box([1, 2, 3]);
        // `step_by` asserts that its argument is not 0, and does not track its caller.
        black_box(entries.iter().step_by(black_box(0)).count()); // zero step
    });
    assert_location(&verdict, &line_of!("zero step"));
    assert!(verdict.details[0].ends_with(&line_of!("zero step")), "{verdict}");
}

#[test]
fn panic_in_a_call_to_a_server_names_that_server() {
    for config in [Config::sim(1), Config::real(1)] {
        let make = || thread::with_server("server 1", reads);
        let (verdict, _) = expect_verdict_with(config, VerdictKind::Panic, make);
        assert_eq!(verdict.message, "server 1/main panicked: nothing there");
    }
}

#[test]
fn panic_report_includes_thread_name_and_source_line() {
    for config in [Config::sim(1), Config::real(1)] {
        let (verdict, _) = expect_verdict_with(config, VerdictKind::Panic, || {
            Builder::new().server("server 2").name("ticker").spawn(|| {
                panic!("term {} is too old", 7); // panic
            });
            thread::sleep(Duration::from_hours(1));
        });
        assert_eq!(verdict.message, "server 2/ticker panicked: term 7 is too old");
        assert_location(&verdict, &line_of!("panic"));
    }
}

#[test]
fn panic_report_ignores_an_earlier_caught_panic() {
    let verdict = expect_verdict(VerdictKind::Panic, || {
        assert!(panic::catch_unwind(|| panic!("the first")).is_err());
        panic::resume_unwind(Box::new("the second"));
    });
    assert_eq!(verdict.message, "main panicked: the second");
    assert_eq!(verdict.location, None);
}

/// Calls the wrapped closure when it is dropped.
struct OnDrop<F: FnMut()>(F);

impl<F: FnMut()> Drop for OnDrop<F> {
    fn drop(&mut self) {
        (self.0)();
    }
}

#[test]
fn panic_in_a_destructor_fails_the_run() {
    let verdict = expect_verdict(VerdictKind::Panic, || drop(OnDrop(|| panic!("while dropping"))));
    assert_eq!(verdict.message, "main panicked: while dropping");
}

#[test]
fn double_panic_is_reported_with_both_messages() {
    for config in [Config::sim(1), Config::real(1)] {
        let (verdict, _) = expect_verdict_with(config, VerdictKind::Panic, || {
            let _second = OnDrop(|| panic!("the second"));
            panic!("the first");
        });
        assert_eq!(verdict.message, "main panicked: the first");
        assert_mentions(&verdict, &["a destructor (`drop`) also panicked", "the second"]);
    }
}

#[test]
fn unwinding_releases_locks_without_switching_threads() {
    let outcome = world::run(Config { policy: Policy::Fifo, ..Config::sim(1) }, || {
        let lock = Arc::new(Mutex::new(0));
        let (sender, receiver) = unbounded();
        let other = Arc::clone(&lock);
        let waiter = thread::spawn(move || {
            thread::sleep(Duration::from_micros(100));
            *other.lock() += 10;
        });
        let mut seen = -1;
        let unwound = panic::catch_unwind(AssertUnwindSafe(|| {
            let _last = OnDrop(|| {
                let mut value = lock.lock();
                seen = *value;
                *value += 1;
            });
            let _guard = lock.lock();
            thread::sleep(Duration::from_millis(1));
            let _first = OnDrop(|| {
                for _ in 0..100 {
                    sender.send(()).unwrap();
                }
            });
            panic!("on purpose");
        }));
        assert!(unwound.is_err());
        assert_eq!(seen, 0, "the other thread came first");
        waiter.join().unwrap();
        assert_eq!((*lock.lock(), receiver.len()), (11, 100));
    });
    outcome.returned().unwrap();
}

#[test]
fn blocking_in_a_destructor_during_unwinding_is_reported() {
    let verdict = expect_verdict(VerdictKind::Panic, || {
        let _sleeper = OnDrop(|| thread::sleep(Duration::from_millis(1))); // destructor
        panic!("on purpose");
    });
    assert_eq!(verdict.message, "main panicked: on purpose");
    assert_mentions(&verdict, &["a destructor (`drop`) blocked at", &line_of!("destructor")]);
}

#[test]
fn busy_wait_in_a_destructor_during_unwinding_is_reported() {
    let verdict = expect_verdict(VerdictKind::BusyWait, || {
        let done = AtomicBool::new(false);
        let _poller = OnDrop(move || while !done.load(Ordering::SeqCst) {});
        panic!("on purpose");
    });
    assert_mentions(&verdict, &["main"]);
}

#[test]
fn spawning_too_many_threads_fails_the_run() {
    let verdict = expect_verdict(VerdictKind::TooManyThreads, || {
        loop {
            thread::spawn(|| thread::sleep(Duration::from_hours(1))); // spawn
        }
    });
    assert_location(&verdict, &line_of!("spawn"));
    assert_mentions(&verdict, &["cannot start another thread while"]);
}

#[test]
fn run_fails_at_the_time_limit() {
    for config in [Config::sim(1), Config::real(1)] {
        let limit = Duration::from_millis(50);
        let config = Config { time_limit: Some(limit), ..config };
        let outcome = world::run(config, || thread::sleep(Duration::from_hours(5)));
        let is_sim = outcome.stats.steps > 0;
        if is_sim {
            assert!(outcome.stats.time < 2 * limit, "{:?}", outcome.stats.time);
        }
        let verdict = outcome.returned().unwrap_err();
        assert_eq!(verdict.kind, VerdictKind::TimeLimit);
        assert_mentions(&verdict, &["did not finish within 0.05"]);
        if is_sim {
            assert_mentions(&verdict, &["main has waited", "for a `sleep` call to return at"]);
        }
    }
}

#[test]
fn long_waits_for_a_lock_are_reported() {
    let config = Config { time_limit: Some(Duration::from_secs(30)), ..Config::sim(1) };
    let (_, notes) = expect_verdict_with(config, VerdictKind::TimeLimit, || {
        let lock = Arc::new(Mutex::new(()));
        let forever = Arc::new(Mutex::new(()));
        for (name, lock, seconds) in [("short", &lock, 8), ("long", &forever, 3600)] {
            let lock = Arc::clone(lock);
            Builder::new().name(name).spawn(move || {
                let _guard = lock.lock(); // long hold
                thread::sleep(Duration::from_secs(seconds));
            });
        }
        thread::sleep(Duration::from_secs(1));
        // These threads also delay each other, but they are not the cause of the long waits.
        for _ in 0..3 {
            let lock = Arc::clone(&lock);
            thread::spawn(move || drop(lock.lock()));
        }
        let waiter = Builder::new().name("waiter").spawn(move || drop(lock.lock()));
        Builder::new().name("stuck").spawn(move || drop(forever.lock()));
        waiter.join().unwrap();
        thread::sleep(Duration::from_hours(1));
    });
    let has = |start: &str, part: &str| {
        notes.iter().any(|note| note.starts_with(start) && note.contains(part))
    };
    assert_eq!(notes.len(), 2, "{notes:#?}");
    assert!(has("a thread held the lock", &line_of!("long hold")), "{notes:#?}");
    assert!(has("long has waited ", "(1 thread is waiting for that lock)"), "{notes:#?}");
}

/// Runs a simulation in which one thread of `server 0` holds a lock for `held_s` seconds while
/// another thread waits for the lock. Calls `fault` after one second.
///
/// Returns the runtime's notes about the run, and the names of the threads that remain at the end.
fn run_lock_wait_with_fault(held_s: u64, fault: fn()) -> (Vec<String>, Vec<String>) {
    let outcome = world::run(Config::sim(1), move || {
        let lock = Arc::new(Mutex::new(()));
        for (name, seconds) in [("holder", held_s), ("waiter", 0)] {
            let lock = Arc::clone(&lock);
            Builder::new().server("server 0").name(name).spawn(move || {
                let _guard = lock.lock();
                thread::sleep(Duration::from_secs(seconds));
            });
            thread::sleep(Duration::from_millis(500));
        }
        fault();
        thread::sleep(Duration::from_secs(20));
        labrt::waits::here().into_iter().map(|thread| thread.name).collect()
    });
    (outcome.stats.notes.clone(), outcome.returned().unwrap())
}

#[test]
fn lock_wait_time_excludes_time_while_the_server_is_paused() {
    let for_a_minute = || {
        machine::pause("server 0");
        thread::sleep(Duration::from_mins(1));
        machine::resume("server 0");
    };
    assert_eq!(run_lock_wait_with_fault(2, for_a_minute).0, [""; 0]);
    assert_eq!(run_lock_wait_with_fault(2, || machine::pause("server 0")).0, [""; 0]);
    let (notes, _) = run_lock_wait_with_fault(70, for_a_minute);
    assert!(notes[0].contains("waited at least 5 s for this lock"), "{notes:#?}");
}

#[test]
fn lock_wait_time_excludes_time_after_a_server_crash() {
    for held_s in [10, 3600] {
        let (notes, threads) = run_lock_wait_with_fault(held_s, || machine::crash("server 0"));
        assert_eq!((notes, threads), (vec![], vec!["main".to_owned()]));
    }
    let (notes, _) = run_lock_wait_with_fault(3600, || {
        thread::sleep(Duration::from_secs(6));
        machine::crash("server 0");
    });
    assert!(notes[0].starts_with("server 0/holder has waited 7.0 s"), "{notes:#?}");
}

/// Aborts the whole test process if it is ever dropped.
struct AbortOnDrop;

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        std::process::abort();
    }
}

#[test]
fn simulation_ends_without_running_destructors_of_suspended_threads() {
    let outcome = world::run(Config::sim(1), || {
        for _ in 0..10 {
            thread::spawn(|| {
                let _bomb = AbortOnDrop;
                thread::sleep(Duration::from_hours(1));
            });
        }
        // Let the threads above start. The next thread may never start, so its `AbortOnDrop` stays
        // inside its closure.
        thread::sleep(Duration::from_millis(1));
        let unstarted = AbortOnDrop;
        thread::spawn(move || {
            thread::sleep(Duration::from_hours(1));
            drop(unstarted);
        });
    });
    outcome.returned().unwrap();
}

#[test]
fn process_abort_is_reported_as_a_failure_in_a_simulation() {
    let verdict = expect_verdict(VerdictKind::Abort, || {
        std::process::abort(); // abort
    });
    assert_eq!(verdict.message, "main terminated the process by calling `abort`");
    assert_location(&verdict, &line_of!("abort"));
}

#[test]
fn todo_macro_is_reported_as_not_implemented_instead_of_a_panic() {
    let verdict_of = |main: fn()| {
        [Config::sim(1), Config::real(1)]
            .map(|config| expect_verdict_with(config, VerdictKind::NotImplemented, main).0)
    };
    for verdict in verdict_of(|| {
        thread::spawn(|| todo!("count {} votes", 3)); // votes
        keep_simulation_active();
    }) {
        assert_eq!(verdict.message, "`todo!()` was reached: count 3 votes");
        assert_location(&verdict, &line_of!("votes"));
    }
    for verdict in verdict_of(|| unimplemented!()) {
        assert_eq!(verdict.message, "`unimplemented!()` was reached");
    }
    let (verdict, _) = expect_verdict_with(Config::sim(1), VerdictKind::Panic, || {
        panic!("not implemented-ish");
    });
    assert_mentions(&verdict, &["main panicked: not implemented-ish"]);
}
