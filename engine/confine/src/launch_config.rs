//! Defines the arguments and the output of a launcher, the process that applies the sandbox.

use serde::{Deserialize, Serialize};

use crate::Rules;
use crate::protection::NotInForce;

/// The first argument that makes this binary act as a launcher. It is followed by a
/// [`LaunchConfig`] as JSON, the program to execute, and the program's arguments.
pub(crate) const LAUNCH_FLAG: &str = "--confine-launch";

/// The first argument that makes this binary test which sandbox features the machine supports. An
/// optional second argument is a user ID to try. The process prints a [`ProbeResult`] as JSON.
pub(crate) const PROBE_FLAG: &str = "--confine-probe";

/// The sandbox configuration that is passed to a launcher. The launcher applies all of it, or exits
/// with an error.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct LaunchConfig {
    /// A secret prefix for the launcher's error message. The confined program never sees the token,
    /// so it cannot fake a launcher error.
    pub(crate) token: String,
    /// ID of the process that started the launcher. The launcher and the program are killed when
    /// that process exits.
    pub(crate) parent: u32,
    /// The user ID to switch to, which is also used as the group ID. `None` keeps the current user.
    pub(crate) id: Option<u32>,
    /// Whether to restrict file access with landlock.
    pub(crate) landlock: bool,
    /// Whether to restrict system calls with seccomp.
    pub(crate) seccomp: bool,
    /// Whether a program with network permission gets a private network namespace.
    pub(crate) own_network: bool,
    /// Permissions and resource limits of the program.
    pub(crate) rules: Rules,
}

/// The sandbox features that the machine supports. Each unsupported feature has an error with the
/// reason.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ProbeResult {
    /// The landlock ABI version, or the reason why landlock is unavailable.
    pub(crate) landlock: Result<u32, NotInForce>,
    /// Whether seccomp filters can be installed.
    pub(crate) seccomp: Result<(), NotInForce>,
    /// Whether a program can be prevented from reading the CPU's timestamp counter, which works as
    /// a clock.
    pub(crate) clocks: Result<(), NotInForce>,
    /// Whether a program can get a private network namespace.
    pub(crate) network: Result<(), NotInForce>,
    /// Whether a program can get a private `/tmp`.
    pub(crate) temp: Result<(), NotInForce>,
    /// Whether a program can switch to another user ID. `None` if the switch was not tried, for
    /// example because the current user is not root.
    pub(crate) id: Option<Result<(), NotInForce>>,
    /// Number of processes and threads that the current user had at the time of the probe.
    pub(crate) processes: u64,
}

impl ProbeResult {
    /// Returns a result in which every sandbox feature is unavailable for the given `reason`.
    pub(crate) fn unavailable(reason: NotInForce) -> Self {
        let [seccomp, clocks, network, temp] = [(); 4].map(|()| Err(reason.clone()));
        Self { landlock: Err(reason), seccomp, clocks, network, temp, id: None, processes: 0 }
    }
}
