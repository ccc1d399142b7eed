//! Asks which suites and tests there are, and which of them a submission implements.
//!
//! The judge, which has no submission in it, says which suites and tests there are and what their
//! limits are. A harness that was built elsewhere is judge and submission in one. It is asked
//! twice: first for the suites, before any of the submission's code runs, which could change the
//! answer.

use std::ops::ControlFlow;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use confine::{Limits, Rules, Sandbox, children};
use protocol::{Catalogue, Offer, PROTOCOL, SuiteInfo, cut, harmless};
use runner::budget::Budget;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::exit::{Defect, LISTING_FAILED, Result, Stop};
use crate::machine;
use crate::process::{self, End, Line};
use crate::signals::Interrupt;

/// Time for an answer. The submission's `submission()` runs on the way, and it may hang.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Limits for the program that is asked: much more than it needs.
const LIMITS: Limits = Limits {
    address_bytes: Some(4 << 30),
    processes: Some(64),
    file_bytes: Some(0),
    open_files: Some(256),
    cpu_s: Some(TIMEOUT.as_secs()),
};

/// Most bytes of an answer; a longer one is not accepted.
const MAX_ANSWER_BYTES: usize = 16 << 20;

/// The arguments with which a harness lists its suites before any code of a submission runs.
const SUITES_ONLY: &[&str] = &["list", "--json", "--suites-only"];

/// The catalogue of the harness at `program`.
pub(super) fn ask(program: &Path, sandbox: &Sandbox, interrupt: &Interrupt) -> Result<Catalogue> {
    let told: Catalogue = answer(Lister::Harness, program, SUITES_ONLY, sandbox, interrupt)?;
    let implemented: Catalogue =
        answer(Lister::Harness, program, &["list", "--json"], sandbox, interrupt)?;
    let implements = |id: &str| {
        let mut suites = implemented.suites.iter();
        suites.find(|suite| suite.id == id).is_some_and(|suite| suite.implemented)
    };
    let suites = told.suites.into_iter();
    let suites = suites.map(|suite| SuiteInfo { implemented: implements(&suite.id), ..suite });
    let sources = told.sources;
    Ok(Catalogue { suites: suites.collect(), sources, ..implemented })
}

/// The catalogue of `judge`, for the submission that `program` hosts.
pub(super) fn ask_both(
    judge: &Path,
    program: &Path,
    sandbox: &Sandbox,
    interrupt: &Interrupt,
) -> Result<Catalogue> {
    let told = alone(judge, sandbox, interrupt)?;
    let offer: Offer = answer(Lister::Submission, program, &["list"], sandbox, interrupt)?;
    let implemented = |suite: &SuiteInfo| {
        suite.needs.as_ref().is_none_or(|needed| offer.contracts.contains(needed))
    };
    let suites = told.suites.into_iter();
    let suites = suites.map(|suite| SuiteInfo { implemented: implemented(&suite), ..suite });
    Ok(Catalogue { suites: suites.collect(), submission: cut(&offer.submission), ..told })
}

/// The catalogue of a judge, of which no submission implements anything.
pub(super) fn alone(judge: &Path, sandbox: &Sandbox, interrupt: &Interrupt) -> Result<Catalogue> {
    answer(Lister::Judge, judge, SUITES_ONLY, sandbox, interrupt)
}

/// The program that is asked.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lister {
    /// The judge, which has no submission in it: which suites there are.
    Judge,
    /// A harness, which is judge and submission in one.
    Harness,
    /// The program of a submission: what it implements.
    Submission,
}

impl Lister {
    /// The end of a command because `program` gave no answer.
    fn failed(self, program: &Path, why: &str) -> Stop {
        let message = match self {
            Self::Judge | Self::Harness => {
                format!("the harness {} did not list its tests: {why}", program.display())
            }
            Self::Submission => format!("the submission does not say what it implements: {why}"),
        };
        match self {
            Self::Judge => Stop::new(LISTING_FAILED, message),
            Self::Harness | Self::Submission => Stop::of_submission(Defect::DoesNotList, message),
        }
    }
}

/// Version of the protocol, which comes first in each answer.
#[derive(Deserialize)]
struct Version {
    protocol: u32,
}

/// Runs `program` with the arguments `words` and returns its answer.
fn answer<T: DeserializeOwned>(
    asked: Lister,
    program: &Path,
    words: &[&str],
    sandbox: &Sandbox,
    interrupt: &Interrupt,
) -> Result<T> {
    let failed = |why: String| asked.failed(program, &why);
    let job = sandbox.job().map_err(|error| machine::fault("cannot confine the harness", error))?;
    let mut command = job.command(program, &Rules { limits: LIMITS, ..Rules::of_system() });
    let (mut answer, mut first_words, mut last_words) = (String::new(), None, None);
    let budget = Some(Budget::for_submission(TIMEOUT, None));
    let end = process::run_within(command.args(words), Stdio::null(), interrupt, budget, |line| {
        match line {
            Line::Out(line) if answer.len() < MAX_ANSWER_BYTES => answer.push_str(&line),
            Line::Out(_) => {}
            Line::Err(line) => {
                first_words.get_or_insert_with(|| line.clone());
                last_words = Some(cut(&harmless::line(&cut(&line))));
            }
        }
        ControlFlow::Continue(())
    });
    children::end_orphans();
    if let Some(why) = first_words.as_deref().and_then(|words| job.refusal(words)) {
        return Err(machine::fault("cannot start the harness", why));
    }
    match end.map_err(|error| machine::fault("cannot start the harness", error))?.map_err(failed)? {
        End::Interrupted => return Err(interrupt.stop()),
        End::TimedOut | End::Stopped => {
            return Err(failed(format!("no answer within {} s", TIMEOUT.as_secs())));
        }
        End::Exited(status) if !status.success() => {
            let words = last_words.as_deref().map(|words| words.trim_start_matches("error: "));
            return Err(failed(match (asked, words) {
                // It says itself what became of it.
                (Lister::Submission, Some(words)) => words.to_owned(),
                (_, None) => format!("it ended with {status}"),
                (_, Some(words)) => format!("it ended with {status}: {words}"),
            }));
        }
        End::Exited(_) if answer.trim().is_empty() => {
            return Err(failed("its process ended before it answered".to_owned()));
        }
        End::Exited(_) => {}
    }
    let no_answer = |error: serde_json::Error| {
        failed(harmless::line(&format!("its answer is not a catalogue: {error}")))
    };
    let Version { protocol } = serde_json::from_str(&answer).map_err(no_answer)?;
    if protocol != PROTOCOL {
        return Err(failed(format!(
            "it speaks version {protocol} of the protocol, this grader version {PROTOCOL}; build \
             both from one toolkit"
        )));
    }
    harmless::from_json(answer.as_bytes(), &["sources"]).map_err(no_answer)
}
