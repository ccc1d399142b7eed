//! Tests that the scheduler's fast path for plain steps does not change a run.
//!
//! A run that writes a full trace never takes the fast path, so it serves as the model.

use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::sync::Arc;

use labrt::group::Group;
use labrt::sync::{Condvar, Mutex};
use labrt::thread::{self, Builder};
use labrt::time::{Duration, Instant};
use labrt::world::{self, Config, Policy};
use proptest::collection::vec;
use proptest::prelude::*;

/// One operation of a thread. Times are in nanoseconds.
#[derive(Clone, Copy, Debug)]
enum Operation {
    ReadClock,
    Yield,
    Sleep(u64),
    Lock,
    SleepWithLock(u64),
    Wait(u64),
    NotifyOne,
    NotifyAll,
    PauseGroupAt(u64),
    ResumeGroup,
    /// Takes enough steps to be reported as a busy-waiting thread.
    Spin,
    /// Releases a lock while the thread unwinds.
    UnwindWithLock,
}

fn operations() -> impl Strategy<Value = Operation> {
    // A step takes 1 µs, so many of these timers are due exactly at the end of a step.
    let time = || (1_u64..40).prop_map(|half_steps| half_steps * 500);
    prop_oneof![
        60 => Just(Operation::ReadClock),
        20 => Just(Operation::Yield),
        40 => time().prop_map(Operation::Sleep),
        60 => Just(Operation::Lock),
        20 => time().prop_map(Operation::SleepWithLock),
        20 => time().prop_map(Operation::Wait),
        10 => Just(Operation::NotifyOne),
        10 => Just(Operation::NotifyAll),
        5 => (0_u64..8).prop_map(Operation::PauseGroupAt),
        10 => Just(Operation::ResumeGroup),
        10 => Just(Operation::UnwindWithLock),
        1 => Just(Operation::Spin),
    ]
}

#[derive(Default)]
struct Shared {
    lock: Mutex<()>,
    changed: Condvar,
    group: Group,
}

impl Shared {
    fn execute(&self, operation: Operation) {
        match operation {
            Operation::ReadClock => _ = Instant::now(),
            Operation::Yield => thread::yield_now(),
            Operation::Sleep(ns) => thread::sleep(Duration::from_nanos(ns)),
            Operation::Lock => drop(self.lock.lock()),
            Operation::SleepWithLock(ns) => {
                let _guard = self.lock.lock();
                thread::sleep(Duration::from_nanos(ns));
            }
            Operation::Wait(ns) => {
                drop(self.changed.wait_timeout(self.lock.lock(), Duration::from_nanos(ns)));
            }
            Operation::NotifyOne => self.changed.notify_one(),
            Operation::NotifyAll => self.changed.notify_all(),
            Operation::PauseGroupAt(point) => self.group.pause_at(point),
            Operation::ResumeGroup => _ = self.group.resume(),
            Operation::Spin => (0..20_200).for_each(|_| self.execute(Operation::ReadClock)),
            Operation::UnwindWithLock => drop(std::panic::catch_unwind(AssertUnwindSafe(|| {
                let _guard = self.lock.lock();
                std::panic::resume_unwind(Box::new(()))
            }))),
        }
    }
}

/// Runs one thread for each list of operations, and describes the outcome and the statistics.
fn describe_run(config: Config, threads: Vec<Vec<Operation>>) -> String {
    let outcome = world::run(config, move || {
        let shared = Arc::new(Shared::default());
        let spawn = |operations: Vec<Operation>| {
            let shared = Arc::clone(&shared);
            Builder::new().group(&shared.group).spawn(move || {
                for operation in operations {
                    shared.execute(operation);
                }
            })
        };
        let handles: Vec<_> = threads.into_iter().map(spawn).collect();
        handles.into_iter().all(|handle| handle.join().is_ok())
    });
    let world::Stats { hash, steps, time, notes, busy, .. } = &outcome.stats;
    let statistics = format!("{hash:x} {steps} {time:?} {notes:?} {busy:?}");
    format!("{statistics} {:?}", outcome.returned().is_ok())
}

proptest! {
    #[test]
    fn run_is_the_same_with_and_without_the_fast_path(
        seed: u64,
        delay_one_in in prop_oneof![Just(0_u32), 1_u32..50],
        time_limit_us in proptest::option::of(1_u64..300),
        threads in vec(vec(operations(), 0..25), 1..4),
    ) {
        let config = Config {
            policy: Policy::Random { delay_one_in },
            time_limit: time_limit_us.map(Duration::from_micros),
            ..Config::sim(seed)
        };
        let traced = Config { trace: Some(PathBuf::from("/dev/null")), ..config.clone() };
        prop_assert_eq!(describe_run(config, threads.clone()), describe_run(traced, threads));
    }
}
