//! Disables address space layout randomization (ASLR) for child processes.
//!
//! Some hashers, such as hashbrown's default hasher, mix memory addresses into their seed. With
//! ASLR, their maps have a different iteration order in every process. With fixed addresses, the
//! same run seed gives the same order.

use nix::errno::Errno;
use nix::sys::personality::{self, Persona};
use thiserror::Error;

/// The reason why address randomization could not be disabled. The `Display` text appears in
/// reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("cannot disable address space randomization (ASLR): the kernel returned the error {0}")]
pub struct RandomizationError(Errno);

/// Disables address randomization for all programs that this process starts afterwards. Call this
/// function once, before the first run.
///
/// # Errors
/// Fails if the kernel refuses the change.
pub fn disable_randomization() -> Result<(), RandomizationError> {
    personality::get()
        .and_then(|persona| personality::set(persona | Persona::ADDR_NO_RANDOMIZE))
        .map(drop)
        .map_err(RandomizationError)
}
