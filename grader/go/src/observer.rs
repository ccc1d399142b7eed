//! Runs Raft's checkers on the recording of a run, and combines their findings with the verdict of
//! the course's test.

use std::fs::File;
use std::io::{self, BufRead, BufWriter, Write};
use std::path::Path;

use protocol::hint::Explanation;
use protocol::{
    Clock, Failure, FailureKind, Request, Verdict, Warning, WarningKind, cut, harmless,
};
use recording::{Dialect, Findings, Inference, Played, Review, Standstill};
use runner::{Amendment, Ending, Observer, RunResult};

use crate::settings::Violations;
use crate::{failure_cause, scenarios, wrong_value};

/// An `Observer` that checks the recording of each run of a lab, and updates the run's result.
#[derive(Debug)]
pub(crate) struct RecordingObserver {
    /// The reason why runs are not recorded, or `None` if they are. Only a lab that is built with
    /// the patched Go runtime can record its runs.
    pub(crate) unrecorded_reason: Option<String>,
    pub(crate) raft_detection: RaftDetection,
    /// Whether the lab has a client of a key/value store, whose calls may explain a failure.
    pub(crate) has_key_value_client: bool,
    /// Whether the lab's tests may start subprocesses, such as the workers of MapReduce.
    pub(crate) starts_programs: bool,
    pub(crate) violations: Violations,
    /// Whether scenarios for this lab may take snapshots.
    pub(crate) has_snapshots: bool,
    /// The meaning of each field in the lab's RPC messages, shared by all runs. If this is `None`,
    /// each run infers the meaning from its own recording.
    pub(crate) dialect: Option<Dialect>,
}

/// Whether the sources of a lab contain a Raft. If they do, users expect Raft's checkers to run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Deserialize)]
pub(crate) enum RaftDetection {
    /// The lab does not seem to contain a Raft.
    #[default]
    Absent,
    /// The lab seems to contain a Raft, but no type has the RPC handlers of a Raft, so no recording
    /// hooks are added for it.
    Unhooked,
    /// The lab contains a Raft, and recording hooks are added to it.
    Hooked,
}

/// A trace path that discards the trace. Requesting a trace makes a run record more details, so
/// this path is used if only those details are needed.
const DISCARDED_TRACE: &str = "/dev/null";

/// Maximum number of detail lines to show for a test failure that follows a safety violation.
const MAX_LATER_DETAILS: usize = 3;

const TEST_PASSES_DETAIL: &str =
    "the course's test passed, but `grader`'s own checks found this violation";
const REAL_CLOCK_REASON: &str = "`grader` does not record runs on the real clock";
const NO_HANDLER_REASON: &str = "`grader` found no Raft in the code. A Raft needs an RPC handler \
    like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs \
    `Start` and `Make` as in MIT's lab";

impl Observer for RecordingObserver {
    fn translate(&self, request: &mut Request) -> io::Result<()> {
        scenarios::translate_request(request, self.has_snapshots)
    }

    fn wants(&self, request: &Request) -> bool {
        let is_needed = self.violations != Violations::Ignore || request.trace.is_some();
        self.unrecorded_reason.is_none() && request.clock == Clock::Sim && is_needed
    }

    fn read(&self, request: &Request, recording: &mut dyn BufRead) -> io::Result<Amendment> {
        let mut trace = request.trace.as_deref().map(create_trace).transpose()?;
        let inference = self.dialect.as_ref().map_or(Inference::OwnRun, Inference::Known);
        let trace_writer = trace.as_mut().map(|file| file as &mut dyn Write);
        let mut review = recording::review(recording, trace_writer, inference)?;
        trace.as_mut().map_or(Ok(()), Write::flush)?;
        // Some "not observed" reasons end with a time in this run. Add the test ID and the seed to
        // those reasons. Skip this for a scenario, because a test ID and a seed do not identify a
        // scenario's run.
        let properties = review.findings.watched.iter_mut().filter(|_| request.scenario.is_none());
        for reason in
            properties.filter_map(|watched| watched.not_observed.as_mut()?.custom_text_mut())
        {
            if let Some(prefix) = reason.strip_suffix(" s)") {
                *reason = format!("{prefix} s in {}, seed {})", request.test, request.seed);
            }
        }
        // If violations cost points in the course, mark the unchecked properties as
        // `avoidable`. This means that a change to the submission could make them observable, so
        // the course may withhold the points.
        let unobserved_findings = |reason| {
            let mut findings = Findings::unobserved(reason);
            for watched in &mut findings.watched {
                watched.avoidable = self.violations == Violations::Fail;
            }
            findings
        };
        let findings = match self.raft_detection {
            RaftDetection::Unhooked => unobserved_findings(NO_HANDLER_REASON),
            RaftDetection::Hooked if let Some(reason) = review.no_cluster_reason => {
                unobserved_findings(reason)
            }
            _ => review.findings,
        };
        let Review {
            warnings,
            stalls,
            explanation,
            log_focus,
            standstill,
            largest_log,
            played,
            ..
        } = review;
        let violations = self.violations;
        // Do not shorten the message if violations are ignored. In that mode only replays have an
        // observer, and a replay must fail with the same message as the original run.
        let shortens_message = self.has_key_value_client && violations != Violations::Ignore;
        let scenario_report = request.scenario.is_some().then_some(played);
        Ok(Box::new(move |result| {
            if let Some(scenario_report) = &scenario_report {
                replace_player_failure(result, scenario_report);
            }
            if shortens_message {
                wrong_value::shorten_message(result);
            }
            let mut diagnosis = explanation
                .filter(|explanation| wrong_value::add_explanation(result, explanation, log_focus));
            // Skip the diagnosis if violations are ignored. In that mode only replays are recorded,
            // and a replay must fail with the same text as the original run.
            if violations != Violations::Ignore && diagnosis.is_none() {
                diagnosis = failure_cause::add(result, largest_log, stalls, standstill);
            }
            let headline = diagnosis.map(|diagnosis| diagnosis.headline);
            violations.apply_findings(result, findings, &warnings, headline);
            if let Some(scenario_report) = scenario_report {
                add_scenario_report(result, scenario_report);
            }
        }))
    }

