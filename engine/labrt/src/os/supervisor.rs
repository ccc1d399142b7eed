//! Watches a simulated world from another OS thread.
//!
//! A world that takes no step although its OS thread uses the processor is in an endless loop; one
//! that takes none although its OS thread sleeps waits for something outside labrt. Either way the
//! thread is interrupted by a signal and says where it is. Time is measured as the processor time
//! of that OS thread, so that a busy machine is not mistaken for a stuck program.

use std::ffi::{c_int, c_void};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::sync::{Mutex, Once, PoisonError};
use std::time::Duration;

use super::{Frames, overflow, processor, signals};
use crate::sim::Progress;
use crate::verdict::{RuntimeFailure, VerdictKind};
use crate::{context, foreign};

/// How often the world is looked at, in wall time.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// Processor time without a step that makes an endless loop.
pub(super) const LOOP_AFTER: Duration = Duration::from_secs(3);
/// Looks in a row that find the thread asleep without a step in between: 2 s.
const ASLEEP_LOOKS: u32 = 100;
/// How long an interrupted thread may take to say where it is.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);
/// The signal that interrupts a world; Rust programs use it for nothing else.
const SIGNAL: c_int = libc::SIGPROF;

/// A world on its own OS thread.
pub(crate) struct World<T> {
    result: Receiver<T>,
    thread: ThreadId,
}

#[derive(Clone, Copy)]
struct ThreadId(libc::pthread_t);

/// Where an interrupted thread was.
#[derive(Debug, Default)]
struct Place {
    label: Option<String>,
    caller: Option<String>,
    frames: Option<Frames>,
}

/// The answer of an interrupted thread: the calls on its stack, then its label and the place of its
/// last call into labrt.
static FRAMES: Mutex<Option<Frames>> = Mutex::new(None);
static KNOWN: Mutex<Option<(String, String)>> = Mutex::new(None);
static ANSWERED: AtomicBool = AtomicBool::new(false);

/// Starts `body` on a fresh OS thread. The thread stays when it has returned: destructors of
/// thread-local values of the program must not run after the end of its world.
///
/// # Panics
/// When the system refuses a thread.
pub(crate) fn start<T: Send + 'static>(body: impl FnOnce() -> T + Send + 'static) -> World<T> {
    install_handler();
    let (send_id, receive_id) = channel();
    let (send, result) = channel();
    std::thread::Builder::new()
        .name("world".into())
        .spawn(move || {
            overflow::install();
            #[cfg(target_os = "linux")]
            super::interpose::learn_parker();
            let _ = send_id.send(this_thread());
            let _ = send.send(body());
            loop {
                std::thread::park();
            }
        })
        .expect("an OS thread for the world");
    let thread = receive_id.recv().expect("the world's thread has started");
    World { result, thread }
}

impl<T> World<T> {
    /// Waits for the world to end; a verdict when it is stuck.
    pub(crate) fn watch(self, progress: &Progress) -> Result<T, RuntimeFailure> {
        let mut steps = progress.steps();
        let mut processor = processor_time(self.thread).unwrap_or_default();
        let mut worked = processor;
        let mut asleep = 0;
        let is_debugged = protocol::debugging::is_on();
        loop {
            match self.result.recv_timeout(LOOK_EVERY) {
                Ok(result) => return Ok(result),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => {
                    let message = "the world's own thread ended: a mistake in the runtime";
                    return Err(RuntimeFailure::new(VerdictKind::Panic, message));
                }
            }
            if let Some(frames) = foreign::seen() {
                // Such a world owns its process, so no other is interrupted after it.
                ONLY_STOPS.store(true, Ordering::Release);
                interrupt(self.thread);
                return Err(foreign_call(frames));
            }
            let Some(now) = processor_time(self.thread) else { continue };
            if progress.steps() != steps || progress.stands_still() || is_debugged {
                steps = progress.steps();
                processor = now;
                asleep = 0;
                continue;
            }
            if now.saturating_sub(processor) >= LOOP_AFTER {
                return Err(interrupt(self.thread).verdict(VerdictKind::EndlessLoop, &loops()));
            }
            asleep = if now == worked { asleep + 1 } else { 0 };
            worked = now;
            if asleep >= ASLEEP_LOOKS {
                // On a busy machine it may wait for nothing but its turn. Our looks take so little
                // that we always get ours.
                processor::take_a_turn();
                if processor_time(self.thread) == Some(worked) && progress.steps() == steps {
                    let place = interrupt(self.thread);
                    return Err(place.verdict(VerdictKind::BlockedOutside, BLOCKED_OUTSIDE));
                }
                asleep = 0;
            }
        }
    }
}

