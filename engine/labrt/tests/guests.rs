//! Tests simulations that share one clock. A *host* simulation keeps the time and grants time
//! slices to *guest* simulations.

#![allow(clippy::disallowed_methods, reason = "outside the world the clock is the system's")]

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};

use labrt::guest::{self, Host, Pause, Turn};
use labrt::host::{self, Notify};
use labrt::time::{Duration, Instant};
use labrt::world::{self, Busy, Config, Policy};
use labrt::{sync::Slot, thread};

use crate::common::in_simulated_worlds;

const NANOS_PER_MS: u64 = 1_000_000;

/// A `Host` that grants a fixed list of time slices, and forwards the guest's pauses and
/// busy-thread reports to the test.
struct ScriptedHost {
    turns: std::vec::IntoIter<Turn>,
    pauses: Sender<Pause>,
    busy: Sender<Busy>,
}

impl Host for ScriptedHost {
    fn pause(&mut self, pause: Pause) -> Turn {
        let _ = self.pauses.send(pause);
        // The guest must finish its simulation before the scripted time slices run out.
        self.turns.next().expect("the guest's world ends before its script does")
    }

    fn busy(&mut self, busy: Busy) {
        self.busy.send(busy).expect("the test waits for it");
    }
}

fn scripted_host(turns: Vec<Turn>) -> (ScriptedHost, Receiver<Pause>) {
    let (pauses, pause_receiver) = channel();
    (ScriptedHost { turns: turns.into_iter(), pauses, busy: channel().0 }, pause_receiver)
}

/// Returns a simulation config with the FIFO policy. That policy delays no thread, so events happen
/// at the times that the tests specify.
fn fifo_config() -> Config {
    Config { policy: Policy::Fifo, ..Config::sim(1) }
}

fn turn(now: u64, until: u64, news: bool) -> Turn {
    Turn { now, until, quiet: false, news }
}

#[test]
fn guest_simulation_yields_to_the_host_when_all_threads_wait() {
    let (host, pauses) = scripted_host(vec![
        turn(5 * NANOS_PER_MS, 6 * NANOS_PER_MS, false),
        turn(106 * NANOS_PER_MS, 200 * NANOS_PER_MS, false),
    ]);
    let outcome = guest::run(fifo_config(), host, || {
        let begins = Instant::now();
        thread::sleep(Duration::from_millis(100));
        begins.elapsed()
    });
    assert!(outcome.returned().unwrap() >= Duration::from_millis(99));
    let pauses: Vec<Pause> = pauses.try_iter().collect();
    assert_eq!(pauses[0], Pause { now: 0, wakes: Some(0), waited: 0 });
    assert!(pauses[1].now < 6 * NANOS_PER_MS, "{pauses:?}");
    assert!(
        (105 * NANOS_PER_MS..106 * NANOS_PER_MS).contains(&pauses[1].wakes.unwrap()),
        "{pauses:?}"
    );
    assert_eq!(pauses.len(), 2);
}

#[test]
fn guest_simulation_advances_the_clock_while_other_guests_are_idle() {
    let quiet = Turn { quiet: true, ..turn(0, 200 * NANOS_PER_MS, false) };
    let (host, pauses) =
        scripted_host(vec![quiet, turn(101 * NANOS_PER_MS, 200 * NANOS_PER_MS, false)]);
    let outcome = guest::run(fifo_config(), host, || {
        thread::sleep(Duration::from_millis(50));
        guest::speak();
        thread::sleep(Duration::from_millis(50));
    });
    outcome.returned().unwrap();
    let pauses: Vec<Pause> = pauses.try_iter().collect();
    assert_eq!(pauses.len(), 2, "the second sleep is the host's: {pauses:?}");
    assert!(
        pauses[1].waited >= 49 * NANOS_PER_MS && pauses[1].now < 51 * NANOS_PER_MS,
        "{pauses:?}"
    );
}

#[test]
fn guest_simulation_wakes_when_external_input_arrives() {
    let (host, pauses) = scripted_host(vec![
        turn(0, NANOS_PER_MS, false),
        turn(7 * NANOS_PER_MS, 8 * NANOS_PER_MS, true),
    ]);
    let outcome = guest::run(fifo_config(), host, || {
        guest::wait_for_input();
        world::elapsed()
    });
    assert!(outcome.returned().unwrap() >= Duration::from_millis(7));
    assert_eq!(pauses.try_iter().last().unwrap().wakes, None);
}

#[test]
fn guest_simulation_receives_input_that_arrived_before_the_wait() {
    let (host, pauses) = scripted_host(vec![turn(0, NANOS_PER_MS, true)]);
    guest::run(fifo_config(), host, guest::wait_for_input).returned().unwrap();
    assert_eq!(pauses.try_iter().count(), 1);
}

