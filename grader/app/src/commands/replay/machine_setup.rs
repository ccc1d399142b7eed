//! Prepares the machine for a replay, and warns about what the machine does not support.

use protocol::Clock;

use crate::build::Harness;
use crate::commands::fix_addresses;
use crate::session::metadata;
use crate::terminal;

/// Disables address randomization for the run. Warns about each sandbox protection that this
/// machine does not support.
pub(super) fn prepare_machine(harness: &Harness, clock: Clock) {
    warn_of_missing_protections(harness, clock);
    fix_addresses();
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
