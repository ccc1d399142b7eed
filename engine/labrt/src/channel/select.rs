//! Waits for one of several channel operations. The [`select!`](crate::select) macro is built on
//! this module.

use std::fmt;
use std::panic::Location;

use crossbeam_channel::{self as real, Select, SelectedOperation};

use super::queue::{OfferResult, WaitEntry};
use super::receiver::Source;
use super::{Receiver, RecvError, SendError, Sender, TryRecvError, TrySendError};
use crate::context::{self, Runtime};
use crate::sim::Sim;
use crate::sim::task::{WaitFor, WakeReason};
use crate::time::{Duration, to_nanos};
use crate::trace;

/// A send or receive operation that `select` can choose.
trait Operation<'a> {
    /// Performs the operation if that is possible without blocking. Returns `true` if the operation
    /// completed.
    fn poll(&mut self, sim: &Sim) -> bool;
    /// Registers the current thread as waiting on the channel.
    fn enqueue(&mut self, entry: WaitEntry);
    /// Removes the registration that `enqueue` added. Returns `true` if the operation completed
    /// while the thread was waiting.
    fn withdraw(&mut self, entry: WaitEntry) -> bool;
    /// Returns the time at which a timer makes the operation ready, in simulated nanoseconds.
    /// Returns `None` if there is no such timer.
    fn due_time(&self) -> Option<u64>;
    /// Registers the operation with crossbeam.
    fn register(&self, select: &mut Select<'a>);
    /// Performs the operation after crossbeam has selected it.
    fn complete(&mut self, operation: SelectedOperation<'a>);
}

/// A [`RecvCase`] or a [`SendCase`] that can be passed to [`select`].
pub struct Case<'c, 'a>(&'c mut dyn Operation<'a>);

impl fmt::Debug for Case<'_, '_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Case { .. }")
    }
}

/// A receive operation that `select` can choose.
#[derive(Debug)]
pub struct RecvCase<'a, T> {
    receiver: &'a Receiver<T>,
    result: Option<Result<T, RecvError>>,
}

impl<'a, T> RecvCase<'a, T> {
    /// Creates an operation that receives from `receiver`.
    pub fn new(receiver: &'a Receiver<T>) -> Self {
        Self { receiver, result: None }
    }

    /// Borrows this operation as a `Case` that can be passed to `select`.
    pub fn case(&mut self) -> Case<'_, 'a> {
        Case(self)
    }

    /// Returns the received message.
    ///
    /// # Errors
    /// Fails if the channel is empty and all senders have been dropped.
    ///
    /// # Panics
    /// Panics if `select` did not choose this operation.
    pub fn finish(self) -> Result<T, RecvError> {
        self.result.expect("this operation was chosen")
    }
}

impl<'a, T> Operation<'a> for RecvCase<'a, T> {
    fn poll(&mut self, sim: &Sim) -> bool {
        self.result = match self.receiver.poll(sim) {
            Ok(message) => Some(Ok(message)),
            Err(TryRecvError::Disconnected) => Some(Err(RecvError)),
            Err(TryRecvError::Empty) => None,
        };
        self.result.is_some()
    }

    fn enqueue(&mut self, entry: WaitEntry) {
        if let Source::Queue(queue) = self.receiver.source() {
            queue.add_request(entry);
        }
    }

    fn withdraw(&mut self, entry: WaitEntry) -> bool {
        if let Source::Queue(queue) = self.receiver.source()
            && let Some(message) = queue.take_delivered(entry)
        {
            self.result = Some(Ok(message));
        }
        self.result.is_some()
    }

    fn due_time(&self) -> Option<u64> {
        self.receiver.due_time()
    }

    fn register(&self, select: &mut Select<'a>) {
        match self.receiver.source() {
            Source::Real(receiver) => select.recv(receiver),
            Source::RealTimer(timer) => select.recv(&timer.receiver),
            // A channel that was created in a simulation never delivers a message on the real
            // clock.
            Source::Queue(_) | Source::Timer(_) | Source::Never => select.recv(never_receiver()),
        };
    }

    fn complete(&mut self, operation: SelectedOperation<'a>) {
        self.result = Some(match self.receiver.source() {
            Source::Real(receiver) => operation.recv(receiver),
            Source::RealTimer(timer) => {
                operation.recv(&timer.receiver).map(|instant| timer.message_for(instant))
            }
            Source::Queue(_) | Source::Timer(_) | Source::Never => {
                operation.recv(never_receiver()).map(|never| match never {})
            }
        });
    }
}

