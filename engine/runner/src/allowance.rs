//! Resources of the machine that one run may use.

use std::time::Duration;

use protocol::{Clock, Isolation};

use crate::memory;
use crate::shares::cores;

/// Resources of the machine that one run may use, whatever the clock of its world says.
#[derive(Clone, Debug)]
pub struct Allowance {
    /// Wall time from the start of its process to the end, without that in which others had the
    /// processor.
    pub wall: Duration,
    /// CPU time of each of its processes, in whole seconds; none for no limit. Kept on Linux only.
    pub cpu: Option<Duration>,
    /// Bytes of memory that its processes hold, in sum; none for no limit. Kept on Linux only.
    pub memory_bytes: Option<u64>,
    /// Bytes on the disk in its folder for temporary files; none for no limit.
    pub disk_bytes: Option<u64>,
    /// Whether it starts processes of the submission itself, which talk over local sockets, and
    /// runs in one that is not the submission's.
    pub processes: bool,
    /// Whether the submission's servers live in processes of their own, and the run in one that is
    /// not the submission's.
    pub nodes: bool,
    /// Bytes kept of the first that it prints, and as many of the last.
    pub log_bytes: usize,
    /// Whether the first 64 MiB that it prints are also copied to our standard error as they come.
    pub live_log: bool,
}

impl Allowance {
    /// Wall time for a run on the simulated clock, which needs milliseconds.
    const SIM_WALL: Duration = Duration::from_mins(1);
    /// Time that a run on the real clock gets beyond the limit of its test, to start and to end.
    const REAL_MARGIN: Duration = Duration::from_secs(10);
    /// Disk space of a run: many times what the reference needs in any test.
    const DISK_BYTES: u64 = 1 << 30;

    /// A generous allowance for a test with a limit of `time_limit_s` seconds on `clock`, all of it
    /// in one process.
    pub fn for_test(clock: Clock, time_limit_s: f64) -> Self {
        let wall = match clock {
            Clock::Sim => Self::SIM_WALL,
            Clock::Real => Duration::try_from_secs_f64(time_limit_s)
                .unwrap_or(Duration::MAX)
                .saturating_add(Self::REAL_MARGIN),
        };
        Self {
            wall,
            // More than it can use in that time: the wall decides, and this holds if we are gone.
            cpu: Some(wall.saturating_mul(cores() as u32)),
            memory_bytes: Some(memory::of_run()),
            disk_bytes: Some(Self::DISK_BYTES),
            processes: false,
            nodes: false,
            log_bytes: 1 << 20,
            live_log: false,
        }
    }

    /// This allowance for a run that is hosted so.
    #[must_use]
    pub fn with(&self, isolation: Isolation) -> Self {
        Self { nodes: self.nodes && isolation != Isolation::None, ..self.clone() }
    }

    /// Whether the submission runs in other processes than the run's first.
    pub(crate) fn is_apart(&self) -> bool {
        self.processes || self.nodes
    }
}
