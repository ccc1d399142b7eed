//! Records the calls of clients, and checks that they are linearizable.
//!
//! A history is *linearizable* if each call appears to take effect at a single moment between its
//! start and its return. The answers must be the same as if the calls ran one at a time in that
//! order. A [`Model`] defines the correct answers.
//!
//! # With a built-in model
//!
//! [`kv::Kv`] supports get, put and append. [`register::Register`] supports read, write and
//! compare-and-set. Make each call through a [`Recorder`], and check the history at the end:
//!
//! ```
//! # use labkit::doctest::{self, SECOND, get, put};
//! use labkit::history::{Recorder, kv, kv::Kv};
//!
//! # let failure = labkit::doctest::failure(|ctx| {
//! let (cluster, history) = (doctest::cluster(ctx, 3)?, Recorder::<Kv>::new());
//! history.call(0, kv::Call::put("x", "1"), || cluster.call(0, &put("x", "1"), SECOND));
//!
//! // This put reaches server 0, but not server 2, and never returns.
//! cluster.disconnect(2);
//! history.call(0, kv::Call::put("x", "2"), || cluster.call(0, &put("x", "2"), SECOND));
//! history.call(1, kv::Call::get("x"), || cluster.call(0, &get("x"), SECOND));
//! history.call(2, kv::Call::get("x"), || cluster.call(2, &get("x"), SECOND));
//! history.check(ctx)
//! # });
//! assert_eq!(failure.violated(), Some("linearizability"));
//! assert!(failure.message.starts_with(r#"client 2 read x = "1""#));
//! ```
//!
//! List [`STEPS`] in the suite's [`limits`](crate::Suite::limits), so that a course can raise it.
//!
//! # With your own model
//!
//! Implement [`Model`]. The documentation of that trait has an example.

use std::fmt;

use labrt::{trace, world};
use linearizability::{CheckResult, Diagnosis, History, Symptom, Unit};
use protocol::LogFocus;
use protocol::hint::{Hint, Part};
use protocol::trace::TraceEvent;

use crate::bookkeeping::Lock;
use crate::cluster::ServerId;
use crate::{Context, Failure, FailureKind, Limit, PropertyCheck, Result, expect};

/// The sequential specification that a [`Recorder`] checks a history against.
///
/// ```
/// use labkit::history::{Model, Recorder};
///
/// /// Hands out the numbers 0, 1, 2, …
/// struct Tickets;
///
/// impl Model for Tickets {
///     type Call = ();
///     type Answer = u64;
///     type State = u64;
///
///     fn new(_: &[(&(), &u64)]) -> Self {
///         Self
///     }
///
///     fn initial(&self) -> u64 {
///         0
///     }
///
///     fn step(&self, next: &u64, _: &(), answer: Option<&u64>) -> Option<u64> {
///         answer.is_none_or(|ticket| ticket == next).then_some(next + 1)
///     }
///
///     fn describe_operation(_: &(), answer: Option<&u64>) -> String {
///         answer.map_or("draw".into(), |ticket| format!("draw of {ticket}"))
///     }
/// }
///
/// # let failure = labkit::doctest::failure(|ctx| {
/// let history = Recorder::<Tickets>::new();
/// history.call(1, (), || Some(0_u64));
/// history.call(2, (), || Some(0_u64));
/// history.check(ctx)
/// # });
/// assert!(failure.message.starts_with("client 2 made the draw of 0"));
/// ```
///
#[doc(inline)]
pub use linearizability::Model;
/// The built-in model of a key/value store.
///
/// ```
/// use labkit::history::{Recorder, kv::Call, kv::Kv};
///
/// # labkit::doctest::run(|ctx| {
/// let history = Recorder::<Kv>::new();
/// history.call(0, Call::put("x", "a"), || Some(""));
/// history.call(1, Call::append("x", "b"), || Some(""));
/// history.call(0, Call::get("x"), || Some("ab"));
/// history.check(ctx)?;
/// # Ok(()) });
/// ```
///
#[doc(inline)]
pub use linearizability::kv;
/// The built-in model of a register.
///
/// ```
/// use labkit::history::Recorder;
/// use labkit::history::register::{Action, Answer, Call, Register, Value};
///
/// # labkit::doctest::run(|ctx| {
/// let history = Recorder::<Register>::new();
/// let claim = |id| Call { key: "lock".into(), action: Action::Cas(Value::Nil, Value::Int(id)) };
/// history.call(0, claim(0), || Some(Answer::Done));
/// history.call(1, claim(1), || Some(Answer::Differs));
/// history.check(ctx)?;
/// # Ok(()) });
/// ```
///
#[doc(inline)]
pub use linearizability::register;

