//! An object, as a test calls it.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use labrpc::Service;
use labrt::time::Duration;
use labrt::waits::Thread;
use protocol::node::{Call, Value};

use crate::{Contract, decode, encoding};

/// Where an object lives: beside the test, or in a node.
#[doc(hidden)]
pub trait Process: Send + Sync {
    /// Makes a call and waits for its value; none after `timeout`. A node that has ended answers
    /// nobody.
    fn call(&self, call: Call, timeout: Option<Duration>) -> Option<Value>;

    /// Makes a call that nobody waits for.
    fn tell(&self, call: Call);

    /// See [`Object::services`](crate::Object::services).
    fn services(self: Arc<Self>) -> Vec<Service> {
        Vec::new()
    }

    /// See [`Object::features`](crate::Object::features).
    fn features(&self) -> Vec<String> {
        Vec::new()
    }

    /// Ends the run, since the object has broken its contract in this way.
    fn broke(&self, why: &str) -> !;

    /// Ends a node. Threads beside the test cannot be ended, and go on.
    fn end(&self) {}
}

/// A test's handle on one object of the contract `C`.
/// [`Submission::start`](crate::Submission::start) returns it.
///
/// Clones call the same object. If the object has a process of its own, that process ends with the
/// last clone.
///
/// ```
/// # labapi::doctest::run(|counter| {
/// // A call of this counter adds to it, and returns the sum.
/// assert_eq!(counter.call(&2), 2);
/// assert_eq!(counter.clone().call(&3), 5);
/// # });
/// ```
pub struct Instance<C> {
    process: Arc<dyn Process>,
    owner: Option<Arc<Owner>>,
    contract: PhantomData<fn() -> C>,
}

struct Owner(Arc<dyn Process>);

impl Drop for Owner {
    fn drop(&mut self) {
        self.0.end();
    }
}

impl<C: Contract> Instance<C> {
    pub(crate) fn new(process: Arc<dyn Process>) -> Self {
        let owner = Some(Arc::new(Owner(Arc::clone(&process))));
        Self { process, owner, contract: PhantomData }
    }

    /// Returns a clone that does not keep the object's process alive. Give it to a thread that may
    /// wait for ever.
    #[must_use]
    pub fn borrowed(&self) -> Self {
        Self { owner: None, ..self.clone() }
    }

    /// Makes `call`, waits without a limit, and returns the answer.
    pub fn call(&self, call: &C::Call) -> C::Answer {
        self.answer(call, None).expect("only a timeout ends the wait")
    }

    /// Makes `call` and returns the answer, or `None` if it has not returned within `timeout`. The
    /// object then goes on with the call.
    ///
    /// ```
    /// # use labrt::time::Duration;
    /// # labapi::doctest::run(|counter| {
    /// // A call of this counter takes 1 s.
    /// assert_eq!(counter.call_timeout(&2, Duration::from_millis(10)), None);
    /// assert_eq!(counter.call_timeout(&3, Duration::from_secs(2)), Some(5));
    /// # });
    /// ```
    pub fn call_timeout(&self, call: &C::Call, timeout: Duration) -> Option<C::Answer> {
        self.answer(call, Some(timeout))
    }

    /// Makes `call` and returns at once. The answer is dropped.
    ///
    /// ```
    /// # use labrt::time::Duration;
    /// # labapi::doctest::run(|counter| {
    /// counter.tell(&2);
    /// labrt::thread::sleep(Duration::from_secs(2));
    /// assert_eq!(counter.call(&0), 2);
    /// # });
    /// ```
    pub fn tell(&self, call: &C::Call) {
        self.process.tell(Call::Object(encoding::of_test(call).into()));
    }

    fn answer(&self, call: &C::Call, timeout: Option<Duration>) -> Option<C::Answer> {
        let value = self.process.call(Call::Object(encoding::of_test(call).into()), timeout)?;
        let Value::Answer(answer) = &value else { self.unexpected(&value) };
        let why = || encoding::refusal::<C::Answer>("an answer");
        Some(decode(answer).unwrap_or_else(|| self.contract_violated(&why())))
    }

    /// Ends the run with a failure of the submission, because `answer` does not fit the call that
    /// was made. Use it in the last arm of a `match` on an answer.
    pub fn unexpected(&self, answer: &dyn fmt::Debug) -> ! {
        self.contract_violated(&format!("a call was answered by {answer:?}"))
    }

    /// Ends the run with a failure of the submission. `why` completes the message `NAME broke its
    /// contract: …`.
    pub fn contract_violated(&self, why: &str) -> ! {
        self.process.broke(why)
    }

    /// Returns the RPC services that the object's peers can call, to put them on a network.
    pub fn services(&self) -> Vec<Service> {
        Arc::clone(&self.process).services()
    }

    /// Returns whether the object lists `feature` in [`Object::features`](crate::Object::features).
    pub fn has_feature(&self, feature: &str) -> bool {
        self.process.features().iter().any(|it| it == feature)
    }

    /// Returns the object's live threads; `None` if its process does not tell them.
    ///
    /// Each has a `name`, a `wait` that is `None` while it can run, and the place `at` which it
    /// waits.
    pub fn threads(&self) -> Option<Vec<Thread>> {
        let Value::Threads(threads) = self.process.call(Call::Threads, None)? else { return None };
        Some(threads)
    }

    /// Pauses whichever thread of the object reaches the scheduling point number `point`, counted
    /// from now and from 0. Each use of a lock, a channel or the clock's `sleep` is such a point.
    /// On the real clock it does nothing.
    pub fn pause_at(&self, point: u64) {
        self.process.tell(Call::PauseAt(point));
    }

    /// Returns the place in the sources at which [`pause_at`](Self::pause_at) has paused a thread;
    /// `None` if no thread is paused.
    pub fn paused_at(&self) -> Option<String> {
        let Value::Place(place) = self.process.call(Call::PausedAt, None)? else { return None };
        place
    }

    /// Lets the thread go on that [`pause_at`](Self::pause_at) has paused.
    pub fn resume(&self) {
        self.process.call(Call::Resume, None);
    }

    /// Returns how many lines the object's process has logged with `tracing`; `None` if nobody
    /// counts them, as in a unit test.
    pub fn logged_lines(&self) -> Option<u64> {
        let Value::Count(lines) = self.process.call(Call::LoggedLines, None)? else { return None };
        lines
    }

    /// Lets each of the object's next `count` saves reach the storage by itself, so that a crash
    /// can come between them. Otherwise an object in a process of its own merges saves that follow
    /// each other at once.
    pub fn separate_saves(&self, count: u32) {
        self.process.tell(Call::SeparateSaves(count));
    }
}

impl<C> Clone for Instance<C> {
    fn clone(&self) -> Self {
        let (process, owner) = (Arc::clone(&self.process), self.owner.clone());
        Self { process, owner, contract: PhantomData }
    }
}

impl<C: Contract> fmt::Debug for Instance<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Instance").field(&C::KIND).finish()
    }
}
