//! Classifies how a failed run ended, based on information from the kernel or from the grader's own
//! limits.

use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use serde::{Deserialize, Serialize};

/// The cause of a failed run for which the machine may be responsible. The cause is derived from a
/// wait status, an error number or one of the grader's limits, never from printed text.
///
/// A submission can itself trigger every variant except [`Machine`](Self::Machine). These other
/// variants therefore justify at most a retry of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    /// The run reached a limit on real resources, such as wall-clock time, CPU time, memory or disk
    /// usage.
    Limit,
    /// A process received a termination signal that the grader did not send, or one of the grader's
    /// own processes failed.
    Killed,
    /// A process of the submission crashed or exited. This can also happen if the system denies the
    /// process a resource.
    Died,
    /// The kernel refused to create a process or a thread that the run needed.
    Refused,
    /// The grader has found that the machine may be at fault.
    Machine,
    /// A run on the real clock failed, and a delay on a busy machine could cause this kind of
    /// failure. If the grader has measured such a delay, the run is undetermined. Otherwise the run
    /// counts as failed.
    Timing,
}

/// The numbers of SIGHUP, SIGINT, SIGKILL and SIGTERM, which are the same on every Unix.
const TERMINATION_SIGNALS: [i32; 4] = [1, 2, 9, 15];

impl Cause {
    /// Returns the cause for a process that exited prematurely with `status`.
    pub fn of_status(status: ExitStatus) -> Self {
        let was_terminated =
            status.signal().is_some_and(|signal| TERMINATION_SIGNALS.contains(&signal));
        if was_terminated { Self::Killed } else { Self::Died }
    }
}
