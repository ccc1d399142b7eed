//! Tells the judge what the threads of a coordinator or a worker wait for, when it asks.
//!
//! They live on the real clock and use the standard library's threads and locks, so nobody knows by
//! himself where they are. A thread of ours looks now and then who rests, and interrupts them all
//! when the judge wants to know.

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io, process, thread};

use confine::files::{self, Links};
use labapi::host::without_our_places;
use labrt::survey::Survey;
use labrt::waits::Thread;
use serde::{Deserialize, Serialize};

/// How often it is looked who rests.
const EVERY: Duration = Duration::from_millis(250);
/// The longest answer, in bytes: several times what a thousand threads take.
const MOST_BYTES: u64 = 1 << 20;

/// Where the judge asks, and is answered.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DumpFolder {
    /// A folder of the judge's.
    pub folder: PathBuf,
}

/// Answer of a process.
#[derive(Serialize, Deserialize)]
struct Seen {
    /// Nanoseconds on the clock of what the threads say.
    now: u64,
    threads: Vec<Thread>,
}

impl DumpFolder {
    /// Asks all processes. Each answers once.
    ///
    /// # Errors
    /// When nothing can be written to the folder.
    pub fn ask(&self) -> io::Result<()> {
        fs::write(self.asked(), "")
    }

    /// Returns the answer of a process, and the time at which it was given; none before there is
    /// one.
    pub fn answer(&self, process: u32) -> Option<(Duration, Vec<Thread>)> {
        // Any process of the job can write there, so this only ever explains a failure.
        let answer = files::bytes(&self.told(process), MOST_BYTES, Links::Refused).ok()?;
        let Seen { now, threads } = serde_json::from_slice(&answer).ok()?;
        Some((Duration::from_nanos(now), threads))
    }

    /// Answers in this process, when it is asked.
    pub(super) fn listen(self) {
        thread::spawn(move || {
            let mut survey = Survey::default();
            while !self.asked().exists() {
                survey.look();
                thread::sleep(EVERY);
            }
            let threads = without_our_places(survey.threads());
            let now = u64::try_from(survey.now().as_nanos()).unwrap_or(u64::MAX);
            // Who cannot write has nothing to say.
            let _ = publish(&self.told(process::id()), &Seen { now, threads });
        });
    }

    fn asked(&self) -> PathBuf {
        self.folder.join("where")
    }

    fn told(&self, process: u32) -> PathBuf {
        self.folder.join(format!("there-{process}"))
    }
}

fn publish(place: &Path, seen: &Seen) -> io::Result<()> {
    let part = place.with_extension("part");
    fs::write(&part, serde_json::to_vec(seen)?)?;
    fs::rename(part, place)
}
