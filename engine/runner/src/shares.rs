//! The machine, in shares: a run begins when those that it takes are free.
//!
//! A run on the simulated clock keeps one core busy. One on the real clock mostly sleeps (the
//! reference Raft uses some 2 % of a core), so several go to a core, and enough is left for timing
//! tolerances; more where no verdict hangs on those (MapReduce, 6 % of a core). One that keeps the
//! machine busy on the real clock runs alone: another beside it would make it too slow, and the
//! verdict wrong.
//!
//! Where several submissions are graded at once, each is a [`Holder`] and has its part of the
//! machine, whatever the others do with theirs: of one that hangs every run lasts as long as it
//! may, and it would soon have all shares that its neighbours give back. A holder's time is the
//! time in which it has shares.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Condvar, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use protocol::{Clock, Weight};

use crate::stall;

/// Shares of a core: as many runs go to one of those that take least.
pub const PER_CORE: usize = 8;

/// Those that a run takes which mostly sleeps, and wants to be woken in time.
const LIGHT: usize = 2;

/// Cores of this machine, as far as this process may use them.
pub fn cores() -> usize {
    // Each question reads several files.
    static CORES: OnceLock<usize> = OnceLock::new();
    *CORES.get_or_init(|| std::thread::available_parallelism().map_or(1, usize::from))
}

/// How much of the machine a run takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Load {
    /// One core.
    Core,
    /// A part of a core.
    Light,
    /// A smaller part of a core.
    Slight,
    /// All of it.
    Alone,
}

impl Load {
    /// That of a run on `clock`, of which `effort` is known for the real one.
    pub fn of(clock: Clock, effort: Weight) -> Self {
        match (clock, effort) {
            (Clock::Sim, _) => Self::Core,
            (Clock::Real, Weight::Light | Weight::Least) => Self::Slight,
            (Clock::Real, Weight::Normal | Weight::Usual) => Self::Light,
            (Clock::Real, Weight::Heavy | Weight::Most) => Self::Alone,
        }
    }

    /// The shares that it takes of a machine that has `shares`.
    pub fn share(self, shares: usize) -> usize {
        match self {
            Self::Core => PER_CORE.min(shares),
            Self::Light => LIGHT.min(shares),
            Self::Slight => 1,
            Self::Alone => shares,
        }
    }
}

/// The shares, some of them taken.
#[derive(Debug)]
pub struct Shares {
    count: usize,
    ledger: Mutex<Ledger>,
    changed: Condvar,
}

/// The shares that holders have, and the holders that wait.
#[derive(Debug)]
struct Ledger {
    free: usize,
    holders: BTreeMap<u64, Account>,
    /// In order of arrival.
    waiting: VecDeque<ShareRequest>,
    /// Number of the next holder, and of the next request.
    next: u64,
}

/// Shares of one holder.
#[derive(Debug, Default)]
struct Account {
    held: usize,
    /// Time since which it has had any.
    since: Option<Instant>,
    /// Time for which it had some before.
    used: Duration,
    /// The part of its time that it is not charged for.
    refunded: Duration,
}

/// Shares that somebody waits for.
#[derive(Clone, Copy, Debug)]
struct ShareRequest {
    number: u64,
    holder: u64,
    shares: usize,
}

/// One of those who divide the machine among themselves, until this is dropped.
#[derive(Debug)]
pub struct Holder<'a> {
    of: &'a Shares,
    number: u64,
}

/// Shares that are taken until this is dropped.
#[derive(Debug)]
pub struct Taken<'a> {
    of: &'a Shares,
    holder: u64,
    shares: usize,
}

impl Shares {
    /// This many, all of them free.
    pub fn new(shares: usize) -> Self {
        let ledger =
            Ledger { free: shares, holders: BTreeMap::new(), waiting: VecDeque::new(), next: 0 };
        Self { count: shares, ledger: Mutex::new(ledger), changed: Condvar::new() }
    }

