//! Tests the detection of busy-waiting threads, which poll in a loop instead of blocking.

use std::sync::Arc;

use crate::common::line_of;
use labrt::sync::Mutex;
use labrt::thread::{self, Builder};
use labrt::time::Duration;
use labrt::world::{self, Busy, Config};

/// Simulates a thread that calls `work` in a loop for five seconds. Returns the threads that the
/// runtime reports as busy-waiting.
fn detect_busy_threads(work: impl Fn() + Send + 'static) -> Vec<Busy> {
    let outcome = world::run(Config::sim(1), move || {
        Builder::new().server("server 1").name("looker").spawn(move || {
            loop {
                work();
            }
        });
        thread::sleep(Duration::from_secs(5));
    });
    outcome.stats.busy
}

#[test]
fn busy_waiting_thread_is_reported_with_name_and_source_line() {
    let lock = Arc::new(Mutex::new(false));
    let found = detect_busy_threads(move || {
        let _is_there_anything = *lock.lock(); // look
        thread::yield_now();
    });
    let [Busy { thread, at }] = &found[..] else { panic!("{found:?}") };
    assert_eq!(thread, "looker");
    assert!(at.contains(&line_of!("look")), "{at}");
}

#[test]
fn loop_with_very_short_sleeps_is_reported_as_busy_waiting() {
    assert_eq!(detect_busy_threads(|| thread::sleep(Duration::ZERO)).len(), 1);
    assert_eq!(detect_busy_threads(|| thread::sleep(Duration::from_micros(10))).len(), 1);
}

#[test]
fn polling_every_millisecond_is_not_busy_waiting() {
    let lock = Arc::new(Mutex::new(0));
    assert_eq!(
        detect_busy_threads(move || {
            *lock.lock() += 1;
            thread::sleep(Duration::from_millis(1));
        }),
        []
    );
}

#[test]
#[allow(clippy::disallowed_types, reason = "it is about these")]
fn waiting_on_a_std_condvar_is_not_busy_waiting() {
    let pair = Arc::new((std::sync::Mutex::new(()), std::sync::Condvar::new()));
    let found = detect_busy_threads(move || {
        let guard = pair.0.lock().expect("nobody panics");
        drop(pair.1.wait_timeout(guard, Duration::from_millis(1)));
        (0..20).for_each(|_| thread::yield_now());
    });
    assert_eq!(found, []);
}
