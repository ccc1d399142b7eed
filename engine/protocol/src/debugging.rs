//! How `grader replay --debug` tells the processes of a run that a person may stop them.

use std::path::PathBuf;

/// Set in the environment of such a run: a folder through which the run and its debugger meet. The
/// runner never passes its own value on, so no shell can set it for a run.
pub const MARKER: &str = "LAB_HARNESS_DEBUGGER";

/// The file in that folder with the id of the process that waits for gdb. gdb removes it.
pub const WAITING: &str = "waiting";

/// The folder, if this process belongs to such a run.
pub fn folder() -> Option<PathBuf> {
    std::env::var_os(MARKER).map(PathBuf::from)
}

/// Whether this process belongs to such a run. Then no wait has a limit.
pub fn is_on() -> bool {
    folder().is_some()
}
