//! Queries programs for the available suites and tests, and for the suites that a submission
//! implements.
//!
//! The judge contains no submission, and reports the suites, the tests and their limits. A harness
//! that was built elsewhere contains both the judge and the submission, so it is queried twice. The
//! first query lists the suites before any submission code runs, because that code could change the
//! response.

use std::ops::ControlFlow;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use confine::{Limits, Rules, Sandbox, children};
use grader_base::budget::Budget;
use protocol::{Catalogue, Offer, PROTOCOL, SuiteInfo, cut, harmless};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::exit::{Defect, LISTING_FAILED, Result, Stop};
use crate::machine;
use crate::memo::Memo;
use crate::process::{self, End, Line};
use crate::signals::Interrupt;

/// Timeout for a program's response. Listing calls the submission's `submission()` function, which
/// may hang.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Resource limits for the queried program. They are far higher than the program needs to list its
/// suites.
const LIMITS: Limits = Limits {
    address_bytes: Some(4 << 30),
    processes: Some(64),
    file_bytes: Some(0),
    open_files: Some(256),
    cpu_s: Some(TIMEOUT.as_secs()),
};

/// Maximum size of a program's response, in bytes. A longer response is rejected.
const MAX_RESPONSE_BYTES: usize = 16 << 20;

/// Name of the file that stores the catalogue of a program.
const CATALOGUE_FILE: &str = "catalogue.json";

/// The arguments that make a harness list its suites without running any submission code.
const SUITES_ONLY_ARGS: &[&str] = &["list", "--json", "--suites-only"];

/// Queries the harness `program` for its catalogue of suites and tests.
pub(super) fn query_harness(
    program: &Path,
    sandbox: &Sandbox,
    interrupt: &Interrupt,
) -> Result<Catalogue> {
    let trusted: Catalogue =
        query(ProgramKind::Harness, program, SUITES_ONLY_ARGS, sandbox, interrupt)?;
    let implemented: Catalogue =
        query(ProgramKind::Harness, program, &["list", "--json"], sandbox, interrupt)?;
    let implements = |id: &str| {
        let mut suites = implemented.suites.iter();
        suites.find(|suite| suite.id == id).is_some_and(|suite| suite.implemented)
    };
    let suites = trusted.suites.into_iter();
    let suites = suites.map(|suite| SuiteInfo { implemented: implements(&suite.id), ..suite });
    Ok(Catalogue { suites: suites.collect(), ..implemented })
}

/// Returns the catalogue of `judge`, and marks the suites that the submission in `program`
/// implements.
pub(super) fn query_judge_and_node(
    judge: &Path,
    program: &Path,
    sandbox: &Sandbox,
    interrupt: &Interrupt,
) -> Result<Catalogue> {
    let trusted = query_judge(judge, sandbox, interrupt)?;
    let offer: Offer = query(ProgramKind::Submission, program, &["list"], sandbox, interrupt)?;
    let is_implemented = |suite: &SuiteInfo| {
        suite.needs.as_ref().is_none_or(|contract| offer.contracts.contains(contract))
    };
    let suites = trusted.suites.into_iter();
    let suites = suites.map(|suite| SuiteInfo { implemented: is_implemented(&suite), ..suite });
    Ok(Catalogue { suites: suites.collect(), submission: cut(&offer.submission), ..trusted })
}

/// Returns the catalogue of `program`, which links a submission with the judge. The submission can
/// change the response, just as it can forge the result of a run in the judge's process.
///
/// The response is stored next to `original`, the file in the cache of which `program` may be a
/// copy. A query takes as long as several runs.
pub(super) fn query_linked(
    program: &Path,
    original: &Path,
    sandbox: &Sandbox,
    interrupt: &Interrupt,
) -> Result<Catalogue> {
    let memo = Memo::new(original.with_file_name(CATALOGUE_FILE));
    if let Some(catalogue) = memo.load() {
        return Ok(catalogue);
    }
    let catalogue: Catalogue =
        query(ProgramKind::Submission, program, &["list", "--json"], sandbox, interrupt)?;
    let catalogue = Catalogue { submission: cut(&catalogue.submission), ..catalogue };
    memo.store(&catalogue, Vec::new(), vec![original.to_owned()]);
    Ok(catalogue)
}

