//! Writes `tracing` events to standard error, with one line and one `write` call per event.
//!
//! The log level must not change the behavior of a submission. Evaluating or formatting a log
//! argument can take a lock, read the clock or allocate, and some suites count the logged lines.
//! The `Debug` and `Display` code of every event of the submission therefore runs, and the line's
//! buffer grows in the same way at every level. If nobody reads the line, its text is discarded.
//!
//! The toolkit's own events, several per RPC, have no such side effects. They are formatted only if
//! they are written, and formatting them does not allocate.
//!
//! If the run is [logged](labrpc::describe::is_logged), a listener receives every log line of the
//! submission, regardless of the level.

use std::cell::Cell;
use std::fmt::{self, Write};
use std::io::IoSlice;
use std::time::Duration;

use protocol::trace::log::{self, Target};
use tracing_core::field::{Field, Visit};
use tracing_core::span::{Attributes, Id, Record};
use tracing_core::{Dispatch, Event, Interest, Level, Metadata, Subscriber};

/// A callback that receives the severity and the text of every log line of the submission. The text
/// has the form `target: message field=value`. The callback must not call a `labrt` function that
/// is a scheduling point.
pub(crate) type Listener = Box<dyn Fn(log::Level, &str) + Send + Sync>;

/// Installs the global `tracing` subscriber. It writes the events that the verbosity `vlevel`
/// allows to standard error, and passes all events of the submission to `listener` if the run is
/// [logged](labrpc::describe::is_logged). Only the first call installs a subscriber.
pub fn install(vlevel: u8, listener: Listener) {
    labapi::logged::begin();
    let log = LogSubscriber { vlevel, listener };
    let _ = tracing_core::dispatcher::set_global_default(Dispatch::new(log));
}

struct LogSubscriber {
    vlevel: u8,
    listener: Listener,
}

impl LogSubscriber {
    /// Minimum verbosity at which the events of the network and the runtime are also written.
    const TOOLKIT_VERBOSITY: u8 = 11;

    /// Returns whether the verbosity is high enough to write an event with this `metadata`.
    fn should_write(&self, metadata: &Metadata<'_>) -> bool {
        let has_toolkit_target =
            TOOLKIT_CRATES.iter().any(|name| is_in_crate(metadata.target(), name));
        let min_verbosity = match *metadata.level() {
            _ if has_toolkit_target => Self::TOOLKIT_VERBOSITY,
            Level::TRACE => 3,
            Level::DEBUG => 2,
            _ => 1,
        };
        self.vlevel >= min_verbosity
    }
}

impl Subscriber for LogSubscriber {
    fn register_callsite(&self, metadata: &'static Metadata<'static>) -> Interest {
        if self.enabled(metadata) { Interest::always() } else { Interest::never() }
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        !is_from_toolkit(metadata) || self.should_write(metadata)
    }

    fn event(&self, event: &Event<'_>) {
        let metadata = event.metadata();
        if self.vlevel == 0 {
            // No line is written at this level, and the toolkit's events are disabled.
            self.log_submission_event(event, false);
        } else if is_from_toolkit(metadata) {
            log_toolkit_event(event);
        } else {
            self.log_submission_event(event, self.should_write(metadata));
        }
    }