    /// The one holder of this process where nobody divides the machine, for all of its threads.
    pub fn of_machine() -> &'static Holder<'static> {
        static MACHINE: OnceLock<Shares> = OnceLock::new();
        static HOLDER: OnceLock<Holder<'_>> = OnceLock::new();
        HOLDER.get_or_init(|| MACHINE.get_or_init(|| Self::new(cores() * PER_CORE)).join())
    }

    /// How many there are, free or not.
    pub fn count(&self) -> usize {
        self.count
    }

    /// One more who wants a part of the machine.
    pub fn join(&self) -> Holder<'_> {
        let mut ledger = self.ledger();
        let number = ledger.number();
        ledger.holders.insert(number, Account::default());
        Holder { of: self, number }
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Holder<'_> {
    /// How many shares there are, this holder's or not.
    pub fn count(&self) -> usize {
        self.of.count
    }

    /// Waits until there is room for a run of this load.
    pub fn take_for(&self, load: Load) -> Taken<'_> {
        self.take(load.share(self.of.count))
    }

    /// Like [`take_for`](Self::take_for), but the time does not count as [used](Self::used). The
    /// holder must have no other shares meanwhile.
    pub fn take_untimed(&self, load: Load) -> Taken<'_> {
        let taken = self.take_for(load);
        self.of.ledger().holders.entry(self.number).or_default().since = None;
        taken
    }

    /// Waits until `shares` are free, and until this holder may have them, and takes them. Of those
    /// who may, who came first is first, so that what takes much is not overtaken for ever by what
    /// takes little.
    pub fn take(&self, shares: usize) -> Taken<'_> {
        let mut ledger = self.of.ledger();
        let request = ShareRequest { number: ledger.number(), holder: self.number, shares };
        ledger.waiting.push_back(request);
        while ledger.turn(self.of.count).is_none_or(|next| next.number != request.number) {
            ledger = self.of.changed.wait(ledger).unwrap_or_else(PoisonError::into_inner);
        }
        ledger.grant(request);
        drop(ledger);
        // There may be room for the next one, too.
        self.of.changed.notify_all();
        Taken { of: self.of, holder: self.number, shares }
    }

    /// For how long this holder has had shares; not counted is when it waited, when this process
    /// was stopped, and what was [refunded](Taken::refund).
    pub fn used(&self) -> Duration {
        let ledger = self.of.ledger();
        let Account { since, used, refunded, .. } = &ledger.holders[&self.number];
        (*used + since.map_or(Duration::ZERO, stall::elapsed)).saturating_sub(*refunded)
    }
}

impl Ledger {
    fn number(&mut self) -> u64 {
        self.next += 1;
        self.next
    }

    /// Whose turn it is: of what each holder wants first, the earliest that it may have, if there
    /// is room for it.
    ///
    /// A holder may have what does not exceed its part of all `count` shares. One that has nothing
    /// may begin with more, for some runs take all there is; it waits for that until all of its own
    /// are given back, and nothing of its own overtakes it.
    fn turn(&self, count: usize) -> Option<ShareRequest> {
        let part = count / self.holders.len().max(1);
        let mut seen = BTreeSet::new();
        let mut firsts = self.waiting.iter().filter(|request| seen.insert(request.holder));
        let may = |request: &&ShareRequest| {
            let held = self.holders[&request.holder].held;
            held == 0 || held + request.shares <= part
        };
        firsts.find(may).filter(|request| request.shares <= self.free).copied()
    }

    fn grant(&mut self, request: ShareRequest) {
        self.waiting.retain(|other| other.number != request.number);
        self.free -= request.shares;
        let account = self.holders.entry(request.holder).or_default();
        account.held += request.shares;
        account.since.get_or_insert_with(stall::now);
    }

    fn give_back(&mut self, holder: u64, shares: usize) {
        self.free += shares;
        let account = self.holders.entry(holder).or_default();
        account.held -= shares;
        if account.held == 0 {
            account.used += account.since.take().map_or(Duration::ZERO, stall::elapsed);
        }
    }
}

impl Taken<'_> {
    /// Takes `time` with these shares off the holder's [used](Holder::used) time, in proportion to
    /// all the shares that it has.
    pub fn refund(&self, time: Duration) {
        let mut ledger = self.of.ledger();
        let account = ledger.holders.entry(self.holder).or_default();
        account.refunded += time.mul_f64(self.shares as f64 / account.held.max(1) as f64);
    }
}

