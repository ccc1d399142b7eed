//! Catches panics in lab threads, and converts them to failures of the run.

use std::any::Any;
use std::cell::{LazyCell, RefCell};
use std::panic::{self, AssertUnwindSafe, Location, PanicHookInfo};
use std::sync::Once;

use protocol::trace::stderr;

use crate::context;
use crate::os::{self, Frames};
use crate::thread;
use crate::verdict::{RuntimeFailure, VerdictKind, unwritten};
use crate::world::{self, EndReason};

/// A panic that a lab thread did not catch.
#[derive(Clone, Debug)]
pub(crate) struct Panic {
    /// The name that the thread had when it panicked. Unwinding can change the name, for example
    /// from `server 1/main` to `main`.
    thread: String,
    message: String,
    /// Source location of the panic. `None` if the location is unknown, or is in the standard
    /// library, a dependency or the runtime.
    location: Option<String>,
    frames: Option<Box<Frames>>,
}

thread_local! {
    /// The two most recent panics that the panic hook saw on this OS thread, with the older panic
    /// first.
    static RECENT_PANICS: RefCell<(Option<Panic>, Option<Panic>)> =
        const { RefCell::new((None, None)) };
}

thread_local! {
    /// The failure to report for the panic that is about to make the standard library abort.
    static ABORT_FAILURE: RefCell<Option<RuntimeFailure>> = const { RefCell::new(None) };
}

impl Panic {
    fn capture(thread: String, info: &PanicHookInfo<'_>) -> Self {
        Self {
            thread,
            message: panic_message(info.payload()),
            location: info.location().and_then(os::format_panic_location),
            frames: Some(Box::new(Frames::capture())),
        }
    }

    fn without_location(message: String) -> Self {
        Self { thread: thread::label(), message, location: None, frames: None }
    }

    /// Converts the panic to a failure.
    pub(crate) fn into_verdict(self) -> RuntimeFailure {
        let mut verdict = match unwritten(&self.message) {
            // Omit the thread's name, because it does not help to identify the unimplemented code.
            Some(message) => RuntimeFailure::new(VerdictKind::NotImplemented, message),
            None => RuntimeFailure::new(
                VerdictKind::Panic,
                format!("{} panicked: {}", self.thread, self.message),
            ),
        };
        // The same panic can happen in threads with different names.
        verdict.key = protocol::FailureKey::from_text(&self.message);
        let verdict = match &self.frames {
            Some(frames) => verdict.with_backtrace(frames),
            None => verdict,
        };
        match self.location {
            Some(location) => verdict.with_location(location),
            None => verdict,
        }
    }
}

/// Runs `job`. If it panics, catches the panic and returns it as the error.
pub(crate) fn catch_panic(job: impl FnOnce()) -> Result<(), Panic> {
    panic::catch_unwind(AssertUnwindSafe(job)).map_err(|payload| {
        let message = panic_message(&*payload);
        // Leak the payload, because its destructor could panic too.
        std::mem::forget(payload);
        // Use the recorded panic only if its message matches. `resume_unwind` bypasses the panic
        // hook, so the last recorded panic may be a different one.
        let recorded = RECENT_PANICS.take().1.filter(|last| last.message == message);
        recorded.unwrap_or_else(|| Panic::without_location(message))
    })
}

/// Returns the failure for a thread that blocks in a destructor while it unwinds from a panic.
pub(crate) fn blocked_while_panicking(location: &'static Location<'static>) -> RuntimeFailure {
    let detail = format!(
        "while the thread was unwinding from this panic, a destructor (`drop`) blocked at \
         {location}"
    );
    last_panic().into_verdict().with_details(vec![detail])
}

fn last_panic() -> Panic {
    let unknown = || Panic::without_location("the panic message is not available".to_owned());
    RECENT_PANICS.take().1.unwrap_or_else(unknown)
}

/// Installs a panic hook that records each panic of a lab thread and prints one line, such as
/// `labrt: thread 'server 2/ticker' panicked at …`. Panics of other threads go to the previous
/// hook.
pub(crate) fn install_hook() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if context::is_lab_thread() {
                prepare_for_abort(info);
                record_panic(info);
            } else {
                previous(info);
            }
        }));
    });
}

fn record_panic(info: &PanicHookInfo<'_>) {
    let panic = Panic::capture(thread::label(), info);
    os::write_stderr(&format!("{}\n", log_line(&panic, None, info)));
    RECENT_PANICS.with_borrow_mut(|(previous, last)| *previous = last.replace(panic));
}

/// Prints a panic of an OS thread outside any run, followed by the submission's stack frames. Call
/// this function from a panic hook.
pub fn print_with_frames(info: &PanicHookInfo<'_>) {
    /// Size of the stack on which the debug information is read.
    const STACK_BYTES: usize = 8 << 20;
    let name = std::thread::current().name().unwrap_or("<unnamed>").to_owned();
    let panic = Panic::capture(name, info);
    let resolve = || crate::with_stack(STACK_BYTES, || panic.clone().into_verdict().looked_up());
    let failure = LazyCell::new(resolve);
    // Print the panic before the slow lookup if possible, because the process may soon be killed.
    let location = panic.location.clone().or_else(|| failure.location.clone());
    os::write_stderr(&format!("{}\n", log_line(&panic, location, info)));
    if unwritten(&panic.message).is_none() {
        for frame in &failure.details {
            os::write_stderr(&format!("{}{frame}\n", stderr::FRAME_PREFIX));
        }
    }
}

/// Returns the line that reports `panic` on standard error. `location` replaces the location in
/// `info`.
fn log_line(panic: &Panic, location: Option<String>, info: &PanicHookInfo<'_>) -> stderr::Panic {
    let location = location.or_else(|| info.location().map(ToString::to_string));
    stderr::Panic {
        thread: panic.thread.clone(),
        location: location.unwrap_or_else(|| "an unknown location".to_owned()),
        message: panic.message.clone(),
    }
}

/// Stores the failure to report if this panic will make the standard library abort.
///
/// The standard library panics again and then aborts in two cases. Either a destructor panics
/// during unwinding, or a panic reaches a function that cannot unwind. The failure cannot be
/// reported immediately, because the thread holds the lock of the panic hook and must not stop.
fn prepare_for_abort(info: &PanicHookInfo<'_>) {
    let text = panic_message(info.payload());
    if text.starts_with("panic in a function that cannot unwind") {
        ABORT_FAILURE.set(Some(last_panic().into_verdict()));
    } else if text.starts_with("panic in a destructor during cleanup")
        && let (Some(first), Some(last)) = RECENT_PANICS.take()
    {
        let location_text = last.location.unwrap_or_else(|| "an unknown location".to_owned());
        let message = last.message;
        let detail = format!(
            "while the thread was unwinding from this panic, a destructor (`drop`) also panicked \
             at {location_text}: {message}"
        );
        ABORT_FAILURE.set(Some(first.into_verdict().with_details(vec![detail])));
    }
}

/// Ends the run with the stored failure if the abort in progress was caused by a second panic.
/// Otherwise, does nothing.
pub(crate) fn end_instead_of_abort() {
    if context::is_lab_thread()
        && let Some(verdict) = ABORT_FAILURE.take()
    {
        world::end_with(EndReason::Verdict(verdict));
    }
}

fn panic_message(payload: &(dyn Any + Send)) -> String {
    if let Some(text) = payload.downcast_ref::<&str>() {
        (*text).to_owned()
    } else if let Some(text) = payload.downcast_ref::<String>() {
        text.clone()
    } else {
        "the panic payload is not a string".to_owned()
    }
}
