//! Disables address space layout randomization (ASLR) for child processes.
//!
//! Some hashers, such as hashbrown's default hasher, mix memory addresses into their seed. With
//! ASLR, their maps have a different iteration order in every process. With fixed addresses, the
//! same run seed gives the same order.

use std::fmt;

use nix::errno::Errno;
use nix::sys::personality::{self, Persona};

/// The reason why address randomization could not be disabled. The `Display` text appears in
/// reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StayRandom {
    /// The kernel or a sandbox does not allow the process to disable address randomization.
    Refused(Errno),
    /// The platform does not support disabling address randomization. This reason never occurs,
    /// because the toolkit builds only on Linux. The variant is part of the released interface.
    NotOnThisPlatform,
}

impl fmt::Display for StayRandom {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("cannot disable address space randomization (ASLR): ")?;
        match self {
            Self::Refused(error) => write!(f, "the kernel returned the error {error}"),
            Self::NotOnThisPlatform => f.write_str("disabling ASLR is supported only on Linux"),
        }
    }
}

impl std::error::Error for StayRandom {}

/// Disables address randomization for all programs that this process starts afterwards. Call this
/// function once, before the first run.
///
/// # Errors
/// Fails if the kernel refuses the change.
pub fn fix() -> Result<(), StayRandom> {
    personality::get()
        .and_then(|persona| personality::set(persona | Persona::ADDR_NO_RANDOMIZE))
        .map(drop)
        .map_err(StayRandom::Refused)
}
