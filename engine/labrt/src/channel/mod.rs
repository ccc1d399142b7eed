//! Channels with an API that mirrors `crossbeam-channel`.
//!
//! A channel belongs to the run in which it was created. Any number of threads may send and
//! receive, and each message is received only once. In a simulation, sending and receiving are
//! scheduling points.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`queue`](self) | implements channels in a simulation |
//! | [`timer`](self) | provides [`after`] and [`tick`] |
//! | [`select`](crate::select) | waits for one of several channels |

mod queue;
mod receiver;
pub mod select;
mod sender;
mod timer;

use std::sync::Arc;

pub use crossbeam_channel::{
    RecvError, RecvTimeoutError, SendError, SendTimeoutError, TryRecvError, TrySendError,
};

use crate::context::{self, Runtime};
pub use crate::select;
pub use receiver::{IntoIter, Iter, Receiver, TryIter};
pub use sender::Sender;
pub use timer::{after, never, tick};

use queue::Queue;

/// Creates a channel with unlimited capacity. Sending to it never blocks.
///
/// ```
/// let (sender, receiver) = labrt::channel::unbounded();
/// labrt::thread::spawn(move || (1..=3).for_each(|index| sender.send(index).unwrap()));
/// // The iterator ends when all senders have been dropped.
/// assert_eq!(receiver.iter().sum::<i32>(), 6);
/// ```
pub fn unbounded<T>() -> (Sender<T>, Receiver<T>) {
    match context::runtime() {
        Runtime::Sim(sim) => sim_channel(Queue::new(sim, None)),
        Runtime::Real => real_channel(crossbeam_channel::unbounded()),
    }
}

/// Creates a channel that buffers up to `capacity` messages. Sending blocks while the channel is
/// full. If the capacity is 0, a message is transferred only when a receiver is ready to take it.
///
/// ```
/// let (sender, receiver) = labrt::channel::bounded(1);
/// sender.send("first").unwrap();
/// assert!(sender.try_send("second").is_err(), "it is full");
/// assert_eq!(receiver.recv(), Ok("first"));
/// ```
pub fn bounded<T>(capacity: usize) -> (Sender<T>, Receiver<T>) {
    match context::runtime() {
        Runtime::Sim(sim) => sim_channel(Queue::new(sim, Some(capacity))),
        Runtime::Real => real_channel(crossbeam_channel::bounded(capacity)),
    }
}

fn sim_channel<T>(queue: Queue<T>) -> (Sender<T>, Receiver<T>) {
    let queue = Arc::new(queue);
    (Sender::from_queue(Arc::clone(&queue)), Receiver::from_queue(queue))
}

fn real_channel<T>(
    (sender, receiver): (crossbeam_channel::Sender<T>, crossbeam_channel::Receiver<T>),
) -> (Sender<T>, Receiver<T>) {
    (Sender::from_real(sender), Receiver::from_real(receiver))
}
