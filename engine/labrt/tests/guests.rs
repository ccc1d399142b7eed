//! Worlds that get their time from a host, and worlds that are one.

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

const MS: u64 = 1_000_000;

/// A host that follows a script, and ends the guest's world after it by never answering again.
struct Scripted {
    turns: std::vec::IntoIter<Turn>,
    pauses: Sender<Pause>,
    busy: Sender<Busy>,
}

impl Host for Scripted {
    fn pause(&mut self, pause: Pause) -> Turn {
        let _ = self.pauses.send(pause);
        // The last thing that the guest does is to end its own world.
        self.turns.next().expect("the guest's world ends before its script does")
    }

    fn busy(&mut self, busy: Busy) {
        self.busy.send(busy).expect("the test waits for it");
    }
}

fn scripted(turns: Vec<Turn>) -> (Scripted, Receiver<Pause>) {
    let (pauses, seen) = channel();
    (Scripted { turns: turns.into_iter(), pauses, busy: channel().0 }, seen)
}

/// Nobody is delayed, so that all happens when it is said to.
fn config() -> Config {
    Config { policy: Policy::Fifo, ..Config::sim(1) }
}

fn turn(now: u64, until: u64, news: bool) -> Turn {
    Turn { now, until, quiet: false, news }
}

#[test]
fn a_guest_asks_for_time_before_its_first_step_and_whenever_all_wait() {
    let (host, pauses) =
        scripted(vec![turn(5 * MS, 6 * MS, false), turn(106 * MS, 200 * MS, false)]);
    let outcome = guest::run(config(), host, || {
        let begins = Instant::now();
        thread::sleep(Duration::from_millis(100));
        begins.elapsed()
    });
    assert!(outcome.returned().unwrap() >= Duration::from_millis(99));
    let pauses: Vec<Pause> = pauses.try_iter().collect();
    assert_eq!(pauses[0], Pause { now: 0, wakes: Some(0), waited: 0 });
    assert!(pauses[1].now < 6 * MS, "{pauses:?}");
    assert!((105 * MS..106 * MS).contains(&pauses[1].wakes.unwrap()), "{pauses:?}");
    assert_eq!(pauses.len(), 2);
}

#[test]
fn a_guest_lets_time_pass_by_itself_while_nobody_else_wants_to_run() {
    let quiet = Turn { quiet: true, ..turn(0, 200 * MS, false) };
    let (host, pauses) = scripted(vec![quiet, turn(101 * MS, 200 * MS, false)]);
    let outcome = guest::run(config(), host, || {
        thread::sleep(Duration::from_millis(50));
        guest::speak();
        thread::sleep(Duration::from_millis(50));
    });
    outcome.returned().unwrap();
    let pauses: Vec<Pause> = pauses.try_iter().collect();
    assert_eq!(pauses.len(), 2, "the second sleep is the host's: {pauses:?}");
    assert!(pauses[1].waited >= 49 * MS && pauses[1].now < 51 * MS, "{pauses:?}");
}

#[test]
fn a_guest_that_waits_for_something_from_outside_says_so_and_hears_of_it() {
    let (host, pauses) = scripted(vec![turn(0, MS, false), turn(7 * MS, 8 * MS, true)]);
    let outcome = guest::run(config(), host, || {
        guest::hear();
        world::elapsed()
    });
    assert!(outcome.returned().unwrap() >= Duration::from_millis(7));
    assert_eq!(pauses.try_iter().last().unwrap().wakes, None);
}

#[test]
fn news_that_come_before_anybody_listens_are_not_lost() {
    let (host, pauses) = scripted(vec![turn(0, MS, true)]);
    guest::run(config(), host, guest::hear).returned().unwrap();
    assert_eq!(pauses.try_iter().count(), 1);
}

#[test]
fn a_guest_pauses_when_its_time_is_up_or_it_ends_its_turn() {
    let (host, pauses) =
        scripted(vec![turn(0, 10_000, false), turn(0, MS, false), turn(0, MS, false)]);
    let outcome = guest::run(config(), host, || {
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
fn a_world_that_stands_still_lets_no_time_pass_but_what_it_is_told() {
    in_simulated_worlds(|| {
        let other = thread::spawn(|| (0..100).for_each(|_| thread::yield_now()));
        let before = world::elapsed();
        let wall = host::stand_still(|| {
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
fn the_next_event_is_now_while_another_thread_can_run() {
    in_simulated_worlds(|| {
        let sleeper = thread::spawn(|| thread::sleep(Duration::from_secs(5)));
        thread::sleep(Duration::from_secs(1));
        let next = host::next_event().expect("somebody sleeps");
        assert!(next > Duration::from_secs(4), "{next:?}");
        let _ready = thread::spawn(|| ());
        // It may have run already, but nobody is later than the sleeper.
        assert!(host::next_event().is_some_and(|at| at <= next));
        sleeper.join().unwrap();
        assert_eq!(host::next_event(), None);
    });
}

#[test]
fn a_notification_wakes_who_waits_and_who_will() {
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
fn who_goes_last_lets_all_go_first_that_can_run_before_time_passes() {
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
    // Who is delayed cannot run.
    for policy in [Policy::Fifo, Policy::Random { delay_one_in: 0 }] {
        for seed in 0..20 {
            world::run(Config { policy, ..Config::sim(seed) }, body).returned().unwrap();
        }
    }
}

#[test]
fn a_host_hears_of_a_busy_thread_while_the_guest_lives() {
    let turns = (0..100).map(|ms| turn(ms * MS, (ms + 1) * MS, false)).collect();
    let (mut host, _pauses) = scripted(turns);
    let (busy, heard) = channel();
    host.busy = busy;
    let outcome = guest::run(config(), host, || {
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
    assert!(matches!(&heard[..], [one] if one.thread == "poller"), "{heard:?}");
}
