//! Limits concurrency by dividing the machine's CPU cores into *shares*. A run starts when the
//! shares that it needs are free.
//!
//! A run on the simulated clock keeps one core busy. A run on the real clock mostly sleeps (the
//! reference Raft uses about 2% of a core), so several such runs share a core and still meet their
//! timing tolerances. Even more runs share a core if the verdict does not depend on timing
//! (MapReduce uses about 6% of a core). A CPU-heavy run on the real clock runs alone, because
//! another run would slow it down and make its verdict wrong.
//!
//! If several submissions are graded at once, each submission is a [`Holder`] with an equal part of
//! the machine. Without this limit, a submission whose runs all hang would soon have all the shares
//! that the other submissions release. A holder is charged only for the time during which it has
//! shares.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

use protocol::{Clock, Weight};

use crate::stall;

/// Number of shares per CPU core. The lightest runs take one share each.
pub const PER_CORE: usize = 8;

/// Number of shares for a run that mostly sleeps but must wake up on time.
const LIGHT_RUN_SHARES: usize = 2;

/// Returns the number of CPU cores that this process may use.
pub fn cores() -> usize {
    // Cache the result, because `available_parallelism` reads several files on each call.
    static CORES: OnceLock<usize> = OnceLock::new();
    *CORES.get_or_init(|| std::thread::available_parallelism().map_or(1, usize::from))
}

/// The amount of CPU capacity that a run reserves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Load {
    /// The run reserves one whole core.
    Core,
    /// The run reserves a quarter of a core.
    Light,
    /// The run reserves an eighth of a core.
    Slight,
    /// The run reserves the whole machine.
    Alone,
}

impl Load {
    /// Returns the load of a run on `clock`. The test's `effort` matters only on the real clock.
    pub fn of(clock: Clock, effort: Weight) -> Self {
        match (clock, effort) {
            (Clock::Sim, _) => Self::Core,
            (Clock::Real, Weight::Light) => Self::Slight,
            (Clock::Real, Weight::Normal) => Self::Light,
            (Clock::Real, Weight::Heavy) => Self::Alone,
        }
    }

    /// Returns the number of CPU shares that this load needs, on a machine with `shares` shares in
    /// total.
    pub fn share(self, shares: usize) -> usize {
        match self {
            Self::Core => PER_CORE.min(shares),
            Self::Light => LIGHT_RUN_SHARES.min(shares),
            Self::Slight => 1,
            Self::Alone => shares,
        }
    }
}

/// A pool of CPU shares, which runs reserve before they start.
#[derive(Debug)]
pub struct Shares {
    count: usize,
    state: Mutex<PoolState>,
}

/// The current allocation of CPU shares, and the pending requests for shares.
#[derive(Debug)]
struct PoolState {
    free_shares: usize,
    holders: BTreeMap<u64, HolderUsage>,
    /// The pending requests for CPU shares, in order of arrival.
    waiting: VecDeque<ShareRequest>,
    /// The most recently assigned ID. Holders and requests share this counter.
    last_id: u64,
}

/// The CPU shares and the time usage of one `Holder`.
#[derive(Debug, Default)]
struct HolderUsage {
    held_shares: usize,
    /// Start of the current period in which the holder has shares. `None` if its time is not being
    /// counted.
    held_since: Option<Instant>,
    /// Total length of the earlier periods in which the holder had shares.
    used_time: Duration,
    /// Time that is subtracted from the holder's total, because the holder is not charged for it.
    refunded_time: Duration,
    /// Total CPU time of the holder's runs that have ended.
    cpu_time: Duration,
}

/// A pending request for CPU shares.
#[derive(Debug)]
struct ShareRequest {
    id: u64,
    holder_id: u64,
    shares: usize,
    /// The thread that waits for the shares.
    thread: Thread,
}

/// A client of the share pool, such as one submission. The CPU shares are divided equally among all
/// existing holders.
#[derive(Debug)]
pub struct Holder<'a> {
    pool: &'a Shares,
    id: u64,
}

/// A guard for reserved CPU shares, which releases the shares when it is dropped.
#[derive(Debug)]
pub struct ReservedShares<'a> {
    pool: &'a Shares,
    holder_id: u64,
    shares: usize,
}

impl Shares {
    /// Creates a pool with the given number of free CPU shares.
    pub fn new(shares: usize) -> Self {
        let state = PoolState {
            free_shares: shares,
            holders: BTreeMap::new(),
            waiting: VecDeque::new(),
            last_id: 0,
        };
        Self { count: shares, state: Mutex::new(state) }
    }

    /// Returns the global holder that all threads of this process use if the machine is not divided
    /// among submissions.
    pub fn of_machine() -> &'static Holder<'static> {
        static MACHINE: OnceLock<Shares> = OnceLock::new();
        static HOLDER: OnceLock<Holder<'_>> = OnceLock::new();
        HOLDER.get_or_init(|| MACHINE.get_or_init(|| Self::new(cores() * PER_CORE)).join())
    }

