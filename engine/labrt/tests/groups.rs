//! Tests thread groups: membership, the count of live threads, the location of the first lock
//! acquisition, and pausing.

use std::sync::Arc;

use crate::common::{in_both_worlds, in_simulated_worlds};
use labrt::channel;
use labrt::group::Group;
use labrt::sync::{Mutex, RwLock};
use labrt::thread::{self, Builder};
use labrt::time::Duration;
use labrt::waits::told;
use labrt::world;

const SETTLE_TIME: Duration = Duration::from_millis(200);

/// Waits until exactly `count` threads of `group` are alive.
fn wait_for_live_threads(group: &Group, count: usize) {
    while group.live() != count {
        thread::sleep(SETTLE_TIME / 20);
    }
}

in_both_worlds! {
    fn spawned_thread_inherits_the_group_of_the_parent_thread() {
        let group = Group::new();
        let (stop, stopped) = channel::unbounded::<()>();
        let outside = stopped.clone();
        thread::spawn(move || outside.recv());
        let first = Builder::new().group(&group).spawn(move || {
            let child = stopped.clone();
            thread::spawn(move || child.recv());
            stopped.recv()
        });
        wait_for_live_threads(&group, 2);
        thread::sleep(SETTLE_TIME / 2);
        assert_eq!(group.live(), 2);
        drop(stop);
        assert!(first.join().is_ok_and(|received| received.is_err()));
        wait_for_live_threads(&group, 0);
    }

    fn thread_group_records_the_source_line_of_the_first_lock_call() {
        let group = Group::new();
        let lock = Arc::new(Mutex::new(0));
        let others = Arc::clone(&lock);
        thread::spawn(move || *others.lock() += 1).join().expect("no panic");
        *lock.lock() += 1;
        assert_eq!(group.locked_at(), None);
        let reads = || Builder::new().group(&group).spawn(|| *RwLock::new(1).read());
        let line = line!() - 1;
        assert!(reads().join().is_ok());
        assert_eq!(group.locked_at().map(std::panic::Location::line), Some(line));
    }
}

#[test]
fn thread_group_reports_why_a_remaining_thread_is_blocked() {
    in_simulated_worlds(|| {
        let group = Group::new();
        let (sender, receiver) = channel::bounded(0);
        Builder::new().name("teller").group(&group).spawn(move || sender.send(1));
        thread::sleep(SETTLE_TIME);
        let lines = told(&[group.threads()], world::elapsed());
        assert_eq!(lines.len(), 1, "{lines:?}");
        assert!(lines[0].starts_with("teller has waited "), "{lines:?}");
        assert!(lines[0].contains(" for a `send` on a channel to complete at "), "{lines:?}");
        assert!(lines[0].contains("groups.rs:"), "{lines:?}");
        drop(receiver);
    });
}

#[test]
fn thread_can_be_paused_before_and_after_each_critical_section() {
    in_simulated_worlds(|| {
        let mut seen = Vec::new();
        for point in 0.. {
            let group = Group::new();
            let value = Arc::new((Mutex::new(0), Mutex::new(0)));
            let pair = Arc::clone(&value);
            group.pause_at(point);
            let writer = Builder::new().group(&group).spawn(move || {
                *pair.0.lock() += 1;
                *pair.1.lock() += 1;
            });
            thread::sleep(SETTLE_TIME);
            let Some(at) = group.paused() else {
                assert_eq!(group.live(), 0);
                break;
            };
            assert!(at.file().ends_with("groups.rs"));
            seen.push((*value.0.lock(), *value.1.lock()));
            assert!(group.resume());
            writer.join().expect("no panic");
            assert_eq!((*value.0.lock(), *value.1.lock()), (1, 1));
        }
        // The writer pauses at four points: before and after the first locked increment, and before
        // and after the second.
        assert_eq!(seen, [(0, 0), (1, 0), (1, 0), (1, 1)]);
    });
}

#[test]
fn resume_cancels_a_pause_that_has_not_started() {
    in_simulated_worlds(|| {
        let group = Group::new();
        group.pause_at(0);
        assert!(!group.resume());
        let lock = Builder::new().group(&group).spawn(|| *Mutex::new(7).lock());
        assert!(lock.join().is_ok_and(|value| value == 7));
        assert_eq!(group.paused(), None);
    });
}
