//! Defines the context that each test receives. The context gives access to the submission and the
//! network, and collects the data for the report.

mod harness;
mod letters;
mod real_trace;
mod steps;
mod tally;

use std::borrow::Cow;
use std::fmt;
use std::path::Path;
use std::sync::Arc;

use labapi::Submission;
use labrpc::Network;
use labrt::diagnosis::{dismiss_clues, has_branched};
use labrt::waits::{self, Thread, explained};
use protocol::hint::Explanation;

use crate::Failure;
use crate::bookkeeping::Lock;
use crate::conduct::Conduct;
pub use tally::PropertyCheck;
#[doc(hidden)]
pub use {harness::RunSettings, tally::Tally};

/// A callback that returns how often each property has been checked so far. It may be called from
/// outside the `labrt` runtime.
type Monitor = Arc<dyn Fn() -> Vec<PropertyCheck> + Send + Sync>;

#[derive(Default)]
struct State {
    monitor: Option<Monitor>,
    /// The monitors from `add_monitor` and from earlier scenarios. `set_monitor` does not replace
    /// them.
    added_monitors: Vec<Monitor>,
    /// The networks of the scenarios that the test has started so far.
    networks: Vec<Network>,
    tally: Tally,
    step: Option<Cow<'static, str>>,
    letters: letters::ServerLetters,
    round: Option<steps::Round>,
    /// Whether the test has declared that a delay cannot make it fail.
    ignores_timing: bool,
    real_trace: real_trace::RealTrace,
}

/// The context of one run of one test. A test function receives it as `ctx`. All clones of a
/// context report to the same run.
///
/// | to | call |
/// | --- | --- |
/// | report the current step | [`at`](Self::at), [`step`](Self::step), [`round`](Self::round) |
/// | fail | [`failure`](Self::failure), [`overdue`](Self::overdue), [`fail`](Self::fail) |
/// | add to the report | [`warn`](Self::warn), [`record_check`](Self::record_check) |
/// | access the system under test | [`network`](Self::network), [`submission`](Self::submission) |
///
/// ```
/// # use labkit::doctest::{self, SECOND, put};
/// use labkit::{Context, Result};
///
/// fn stores(ctx: &Context) -> Result {
///     let cluster = doctest::cluster(ctx, 3)?;
///     ctx.at("Put a value");
///     let late = || ctx.overdue("the put has not returned");
///     cluster.call(0, &put("x", "1"), SECOND).ok_or_else(late)?;
///     Ok(())
/// }
/// # doctest::run(stores);
/// ```
#[derive(Clone)]
pub struct Context {
    submission: Submission,
    network: Network,
    checkers: bool,
    /// Whether the current scenario was generated from the run's original seed, before
    /// `grader replay --why` switched the run to another seed.
    is_from_original_seed: bool,
    pub(crate) settings: Arc<RunSettings>,
    steps: &'static [&'static str],
    /// The data that the test reports. The harness reads it from outside the `labrt` runtime.
    state: Arc<Lock<State>>,
    conduct: Arc<Conduct>,
}

impl fmt::Debug for Context {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Context")
            .field("submission", &self.submission)
            .field("network", &self.network)
            .finish_non_exhaustive()
    }
}

impl Context {
    /// Returns whether the checkers that inspect every message should run. Returns `false` only
    /// while the toolkit measures or tests those checkers, for example in `grader bench`.
    pub fn checkers(&self) -> bool {
        self.checkers
    }

    /// Returns the log verbosity that the user requested, where 0 means no log. A suite that sets
    /// [`processes`](crate::Suite::processes) passes this value to the processes that it starts.
    pub fn verbosity(&self) -> u8 {
        self.settings.verbosity
    }

    /// Returns the path of the submission's executable. A suite that sets
    /// [`processes`](crate::Suite::processes) starts its processes from this executable. For other
    /// suites, the path may be empty.
    pub fn program(&self) -> &Path {
        &self.settings.program
    }

    /// Returns the submission under test. A test without a cluster creates the object to test with
    /// [`Submission::start`].
    pub fn submission(&self) -> &Submission {
        &self.submission
    }

    /// Returns the network of this run. The network counts RPCs and bytes, and can inject faults.
    ///
    /// ```
    /// # use labkit::doctest::{self, SECOND, put};
    /// # labkit::doctest::run(|ctx| {
    /// ctx.network().long_delays(false); // an RPC that reaches nobody now fails within 0.1 s
    /// let cluster = doctest::cluster(ctx, 3)?;
    /// cluster.call(0, &put("x", "1"), SECOND);
    /// assert_eq!(ctx.network().total_count(), 3);
    /// # Ok(()) });
    /// ```
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// Creates a failure at the current step. `message` should be one line that gives the expected
    /// and the actual result. It can be a `String` or a `&str`, as for [`Failure::new`].
    ///
    /// ```
    /// # let failure = labkit::doctest::failure(|ctx| {
    /// Err(ctx.failure("expected one leader, saw 2"))
    /// # });
    /// assert_eq!(failure.to_string(), "check failed: expected one leader, saw 2");
    /// ```
    #[must_use = "creating a `Failure` does not fail the test. Return the `Failure`, or pass it to \
                  `Context::fail`"]
    #[track_caller]
    pub fn failure(&self, message: impl Into<Explanation>) -> Failure {
        Failure { step: self.with_state(|state| state.format_step()), ..Failure::check(message) }
    }

