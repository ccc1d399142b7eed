//! The limits of a process group that is not a run, such as a compiler.
//!
//! Time counts while the group computes, or sleeps of its own accord. It does not count while the
//! group waits for a core or a disk, or is stopped. So a busy machine uses up nobody's time.

use std::path::Path;
use std::time::{Duration, Instant};

use protocol::Clock;
use rustix::process::Pid;

use crate::stall::{self, MOST_LOST};
use crate::usage::{Excess, Meter, in_words};
use crate::{Allowance, CancelToken};

/// The limit that a process group has exceeded.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Overrun {
    /// It has used up its time.
    Time,
    /// It has been held up for several times its time, which says nothing about its work.
    Starved,
    /// It holds too much memory or disk. The text says so, and begins with "it".
    Space(String),
}

/// The limits of one process group, and the time that it has used.
#[derive(Debug)]
pub struct Budget<'a> {
    allowance: Allowance,
    /// The folder whose size is limited.
    folder: Option<&'a Path>,
    last_check: Instant,
    /// The group's processor time at the last check.
    cpu: Duration,
    used: Duration,
    lost: Duration,
}

impl<'a> Budget<'a> {
    /// How often to call [`check`](Self::check).
    pub const INTERVAL: Duration = Duration::from_millis(200);

    /// For a submission's own code: `time` from now on, and a run's limits on memory and on the
    /// size of `folder`.
    pub fn for_submission(time: Duration, folder: Option<&'a Path>) -> Self {
        let of_run = Allowance::for_test(Clock::Sim, 0.0);
        Self {
            allowance: Allowance { wall: time, processes: true, ..of_run },
            folder,
            last_check: stall::now(),
            cpu: Duration::ZERO,
            used: Duration::ZERO,
            lost: Duration::ZERO,
        }
    }

    /// For one of the machine's tools: `time` from now on, and no other limit.
    pub fn for_tool(time: Duration) -> Self {
        let mut budget = Self::for_submission(time, None);
        budget.allowance.memory_bytes = None;
        budget
    }

    /// Looks at the group that `leader` leads. The time that it has lost is added to that of
    /// `cancel`, so that a session's deadline makes up for it.
    pub fn check(&mut self, leader: Pid, cancel: &CancelToken) -> Option<Overrun> {
        let meter = Meter::new(leader, &self.allowance, self.folder, None);
        let span = stall::elapsed(std::mem::replace(&mut self.last_check, stall::now()));
        let cpu = meter.cpu();
        let computed = cpu.saturating_sub(std::mem::replace(&mut self.cpu, cpu));
        let used = if meter.is_asleep() { span } else { computed.min(span) };
        let lost = span.saturating_sub(used);
        self.used += used;
        self.lost += lost;
        cancel.with_run(|lose| lose(lost));

        let Allowance { wall, memory_bytes, disk_bytes, .. } = self.allowance;
        let too_much = |limit: Option<u64>, what: &str| {
            Some(Overrun::Space(format!("it took over {} of {what}", in_words(limit?))))
        };
        match meter.excess() {
            Some(Excess::Memory(_)) => too_much(memory_bytes, "memory"),
            Some(Excess::Disk(_)) => too_much(disk_bytes, "disk space"),
            None if self.used > wall => Some(Overrun::Time),
            None => (self.lost > patience(wall)).then_some(Overrun::Starved),
        }
    }
}

/// How long a group with this `time` may be held up. It needs a bound, since a submission can stop
/// itself.
fn patience(time: Duration) -> Duration {
    time.saturating_mul(MOST_LOST)
}