/// Returns a crossbeam receiver that never delivers a message.
fn never_receiver() -> &'static real::Receiver<std::convert::Infallible> {
    static NEVER_RECEIVER: std::sync::OnceLock<real::Receiver<std::convert::Infallible>> =
        std::sync::OnceLock::new();
    NEVER_RECEIVER.get_or_init(real::never)
}

/// A send operation that `select` can choose.
#[derive(Debug)]
pub struct SendCase<'a, T> {
    sender: &'a Sender<T>,
    message: Option<T>,
    result: Option<Result<(), SendError<T>>>,
}

impl<'a, T> SendCase<'a, T> {
    /// Creates an operation that sends `message` with `sender`. The message is dropped if `select`
    /// chooses another operation.
    pub fn new(sender: &'a Sender<T>, message: T) -> Self {
        Self { sender, message: Some(message), result: None }
    }

    /// Borrows this operation as a `Case` that can be passed to `select`.
    pub fn case(&mut self) -> Case<'_, 'a> {
        Case(self)
    }

    /// Returns the result of the send operation.
    ///
    /// # Errors
    /// Fails if all receivers have been dropped. The error contains the message.
    ///
    /// # Panics
    /// Panics if `select` did not choose this operation.
    pub fn finish(self) -> Result<(), SendError<T>> {
        self.result.expect("this operation was chosen")
    }

    fn take_message(&mut self) -> T {
        self.message.take().expect("the message has not been sent")
    }
}

impl<'a, T> Operation<'a> for SendCase<'a, T> {
    fn poll(&mut self, _sim: &Sim) -> bool {
        let Some(queue) = self.sender.queue() else { return false };
        match queue.try_send(queue.sim(), self.take_message()) {
            Ok(()) => self.result = Some(Ok(())),
            Err(TrySendError::Full(message)) => self.message = Some(message),
            Err(TrySendError::Disconnected(message)) => {
                self.result = Some(Err(SendError(message)));
            }
        }
        self.result.is_some()
    }

    fn enqueue(&mut self, entry: WaitEntry) {
        if let Some(queue) = self.sender.queue() {
            queue.add_offer(entry, self.take_message());
        }
    }

    fn withdraw(&mut self, entry: WaitEntry) -> bool {
        let Some(queue) = self.sender.queue() else { return false };
        match queue.withdraw_offer(entry) {
            OfferResult::Taken => self.result = Some(Ok(())),
            OfferResult::Returned(message) => self.message = Some(message),
        }
        self.result.is_some()
    }

    fn due_time(&self) -> Option<u64> {
        None
    }

    fn register(&self, select: &mut Select<'a>) {
        match self.sender.real_sender() {
            Some(sender) => select.send(sender),
            None => select.recv(never_receiver()),
        };
    }

    fn complete(&mut self, operation: SelectedOperation<'a>) {
        let sender = self.sender.real_sender().expect("crossbeam has chosen a channel of its own");
        let message = self.take_message();
        self.result = Some(operation.send(sender, message));
    }
}