    /// Creates a failure at the current step for something that did not happen in time. `message`
    /// describes what did not happen. The failure also shows where the submission's threads are
    /// blocked, and which thread blocks the others.
    ///
    /// ```
    /// # use labkit::doctest::{self, SECOND, put};
    /// # let failure = labkit::doctest::failure(|ctx| {
    /// let cluster = doctest::cluster(ctx, 3)?;
    /// cluster.crash(2);
    /// let late = || ctx.overdue("the put has not returned");
    /// cluster.call(0, &put("x", "1"), SECOND).ok_or_else(late)?;
    /// # Ok(())
    /// # });
    /// assert!(failure.message.starts_with("the put has not returned"));
    /// ```
    #[doc(alias = "timeout")]
    #[must_use = "creating a `Failure` does not fail the test. Return the `Failure`, or pass it to \
                  `Context::fail`"]
    #[track_caller]
    pub fn overdue(&self, message: impl Into<Explanation>) -> Failure {
        let (explanation, details, has_culprit) = self.explain_waits(message.into());
        if has_culprit {
            dismiss_clues();
        }
        Failure { details, ..self.failure(explanation) }.distinguished_by(has_culprit)
    }

    /// Adds the message of [`overdue`](Self::overdue) as a warning. The run goes on, so a clue can
    /// still explain a later failure.
    #[doc(hidden)]
    pub fn warn_overdue(&self, message: Explanation) {
        let now = labrt::world::elapsed();
        let culprit = waits::describe_culprit(&message.facts, &self.threads_by_node(), now);
        let kind = culprit.and_then(|culprit| culprit.kind);
        self.warn(protocol::Warning { message: self.explain_waits(message).0.to_string(), kind });
    }

    /// Returns the extended `explanation`, the lines that describe all waits, and whether one
    /// thread blocks the others. The description of such a thread replaces the hint.
    fn explain_waits(&self, explanation: Explanation) -> (Explanation, Vec<String>, bool) {
        let (threads_by_node, now) = (self.threads_by_node(), labrt::world::elapsed());
        let has_culprit = waits::has_culprit(&threads_by_node, now);
        let (facts, details) = explained(explanation.facts, &threads_by_node, now);
        (
            Explanation { facts, hint: explanation.hint.filter(|_| !has_culprit) },
            details,
            has_culprit,
        )
    }

    fn threads_by_node(&self) -> Vec<Vec<waits::Thread>> {
        match &self.settings.node_threads {
            Some(node_threads) => node_threads(),
            None => vec![server_threads(waits::here())],
        }
    }

    /// Ends the run immediately with `failure`. Any thread may call this method, so use it in code
    /// that cannot return an error to the test. If `failure` has no step, it gets the current step.
    ///
    /// ```
    /// # let failure = labkit::doctest::failure(|ctx| {
    /// let ctx = ctx.clone();
    /// let watcher = labrt::thread::spawn(move || ctx.fail(ctx.failure("two leaders")));
    /// labkit::threads::join(watcher)
    /// # });
    /// assert_eq!(failure.message, "two leaders");
    /// ```
    pub fn fail(&self, mut failure: Failure) -> ! {
        if failure.step.is_none() {
            failure.step = self.with_state(|state| state.format_step());
        }
        labrt::world::end(failure)
    }

    /// Returns a new context for one of several scenarios in a run. Each scenario has its own
    /// `network`.
    pub(crate) fn begin_scenario(&self, network: Network) -> Self {
        self.clear_scenario_data();
        let (calls, bytes) =
            (self.traffic(Network::total_count), self.traffic(Network::total_bytes));
        network.enforce_limits(self.settings.limits, calls, bytes);
        self.with_state(|state| {
            state.added_monitors.extend(state.monitor.take());
            state.networks.push(network.clone());
        });
        Self { network, is_from_original_seed: !has_branched(), ..self.clone() }
    }

    /// Returns whether the remaining faults of the current scenario must be skipped. This is the
    /// case after `grader replay --why` has switched the run to another seed. The faults were
    /// generated in advance from the original seed, so the new seed would not change them.
    pub(crate) fn should_skip_faults(&self) -> bool {
        self.is_from_original_seed && has_branched()
    }

    /// Clears the history and the coverage of a scenario that has passed.
    pub(crate) fn clear_scenario_data(&self) {
        self.with_state(|State { tally, .. }| {
            (tally.history, tally.situations) = Default::default();
        });
    }

    fn with_state<T>(&self, f: impl FnOnce(&mut State) -> T) -> T {
        f(&mut self.state.lock())
    }
}

/// Returns only the threads that belong to a server, such as `server 2/ticker`. Threads of the
/// test, such as `main`, are removed.
fn server_threads(mut threads: Vec<Thread>) -> Vec<Thread> {
    threads.retain(|thread| thread.name.contains('/'));
    threads
}

/// Returns a context without a submission, for the unit tests of this module's children.
#[cfg(test)]
fn empty_context() -> Context {
    Context::new(Submission::new("none"), Network::new())
}
