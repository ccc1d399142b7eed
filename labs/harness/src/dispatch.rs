//! Chooses the role of this process from its environment variables and arguments.

use std::ffi::OsStr;
use std::process::ExitCode;

use crate::{Harness, bench, cli, serve, trials};

/// Runs the process in the role that its environment or its arguments select.
///
/// Environment variables take precedence over arguments. If a submission starts this binary again,
/// the new process inherits the variables. The new process therefore acts as a test run that has
/// received no request, whatever its arguments are.
pub(crate) fn main(harness: Harness) -> ExitCode {
    if std::env::var_os(protocol::RUN_MARKER).is_some() {
        serve::serve(harness);
    }
    if let Some(role) = std::env::var_os(protocol::ROLE_MARKER) {
        if role == bench::ROLE {
            return node::program::split_off(&bench::nodes::submission);
        }
        if role == bench::round_trip::ROLE {
            return bench::round_trip::run_echo();
        }
        #[cfg(feature = "json-lines")]
        if role == json_lines::sealed::ROLE {
            return json_lines::sealed::split_off();
        }
        return node::program::run_role(&role, harness.submission);
    }
    let first_argument = std::env::args_os().nth(1);
    match first_argument.as_deref().and_then(OsStr::to_str) {
        Some("run" | "list" | "bench") => cli::main(harness),
        _ => trials::main(harness),
    }
}
