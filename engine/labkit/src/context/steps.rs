//! Tracks the step and the round that a test is in. Failures, logs and timelines show both.

use std::borrow::Cow;
use std::fmt;

use protocol::trace::TraceEvent;

use super::{Context, State};

/// The current repetition of a loop in a test, such as round 2 of 5.
#[derive(Clone, Copy, Debug)]
pub(super) struct Round {
    number: u32,
    total: u32,
}

impl fmt::Display for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, " (round {} of {})", self.number, self.total)
    }
}

impl State {
    /// Formats the current step and its round. The string is built on demand, because a test may
    /// run very many rounds.
    pub(super) fn format_step(&self) -> Option<String> {
        let step = self.letters.explain(self.step.as_ref()?);
        Some(match self.round {
            Some(round) => format!("{step}{round}"),
            None => step.to_string(),
        })
    }
}

impl Context {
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
}

#[cfg(test)]
mod tests {
    use crate::context::empty_context;

    #[test]
    fn failure_includes_the_current_step_and_round() {
        let ctx = empty_context().with_steps(&["1. Agree", "2. Crash"]);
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
        let ctx = empty_context()
            .with_steps(&["1. Call the leader A", "2. Crash C, and delay A's reply"]);
        let step = || ctx.failure("x").step.unwrap();
        ctx.step(1);
        ctx.assign_letters(&[2, 0, 1]);
        ctx.step(2);
        assert_eq!(step(), "2. Crash C, and delay A's reply (A = server 2, C = server 1)");
        ctx.step(1);
        assert_eq!(step(), "1. Call the leader A");
    }
}
