//! Defines `Instance`, the handle through which a test calls an object.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use labrpc::Service;
use labrt::time::Duration;
use labrt::waits::Thread;
use protocol::node::{NodeCall, Value};

use crate::call_log::{LoggedCall, log_action};
use crate::{Contract, decode, encoding};

/// Interface to the host of an object. The host is either the test's own process or a node.
pub trait Process: Send + Sync {
    /// Performs `call` and waits for the result. Returns `None` if `timeout` expires first. A node
    /// that has exited never responds.
    fn call(&self, call: NodeCall, timeout: Option<Duration>) -> Option<Value>;

    /// Starts `call` without waiting for its result.
    fn tell(&self, call: NodeCall);

    /// Returns the RPC services that the object's peers can call. See
    /// [`Object::services`](crate::Object::services).
    fn services(self: Arc<Self>) -> Vec<Service> {
        Vec::new()
    }

    /// Returns the optional features that the object implements. See
    /// [`Object::features`](crate::Object::features).
    fn features(&self) -> Vec<String> {
        Vec::new()
    }

    /// Ends the run with a failure, because the object has violated its contract. The argument
    /// describes the violation.
    fn broke(&self, reason: &str) -> !;

    /// Terminates the node that hosts the object. If the object runs in the test's process, its
    /// threads cannot be stopped and keep running.
    fn end(&self) {}
}

/// A test's handle to one object of the contract `C`.
/// [`Submission::start`](crate::Submission::start) returns this handle.
///
/// All clones call the same object. If the object runs in a separate process, that process is
/// terminated when the last clone is dropped.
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
    owner: Option<Arc<ProcessGuard>>,
    /// The object's name in the log, or `None` if this handle does not log its calls.
    logged_name: Option<Arc<str>>,
    contract: PhantomData<fn() -> C>,
}

/// Terminates the object's process when dropped.
struct ProcessGuard(Arc<dyn Process>);

impl Drop for ProcessGuard {
    fn drop(&mut self) {
        self.0.end();
    }
}

impl<C: Contract> Instance<C> {
    pub(crate) fn new(process: Arc<dyn Process>) -> Self {
        let owner = Some(Arc::new(ProcessGuard(Arc::clone(&process))));
        Self { process, owner, logged_name: None, contract: PhantomData }
    }

    /// Makes this handle write each call to the trace. `name` identifies the object there.
    pub(crate) fn logged_as(self, name: Arc<str>) -> Self {
        Self { logged_name: Some(name), ..self }
    }

    /// Returns the text of `call` for the log, or `None` if this handle does not log its calls.
    fn call_text(&self, call: &C::Call) -> Option<impl fmt::Display> {
        let name = self.logged_name.as_ref()?;
        Some(fmt::from_fn(move |f| C::format_call(name, call, f)))
    }

    /// Returns a clone that does not keep the object's process alive. Give such a clone to a thread
    /// that may block forever.
    #[must_use]
    pub fn borrowed(&self) -> Self {
        Self { owner: None, ..self.clone() }
    }

    /// Sends `call` to the object, waits without a timeout, and returns the answer.
    pub fn call(&self, call: &C::Call) -> C::Answer {
        self.call_and_decode(call, None).expect("only a timeout ends the wait")
    }