#[test]
fn guest_simulation_pauses_at_the_end_of_a_time_slice() {
    let (host, pauses) = scripted_host(vec![
        turn(0, 10_000, false),
        turn(0, NANOS_PER_MS, false),
        turn(0, NANOS_PER_MS, false),
    ]);
    let outcome = guest::run(fifo_config(), host, || {
        (0..20).for_each(|_| thread::yield_now());
        guest::end_turn();
        thread::yield_now();
    });
    outcome.returned().unwrap();
    let pauses: Vec<Pause> = pauses.try_iter().collect();
    assert_eq!(pauses.len(), 3);
    assert!((10_000..12_000).contains(&pauses[1].now), "{pauses:?}");
    assert_eq!(pauses[1].wakes, Some(pauses[1].now), "it wants to go on");
}

#[test]
fn host_can_freeze_and_advance_the_simulated_clock() {
    in_simulated_worlds(|| {
        let other = thread::spawn(|| (0..100).for_each(|_| thread::yield_now()));
        let before = world::elapsed();
        let wall = host::run_frozen(|| {
            let begins = std::time::Instant::now();
            std::thread::sleep(std::time::Duration::from_millis(5));
            begins.elapsed()
        });
        assert!(wall.as_millis() >= 5, "the clock in there is the system's");
        assert_eq!(world::elapsed(), before);
        host::pass(Duration::from_secs(3), Duration::ZERO);
        assert_eq!(world::elapsed().saturating_sub(before), Duration::from_secs(3));
        other.join().unwrap();
    });
}

#[test]
fn next_event_returns_the_earliest_thread_wakeup_time() {
    in_simulated_worlds(|| {
        let sleeper = thread::spawn(|| thread::sleep(Duration::from_secs(5)));
        thread::sleep(Duration::from_secs(1));
        let next = host::next_event().expect("somebody sleeps");
        assert!(next > Duration::from_secs(4), "{next:?}");
        let _ready = thread::spawn(|| ());
        // The new thread may already have run. In either case, the next event is no later than the
        // wake-up of the sleeping thread.
        assert!(host::next_event().is_some_and(|at| at <= next));
        sleeper.join().unwrap();
        assert_eq!(host::next_event(), None);
    });
}

#[test]
fn notify_one_wakes_a_current_or_future_waiter() {
    in_simulated_worlds(|| {
        let notify = Notify::new();
        notify.notify_one();
        notify.wait(None);
        let (clone, heard) = (notify.clone(), Slot::new());
        let place = heard.clone();
        thread::spawn(move || {
            clone.wait(None);
            place.set(world::elapsed());
        });
        thread::sleep(Duration::from_secs(2));
        notify.notify_one();
        assert!(heard.wait() >= Duration::from_secs(2));
        let before = world::elapsed();
        notify.wait(Some(before + Duration::from_secs(1)));
        assert!(world::elapsed().saturating_sub(before) >= Duration::from_secs(1));
    });
}

#[test]
fn go_last_call_waits_for_runnable_threads_but_not_sleeping_threads() {
    let body = || {
        let done = Arc::new(AtomicU32::new(0));
        let threads: Vec<_> = (0..10)
            .map(|_| {
                let done = Arc::clone(&done);
                thread::spawn(move || {
                    (0..10).for_each(|_| thread::yield_now());
                    done.fetch_add(1, Ordering::Relaxed);
                })
            })
            .collect();
        let sleeper = thread::spawn(|| thread::sleep(Duration::from_secs(1)));
        let lasts = [0, 1].map(|_| {
            let done = Arc::clone(&done);
            thread::spawn(move || {
                host::go_last();
                (done.load(Ordering::Relaxed), world::elapsed())
            })
        });
        for last in lasts {
            let (done, at) = last.join().unwrap();
            assert_eq!(done, 10);
            assert!(at < Duration::from_secs(1), "{at:?}");
        }
        for thread in threads {
            thread.join().unwrap();
        }
        sleeper.join().unwrap();
    };
    // Use only policies that never delay threads, because `go_last` does not wait for a delayed
    // thread.
    for policy in [Policy::Fifo, Policy::Random { delay_one_in: 0 }] {
        for seed in 0..20 {
            world::run(Config { policy, ..Config::sim(seed) }, body).returned().unwrap();
        }
    }
}

#[test]
fn guest_simulation_reports_a_busy_waiting_thread_to_the_host() {
    let turns =
        (0..100).map(|ms| turn(ms * NANOS_PER_MS, (ms + 1) * NANOS_PER_MS, false)).collect();
    let (mut host, _pauses) = scripted_host(turns);
    let (busy, heard) = channel();
    host.busy = busy;
    let outcome = guest::run(fifo_config(), host, || {
        thread::Builder::new().name("poller").spawn(|| {
            loop {
                thread::yield_now();
            }
        });
        thread::sleep(Duration::from_millis(90));
    });
    assert_eq!(outcome.stats.busy, []);
    assert!(outcome.returned().is_ok());
    let heard: Vec<Busy> = heard.try_iter().collect();
    assert!(matches!(&heard[..], [report] if report.thread == "poller"), "{heard:?}");
}
