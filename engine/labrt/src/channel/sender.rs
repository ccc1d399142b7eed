//! Implements the sending side of a channel.

use std::fmt;
use std::panic::Location;
use std::sync::Arc;

use super::queue::{OfferResult, Queue, WaitEntry};
use super::{SendError, SendTimeoutError, TrySendError};
use crate::sim::task::{WaitFor, WakeReason};
use crate::time::{Duration, to_nanos};
use crate::trace;

/// The sending side of a channel. After the last clone is dropped, receivers get the remaining
/// messages and then an error.
///
/// ```
/// use labrt::channel::{SendError, TrySendError, bounded};
///
/// let (server, commands) = bounded(1);
/// server.send("put x").unwrap();
/// assert_eq!(server.try_send("get x"), Err(TrySendError::Full("get x")));
/// drop(commands);
/// assert_eq!(server.send("get x"), Err(SendError("get x")), "nobody is left to receive it");
/// ```
pub struct Sender<T> {
    target: Target<T>,
}

enum Target<T> {
    Queue(Arc<Queue<T>>),
    Real(crossbeam_channel::Sender<T>),
}

impl<T> Sender<T> {
    pub(super) fn from_queue(queue: Arc<Queue<T>>) -> Self {
        Self { target: Target::Queue(queue) }
    }

    pub(super) fn from_real(sender: crossbeam_channel::Sender<T>) -> Self {
        Self { target: Target::Real(sender) }
    }

    pub(super) fn queue(&self) -> Option<&Queue<T>> {
        match &self.target {
            Target::Queue(queue) => Some(queue),
            Target::Real(_) => None,
        }
    }

    pub(super) fn real_sender(&self) -> Option<&crossbeam_channel::Sender<T>> {
        match &self.target {
            Target::Queue(_) => None,
            Target::Real(sender) => Some(sender),
        }
    }

    /// Sends `message`. Blocks while the channel is full.
    ///
    /// # Errors
    /// Fails if all receivers have been dropped. The error contains the message.
    #[track_caller]
    pub fn send(&self, message: T) -> Result<(), SendError<T>> {
        match &self.target {
            Target::Queue(queue) => match send_sim(queue, message, None, Location::caller()) {
                Ok(()) => Ok(()),
                Err(error) => Err(SendError(error.into_inner())),
            },
            Target::Real(sender) => sender.send(message),
        }
    }

    /// Like [`send`](Self::send), but blocks for no longer than `timeout`.
    ///
    /// # Errors
    /// Fails if the timeout expires or all receivers have been dropped. The error contains the
    /// message.
    #[track_caller]
    pub fn send_timeout(&self, message: T, timeout: Duration) -> Result<(), SendTimeoutError<T>> {
        match &self.target {
            Target::Queue(queue) => {
                let deadline = queue.sim().local_now().saturating_add(to_nanos(timeout));
                send_sim(queue, message, Some(deadline), Location::caller())
            }
            Target::Real(sender) => sender.send_timeout(message, timeout),
        }
    }

    /// Sends `message` if that is possible without blocking.
    ///
    /// # Errors
    /// Fails if the channel is full or all receivers have been dropped. The error contains the
    /// message.
    #[track_caller]
    pub fn try_send(&self, message: T) -> Result<(), TrySendError<T>> {
        match &self.target {
            Target::Queue(queue) => {
                let sim = queue.sim();
                sim.scheduling_point(trace::SEND, queue.id, 0, Location::caller());
                queue.try_send(sim, message)
            }
            Target::Real(sender) => sender.try_send(message),
        }
    }

    /// Returns the number of messages in the channel.
    pub fn len(&self) -> usize {
        match &self.target {
            Target::Queue(queue) => queue.len(),
            Target::Real(sender) => sender.len(),
        }
    }

    /// Returns `true` if the channel contains no messages.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the capacity of the channel, or `None` if the channel is unbounded.
    pub fn capacity(&self) -> Option<usize> {
        match &self.target {
            Target::Queue(queue) => queue.capacity,
            Target::Real(sender) => sender.capacity(),
        }
    }
}

fn send_sim<T>(
    queue: &Queue<T>,
    mut message: T,
    deadline: Option<u64>,
    location: &'static Location<'static>,
) -> Result<(), SendTimeoutError<T>> {
    let sim = queue.sim();
    sim.scheduling_point(trace::SEND, queue.id, 0, location);
    loop {
        match queue.try_send(sim, message) {
            Ok(()) => return Ok(()),
            Err(TrySendError::Disconnected(unsent)) => {
                return Err(SendTimeoutError::Disconnected(unsent));
            }
            Err(TrySendError::Full(unsent)) => message = unsent,
        }
        let entry = WaitEntry { waiter: sim.next_waiter(), token: 0 };
        queue.add_offer(entry, message);
        let wake_reason =
            sim.block(WaitFor::Send(queue.only_receiver()), queue.id, deadline, location);
        match queue.withdraw_offer(entry) {
            OfferResult::Taken => return Ok(()),
            OfferResult::Returned(unsent) if wake_reason == WakeReason::TimedOut => {
                return Err(SendTimeoutError::Timeout(unsent));
            }
            OfferResult::Returned(unsent) => message = unsent,
        }
    }
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        let target = match &self.target {
            Target::Queue(queue) => {
                queue.add_sender();
                Target::Queue(Arc::clone(queue))
            }
            Target::Real(sender) => Target::Real(sender.clone()),
        };
        Self { target }
    }
}

impl<T> Drop for Sender<T> {
    fn drop(&mut self) {
        if let Target::Queue(queue) = &self.target {
            queue.remove_sender();
        }
    }
}

impl<T> fmt::Debug for Sender<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Sender { .. }")
    }
}
