//! `grader replay --log`: what happened in the run, in columns.

use reports::trace::{Selection, Trace, columns};
use reports::units::count;
use reports::{Writer, terminal::Options};

use super::window::{Opening, Window};
use crate::cli::LogArgs;
use crate::exit::{self, Result, Stop};
use crate::session::logs::page_files;
use crate::terminal::{self, Screen};

/// The log shows whole microseconds, so an event may be so far from the time that is copied from
/// it.
const ROUNDING_NS: u64 = 500;

/// A log on the screen with more lines than this opens on the failure.
const MOST_LINES: usize = 400;
/// The limit for a Raft that is stuck, which only repeats itself.
const MOST_LINES_OF_A_STALL: usize = 120;

/// A log that was asked for.
pub(super) struct Log<'a> {
    args: &'a LogArgs,
    to: Writer,
}

impl<'a> Log<'a> {
    /// Looks, before the run, whether there can be a log; none when none is asked for.
    pub(super) fn new(args: &'a LogArgs) -> Result<Option<Self>> {
        let Some(file) = &args.log else { return Ok(None) };
        if let (Some(from), Some(to)) = (args.from, args.to)
            && from > to
        {
            let (from, to) = (seconds(from), seconds(to));
            return Err(Stop::usage(format!("--from {from} is after --to {to}")));
        }
        let to = Writer::open(file).map_err(exit::write_failed)?;
        Ok(Some(Self { args, to }))
    }

    pub(super) fn is_on_screen(&self) -> bool {
        self.to.is_stdout()
    }

    /// Writes the `pages` of a course's tester beside the log, where that goes to a file.
    pub(super) fn keep_beside(&self, pages: &[Vec<u8>]) -> Result<()> {
        let Some(log) = self.args.log.as_ref().filter(|_| !self.is_on_screen()) else {
            return Ok(());
        };
        page_files(log).zip(pages).try_for_each(|(file, page)| {
            exit::unless_closed(Writer::open(&file).map_err(exit::write_failed)?.write(page))
        })
    }

    /// Shows what happened in a run.
    pub(super) fn show(self, trace: &Trace) -> Result<()> {
        self.check_servers(trace.servers)?;
        let to_screen = self.to.is_stdout();
        let width = match self.args.width {
            Some(width) => width,
            None if to_screen => Screen::Stdout.width(),
            None => terminal::WIDTH,
        };
        // Escapes that the screen does not want are taken out when they are printed.
        let color = to_screen || terminal::always_colors();
        let options = Options { width, color };
        let text = render(trace, &self.selection(), options);
        if !to_screen {
            return exit::unless_closed(self.to.write(text.as_bytes()));
        }
        let lines = text.lines().count();
        let has_times = self.args.from.is_some() || self.args.to.is_some();
        let may_cut = lines > most_lines(trace) && !has_times && !self.args.all;
        let Opening { windows, place } = Opening::of(trace);
        let opening = may_cut.then(|| self.opening(trace, &windows, options)).flatten();
        let Some((window, part)) = opening else {
            return Screen::Stdout.print(&text);
        };
        let (from, to) = (seconds(window.from_ns), seconds(window.to_ns));
        let note = format!(
            "this is the log from {from:.3} s to {to:.3} s, {place}; `--from 0` shows \
             all {} lines",
            count(lines as u64)
        );
        Screen::Stdout.print(&(part + &Screen::Stdout.wrapped(&note)))
    }

    /// The widest of `windows` that is short enough, or else the narrowest, and its text.
    fn opening(
        &self,
        trace: &Trace,
        windows: &[Window],
        options: Options,
    ) -> Option<(Window, String)> {
        let mut opening = None;
        for &window in windows {
            let Window { from_ns, to_ns } = window;
            let selection = Selection { from_ns, to_ns: Some(to_ns), ..self.selection() };
            let (_, text) = opening.insert((window, render(trace, &selection, options)));
            if text.lines().count() <= most_lines(trace) {
                break;
            }
        }
        opening
    }

    fn check_servers(&self, servers: usize) -> Result<()> {
        let Some(unknown) = self.args.servers.iter().find(|server| **server >= servers) else {
            return Ok(());
        };
        Err(Stop::usage(match servers {
            0 => format!("--server {unknown}: this test has no cluster"),
            _ => format!("--server {unknown}: this test has servers 0 to {}", servers - 1),
        }))
    }

    fn selection(&self) -> Selection {
        let LogArgs { servers, level, targets, from, to, only, all, .. } = self.args;
        Selection {
            servers: (!servers.is_empty()).then(|| servers.iter().copied().collect()),
            level: level.unwrap_or_default(),
            targets: targets.clone(),
            from_ns: from.unwrap_or(0).saturating_sub(ROUNDING_NS),
            to_ns: to.map(|to| to.saturating_add(ROUNDING_NS)),
            topics: (!only.is_empty()).then(|| only.iter().copied().collect()),
            all: *all,
        }
    }
}

fn most_lines(trace: &Trace) -> usize {
    let is_stuck = trace.stalled_ns.is_some() && trace.operations.is_empty();
    if is_stuck { MOST_LINES_OF_A_STALL } else { MOST_LINES }
}

fn render(trace: &Trace, selection: &Selection, options: Options) -> String {
    let mut text = Vec::new();
    columns::write(trace, selection, options, &mut text).expect("a vector takes all");
    String::from_utf8_lossy(&text).into_owned()
}

fn seconds(ns: u64) -> f64 {
    ns as f64 / 1e9
}
