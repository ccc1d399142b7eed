//! Hands the process with the submission's code to gdb, for `grader replay --debug`.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{fs, process, thread};

use protocol::debugging;

static IS_ATTACHED: AtomicBool = AtomicBool::new(false);

/// Whether gdb follows this process. A life that is over then only gets no more turns: the end of
/// its process would stop gdb, even in the middle of a `next`.
pub(crate) fn is_attached() -> bool {
    IS_ATTACHED.load(Ordering::Relaxed)
}

/// Waits until gdb has attached to this process, if the run is debugged. gdb then follows its
/// forks.
pub fn wait() {
    let Some(folder) = debugging::folder() else { return };
    allow();
    IS_ATTACHED.store(true, Ordering::Relaxed);
    labrt::host::show_to_debugger();
    let (draft, waiting) = (folder.join("draft"), folder.join(debugging::WAITING));
    let id = process::id().to_string();
    if let Err(error) = fs::write(&draft, id).and_then(|()| fs::rename(&draft, &waiting)) {
        eprintln!("error: cannot call the debugger: {error}");
    }
    while waiting.exists() {
        thread::sleep(Duration::from_millis(10));
    }
}

/// Undoes [`harden`](crate::private::harden), and lets a process attach that is not our ancestor,
/// which Ubuntu forbids by default. If that fails, gdb says so.
#[cfg(target_os = "linux")]
fn allow() {
    use rustix::process::{DumpableBehavior, PTracer, set_dumpable_behavior, set_ptracer};

    let _ = set_dumpable_behavior(DumpableBehavior::Dumpable);
    let _ = set_ptracer(PTracer::Any);
}

#[cfg(not(target_os = "linux"))]
fn allow() {}