/// The name of the linearizability property in reports.
const PROPERTY_NAME: &str = "linearizability";

/// Maximum number of search steps for [`Recorder::check`]. The default is 20 million, and a course
/// can override it with `checker-steps`. A suite that checks histories should include this limit in
/// its [`limits`](crate::Suite::limits).
pub const STEPS: Limit = Limit::new(
    "checker-steps",
    20e6,
    "maximum number of search steps in the linearizability check. A run that needs more steps is \
     undetermined",
);

/// Records the client operations of one run, and checks them against the model `M`. The operations
/// also appear in the log and the timeline.
///
/// Many threads may record concurrently. Share the recorder between them with an `Arc`.
///
/// ```
/// # use std::sync::Arc;
/// # use labkit::doctest::{self, SECOND, get, put};
/// use labkit::history::{Recorder, kv, kv::Kv};
///
/// # labkit::doctest::run(|ctx| {
/// let (cluster, history) = (doctest::cluster(ctx, 3)?, Arc::new(Recorder::<Kv>::new()));
/// let clients = ["x", "y", "z"].into_iter().enumerate().map(|(client, key)| {
///     let (cluster, history) = (cluster.clone(), Arc::clone(&history));
///     (format!("client {client}"), move || {
///         let write = || cluster.call(0, &put(key, "1"), SECOND);
///         history.call(client, kv::Call::put(key, "1"), write);
///         history.call(client, kv::Call::get(key), || cluster.call(1, &get(key), SECOND));
///     })
/// });
/// labkit::threads::run_concurrently(clients);
/// history.check(ctx)?;
/// # Ok(()) });
/// ```
pub struct Recorder<M: Model>(Lock<History<M>>);

impl<M: Model> Recorder<M> {
    /// Creates a recorder with an empty history.
    pub fn new() -> Self {
        Self(Lock::new(History::new(Unit::Nanoseconds)))
    }

    /// Performs one call by running `run`, records it in the history as `call`, and returns the
    /// result of `run`.
    ///
    /// `client` is the caller's ID in failure messages and timelines. `run` returns the answer, or
    /// `None` if the outcome is unknown, for example after a timeout. A call with an unknown
    /// outcome may take effect at any later time, or never.
    ///
    /// ```
    /// use labkit::history::Recorder;
    /// use labkit::history::register::{Action, Answer, Call, Register, Value};
    ///
    /// # labkit::doctest::run(|ctx| {
    /// let history = Recorder::<Register>::new();
    /// let call = |action| Call { key: String::new(), action };
    /// history.call(0, call(Action::Write(Value::Int(7))), || None::<Answer>);
    /// history.call(1, call(Action::Read), || Some(Answer::Read(Value::Int(7))));
    /// history.check(ctx)?; // the write has taken effect after all
    /// # Ok(()) });
    /// ```
    pub fn call<A: Clone + Into<M::Answer>>(
        &self,
        client: ServerId,
        call: M::Call,
        run: impl FnOnce() -> Option<A>,
    ) -> Option<A> {
        let mut answer = None;
        self.record(client, call, || {
            answer = run();
            answer.clone().map(A::into)
        });
        answer
    }

    /// Performs one call by running `run`, and records it in the history as `call`. Unlike
    /// [`call`](Self::call), this method does not return the answer, so the answer need not be
    /// `Clone`.
    ///
    /// `client` is the caller's ID in failure messages and timelines. `run` returns the answer, or
    /// `None` if the outcome is unknown. A call with an unknown outcome may take effect at any
    /// later time, or never.
    pub fn record(&self, client: ServerId, call: M::Call, run: impl FnOnce() -> Option<M::Answer>) {
        let now = || world::elapsed().as_nanos() as u64;
        let call_text = match M::key(&call) {
            _ if !trace::is_full() => String::new(),
            "" => M::describe_operation(&call, None),
            key => format!("{} ({key})", M::describe_operation(&call, None)),
        };
        let invoked_at = now();
        let op_index = self.0.lock().invoke(client as u64, call, invoked_at);
        trace::emit(
            TraceEvent::Invoke,
            client as u32,
            op_index as u64,
            format_args!("{call_text}"),
        );
        let Some(answer) = run() else { return };
        let returned_at = now();
        self.0.lock().complete(op_index, answer, returned_at);
        let result_text = if trace::is_full() {
            self.0.lock().describe_in_past_tense(op_index)
        } else {
            String::new()
        };
        trace::emit(
            TraceEvent::Return,
            client as u32,
            op_index as u64,
            format_args!("{result_text}"),
        );
    }