/// Returns the catalogue of `judge` alone, without querying a submission for the suites that it
/// implements.
pub(super) fn query_judge(
    judge: &Path,
    sandbox: &Sandbox,
    interrupt: &Interrupt,
) -> Result<Catalogue> {
    query(ProgramKind::Judge, judge, SUITES_ONLY_ARGS, sandbox, interrupt)
}

/// The kind of program that is queried.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ProgramKind {
    /// The judge, which contains no submission and reports the available suites.
    Judge,
    /// A harness, which contains both the judge and the submission.
    Harness,
    /// The program of a submission, which reports the contracts that it implements.
    Submission,
}

impl ProgramKind {
    /// Returns the error for a `program` that gave no valid response.
    fn listing_error(self, program: &Path, reason: &str) -> Stop {
        let message = if self == Self::Submission {
            format!("the submission failed to report which labs it implements: {reason}")
        } else {
            format!("the test program `{}` failed to list its tests: {reason}", program.display())
        };
        match self {
            Self::Judge => Stop::new(LISTING_FAILED, message),
            Self::Harness | Self::Submission => Stop::of_submission(Defect::DoesNotList, message),
        }
    }
}

/// The protocol version, which is the first field of every response.
#[derive(Deserialize)]
struct ProtocolVersion {
    protocol: u32,
}

/// Runs `program` in the sandbox with `arguments`, and parses its JSON response.
fn query<T: DeserializeOwned>(
    kind: ProgramKind,
    program: &Path,
    arguments: &[&str],
    sandbox: &Sandbox,
    interrupt: &Interrupt,
) -> Result<T> {
    let failed = |reason: String| kind.listing_error(program, &reason);
    let job = sandbox
        .job()
        .map_err(|error| machine::fault("cannot set up the sandbox for the test program", error))?;
    let mut command =
        job.command(program, &Rules { limits: LIMITS, ..Rules::for_system_programs() });
    let (mut response, mut first_error_line, mut last_error_line) = (String::new(), None, None);
    let budget = Some(Budget::for_submission(TIMEOUT, None));
    let end =
        process::run_within(command.args(arguments), Stdio::null(), interrupt, budget, |line| {
            match line {
                Line::Out(line) if response.len() < MAX_RESPONSE_BYTES => response.push_str(&line),
                Line::Out(_) => {}
                Line::Err(line) => {
                    first_error_line.get_or_insert_with(|| line.clone());
                    last_error_line = Some(cut(&harmless::line(&cut(&line))));
                }
            }
            ControlFlow::Continue(())
        });
    children::end_orphans();
    if let Some(reason) = first_error_line.as_deref().and_then(|message| job.refusal(message)) {
        return Err(machine::fault("cannot start the test program", reason));
    }
    match end
        .map_err(|error| machine::fault("cannot start the test program", error))?
        .map_err(failed)?
    {
        End::Interrupted => return Err(interrupt.stop()),
        End::TimedOut | End::Stopped => {
            return Err(failed(format!(
                "the process did not respond within {} s",
                TIMEOUT.as_secs()
            )));
        }
        End::Exited(status) if !status.success() => {
            let message =
                last_error_line.as_deref().map(|message| message.trim_start_matches("error: "));
            return Err(failed(match (kind, message) {
                // Use the message unchanged, because the submission's program already explains why
                // it failed.
                (ProgramKind::Submission, Some(message)) => message.to_owned(),
                (_, None) => format!("the process failed ({status})"),
                (_, Some(message)) => format!("the process failed ({status}): {message}"),
            }));
        }
        End::Exited(_) if response.trim().is_empty() => {
            return Err(failed("the process exited without printing a response".to_owned()));
        }
        End::Exited(_) => {}
    }
    let parse_error = |error: serde_json::Error| {
        failed(harmless::line(&format!(
            "the process printed a response that the grader cannot parse: {error}"
        )))
    };
    let ProtocolVersion { protocol } = serde_json::from_str(&response).map_err(parse_error)?;
    if protocol != PROTOCOL {
        return Err(failed(format!(
            "the program uses protocol version {protocol}, but `grader` uses version {PROTOCOL}. \
             Build both programs from the same version of the toolkit"
        )));
    }
    harmless::from_json(response.as_bytes(), &[]).map_err(parse_error)
}
