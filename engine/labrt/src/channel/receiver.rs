//! Implements the receiving side of a channel.

use std::fmt;
use std::panic::Location;
use std::sync::Arc;

use super::queue::{Queue, WaitEntry};
use super::timer::{RealTimer, Timer};
use super::{RecvError, RecvTimeoutError, TryRecvError};
use crate::context::{self, Runtime};
use crate::sim::Sim;
use crate::sim::task::WaitFor;
use crate::time::{Duration, to_nanos};
use crate::trace;

/// The receiving side of a channel. When the last clone is dropped, the buffered messages are
/// dropped, and senders get an error.
///
/// ```
/// // The applier thread exits when Raft drops its sender.
/// let (raft, committed) = labrt::channel::unbounded();
/// let applier = labrt::thread::spawn(move || committed.into_iter().sum::<i32>());
/// for deposit in [50, -20] {
///     raft.send(deposit).unwrap();
/// }
/// drop(raft);
/// assert_eq!(applier.join().unwrap(), 30);
/// ```
pub struct Receiver<T> {
    source: Source<T>,
}

pub(super) enum Source<T> {
    Queue(Arc<Queue<T>>),
    Real(crossbeam_channel::Receiver<T>),
    Timer(Arc<Timer<T>>),
    RealTimer(RealTimer<T>),
    /// A channel that never delivers a message.
    Never,
}

impl<T> Receiver<T> {
    pub(super) fn new(source: Source<T>) -> Self {
        Self { source }
    }

    pub(super) fn from_queue(queue: Arc<Queue<T>>) -> Self {
        Self::new(Source::Queue(queue))
    }

    pub(super) fn from_real(receiver: crossbeam_channel::Receiver<T>) -> Self {
        Self::new(Source::Real(receiver))
    }

    pub(super) fn source(&self) -> &Source<T> {
        &self.source
    }

    /// Blocks until a message arrives, and returns it.
    ///
    /// # Errors
    /// Fails if the channel is empty and all senders have been dropped.
    #[track_caller]
    pub fn recv(&self) -> Result<T, RecvError> {
        match &self.source {
            Source::Real(receiver) => receiver.recv(),
            Source::RealTimer(timer) => timer.recv(),
            _ => self.receive(None, Location::caller()).map_err(|_| RecvError),
        }
    }

    /// Blocks until a message arrives, but for no longer than `timeout`.
    ///
    /// # Errors
    /// Fails if the timeout expires, or if the channel is empty and all senders have been dropped.
    ///
    /// ```
    /// use labrt::channel::{RecvTimeoutError, unbounded};
    /// use labrt::time::Duration;
    ///
    /// let (leader, heartbeats) = unbounded::<u64>();
    /// let timeout = Duration::from_millis(1);
    /// assert_eq!(heartbeats.recv_timeout(timeout), Err(RecvTimeoutError::Timeout));
    /// drop(leader);
    /// assert_eq!(heartbeats.recv_timeout(timeout), Err(RecvTimeoutError::Disconnected));
    /// ```
    #[track_caller]
    pub fn recv_timeout(&self, timeout: Duration) -> Result<T, RecvTimeoutError> {
        match &self.source {
            Source::Real(receiver) => receiver.recv_timeout(timeout),
            Source::RealTimer(timer) => timer.recv_timeout(timeout),
            _ => self.receive(Some(timeout), Location::caller()),
        }
    }

    /// Receives a message if one is available, without blocking.
    ///
    /// # Errors
    /// Returns `Empty` if no message is available. Returns `Disconnected` instead if all senders
    /// have also been dropped.
    #[track_caller]
    pub fn try_recv(&self) -> Result<T, TryRecvError> {
        match &self.source {
            Source::Real(receiver) => receiver.try_recv(),
            Source::RealTimer(timer) => timer.try_recv(),
            _ => match context::runtime() {
                Runtime::Sim(sim) => {
                    sim.scheduling_point(trace::RECEIVE, self.id(), 0, Location::caller());
                    self.poll(sim)
                }
                Runtime::Real => Err(TryRecvError::Empty),
            },
        }
    }

    fn id(&self) -> u32 {
        match &self.source {
            Source::Queue(queue) => queue.id,
            _ => 0,
        }
    }

    /// Receives a message if one is available. Unlike `try_recv`, this is not a scheduling point.
    pub(super) fn poll(&self, sim: &Sim) -> Result<T, TryRecvError> {
        match &self.source {
            Source::Queue(queue) => queue.try_receive(queue.sim()).inspect_err(|error| {
                if error.is_disconnected() {
                    sim.record_closed_receive();
                }
            }),
            Source::Timer(timer) => timer.poll(sim).ok_or(TryRecvError::Empty),
            _ => Err(TryRecvError::Empty),
        }
    }

    /// Returns the time of a timer channel's next message, in simulated nanoseconds. Returns `None`
    /// for other channels, and for a timer that will not fire again.
    pub(super) fn due_time(&self) -> Option<u64> {
        match &self.source {
            Source::Timer(timer) => timer.due_time(),
            _ => None,
        }
    }

