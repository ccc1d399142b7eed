//! Switches the randomisation of addresses off.
//!
//! A hasher that mixes addresses into its seed (hashbrown's default does) orders a map differently
//! in every process. With fixed addresses the same seed gives the same order.

use std::fmt;

use nix::errno::Errno;

/// Why addresses stay random. Its text is for a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StayRandom {
    /// The kernel, or a sandbox, does not let a process switch that off.
    Refused(Errno),
    /// The platform has no such switch.
    NotOnThisPlatform,
}

impl fmt::Display for StayRandom {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("addresses stay random: ")?;
        match self {
            Self::Refused(error) => write!(f, "the kernel answered {error}"),
            Self::NotOnThisPlatform => f.write_str("only Linux lets a process switch that off"),
        }
    }
}

impl std::error::Error for StayRandom {}

/// Asks the kernel for the same addresses in every process that this one starts from now on. Call
/// it once, before the first run.
///
/// # Errors
/// When addresses stay random: why.
#[cfg(target_os = "linux")]
pub fn fix() -> Result<(), StayRandom> {
    use nix::sys::personality::{self, Persona};

    personality::get()
        .and_then(|persona| personality::set(persona | Persona::ADDR_NO_RANDOMIZE))
        .map(drop)
        .map_err(StayRandom::Refused)
}

/// Asks the kernel for the same addresses in every process that this one starts from now on.
///
/// # Errors
/// Always: this platform has no such switch.
#[cfg(not(target_os = "linux"))]
pub fn fix() -> Result<(), StayRandom> {
    Err(StayRandom::NotOnThisPlatform)
}