    /// Sends `call` to the object and returns the answer. Returns `None` if the call does not
    /// finish within `timeout`. In that case the object continues to process the call.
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
        self.call_and_decode(call, Some(timeout))
    }

    /// Sends `call` to the object and returns immediately. The answer is discarded.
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
        if let Some(text) = self.call_text(call) {
            log_action(format_args!("calls {text} without waiting for the result"));
        }
        self.process.tell(NodeCall::Object(encoding::encode_test_value(call).into()));
    }

    fn call_and_decode(&self, call: &C::Call, timeout: Option<Duration>) -> Option<C::Answer> {
        let logged =
            self.call_text(call).and_then(|text| LoggedCall::begin(format_args!("{text}")));
        let request = NodeCall::Object(encoding::encode_test_value(call).into());
        let Some(value) = self.process.call(request, timeout) else {
            if let Some(text) = self.call_text(call) {
                log_action(format_args!("stops waiting for {text}"));
            }
            return None;
        };
        let Value::Answer(answer) = &value else { self.unexpected(&value) };
        let reason = || encoding::decode_error_message::<C::Answer>("an answer");
        let answer = decode(answer).unwrap_or_else(|| self.contract_violated(&reason()));
        if let Some(logged) = logged {
            logged.end(format_args!("{}", fmt::from_fn(|f| C::format_answer(&answer, f))));
        }
        Some(answer)
    }

    /// Ends the run with a failure of the submission, because `answer` is not a valid response to
    /// the call. Use this method in the last arm of a `match` on an answer.
    pub fn unexpected(&self, answer: &dyn fmt::Debug) -> ! {
        self.contract_violated(&format!("a call returned the unexpected answer `{answer:?}`"))
    }

    /// Ends the run with a failure of the submission. The failure message contains the object's
    /// name and `reason`, which describes the violation.
    pub fn contract_violated(&self, reason: &str) -> ! {
        self.process.broke(reason)
    }

    /// Returns the RPC services that the object's peers can call, so that a test can register them
    /// on a network.
    pub fn services(&self) -> Vec<Service> {
        Arc::clone(&self.process).services()
    }

    /// Returns whether the object lists `feature` in [`Object::features`](crate::Object::features).
    pub fn has_feature(&self, feature: &str) -> bool {
        self.process.features().iter().any(|name| name == feature)
    }

    /// Returns the object's live threads, or `None` if the object's process does not report them.
    ///
    /// Each thread has a `name`, a `wait` field that is `None` while the thread is runnable, and an
    /// `at` field with the source location at which the thread is blocked.
    pub fn threads(&self) -> Option<Vec<Thread>> {
        let Value::Threads(threads) = self.process.call(NodeCall::Threads, None)? else {
            return None;
        };
        Some(threads)
    }

    /// Pauses the thread of the object that reaches the scheduling point with index `point`. Index
    /// 0 is the next scheduling point. Each use of a lock, a channel or `sleep` is a scheduling
    /// point.
    ///
    /// This method does nothing on the real clock.
    pub fn pause_at(&self, point: u64) {
        self.process.tell(NodeCall::PauseAt(point));
    }

    /// Returns the source location at which [`pause_at`](Self::pause_at) has paused a thread, or
    /// `None` if no thread is paused.
    pub fn paused_at(&self) -> Option<String> {
        let Value::Place(location) = self.process.call(NodeCall::PausedAt, None)? else {
            return None;
        };
        location
    }

    /// Resumes the thread that [`pause_at`](Self::pause_at) has paused.
    pub fn resume(&self) {
        if let Some(name) = &self.logged_name {
            log_action(format_args!("resumes the paused thread of {name}"));
        }
        self.process.call(NodeCall::Resume, None);
    }

    /// Returns the number of lines that the object's process has logged with `tracing`. Returns
    /// `None` if lines are not being counted, as in a unit test.
    pub fn logged_lines(&self) -> Option<u64> {
        let Value::Count(lines) = self.process.call(NodeCall::LoggedLines, None)? else {
            return None;
        };
        lines
    }

    /// Makes the object write each of its next `count` saves to the storage separately, so that a
    /// crash can happen between two saves. By default, an object in a separate process merges saves
    /// that directly follow each other. On the real clock, saves are never merged.
    pub fn separate_saves(&self, count: u32) {
        self.process.tell(NodeCall::SeparateSaves(count));
    }
}

impl<C> Clone for Instance<C> {
    fn clone(&self) -> Self {
        Self {
            process: Arc::clone(&self.process),
            owner: self.owner.clone(),
            logged_name: self.logged_name.clone(),
            contract: PhantomData,
        }
    }
}

impl<C: Contract> fmt::Debug for Instance<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Instance").field(&C::KIND).finish()
    }
}