    /// Registers a new holder, which is entitled to an equal part of the CPU shares.
    pub fn join(&self) -> Holder<'_> {
        let mut state = self.lock_state();
        let id = state.next_id();
        state.holders.insert(id, HolderUsage::default());
        // A smaller fair part can make the first eligible request ineligible, and unblock the next.
        state.wake_next(self.count);
        Holder { pool: self, id }
    }

    fn lock_state(&self) -> MutexGuard<'_, PoolState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Holder<'_> {
    /// Returns the total number of CPU shares in the pool, including the shares of other holders.
    pub fn count(&self) -> usize {
        self.pool.count
    }

    /// Waits until enough CPU shares are free for a run with `load`, and reserves them.
    pub fn take_for(&self, load: Load) -> ReservedShares<'_> {
        self.take(load.share(self.pool.count))
    }

    /// Reserves shares like [`take_for`](Self::take_for), but does not count the time as
    /// [used](Self::used). The holder must not have other shares at the same time.
    pub fn take_untimed(&self, load: Load) -> ReservedShares<'_> {
        let taken = self.take_for(load);
        self.pool.lock_state().holders.entry(self.id).or_default().held_since = None;
        taken
    }

    /// Waits until `shares` CPU shares are free and this holder is entitled to them, and then
    /// reserves them. Eligible requests are served in order of arrival, so that small requests
    /// cannot starve a large request.
    pub fn take(&self, shares: usize) -> ReservedShares<'_> {
        let mut state = self.pool.lock_state();
        let id = state.next_id();
        let thread = thread::current();
        state.waiting.push_back(ShareRequest { id, holder_id: self.id, shares, thread });
        while state.next_to_grant(self.pool.count).is_none_or(|next| next.id != id) {
            drop(state);
            thread::park();
            state = self.pool.lock_state();
        }
        state.grant(id, self.id, shares);
        // Enough shares may remain for the next request.
        state.wake_next(self.pool.count);
        ReservedShares { pool: self.pool, holder_id: self.id, shares }
    }

    /// Returns the total time during which this holder has had CPU shares. This excludes time spent
    /// waiting for shares, time in which this process was suspended, and
    /// [refunded](ReservedShares::refund) time.
    pub fn used(&self) -> Duration {
        let state = self.pool.lock_state();
        let HolderUsage { held_since, used_time, refunded_time, .. } = &state.holders[&self.id];
        (*used_time + held_since.map_or(Duration::ZERO, stall::elapsed))
            .saturating_sub(*refunded_time)
    }

    /// Adds the CPU time of a run that has ended to the holder's [total](Self::cpu_time).
    pub fn add_cpu_time(&self, time: Duration) {
        let mut state = self.pool.lock_state();
        let usage = state.holders.entry(self.id).or_default();
        usage.cpu_time = usage.cpu_time.saturating_add(time);
    }

    /// Returns the total CPU time of the holder's runs that have ended. The total includes runs
    /// whose result is not used, such as replaced attempts and cancelled runs.
    pub fn cpu_time(&self) -> Duration {
        self.pool.lock_state().holders[&self.id].cpu_time
    }
}

impl PoolState {
    fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// Returns the request to grant next, or `None` if no request can be granted yet. Only the
    /// oldest request of each holder is considered. The earliest eligible request is chosen, and it
    /// must fit in the free shares.
    ///
    /// A request is eligible if the holder stays within its equal part of all `count` shares. A
    /// holder that has no shares may request more than its part, because some runs need the whole
    /// machine. Such a large request waits until the holder has released all its shares, and it
    /// blocks the holder's later requests.
    fn next_to_grant(&self, count: usize) -> Option<&ShareRequest> {
        let fair_part = count / self.holders.len().max(1);
        let mut seen = BTreeSet::new();
        let mut oldest_requests =
            self.waiting.iter().filter(|request| seen.insert(request.holder_id));
        let is_eligible = |request: &&ShareRequest| {
            let held = self.holders[&request.holder_id].held_shares;
            held == 0 || held + request.shares <= fair_part
        };
        oldest_requests.find(is_eligible).filter(|request| request.shares <= self.free_shares)
    }

    /// Wakes the thread whose request can be granted now, if there is such a thread.
    fn wake_next(&self, count: usize) {
        if let Some(request) = self.next_to_grant(count) {
            request.thread.unpark();
        }
    }

    fn grant(&mut self, request_id: u64, holder_id: u64, shares: usize) {
        self.waiting.retain(|request| request.id != request_id);
        self.free_shares -= shares;
        let usage = self.holders.entry(holder_id).or_default();
        usage.held_shares += shares;
        usage.held_since.get_or_insert_with(stall::now);
    }

    fn release(&mut self, holder_id: u64, shares: usize) {
        self.free_shares += shares;
        let usage = self.holders.entry(holder_id).or_default();
        usage.held_shares -= shares;
        if usage.held_shares == 0 {
            usage.used_time += usage.held_since.take().map_or(Duration::ZERO, stall::elapsed);
        }
    }
}

