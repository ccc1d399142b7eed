//! An object, as a test calls it.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use labrpc::Service;
use labrt::time::Duration;
use labrt::waits::Thread;
use protocol::node::{Call, Value};

use crate::{Contract, decode, encode};

/// Where an object lives: beside the test, or in a node.
pub trait Process: Send + Sync {
    /// Makes a call and waits for its value; none after `timeout`. A node that has ended answers
    /// nobody.
    fn call(&self, call: Call, timeout: Option<Duration>) -> Option<Value>;

    /// Makes a call that nobody waits for.
    fn tell(&self, call: Call);

    /// See [`Object::services`](crate::Object::services).
    fn services(self: Arc<Self>) -> Vec<Service>;

    /// See [`Object::features`](crate::Object::features).
    fn features(&self) -> Vec<String>;

    /// Ends the run, since the object has broken its contract in this way.
    fn broke(&self, why: &str) -> !;

    /// Ends a node. Threads beside the test cannot be ended, and go on.
    fn end(&self);
}

/// An object of the contract `C`. Its node ends with the last clone.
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

    /// A clone that does not keep the node alive.
    #[must_use]
    pub fn borrowed(&self) -> Self {
        Self { owner: None, ..self.clone() }
    }

    /// Makes a call, and waits for the answer.
    pub fn call(&self, call: &C::Call) -> C::Answer {
        self.answer(call, None).expect("only a timeout ends the wait")
    }

    /// Makes a call; none when it has not returned within `timeout`.
    pub fn call_timeout(&self, call: &C::Call, timeout: Duration) -> Option<C::Answer> {
        self.answer(call, Some(timeout))
    }

    /// Makes a call that nobody waits for.
    pub fn tell(&self, call: &C::Call) {
        self.process.tell(Call::Object(encode(call).into()));
    }

    fn answer(&self, call: &C::Call, timeout: Option<Duration>) -> Option<C::Answer> {
        let value = self.process.call(Call::Object(encode(call).into()), timeout)?;
        let Value::Answer(answer) = &value else { self.unexpected(&value) };
        Some(decode(answer).unwrap_or_else(|| self.broke("an answer does not decode")))
    }

    /// Ends the run, since `answer` does not belong to its call.
    pub fn unexpected(&self, answer: &dyn fmt::Debug) -> ! {
        self.broke(&format!("a call was answered by {answer:?}"))
    }

    /// See [`Process::broke`].
    pub fn broke(&self, why: &str) -> ! {
        self.process.broke(why)
    }

    /// The RPC services that its peers can call.
    pub fn services(&self) -> Vec<Service> {
        Arc::clone(&self.process).services()
    }

    /// Whether it implements this optional part of its contract.
    pub fn has(&self, feature: &str) -> bool {
        self.process.features().iter().any(|it| it == feature)
    }

    /// The object's live threads, each with what it is doing.
    pub fn threads(&self) -> Option<Vec<Thread>> {
        let Value::Threads(threads) = self.process.call(Call::Threads, None)? else { return None };
        Some(threads)
    }

    /// Pauses the thread that comes to its point of choice of this number, counted from now and
    /// from 0. The real clock has no such points.
    pub fn pause_at(&self, point: u64) {
        self.process.tell(Call::PauseAt(point));
    }

    /// Where a thread is paused, if one is.
    pub fn paused_at(&self) -> Option<String> {
        let Value::Place(place) = self.process.call(Call::PausedAt, None)? else { return None };
        place
    }

    /// Lets the paused thread go on.
    pub fn resume(&self) {
        self.process.call(Call::Resume, None);
    }

    /// How many lines its process has logged; none where that is not known.
    pub fn logged_lines(&self) -> Option<u64> {
        let Value::Count(lines) = self.process.call(Call::LoggedLines, None)? else { return None };
        lines
    }

    /// Lets each of its next `count` saves reach the storage by itself. A node merges the others.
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
