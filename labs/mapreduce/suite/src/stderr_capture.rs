//! Captures the lines that a process prints to standard error, while the process runs. Also copies
//! the lines that it prints to standard output.

use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Read};
use std::sync::Arc;

use labkit::bookkeeping::Lock;
use labrt::load::Stopwatch;
use labrt::thread;
use labrt::time::Duration;
use protocol::trace::stderr::{FRAME_PREFIX, Panic};

use super::activity::Activity;

/// Maximum number of recent lines that are stored for each process.
const MAX_LINES: usize = 20;
/// Maximum length of a stored line in bytes. A longer line is split into several lines.
const MAX_LINE_BYTES: u64 = 1000;

/// Maximum time to wait for the remaining output of a process that has exited. The timeout is
/// needed because a child of that process may keep the pipe open.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// The most recent lines that a process has printed to standard error. Every line is also copied to
/// the judge's standard error, with the name of the process as a prefix.
#[derive(Clone)]
pub(super) struct StderrCapture(Arc<Lock<CapturedLines>>);

#[derive(Default)]
struct CapturedLines {
    recent: VecDeque<String>,
    /// The first panic that the process printed. Later panics are ignored, because they are usually
    /// consequences of the first panic.
    panic: Option<Panic>,
    /// The submission's stack frames at the first panic.
    frames: Vec<String>,
    panic_count: usize,
    is_closed: bool,
}

impl StderrCapture {
    /// Spawns a thread that reads lines from `pipe` until the pipe is closed.
    pub(super) fn new(name: &str, pipe: impl Read + Send + 'static, activity: &Activity) -> Self {
        let lines = Arc::new(Lock::new(CapturedLines::default()));
        let (name, activity, shared_lines) =
            (name.to_owned(), activity.clone(), Arc::clone(&lines));
        thread::spawn(move || {
            copy_lines(&name, pipe, &activity, |line| shared_lines.lock().add(line));
            shared_lines.lock().is_closed = true;
        });
        Self(lines)
    }

    /// Waits until the pipe is closed, for at most `DRAIN_TIMEOUT`. Call this method after the
    /// process has exited.
    pub(super) fn wait_for_eof(&self) {
        let start = Stopwatch::start();
        while !self.0.lock().is_closed && !start.has_exceeded(DRAIN_TIMEOUT) {
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Returns the first panic that the process printed, if there was any.
    pub(super) fn panic(&self) -> Option<Panic> {
        self.0.lock().panic.clone()
    }

    /// Returns the submission's stack frames at the first panic, innermost first.
    pub(super) fn panic_frames(&self) -> Vec<String> {
        self.0.lock().frames.clone()
    }

    /// Returns the last non-blank line that the process printed.
    pub(super) fn last_line(&self) -> Option<String> {
        self.0.lock().recent.iter().rev().find(|line| !line.trim().is_empty()).cloned()
    }
}

impl CapturedLines {
    fn add(&mut self, line: String) {
        if let Some(frame) = line.strip_prefix(FRAME_PREFIX) {
            if self.panic_count == 1 && self.frames.len() < MAX_LINES {
                self.frames.push(frame.to_owned());
            }
            return;
        }
        if let Some(panic) = Panic::read(&[&line]) {
            self.panic_count += 1;
            self.panic.get_or_insert(panic);
        }
        self.recent.push_back(line);
        if self.recent.len() > MAX_LINES {
            self.recent.pop_front();
        }
    }
}

/// Spawns a thread that copies the standard output of the process `name` until `pipe` is closed.
pub(super) fn copy_stdout(name: &str, pipe: impl Read + Send + 'static, activity: &Activity) {
    let (name, activity) = (name.to_owned(), activity.clone());
    thread::spawn(move || copy_lines(&name, pipe, &activity, drop));
}

/// Copies each line from `pipe` to the judge's standard error, to `activity` and to `on_line`.
fn copy_lines(name: &str, pipe: impl Read, activity: &Activity, on_line: impl Fn(String)) {
    let mut pipe = BufReader::new(pipe);
    while let Some(line) = read_line(&mut pipe) {
        // Build the whole line first, because `eprint!` writes each of its parts separately.
        let text = format!("{name}: {line}\n");
        eprint!("{text}");
        activity.record_print(name, &line);
        on_line(line);
    }
}

/// Reads the next line, up to `MAX_LINE_BYTES` bytes. Returns `None` at the end of the stream or
/// after a read error.
fn read_line(pipe: &mut impl BufRead) -> Option<String> {
    let mut line = Vec::new();
    match pipe.take(MAX_LINE_BYTES).read_until(b'\n', &mut line) {
        Ok(1..) => Some(String::from_utf8_lossy(line.trim_ascii_end()).into_owned()),
        Ok(0) | Err(_) => None,
    }
}