impl ReservedShares<'_> {
    /// Subtracts a fraction of `time` from the holder's [used](Holder::used) time. For example, if
    /// this guard has 2 of the holder's 8 shares, a quarter of `time` is subtracted.
    pub fn refund(&self, time: Duration) {
        let mut state = self.pool.lock_state();
        let usage = state.holders.entry(self.holder_id).or_default();
        usage.refunded_time += time.mul_f64(self.shares as f64 / usage.held_shares.max(1) as f64);
    }
}

impl Drop for ReservedShares<'_> {
    fn drop(&mut self) {
        let mut state = self.pool.lock_state();
        state.release(self.holder_id, self.shares);
        state.wake_next(self.pool.count);
    }
}

impl Drop for Holder<'_> {
    fn drop(&mut self) {
        let mut state = self.pool.lock_state();
        state.holders.remove(&self.id);
        state.wake_next(self.pool.count);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn concurrent_requests_never_exceed_the_total_cpu_shares() {
        let (shares, taken, peak) = (Shares::new(4), AtomicUsize::new(0), AtomicUsize::new(0));
        let holders = [shares.join(), shares.join()];
        thread::scope(|scope| {
            for (i, wanted) in [1, 4, 2, 1, 4, 3].repeat(20).into_iter().enumerate() {
                let (holder, taken, peak) = (&holders[i % 2], &taken, &peak);
                scope.spawn(move || {
                    let _held = holder.take(wanted);
                    let in_use = taken.fetch_add(wanted, Ordering::SeqCst) + wanted;
                    peak.fetch_max(in_use, Ordering::SeqCst);
                    thread::yield_now();
                    taken.fetch_sub(wanted, Ordering::SeqCst);
                });
            }
        });
        assert_eq!(peak.into_inner(), 4);
    }

    #[test]
    fn submission_cannot_take_the_cpu_shares_of_another_submission() {
        let shares = Shares::new(4);
        let (greedy, honest) = (shares.join(), shares.join());
        let held = greedy.take(2);
        thread::scope(|scope| {
            let (sender, receiver) = channel();
            let waiter = scope.spawn({
                let greedy = &greedy;
                move || {
                    drop(greedy.take(2));
                    sender.send(())
                }
            });
            while shares.lock_state().waiting.is_empty() {
                thread::yield_now();
            }
            // The waiting request of `greedy` must not be granted, although `honest` releases
            // enough shares each time.
            for _ in 0..100 {
                drop(honest.take(2));
                assert!(receiver.try_recv().is_err());
            }
            // After `honest` is dropped, `greedy` is the only holder and may use all shares.
            drop(honest);
            assert_eq!(receiver.recv(), Ok(()));
            assert!(waiter.join().is_ok());
        });
        drop(held);
    }

    #[test]
    fn small_cpu_share_request_waits_behind_an_earlier_large_request() {
        let shares = Shares::new(2);
        let holder = shares.join();
        let held = holder.take(1);
        thread::scope(|scope| {
            let large_request = scope.spawn(|| drop(holder.take(2)));
            while shares.lock_state().waiting.is_empty() {
                thread::yield_now();
            }
            let small_request = scope.spawn(|| drop(holder.take(1)));
            while shares.lock_state().waiting.len() < 2 {
                thread::yield_now();
            }
            // One share is free for the small request, but the earlier large request must be served
            // first.
            assert_eq!(shares.lock_state().next_to_grant(2).map(|next| next.shares), None);
            drop(held);
            assert!(large_request.join().is_ok() && small_request.join().is_ok());
        });
    }

    #[test]
    fn untimed_cpu_shares_do_not_add_to_the_used_time() {
        let shares = Shares::new(1);
        let holder = shares.join();
        let held = holder.take_untimed(Load::Core);
        assert_eq!(shares.lock_state().free_shares, 0);
        assert_eq!(holder.used(), Duration::ZERO);
        drop(held);
        assert_eq!(shares.lock_state().free_shares, 1);
        assert_eq!(holder.used(), Duration::ZERO);
    }

    #[test]
    fn used_time_grows_only_while_cpu_shares_are_held() {
        let shares = Shares::new(1);
        let (first, second) = (shares.join(), shares.join());
        let tick = Duration::from_millis(20);
        let held = first.take(1);
        thread::scope(|scope| {
            let waiter = scope.spawn(|| drop(second.take(1)));
            // One sleep may not be enough, because a stall of this process is not counted.
            while first.used() < tick {
                thread::sleep(tick);
            }
            assert_eq!(second.used(), Duration::ZERO);
            drop(held);
            assert!(waiter.join().is_ok());
        });
        let used = first.used();
        assert!(used >= tick, "{used:?}");
        thread::sleep(tick);
        assert_eq!(first.used(), used);
    }
}