/// Blocks until one of the operations in `cases` is ready, performs it, and returns its index. If
/// several operations are ready, one of them is chosen at random.
///
/// Returns `None` if `timeout` expires first. With a timeout of zero, this function does not block.
///
/// ```
/// use labrt::channel::select::{RecvCase, select};
/// use labrt::channel::unbounded;
///
/// // A candidate waits for the first vote, from any number of peers.
/// let peers: Vec<_> = (0..5).map(|_| unbounded()).collect();
/// peers[3].0.send("granted").unwrap();
/// let mut votes: Vec<_> = peers.iter().map(|(_, vote)| RecvCase::new(vote)).collect();
/// let mut cases: Vec<_> = votes.iter_mut().map(RecvCase::case).collect();
/// assert_eq!(select(&mut cases, None), Some(3));
/// assert_eq!(votes.remove(3).finish(), Ok("granted"));
/// ```
#[track_caller]
pub fn select(cases: &mut [Case<'_, '_>], timeout: Option<Duration>) -> Option<usize> {
    match context::runtime() {
        Runtime::Sim(sim) => select_sim(sim, cases, timeout, Location::caller()),
        Runtime::Real => select_real(cases, timeout),
    }
}

fn select_sim(
    sim: &Sim,
    cases: &mut [Case<'_, '_>],
    timeout: Option<Duration>,
    location: &'static Location<'static>,
) -> Option<usize> {
    let deadline = timeout.map(|timeout| sim.local_now().saturating_add(to_nanos(timeout)));
    sim.scheduling_point(trace::SELECT, 0, cases.len() as u64, location);
    loop {
        let count = cases.len();
        let first = sim.random_index(count);
        for index in (first..count).chain(0..first) {
            if cases[index].0.poll(sim) {
                return Some(index);
            }
        }
        if deadline.is_some_and(|deadline| deadline <= sim.local_now()) {
            return None;
        }
        if let Some(index) = wait_for_any(sim, cases, deadline, location) {
            return Some(index);
        }
    }
}

/// Blocks on the channels of all `cases`, and returns the index of the case that completed. Returns
/// `None` if no case completed, in which case the caller must poll the channels again.
fn wait_for_any(
    sim: &Sim,
    cases: &mut [Case<'_, '_>],
    deadline: Option<u64>,
    location: &'static Location<'static>,
) -> Option<usize> {
    let waiter = sim.next_waiter();
    let mut wake_time = deadline;
    for (token, case) in (0..).zip(cases.iter_mut()) {
        case.0.enqueue(WaitEntry { waiter, token });
        wake_time = [wake_time, case.0.due_time()].into_iter().flatten().min();
    }
    let wake_reason = sim.block(WaitFor::Select, 0, wake_time, location);
    let mut completed_index = None;
    for (token, case) in (0..).zip(cases.iter_mut()) {
        if case.0.withdraw(WaitEntry { waiter, token }) {
            assert_eq!(
                wake_reason,
                WakeReason::Notified(token),
                "only the channel that woke the thread should complete its `select!`"
            );
            completed_index = Some(token as usize);
        }
    }
    completed_index
}

fn select_real(cases: &mut [Case<'_, '_>], timeout: Option<Duration>) -> Option<usize> {
    let mut select = Select::new();
    for case in cases.iter() {
        case.0.register(&mut select);
    }
    let operation = match timeout {
        None => select.select(),
        Some(Duration::ZERO) => select.try_select().ok()?,
        Some(timeout) => select.select_timeout(timeout).ok()?,
    };
    let index = operation.index();
    cases[index].0.complete(operation);
    Some(index)
}

