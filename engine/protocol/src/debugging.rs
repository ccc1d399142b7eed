//! Defines how `grader replay --debug` informs the processes of a run that a debugger may stop
//! them.

use std::path::PathBuf;

/// Environment variable that marks a run as being debugged. Its value is the folder through which
/// the run and the debugger coordinate. The runner never forwards this variable from its own
/// environment, so a shell cannot set it for a run.
pub const MARKER: &str = "LAB_HARNESS_DEBUGGER";

/// Name of the file that contains the ID of the process which is waiting for gdb. The file is in
/// the folder that `MARKER` specifies, and gdb removes it.
pub const WAITING: &str = "waiting";

/// Returns the folder that is shared with the debugger, or `None` if this process is not part of a
/// debugged run.
pub fn folder() -> Option<PathBuf> {
    std::env::var_os(MARKER).map(PathBuf::from)
}

/// Returns whether this process is part of a run under `grader replay --debug`. If so, the checks
/// for stuck servers are disabled, because the debugger may stop a process.
pub fn is_on() -> bool {
    folder().is_some()
}
