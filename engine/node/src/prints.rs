//! Copies printed lines into the trace, as log events with the target `print`.
//!
//! The lines are still written to standard error, so a run has the same output with and without a
//! trace. This module does not allocate while it copies, so tracing does not change the addresses
//! of the submission's allocations.

use std::fmt::{self, Write};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use labrt::{guest, machine, thread, trace};
use protocol::trace::TraceEvent;
use protocol::trace::line::MAX_TEXT_BYTES;
use protocol::trace::log::Level;

/// The prefix that marks a printed line in the trace.
pub const PREFIX: &str = "print: ";

/// Maximum number of bytes that printed lines may occupy in a trace. The log viewer reads four
/// times this amount, which leaves room for the run's other events.
const MAX_TOTAL_BYTES: usize = 16 << 20;
/// Approximate size of a trace event in bytes, excluding its text.
const EVENT_OVERHEAD_BYTES: usize = 128;
const TRUNCATION_NOTICE: &str =
    "… the submission printed too much, so the trace omits the remaining printed lines";

/// Number of bytes that this process has counted toward [`MAX_TOTAL_BYTES`].
static USED_BYTES: AtomicUsize = AtomicUsize::new(0);

/// A callback that receives a printed line. Its arguments are the time on the printing thread's
/// clock, the thread's label, and the text.
type Sink = Box<dyn Fn(Duration, &str, fmt::Arguments<'_>) + Send>;

/// Joins printed fragments into lines, because `eprintln!` and `dbg!` write each part of a line
/// separately.
struct LineAssembler {
    /// The bytes of the current line, which is not complete yet.
    line: Vec<u8>,
    /// Ordinal number of the thread that is printing the current line.
    thread_ordinal: u32,
    label: String,
    sink: Sink,
}

static LINE_ASSEMBLER: Mutex<Option<LineAssembler>> = Mutex::new(None);

/// Passes each line that a lab thread of this process prints to `sink`. No lines are passed if
/// `is_enabled` is false.
pub fn listen(is_enabled: bool, sink: Sink) {
    let (line, label) = (Vec::with_capacity(MAX_TEXT_BYTES), String::with_capacity(MAX_TEXT_BYTES));
    *LINE_ASSEMBLER.lock().unwrap_or_else(PoisonError::into_inner) =
        Some(LineAssembler { line, thread_ordinal: 0, label, sink });
    if is_enabled {
        labrt::printing::listen(on_print);
    }
}

/// Adds a printed `line` to this process's trace. `label` identifies the thread that printed the
/// line. `at` is the time of printing, on the clock of the running thread.
pub fn record(at: Duration, label: &str, line: &[u8]) {
    emit_within_limit(line, |text| write(at, label, text));
}

/// Writes a printed line directly to the trace. A process that writes the trace itself passes this
/// function to `listen`.
pub fn write(at: Duration, label: &str, text: fmt::Arguments<'_>) {
    trace::relay(at, label, TraceEvent::Log, Level::Info.number().into(), text);
}

fn on_print(bytes: &[u8]) {
    if USED_BYTES.load(Ordering::Relaxed) > MAX_TOTAL_BYTES {
        return;
    }
    guest::check_stack();
    if let Some(assembler) = &mut *LINE_ASSEMBLER.lock().unwrap_or_else(PoisonError::into_inner) {
        assembler.push(bytes);
    }
}

impl LineAssembler {
    fn push(&mut self, bytes: &[u8]) {
        if self.thread_ordinal != thread::ordinal() {
            self.flush_line();
        }
        self.thread_ordinal = thread::ordinal();
        self.label.clear();
        let _ = thread::write_label(&mut self.label);
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.line.extend(piece.iter().take(MAX_TEXT_BYTES - self.line.len()));
            if piece.ends_with(b"\n") {
                self.flush_line();
            }
        }
    }

    fn flush_line(&mut self) {
        emit_within_limit(&self.line, |text| (self.sink)(machine::elapsed(), &self.label, text));
        self.line.clear();
    }
}

/// Calls `emit` with the trace text for `line`, unless the line is blank. The total size of all
/// lines is limited to [`MAX_TOTAL_BYTES`]. The line that crosses the limit is replaced by a
/// truncation notice, and later lines are dropped.
fn emit_within_limit(line: &[u8], emit: impl FnOnce(fmt::Arguments<'_>)) {
    let line = line.trim_ascii_end();
    if line.is_empty() {
        return;
    }
    let bytes = line.len().min(MAX_TEXT_BYTES) + EVENT_OVERHEAD_BYTES;
    let before = USED_BYTES.fetch_add(bytes, Ordering::Relaxed);
    if before + bytes <= MAX_TOTAL_BYTES {
        emit(format_args!("{PREFIX}{}", fmt::from_fn(|f| write_lossy(f, line))));
    } else if before <= MAX_TOTAL_BYTES {
        emit(format_args!("{PREFIX}{TRUNCATION_NOTICE}"));
    }
}

fn write_lossy(writer: &mut impl Write, bytes: &[u8]) -> fmt::Result {
    bytes.utf8_chunks().try_for_each(|chunk| {
        writer.write_str(chunk.valid())?;
        writer.write_str(if chunk.invalid().is_empty() { "" } else { "\u{fffd}" })
    })
}
