//! Reports to the judge, on request, what the threads of a coordinator or a worker are waiting for.
//!
//! These processes run on the real clock and use the standard library's threads and locks, so the
//! runtime does not track their threads. Instead, a background thread periodically samples which
//! threads are blocked. When the judge requests a thread dump, the background thread briefly
//! interrupts all other threads to read their stacks.

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io, process, thread};

use confine::files::{self, Links};
use labapi::host::without_our_places;
use labrt::survey::Survey;
use labrt::waits::Thread;
use serde::{Deserialize, Serialize};

/// Interval at which the background thread samples which threads are blocked.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(250);
/// Maximum size of a thread dump, in bytes. This is several times the size of a dump of a thousand
/// threads.
const MAX_DUMP_BYTES: u64 = 1 << 20;

/// A folder through which the judge requests thread dumps from the processes of a job, and receives
/// the dumps.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DumpFolder {
    /// Path of the folder, which belongs to the judge.
    pub folder: PathBuf,
}

/// The thread dump that a process writes for the judge.
#[derive(Serialize, Deserialize)]
struct Seen {
    /// Time of the dump in nanoseconds, on the same clock as the times in `threads`.
    now: u64,
    threads: Vec<Thread>,
}

impl DumpFolder {
    /// Requests a thread dump from all processes. Each process writes its dump once.
    ///
    /// # Errors
    /// Fails if the folder is not writable.
    pub fn ask(&self) -> io::Result<()> {
        fs::write(self.request_path(), "")
    }

    /// Returns the time and the threads of the dump of the process with ID `process`. Returns
    /// `None` if that process has not written a valid dump yet.
    pub fn answer(&self, process: u32) -> Option<(Duration, Vec<Thread>)> {
        // The dump is untrusted, because any process of the job can write to this folder. It is
        // therefore used only to explain a failure.
        let answer = files::bytes(&self.dump_path(process), MAX_DUMP_BYTES, Links::Refused).ok()?;
        let Seen { now, threads } = serde_json::from_slice(&answer).ok()?;
        Some((Duration::from_nanos(now), threads))
    }

    /// Spawns a background thread that writes this process's thread dump when the judge requests
    /// it.
    pub(super) fn listen(self) {
        thread::spawn(move || {
            let mut survey = Survey::default();
            while !self.request_path().exists() {
                survey.look();
                thread::sleep(SAMPLE_INTERVAL);
            }
            let threads = without_our_places(survey.threads());
            let now = u64::try_from(survey.now().as_nanos()).unwrap_or(u64::MAX);
            // Ignore a write error. The judge then gets no dump from this process.
            let _ = write_atomically(&self.dump_path(process::id()), &Seen { now, threads });
        });
    }

    fn request_path(&self) -> PathBuf {
        self.folder.join("where")
    }

    fn dump_path(&self, process: u32) -> PathBuf {
        self.folder.join(format!("there-{process}"))
    }
}

fn write_atomically(path: &Path, dump: &Seen) -> io::Result<()> {
    let temp_path = path.with_extension("part");
    fs::write(&temp_path, serde_json::to_vec(dump)?)?;
    fs::rename(temp_path, path)
}
