//! Writes `tracing` events to standard error, with one line and one `write` call per event.
//!
//! The log level must not change the behavior of a submission. Evaluating or formatting a log
//! argument can take a lock, read the clock or allocate, and some suites count the logged lines.
//! Every event of the submission is therefore formatted into a reusable buffer. The level decides
//! only whether the line is written.
//!
//! The toolkit's own events, several per RPC, have no such side effects. They are formatted only if
//! they are written, and formatting them does not allocate.
//!
//! A listener receives every log line of the submission, regardless of the level.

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
/// allows to standard error, and passes all events of the submission to `listener`. Only the first
/// call installs a subscriber.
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
        if is_from_toolkit(metadata) {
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
    /// Formats an event of the submission and passes it to the listener. If `is_visible` is true,
    /// also writes it as `virtual seconds  thread  LEVEL target: message field=value`.
    fn log_submission_event(&self, event: &Event<'_>, is_visible: bool) {
        let mut line = take_buffer(&SUBMISSION_BUFFER);
        // Read the clock first, because formatting a log argument can take time.
        let time = labrt::world::elapsed();
        append_text(&mut line, event);
        labapi::logged::count();
        (self.listener)(severity(*event.metadata().level()), &line);
        if is_visible {
            let mut prefix = take_buffer(&TOOLKIT_BUFFER);
            append_prefix(&mut prefix, time, event);
            write_line(&prefix, &line);
            return_buffer(&TOOLKIT_BUFFER, prefix);
        }
        return_buffer(&SUBMISSION_BUFFER, line);
    }
}

/// Formats an event of the toolkit and writes it to standard error.
fn log_toolkit_event(event: &Event<'_>) {
    let mut line = take_buffer(&TOOLKIT_BUFFER);
    append_prefix(&mut line, labrt::world::elapsed(), event);
    append_text(&mut line, event);
    write_line(&line, "");
    return_buffer(&TOOLKIT_BUFFER, line);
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
fn append_prefix(line: &mut String, time: Duration, event: &Event<'_>) {
    const LABEL_WIDTH: usize = 20;
    let (time_s, rest_us) = (time.as_secs(), time.subsec_micros());
    let _ = write!(line, "{time_s:5}.{rest_us:06} ");
    let label_start = line.len();
    let _ = labrt::thread::write_label(line);
    let width = LABEL_WIDTH.saturating_sub(line.len() - label_start);
    let _ = write!(line, "{:width$} {:<5} ", "", event.metadata().level().as_str());
}

/// Appends the event's text to `line`, in the form `target: message field=value`.
fn append_text(line: &mut String, event: &Event<'_>) {
    let _ = write!(line, "{}", Target(event.metadata().target()));
    event.record(&mut FieldWriter(line));
}

struct FieldWriter<'a>(&'a mut String);

impl FieldWriter<'_> {
    fn add(&mut self, field: &Field, value: fmt::Arguments<'_>) {
        self.0.push(' ');
        if field.name() != "message" {
            self.0.extend([field.name(), "="]);
        }
        let _ = self.0.write_fmt(value);
    }
}

impl Visit for FieldWriter<'_> {
    fn record_str(&mut self, field: &Field, value: &str) {
        self.add(field, format_args!("{value}"));
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.add(field, format_args!("{value}"));
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.add(field, format_args!("{value:?}"));
    }
}

/// Writes one line directly to the stderr file descriptor. `std::io::stderr` is not used, because
/// another lab thread may hold its lock.
fn write_line(prefix: &str, text: &str) {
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
