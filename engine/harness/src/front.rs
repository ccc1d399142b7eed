//! Which of its roles the process plays.

use std::ffi::OsStr;
use std::process::ExitCode;

use crate::{Harness, bench, cli, serve, trials};

/// Plays it. The markers come before the arguments, so that what a submission's process starts
/// again from this binary is a run, and one without a request.
pub(crate) fn main(harness: Harness) -> ExitCode {
    if std::env::var_os(protocol::RUN_MARKER).is_some() {
        serve::serve(harness);
    }
    if let Some(role) = std::env::var_os(protocol::ROLE_MARKER) {
        if role == bench::ROLE {
            return node::program::split_off(&bench::nodes::submission);
        }
        if role == bench::round_trip::ROLE {
            return bench::round_trip::answer();
        }
        #[cfg(feature = "json-lines")]
        if role == json_lines::sealed::ROLE {
            return json_lines::sealed::split_off();
        }
        return node::program::play(&role, harness.submission);
    }
    let first = std::env::args_os().nth(1);
    match first.as_deref().and_then(OsStr::to_str) {
        Some("run" | "list" | "bench") => cli::main(harness),
        _ => trials::main(harness),
    }
}
