//! Reads the standard output and the standard error of a run's process without blocking.

use std::io::{self, PipeReader, Stderr};
use std::os::fd::{AsFd, BorrowedFd};

use protocol::{MAX_RECORD_BYTES, harmless};
use rustix::buffer::spare_capacity;
use rustix::io::Errno;

use crate::live_log::LiveLog;
use crate::process::Process;
use crate::{Allowance, Log, worker};

const CHUNK_BYTES: usize = 64 << 10;

/// Maximum number of chunks to read from a pipe after the process has exited. This is more than a
/// pipe's buffer can contain.
const MAX_FINAL_CHUNKS: usize = 64;

/// Collects the record and the log of a run from the pipes of its process.
pub(crate) struct OutputReader<'a> {
    stdout: OutputPipe<'a>,
    stderr: OutputPipe<'a>,
    /// The standard output so far, truncated slightly above [`MAX_RECORD_BYTES`].
    record: Vec<u8>,
    sanitizer: harmless::Stream,
    log: Log,
    live_log: Option<LiveLog<Stderr>>,
}

impl<'a> OutputReader<'a> {
    pub(crate) fn new(child: &'a Process, allowance: &Allowance) -> Self {
        Self {
            stdout: OutputPipe::new(&child.stdout),
            stderr: OutputPipe::new(&child.stderr),
            record: Vec::new(),
            sanitizer: harmless::Stream::default(),
            log: Log::new(allowance.log_bytes),
            live_log: allowance.live_log.then(|| LiveLog::new(io::stderr())),
        }
    }

    /// Returns the pipes from which more data may arrive.
    pub(crate) fn open_pipes(&self) -> impl Iterator<Item = BorrowedFd<'_>> {
        self.stdout.fd.into_iter().chain(self.stderr.fd)
    }

    /// Returns whether any data has been read from the standard output.
    pub(crate) fn has_stdout(&self) -> bool {
        !self.record.is_empty()
    }

    /// Returns whether the standard output ends with a worker's announcement that it is ready for
    /// another run. If so, only the record is kept.
    pub(crate) fn take_ready_mark(&mut self) -> bool {
        self.record.ends_with(worker::READY) && self.record.pop().is_some()
    }

    /// Reads at most one chunk of available data from each pipe. Returns whether there was any.
    pub(crate) fn read_chunk(&mut self) -> bool {
        let output = self.stdout.read_chunk();
        if self.record.len() <= MAX_RECORD_BYTES {
            self.record.extend_from_slice(output);
        }
        let has_output = !output.is_empty();
        let log_output = self.stderr.read_chunk();
        if log_output.is_empty() {
            return has_output;
        }
        let text = self.sanitizer.take(log_output);
        self.append_to_log(&text);
        true
    }

    /// Reads the data that a finished run has left in the pipes. Returns the standard output and
    /// the sanitized log.
    pub(crate) fn finish(mut self) -> (Vec<u8>, Log) {
        for _ in 0..MAX_FINAL_CHUNKS {
            if !self.read_chunk() {
                break;
            }
        }
        let text = self.sanitizer.end();
        self.append_to_log(&text);
        (self.record, self.log)
    }

    fn append_to_log(&mut self, text: &str) {
        self.log.push(text.as_bytes());
        if let Some(live_log) = &mut self.live_log {
            live_log.show(text);
        }
    }
}

/// The non-blocking read end of a pipe from the run's process.
struct OutputPipe<'a> {
    /// `None` if the pipe is closed or cannot be read.
    fd: Option<BorrowedFd<'a>>,
    buffer: Vec<u8>,
}

impl<'a> OutputPipe<'a> {
    fn new(pipe: &'a PipeReader) -> Self {
        Self { fd: Some(pipe.as_fd()), buffer: Vec::with_capacity(CHUNK_BYTES) }
    }

    /// Returns the next chunk of data. The chunk is empty if no data is available.
    fn read_chunk(&mut self) -> &[u8] {
        self.buffer.clear();
        while let Some(fd) = self.fd {
            match rustix::io::read(fd, spare_capacity(&mut self.buffer)) {
                Ok(1..) | Err(Errno::AGAIN) => break,
                Err(Errno::INTR) => {}
                Ok(0) | Err(_) => self.fd = None,
            }
        }
        &self.buffer
    }
}
