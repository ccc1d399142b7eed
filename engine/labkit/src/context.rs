//! The context that a test is given, and the record that it leaves behind.

use std::borrow::Cow;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use labapi::Submission;
use labrpc::Network;
use labrt::waits::{self, Thread, explained};
use protocol::Locks;
use protocol::trace::TraceEvent;

use crate::Failure;
use crate::bookkeeping::Lock;
use crate::conduct::Conduct;

/// The record of a test, which the harness reads after (or during) it.
#[derive(Clone, Debug, Default)]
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
    pub watched: Vec<Watched>,
    /// Actions on the cluster, each line with its time; only where they are not known before the
    /// run.
    pub history: Vec<String>,
    /// The situations that the cluster got into, by number; only where new ones are looked for.
    pub situations: Vec<u32>,
}

/// How closely a run was watched for one property that must hold at every moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watched {
    /// The property's name.
    pub property: &'static str,
    /// How often something was seen that could have violated it.
    pub checks: u64,
    /// Why the run says nothing about it although nothing was seen that violates it.
    pub not_observed: Option<String>,
    /// Whether that reason is a choice of the submission; it then ends with the remedy.
    pub avoidable: bool,
}

impl Watched {
    /// An account whose reason, if there is one, is not the submission's fault.
    pub fn new(property: &'static str, checks: u64, not_observed: Option<String>) -> Self {
        Self { property, checks, not_observed, avoidable: false }
    }

