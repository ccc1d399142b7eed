//! Contracts that a submission implements.

use std::io;
use std::panic;
use std::process::ExitCode;

use labapi::Submission;
use protocol::{Offer, PROTOCOL};

use crate::Make;
use crate::private::PrivateOutput;

/// Calls `submission`, and says on standard error how it panics, if it does: then there is none.
pub fn make(submission: impl FnOnce() -> Submission) -> Option<Submission> {
    panic::set_hook(Box::new(|info| {
        let place = info.location().map_or_else(String::new, |at| format!(" at {at}"));
        let message = info.payload_as_str().unwrap_or("a value that is not text");
        eprintln!("error: `submission()` panicked{place}: {message}");
    }));
    panic::catch_unwind(panic::AssertUnwindSafe(submission)).ok()
}

/// Returns the name and the contracts of `submission`; `None` if [`make`] fails.
pub fn of(submission: Make) -> Option<Offer> {
    let made = make(submission)?;
    Some(Offer { protocol: PROTOCOL, submission: made.name().into(), contracts: made.kinds() })
}

/// Prints an [`Offer`] as a line of JSON. Code of the submission runs here, so it goes out the way
/// a record does.
pub(crate) fn print(submission: Make) -> ExitCode {
    let print = || {
        let output = PrivateOutput::take()?;
        let Some(offer) = of(submission) else { return Ok(ExitCode::FAILURE) };
        output.write((serde_json::to_string(&offer)? + "\n").as_bytes())?;
        io::Result::Ok(ExitCode::SUCCESS)
    };
    print().unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::FAILURE
    })
}
