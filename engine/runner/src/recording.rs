//! Reads the events of a run from a named pipe while the run executes.
//!
//! A judge that is written in another language cannot link the toolkit's checkers. The checkers
//! instead read the judge's recording on a separate thread of this process. The recording is
//! streamed, so it is not stored on disk or in memory.

use std::any::Any;
use std::fmt::Debug;
use std::fs::File;
use std::io::{self, BufRead, BufReader, PipeReader, Read};
use std::path::Path;
use std::thread;

use confine::Job;
use protocol::{Failure, FailureKind, Request, Warning};
use rustix::event::{PollFd, PollFlags, poll};
use rustix::fs::{CWD, FileType, Mode, OFlags};

use crate::{Ending, RunResult};

/// File name of the recording pipe in the run's temporary folder. The judge opens the pipe and then
/// unlinks it.
const PIPE_NAME: &str = "grader-recording";
/// Capacity of the recording pipe and of its read buffer, in bytes.
const PIPE_BYTES: usize = 256 << 10;

/// A callback that updates the result of a run with the findings from the run's recording.
pub type Amendment = Box<dyn FnOnce(&mut RunResult) + Send>;

/// Reads and checks the event recordings of a program's runs.
pub trait Observer: Debug + Send + Sync {
    /// Converts `request` to the form that the program's judge expects.
    ///
    /// # Errors
    /// Fails if the judge cannot execute the requested run.
    fn translate(&self, _request: &mut Request) -> io::Result<()> {
        Ok(())
    }

    /// Returns whether the run for `request` should be recorded.
    fn wants(&self, request: &Request) -> bool;

    /// Reads the `recording` of a run while the run executes, and writes a trace if `request` asks
    /// for one. Returns a callback that updates the run's result.
    ///
    /// # Errors
    /// Fails if the trace cannot be written.
    fn read(&self, request: &Request, recording: &mut dyn BufRead) -> io::Result<Amendment>;

    /// Called for a run that was not recorded. May return a callback that updates the run's result.
    fn unrecorded(&self, _request: &Request) -> Option<Amendment> {
        None
    }

    /// Returns a copy of `request` that asks for a more detailed recording. Returns `None` if more
    /// details cannot help to explain the failure in `result`. Because failed runs are repeated in
    /// this way, runs that pass avoid the cost of the detailed recording.
    fn explaining_request(&self, _request: &Request, _result: &RunResult) -> Option<Request> {
        None
    }

    /// Returns whether this observer can fail a run that passed its test.
    fn is_strict(&self) -> bool;

    /// Returns whether this observer expects to find a Raft in the run for `request`, and fails the
    /// run if that Raft violates a property.
    fn enforces_raft_safety(&self, _request: &Request) -> bool {
        false
    }
}

/// Calls `run` while `observer` reads the run's recording on another thread. The recording pipe is
/// created in the folder `scratch`.
pub(crate) fn run_with_observer<T>(
    observer: &dyn Observer,
    request: &Request,
    scratch: &Path,
    job: Option<&Job>,
    run: impl FnOnce() -> io::Result<T>,
) -> io::Result<(T, Option<Amendment>)> {
    let path = scratch.join(PIPE_NAME);
    rustix::fs::mknodat(CWD, &path, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0)?;
    let flags = OFlags::RDWR | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let pipe = File::from(rustix::fs::open(&path, flags, Mode::empty())?);
    job.map_or(Ok(()), |job| job.transfer_ownership(&path))?;
    // Ignore errors, because a smaller pipe only causes more context switches.
    let _ = rustix::pipe::fcntl_setpipe_size(&pipe, PIPE_BYTES);
    let (stop_reader, stop_writer) = io::pipe()?;
    let mut recording = BufReader::with_capacity(
        PIPE_BYTES,
        RecordingPipe { file: pipe, stop_reader, remaining_bytes: None },
    );
    thread::scope(|scope| {
        let reader = thread::Builder::new().spawn_scoped(scope, || {
            let read = std::panic::AssertUnwindSafe(|| observer.read(request, &mut recording));
            let amendment = std::panic::catch_unwind(read)
                .unwrap_or_else(|panic| Ok(report_observer_panic(&*panic, observer.is_strict())));
            // Drain the pipe, so that the run does not block if the observer has stopped reading.
            let _ = io::copy(&mut recording, &mut io::sink());
            amendment
        })?;
        let result = run();
        drop(stop_writer);
        let amendment = reader.join().ok().transpose()?;
        Ok((result?, amendment))
    })
}

/// Returns an update that reports the observer's `panic` in the run's result. A failed run stays
/// failed. A passed run becomes an internal error if the observer `is_strict`, and otherwise gets a
/// warning.
fn report_observer_panic(panic: &(dyn Any + Send), is_strict: bool) -> Amendment {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    let reason = text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("a panic");
    let reason = protocol::harmless::line(reason);
    let message = format!(
        "`grader` could not check the recorded events of this run ({reason}). Please report this \
         as a bug in `grader`"
    );
    Box::new(move |result| {
        if is_strict && result.passed() {
            result.ending = Ending::Failed(Failure::new(FailureKind::Internal, message));
        } else if let Some(record) = &mut result.record {
            record.warnings.push(Warning::about_environment("checkers", message));
        }
    })
}

/// A reader for the recording pipe that reaches end-of-file when the run ends, even if a leftover
/// process still has the pipe open.
struct RecordingPipe {
    file: File,
    /// A pipe whose write end is closed when the run ends.
    stop_reader: PipeReader,
    /// Number of bytes that may still be read after the run has ended. `None` while the run is in
    /// progress.
    remaining_bytes: Option<usize>,
}

impl Read for RecordingPipe {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.remaining_bytes.is_none() {
            let mut poll_fds = [
                PollFd::new(&self.file, PollFlags::IN),
                PollFd::new(&self.stop_reader, PollFlags::IN),
            ];
            rustix::io::retry_on_intr(|| poll(&mut poll_fds, None))?;
            self.remaining_bytes = (!poll_fds[1].revents().is_empty()).then_some(PIPE_BYTES);
        }
        let max_len =
            self.remaining_bytes.map_or(buffer.len(), |remaining| remaining.min(buffer.len()));
        let count = match self.file.read(&mut buffer[..max_len]) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => 0,
            result => result?,
        };
        self.remaining_bytes = self.remaining_bytes.map(|remaining| remaining - count);
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn observer_panic_turns_only_a_passed_run_into_an_internal_error() {
        let amended = |ending| {
            let mut result = RunResult::without_process(protocol::Clock::Sim, ending);
            report_observer_panic(&"an overflow", true)(&mut result);
            result.failure().cloned().expect("no pass")
        };
        let internal_error = amended(Ending::Passed);
        assert_eq!(internal_error.kind, FailureKind::Internal);
        assert!(internal_error.message.contains("(an overflow)"), "{}", internal_error.message);
        let safety_failure = Failure::new(FailureKind::Safety, "two leaders");
        assert_eq!(amended(Ending::Failed(safety_failure.clone())), safety_failure);
    }
}
