//! Adds the checkers' findings in a run's recording to the verdict of the course's test.

use std::fs::File;
use std::io::{self, BufRead, BufWriter, Write};
use std::time::Duration;

use protocol::{Clock, Failure, FailureKind, Request, Verdict, cut, harmless};
use recording::{Dialect, Findings, Inference, Played, Review, Stalls};
use runner::{Amendment, Ending, Observer, RunResult};

use crate::scenarios;
use crate::settings::Violations;

/// Reads the recordings of a lab's runs.
#[derive(Debug)]
pub(crate) struct Recorder {
    /// Why the lab lacks our runtime, which alone can record; none if it has it.
    pub(crate) unseeded: Option<String>,
    pub(crate) raft: RaftInLab,
    pub(crate) violations: Violations,
    /// Whether its scenarios may take snapshots.
    pub(crate) has_snapshots: bool,
    /// The dialect of all runs; none where each shows its own.
    pub(crate) dialect: Option<Dialect>,
}

/// Whether the sources of a lab have a Raft, so that people expect its checkers to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RaftInLab {
    Absent,
    /// No type has the shape of one.
    Unhooked,
    Hooked,
}

/// The most details of a later failure that are shown beside a violation.
const LATER_DETAILS: usize = 3;

const PASSES: &str = "the course's test itself passes";
const REAL_CLOCK: &str = "runs on the real clock are not recorded";
const NO_HANDLER: &str =
    "grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none";
const NO_PEERS: &str = "grader follows a Raft only if it is made with its number and a list of \
                        ends, as in `Make(peers []*ClientEnd, me int, …)`, and not over `net/rpc`";

impl Observer for Recorder {
    fn translate(&self, request: &mut Request) -> io::Result<()> {
        scenarios::translate_request(request, self.has_snapshots)
    }

    fn wants(&self, request: &Request) -> bool {
        let is_read = self.violations != Violations::Ignore || request.trace.is_some();
        self.unseeded.is_none() && request.clock == Clock::Sim && is_read
    }

    fn read(&self, request: &Request, recording: &mut dyn BufRead) -> io::Result<Amendment> {
        let mut trace = request.trace.as_ref().map(File::create).transpose()?.map(BufWriter::new);
        let inference = self.dialect.as_ref().map_or(Inference::OwnRun, Inference::Known);
        let to = trace.as_mut().map(|file| file as &mut dyn Write);
        let mut review = recording::review_with(recording, to, inference)?;
        trace.as_mut().map_or(Ok(()), Write::flush)?;
        // A scenario's run is not known by a test and a seed.
        let stopped = review.findings.watched.iter_mut().filter(|_| request.scenario.is_none());
        for why in stopped.filter_map(|watched| watched.not_observed.as_mut()) {
            if let Some(place) = why.strip_suffix(" s)") {
                *why = format!("{place} s in {}, seed {})", request.test, request.seed);
            }
        }
        // Only the checkers judge a scenario, so a course may withhold its points.
        let unseen = |why| {
            let mut findings = Findings::unobserved(why);
            for watched in &mut findings.watched {
                watched.avoidable = request.scenario.is_some();
            }
            findings
        };
        let findings = match self.raft {
            RaftInLab::Unhooked => unseen(NO_HANDLER),
            RaftInLab::Hooked if review.has_only_strangers => unseen(NO_PEERS),
            _ => review.findings,
        };
        let Review { warnings, stalls, explanation, played, .. } = review;
        let violations = self.violations;
        let played = request.scenario.is_some().then_some(played);
        Ok(Box::new(move |result| {
            if let Some(played) = &played {
                word_players_failure(result, played);
            }
            // Such runs are recorded only for a replay, which must fail in the same words.
            if violations != Violations::Ignore {
                diagnose(result, stalls, &explanation);
            }
            violations.amend(result, findings, &warnings);
            if let Some(played) = played {
                add_scenario(result, played);
            }
        }))
    }

    fn unrecorded(&self, request: &Request) -> Option<Amendment> {
        let why = self.unseeded.as_deref().filter(|_| request.clock == Clock::Sim);
        let (violations, findings) =
            (self.violations, Findings::unobserved(why.unwrap_or(REAL_CLOCK)));
        let amendment =
            Box::new(move |result: &mut RunResult| violations.amend(result, findings, &[]));
        (self.raft != RaftInLab::Absent).then_some(amendment)
    }

    fn is_strict(&self) -> bool {
        self.violations == Violations::Fail
    }
}

