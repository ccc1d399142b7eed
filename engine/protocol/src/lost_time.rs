//! Defines the file in which the runner tells a judge how much time its run has lost to the
//! machine's load.
//!
//! *Lost time* is the wall-clock time by which a run was delayed, because its threads were ready to
//! run while other programs used the CPUs, or while a CPU quota was used up.

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// If the machine's load delays a run by less than this time, the load is not blamed for a failure.
/// The built-in tests all tolerate a longer delay than this.
pub const MIN_DISTURBANCE: Duration = Duration::from_millis(50);

/// One measurement of a run's lost time, which is the delay that the machine's load has caused.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostTime {
    /// Number of measurements so far.
    pub measurements: u64,
    /// The time that the run has lost since its start. It never decreases.
    pub total: Duration,
}

impl LostTime {
    /// Returns the path of the file with the latest measurement. The file is next to the
    /// `schedule` file that a [`Request`](crate::Request) specifies.
    pub fn file(schedule: &Path) -> PathBuf {
        schedule.with_file_name("lost-time.json")
    }

    /// Reads the latest measurement from `file`. Returns `None` if the file cannot be read.
    pub fn read(file: &Path) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(file).ok()?).ok()
    }
}
