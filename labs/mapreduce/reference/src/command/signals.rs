//! Handles Ctrl-C (SIGINT), SIGTERM and SIGHUP. The first signal stops the work cleanly. A second
//! signal terminates the process immediately.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::flag;

use super::exit::{self, CommandError, Result};

/// Records which termination signal, if any, this process has received.
#[derive(Clone, Debug)]
pub(crate) struct Interrupt {
    /// Number of the received signal, or 0 if no signal has arrived.
    signal: Arc<AtomicUsize>,
}

impl Interrupt {
    /// Installs the signal handlers.
    pub(crate) fn listen() -> Result<Self> {
        let interrupt = Self { signal: Arc::default() };
        let to_error =
            |error| CommandError::failed(format!("cannot install the signal handlers: {error}"));
        interrupt.register().map_err(to_error)?;
        Ok(interrupt)
    }

    fn register(&self) -> io::Result<()> {
        let was_signaled = Arc::new(AtomicBool::new(false));
        for signal in [SIGINT, SIGTERM, SIGHUP] {
            // Register the conditional shutdown before the handler that sets the flag. Otherwise
            // the first signal would find the flag already set and terminate the process.
            let code = i32::from(exit::code_for_signal(signal));
            flag::register_conditional_shutdown(signal, code, Arc::clone(&was_signaled))?;
            flag::register(signal, Arc::clone(&was_signaled))?;
            flag::register_usize(signal, Arc::clone(&self.signal), signal as usize)?;
        }
        Ok(())
    }

    /// Returns the error with which the command must exit if a signal has arrived, and `None`
    /// otherwise.
    pub(crate) fn pending_error(&self) -> Option<CommandError> {
        let signal = self.signal.load(Ordering::Acquire);
        let code = exit::code_for_signal(i32::try_from(signal).unwrap_or(SIGINT));
        (signal != 0).then(|| CommandError { code, message: "interrupted".to_owned() })
    }
}
