//! Lists the contracts that a submission implements.

use std::io;
use std::panic;
use std::process::ExitCode;

use labapi::Submission;
use protocol::{Offer, PROTOCOL};

use crate::Make;
use crate::private::PrivateOutput;

/// Calls `submission` and returns its result. If the call panics, prints the panic to standard
/// error and returns `None`.
pub fn make(submission: impl FnOnce() -> Submission) -> Option<Submission> {
    panic::set_hook(Box::new(|info| {
        let location_text =
            info.location().map_or_else(String::new, |location| format!(" at {location}"));
        let message = info.payload_as_str().unwrap_or("the panic payload is not a string");
        eprintln!("error: `submission()` panicked{location_text}: {message}");
    }));
    panic::catch_unwind(panic::AssertUnwindSafe(submission)).ok()
}

/// Returns the name and the contracts of `submission`, or `None` if creating the submission in
/// [`make`] panics.
pub fn from_submission(submission: Make) -> Option<Offer> {
    let instance = make(submission)?;
    Some(Offer {
        protocol: PROTOCOL,
        submission: instance.name().into(),
        contracts: instance.kinds(),
        captures_state: instance.captures_state(),
    })
}

/// Prints the submission's [`Offer`] as one line of JSON. The line is written to a private copy of
/// stdout, because the submission's code runs in this process and could also print.
pub(crate) fn print_offer(submission: Make) -> ExitCode {
    let print = || {
        let output = PrivateOutput::take()?;
        let Some(offer) = from_submission(submission) else { return Ok(ExitCode::FAILURE) };
        output.write((serde_json::to_string(&offer)? + "\n").as_bytes())?;
        io::Result::Ok(ExitCode::SUCCESS)
    };
    print().unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::FAILURE
    })
}
