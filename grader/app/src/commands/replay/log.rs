//! Implements `grader replay --log`, which prints the events of a run.

use reports::trace::{Selection, Trace, columns};
use reports::units::count;
use reports::{Writer, terminal::Options};

use super::log_filter::build_log_selection;
use super::window::{ExcerptCandidates, TimeWindow};
use crate::cli::LogArgs;
use crate::exit::{self, Result, Stop};
use crate::session::logs::page_files;
use crate::terminal::{self, Screen};

/// Maximum number of log lines that are printed to standard output by default. A longer log is
/// reduced to the part around the failure.
const MAX_LINES: usize = 400;
/// Maximum number of log lines that are printed by default for a stalled Raft cluster. The limit is
/// lower because such a log is repetitive.
const MAX_LINES_FOR_STALL: usize = 120;

/// The options and the destination of the log that `--log` requests.
pub(super) struct LogView<'a> {
    args: &'a LogArgs,
    writer: Writer,
}

impl<'a> LogView<'a> {
    /// Validates the log options and opens the destination before the run starts. Returns `None` if
    /// `--log` was not given.
    pub(super) fn new(args: &'a LogArgs) -> Result<Option<Self>> {
        let Some(file) = &args.log else { return Ok(None) };
        if let (Some(from), Some(to)) = (args.from, args.to)
            && from > to
        {
            let (from, to) = (seconds(from), seconds(to));
            return Err(Stop::usage(format!(
                "`--from {from}` is later than `--to {to}`. Swap the two times"
            )));
        }
        let writer = Writer::open(file).map_err(exit::write_failed)?;
        Ok(Some(Self { args, writer }))
    }

    pub(super) fn is_on_screen(&self) -> bool {
        self.writer.is_stdout()
    }

    /// Saves `pages` next to the log file. They are the HTML pages that a course's tester produced.
    /// Does nothing if the log goes to standard output.
    pub(super) fn write_tester_pages(&self, pages: &[Vec<u8>]) -> Result<()> {
        let Some(log) = self.args.log.as_ref().filter(|_| !self.is_on_screen()) else {
            return Ok(());
        };
        page_files(log).zip(pages).try_for_each(|(file, page)| {
            exit::unless_closed(Writer::open(&file).map_err(exit::write_failed)?.write(page))
        })
    }

    /// Writes the events of `trace` to the log's destination. On standard output, a long log is by
    /// default reduced to the part around the failure.
    pub(super) fn show(self, trace: &Trace) -> Result<()> {
        let selection = build_log_selection(self.args, trace)?;
        let to_screen = self.writer.is_stdout();
        let width = match self.args.width {
            Some(width) => width,
            None if to_screen => Screen::Stdout.width(),
            None => terminal::WIDTH,
        };
        // Always use colors for standard output. The printing code removes the escape codes later
        // if colors are disabled for the terminal.
        let color = to_screen || terminal::always_colors();
        let options = Options { width, color };
        if !to_screen {
            let text = render(trace, &selection, options);
            return exit::unless_closed(self.writer.write(text.as_bytes()));
        }
        let ExcerptCandidates { windows, description } = ExcerptCandidates::from_trace(trace);
        let trace = &without_failure_text(trace.clone());
        let text = render(trace, &selection, options);
        let lines = text.lines().count();
        let has_times = self.args.from.is_some() || self.args.to.is_some();
        let may_cut = lines > line_limit(trace) && !has_times && !self.args.all;
        let excerpt =
            may_cut.then(|| render_excerpt(trace, &selection, &windows, options)).flatten();
        let Some((window, part)) = excerpt else {
            return Screen::Stdout.print(&text);
        };
        let (from, to) = (seconds(window.from_ns), seconds(window.to_ns));
        let note = format!(
            "showing only the log from {from:.3} s to {to:.3} s, {description}. Add `--from 0` \
             to see all {} lines",
            count(lines as u64)
        );
        Screen::Stdout.print(&(part + &Screen::Stdout.wrapped(&note)))
    }
}

/// Removes the description of the failure from `trace`. The replay prints it below the log.
fn without_failure_text(mut trace: Trace) -> Trace {
    if let Some(lines) = trace.end.as_mut().and_then(|end| end.failure.as_mut()) {
        lines.clear();
    }
    trace
}

/// Renders the log for the widest of `windows` that fits into the line limit, or for the
/// narrowest window if none fits. Returns that window and its text.
fn render_excerpt(
    trace: &Trace,
    selection: &Selection,
    windows: &[TimeWindow],
    options: Options,
) -> Option<(TimeWindow, String)> {
    let mut excerpt = None;
    for &window in windows {
        let TimeWindow { from_ns, to_ns } = window;
        let selection = Selection { from_ns, to_ns: Some(to_ns), ..selection.clone() };
        let (_, text) = excerpt.insert((window, render(trace, &selection, options)));
        if text.lines().count() <= line_limit(trace) {
            break;
        }
    }
    excerpt
}

fn line_limit(trace: &Trace) -> usize {
    let is_stuck = trace.stalled_ns.is_some() && trace.operations.is_empty();
    if is_stuck { MAX_LINES_FOR_STALL } else { MAX_LINES }
}

fn render(trace: &Trace, selection: &Selection, options: Options) -> String {
    let mut text = Vec::new();
    columns::write(trace, selection, options, &mut text).expect("a vector takes all");
    String::from_utf8_lossy(&text).into_owned()
}

fn seconds(ns: u64) -> f64 {
    ns as f64 / 1e9
}
