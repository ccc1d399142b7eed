//! Writes the outputs that come from the trace of a replayed run: the log, the HTML timeline and
//! the trace file itself.

use std::fs;
use std::path::PathBuf;

use protocol::Clock;
use reports::timeline::Risk;
use reports::{Timeline, Trace, Writer, html};
use runner::{Program, RunResult};

use super::log::LogView;
use crate::cli::ReplayArgs;
use crate::exit::{self, Result, SETUP, Stop};
use crate::files::absolute;
use crate::session::PlannedTest;
use crate::terminal::{self, Screen};
use crate::trace::TraceFile;

/// The trace-based outputs that the user requested for a replay.
pub(super) struct TraceViews<'a> {
    /// The file to which the run writes its trace. `None` if the user requested neither the trace
    /// nor an output that needs it.
    trace: Option<TraceFile>,
    log: Option<LogView<'a>>,
    html_writer: Option<Writer>,
    /// Whether `--why` was given, which searches the run for the cause of its failure.
    searches_cause: bool,
}

impl<'a> TraceViews<'a> {
    /// Opens the destinations of the outputs that `args` requests.
    ///
    /// # Errors
    /// Fails if a destination is not writable, or if the log options are invalid.
    pub(super) fn open(args: &'a ReplayArgs) -> Result<Self> {
        if let Some(trace) = &args.trace {
            Writer::open(trace).map_err(exit::write_failed)?;
        }
        let log = LogView::new(&args.log)?;
        let html_writer =
            args.html.as_deref().map(Writer::open).transpose().map_err(exit::write_failed)?;
        let trace = match &args.trace {
            Some(file) => Some(TraceFile::Persistent(file.clone())),
            None if log.is_some() || html_writer.is_some() || args.why => {
                Some(TraceFile::temporary()?)
            }
            None => None,
        };
        Ok(Self { trace, log, html_writer, searches_cause: args.why })
    }

    /// Rejects `--why` on the real clock, because the search must repeat the run exactly.
    pub(super) fn check_search(&self, clock: Clock) -> Result<()> {
        if self.searches_cause && clock == Clock::Real {
            return Err(Stop::usage(
                "`--why` needs the simulated clock, because a run on the real clock cannot be \
                 repeated exactly. Remove `--why`",
            ));
        }
        Ok(())
    }

    /// Rejects the options that do not work for the `planned` test of `program`. On the real clock,
    /// only a test that starts processes records its events.
    pub(super) fn check_clock(&self, planned: &PlannedTest, program: &Program) -> Result<()> {
        self.check_search(planned.clock)?;
        let flag = match self {
            Self { log: Some(_), .. } => "--log",
            Self { html_writer: Some(_), .. } => "--html",
            _ => return Ok(()),
        };
        if planned.clock == Clock::Sim
            || program.traces_processes(planned.clock, &planned.allowance)
        {
            return Ok(());
        }
        Err(Stop::usage(format!(
            "`{flag}` needs the simulated clock, because this test does not record its events on \
             the real clock. Use `--vlevel 2` instead to see the submission's own log"
        )))
    }

    /// Disables the trace-based outputs with a warning, for a Go lab that cannot write a trace.
    /// Returns an error if `--why` was given.
    pub(super) fn without_trace(self) -> Result<Self> {
        let reason =
            "a Go lab is recorded only on the simulated clock `seeded`, and only without `--race`";
        if self.searches_cause {
            return Err(Stop::usage(format!("`--why` needs a recording of the run, but {reason}")));
        }
        Ok(self.disable_all(reason))
    }

