//! Outputs made from the trace of a run: a log in columns, a page with a picture, the trace itself.

use std::fs;
use std::path::PathBuf;

use protocol::Clock;
use reports::timeline::Risk;
use reports::{Timeline, Trace, Writer, html};
use runner::RunResult;

use super::log::Log;
use crate::cli::ReplayArgs;
use crate::exit::{self, Result, SETUP, Stop};
use crate::files::absolute;
use crate::terminal::{self, Screen};
use crate::trace::TraceFile;

/// The outputs that are wanted.
pub(super) struct Views<'a> {
    /// The file for the trace, where somebody wants it or something is made of it.
    trace: Option<TraceFile>,
    log: Option<Log<'a>>,
    page: Option<Writer>,
    /// Whether `--why` searches the run.
    is_searched: bool,
}

impl<'a> Views<'a> {
    /// Looks at the places that they go to.
    ///
    /// # Errors
    /// When one cannot be written.
    pub(super) fn open(args: &'a ReplayArgs) -> Result<Self> {
        if let Some(trace) = &args.trace {
            Writer::open(trace).map_err(exit::write_failed)?;
        }
        let log = Log::new(&args.log)?;
        let page =
            args.html.as_deref().map(Writer::open).transpose().map_err(exit::write_failed)?;
        let trace = match &args.trace {
            Some(file) => Some(TraceFile::Kept(file.clone())),
            None if log.is_some() || page.is_some() || args.why => Some(TraceFile::temporary()?),
            None => None,
        };
        Ok(Self { trace, log, page, is_searched: args.why })
    }

    /// Refuses the real clock to what shows the order of events.
    pub(super) fn check_clock(&self, clock: Clock) -> Result<()> {
        let flag = match self {
            Self { is_searched: true, .. } => "--why",
            Self { log: Some(_), .. } => "--log",
            Self { page: Some(_), .. } => "--html",
            _ => return Ok(()),
        };
        match clock {
            Clock::Sim => Ok(()),
            Clock::Real => Err(Stop::usage(format!(
                "{flag} needs the simulated clock: on the real one there is no order of events; \
                 --vlevel 2 shows the submission's own log"
            ))),
        }
    }

    /// Leaves out what is made of a trace, for a lab in Go that writes none, and says so.
    pub(super) fn without_trace(self) -> Result<Self> {
        let why = "only the simulated clock `seeded` records a lab in Go, and not with --race";
        if self.is_searched {
            return Err(Stop::usage(format!("--why needs a recorded run: {why}")));
        }
        Ok(self.none(why))
    }

    /// Leaves out what is made of the trace of a lab in Go, if nobody takes part in it, and says
    /// so. What the run has printed is then shown as it is.
    pub(super) fn unless_empty(self, result: &RunResult) -> Result<Self> {
        if let Some(log) = &self.log {
            log.keep_beside(&result.pages)?;
        }
        let is_empty = |trace: &TraceFile| !fs::metadata(trace.path()).is_ok_and(|it| it.len() > 0);
        if self.is_searched || !self.trace.as_ref().is_some_and(is_empty) {
            return Ok(self);
        }
        if self.tells_the_story() {
            terminal::tell(&String::from_utf8_lossy(&result.log.to_bytes()));
        }
        Ok(self
            .none("the run made no RPC that grader knows; `calls` in [go] can name its function"))
    }

    fn none(self, why: &str) -> Self {
        if self.trace.is_some() {
            terminal::warn(&format!("there is no trace, and so no log or picture: {why}"));
        }
        Self { trace: None, log: None, page: None, ..self }
    }

    /// The screen for everything else that people read.
    pub(super) fn screen(&self) -> Screen {
        Screen::beside(self.page.as_ref())
    }

    /// Whether the log, which ends with what led to a failure, is shown on the screen.
    pub(super) fn tells_the_story(&self) -> bool {
        self.log.as_ref().is_some_and(Log::is_on_screen)
    }

    /// The file that the run writes its trace to.
    pub(super) fn file(&self) -> Option<PathBuf> {
        self.trace.as_ref().map(|trace| absolute(trace.path()))
    }

    /// Shows the run called `title`, which ended with `result` and is repeated by `replay`.
    /// `search` is called for `--why`.
    pub(super) fn show(
        self,
        title: &str,
        result: &RunResult,
        replay: &str,
        search: impl FnOnce(&Trace) -> Result<Option<Risk>>,
    ) -> Result<()> {
        let Self { trace: Some(trace), log, page, is_searched } = self else { return Ok(()) };
        if log.is_none() && page.is_none() && !is_searched {
            return Ok(());
        }
        let trace = trace.read(result).map_err(|error| Stop::new(SETUP, error.to_string()))?;
        if let Some(log) = log {
            log.show(&trace)?;
        }
        let risk = if is_searched { search(&trace)? } else { None };
        let Some(writer) = page else { return Ok(()) };
        exit::unless_closed(writer.write(page_of(title, result, replay, &trace, risk).as_bytes()))?;
        if crate::terminal::is_watched() && !writer.is_stdout() {
            let file = writer.path().display();
            crate::terminal::tell(&format!("the picture is in {file}; open it in a browser\n"));
        }
        Ok(())
    }
}

/// The page with the picture of a run.
fn page_of(
    title: &str,
    result: &RunResult,
    replay: &str,
    trace: &Trace,
    risk: Option<Risk>,
) -> String {
    let warnings = result.record.as_ref().map_or(&[][..], |record| &record.warnings);
    let pass = if warnings.is_empty() { "passed" } else { "passed, with warnings" };
    let outcome = result.failure().map_or_else(|| pass.to_owned(), protocol::Failure::headline);
    // The outcome is the first line of it.
    let story = trace.end.iter().flat_map(|end| end.failure.iter().flatten());
    let warnings = warnings.iter().map(|warning| format!("warning: {warning}"));
    let story: Vec<String> = story.skip(1).cloned().chain(warnings).collect();
    let passed = result.passed();
    let run = html::Run { title, outcome: &outcome, passed, replay, story: &story };
    html::run(&run, &Timeline { risk, ..Timeline::of(trace) })
}
