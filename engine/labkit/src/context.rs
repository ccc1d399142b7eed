//! Defines the context that each test receives. The context gives access to the submission and the
//! network, and collects the data for the report.

mod harness;
mod letters;
mod real_trace;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use labapi::Submission;
use labrpc::Network;
use labrt::diagnosis::{dismiss_clues, has_branched};
use labrt::waits::{self, Thread, explained};
use protocol::trace::TraceEvent;
use protocol::{Lead, Limits, Locks, LogFocus};

use crate::Failure;
use crate::bookkeeping::Lock;
use crate::conduct::Conduct;
#[doc(hidden)]
#[expect(deprecated, reason = "it keeps its earlier path")]
pub use crate::deprecated::Watched;

/// The data that a test has reported so far. The harness reads it during or after the run.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct Tally {
    /// Number of servers in the cluster, or 0 if the test has no cluster.
    pub servers: u32,
    /// Number of log entries committed so far.
    pub commits: u64,
    /// Whether the test reports a number of commits.
    pub has_log: bool,
    /// Warnings for the report, without duplicates. A warning does not fail the run.
    pub warnings: Vec<String>,
    /// The current step of the test, followed by the round number if the test is in a loop.
    pub step: Option<String>,
    /// The lines that appear first in the details of a failure. `Context::set_context` sets them.
    pub account: Vec<String>,
    /// The names of all steps reached so far, in order, without duplicates or round numbers.
    pub steps: Vec<Cow<'static, str>>,
    /// The property checks that the monitors reported, followed by the checks that the test
    /// recorded.
    pub watched: Vec<PropertyCheck>,
    /// The actions performed on the cluster, one line each with a timestamp. A test records its
    /// actions only if they are not known before the run.
    pub history: Vec<String>,
    /// Coverage IDs of the states that the cluster reached. `grader explore` uses them to search
    /// for new states.
    pub situations: Vec<u32>,
    /// The part of the log that shows the cause of the failure, if the test knows that part.
    pub log_focus: Option<LogFocus>,
}

/// The number of times that a run checked one property, or the reason why the run could not check
/// it. Reports list each property as held or as not observed.
///
/// Pass this value to [`Context::record_check`]. To report a violation, return
/// [`expect::violation`](crate::expect::violation) as an error instead.
///
/// ```
/// # use labkit::PropertyCheck;
/// # labkit::doctest::run(|ctx| {
/// ctx.record_check(PropertyCheck::new("one leader", 12, None));
/// ctx.record_check(PropertyCheck::new("log matching", 0, Some("nothing was logged".into())));
/// # Ok(()) });
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PropertyCheck {
    /// The property's name in reports, such as `election safety`.
    pub property: &'static str,
    /// How many times the run saw something that could have violated the property.
    pub checks: u64,
    /// The reason why the run could not observe the property, or `None` if the property was
    /// observed.
    pub not_observed: Option<String>,
    /// Whether a change to the submission could make the property observable. If so, the text in
    /// `not_observed` should end with a description of that change.
    pub avoidable: bool,
}

impl PropertyCheck {
    /// Creates a record that `property` was checked `checks` times. Pass `None` as `not_observed`
    /// if the property was observed. Otherwise, pass a reason that is not the submission's fault.
    pub fn new(property: &'static str, checks: u64, not_observed: Option<String>) -> Self {
        Self { property, checks, not_observed, avoidable: false }
    }

    /// Creates a record that `property` was checked `checks` times. Pass `None` as `hidden` if the
    /// property was observed. Otherwise, `hidden` should explain how the submission hides the
    /// property (for example, with unreadable messages) and how to make the property visible.
    pub fn unless_hidden(property: &'static str, checks: u64, hidden: Option<String>) -> Self {
        Self { property, checks, avoidable: hidden.is_some(), not_observed: hidden }
    }

    fn merge_into(self, totals: &mut Vec<Self>) {
        match totals.iter_mut().find(|total| total.property == self.property) {
            Some(total) => {
                total.checks += self.checks;
                if total.not_observed.is_none() {
                    *total = PropertyCheck { checks: total.checks, ..self };
                }
            }
            None => totals.push(self),
        }
    }
}

/// The current repetition of a loop in a test, such as round 2 of 5.
#[derive(Clone, Copy, Debug)]
struct Round {
    number: u32,
    total: u32,
}

impl fmt::Display for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, " (round {} of {})", self.number, self.total)
    }
}

