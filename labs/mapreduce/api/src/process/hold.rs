//! Holds up a worker in the middle of writing a file, until the judge lets it go on.
//!
//! The first process that gets there follows the first of the judge's plans, the second the second,
//! and all others go on. A process says in a link in the judge's folder that it is held up, and
//! looks there for leave to go on: it must not write while it is held up in writing.

use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use std::{fs, process, thread};

use labrt::disk::{Disk, Held};
use serde::{Deserialize, Serialize};

/// How often a process that is held up looks whether it may go on.
const TICK: Duration = Duration::from_millis(5);

/// When which process is held up.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Hold {
    /// Where it says so.
    pub folder: PathBuf,
    /// It begins with a map of the file of this name, or a reduce of this key.
    pub after: String,
    /// For each process, one after the other: where it is held up.
    pub plans: Vec<Vec<Stop>>,
}

/// A moment in the first write to a file. The first stop of a plan is in the first file that the
/// process writes, the second in the second.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stop {
    /// The file is open, and there is nothing in it.
    Before,
    /// Half of what is to be written is there.
    Half,
}

impl Hold {
    /// The process that is held up at a stop of a plan, both counted from 0; none before it is.
    pub fn held(&self, plan: usize, stop: usize) -> Option<u32> {
        let place = fs::read_link(place(&self.folder, "held", plan, stop)).ok()?;
        place.to_str()?.parse().ok()
    }

    /// Lets the process go on that is held up at a stop, or will be.
    ///
    /// # Errors
    /// When nothing can be written to the folder.
    pub fn let_go(&self, plan: usize, stop: usize) -> std::io::Result<()> {
        fs::write(place(&self.folder, "goes", plan, stop), "")
    }
}

fn place(folder: &Path, what: &str, plan: usize, stop: usize) -> PathBuf {
    folder.join(format!("{what}-{plan}-{stop}"))
}

/// The disk of a worker that may be held up.
pub(super) struct Holding {
    hold: Hold,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Whether the call has come after which it begins.
    began: bool,
    /// The files that have been written since.
    files: BTreeSet<u64>,
    /// The plan that this process follows.
    plan: Option<usize>,
}

impl Holding {
    pub(super) fn new(hold: Hold) -> Self {
        Self { hold, state: Mutex::default() }
    }

    /// A function is called for this file or key.
    pub(super) fn calls(&self, name: &str) {
        if Path::new(name).file_name().is_some_and(|name| name == self.hold.after.as_str()) {
            self.state.lock().unwrap_or_else(PoisonError::into_inner).began = true;
        }
    }

    /// Where the process is, if it is held up at its `stop`: then it has said so.
    fn is_held(&self, plan: usize, stop: usize) -> bool {
        let place = place(&self.hold.folder, "held", plan, stop);
        symlink(process::id().to_string(), place).is_ok()
    }
}

impl Disk for &'static Holding {
    fn holds_up(&self, inode: u64, bytes: usize) -> Option<Held> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if !state.began || !state.files.insert(inode) {
            return None;
        }
        let stop = state.files.len() - 1;
        let plans = &self.hold.plans;
        if stop == 0 {
            state.plan = (0..plans.len()).find(|plan| self.is_held(*plan, 0));
        }
        let plan = state.plan?;
        let at = *plans[plan].get(stop)?;
        if stop > 0 && !self.is_held(plan, stop) {
            return None;
        }
        let goes = place(&self.hold.folder, "goes", plan, stop);
        let wait = move || {
            while !goes.exists() {
                thread::sleep(TICK);
            }
        };
        let after = if at == Stop::Half { bytes / 2 } else { 0 };
        Some(Held { after, wait: Box::new(wait) })
    }
}
