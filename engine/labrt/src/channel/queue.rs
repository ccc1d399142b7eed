//! Implements channels in a simulation.
//!
//! A blocked thread registers an entry in the channel. A sender registers an *offer* that contains
//! its message, and a receiver registers a *request*. A thread on the other side wakes the blocked
//! thread and completes its operation immediately. It either takes the message from the offer, or
//! delivers a message to the receiver.
//!
//! A blocked thread can be woken only once for each wait. So if a thread waits on several channels,
//! only one of these channels completes an operation.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::{TryRecvError, TrySendError};
use crate::context::{self, Runtime};
use crate::foreign_thread;
use crate::sim::Sim;
use crate::sim::task::{TaskRef, Waiter};

pub(super) struct Queue<T> {
    /// ID of the simulation that the channel belongs to.
    sim_id: u64,
    /// ID of the channel within its simulation.
    pub(super) id: u32,
    /// Maximum number of buffered messages, or `None` if the channel is unbounded.
    pub(super) capacity: Option<usize>,
    state: Mutex<State<T>>,
}

struct State<T> {
    messages: VecDeque<T>,
    offers: VecDeque<Offer<T>>,
    requests: VecDeque<WaitEntry>,
    /// Messages that were delivered to woken receivers. Each message stays here until its receiver
    /// runs.
    delivered: Vec<(WaitEntry, T)>,
    senders: usize,
    receivers: usize,
    sending_threads: Users,
    receiving_threads: Users,
}

/// The threads that have used one side of a channel. The search for deadlocks needs them.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Users {
    None,
    One(TaskRef),
    Several,
}

impl Users {
    #[inline]
    fn add(&mut self, task: TaskRef) {
        let is_only_user = *self == Self::None || *self == Self::One(task);
        *self = if is_only_user { Self::One(task) } else { Self::Several };
    }

    /// Returns the only thread that uses this side, which has `handle_count` handles. With several
    /// handles, another thread may own a handle that it has not used yet.
    fn only(self, handle_count: usize) -> Option<TaskRef> {
        if let (Self::One(task), 1) = (self, handle_count) { Some(task) } else { None }
    }
}

/// A thread that is blocked on the channel. The thread receives `token` when it is woken, which
/// tells `select` which case completed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct WaitEntry {
    pub(super) waiter: Waiter,
    pub(super) token: u32,
}

struct Offer<T> {
    entry: WaitEntry,
    message: T,
}

/// The result of a blocked send, which the sender learns when it runs again.
pub(super) enum OfferResult<T> {
    /// A receiver took the message.
    Taken,
    /// No receiver took the message, so it is returned to the sender.
    Returned(T),
}

impl<T> State<T> {
    /// Wakes the first sender that is still blocked, and takes its message. Skips offers whose
    /// sender was already woken for another reason, because that sender withdraws its offer when it
    /// runs.
    fn take_offer(&mut self, sim: &Sim) -> Option<T> {
        let index =
            self.offers.iter().position(|offer| sim.wake(offer.entry.waiter, offer.entry.token))?;
        self.offers.remove(index).map(|offer| offer.message)
    }
}

impl<T> Queue<T> {
    /// Creates a channel with one sender and one receiver.
    pub(super) fn new(sim: &Sim, capacity: Option<usize>) -> Self {
        let state = State {
            messages: VecDeque::new(),
            offers: VecDeque::new(),
            requests: VecDeque::new(),
            delivered: Vec::new(),
            senders: 1,
            receivers: 1,
            sending_threads: Users::None,
            receiving_threads: Users::None,
        };
        Self { sim_id: sim.id(), id: sim.next_object_id(), capacity, state: Mutex::new(state) }
    }

