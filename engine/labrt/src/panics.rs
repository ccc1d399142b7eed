//! Catches panics in lab threads, and converts them to failures of the run.

use std::any::Any;
use std::cell::RefCell;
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
    /// Converts the panic to a failure. `label` is the name of the thread that panicked.
    pub(crate) fn into_verdict(self, label: &str) -> RuntimeFailure {
        let mut verdict = match unwritten(&self.message) {
            // Omit the thread's name, because it does not help to identify the unimplemented code.
            Some(message) => RuntimeFailure::new(VerdictKind::NotImplemented, message),
            None => RuntimeFailure::new(
                VerdictKind::Panic,
                format!("{label} panicked: {}", self.message),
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
        recorded.unwrap_or(Panic { message, location: None, frames: None })
    })
}

/// Returns the failure for a thread that blocks in a destructor while it unwinds from a panic.
pub(crate) fn blocked_while_panicking(
    label: &str,
    location: &'static Location<'static>,
) -> RuntimeFailure {
    let detail = format!(
        "while the thread was unwinding from this panic, a destructor (`drop`) blocked at \
         {location}"
    );
    last_panic().into_verdict(label).with_details(vec![detail])
}

fn last_panic() -> Panic {
    let message = || "the panic message is not available".to_owned();
    let unknown = || Panic { message: message(), location: None, frames: None };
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
    let message = panic_message(info.payload());
    let location_text =
        info.location().map_or_else(|| "an unknown location".to_owned(), ToString::to_string);
    let location = info.location().and_then(os::format_panic_location);
    let panic = stderr::Panic { thread: thread::label(), location: location_text, message };
    os::write_stderr(&format!("{panic}\n"));
    let message = panic.message;
    RECENT_PANICS.with_borrow_mut(|(previous, last)| {
        *previous =
            last.replace(Panic { message, location, frames: Some(Box::new(Frames::capture())) });
    });
}

/// Stores the failure to report if this panic will make the standard library abort.
///
/// The standard library panics again and then aborts in two cases. Either a destructor panics
/// during unwinding, or a panic reaches a function that cannot unwind. The failure cannot be
/// reported immediately, because the thread holds the lock of the panic hook and must not stop.
fn prepare_for_abort(info: &PanicHookInfo<'_>) {
    let text = panic_message(info.payload());
    if text.starts_with("panic in a function that cannot unwind") {
        ABORT_FAILURE.set(Some(last_panic().into_verdict(&thread::label())));
    } else if text.starts_with("panic in a destructor during cleanup")
        && let (Some(first), Some(last)) = RECENT_PANICS.take()
    {
        let location_text = last.location.unwrap_or_else(|| "an unknown location".to_owned());
        let message = last.message;
        let detail = format!(
            "while the thread was unwinding from this panic, a destructor (`drop`) also panicked \
             at {location_text}: {message}"
        );
        ABORT_FAILURE.set(Some(first.into_verdict(&thread::label()).with_details(vec![detail])));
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
