//! Prepares the machine for a replay, and warns about what the machine does not support.

use protocol::Clock;

use crate::build::Harness;
use crate::session::metadata;
use crate::terminal;

/// Disables address randomization for the run. Warns about each sandbox protection that this
/// machine does not support.
pub(super) fn prepare_machine(harness: &Harness, clock: Clock) {
    warn_of_missing_protections(harness, clock);
    fix_addresses();
}

/// Disables address randomization, so that every run has the same memory addresses. Prints a
/// warning if the machine does not allow this.
fn fix_addresses() {
    if let Err(reason) = runner::addresses::disable_randomization() {
        terminal::warn(&format!(
            "{reason}. Runs with the same seed may differ if a hash value depends on memory \
             addresses"
        ));
    }
}

/// Warns about the sandbox protections that are unavailable on this machine. There is no warning if
/// the user has turned the sandbox off.
fn warn_of_missing_protections(harness: &Harness, clock: Clock) {
    let sandbox = metadata::harness_sandbox_info(harness, clock);
    let missing: Vec<&str> = sandbox.missing().map(|missing| missing.name.as_str()).collect();
    if harness.sandbox.mode() != confine::Mode::Off && !missing.is_empty() {
        let missing = missing.join(", ");
        terminal::warn(&format!(
            "this run is only partly sandboxed. These protections are missing: {missing}. Run \
             `grader doctor` to check the sandbox"
        ));
    }
}
