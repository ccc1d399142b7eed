//! Pauses a worker while it writes a file, until the judge lets the worker continue.
//!
//! The judge provides a list of plans, and each plan is a list of pause points. The first process
//! that reaches a pause point follows the first plan, the second process follows the second plan,
//! and so on. When no plan is left, processes are not paused.
//!
//! A paused process reports its state by creating a symlink in the judge's folder. A symlink is
//! used because the process must not write to a file during a paused write. The process then polls
//! that folder for a file that allows it to continue.

use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use std::{fs, process, thread};

use labrt::disk::{Disk, Held};
use serde::{Deserialize, Serialize};

/// Interval at which a paused process checks whether it may continue.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Specifies which worker processes are paused while they write files, and at which points.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Hold {
    /// The folder in which a worker reports that it is paused, and in which the judge allows it to
    /// continue.
    pub folder: PathBuf,
    /// The input file name or the key that enables pausing. A worker can be paused only after it
    /// has called map on this file or reduce on this key.
    pub after: String,
    /// One list of pause points for each worker process, in the order in which the processes reach
    /// their first pause point.
    pub plans: Vec<Vec<Stop>>,
}

/// A pause point, at which a worker is paused during its first write to a file. A plan is a list of
/// pause points. The first pause point applies to the first file that the process writes after
/// pausing is enabled, the second to the second file, and so on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stop {
    /// The file is open but still empty.
    Before,
    /// Half of the bytes of the write are in the file.
    Half,
}

impl Hold {
    /// Returns the ID of the process that has reached the pause point `plans[plan][stop]`. Returns
    /// `None` if no process has reached that point yet.
    pub fn held(&self, plan: usize, stop: usize) -> Option<u32> {
        let target = fs::read_link(marker_path(&self.folder, "held", plan, stop)).ok()?;
        target.to_str()?.parse().ok()
    }

    /// Allows the process at the pause point `plans[plan][stop]` to continue. This also works
    /// before a process has reached that point.
    ///
    /// # Errors
    /// Fails if the folder is not writable.
    pub fn let_go(&self, plan: usize, stop: usize) -> std::io::Result<()> {
        fs::write(marker_path(&self.folder, "goes", plan, stop), "")
    }
}

fn marker_path(folder: &Path, prefix: &str, plan: usize, stop: usize) -> PathBuf {
    folder.join(format!("{prefix}-{plan}-{stop}"))
}

/// A `Disk` hook that pauses a worker's file writes as a `Hold` specifies.
pub(super) struct PausingDisk {
    hold: Hold,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Whether the worker has made the map or reduce call that enables pausing (see `Hold::after`).
    is_enabled: bool,
    /// The inode numbers of the files that were written since pausing was enabled.
    written_inodes: BTreeSet<u64>,
    /// Index of the plan (a list of pause points) that this process follows.
    plan: Option<usize>,
}

impl PausingDisk {
    pub(super) fn new(hold: Hold) -> Self {
        Self { hold, state: Mutex::default() }
    }

    /// Records a map call for the file `name` or a reduce call for the key `name`. Enables pausing
    /// if the name matches `Hold::after`.
    pub(super) fn record_call(&self, name: &str) {
        if Path::new(name).file_name().is_some_and(|name| name == self.hold.after.as_str()) {
            self.state.lock().unwrap_or_else(PoisonError::into_inner).is_enabled = true;
        }
    }

    /// Claims the pause point `plans[plan][stop]` for this process, by creating a symlink whose
    /// target is the process ID. Returns `false` if that fails, for example because another process
    /// has claimed the pause point.
    fn try_claim_stop(&self, plan: usize, stop: usize) -> bool {
        let path = marker_path(&self.hold.folder, "held", plan, stop);
        symlink(process::id().to_string(), path).is_ok()
    }
}

impl Disk for &'static PausingDisk {
    fn holds_up(&self, inode: u64, bytes: usize) -> Option<Held> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if !state.is_enabled || !state.written_inodes.insert(inode) {
            return None;
        }
        let stop = state.written_inodes.len() - 1;
        let plans = &self.hold.plans;
        if stop == 0 {
            state.plan = (0..plans.len()).find(|plan| self.try_claim_stop(*plan, 0));
        }
        let plan = state.plan?;
        let pause_point = *plans[plan].get(stop)?;
        if stop > 0 && !self.try_claim_stop(plan, stop) {
            return None;
        }
        let resume_marker = marker_path(&self.hold.folder, "goes", plan, stop);
        let wait = move || {
            while !resume_marker.exists() {
                thread::sleep(POLL_INTERVAL);
            }
        };
        let after = if pause_point == Stop::Half { bytes / 2 } else { 0 };
        Some(Held { after, wait: Box::new(wait) })
    }
}
