//! Defines the resource limits of one run.

use std::time::Duration;

use protocol::{Clock, Isolation};

use crate::memory;
use crate::shares::cores;

/// The resource limits of one run. They apply to real resources, even if the run uses the simulated
/// clock.
#[derive(Clone, Debug)]
pub struct Allowance {
    /// Maximum wall-clock time of the run's process. Time spent waiting for a CPU that other
    /// processes use is not counted.
    pub wall: Duration,
    /// Maximum CPU time of each process of the run, in whole seconds, or `None` for no limit.
    pub cpu: Option<Duration>,
    /// Maximum total memory of the run's processes in bytes, or `None` for no limit.
    pub memory_bytes: Option<u64>,
    /// Maximum size of the run's temporary folder in bytes, or `None` for no limit.
    pub disk_bytes: Option<u64>,
    /// Whether the test starts the submission as separate processes that communicate over Unix
    /// sockets. The test's own process then contains no code of the submission.
    pub processes: bool,
    /// Whether each server of the submission runs in a separate node process. The test's own
    /// process then contains no code of the submission.
    pub nodes: bool,
    /// Number of bytes to keep from the start of the run's output. The same number is kept from the
    /// end.
    pub log_bytes: usize,
    /// Whether the first 64 MiB of the run's output are also copied to this process's stderr while
    /// the run executes.
    pub live_log: bool,
}

impl Allowance {
    /// Wall-clock limit for a run on the simulated clock. Such a run normally takes milliseconds.
    const SIM_WALL_TIME_LIMIT: Duration = Duration::from_mins(1);
    /// Extra time for startup and shutdown that a real-clock run gets in addition to its test's
    /// time limit.
    const REAL_CLOCK_MARGIN: Duration = Duration::from_secs(10);
    /// Default disk space limit of a run. It is many times what the reference solution needs in any
    /// test.
    const MAX_DISK_BYTES: u64 = 1 << 30;

    /// Returns generous resource limits for a single-process test whose time limit is
    /// `time_limit_s` seconds on `clock`.
    pub fn for_test(clock: Clock, time_limit_s: f64) -> Self {
        let wall = match clock {
            Clock::Sim => Self::SIM_WALL_TIME_LIMIT,
            Clock::Real => Duration::try_from_secs_f64(time_limit_s)
                .unwrap_or(Duration::MAX)
                .saturating_add(Self::REAL_CLOCK_MARGIN),
        };
        Self {
            wall,
            // Allow as much CPU time as all cores can provide, so that the wall-clock limit applies
            // first. The CPU limit still stops the run if the grader has exited.
            cpu: Some(wall.saturating_mul(cores() as u32)),
            memory_bytes: Some(memory::limit_per_run()),
            disk_bytes: Some(Self::MAX_DISK_BYTES),
            processes: false,
            nodes: false,
            log_bytes: 1 << 20,
            live_log: false,
        }
    }

    /// Returns a copy of these limits for a run with the given `isolation`. `Isolation::None`
    /// disables node processes.
    #[must_use]
    pub fn with(&self, isolation: Isolation) -> Self {
        Self { nodes: self.nodes && isolation != Isolation::None, ..self.clone() }
    }

    /// Returns whether all code of a run on `clock` executes in the simulation of `labrt`. That is
    /// the case on the simulated clock, unless the test starts the submission as separate
    /// processes.
    pub(crate) fn is_fully_simulated(&self, clock: Clock) -> bool {
        clock == Clock::Sim && !self.processes
    }

    /// Returns whether the submission runs outside the main process of the run.
    pub(crate) fn is_multi_process(&self) -> bool {
        self.processes || self.nodes
    }
}
