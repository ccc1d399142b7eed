//! Where `tracing` events go: to standard error, one line and one write each.
//!
//! The level must not change what a submission does. Evaluating or formatting an argument of its
//! own can lock, read the clock, allocate, and suites count its lines; so *every* event of a
//! submission is formatted, into a buffer that is reused, and the level only decides whether the
//! line is written. The toolkit's own events, some for each RPC, are free of all that: they are
//! formatted only to be seen, in a way that allocates nothing.
//!
//! Whoever wants them all gets every line of the submission's, whatever the level.

use std::cell::Cell;
use std::fmt::{self, Write};
use std::io::IoSlice;
use std::time::Duration;

use protocol::trace::log::{self, Target};
use tracing_core::field::{Field, Visit};
use tracing_core::span::{Attributes, Id, Record};
use tracing_core::{Dispatch, Event, Interest, Level, Metadata, Subscriber};

/// Is given every line of the submission's: how severe it is, and `target: message field=value`.
/// It must not call into labrt where that is a point of choice.
pub type Listener = Box<dyn Fn(log::Level, &str) + Send + Sync>;

/// Sends the events of this process to standard error from now on, as far as `vlevel` admits them,
/// and all of the submission's to `listener`. To be called once; the first call counts.
pub fn install(vlevel: u8, listener: Listener) {
    labapi::logged::begin();
    let log = Log { vlevel, listener };
    let _ = tracing_core::dispatcher::set_global_default(Dispatch::new(log));
}

struct Log {
    vlevel: u8,
    listener: Listener,
}

impl Log {
    /// From this verbosity on the network and the runtime are heard, too.
    const NETWORK: u8 = 11;

    /// Whether a line of this event is to be seen at this level.
    fn admits(&self, metadata: &Metadata<'_>) -> bool {
        let of_ours = OURS.iter().any(|name| is_in(metadata.target(), name));
        let needed = match *metadata.level() {
            _ if of_ours => Self::NETWORK,
            Level::TRACE => 3,
            Level::DEBUG => 2,
            _ => 1,
        };
        self.vlevel >= needed
    }
}

impl Subscriber for Log {
    fn register_callsite(&self, metadata: &'static Metadata<'static>) -> Interest {
        if self.enabled(metadata) { Interest::always() } else { Interest::never() }
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        !is_ours(metadata) || self.admits(metadata)
    }

    fn event(&self, event: &Event<'_>) {
        let metadata = event.metadata();
        if is_ours(metadata) {
            network_line(event);
        } else {
            self.lab_line(event, self.admits(metadata));
        }
    }

    // Lab threads share the OS thread's idea of the current span, so spans say nothing here; a
    // line's thread label does.
    fn new_span(&self, _span: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }
    fn record(&self, _span: &Id, _values: &Record<'_>) {}
    fn record_follows_from(&self, _span: &Id, _follows: &Id) {}
    fn enter(&self, _span: &Id) {}
    fn exit(&self, _span: &Id) {}
}

/// Whether the event comes from code of ours, whatever target it names.
fn is_ours(metadata: &Metadata<'_>) -> bool {
    let module = metadata.module_path().unwrap_or_default();
    OURS.iter().any(|name| is_in(module, name))
}

/// The crates whose events are heard from [`Log::NETWORK`] on, and have no side effects.
const OURS: [&str; 2] = ["labrpc", "labrt"];

/// Whether `path` is that of the crate `name`, or of something in it.
fn is_in(path: &str, name: &str) -> bool {
    let rest = path.strip_prefix(name);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

thread_local! {
    /// The buffer of the last line of the lab's. An event that comes while another one is being
    /// formatted, from an argument that logs or that lets another lab thread run, finds none and
    /// makes its own.
    static LAB: Cell<Option<String>> = const { Cell::new(None) };
    /// The buffer of our own lines, and of the head of each line. Nothing comes between its taking
    /// and its return.
    static NETWORK: Cell<Option<String>> = const { Cell::new(None) };
}

type Buffer = std::thread::LocalKey<Cell<Option<String>>>;

/// Longer than any line of ours.
const BUFFER_BYTES: usize = 4096;

/// Makes the buffers of this thread, so that none is made at a moment that depends on the level. To
/// be called where a world begins.
pub fn prepare() {
    for buffer in [&LAB, &NETWORK] {
        put_back(buffer, take(buffer));
    }
}

fn take(buffer: &'static Buffer) -> String {
    let line = buffer.take();
    line.unwrap_or_else(|| String::with_capacity(BUFFER_BYTES))
}

fn put_back(buffer: &'static Buffer, mut line: String) {
    line.clear();
    buffer.set(Some(line));
}

impl Log {
    /// `virtual seconds  thread  LEVEL target: message field=value`
    fn lab_line(&self, event: &Event<'_>, seen: bool) {
        let mut line = take(&LAB);
        // Formatting an argument can take time.
        let time = labrt::world::elapsed();
        add_text(&mut line, event);
        labapi::logged::count();
        (self.listener)(severity(*event.metadata().level()), &line);
        if seen {
            let mut head = take(&NETWORK);
            add_head(&mut head, time, event);
            write_line(&head, &line);
            put_back(&NETWORK, head);
        }
        put_back(&LAB, line);
    }
}

/// The same for a line of ours, which is to be seen.
fn network_line(event: &Event<'_>) {
    let mut line = take(&NETWORK);
    add_head(&mut line, labrt::world::elapsed(), event);
    add_text(&mut line, event);
    write_line(&line, "");
    put_back(&NETWORK, line);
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

/// Adds the head of a line: the time, the thread's label and the level. It neither allocates nor
/// has a point of choice.
fn add_head(line: &mut String, time: Duration, event: &Event<'_>) {
    const LABEL_WIDTH: usize = 20;
    let (time_s, rest_us) = (time.as_secs(), time.subsec_micros());
    let _ = write!(line, "{time_s:5}.{rest_us:06} ");
    let label = line.len();
    let _ = labrt::thread::write_label(line);
    let width = LABEL_WIDTH.saturating_sub(line.len() - label);
    let _ = write!(line, "{:width$} {:<5} ", "", event.metadata().level().as_str());
}

/// Adds `target: message field=value`.
fn add_text(line: &mut String, event: &Event<'_>) {
    let _ = write!(line, "{}", Target(event.metadata().target()));
    event.record(&mut Fields(line));
}

struct Fields<'a>(&'a mut String);

impl Fields<'_> {
    fn add(&mut self, field: &Field, value: fmt::Arguments<'_>) {
        self.0.push(' ');
        if field.name() != "message" {
            self.0.extend([field.name(), "="]);
        }
        let _ = self.0.write_fmt(value);
    }
}

impl Visit for Fields<'_> {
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

/// Not through std's handle: that has a lock, which another lab thread may hold.
fn write_line(head: &str, text: &str) {
    let mut parts = [head, text, "\n"].map(|part| IoSlice::new(part.as_bytes()));
    let mut rest = &mut parts[..];
    while !rest.is_empty() {
        match rustix::io::writev(rustix::stdio::stderr(), rest) {
            Ok(written) => IoSlice::advance_slices(&mut rest, written),
            Err(rustix::io::Errno::INTR) => {}
            // Nobody reads the log; that is no reason to end a run.
            Err(_) => return,
        }
    }
}
