//! The context that a test is given: the submission, the network, and what the test reports.

mod harness;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use labapi::Submission;
use labrpc::Network;
use labrt::diagnosis::has_branched;
use labrt::waits::{self, Thread, explained};
use protocol::trace::TraceEvent;
use protocol::{Lead, Locks};

use crate::Failure;
use crate::bookkeeping::Lock;
use crate::conduct::Conduct;
#[doc(hidden)]
#[expect(deprecated, reason = "it keeps its earlier path")]
pub use crate::deprecated::Watched;

/// The record of a test, which the harness reads after (or during) it.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct Tally {
    /// Servers in the cluster; 0 where the test has none.
    pub servers: u32,
    /// Log entries committed so far.
    pub commits: u64,
    /// Whether the test counts commits at all.
    pub has_log: bool,
    /// Things that a person should know although they are no failure; each text once.
    pub warnings: Vec<String>,
    /// The step the test is at, with its round where the test goes round.
    pub step: Option<String>,
    /// The lines that a failure tells first of all.
    pub account: Vec<String>,
    /// All steps reached so far, each once, in order and without a round.
    pub steps: Vec<Cow<'static, str>>,
    /// The properties that were watched all the time, and those that the test has looked at.
    pub watched: Vec<PropertyCheck>,
    /// Actions on the cluster, each line with its time; only where they are not known before the
    /// run.
    pub history: Vec<String>,
    /// The situations that the cluster got into, by number; only where new ones are looked for.
    pub situations: Vec<u32>,
}

/// How often a run checked one property, or why it could not. Reports list each property as held or
/// as not observed.
///
/// Hand it to [`Context::record_check`]. A violation is not recorded here: return it with
/// [`expect::violation`](crate::expect::violation).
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
    /// Why the run says nothing about the property; `None` if the property was observed.
    pub not_observed: Option<String>,
    /// Whether the submission could remove the reason in `not_observed`. Such a reason should end
    /// with the remedy.
    pub avoidable: bool,
}

impl PropertyCheck {
    /// Returns the record that `property` was checked `checks` times. `not_observed` is `None` if
    /// the property was observed, or else a reason that is not the submission's fault.
    pub fn new(property: &'static str, checks: u64, not_observed: Option<String>) -> Self {
        Self { property, checks, not_observed, avoidable: false }
    }

    /// Returns the record that `property` was checked `checks` times. `hidden` is `None` if the
    /// property was observed. Otherwise it says how the submission hides the property, for example
    /// with messages that cannot be read, and what would show it.
    pub fn unless_hidden(property: &'static str, checks: u64, hidden: Option<String>) -> Self {
        Self { property, checks, avoidable: hidden.is_some(), not_observed: hidden }
    }

    fn add_to(self, all: &mut Vec<Self>) {
        match all.iter_mut().find(|known| known.property == self.property) {
            Some(known) => {
                known.checks += self.checks;
                if known.not_observed.is_none() {
                    *known = PropertyCheck { checks: known.checks, ..self };
                }
            }
            None => all.push(self),
        }
    }
}

/// Which repetition of its steps a test is at.
#[derive(Clone, Copy, Debug)]
struct Round {
    number: u32,
    of: u32,
}

impl fmt::Display for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, " (round {} of {})", self.number, self.of)
    }
}

/// Says what the threads of each process of the submission are doing.
type Lives = Arc<dyn Fn() -> Vec<Vec<Thread>> + Send + Sync>;

/// Says how closely the run was watched so far; may be called from outside the world.
type Monitor = Arc<dyn Fn() -> Vec<PropertyCheck> + Send + Sync>;

#[derive(Default)]
struct State {
    monitor: Option<Monitor>,
    /// Further monitors, which `monitor` does not replace.
    added_monitors: Vec<Monitor>,
    /// The networks of the scenarios that the test has played.
    networks: Vec<Network>,
    tally: Tally,
    leads: BTreeSet<Lead>,
    step: Option<Cow<'static, str>>,
    round: Option<Round>,
}

impl State {
    /// The step in words. Put together only when someone asks: a test may go round very often.
    fn step(&self) -> Option<String> {
        let step = self.step.as_ref()?;
        Some(match self.round {
            Some(round) => format!("{step}{round}"),
            None => step.to_string(),
        })
    }
}