    fn unrecorded(&self, request: &Request) -> Option<Amendment> {
        let reason = self.unrecorded_reason.as_deref().filter(|_| request.clock == Clock::Sim);
        let (violations, findings) =
            (self.violations, Findings::unobserved(reason.unwrap_or(REAL_CLOCK_REASON)));
        let amendment = Box::new(move |result: &mut RunResult| {
            violations.apply_findings(result, findings, &[], None);
        });
        (self.raft_detection != RaftDetection::Absent).then_some(amendment)
    }

    fn explaining_request(&self, request: &Request, result: &RunResult) -> Option<Request> {
        // Include `Safety`, because a run reports a violated Raft property even if the course's
        // test has also found a wrong value.
        let is_explicable = result.record.is_some()
            && matches!(
                result.failure()?.kind,
                FailureKind::Check | FailureKind::Safety | FailureKind::TimeLimit
            );
        let is_ordinary_run = request.trace.is_none() && request.scenario.is_none();
        let may_have_lost_task = self.starts_programs
            && self.raft_detection == RaftDetection::Absent
            && result.record.as_ref()?.virtual_s >= Standstill::MIN_DURATION.as_secs_f64();
        ((self.has_key_value_client || may_have_lost_task) && is_explicable && is_ordinary_run)
            .then(|| Request { trace: Some(DISCARDED_TRACE.into()), ..request.clone() })
            .filter(|traced| self.wants(traced))
    }

    fn is_strict(&self) -> bool {
        matches!(self.violations, Violations::Review | Violations::Fail)
    }

    fn enforces_raft_safety(&self, request: &Request) -> bool {
        self.violations == Violations::Fail
            && self.wants(request)
            && self.raft_detection != RaftDetection::Absent
    }
}

impl Violations {
    /// Adds the checkers' `findings` and `warnings` to `result`. `diagnosis` explains the failure
    /// of the course's test.
    fn apply_findings(
        self,
        result: &mut RunResult,
        findings: Findings,
        warnings: &[Warning],
        diagnosis: Option<Explanation>,
    ) {
        let Findings { violation, watched } = findings;
        let kind = result.failure().map(|failure| failure.kind);
        let is_untested = matches!(kind, Some(FailureKind::Internal | FailureKind::NotImplemented));
        // An inconclusive run stays inconclusive, unless the checkers found a violation.
        let is_inconclusive = violation.is_none() && kind.is_some_and(FailureKind::says_nothing);
        if self == Self::Ignore || is_untested || is_inconclusive {
            return;
        }
        if let Some(record) = &mut result.record {
            record.watched = watched;
            record.warnings.extend(warnings.iter().map(sanitized));
        }
        let Some(violation) = violation.map(|violation| violation.harmless().bounded()) else {
            return;
        };
        let failure = match (&result.ending, &mut result.record) {
            (Ending::Cancelled, _) => return,
            (Ending::Passed, Some(record)) if record.is_replacement => {
                record.warnings.clear();
                with_first_detail(
                    violation,
                    "the course's test passed only in a second run, in which `grader` did not slow \
                     down the test's clients"
                    .to_owned(),
                )
            }
            (Ending::Passed, Some(record)) if self == Self::Warn => {
                let kind = WarningKind::Violation(violation.violated().unwrap_or_default().into());
                let message = format!("{}: {}", violation.title(), violation.full_message());
                record.warnings.push(Warning::new(kind, message));
                record.history = violation.details;
                return;
            }
            (Ending::Passed, record) => {
                if let Some(record) = record {
                    record.keeps_points = self == Self::Review;
                }
                with_first_detail(violation, TEST_PASSES_DETAIL.to_owned())
            }
            (Ending::Failed(test_failure), record) => {
                // If the run hangs, keep the failure kind of the test. The session can then stop
                // early instead of repeating the test.
                let hangs = test_failure.kind == FailureKind::EndlessLoop
                    || (record.is_none() && !test_failure.kind.says_nothing());
                let kind = if hangs { test_failure.kind } else { violation.kind };
                if let Some(record) = record.as_mut().filter(|_| self != Self::Fail && !hangs) {
                    record.final_failure = with_earlier_violation(test_failure, &violation);
                }
                Failure {
                    kind,
                    step: test_failure.step.clone(),
                    ..with_first_detail(violation, describe_later_failure(test_failure, diagnosis))
                }
            }
        };
        if let Some(record) = &mut result.record {
            (record.verdict, record.failure) = (Verdict::Fail, Some(failure.clone()));
        }
        result.ending = Ending::Failed(failure);
    }
}