    fn receive(
        &self,
        timeout: Option<Duration>,
        location: &'static Location<'static>,
    ) -> Result<T, RecvTimeoutError> {
        let Runtime::Sim(sim) = context::runtime() else { return recv_from_never(timeout) };
        let deadline = timeout.map(|timeout| sim.local_now().saturating_add(to_nanos(timeout)));
        sim.scheduling_point(trace::RECEIVE, self.id(), 0, location);
        loop {
            match self.poll(sim) {
                Ok(message) => return Ok(message),
                Err(TryRecvError::Disconnected) => return Err(RecvTimeoutError::Disconnected),
                Err(TryRecvError::Empty) => {}
            }
            if deadline.is_some_and(|deadline| deadline <= sim.local_now()) {
                return Err(RecvTimeoutError::Timeout);
            }
            let wake_time = [deadline, self.due_time()].into_iter().flatten().min();
            if let Some(message) = self.wait_for_message(sim, wake_time, location) {
                return Ok(message);
            }
        }
    }

    /// Blocks until a sender delivers a message. Returns `None` if the thread was woken for another
    /// reason, in which case the caller must poll the channel again.
    fn wait_for_message(
        &self,
        sim: &Sim,
        wake_time: Option<u64>,
        location: &'static Location<'static>,
    ) -> Option<T> {
        let waiter = sim.next_waiter();
        let Source::Queue(queue) = &self.source else {
            sim.block(WaitFor::Receive(None), 0, wake_time, location);
            return None;
        };
        let entry = WaitEntry { waiter, token: 0 };
        queue.add_request(entry);
        sim.block(WaitFor::Receive(queue.only_sender()), queue.id, wake_time, location);
        queue.take_delivered(entry)
    }

    /// Returns a blocking iterator over the messages. It ends when the channel is empty and all
    /// senders have been dropped.
    pub fn iter(&self) -> Iter<'_, T> {
        Iter(self)
    }

    /// Returns an iterator over the messages that are available without blocking.
    ///
    /// ```
    /// // A leader takes all new commands, to send them in one RPC.
    /// let (clients, commands) = labrt::channel::unbounded();
    /// (1..=3).for_each(|command| clients.send(command).unwrap());
    /// assert_eq!(commands.try_iter().collect::<Vec<_>>(), [1, 2, 3]);
    /// assert_eq!(commands.try_iter().next(), None);
    /// ```
    pub fn try_iter(&self) -> TryIter<'_, T> {
        TryIter(self)
    }

    /// Returns the number of messages in the channel.
    pub fn len(&self) -> usize {
        match &self.source {
            Source::Queue(queue) => queue.len(),
            Source::Real(receiver) => receiver.len(),
            Source::RealTimer(timer) => timer.len(),
            Source::Timer(timer) => usize::from(timer.is_due()),
            Source::Never => 0,
        }
    }

    /// Returns `true` if the channel contains no messages.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// Waits on the real clock for a message that never arrives. Without a timeout, this function
/// blocks forever.
fn recv_from_never<T>(timeout: Option<Duration>) -> Result<T, RecvTimeoutError> {
    match timeout {
        Some(timeout) => crossbeam_channel::never().recv_timeout(timeout),
        None => crossbeam_channel::never().recv().map_err(|_| RecvTimeoutError::Disconnected),
    }
}

impl<T> Clone for Receiver<T> {
    fn clone(&self) -> Self {
        Self::new(match &self.source {
            Source::Queue(queue) => {
                queue.add_receiver();
                Source::Queue(Arc::clone(queue))
            }
            Source::Real(receiver) => Source::Real(receiver.clone()),
            Source::Timer(timer) => Source::Timer(Arc::clone(timer)),
            Source::RealTimer(timer) => Source::RealTimer(timer.clone()),
            Source::Never => Source::Never,
        })
    }
}

impl<T> Drop for Receiver<T> {
    fn drop(&mut self) {
        if let Source::Queue(queue) = &self.source {
            queue.remove_receiver();
        }
    }
}

impl<T> fmt::Debug for Receiver<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Receiver { .. }")
    }
}

/// A blocking iterator over the messages of a channel. It ends when the channel is empty and all
/// senders have been dropped.
#[derive(Debug)]
pub struct Iter<'a, T>(&'a Receiver<T>);

impl<T> Iterator for Iter<'_, T> {
    type Item = T;

    #[track_caller]
    fn next(&mut self) -> Option<T> {
        self.0.recv().ok()
    }
}

/// A non-blocking iterator over the messages that are currently in a channel.
#[derive(Debug)]
pub struct TryIter<'a, T>(&'a Receiver<T>);

impl<T> Iterator for TryIter<'_, T> {
    type Item = T;

    #[track_caller]
    fn next(&mut self) -> Option<T> {
        self.0.try_recv().ok()
    }
}

/// A blocking iterator like [`Iter`] that owns the receiver.
#[derive(Debug)]
pub struct IntoIter<T>(Receiver<T>);

impl<T> Iterator for IntoIter<T> {
    type Item = T;

    #[track_caller]
    fn next(&mut self) -> Option<T> {
        self.0.recv().ok()
    }
}

impl<T> IntoIterator for Receiver<T> {
    type Item = T;
    type IntoIter = IntoIter<T>;

    fn into_iter(self) -> IntoIter<T> {
        IntoIter(self)
    }
}

impl<'a, T> IntoIterator for &'a Receiver<T> {
    type Item = T;
    type IntoIter = Iter<'a, T>;

    fn into_iter(self) -> Iter<'a, T> {
        self.iter()
    }
}