/// A callback that returns the state of all threads, grouped by the submission process that runs
/// them.
type NodeThreadsFn = Arc<dyn Fn() -> Vec<Vec<Thread>> + Send + Sync>;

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
    leads: BTreeSet<Lead>,
    step: Option<Cow<'static, str>>,
    letters: letters::ServerLetters,
    round: Option<Round>,
    /// Whether the test has declared that a delay cannot make it fail.
    ignores_timing: bool,
    real_trace: real_trace::RealTrace,
}

impl State {
    /// Formats the current step and its round. The string is built on demand, because a test may
    /// run very many rounds.
    fn format_step(&self) -> Option<String> {
        let step = self.letters.explain(self.step.as_ref()?);
        Some(match self.round {
            Some(round) => format!("{step}{round}"),
            None => step.to_string(),
        })
    }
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
    /// Whether starting a server launches an external program, such as an interpreter.
    pub(crate) has_slow_starts: bool,
    /// Whether the current scenario was generated from the run's original seed, before
    /// `grader replay --why` switched the run to another seed.
    is_from_original_seed: bool,
    verbosity: u8,
    limits: Limits,
    program: PathBuf,
    schedule: Option<PathBuf>,
    locks: Option<Arc<Locks>>,
    steps: &'static [&'static str],
    /// Returns the threads of the submission's processes. `None` if the submission runs in this
    /// process.
    node_threads: Option<NodeThreadsFn>,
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
        self.verbosity
    }

    /// Returns the path of the submission's executable. A suite that sets
    /// [`processes`](crate::Suite::processes) starts its processes from this executable. For other
    /// suites, the path may be empty.
    pub fn program(&self) -> &Path {
        &self.program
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

    /// Begins step `number` (1-based) of the test's [`steps`](crate::Test::steps). A later failure
    /// reports this step. If `number` is beyond the last step, the step gets a generic name such as
    /// `step 7`.
    pub fn step(&self, number: usize) {
        self.with_state(|state| state.letters.begin_step(number));
        match self.steps.get(number - 1) {
            Some(step) => self.at(*step),
            None => self.at(format!("step {number}")),
        }
    }

    /// Begins a step with the name `step`. The name appears in a later failure, in logs and in
    /// timelines.
    ///
    /// ```
    /// # let failure = labkit::doctest::failure(|ctx| {
    /// ctx.at("Wait for a leader");
    /// Err(ctx.failure("there is none"))
    /// # });
    /// assert_eq!(failure.step.as_deref(), Some("Wait for a leader"));
    /// ```
    pub fn at(&self, step: impl Into<Cow<'static, str>>) {
        let step = step.into();
        let (position, explained) = self.with_state(|state| {
            state.step = Some(step.clone());
            let steps = &mut state.tally.steps;
            let position = steps.iter().position(|name| *name == step).unwrap_or_else(|| {
                state.real_trace.record_new_step();
                steps.push(step.clone());
                steps.len() - 1
            });
            let has_letters = !state.letters.servers.is_empty();
            (position, has_letters.then(|| state.letters.explain(&step).to_string()))
        });
        labrt::trace::emit(
            TraceEvent::Step,
            position as u32,
            0,
            format_args!("{}", protocol::trace::Step(explained.as_deref().unwrap_or(&step))),
        );
    }

    /// Declares that the texts of the steps call `servers` A, B, and so on. Failures and logs then
    /// show the IDs of the servers next to each step. The letters apply until the test returns to
    /// an earlier [`step`](Self::step).
    #[doc(hidden)]
    pub fn assign_letters(&self, servers: &[usize]) {
        self.with_state(|state| state.letters.servers = servers.to_vec());
    }

    /// Begins repetition `number` (1-based) of a loop with `total` repetitions. Failures show the
    /// round next to the step until [`rounds_over`](Self::rounds_over) is called.
    ///
    /// ```
    /// # let failure = labkit::doctest::failure(|ctx| {
    /// for round in 1..=5 {
    ///     ctx.round(round, 5);
    ///     ctx.at("Crash the leader");
    ///     labkit::expect::check(round < 2, || "no new leader".into())?;
    /// }
    /// ctx.rounds_over();
    /// # Ok(())
    /// # });
    /// assert_eq!(failure.step.as_deref(), Some("Crash the leader (round 2 of 5)"));
    /// ```
    pub fn round(&self, number: u32, total: u32) {
        self.with_state(|state| state.round = Some(Round { number, total }));
    }

    /// Marks the end of the loop that [`round`](Self::round) started. Later failures show no round.
    pub fn rounds_over(&self) {
        self.with_state(|state| state.round = None);
    }

    /// Adds `warning` to the report without failing the run. Duplicate warnings are ignored.
    ///
    /// ```
    /// # labkit::doctest::run(|ctx| {
    /// ctx.warn("the leader sends more than 10 heartbeats a second");
    /// # Ok(()) });
    /// ```
    pub fn warn(&self, warning: impl Into<String>) {
        let warning = warning.into();
        self.with_state(|state| {
            if !state.tally.warnings.contains(&warning) {
                state.tally.warnings.push(warning);
            }
        });
    }

    /// Adds the line `event` to the run's history, which `grader explore` prints with a failure.
    /// Use it for actions that are chosen during the run. For example, record which server was
    /// crashed by the action `crash leader`.
    pub fn record_event(&self, event: impl Into<String>) {
        let event = event.into();
        self.with_state(|state| state.tally.history.push(event));
    }

    /// Adds `situations` to the run's coverage. A situation is a number that you choose to identify
    /// a state of the cluster, such as a hash of the servers' roles. `grader explore` prefers
    /// scenarios that reach new situations.
    pub fn add_coverage(&self, situations: impl IntoIterator<Item = u32>) {
        let situations: Vec<_> = situations.into_iter().collect();
        self.with_state(|state| state.tally.situations.extend(situations));
    }

    /// Records a sign of a possible bug. `grader explore` generates further scenarios that target
    /// it.
    #[doc(hidden)]
    pub fn add_lead(&self, lead: Lead) {
        self.with_state(|state| state.leads.insert(lead));
    }

    /// Sets the part of the log that shows the cause of the failure that the test is about to
    /// return. The report prints the command that shows this part.
    #[doc(hidden)]
    pub fn set_log_focus(&self, focus: LogFocus) {
        self.with_state(|state| state.tally.log_focus = Some(focus));
    }

    /// Sets the `lines` that appear first in the details of a later failure, replacing any earlier
    /// lines. Use it to show the inputs that the submission was given.
    ///
    /// ```
    /// # let failure = labkit::doctest::failure(|ctx| {
    /// ctx.set_context(vec!["given: term 3, an empty log".to_owned()]);
    /// Err(ctx.failure("the vote was refused"))
    /// # });
    /// assert_eq!(failure.details, ["given: term 3, an empty log"]);
    /// ```
    pub fn set_context(&self, lines: Vec<String>) {
        self.with_state(|state| state.tally.account = lines);
    }

    /// Sets the number of `servers` that the report shows for this run. A
    /// [`Cluster`](crate::Cluster) calls this method automatically.
    pub fn set_servers(&self, servers: u32) {
        self.with_state(|state| state.tally.servers = servers);
    }

    /// Sets the number of log entries committed so far. The report shows a number of commits only
    /// if the test calls this method or `add_commits`.
    pub fn set_commits(&self, commits: u64) {
        self.with_state(|state| (state.tally.commits, state.tally.has_log) = (commits, true));
    }

    /// Adds `commits` to the number of committed entries, for a test with several logs.
    pub fn add_commits(&self, commits: u64) {
        self.with_state(|State { tally, .. }| {
            (tally.commits, tally.has_log) = (tally.commits + commits, true);
        });
    }

    /// Sets the callback that reports on the properties which are checked throughout the run. It
    /// replaces the callback from an earlier call.
    ///
    /// `monitor` is called after the run, even after a failure or a timeout. It must not block, so
    /// store its counts in atomics or a [`Lock`].
    ///
    /// ```
    /// # use std::sync::Arc;
    /// # use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
    /// # use labkit::PropertyCheck;
    /// # labkit::doctest::run(|ctx| {
    /// let events = Arc::new(AtomicU64::new(0)); // the checker counts them
    /// ctx.set_monitor(move || vec![PropertyCheck::new("agreement", events.load(Relaxed), None)]);
    /// # Ok(()) });
    /// ```
    pub fn set_monitor(&self, monitor: impl Fn() -> Vec<PropertyCheck> + Send + Sync + 'static) {
        self.with_state(|state| state.monitor = Some(Arc::new(monitor)));
    }

    /// Adds a monitor like [`set_monitor`](Self::set_monitor), but without replacing any other
    /// monitor. Use it if a test has several checkers. The check counts for the same property are
    /// summed.
    pub fn add_monitor(&self, monitor: impl Fn() -> Vec<PropertyCheck> + Send + Sync + 'static) {
        self.with_state(|state| state.added_monitors.push(Arc::new(monitor)));
    }

    /// Records that the test has checked a property. The check counts for the same property are
    /// summed. If any `check` could not observe the property, the run reports the property as not
    /// observed.
    ///
    /// ```
    /// # labkit::doctest::run(|ctx| {
    /// ctx.record_check(labkit::PropertyCheck::new("money is conserved", 1, None));
    /// # Ok(()) });
    /// ```
    pub fn record_check(&self, check: PropertyCheck) {
        self.with_state(|state| check.merge_into(&mut state.tally.watched));
    }

    /// Creates a failure at the current step. `message` should be one line that gives the expected
    /// and the actual result.
    ///
    /// ```
    /// # let failure = labkit::doctest::failure(|ctx| {
    /// Err(ctx.failure("expected one leader, saw 2"))
    /// # });
    /// assert_eq!(failure.to_string(), "check failed: expected one leader, saw 2");
    /// ```
    #[must_use = "creating a `Failure` does not fail the test. Return the `Failure`, or pass it to \
                  `Context::fail`"]
    pub fn failure(&self, message: impl Into<String>) -> Failure {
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
    pub fn overdue(&self, message: impl Into<String>) -> Failure {
        let threads_by_node = self.threads_by_node();
        let now = labrt::world::elapsed();
        if waits::has_culprit(&threads_by_node, now) {
            dismiss_clues();
        }
        let (message, details) = explained(message.into(), &threads_by_node, now);
        Failure { details, ..self.failure(message) }
    }

    /// Adds the message of [`overdue`](Self::overdue) as a warning. The run goes on, so a clue can
    /// still explain a later failure.
    #[doc(hidden)]
    pub fn warn_overdue(&self, message: String) {
        self.warn(explained(message, &self.threads_by_node(), labrt::world::elapsed()).0);
    }

    fn threads_by_node(&self) -> Vec<Vec<waits::Thread>> {
        match &self.node_threads {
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
        network.enforce_limits(self.limits, calls, bytes);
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

    /// Replaces the run's coverage.
    pub(crate) fn set_coverage(&self, situations: Vec<u32>) {
        self.with_state(|state| state.tally.situations = situations);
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

#[cfg(test)]
mod tests {
    use super::*;

    fn context() -> Context {
        Context::new(Submission::new("none"), Network::new())
    }

    #[test]
    fn failure_includes_the_current_step_and_round() {
        let ctx = context().with_steps(&["1. Agree", "2. Crash"]);
        assert_eq!(ctx.failure("before any step").step, None);

        ctx.step(1);
        ctx.round(2, 5);
        ctx.step(2);
        assert_eq!(ctx.failure("x").step.as_deref(), Some("2. Crash (round 2 of 5)"));

        ctx.rounds_over();
        ctx.step(1);
        let tally = ctx.tally();
        assert_eq!(tally.step.as_deref(), Some("1. Agree"));
        assert_eq!(tally.steps, ["1. Agree", "2. Crash"]);
    }

    #[test]
    fn failure_explains_the_server_letters_of_its_step_until_the_next_round() {
        let ctx =
            context().with_steps(&["1. Call the leader A", "2. Crash C, and delay A's reply"]);
        let step = || ctx.failure("x").step.unwrap();
        ctx.step(1);
        ctx.assign_letters(&[2, 0, 1]);
        ctx.step(2);
        assert_eq!(step(), "2. Crash C, and delay A's reply (A = server 2, C = server 1)");
        ctx.step(1);
        assert_eq!(step(), "1. Call the leader A");
    }

    #[test]
    fn context_merges_property_checks_from_the_monitor_and_the_test() {
        let ctx = context();
        let one_check = |property| PropertyCheck::new(property, 1, None);
        ctx.record_check(one_check("looked at"));
        ctx.record_check(PropertyCheck {
            not_observed: Some("dark".to_owned()),
            ..one_check("seen twice")
        });
        ctx.record_check(one_check("seen twice"));
        ctx.set_monitor(move || vec![one_check("watched")]);
        let merged = PropertyCheck {
            checks: 2,
            not_observed: Some("dark".to_owned()),
            ..one_check("seen twice")
        };
        assert_eq!(ctx.tally().watched, [one_check("watched"), one_check("looked at"), merged]);
    }

    #[test]
    fn duplicate_warning_is_recorded_only_once() {
        let ctx = context();
        ctx.warn("slow");
        ctx.warn("slow");
        assert_eq!(ctx.tally().warnings, ["slow"]);
    }
}