/// The context of one run of one test. A test function gets it as `ctx`, and clones report to the
/// same run.
///
/// | to | call |
/// | --- | --- |
/// | say where the test is | [`at`](Self::at), [`step`](Self::step), [`round`](Self::round) |
/// | fail | [`failure`](Self::failure), [`overdue`](Self::overdue), [`fail`](Self::fail) |
/// | add to the report | [`warn`](Self::warn), [`record_check`](Self::record_check) |
/// | reach the rest | [`network`](Self::network), [`submission`](Self::submission) |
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
    /// Whether each start of a server starts a program, such as an interpreter.
    pub(crate) has_slow_starts: bool,
    /// Whether its scenario was drawn from the run's own seed, before any branch.
    is_drawn_from_seed: bool,
    verbosity: u8,
    program: PathBuf,
    schedule: Option<PathBuf>,
    locks: Option<Arc<Locks>>,
    steps: &'static [&'static str],
    /// None where the submission lives in this process.
    lives: Option<Lives>,
    /// The harness reads it from outside the world.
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
    /// Returns whether checkers that watch every message should run. It is `false` only while
    /// `grader bench` measures their cost.
    pub fn checkers(&self) -> bool {
        self.checkers
    }

    /// Returns how much of the log the user has asked for, from 0 for nothing. A suite with
    /// [`processes`](crate::Suite::processes) passes it on to them.
    pub fn verbosity(&self) -> u8 {
        self.verbosity
    }

    /// Returns the path of the submission's program, from which a suite with
    /// [`processes`](crate::Suite::processes) starts them. It may be empty for other suites.
    pub fn program(&self) -> &Path {
        &self.program
    }

    /// Returns the submission under test. A test without a cluster makes its object with
    /// [`Submission::start`].
    pub fn submission(&self) -> &Submission {
        &self.submission
    }

    /// Returns the run's network, which counts RPCs and bytes and has the switches for faults.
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

    /// Begins the step `number` of the test's [`steps`](crate::Test::steps), counted from 1. A
    /// later failure names it. A number past the last step reads `step 7`.
    pub fn step(&self, number: usize) {
        match self.steps.get(number - 1) {
            Some(step) => self.at(*step),
            None => self.at(format!("step {number}")),
        }
    }

    /// Begins a step with the name `step`. A later failure names it, and logs and timelines show
    /// it.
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
        let position = self.with(|state| {
            state.step = Some(step.clone());
            let steps = &mut state.tally.steps;
            steps.iter().position(|s| *s == step).unwrap_or_else(|| {
                steps.push(step.clone());
                steps.len() - 1
            })
        });
        labrt::trace::emit(
            TraceEvent::Step,
            position as u32,
            0,
            format_args!("{}", protocol::trace::Step(&step)),
        );
    }

    /// Begins repetition `number`, counted from 1, of a loop with `of` repetitions. A failure names
    /// it beside the step, until [`rounds_over`](Self::rounds_over).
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
    pub fn round(&self, number: u32, of: u32) {
        self.with(|state| state.round = Some(Round { number, of }));
    }

    /// Ends the loop that [`round`](Self::round) has begun. Later failures name no round.
    pub fn rounds_over(&self) {
        self.with(|state| state.round = None);
    }

    /// Adds `warning` to the report without failing the run. The same text is kept once.
    ///
    /// ```
    /// # labkit::doctest::run(|ctx| {
    /// ctx.warn("the leader sends more than 10 heartbeats a second");
    /// # Ok(()) });
    /// ```
    pub fn warn(&self, warning: impl Into<String>) {
        let warning = warning.into();
        self.with(|state| {
            if !state.tally.warnings.contains(&warning) {
                state.tally.warnings.push(warning);
            }
        });
    }

    /// Adds the line `event` to the run's history, which `grader explore` prints with a failure.
    /// Use it for actions that are chosen during the run, such as which server `crash leader` has
    /// hit.
    pub fn record_event(&self, event: impl Into<String>) {
        let event = event.into();
        self.with(|state| state.tally.history.push(event));
    }

    /// Adds `situations` to the run's coverage. Each is a number of your choice for a state that
    /// the cluster has reached, such as a hash of the servers' roles. `grader explore` prefers
    /// scenarios that reach new ones.
    pub fn add_coverage(&self, situations: impl IntoIterator<Item = u32>) {
        let situations: Vec<_> = situations.into_iter().collect();
        self.with(|state| state.tally.situations.extend(situations));
    }

    /// Notes a sign of a bug, at which `grader explore` aims further scenarios.
    #[doc(hidden)]
    pub fn add_lead(&self, lead: Lead) {
        self.with(|state| state.leads.insert(lead));
    }

    /// Sets the `lines` that a later failure shows first among its details, in place of earlier
    /// ones. Use it for the inputs that the submission was given.
    ///
    /// ```
    /// # let failure = labkit::doctest::failure(|ctx| {
    /// ctx.set_context(vec!["given: term 3, an empty log".to_owned()]);
    /// Err(ctx.failure("the vote was refused"))
    /// # });
    /// assert_eq!(failure.details, ["given: term 3, an empty log"]);
    /// ```
    pub fn set_context(&self, lines: Vec<String>) {
        self.with(|state| state.tally.account = lines);
    }

    /// Sets the number of `servers` that the report shows for this run. A
    /// [`Cluster`](crate::Cluster) sets it by itself.
    pub fn set_servers(&self, servers: u32) {
        self.with(|state| state.tally.servers = servers);
    }

    /// Sets the number of log entries that are committed by now. The report has a figure for
    /// `commits` only if the test calls this.
    pub fn set_commits(&self, commits: u64) {
        self.with(|state| (state.tally.commits, state.tally.has_log) = (commits, true));
    }

    /// Adds `commits` to the number of committed entries, for a test with several logs.
    pub fn add_commits(&self, commits: u64) {
        self.with(|State { tally, .. }| {
            (tally.commits, tally.has_log) = (tally.commits + commits, true);
        });
    }

    /// Sets the function that reports on properties which are checked throughout the run, in place
    /// of an earlier one.
    ///
    /// `monitor` is called after the run, also after a failure or a time-out. It must not wait, so
    /// keep its counts in atomics or a [`Lock`].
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
        self.with(|state| state.monitor = Some(Arc::new(monitor)));
    }

    /// Like [`set_monitor`](Self::set_monitor), but keeps all other monitors. Use it for one
    /// checker of several. Their checks of the same property add up.
    pub fn add_monitor(&self, monitor: impl Fn() -> Vec<PropertyCheck> + Send + Sync + 'static) {
        self.with(|state| state.added_monitors.push(Arc::new(monitor)));
    }

    /// Records that the test has checked a property. Checks of the same property add up. If any
    /// `check` could not observe the property, the run reports it as not observed.
    ///
    /// ```
    /// # labkit::doctest::run(|ctx| {
    /// ctx.record_check(labkit::PropertyCheck::new("money is conserved", 1, None));
    /// # Ok(()) });
    /// ```
    pub fn record_check(&self, check: PropertyCheck) {
        self.with(|state| check.add_to(&mut state.tally.watched));
    }

    /// Returns a failure at the current step. `message` is one line that says what was expected and
    /// what was seen.
    ///
    /// ```
    /// # let failure = labkit::doctest::failure(|ctx| {
    /// Err(ctx.failure("expected one leader, saw 2"))
    /// # });
    /// assert_eq!(failure.to_string(), "check failed: expected one leader, saw 2");
    /// ```
    #[must_use = "return it, or end the run with `fail`"]
    pub fn failure(&self, message: impl Into<String>) -> Failure {
        Failure { step: self.with(|state| state.step()), ..Failure::check(message) }
    }

    /// Returns a failure at the current step for something that has not happened in time. `message`
    /// says what that is. The failure adds where the submission's threads wait, and which thread
    /// holds up the others.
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
    #[must_use = "return it, or end the run with `fail`"]
    pub fn overdue(&self, message: impl Into<String>) -> Failure {
        let worlds = match &self.lives {
            Some(lives) => lives(),
            None => vec![of_servers(waits::here())],
        };
        let (message, details) = explained(message.into(), &worlds, labrt::world::elapsed());
        Failure { details, ..self.failure(message) }
    }

    /// Ends the run at once with `failure`. Any thread may call it, so it suits code that cannot
    /// return an error to the test. A failure that names no step gets the current one.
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
            failure.step = self.with(|state| state.step());
        }
        labrt::world::end(failure)
    }

    /// Returns the context for one of several scenarios in a run, which has its own `network`.
    pub(crate) fn begin_scenario(&self, network: Network) -> Self {
        self.forget_scenario();
        self.with(|state| {
            state.added_monitors.extend(state.monitor.take());
            state.networks.push(network.clone());
        });
        Self { network, is_drawn_from_seed: !has_branched(), ..self.clone() }
    }

    /// Whether the faults that are left of its scenario must not happen. They were drawn in
    /// advance, so a continuation of `grader replay --why` would otherwise repeat them.
    pub(crate) fn drops_faults(&self) -> bool {
        self.is_drawn_from_seed && has_branched()
    }

    /// Drops the history and the coverage of a scenario that has passed.
    pub(crate) fn forget_scenario(&self) {
        self.with(|State { tally, .. }| (tally.history, tally.situations) = Default::default());
    }

    /// Replaces the run's coverage.
    pub(crate) fn set_coverage(&self, situations: Vec<u32>) {
        self.with(|state| state.tally.situations = situations);
    }

    fn with<T>(&self, f: impl FnOnce(&mut State) -> T) -> T {
        f(&mut self.state.lock())
    }
}

/// Those that belong to a server: `server 2/ticker`, but not the test's `main`.
fn of_servers(mut threads: Vec<Thread>) -> Vec<Thread> {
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
    fn a_failure_names_the_step_and_its_round() {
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
    fn what_a_test_has_looked_at_follows_what_was_watched() {
        let ctx = context();
        let of = |property| PropertyCheck::new(property, 1, None);
        ctx.record_check(of("looked at"));
        ctx.record_check(PropertyCheck {
            not_observed: Some("dark".to_owned()),
            ..of("seen twice")
        });
        ctx.record_check(of("seen twice"));
        ctx.set_monitor(move || vec![of("watched")]);
        let twice =
            PropertyCheck { checks: 2, not_observed: Some("dark".to_owned()), ..of("seen twice") };
        assert_eq!(ctx.tally().watched, [of("watched"), of("looked at"), twice]);
    }

    #[test]
    fn a_warning_is_kept_once() {
        let ctx = context();
        ctx.warn("slow");
        ctx.warn("slow");
        assert_eq!(ctx.tally().warnings, ["slow"]);
    }
}
