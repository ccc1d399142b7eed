//! Writes the JSON and HTML reports of an audit.

use std::path::PathBuf;

use reports::audit::Audit;
use reports::{Writer, html};

use crate::exit::{self, Result, Stop};
use crate::terminal::Screen;

/// The destinations of an audit's reports. They are opened before anything is built, so that an
/// unwritable path is detected early.
#[derive(Debug)]
pub(crate) struct Outputs(Vec<(RenderFn, Writer)>);

/// A function that renders an audit in one report format.
type RenderFn = fn(&Audit) -> String;

impl Outputs {
    /// Opens the destinations of the JSON report and the HTML report. The path `-` means standard
    /// output.
    ///
    /// # Errors
    /// Returns an error if a destination is not writable, or if both are standard output.
    pub(crate) fn open(json: Option<&PathBuf>, html: Option<&PathBuf>) -> Result<Self> {
        let destinations: [(Option<&PathBuf>, RenderFn); 2] =
            [(json, Audit::to_json), (html, html::audit::render)];
        let mut files = Vec::new();
        for (path, format) in destinations {
            let writer = path.map(|path| Writer::open(path)).transpose();
            files.extend(writer.map_err(exit::write_failed)?.map(|writer| (format, writer)));
        }
        if files.iter().filter(|(_, writer)| writer.is_stdout()).count() > 1 {
            return Err(Stop::usage(
                "`--json` and `--html` cannot both write to standard output. Pass a file name to \
                 one of these options",
            ));
        }
        Ok(Self(files))
    }

    /// Returns the stream for human-readable output. This is standard error if a report is written
    /// to standard output.
    pub(crate) fn screen(&self) -> Screen {
        let on_stdout = self.0.iter().find(|(_, writer)| writer.is_stdout());
        Screen::beside(on_stdout.map(|(_, writer)| writer))
    }

    /// Writes the audit to all destinations, in order.
    ///
    /// # Errors
    /// Returns an error at the first destination that cannot be written. The earlier destinations
    /// have already been written at that point.
    pub(crate) fn write(&self, audit: &Audit) -> Result<()> {
        for (format, writer) in &self.0 {
            exit::unless_closed(writer.write(format(audit).as_bytes()))?;
        }
        Ok(())
    }
}