    /// Disables the trace-based outputs with a warning if a Go lab wrote an empty trace and `--why`
    /// was not given. If the log was meant for standard output, prints the run's raw output
    /// instead.
    ///
    /// Also saves the HTML pages of the course's tester next to the log file, even if the trace is
    /// not empty.
    pub(super) fn disable_if_trace_empty(self, result: &RunResult) -> Result<Self> {
        if let Some(log) = &self.log {
            log.write_tester_pages(&result.pages)?;
        }
        let is_empty =
            |trace: &TraceFile| !fs::metadata(trace.path()).is_ok_and(|file| file.len() > 0);
        if self.searches_cause || !self.trace.as_ref().is_some_and(is_empty) {
            return Ok(self);
        }
        if self.is_log_on_screen() {
            terminal::tell(&String::from_utf8_lossy(&result.log.to_bytes()));
        }
        Ok(self.disable_all(
            "the run sent no RPC that `grader` recognizes. If the lab sends RPCs through its own \
             function, add the function's name to `calls` under `[go]` in grader.toml",
        ))
    }

    fn disable_all(self, reason: &str) -> Self {
        if self.trace.is_some() {
            terminal::warn(&format!(
                "there is no trace, event log or HTML timeline for this run, because {reason}"
            ));
        }
        Self { trace: None, log: None, html_writer: None, ..self }
    }

    /// Returns the stream for ordinary messages to the user. This is stderr if the HTML page goes
    /// to stdout.
    pub(super) fn screen(&self) -> Screen {
        Screen::beside(self.html_writer.as_ref())
    }

    /// Returns whether the log is printed to standard output.
    pub(super) fn is_log_on_screen(&self) -> bool {
        self.log.as_ref().is_some_and(LogView::is_on_screen)
    }

    /// Returns the absolute path to which the run writes its trace, or `None` if no trace is
    /// needed.
    pub(super) fn trace_path(&self) -> Option<PathBuf> {
        self.trace.as_ref().map(|trace| absolute(trace.path()))
    }

    /// Writes the requested log and HTML page for the finished run. `title` is the run's name, and
    /// `replay` is the command that repeats it. If `--why` was given, calls `search` with the
    /// trace.
    pub(super) fn show(
        self,
        title: &str,
        result: &RunResult,
        replay: &str,
        search: impl FnOnce(&Trace) -> Result<Option<Risk>>,
    ) -> Result<()> {
        let Self { trace: Some(trace), log, html_writer, searches_cause } = self else {
            return Ok(());
        };
        if log.is_none() && html_writer.is_none() && !searches_cause {
            return Ok(());
        }
        let trace = trace.read(result).map_err(|error| Stop::new(SETUP, error.to_string()))?;
        if let Some(log) = log {
            log.show(&trace)?;
        }
        let risk = if searches_cause { search(&trace)? } else { None };
        let Some(writer) = html_writer else { return Ok(()) };
        exit::unless_closed(
            writer.write(render_html_page(title, result, replay, &trace, risk).as_bytes()),
        )?;
        if crate::terminal::is_watched() && !writer.is_stdout() {
            let file = writer.path().display();
            crate::terminal::tell(&format!(
                "wrote the timeline to `{file}`. Open this file in a browser\n"
            ));
        }
        Ok(())
    }
}

/// Renders the HTML page with the timeline of a run.
fn render_html_page(
    title: &str,
    result: &RunResult,
    replay: &str,
    trace: &Trace,
    risk: Option<Risk>,
) -> String {
    let warnings = result.record.as_ref().map_or(&[][..], |record| &record.warnings);
    let pass_text = if warnings.is_empty() { "passed" } else { "passed, with warnings" };
    let outcome = result
        .failure()
        .map_or_else(|| pass_text.to_owned(), protocol::Failure::headline_without_hint);
    // The first line of the failure text is skipped below, because `outcome` already contains it.
    let details = trace.end.iter().flat_map(|end| end.failure.iter().flatten());
    let warnings = warnings.iter().map(|warning| format!("warning: {warning}"));
    let hint = result.failure().and_then(reports::hint::for_failure);
    let hint = hint.map(|hint| format!("look at: {hint}")).into_iter();
    let details: Vec<String> = hint.chain(details.skip(1).cloned()).chain(warnings).collect();
    let passed = result.passed();
    let run = html::Run { title, outcome: &outcome, passed, replay, story: &details };
    html::run(&run, &Timeline { risk, ..Timeline::from_trace(trace) })
}
