//! Sends committed commands to the state machine.

use contracts::raft::ApplyMsg;
use labrt::channel::{Receiver, Sender};

/// Forwards committed commands from the event loop to the state machine. This runs on a separate
/// thread, so that a slow state machine does not block the event loop.
pub(crate) fn run_applier(committed: Receiver<ApplyMsg>, apply: Sender<ApplyMsg>) {
    for message in committed {
        if apply.send(message).is_err() {
            return;
        }
    }
}
