//! Sends committed entries to the state machine. This runs on a separate thread, because the state
//! machine may be slow.

use contracts::raft::ApplyMsg;
use labrt::channel::{Receiver, Sender, bounded};
use labrt::thread;

use crate::event::Event;

/// Spawns the applier thread, and returns the sender for its batches. The thread delivers one batch
/// at a time and then sends `Event::ApplierIdle` to `inbox`, so the backlog of a slow state machine
/// stays in the log. The thread exits when the event loop drops the returned sender.
pub(crate) fn spawn_applier(
    apply: Sender<ApplyMsg>,
    inbox: Sender<Event>,
) -> Sender<Vec<ApplyMsg>> {
    let (batches, receiver) = bounded(1);
    thread::Builder::new().name("applier").spawn(move || run_applier(&receiver, &apply, &inbox));
    batches
}

fn run_applier(
    receiver: &Receiver<Vec<ApplyMsg>>,
    apply: &Sender<ApplyMsg>,
    inbox: &Sender<Event>,
) {
    for batch in receiver {
        for message in batch {
            if apply.send(message).is_err() {
                return;
            }
        }
        if inbox.send(Event::ApplierIdle).is_err() {
            return;
        }
    }
}