/// Opens the trace file at `path` for writing.
fn create_trace(path: &Path) -> io::Result<Box<dyn Write>> {
    if path == Path::new(DISCARDED_TRACE) {
        return Ok(Box::new(io::sink()));
    }
    Ok(Box::new(BufWriter::new(File::create(path)?)))
}

/// Replaces the generic test failure of the scenario player (`judge/player`) with the reason that
/// the player recorded.
///
/// If the run has a safety violation, the generic failure is just removed, because the violation is
/// reported instead.
fn replace_player_failure(result: &mut RunResult, played: &Played) {
    let is_player_failure = result.failure().is_some_and(|failure| {
        failure.kind == FailureKind::Check
            && failure.location.as_ref().is_some_and(|location| location.starts_with("player.go:"))
    });
    if is_player_failure && played.violated_s.is_some() {
        result.ending = Ending::Passed;
    } else if let Some(stuck_reason) = played.stuck.as_ref().filter(|_| is_player_failure) {
        result.ending =
            Ending::Failed(Failure::new(FailureKind::Liveness, stuck_reason).harmless());
    }
}

/// Sanitizes and truncates the message of `warning`, which may quote the submission's data.
fn sanitized(warning: &Warning) -> Warning {
    Warning { message: cut(&harmless::line(&warning.message)), kind: warning.kind.clone() }
}

/// Copies the history and the statistics of a scenario into the result of its run. The reported
/// duration ends at the first violation, as it does for labs in Rust.
fn add_scenario_report(result: &mut RunResult, played: Played) {
    let Some(record) = &mut result.record else { return };
    record.history = played.history.iter().map(|line| harmless::line(line)).collect();
    record.warnings.extend(played.warnings.iter().map(sanitized));
    record.virtual_s = played.violated_s.unwrap_or(record.virtual_s);
    record.situations = played.situations;
    record.leads = played.leads;
    record.servers = played.servers;
    record.rpcs = played.rpcs;
    record.commits = played.commits;
    if let Ending::Failed(failure) = &mut result.ending {
        failure.details.retain(|line| line != TEST_PASSES_DETAIL);
        failure.details.extend(scenario::stall::describe(&record.history).as_deref().map(cut));
        failure.step = played.step.map(|step| harmless::line(&step));
        record.failure = Some(failure.clone());
    }
}

/// Returns one line that describes the `failure` that ended a run after a safety violation.
///
/// The failure may be unrelated to the violation, so the line includes the callers of a panic or
/// the goroutines of a deadlock.
fn describe_later_failure(failure: &Failure, diagnosis: Option<Explanation>) -> String {
    let (Failure { kind, location, details, .. }, message) = (failure, failure.full_message());
    let location_suffix = location.as_ref().map_or_default(|location| format!(" (at {location})"));
    let line = format!("later in the same run, {}: {message}{location_suffix}", failure.title());
    let (skip_count, separator) = match kind {
        // The diagnosis may explain a wrong value of a key/value store. Append that explanation,
        // but not its hint.
        FailureKind::Check => {
            return match diagnosis {
                Some(Explanation { facts, hint: Some(_) }) => format!("{line}; {facts}"),
                _ => line,
            };
        }
        FailureKind::Panic | FailureKind::Crash => (1, ", called by "),
        _ => (0, "; "),
    };
    details
        .iter()
        .skip(skip_count)
        .take(MAX_LATER_DETAILS)
        .fold(line, |line, detail| line + separator + detail)
}

/// Returns `test_failure`, with a line about the `violation` that occurred earlier in the same run.
/// Returns `None` if `test_failure` is inconclusive, because then only the violation fails the run.
fn with_earlier_violation(test_failure: &Failure, violation: &Failure) -> Option<Box<Failure>> {
    // Leave out the violation's hint, because it may have nothing to do with the test's failure.
    let line = format!("earlier in the same run, {}: {}", violation.title(), violation.message);
    (!test_failure.kind.says_nothing())
        .then(|| Box::new(with_first_detail(test_failure.clone(), line).bounded()))
}

/// Returns `failure` with `line` inserted at the start of its details.
fn with_first_detail(mut failure: Failure, line: String) -> Failure {
    failure.details.insert(0, line);
    Failure { detail_hint: None, ..failure }
}
