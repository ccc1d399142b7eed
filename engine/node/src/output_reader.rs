//! Reports and output of a node.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use labrt::guest::Watch;
use rustix::event::{PollFd, PollFlags, Timespec, poll};

use crate::spawner::Watcher;

/// Reads a node's reports. What the node has printed before a report is passed on first, so that
/// the lines of all nodes stand in the log in the order of their turns.
#[derive(Debug)]
pub struct OutputReader {
    reports: File,
    /// Bytes that were printed since something was reported.
    heard: usize,
    /// None when the node has closed it.
    printed: Option<Printed>,
    /// None on the real clock.
    watcher: Option<Watcher>,
}

/// How long a node may be silent until it is watched.
const WATCH_AFTER: Duration = Duration::from_secs(1);

/// Bytes that a node may print before it reports something. Who prints more has nothing to say.
const MOST_PRINTED: usize = 1 << 30;

/// Bytes of what a node prints that are passed on; the rest is read and forgotten.
const MOST_TOLD: usize = 64 << 20;

/// The pipe with what a node prints. Clones are the same pipe.
#[derive(Clone, Debug)]
pub struct Printed {
    pipe: Arc<File>,
    /// Bytes that it has printed so far.
    bytes: Arc<AtomicUsize>,
    /// The text that is taken out of it.
    hidden: Option<String>,
}

impl OutputReader {
    pub(crate) fn new(reports: File, printed: Printed, watcher: Option<Watcher>) -> Self {
        Self { reports, heard: 0, printed: Some(printed), watcher }
    }
}

impl Read for OutputReader {
    fn read(&mut self, to: &mut [u8]) -> io::Result<usize> {
        // When it is looked at next; none as long as it is not known to be silent.
        let mut next_look = None;
        while let Some(printed) = &self.printed {
            let pipes = [&self.reports, &printed.pipe];
            let mut pipes = pipes.map(|pipe| PollFd::new(pipe, PollFlags::IN));
            let left = next_look.map_or(WATCH_AFTER, |at: Instant| at - Instant::now());
            let left = Timespec::try_from(left).map_err(io::Error::other)?;
            poll(&mut pipes, self.watcher.as_ref().map(|_| &left))?;
            let [has_reported, has_printed] = pipes.map(|pipe| !pipe.revents().is_empty());
            if has_printed {
                let (bytes, may_come) = printed.pass_on();
                self.heard += bytes;
                if !may_come {
                    self.printed = None;
                }
            }
            if has_reported {
                self.heard = 0;
                break;
            }
            if self.heard > MOST_PRINTED {
                let why = format!("it prints more than {} GiB at once", MOST_PRINTED >> 30);
                return Err(io::Error::new(ErrorKind::QuotaExceeded, why));
            }
            let Some(watcher) = &self.watcher else { continue };
            // Who prints all the time is looked at, too.
            let now = Instant::now();
            let first = if has_printed { now + WATCH_AFTER } else { now };
            if *next_look.get_or_insert(first) <= now {
                watcher.look()?;
                next_look = Some(now + Watch::LOOK_EVERY);
            }
        }
        self.reports.read(to)
    }
}

impl AsFd for Printed {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.pipe.as_fd()
    }
}

impl Printed {
    /// `pipe` must not block when there is nothing.
    pub fn new(pipe: File) -> Self {
        Self { pipe: Arc::new(pipe), bytes: Arc::default(), hidden: None }
    }

    /// Makes the printed paths in `folder` relative, since that copy is gone after the run.
    #[must_use]
    pub fn relative_to(self, folder: &Path) -> Self {
        Self { hidden: Some(format!("{}/", folder.display())), ..self }
    }

    /// Passes on to our standard error what has been printed by now, and of one who does not stop a
    /// part: how many bytes, and whether more may come.
    pub fn pass_on(&self) -> (usize, bool) {
        self.drain(|text| self.tell(text))
    }

    /// Like [`pass_on`](Self::pass_on), but gives the pieces to `take`.
    #[doc(hidden)]
    pub fn drain(&self, mut take: impl FnMut(&[u8])) -> (usize, bool) {
        let (mut text, mut passed) = ([0; 2 << 10], 0);
        while passed <= MOST_TOLD {
            match (&*self.pipe).read(&mut text) {
                Ok(0) => return (passed, false),
                Ok(read) => {
                    passed += read;
                    take(&text[..read]);
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return (passed, error.kind() == ErrorKind::WouldBlock),
            }
        }
        (passed, true)
    }

    /// Writes `text` to the log, unless there is too much already. Who reads the log may have gone.
    #[doc(hidden)]
    pub fn tell(&self, text: &[u8]) {
        let before = self.bytes.fetch_add(text.len(), Ordering::Relaxed);
        if before + text.len() <= MOST_TOLD {
            let shown = self.hidden.as_ref().zip(str::from_utf8(text).ok());
            let shown = shown.map(|(hidden, text)| text.replace(hidden, ""));
            let _ = io::stderr().write_all(shown.as_ref().map_or(text, String::as_bytes));
        } else if before <= MOST_TOLD {
            let most = MOST_TOLD >> 20;
            let _ = writeln!(io::stderr(), "\n… it has printed {most} MiB; the rest is left out");
        }
    }
}
