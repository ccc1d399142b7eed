//! Copies printed lines into the trace, as log events with the target `print`.
//!
//! The lines still go to standard error, so a run leaves the same output with and without a trace.
//! Copying allocates nothing here, so it does not move the memory that a submission gets.

use std::fmt::{self, Write};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use labrt::{guest, machine, thread, trace};
use protocol::trace::TraceEvent;
use protocol::trace::line::MOST_TEXT;
use protocol::trace::log::Level;

/// The beginning of a printed line's text in the trace.
pub const PREFIX: &str = "print: ";

/// Bytes that printed lines may take in a trace. The log reads four times as many, so they leave
/// room for the run's other events.
const MOST_BYTES: usize = 16 << 20;
/// Bytes that an event takes in a trace besides its text, roughly.
const EVENT_BYTES: usize = 128;
const LEFT_OUT: &str = "… too much was printed, and the rest is left out";

/// Bytes of [`MOST_BYTES`] that this process has used.
static USED: AtomicUsize = AtomicUsize::new(0);

/// Takes a printed line: the time on its thread's clock, that thread's label, and the text.
type Sink = Box<dyn Fn(Duration, &str, fmt::Arguments<'_>) + Send>;

/// Joins pieces to lines, since `eprintln!` and `dbg!` write each part of a line by itself.
struct Lines {
    /// The line so far.
    line: Vec<u8>,
    /// The number and the label of the thread that prints it.
    thread: u32,
    label: String,
    sink: Sink,
}

static LINES: Mutex<Option<Lines>> = Mutex::new(None);

/// Gives `sink` each line that a lab thread of this process prints, if the lines are `wanted`.
pub fn listen(wanted: bool, sink: Sink) {
    let (line, label) = (Vec::with_capacity(MOST_TEXT), String::with_capacity(MOST_TEXT));
    *LINES.lock().unwrap_or_else(PoisonError::into_inner) =
        Some(Lines { line, thread: 0, label, sink });
    if wanted {
        labrt::printing::listen(hear);
    }
}

/// Adds a line to this process's trace. The thread with `label` has printed it `at` this time on
/// the running thread's clock.
pub fn record(at: Duration, label: &str, line: &[u8]) {
    admit(line, |text| write(at, label, text));
}

/// The sink of a process that writes the trace itself.
pub fn write(at: Duration, label: &str, text: fmt::Arguments<'_>) {
    trace::relay(at, label, TraceEvent::Log, Level::Info.number().into(), text);
}

fn hear(bytes: &[u8]) {
    if USED.load(Ordering::Relaxed) > MOST_BYTES {
        return;
    }
    guest::check_stack();
    if let Some(lines) = &mut *LINES.lock().unwrap_or_else(PoisonError::into_inner) {
        lines.push(bytes);
    }
}

impl Lines {
    fn push(&mut self, bytes: &[u8]) {
        if self.thread != thread::ordinal() {
            self.finish();
        }
        self.thread = thread::ordinal();
        self.label.clear();
        let _ = thread::write_label(&mut self.label);
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.line.extend(piece.iter().take(MOST_TEXT - self.line.len()));
            if piece.ends_with(b"\n") {
                self.finish();
            }
        }
    }

    fn finish(&mut self) {
        admit(&self.line, |text| (self.sink)(machine::elapsed(), &self.label, text));
        self.line.clear();
    }
}

/// Gives `keep` the text of the event for `line`, unless that is blank or there is no room left.
/// The first line without room becomes a notice.
fn admit(line: &[u8], keep: impl FnOnce(fmt::Arguments<'_>)) {
    let line = line.trim_ascii_end();
    if line.is_empty() {
        return;
    }
    let bytes = line.len().min(MOST_TEXT) + EVENT_BYTES;
    let before = USED.fetch_add(bytes, Ordering::Relaxed);
    if before + bytes <= MOST_BYTES {
        keep(format_args!("{PREFIX}{}", fmt::from_fn(|f| write_lossy(f, line))));
    } else if before <= MOST_BYTES {
        keep(format_args!("{PREFIX}{LEFT_OUT}"));
    }
}

fn write_lossy(to: &mut impl Write, bytes: &[u8]) -> fmt::Result {
    bytes.utf8_chunks().try_for_each(|chunk| {
        to.write_str(chunk.valid())?;
        to.write_str(if chunk.invalid().is_empty() { "" } else { "\u{fffd}" })
    })
}
