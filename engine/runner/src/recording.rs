//! A pipe through which a run tells what happens in it, while it runs.
//!
//! A judge in another language cannot link our checkers. They read its recording here instead, on
//! a thread of their own, so that it takes neither disk nor memory.

use std::any::Any;
use std::fmt::Debug;
use std::fs::File;
use std::io::{self, BufRead, BufReader, PipeReader, Read};
use std::path::Path;
use std::thread;

use confine::Job;
use protocol::{Failure, FailureKind, Request};
use rustix::event::{PollFd, PollFlags, poll};
use rustix::fs::{CWD, FileType, Mode, OFlags};

use crate::{Ending, RunResult};

/// The name of the pipe in the run's folder. The judge opens it and takes it away.
const PIPE: &str = "grader-recording";
/// Bytes that the pipe holds, and that are read at a time.
const PIPE_BYTES: usize = 256 << 10;

/// Changes the result of a run by what was read of it.
pub type Amendment = Box<dyn FnOnce(&mut RunResult) + Send>;

/// Reads the recordings of a program's runs.
pub trait Observer: Debug + Send + Sync {
    /// Puts `request` into the form that the program's judge reads.
    ///
    /// # Errors
    /// When that judge cannot make the run.
    fn translate(&self, _request: &mut Request) -> io::Result<()> {
        Ok(())
    }

    /// Whether the run of `request` is to be recorded.
    fn wants(&self, request: &Request) -> bool;

    /// Reads the `recording` of that run as it comes, and writes the trace that it asks for.
    ///
    /// # Errors
    /// When the trace cannot be written.
    fn read(&self, request: &Request, recording: &mut dyn BufRead) -> io::Result<Amendment>;

    /// What it has to say of a run that it does not want.
    fn unrecorded(&self, _request: &Request) -> Option<Amendment> {
        None
    }

    /// Whether it can fail a run that the test has passed.
    fn is_strict(&self) -> bool;
}

/// Makes the `run` of `request`, whose folder is `scratch`, while `observer` reads its recording.
pub(crate) fn observed<T>(
    observer: &dyn Observer,
    request: &Request,
    (scratch, job): (&Path, Option<&Job>),
    run: impl FnOnce() -> io::Result<T>,
) -> io::Result<(T, Option<Amendment>)> {
    let path = scratch.join(PIPE);
    rustix::fs::mknodat(CWD, &path, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0)?;
    let flags = OFlags::RDWR | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let pipe = File::from(rustix::fs::open(&path, flags, Mode::empty())?);
    job.map_or(Ok(()), |job| job.give(&path))?;
    // A smaller pipe only takes more turns.
    let _ = rustix::pipe::fcntl_setpipe_size(&pipe, PIPE_BYTES);
    let (end, goes_on) = io::pipe()?;
    let mut recording = BufReader::with_capacity(PIPE_BYTES, Pipe { file: pipe, end, left: None });
    thread::scope(|scope| {
        let reader = thread::Builder::new().spawn_scoped(scope, || {
            let read = std::panic::AssertUnwindSafe(|| observer.read(request, &mut recording));
            let amendment = std::panic::catch_unwind(read)
                .unwrap_or_else(|panic| Ok(unread(&*panic, observer.is_strict())));
            // A recording that its reader cannot cope with must not hold up the run.
            let _ = io::copy(&mut recording, &mut io::sink());
            amendment
        })?;
        let result = run();
        drop(goes_on);
        let amendment = reader.join().ok().transpose()?;
        Ok((result?, amendment))
    })
}

/// Reports the `panic` of a reader. A failure stands, and so does a pass unless the reader
/// `is_strict`: then nothing is known of it.
fn unread(panic: &(dyn Any + Send), is_strict: bool) -> Amendment {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    let why = text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("a panic");
    let why = protocol::harmless::line(why);
    let message = format!("grader failed to check this run's recording ({why}); please report it");
    Box::new(move |result| {
        if is_strict && result.passed() {
            result.ending = Ending::Failed(Failure::new(FailureKind::Internal, message));
        } else if let Some(record) = &mut result.record {
            record.warnings.push(message);
        }
    })
}

/// The pipe, up to the end of the run. A process that outlives the run may still hold it open.
struct Pipe {
    file: File,
    /// Its other end is closed when the run is over.
    end: PipeReader,
    /// Bytes that may still be read since then.
    left: Option<usize>,
}

impl Read for Pipe {
    fn read(&mut self, to: &mut [u8]) -> io::Result<usize> {
        if self.left.is_none() {
            let mut both =
                [PollFd::new(&self.file, PollFlags::IN), PollFd::new(&self.end, PollFlags::IN)];
            rustix::io::retry_on_intr(|| poll(&mut both, None))?;
            self.left = (!both[1].revents().is_empty()).then_some(PIPE_BYTES);
        }
        let most = self.left.map_or(to.len(), |left| left.min(to.len()));
        let count = match self.file.read(&mut to[..most]) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => 0,
            read => read?,
        };
        self.left = self.left.map(|left| left - count);
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Log;

    #[test]
    fn a_panic_of_a_strict_reader_voids_a_pass_and_excuses_no_failure() {
        let amended = |ending| {
            let (clock, exit, log) = (protocol::Clock::Sim, String::new(), Log::new(0));
            let (cause, record, pages) = (None, None, Vec::new());
            let mut result =
                RunResult { clock, ending, cause, record, exit, wall_s: 0.0, log, pages };
            unread(&"an overflow", true)(&mut result);
            result.failure().cloned().expect("no pass")
        };
        let voided = amended(Ending::Passed);
        assert_eq!(voided.kind, FailureKind::Internal);
        assert!(voided.message.contains("(an overflow)"), "{}", voided.message);
        let own = Failure::new(FailureKind::Safety, "two leaders");
        assert_eq!(amended(Ending::Failed(own.clone())), own);
    }
}
