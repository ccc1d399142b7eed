//! Enforces resource limits on a process group that is not a test run, such as a compiler.
//!
//! Time counts toward the limit while the group computes or sleeps voluntarily. Time does not count
//! while the group waits for a CPU or a disk, or is suspended. A busy machine therefore does not
//! use up the time limit.

use std::path::Path;
use std::time::{Duration, Instant};

use protocol::Clock;
use runner::stall::{self, max_lost_time};
use runner::usage::{Excess, UsageMeter, format_bytes};
use runner::{Allowance, CancelToken};
use rustix::process::Pid;

/// The limit that a process group has exceeded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Overrun {
    /// The process group has exceeded its time limit.
    Time,
    /// The process group has been suspended, or has waited for a CPU or a disk, for much longer
    /// than its time limit. This does not mean that the group's own work is too slow.
    Starved,
    /// The process group uses too much memory or disk space. The string describes the problem, and
    /// begins with the words "the program".
    Space(String),
}

/// The resource limits of one process group, and the time that the group has used.
#[derive(Debug)]
pub struct Budget<'a> {
    allowance: Allowance,
    /// The folder to which the disk space limit applies.
    folder: Option<&'a Path>,
    last_check: Instant,
    /// Total CPU time of the process group at the last check.
    last_cpu_time: Duration,
    used_time: Duration,
    lost_time: Duration,
}

impl<'a> Budget<'a> {
    /// Interval at which [`check`](Self::check) should be called.
    pub(crate) const INTERVAL: Duration = Duration::from_millis(200);

    /// Creates a budget for a submission's code, with the time limit `time` starting at this call.
    /// The limits on memory and on the size of `folder` are the same as for a test run.
    pub fn for_submission(time: Duration, folder: Option<&'a Path>) -> Self {
        let run_limits = Allowance::for_test(Clock::Sim, 0.0);
        Self {
            allowance: Allowance { wall: time, processes: true, ..run_limits },
            folder,
            last_check: stall::now(),
            last_cpu_time: Duration::ZERO,
            used_time: Duration::ZERO,
            lost_time: Duration::ZERO,
        }
    }

    /// Creates a budget for an installed tool, such as a compiler. Its only limit is `time`,
    /// starting at this call.
    pub(crate) fn for_tool(time: Duration) -> Self {
        let mut budget = Self::for_submission(time, None);
        budget.allowance.memory_bytes = None;
        budget
    }

    /// Measures the process group of `leader`, and returns the limit that it has exceeded, if any.
    /// The time that the group was delayed is added to `cancel`, so that the session's deadline is
    /// extended.
    pub(crate) fn check(&mut self, leader: Pid, cancel: &CancelToken) -> Option<Overrun> {
        let meter = UsageMeter::new(leader, &self.allowance, self.folder);
        let interval = stall::elapsed(std::mem::replace(&mut self.last_check, stall::now()));
        let cpu = meter.cpu_time();
        let cpu_delta = cpu.saturating_sub(std::mem::replace(&mut self.last_cpu_time, cpu));
        let used = if meter.is_asleep() { interval } else { cpu_delta.min(interval) };
        let lost = interval.saturating_sub(used);
        self.used_time += used;
        self.lost_time += lost;
        cancel.track_run(meter.leader()).add_lost_time(lost);

        let too_much = |limit, resource: &str| {
            let limit = format_bytes(limit);
            Some(Overrun::Space(format!("the program used more than {limit} of {resource}")))
        };
        let wall = self.allowance.wall;
        match meter.exceeded_limit() {
            Some(Excess::Memory { limit, .. }) => too_much(limit, "memory"),
            Some(Excess::Disk { limit, .. }) => too_much(limit, "disk space"),
            None if self.used_time > wall => Some(Overrun::Time),
            None => (self.lost_time > max_lost_time(wall)).then_some(Overrun::Starved),
        }
    }
}