impl Violations {
    fn amend(self, result: &mut RunResult, findings: Findings, warnings: &[String]) {
        let Findings { violation, watched } = findings;
        let kind = result.failure().map(|failure| failure.kind);
        let is_untested = matches!(kind, Some(FailureKind::Internal | FailureKind::NotImplemented));
        // A violation is a verdict even on a run that the test could not judge.
        let is_open = violation.is_none() && kind.is_some_and(FailureKind::says_nothing);
        if self == Self::Ignore || is_untested || is_open {
            return;
        }
        if let Some(record) = &mut result.record {
            record.watched = watched;
            record.warnings.extend(warnings.iter().map(|it| cut(&harmless::line(it))));
        }
        let Some(violation) = violation.map(|it| it.harmless().bounded()) else { return };
        let failure = match (&result.ending, &mut result.record) {
            (Ending::Cancelled, _) => return,
            (Ending::Passed, Some(record)) if record.is_replacement => {
                record.warnings.clear();
                beneath(violation, "the course's test passes only without pacing".to_owned())
            }
            (Ending::Passed, Some(record)) if self == Self::Warn => {
                record.warnings.push(format!("{}: {}", violation.title(), violation.message));
                record.history = violation.details;
                return;
            }
            (Ending::Passed, _) => beneath(violation, PASSES.to_owned()),
            (Ending::Failed(testers), record) => {
                // A run that hangs stays one, so that its test is given up in time.
                let hangs = testers.kind == FailureKind::EndlessLoop
                    || (record.is_none() && !testers.kind.says_nothing());
                let kind = if hangs { testers.kind } else { violation.kind };
                Failure { kind, step: testers.step.clone(), ..beneath(violation, later(testers)) }
            }
        };
        if let Some(record) = &mut result.record {
            (record.verdict, record.failure) = (Verdict::Fail, Some(failure.clone()));
        }
        result.ending = Ending::Failed(failure);
    }
}

/// Adds the `explanation` of a history, or else why the Rafts made no progress, to the failure of a
/// test that gave up or was late. These are details, since the kind and the message decide which
/// failures are the same.
fn diagnose(result: &mut RunResult, stalls: Stalls, explanation: &[String]) {
    use FailureKind::{Check, Liveness, TimeLimit};
    let (Ending::Failed(failure), Some(record)) = (&mut result.ending, &mut result.record) else {
        return;
    };
    if matches!(failure.kind, Check | Liveness | TimeLimit) {
        let end = Duration::try_from_secs_f64(record.virtual_s).ok();
        let stall = end.filter(|_| explanation.is_empty()).and_then(|end| stalls.diagnose(end));
        failure
            .details
            .splice(0..0, explanation.iter().chain(&stall).map(|line| cut(&harmless::line(line))));
        record.failure = Some(failure.clone());
    }
}

/// If the player has failed its test, replaces that failure by the reason in its notes. A violation
/// needs no second failure.
fn word_players_failure(result: &mut RunResult, played: &Played) {
    let is_players = result.failure().is_some_and(|failure| {
        failure.kind == FailureKind::Check
            && failure.location.as_ref().is_some_and(|place| place.starts_with("player.go:"))
    });
    if is_players && played.violated_s.is_some() {
        result.ending = Ending::Passed;
    } else if let Some(stuck) = played.stuck.as_ref().filter(|_| is_players) {
        result.ending = Ending::Failed(Failure::new(FailureKind::Liveness, stuck).harmless());
    }
}

/// Adds the account of a scenario to its run. As in Rust, that ends with the first violation.
fn add_scenario(result: &mut RunResult, played: Played) {
    let Some(record) = &mut result.record else { return };
    record.history = played.history.iter().map(|line| harmless::line(line)).collect();
    record.virtual_s = played.violated_s.unwrap_or(record.virtual_s);
    record.situations = played.situations;
    record.leads = played.leads;
    record.servers = played.servers;
    record.rpcs = played.rpcs;
    record.commits = played.commits;
    if let Ending::Failed(failure) = &mut result.ending {
        failure.details.retain(|line| line != PASSES);
        failure.step = played.step.map(|step| harmless::line(&step));
        record.failure = Some(failure.clone());
    }
}

/// The line about the `failure` that has ended a run after a violation. The two may be unrelated,
/// so it has the callers of a panic, or the goroutines of a deadlock.
fn later(failure: &Failure) -> String {
    let Failure { kind, message, location, details, .. } = failure;
    let place = location.as_ref().map(|place| format!(" (at {place})")).unwrap_or_default();
    let line = format!("later, {}: {message}{place}", failure.title());
    let (skipped, joint) = match kind {
        FailureKind::Check if !message.contains("linearizable") => return line,
        FailureKind::Panic | FailureKind::Crash => (1, ", called by "),
        _ => (0, "; "),
    };
    details.iter().skip(skipped).take(LATER_DETAILS).fold(line, |line, more| line + joint + more)
}

/// `violation` with `line` before the events that led to it.
fn beneath(mut violation: Failure, line: String) -> Failure {
    violation.details.insert(0, line);
    violation
}