    // Ignore spans, because all lab threads share the current span of one OS thread. The thread
    // label in each line identifies the thread instead.
    fn new_span(&self, _span: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }
    fn record(&self, _span: &Id, _values: &Record<'_>) {}
    fn record_follows_from(&self, _span: &Id, _follows: &Id) {}
    fn enter(&self, _span: &Id) {}
    fn exit(&self, _span: &Id) {}
}

/// Returns whether the event was emitted by a toolkit crate. This checks the module path, because
/// an event can specify any target.
fn is_from_toolkit(metadata: &Metadata<'_>) -> bool {
    let module = metadata.module_path().unwrap_or_default();
    TOOLKIT_CRATES.iter().any(|name| is_in_crate(module, name))
}

/// The crates whose log events have no side effects. Their events are written only at
/// [`LogSubscriber::TOOLKIT_VERBOSITY`] or above.
const TOOLKIT_CRATES: [&str; 2] = ["labrpc", "labrt"];

/// Returns whether the module path `path` belongs to the crate `name`.
fn is_in_crate(path: &str, name: &str) -> bool {
    let rest = path.strip_prefix(name);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

thread_local! {
    /// Reusable buffer for the submission's log lines. It is `None` while a line is being
    /// formatted. An event that occurs during that time allocates a new buffer. This happens if a
    /// log argument itself logs, or lets another lab thread run.
    static SUBMISSION_BUFFER: Cell<Option<String>> = const { Cell::new(None) };
    /// Reusable buffer for the toolkit's log lines and for the prefix of every line. No other event
    /// can occur while this buffer is in use.
    static TOOLKIT_BUFFER: Cell<Option<String>> = const { Cell::new(None) };
}

type Buffer = std::thread::LocalKey<Cell<Option<String>>>;

/// Initial capacity of a log line buffer. It is larger than any line that the toolkit logs.
const BUFFER_BYTES: usize = 4096;

/// Allocates the log buffers of this thread in advance, so that the time of the allocation does not
/// depend on the log level. Call this function at the start of a run.
pub fn prepare() {
    for buffer in [&SUBMISSION_BUFFER, &TOOLKIT_BUFFER] {
        return_buffer(buffer, take_buffer(buffer));
    }
}

fn take_buffer(buffer: &'static Buffer) -> String {
    let line = buffer.take();
    line.unwrap_or_else(|| String::with_capacity(BUFFER_BYTES))
}

fn return_buffer(buffer: &'static Buffer, mut line: String) {
    line.clear();
    buffer.set(Some(line));
}

impl LogSubscriber {
    /// Formats an event of the submission, and passes it to the listener if the run is logged. If
    /// `is_visible` is true, also writes it as `virtual seconds  thread  LEVEL target: message
    /// field=value`.
    fn log_submission_event(&self, event: &Event<'_>, is_visible: bool) {
        let is_logged = labrpc::describe::is_logged();
        let mut line = Line::new(take_buffer(&SUBMISSION_BUFFER), is_visible || is_logged);
        // Read the clock first, because formatting a log argument can take time.
        let time = is_visible.then(labrt::world::elapsed);
        line.append_event(event);
        labapi::logged::count();
        if is_logged {
            (self.listener)(severity(*event.metadata().level()), &line.text);
        }
        if let Some(time) = time {
            let mut prefix = take_buffer(&TOOLKIT_BUFFER);
            append_prefix(&mut prefix, time, event);
            write_line(&prefix, &line.text);
            return_buffer(&TOOLKIT_BUFFER, prefix);
        }
        return_buffer(&SUBMISSION_BUFFER, line.text);
    }
}

/// Formats an event of the toolkit and writes it to standard error.
#[cold]
fn log_toolkit_event(event: &Event<'_>) {
    let mut prefix = take_buffer(&TOOLKIT_BUFFER);
    append_prefix(&mut prefix, labrt::world::elapsed(), event);
    let mut line = Line::new(prefix, true);
    line.append_event(event);
    write_line(&line.text, "");
    return_buffer(&TOOLKIT_BUFFER, line.text);
}

fn severity(level: Level) -> log::Level {
    match level {
        Level::ERROR => log::Level::Error,
        Level::WARN => log::Level::Warn,
        Level::INFO => log::Level::Info,
        Level::DEBUG => log::Level::Debug,
        Level::TRACE => log::Level::Trace,
    }
}

/// Appends the prefix of a log line, which consists of the time, the thread's label and the level.
/// This function does not allocate and is not a scheduling point.
#[cold]
fn append_prefix(line: &mut String, time: Duration, event: &Event<'_>) {
    const LABEL_WIDTH: usize = 20;
    let (time_s, rest_us) = (time.as_secs(), time.subsec_micros());
    let _ = write!(line, "{time_s:5}.{rest_us:06} ");
    let label_start = line.len();
    let _ = labrt::thread::write_label(line);
    let width = LABEL_WIDTH.saturating_sub(line.len() - label_start);
    let _ = write!(line, "{:width$} {:<5} ", "", event.metadata().level().as_str());
}

/// A log line that is being formatted.
///
/// The buffer grows with `max_len`, and not with the text. A line whose text is discarded therefore
/// makes the same allocations as a line whose text is stored.
struct Line {
    text: String,
    /// An upper bound on the length of the text. It does not depend on `stores_text`.
    max_len: usize,
    stores_text: bool,
}

impl Line {
    fn new(text: String, stores_text: bool) -> Self {
        Self { max_len: text.len(), text, stores_text }
    }

    /// Appends the event's text, in the form `target: message field=value`.
    fn append_event(&mut self, event: &Event<'_>) {
        let target = event.metadata().target();
        self.append(target.len() + ":".len(), |text| write!(text, "{}", Target(target)));
        event.record(self);
    }

    /// Appends the text that comes before the value of the field `name`.
    fn append_name(&mut self, name: &str) {
        self.append(name.len() + " =".len(), |text| match name {
            "message" => text.write_char(' '),
            _ => write!(text, " {name}="),
        });
    }

    fn append_number(&mut self, number: u64) {
        const MAX_DIGITS: usize = u64::MAX.ilog10() as usize + 1;
        self.append(MAX_DIGITS, |text| write!(text, "{number}"));
    }

    /// Reserves `max_bytes`, and calls `write` if the text is stored. `write` must not append more
    /// than `max_bytes`, and must not run code of the submission.
    #[inline]
    fn append(&mut self, max_bytes: usize, write: impl FnOnce(&mut String) -> fmt::Result) {
        self.max_len += max_bytes;
        if self.max_len > self.text.capacity() {
            self.grow();
        }
        if self.stores_text {
            let _ = write(&mut self.text);
        }
    }

    #[cold]
    fn grow(&mut self) {
        self.text.reserve_exact(self.max_len.next_power_of_two() - self.text.len());
    }
}

impl Write for Line {
    fn write_str(&mut self, part: &str) -> fmt::Result {
        self.append(part.len(), |text| text.write_str(part));
        Ok(())
    }
}

impl Visit for Line {
    fn record_str(&mut self, field: &Field, value: &str) {
        self.append_name(field.name());
        let _ = self.write_str(value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.append_name(field.name());
        self.append_number(value);
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.append_name(field.name());
        let _ = write!(self, "{value:?}");
    }
}

/// Writes one line directly to the stderr file descriptor. `std::io::stderr` is not used, because
/// another lab thread may hold its lock.
fn write_line(prefix: &str, text: &str) {
    labrt::printing::note_output();
    let mut parts = [prefix, text, "\n"].map(|part| IoSlice::new(part.as_bytes()));
    let mut rest = &mut parts[..];
    while !rest.is_empty() {
        match rustix::io::writev(rustix::stdio::stderr(), rest) {
            Ok(written) => IoSlice::advance_slices(&mut rest, written),
            Err(rustix::io::Errno::INTR) => {}
            // Ignore the error, because a log without a reader should not end the run.
            Err(_) => return,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn discarded_log_line_grows_its_buffer_like_a_stored_line() {
        let [mut stored, mut discarded] =
            [true, false].map(|stores_text| Line::new(String::with_capacity(8), stores_text));
        let mut expected = String::new();
        for step in 0..300 {
            let number = u64::MAX >> (step % 64);
            let word = "é".repeat(step % 50);
            for line in [&mut stored, &mut discarded] {
                line.append_name("term");
                line.append_number(number);
                line.append_name("message");
                write!(line, "{word:?}").unwrap();
            }
            write!(expected, " term={number} {word:?}").unwrap();
            assert_eq!(stored.text.capacity(), discarded.text.capacity());
        }
        assert!(stored.text.capacity() > BUFFER_BYTES);
        assert_eq!((stored.text, discarded.text), (expected, String::new()));
    }
}