    /// An account of a property that was observed unless the submission's messages hid it.
    pub fn unless_hidden(property: &'static str, checks: u64, hidden: Option<String>) -> Self {
        Self { property, checks, avoidable: hidden.is_some(), not_observed: hidden }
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
type Watchers = Arc<dyn Fn() -> Vec<Watched> + Send + Sync>;

#[derive(Default)]
struct State {
    watchers: Option<Watchers>,
    tally: Tally,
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

/// The context of one run of one test. Clones share the same tally.
#[derive(Clone)]
pub struct Context {
    submission: Submission,
    network: Network,
    checkers: bool,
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
    /// A context for one run. `network` is the one network of the run: its counters go into the
    /// record and the limits watch them.
    pub fn new(submission: Submission, network: Network) -> Self {
        Self {
            submission,
            network,
            checkers: true,
            verbosity: 0,
            program: PathBuf::new(),
            schedule: None,
            locks: None,
            steps: &[],
            lives: None,
            state: Arc::default(),
            conduct: Arc::default(),
        }
    }

    /// The same without the checkers that watch the whole run: to measure what they cost, and to
    /// see what a test finds by itself.
    #[must_use]
    pub fn without_checkers(self) -> Self {
        Self { checkers: false, ..self }
    }

    /// Whether the whole run is watched.
    pub fn checkers(&self) -> bool {
        self.checkers
    }

    /// The same with this verbosity of the log, for what the test starts outside this process.
    #[must_use]
    pub fn with_verbosity(self, verbosity: u8) -> Self {
        Self { verbosity, ..self }
    }

    /// The same, for a submission that lives in processes of its own: `lives` says what the threads
    /// of each are doing.
    #[must_use]
    pub fn with_lives(self, lives: impl Fn() -> Vec<Vec<Thread>> + Send + Sync + 'static) -> Self {
        Self { lives: Some(Arc::new(lives)), ..self }
    }

    /// How much of the log is to be seen, as the request says it.
    pub fn verbosity(&self) -> u8 {
        self.verbosity
    }

    /// The same with the program from which the test starts further processes.
    #[must_use]
    pub fn with_program(self, program: PathBuf) -> Self {
        Self { program, ..self }
    }

    /// The submission's program, for a test that starts further processes; empty for others.
    pub fn program(&self) -> &Path {
        &self.program
    }

    /// The same with the file in which the run's [`Schedule`](protocol::Schedule) stands.
    #[must_use]
    pub fn with_schedule(self, schedule: Option<PathBuf>) -> Self {
        Self { schedule, ..self }
    }

    /// The file in which the schedule of the processes that the test starts stands; none where
    /// nobody watches them.
    pub fn schedule(&self) -> Option<&Path> {
        self.schedule.as_deref()
    }

    /// Adds the locks that were found when the submission was compiled.
    #[must_use]
    pub fn with_locks(self, locks: Option<Locks>) -> Self {
        Self { locks: locks.map(Arc::new), ..self }
    }

    /// Those locks, if anybody looked.
    pub fn locks(&self) -> Option<&Locks> {
        self.locks.as_deref()
    }

    /// The submission under test.
    pub fn submission(&self) -> &Submission {
        &self.submission
    }

    /// The record of the suite's own conduct in this run, which the harness checks.
    pub fn conduct(&self) -> &Arc<Conduct> {
        &self.conduct
    }

    /// The network of this run.
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// The same for a test with these [steps](crate::Test::steps).
    #[must_use]
    pub fn with_steps(self, steps: &'static [&'static str]) -> Self {
        Self { steps, ..self }
    }

    /// Says that the test is at step `number`, counted from 1; a failure names it.
    pub fn step(&self, number: usize) {
        match self.steps.get(number - 1) {
            Some(step) => self.at(*step),
            None => self.at(format!("step {number}")),
        }
    }

    /// Says where a test is that has no numbered steps.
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

    /// Says that the steps from here on are repeated, and that this is repetition `number`, counted
    /// from 1, of `of`. A failure names it beside the step.
    pub fn round(&self, number: u32, of: u32) {
        self.with(|state| state.round = Some(Round { number, of }));
    }

    /// Says that the steps from here on are not repeated.
    pub fn rounds_over(&self) {
        self.with(|state| state.round = None);
    }

    /// Adds a warning: something a person should know although it is no failure. The same text is
    /// kept once.
    pub fn warn(&self, warning: impl Into<String>) {
        let warning = warning.into();
        self.with(|state| {
            if !state.tally.warnings.contains(&warning) {
                state.tally.warnings.push(warning);
            }
        });
    }

    /// Says what was done to the cluster just now, where it is not known before the run.
    pub fn did(&self, what: impl Into<String>) {
        let what = what.into();
        self.with(|state| state.tally.history.push(what));
    }

    /// Says which situations the cluster got into, where new ones are looked for.
    pub fn got_into(&self, situations: Vec<u32>) {
        self.with(|state| state.tally.situations = situations);
    }

    /// Says what a failure from here on tells first, instead of what was said before: what was
    /// given to the submission and called, say.
    pub fn tell(&self, account: Vec<String>) {
        self.with(|state| state.tally.account = account);
    }

    /// Says how many servers the test has.
    pub fn set_servers(&self, servers: u32) {
        self.with(|state| state.tally.servers = servers);
    }

    /// Says how many log entries are committed by now.
    pub fn set_commits(&self, commits: u64) {
        self.with(|state| (state.tally.commits, state.tally.has_log) = (commits, true));
    }

    /// Says who knows how closely the run is watched.
    pub fn set_watchers(&self, watchers: impl Fn() -> Vec<Watched> + Send + Sync + 'static) {
        self.with(|state| state.watchers = Some(Arc::new(watchers)));
    }

    /// Says how closely the test itself has looked at a property that nobody watches all the time.
    /// Looks at the same property add up; one in vain spoils them all.
    pub fn looked(&self, watched: Watched) {
        self.with(|state| {
            let all = &mut state.tally.watched;
            match all.iter_mut().find(|known| known.property == watched.property) {
                Some(known) => {
                    known.checks += watched.checks;
                    if known.not_observed.is_none() {
                        *known = Watched { checks: known.checks, ..watched };
                    }
                }
                None => all.push(watched),
            }
        });
    }

    /// The test's record so far; may be called from outside the world, too.
    pub fn tally(&self) -> Tally {
        let watchers = self.with(|state| state.watchers.clone());
        let mut watched = watchers.map(|watchers| watchers()).unwrap_or_default();
        self.with(|state| {
            watched.extend(state.tally.watched.iter().cloned());
            Tally { step: state.step(), watched, ..state.tally.clone() }
        })
    }

    /// A failure at the current step.
    #[must_use = "return it, or end the run with `fail`"]
    pub fn failure(&self, message: impl Into<String>) -> Failure {
        Failure { step: self.with(|state| state.step()), ..Failure::check(message) }
    }

    /// A failure at the current step, since something expected has not come: it says where the
    /// submission waits, and which thread keeps the others waiting.
    #[must_use = "return it, or end the run with `fail`"]
    pub fn overdue(&self, message: impl Into<String>) -> Failure {
        let worlds = match &self.lives {
            Some(lives) => lives(),
            None => vec![of_servers(waits::here())],
        };
        let (message, details) = explained(message.into(), &worlds, labrt::world::elapsed());
        Failure { details, ..self.failure(message) }
    }

    /// Ends the run at once with `failure`, from whichever thread saw it. A failure that names no
    /// step gets the current one.
    pub fn fail(&self, mut failure: Failure) -> ! {
        if failure.step.is_none() {
            failure.step = self.with(|state| state.step());
        }
        labrt::world::end(failure)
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
        let of = |property| Watched::new(property, 1, None);
        ctx.looked(of("looked at"));
        ctx.looked(Watched { not_observed: Some("dark".to_owned()), ..of("seen twice") });
        ctx.looked(of("seen twice"));
        ctx.set_watchers(move || vec![of("watched")]);
        let twice =
            Watched { checks: 2, not_observed: Some("dark".to_owned()), ..of("seen twice") };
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