impl Drop for Taken<'_> {
    fn drop(&mut self) {
        self.of.ledger().give_back(self.holder, self.shares);
        self.of.changed.notify_all();
    }
}

impl Drop for Holder<'_> {
    fn drop(&mut self) {
        self.of.ledger().holders.remove(&self.number);
        self.of.changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::sync::mpsc::channel;
    use std::thread;

    use super::*;

    #[test]
    fn no_more_is_taken_than_there_is_and_who_takes_all_has_its_turn() {
        let (shares, taken, most) = (Shares::new(4), AtomicUsize::new(0), AtomicUsize::new(0));
        let holders = [shares.join(), shares.join()];
        thread::scope(|scope| {
            for (i, wanted) in [1, 4, 2, 1, 4, 3].repeat(20).into_iter().enumerate() {
                let (holder, taken, most) = (&holders[i % 2], &taken, &most);
                scope.spawn(move || {
                    let _held = holder.take(wanted);
                    let now = taken.fetch_add(wanted, Ordering::SeqCst) + wanted;
                    most.fetch_max(now, Ordering::SeqCst);
                    thread::yield_now();
                    taken.fetch_sub(wanted, Ordering::SeqCst);
                });
            }
        });
        assert_eq!(most.into_inner(), 4);
    }

    #[test]
    fn who_keeps_what_it_has_does_not_get_its_neighbours_part() {
        let shares = Shares::new(4);
        let (hangs, honest) = (shares.join(), shares.join());
        let held = hangs.take(2);
        thread::scope(|scope| {
            let (got, had) = channel();
            let waits = scope.spawn({
                let hangs = &hangs;
                move || {
                    drop(hangs.take(2));
                    got.send(())
                }
            });
            while shares.ledger().waiting.is_empty() {
                thread::yield_now();
            }
            // It waits and could be served whenever the other one has given something back.
            for _ in 0..100 {
                drop(honest.take(2));
                assert!(had.try_recv().is_err());
            }
            // Nobody else is there any more, so all is its own.
            drop(honest);
            assert_eq!(had.recv(), Ok(()));
            assert!(waits.join().is_ok());
        });
        drop(held);
    }

    #[test]
    fn what_takes_all_is_not_overtaken_by_its_own_holder() {
        let shares = Shares::new(2);
        let holder = shares.join();
        let held = holder.take(1);
        thread::scope(|scope| {
            let all = scope.spawn(|| drop(holder.take(2)));
            while shares.ledger().waiting.is_empty() {
                thread::yield_now();
            }
            let little = scope.spawn(|| drop(holder.take(1)));
            while shares.ledger().waiting.len() < 2 {
                thread::yield_now();
            }
            // There is room for the second one, but it is not its turn.
            assert_eq!(shares.ledger().turn(2).map(|next| next.shares), None);
            drop(held);
            assert!(all.join().is_ok() && little.join().is_ok());
        });
    }

    #[test]
    fn untimed_shares_are_taken_but_stop_the_clock() {
        let shares = Shares::new(1);
        let holder = shares.join();
        let held = holder.take_untimed(Load::Core);
        assert_eq!(shares.ledger().free, 0);
        assert_eq!(holder.used(), Duration::ZERO);
        drop(held);
        assert_eq!(shares.ledger().free, 1);
        assert_eq!(holder.used(), Duration::ZERO);
    }

    #[test]
    fn a_clock_runs_while_its_holder_has_shares() {
        let shares = Shares::new(1);
        let (first, second) = (shares.join(), shares.join());
        let tick = Duration::from_millis(20);
        let held = first.take(1);
        thread::scope(|scope| {
            let waits = scope.spawn(|| drop(second.take(1)));
            thread::sleep(tick);
            assert_eq!(second.used(), Duration::ZERO);
            drop(held);
            assert!(waits.join().is_ok());
        });
        let used = first.used();
        assert!(used >= tick, "{used:?}");
        thread::sleep(tick);
        assert_eq!(first.used(), used);
    }
}