fn foreign_call(frames: &Frames) -> RuntimeFailure {
    let message = "labrt was called from an OS thread that the simulated world does not know; \
                   start threads with labrt::thread::spawn";
    RuntimeFailure::new(VerdictKind::ForeignThread, message).on_stack(frames)
}

/// What a thread in an endless loop does.
pub(super) fn loops() -> String {
    format!("has used the processor for {} s without calling into labrt", LOOP_AFTER.as_secs())
}

/// What a thread does that sleeps in the system.
pub(super) const BLOCKED_OUTSIDE: &str = "waits for something that the simulated clock cannot see; \
                                          use labrt's own threads, locks, channels and sleep";

impl Place {
    /// The verdict on the thread that was there, and did this.
    fn verdict(self, kind: VerdictKind, what: &str) -> RuntimeFailure {
        let label = self.label.as_deref().unwrap_or("a thread");
        let verdict = RuntimeFailure::new(kind, format!("{label} {what}"));
        let verdict = match self.caller {
            Some(caller) => verdict.at(caller),
            None => verdict,
        };
        match self.frames {
            Some(frames) => verdict.on_stack(&frames),
            None => verdict,
        }
    }
}

fn this_thread() -> ThreadId {
    // SAFETY: the call only names the calling thread.
    ThreadId(unsafe { libc::pthread_self() })
}

/// Processor time that the thread has used; none where the system does not say.
#[cfg(target_os = "linux")]
fn processor_time(thread: ThreadId) -> Option<Duration> {
    let mut clock = 0;
    // SAFETY: the world's thread never ends, so its id stays valid; the place is live.
    unsafe { libc::pthread_getcpuclockid(thread.0, &raw mut clock) };
    processor::on(clock)
}

#[cfg(not(target_os = "linux"))]
fn processor_time(_thread: ThreadId) -> Option<Duration> {
    None
}

fn install_handler() {
    static ONCE: Once = Once::new();
    // A lab thread may have little stack left.
    ONCE.call_once(|| {
        let _ = signals::handle(SIGNAL, answer, libc::SA_ONSTACK);
    });
}

/// Interrupts the world's thread for good and asks where it is. When it does not answer in time,
/// because it was interrupted in the allocator, say, some of it stays unknown.
fn interrupt(thread: ThreadId) -> Place {
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    let _one = ONE_AT_A_TIME.lock().unwrap_or_else(PoisonError::into_inner);
    ANSWERED.store(false, Ordering::Release);
    // SAFETY: the world's thread never ends, so its id is valid, and the handler is installed.
    unsafe { libc::pthread_kill(thread.0, SIGNAL) };
    let asked = std::time::Instant::now();
    while !ANSWERED.load(Ordering::Acquire) && asked.elapsed() < ANSWER_WITHIN {
        std::thread::sleep(Duration::from_millis(1));
    }
    let frames = FRAMES.lock().unwrap_or_else(PoisonError::into_inner).take();
    let known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner).take();
    let (label, last_call) = known.unzip();
    let caller = frames.and_then(|frames| frames.user_place()).or(last_call);
    Place { label, caller, frames }
}

/// Whether the thread is not asked where it is. A world that still makes steps may be between two
/// stacks, where a walk of its frames crashes.
static ONLY_STOPS: AtomicBool = AtomicBool::new(false);

/// Runs on the interrupted thread, which never goes on: its world has its verdict.
///
/// First comes what needs no allocator, since the thread may have been interrupted there; if the
/// rest hangs, [`interrupt`] does not wait for it for long.
extern "C" fn answer(_signal: c_int, _info: *mut libc::siginfo_t, thread: *mut c_void) {
    if !ONLY_STOPS.load(Ordering::Acquire) {
        // SAFETY: with SA_SIGINFO the kernel passes the state of the thread that it interrupted.
        let interrupted = unsafe { signals::program_counter(thread) };
        *FRAMES.lock().unwrap_or_else(PoisonError::into_inner) =
            Some(Frames::capture_interrupted(interrupted));
        let known = context::sim().and_then(crate::sim::Sim::try_describe);
        let known = known.map(|(label, at)| (label, at.to_string()));
        *KNOWN.lock().unwrap_or_else(PoisonError::into_inner) = known;
    }
    ANSWERED.store(true, Ordering::Release);
    loop {
        // SAFETY: `pause` only waits for a signal.
        unsafe { libc::pause() };
    }
}
