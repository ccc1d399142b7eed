//! Collects the data that a test reports about its run, such as warnings and property checks.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use protocol::{Lead, LogFocus, Measurement, Warning};

use super::{Context, State};

/// The data that a test has reported so far. The harness reads it during or after the run.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    /// Number of servers in the cluster, or 0 if the test has no cluster.
    pub servers: u32,
    /// Number of log entries committed so far.
    pub commits: u64,
    /// Whether the test reports a number of commits.
    pub has_log: bool,
    /// Warnings for the report, without duplicates. A warning does not fail the run.
    pub warnings: Vec<Warning>,
    /// The current step of the test, followed by the round number if the test is in a loop.
    pub step: Option<String>,
    /// The lines that appear first in the details of a failure. `Context::set_context` sets them.
    pub account: Vec<String>,
    /// The names of all steps reached so far, in order, without duplicates or round numbers.
    pub steps: Vec<Cow<'static, str>>,
    /// The property checks that the monitors reported, followed by the checks that the test
    /// recorded.
    pub watched: Vec<PropertyCheck>,
    /// The numbers that the test has compared with limits of its own.
    pub measurements: Vec<Measurement>,
    /// The actions performed on the cluster, one line each with a timestamp. A test records its
    /// actions only if they are not known before the run.
    pub history: Vec<String>,
    /// Coverage IDs of the states that the cluster reached. `grader explore` uses them to search
    /// for new states.
    pub situations: Vec<u32>,
    /// The signs of possible bugs that the test has recorded.
    pub leads: BTreeSet<Lead>,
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

    pub(super) fn merge_into(self, totals: &mut Vec<Self>) {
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

impl Context {
    /// Adds `warning` to the report without failing the run. Duplicate warnings are ignored.
    /// `warning` can be any text, such as a `&str`.
    ///
    /// ```
    /// # labkit::doctest::run(|ctx| {
    /// ctx.warn("the leader sends more than 10 heartbeats a second");
    /// # Ok(()) });
    /// ```
    pub fn warn(&self, warning: impl Into<Warning>) {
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
    /// store its counts in atomics or a [`Lock`](crate::bookkeeping::Lock).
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

    /// Records a `value` that the test compares with a `limit` of its own, so that reports show
    /// both numbers. This method does not fail the run.
    ///
    /// `name` should include the unit. A run keeps the highest value for each name, and at most 16
    /// names. Numbers that are negative or not finite are ignored.
    ///
    /// ```
    /// # labkit::doctest::run(|ctx| {
    /// ctx.record_measurement("RPCs in one idle second", 20.0, 60.0);
    /// # Ok(()) });
    /// ```
    pub fn record_measurement(&self, name: &'static str, value: f64, limit: f64) {
        if ![value, limit].iter().all(|number| (0.0..f64::INFINITY).contains(number)) {
            return;
        }
        self.with_state(|State { tally, .. }| {
            match tally.measurements.iter_mut().find(|known| known.name == name) {
                Some(known) if known.value < value => (known.value, known.limit) = (value, limit),
                Some(_) => {}
                None => tally.measurements.push(Measurement { name: name.into(), value, limit }),
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::context::empty_context;

    #[test]
    fn context_merges_property_checks_from_the_monitor_and_the_test() {
        let ctx = empty_context();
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
    fn repeated_measurement_keeps_the_highest_finite_value() {
        let ctx = empty_context();
        for value in [3.0, 7.0, f64::INFINITY, f64::NAN, 5.0] {
            ctx.record_measurement("threads", value, 10.0);
        }
        let highest = Measurement { name: "threads".to_owned(), value: 7.0, limit: 10.0 };
        assert_eq!(ctx.tally().measurements, [highest]);
    }

    #[test]
    fn duplicate_warning_is_recorded_only_once() {
        let ctx = empty_context();
        ctx.warn("slow");
        ctx.warn("slow");
        assert_eq!(ctx.tally().warnings, ["slow".into()]);
    }
}