    /// Returns the simulation that the channel belongs to. Panics if that is not the current
    /// simulation.
    pub(super) fn sim(&self) -> &'static Sim {
        match context::runtime() {
            Runtime::Sim(sim) if sim.id() == self.sim_id => sim,
            _ => foreign_thread::panic_on_outside_use("a channel"),
        }
    }

    fn state(&self) -> MutexGuard<'_, State<T>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn try_send(&self, sim: &Sim, message: T) -> Result<(), TrySendError<T>> {
        let mut state = self.state();
        state.sending_threads.add(sim.running_task());
        if state.receivers == 0 {
            return Err(TrySendError::Disconnected(message));
        }
        while let Some(request) = state.requests.pop_front() {
            if sim.wake(request.waiter, request.token) {
                state.delivered.push((request, message));
                return Ok(());
            }
        }
        if self.capacity.is_some_and(|capacity| state.messages.len() >= capacity) {
            return Err(TrySendError::Full(message));
        }
        state.messages.push_back(message);
        Ok(())
    }

    pub(super) fn try_receive(&self, sim: &Sim) -> Result<T, TryRecvError> {
        let mut state = self.state();
        state.receiving_threads.add(sim.running_task());
        if let Some(message) = state.messages.pop_front() {
            if let Some(next) = state.take_offer(sim) {
                state.messages.push_back(next);
            }
            return Ok(message);
        }
        match state.take_offer(sim) {
            Some(message) => Ok(message),
            None if state.senders == 0 => Err(TryRecvError::Disconnected),
            None => Err(TryRecvError::Empty),
        }
    }

    /// Registers a blocked sender, so that a receiver can take `message`.
    pub(super) fn add_offer(&self, entry: WaitEntry, message: T) {
        self.state().offers.push_back(Offer { entry, message });
    }

    /// Withdraws the offer of a sender that was woken. Returns the message if no receiver took it.
    pub(super) fn withdraw_offer(&self, entry: WaitEntry) -> OfferResult<T> {
        let mut state = self.state();
        let index = state.offers.iter().position(|offer| offer.entry == entry);
        match index.and_then(|index| state.offers.remove(index)) {
            Some(offer) => OfferResult::Returned(offer.message),
            None => OfferResult::Taken,
        }
    }

    /// Registers a blocked receiver, so that a sender can deliver a message to it.
    pub(super) fn add_request(&self, entry: WaitEntry) {
        self.state().requests.push_back(entry);
    }

    /// Takes the message that was delivered to a woken receiver. If there is no message, withdraws
    /// the receiver's request and returns `None`.
    pub(super) fn take_delivered(&self, entry: WaitEntry) -> Option<T> {
        let mut state = self.state();
        if let Some(index) = state.delivered.iter().position(|(recipient, _)| *recipient == entry) {
            return Some(state.delivered.swap_remove(index).1);
        }
        state.requests.retain(|request| *request != entry);
        None
    }

    pub(super) fn only_sender(&self) -> Option<TaskRef> {
        let state = self.state();
        state.sending_threads.only(state.senders)
    }

    pub(super) fn only_receiver(&self) -> Option<TaskRef> {
        let state = self.state();
        state.receiving_threads.only(state.receivers)
    }

    pub(super) fn len(&self) -> usize {
        self.state().messages.len()
    }

    pub(super) fn add_sender(&self) {
        self.state().senders += 1;
    }

    pub(super) fn add_receiver(&self) {
        self.state().receivers += 1;
    }

    /// Unregisters a sender. If it was the last sender, wakes all blocked receivers so that they
    /// see that the channel is disconnected.
    pub(super) fn remove_sender(&self) {
        let mut state = self.state();
        state.senders -= 1;
        if state.senders > 0 {
            return;
        }
        let requests = std::mem::take(&mut state.requests);
        drop(state);
        self.wake_all(requests);
    }

    /// Unregisters a receiver. If it was the last receiver, wakes all blocked senders and drops the
    /// buffered messages.
    pub(super) fn remove_receiver(&self) {
        let mut state = self.state();
        state.receivers -= 1;
        if state.receivers > 0 {
            return;
        }
        let unreceived = std::mem::take(&mut state.messages);
        let offers: Vec<WaitEntry> = state.offers.iter().map(|offer| offer.entry).collect();
        drop(state);
        self.wake_all(offers);
        drop(unreceived);
    }

    fn wake_all(&self, entries: impl IntoIterator<Item = WaitEntry>) {
        // A sender or receiver may be dropped after its simulation has ended. There is no thread to
        // wake in that case.
        let Some(sim) = context::sim_in_task().filter(|sim| sim.id() == self.sim_id) else {
            return;
        };
        for entry in entries {
            sim.wake(entry.waiter, entry.token);
        }
    }
}