/// Waits for one of several channel operations, like Go's `select` statement.
///
/// ```
/// use labrt::channel::{after, select, unbounded};
/// use labrt::time::Duration;
///
/// let (sender, receiver) = unbounded();
/// sender.send(7).unwrap();
/// let timeout = after(Duration::from_secs(1));
/// let got = select! {
///     recv(receiver) -> message => message.unwrap(),
///     recv(timeout) -> _ => 0,
/// };
/// assert_eq!(got, 7);
/// ```
///
/// Each arm is either `recv(receiver) -> result => …` or `send(sender, message) -> result => …`.
/// The last arm may also be one of the following:
///
/// - `default => …` runs if no operation is ready immediately.
/// - `default(timeout) => …` runs if no operation becomes ready within the timeout.
///
/// As in Go, the messages to send are evaluated before an operation is chosen.
///
/// ```
/// let (applier, committed) = labrt::channel::bounded(1);
/// let offer = |index: u64| {
///     labrt::select! {
///         send(applier, index) -> sent => sent.is_ok(),
///         default => false,
///     }
/// };
/// assert_eq!([offer(1), offer(2)], [true, false]);
/// assert_eq!(committed.recv(), Ok(1));
/// ```
#[macro_export]
macro_rules! select {
    // This rule applies after all arms are parsed. It creates the cases, calls `select`, and runs
    // the body of the chosen arm. Each sender or receiver is borrowed in a separate `let`, so that
    // it can be a temporary value.
    (@arms [$($case:ident $end:ident $channel:expr, $make:expr, $pattern:pat, $body:expr;)*]
        $timeout:expr, $default:expr;) => {{
        $(let $end = &$channel;
        let mut $case = $make;)*
        let chosen = $crate::channel::select::select(
            &mut [$($case.case()),*],
            $timeout,
        );
        $crate::select!(@run chosen, 0usize, [$($case, $pattern, $body;)*] $default)
    }};
    (@run $chosen:ident, $index:expr, [] $default:expr) => { $default };
    (@run $chosen:ident, $index:expr,
        [$case:ident, $pattern:pat, $body:expr; $($rest:tt)*] $default:expr) => {
        if $chosen == ::core::option::Option::Some($index) {
            let $pattern = $case.finish();
            $body
        } else {
            $crate::select!(@run $chosen, $index + 1usize, [$($rest)*] $default)
        }
    };
    (@arms [$($arms:tt)*]) => {
        $crate::select!(@arms [$($arms)*] ::core::option::Option::None,
            ::core::unreachable!("a `select!` without a `default` arm always chooses a channel \
                                  operation");)
    };
    (@arms [$($arms:tt)*] recv($receiver:expr) -> $pattern:pat => $($rest:tt)*) => {
        $crate::select!(@body [$($arms)*]
            (end $receiver, $crate::channel::select::RecvCase::new(end), $pattern) $($rest)*)
    };
    (@arms [$($arms:tt)*] send($sender:expr, $message:expr) -> $pattern:pat => $($rest:tt)*) => {
        $crate::select!(@body [$($arms)*]
            (end $sender, $crate::channel::select::SendCase::new(end, $message), $pattern)
            $($rest)*)
    };
    (@arms [$($arms:tt)*] default => $body:expr $(,)?) => {
        $crate::select!(@arms [$($arms)*]
            ::core::option::Option::Some($crate::time::Duration::ZERO), $body;)
    };
    (@arms [$($arms:tt)*] default($timeout:expr) => $body:expr $(,)?) => {
        $crate::select!(@arms [$($arms)*] ::core::option::Option::Some($timeout), $body;)
    };
    // Macro hygiene makes `case` a distinct identifier in each expansion.
    (@body [$($arms:tt)*]
        ($end:ident $channel:expr, $make:expr, $pattern:pat) $body:block, $($rest:tt)*) => {
        $crate::select!(@arms [$($arms)* case $end $channel, $make, $pattern, $body;] $($rest)*)
    };
    (@body [$($arms:tt)*]
        ($end:ident $channel:expr, $make:expr, $pattern:pat) $body:block $($rest:tt)*) => {
        $crate::select!(@arms [$($arms)* case $end $channel, $make, $pattern, $body;] $($rest)*)
    };
    (@body [$($arms:tt)*]
        ($end:ident $channel:expr, $make:expr, $pattern:pat) $body:expr, $($rest:tt)*) => {
        $crate::select!(@arms [$($arms)* case $end $channel, $make, $pattern, $body;] $($rest)*)
    };
    (@body [$($arms:tt)*]
        ($end:ident $channel:expr, $make:expr, $pattern:pat) $body:expr) => {
        $crate::select!(@arms [$($arms)* case $end $channel, $make, $pattern, $body;])
    };
    ($($arms:tt)+) => {
        $crate::select!(@arms [] $($arms)+)
    };
}
