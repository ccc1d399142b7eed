//! Reads a node's reports, and forwards the text that the node prints.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use labrt::guest::Watch;
use rustix::event::{PollFd, PollFlags, Timespec, poll};

use crate::pipe::Pipe;
use crate::spawner::StuckNodeWatcher;

/// Reads a node's reports. Text that the node printed before a report is forwarded to the log
/// first, so that the lines of all nodes appear in the order in which the nodes ran.
#[derive(Debug)]
pub(crate) struct OutputReader {
    reports: Pipe,
    /// Number of bytes that the node has printed since its last report.
    bytes_since_report: usize,
    /// The pipe with the node's printed output. `None` after the node has closed the pipe.
    printed: Option<Printed>,
    /// Checks whether a silent node is stuck. `None` on the real clock and during debugging.
    watcher: Option<StuckNodeWatcher>,
}

/// Time without a report after which the judge starts checking whether a node is stuck.
const STUCK_CHECK_DELAY: Duration = Duration::from_secs(1);

/// Maximum number of bytes that a node may print between two reports. Reading fails if the node
/// prints more.
const MAX_BYTES_BETWEEN_REPORTS: usize = 1 << 30;

/// Maximum number of printed bytes per node that are forwarded to the log. Further output is read
/// and discarded.
const MAX_FORWARDED_BYTES: usize = 64 << 20;

/// The pipe that carries the text that a node prints. Clones share the same pipe.
#[derive(Clone, Debug)]
pub struct Printed {
    pipe: Arc<File>,
    /// Total number of bytes that the node has printed.
    total_bytes: Arc<AtomicUsize>,
    /// A folder prefix that is removed from the node's output, so that printed paths are relative.
    path_prefix: Option<String>,
}

impl OutputReader {
    pub(crate) fn new(reports: Pipe, printed: Printed, watcher: Option<StuckNodeWatcher>) -> Self {
        Self { reports, bytes_since_report: 0, printed: Some(printed), watcher }
    }

    /// Reads from the pipe of the reports without watching the node, which saves a system call in
    /// each turn. A node's report says when the node has started to print.
    ///
    /// Returns `None` if the node must be watched, because it prints, is slow, or has exited.
    fn read_unwatched(&mut self, buffer: &mut [u8]) -> Option<usize> {
        if self.watcher.is_none() || !self.printed.as_ref()?.is_empty() {
            return None;
        }
        labrt::host::call_briefly(|| self.reports.read(buffer))?.ok().filter(|&bytes| bytes > 0)
    }
}

impl Read for OutputReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if let Some(bytes) = self.read_unwatched(buffer) {
            return Ok(bytes);
        }
        // The time of the next check for a stuck node. `None` until the first check is scheduled.
        let mut next_check = None;
        while let Some(printed) = &self.printed {
            let pipes = [self.reports.as_fd(), printed.as_fd()];
            let mut pipes = pipes.map(|pipe| PollFd::from_borrowed_fd(pipe, PollFlags::IN));
            let timeout =
                next_check.map_or(STUCK_CHECK_DELAY, |deadline: Instant| deadline - Instant::now());
            let timeout = Timespec::try_from(timeout).map_err(io::Error::other)?;
            poll(&mut pipes, self.watcher.as_ref().map(|_| &timeout))?;
            let [has_reported, has_printed] = pipes.map(|pipe| !pipe.revents().is_empty());
            if has_printed {
                let (bytes, is_open) = printed.forward_to_log();
                self.bytes_since_report += bytes;
                if !is_open {
                    self.printed = None;
                }
            }
            if has_reported {
                self.bytes_since_report = 0;
                break;
            }
            if self.bytes_since_report > MAX_BYTES_BETWEEN_REPORTS {
                let message = format!(
                    "the server printed more than {} GiB at once. Check your code for a loop that \
                     prints endlessly",
                    MAX_BYTES_BETWEEN_REPORTS >> 30
                );
                return Err(io::Error::new(ErrorKind::QuotaExceeded, message));
            }
            let Some(watcher) = &self.watcher else { continue };
            // Also check a node that prints continuously, because it may be stuck in a loop.
            let now = Instant::now();
            let first_check = if has_printed { now + STUCK_CHECK_DELAY } else { now };
            if *next_check.get_or_insert(first_check) <= now {
                watcher.check_progress()?;
                next_check = Some(now + Watch::LOOK_EVERY);
            }
        }
        self.reports.read(buffer)
    }
}

impl AsFd for Printed {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.pipe.as_fd()
    }
}

impl Printed {
    /// Wraps the read end of a node's output pipe. `pipe` must be in non-blocking mode.
    pub fn new(pipe: File) -> Self {
        Self { pipe: Arc::new(pipe), total_bytes: Arc::default(), path_prefix: None }
    }

    /// Returns whether no text of the node has been forwarded yet.
    pub(crate) fn is_empty(&self) -> bool {
        self.total_bytes.load(Ordering::Relaxed) == 0
    }

    /// Makes printed paths inside `folder` relative, because `folder` is a temporary copy that is
    /// removed after the run.
    #[must_use]
    pub fn relative_to(self, folder: &Path) -> Self {
        Self { path_prefix: Some(format!("{}/", folder.display())), ..self }
    }

    /// Forwards the node's pending output to this process's standard error. Stops after about 64
    /// MiB if the node keeps printing. Returns the number of bytes read, and whether the pipe is
    /// still open.
    pub fn forward_to_log(&self) -> (usize, bool) {
        self.drain(|text| self.write_to_log(text))
    }

    /// Reads the node's pending output like [`forward_to_log`](Self::forward_to_log), but passes
    /// each chunk to `on_chunk` instead of the log.
    pub fn drain(&self, mut on_chunk: impl FnMut(&[u8])) -> (usize, bool) {
        let (mut buffer, mut total_read) = ([0; 2 << 10], 0);
        while total_read <= MAX_FORWARDED_BYTES {
            match (&*self.pipe).read(&mut buffer) {
                Ok(0) => return (total_read, false),
                Ok(len) => {
                    total_read += len;
                    on_chunk(&buffer[..len]);
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return (total_read, error.kind() == ErrorKind::WouldBlock),
            }
        }
        (total_read, true)
    }

    /// Writes `text` to the log, unless the node has exceeded its output limit. Write errors are
    /// ignored, because the log's reader may have exited.
    pub fn write_to_log(&self, text: &[u8]) {
        let before = self.total_bytes.fetch_add(text.len(), Ordering::Relaxed);
        if before + text.len() <= MAX_FORWARDED_BYTES {
            let shortened = self.path_prefix.as_ref().zip(str::from_utf8(text).ok());
            let shortened = shortened.map(|(prefix, text)| text.replace(prefix, ""));
            let _ = io::stderr().write_all(shortened.as_ref().map_or(text, String::as_bytes));
        } else if before <= MAX_FORWARDED_BYTES {
            let limit_mib = MAX_FORWARDED_BYTES >> 20;
            let _ = writeln!(
                io::stderr(),
                "\n… this process has printed {limit_mib} MiB, so the rest of its output is not \
                 shown"
            );
        }
    }
}
