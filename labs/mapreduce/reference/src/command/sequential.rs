//! Implements `mapreduce sequential`, which runs a whole job in this process.

use contracts::mapreduce::{Application, Error, Values};

use super::cli::SequentialArgs;
use super::exit::Result;
use super::signals::Interrupt;

pub(crate) fn sequential(args: SequentialArgs) -> Result {
    let interrupt = Interrupt::listen()?;
    let app = InterruptibleApp { app: args.app.app.application(), interrupt: interrupt.clone() };
    let result = mapreduce::sequential(&app, &args.files, &args.output, args.app.memory);
    result.map_err(|error| interrupt.pending_error().unwrap_or_else(|| error.into()))
}

/// Wraps an application, and fails its map and reduce calls after a termination signal has arrived.
/// The error makes the sequential runner stop and remove its temporary files.
struct InterruptibleApp {
    app: &'static dyn Application,
    interrupt: Interrupt,
}

impl InterruptibleApp {
    fn check_interrupt(&self) -> Result<(), Error> {
        self.interrupt.pending_error().map_or(Ok(()), |error| Err(error.message.into()))
    }
}

impl Application for InterruptibleApp {
    fn map(
        &self,
        file: &str,
        contents: &str,
        emit: &mut dyn FnMut(&str, &str),
    ) -> Result<(), Error> {
        self.check_interrupt()?;
        self.app.map(file, contents, emit)
    }

    fn reduce(&self, key: &str, values: &mut dyn Values) -> Result<String, Error> {
        self.check_interrupt()?;
        self.app.reduce(key, values)
    }
}
