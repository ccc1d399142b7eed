//! Ctrl-C, SIGTERM and SIGHUP: the first one ends the work cleanly, the second one at once.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI32, Ordering};

use crossbeam_channel::{Receiver, Sender, bounded};
use runner::CancelToken;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use crate::exit::{self, Result, Stop};
use crate::machine;
use crate::terminal;

/// Whether, and by which signal, this process was asked to end.
#[derive(Clone, Debug)]
pub struct Interrupt {
    /// The first signal's number; 0 before it.
    signal: Arc<AtomicI32>,
    /// Whether Ctrl-C is meant for another program on our terminal.
    is_deaf: Arc<AtomicBool>,
    /// Cancelled by the first signal, or by whoever has seen enough.
    cancel: CancelToken,
    /// Cancelled by the first signal alone.
    aftermath: CancelToken,
    /// Disconnected by the first signal.
    receiver: Receiver<()>,
}

impl Interrupt {
    /// Starts to listen for signals, on a thread of its own.
    pub fn listen() -> Result<Self> {
        let failed = |error| machine::fault("cannot listen for signals", error);
        let signals = Signals::new([SIGINT, SIGTERM, SIGHUP]).map_err(failed)?;
        let (sender, receiver) = bounded(0);
        let cancel = CancelToken::new().map_err(failed)?;
        let aftermath = CancelToken::new().map_err(failed)?;
        let (signal, is_deaf) = Default::default();
        let interrupt = Self { signal, is_deaf, cancel, aftermath, receiver };
        let heard = interrupt.clone();
        let listener = std::thread::Builder::new();
        listener.spawn(move || heard.wait(signals, sender)).map_err(failed)?;
        Ok(interrupt)
    }

    fn wait(self, mut signals: Signals, sender: Sender<()>) {
        let mut sender = Some(sender);
        for signal in signals.forever() {
            if signal == SIGINT && self.is_deaf.load(Ordering::Acquire) {
                continue;
            }
            if sender.is_none() {
                terminal::keys::give_back();
                std::process::exit(i32::from(exit::interrupted(signal)));
            }
            // Whoever is woken asks which signal it was.
            self.signal.store(signal, Ordering::Release);
            sender = None;
            self.cancel.cancel();
            self.aftermath.cancel();
        }
    }

    /// Ignores Ctrl-C while `work` lasts, which lets a debugger have the terminal.
    #[doc(hidden)]
    pub fn without_ctrl_c<T>(&self, work: impl FnOnce() -> T) -> T {
        self.is_deaf.store(true, Ordering::Release);
        let result = work();
        self.is_deaf.store(false, Ordering::Release);
        result
    }

    /// Stops every run that was given it; the first signal cancels it.
    pub fn cancel(&self) -> &CancelToken {
        &self.cancel
    }

    /// The same for what is done when the runs are over, even where a failure has ended them.
    pub fn cancel_aftermath(&self) -> &CancelToken {
        &self.aftermath
    }

    /// Becomes ready (disconnected) with the first signal; never carries anything.
    pub fn receiver(&self) -> &Receiver<()> {
        &self.receiver
    }

    /// The first signal's number, if one came.
    pub fn signal(&self) -> Option<i32> {
        Some(self.signal.load(Ordering::Acquire)).filter(|&number| number != 0)
    }

    /// The end of a command that had nothing to report yet when the signal came.
    pub fn stop(&self) -> Stop {
        Stop::new(exit::interrupted(self.signal().unwrap_or(SIGINT)), "interrupted")
    }
}