    /// Checks that the history recorded so far is linearizable, and records the check in `ctx`.
    ///
    /// On a violation, the failure lists the few operations that prove it. The run is undetermined
    /// if the search exceeds [`STEPS`], or if more than 128 completed calls on one key overlap.
    pub fn check(&self, ctx: &Context) -> Result {
        let ((verdict, diagnosis), operations) = {
            let history = self.0.lock();
            (history.check_and_diagnose(STEPS.count()), history.len())
        };
        if let CheckResult::Undetermined(limit) = verdict {
            let message = match limit {
                linearizability::Limit::Steps => format!(
                    "the linearizability check could not finish, because {operations} operations \
                     need more than {} search steps. Raise the limit `{}` in the course's settings",
                    STEPS.count(),
                    STEPS.name
                ),
                linearizability::Limit::Overlap => {
                    "the linearizability check could not finish, because more than 128 calls on \
                     the same key overlap in time. Use fewer clients or more keys in the test"
                        .into()
                }
            };
            return Err(Failure::new(FailureKind::Undetermined, message));
        }
        ctx.record_check(PropertyCheck::new(PROPERTY_NAME, 1, None));
        let CheckResult::Violated(violation) = verdict else { return Ok(()) };
        if let Some((key, times)) = self.0.lock().key_and_times(&violation.operations) {
            ctx.set_log_focus(LogFocus::new(key, *times.start(), *times.end()));
        }
        for op_index in violation.operations {
            trace::remark(TraceEvent::Blame, 0, op_index as u64, format_args!(""));
        }
        Err(Failure {
            details: violation.lines,
            hint: diagnosis.as_ref().and_then(hint_for).map(Box::new),
            ..expect::violation(PROPERTY_NAME, violation.sentence)
        })
    }
}

/// Returns a hint with all parts of a service that can cause the answers that `diagnosis`
/// describes.
fn hint_for(diagnosis: &Diagnosis) -> Option<Hint> {
    use Part::{AnsweringReads, AnsweringWrites, ApplyingWrites, DetectingDuplicates, Retrying};
    let may_repeat = diagnosis.repeated_write.is_some();
    if diagnosis.is_empty_read {
        let advice = "how a server answers a read, which needs a value even in a retry";
        return Some(AnsweringReads.advise(advice).or_at([AnsweringWrites, DetectingDuplicates]));
    }
    let parts: &[Part] = match diagnosis.symptom {
        Some(Symptom::StaleRead) if may_repeat => {
            &[AnsweringReads, DetectingDuplicates, AnsweringWrites]
        }
        Some(Symptom::StaleRead) => &[AnsweringReads, AnsweringWrites],
        Some(Symptom::LostWrite) if may_repeat => &[DetectingDuplicates, AnsweringWrites],
        Some(Symptom::LostWrite) if diagnosis.may_be_stale => {
            &[AnsweringWrites, AnsweringReads, DetectingDuplicates]
        }
        // A server also loses a write if it mistakes the write for a repeated request.
        Some(Symptom::LostWrite) => &[AnsweringWrites, DetectingDuplicates],
        Some(Symptom::RepeatedWrite | Symptom::OwnAppendReturned) => {
            &[DetectingDuplicates, Retrying]
        }
        _ if may_repeat => &[DetectingDuplicates, Retrying],
        Some(_) => &[ApplyingWrites, AnsweringWrites],
        None => return None,
    };
    Some(Hint::at(parts))
}

impl<M: Model> Default for Recorder<M> {
    fn default() -> Self {
        Self::new()
    }
}

impl<M: Model> fmt::Debug for Recorder<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Recorder").field(&self.0).finish()
    }
}
