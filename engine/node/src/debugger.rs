//! Lets gdb attach to the process that runs the submission's code, for `grader replay --debug`.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{fs, process, thread};

use protocol::debugging;
use rustix::process::{DumpableBehavior, PTracer, set_dumpable_behavior, set_ptracer};

static IS_ATTACHED: AtomicBool = AtomicBool::new(false);

/// Returns whether gdb is attached to this process. If so, the process of a server that has been
/// stopped stays alive, but is not scheduled again. A process exit would interrupt gdb, even during
/// a `next` command.
pub(crate) fn is_attached() -> bool {
    IS_ATTACHED.load(Ordering::Relaxed)
}

/// Blocks until gdb has attached to this process. Returns immediately if the run is not being
/// debugged. gdb also follows the forks of this process.
pub fn wait() {
    let Some(folder) = debugging::folder() else { return };
    allow_ptrace();
    IS_ATTACHED.store(true, Ordering::Relaxed);
    labrt::host::show_to_debugger();
    let (draft_file, waiting_file) = (folder.join("draft"), folder.join(debugging::WAITING));
    let id = process::id().to_string();
    if let Err(error) =
        fs::write(&draft_file, id).and_then(|()| fs::rename(&draft_file, &waiting_file))
    {
        eprintln!("error: cannot write the file that asks the debugger to attach: {error}");
    }
    while waiting_file.exists() {
        thread::sleep(Duration::from_millis(10));
    }
}

/// Allows a debugger to attach. This makes the process dumpable again after
/// [`harden`](crate::private::harden). It also permits a tracer that is not an ancestor, which
/// Ubuntu forbids by default. Errors are ignored, because gdb reports a failure to attach.
fn allow_ptrace() {
    let _ = set_dumpable_behavior(DumpableBehavior::Dumpable);
    let _ = set_ptracer(PTracer::Any);
}
