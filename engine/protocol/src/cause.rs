//! How a failed run came to its end, as far as the kernel or one of our limits tells it.

use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use serde::{Deserialize, Serialize};

/// An end of a run that the machine can cause. It follows from a wait status, an error number or a
/// limit of ours, and never from printed text. A submission can bring about all but
/// [`Machine`](Self::Machine), so the others earn no more than another run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Cause {
    /// We ended it at a limit on wall time, processor time, memory or disk.
    Limit,
    /// A process got a signal to stop that we did not send, or one of our own processes failed.
    Killed,
    /// A process of the submission crashed or exited, as it also does when it is refused something.
    Died,
    /// The kernel refused the judge a process or a thread.
    Refused,
    /// The grader has found that the machine may be at fault.
    Machine,
}

/// SIGHUP, SIGINT, SIGKILL and SIGTERM, which have these numbers on every Unix.
const STOPS: [i32; 4] = [1, 2, 9, 15];

impl Cause {
    /// The cause for a process that ended with `status` before its work was done.
    pub fn of_status(status: ExitStatus) -> Self {
        let is_stopped = status.signal().is_some_and(|signal| STOPS.contains(&signal));
        if is_stopped { Self::Killed } else { Self::Died }
    }
}
