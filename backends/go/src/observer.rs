//! Adds the checkers' findings in a run's recording to the verdict of the course's test.

use std::fs::File;
use std::io::{self, BufRead, BufWriter, Write};

use protocol::{Clock, Failure, FailureKind, Request, Verdict};
use recording::Findings;
use runner::{Amendment, Ending, Observer, RunResult};

use crate::settings::Violations;

/// Reads the recordings of a lab's runs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Recorder {
    /// Whether the lab has our runtime, which alone can record.
    pub(crate) is_seeded: bool,
    pub(crate) violations: Violations,
}

impl Observer for Recorder {
    fn wants(&self, request: &Request) -> bool {
        let is_read = self.violations != Violations::Ignore || request.trace.is_some();
        self.is_seeded && request.clock == Clock::Sim && is_read
    }

    fn read(&self, request: &Request, recording: &mut dyn BufRead) -> io::Result<Amendment> {
        let mut trace = request.trace.as_ref().map(File::create).transpose()?.map(BufWriter::new);
        let findings = recording::read(recording, trace.as_mut().map(|it| it as &mut dyn Write))?;
        trace.as_mut().map_or(Ok(()), Write::flush)?;
        let violations = self.violations;
        Ok(Box::new(move |result| violations.amend(result, findings)))
    }

    fn is_strict(&self) -> bool {
        self.violations == Violations::Fail
    }
}

impl Violations {
    fn amend(self, result: &mut RunResult, Findings { violation, watched }: Findings) {
        let kind = result.failure().map(|failure| failure.kind);
        let is_untested = matches!(kind, Some(FailureKind::Internal | FailureKind::NotImplemented));
        // A violation is a verdict even on a run that the test could not judge.
        let is_open = violation.is_none() && kind.is_some_and(FailureKind::says_nothing);
        if self == Self::Ignore || is_untested || is_open {
            return;
        }
        if let Some(record) = &mut result.record {
            record.watched = watched;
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
            (Ending::Passed, _) => beneath(violation, "the course's test itself passes".to_owned()),
            (Ending::Failed(testers), record) => {
                let place =
                    testers.location.as_ref().map(|it| format!(" (at {it})")).unwrap_or_default();
                let line = format!("later, {}: {}{place}", testers.title(), testers.message);
                // A run that hangs stays one, so that its test is given up in time.
                let hangs = testers.kind == FailureKind::EndlessLoop
                    || (record.is_none() && !testers.kind.says_nothing());
                let kind = if hangs { testers.kind } else { violation.kind };
                Failure { kind, step: testers.step.clone(), ..beneath(violation, line) }
            }
        };
        if let Some(record) = &mut result.record {
            (record.verdict, record.failure) = (Verdict::Fail, Some(failure.clone()));
        }
        result.ending = Ending::Failed(failure);
    }
}

/// `violation` with `line` before the events that led to it.
fn beneath(mut violation: Failure, line: String) -> Failure {
    violation.details.insert(0, line);
    violation
}
