//! The order that a launcher gets.

use serde::{Deserialize, Serialize};

use crate::Rules;
use crate::protection::NotInForce;

/// First argument of a launcher; its second is an [`Order`], its third the program, and the rest
/// are the program's arguments.
pub(crate) const LAUNCH: &str = "--confine-launch";

/// First argument of a launcher that only tries what this machine can do; its second is the user id
/// to try, if any. It prints a [`Found`].
pub(crate) const PROBE: &str = "--confine-probe";

/// An order to a launcher, which follows it to the letter, or refuses.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Order {
    /// Begins the line in which the launcher refuses. The program never learns it, so it cannot
    /// refuse in the launcher's name.
    pub(crate) token: String,
    /// The process that gave the order, with which launcher and program end.
    pub(crate) parent: u32,
    /// The user id, and group id, to become.
    pub(crate) id: Option<u32>,
    /// Whether landlock is to be used.
    pub(crate) landlock: bool,
    /// Whether seccomp is to be used.
    pub(crate) seccomp: bool,
    /// Whether a program that may use a network gets one of its own.
    pub(crate) own_network: bool,
    /// Rules for the program.
    pub(crate) rules: Rules,
}

/// Abilities of the machine; for each that it lacks, the reason.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Found {
    /// The version of landlock's interface.
    pub(crate) landlock: Result<u32, NotInForce>,
    /// Filters of system calls.
    pub(crate) seccomp: Result<(), NotInForce>,
    /// To keep the processor's counter, which is a clock, from a program.
    pub(crate) clocks: Result<(), NotInForce>,
    /// A network of a program's own.
    pub(crate) network: Result<(), NotInForce>,
    /// A `/tmp` of a program's own.
    pub(crate) temp: Result<(), NotInForce>,
    /// To become another user; none where we have no privilege to begin with.
    pub(crate) id: Option<Result<(), NotInForce>>,
    /// Processes and threads of our user.
    pub(crate) processes: u64,
}

impl Found {
    /// Nothing, for one reason.
    pub(crate) fn nothing(why: NotInForce) -> Self {
        let [seccomp, clocks, network, temp] = [(); 4].map(|()| Err(why.clone()));
        Self { landlock: Err(why), seccomp, clocks, network, temp, id: None, processes: 0 }
    }
}
