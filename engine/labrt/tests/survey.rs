//! Tests `Survey`, which reports what the other OS threads of the process are blocked on.
#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "it is about these")]

use std::sync::mpsc::sync_channel;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use labrt::survey::Survey;
use labrt::waits::Thread;

/// Polls `survey` until exactly `count` threads are blocked with the description `wait_reason`, and
/// returns those threads.
fn poll_blocked_threads(survey: &mut Survey, wait_reason: &str, count: usize) -> Vec<Thread> {
    let start = Instant::now();
    loop {
        let mut threads = survey.threads();
        assert!(
            start.elapsed() < Duration::from_mins(1),
            "nobody waits for {wait_reason}: {threads:?}"
        );
        threads.retain(|thread| thread.wait.as_ref().is_some_and(|wait| wait.what == wait_reason));
        if threads.len() == count {
            return threads;
        }
        thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn thread_survey_reports_why_and_where_std_threads_are_blocked() {
    let (full, messages) = sync_channel(1);
    full.send(1).expect("there is room for one");
    let sum = Arc::new(Mutex::new(0));
    let mut survey = Survey::default();

    let holds = Arc::clone(&sum);
    let sender = thread::spawn(move || {
        let mut sum = holds.lock().expect("nobody panics");
        full.send(2).expect("somebody reads");
        *sum += 1;
    });
    let stuck = poll_blocked_threads(&mut survey, "a `send` on a channel to complete", 1);
    let wants = [(); 3].map(|()| {
        let sum = Arc::clone(&sum);
        thread::spawn(move || *sum.lock().expect("nobody panics") += 1)
    });
    let victims = poll_blocked_threads(&mut survey, "a lock", 3);
    for thread in stuck.iter().chain(&victims) {
        let at = thread.at.as_deref().unwrap_or_default();
        assert!(at.contains("tests/survey.rs:"), "{thread:?}");
    }
    assert!(victims.iter().all(|victim| victim.at == victims[0].at), "{victims:?}");

    // If a thread is still blocked in a later survey, its wait is dated from when it was first
    // observed.
    let since = |threads: &[Thread]| threads[0].wait.as_ref().and_then(|wait| wait.since);
    let again = poll_blocked_threads(&mut survey, "a `send` on a channel to complete", 1);
    assert!(since(&again) >= since(&stuck) && since(&again) < Some(survey.now()));

    assert_eq!([messages.recv(), messages.recv()], [Ok(1), Ok(2)]);
    sender.join().expect("it goes on");
    for thread in wants {
        thread.join().expect("it goes on");
    }
    assert_eq!(*sum.lock().expect("nobody panics"), 4);
}
