//! The result of a search, on one screen.

use protocol::probe::ThreadStep;
use reports::trace::list::{self, Item};
use reports::trace::{Selection, Trace};
use reports::units::{count, duration, plural};

use super::curve::{Curve, Jump, Tally};
use super::search::Effort;
use super::threads;
use crate::terminal::Screen;

/// The most lines that are shown of a window, and of its threads.
const MOST_LINES: usize = 12;
const MOST_THREADS: usize = 5;
/// The lines on either side of a window: so many at least, and more beside a short one.
const LINES_AROUND: usize = 1;
/// The lines on either side of a window that the command for the log selects.
const LOG_MARGIN: usize = 15;

/// A breakpoint begins so much early, since its time is printed in whole microseconds.
const ROUNDING_NS: u64 = 2000;

/// How a student stops the run in a debugger.
#[derive(Clone, Copy)]
pub(super) enum Breakpoints {
    Gdb,
    Python,
}

/// All that the screen shows.
pub(super) struct Findings<'a> {
    pub(super) trace: &'a Trace,
    /// The lines of the run's log.
    pub(super) log: &'a [Item],
    pub(super) curve: &'a Curve,
    pub(super) jumps: &'a [Jump],
    /// The steps of threads in the first jump's window, and the delay that has caused that jump.
    pub(super) steps: &'a [ThreadStep],
    pub(super) delay: Option<&'a ThreadStep>,
    pub(super) effort: &'a Effort,
    /// The command that repeats the run.
    pub(super) command: &'a str,
    pub(super) breakpoints: Option<Breakpoints>,
    pub(super) screen: Screen,
}

impl Findings<'_> {
    pub(super) fn text(&self) -> String {
        let found = match self.jumps {
            [] => self.without_jump(),
            [main, others @ ..] => [
                self.shares(main),
                self.window(main),
                self.threads(),
                self.other_jumps(main, others),
                self.commands(main),
            ]
            .concat(),
        };
        let start = self.curve.start();
        let others = self.effort.other_failures_from_start;
        let always = (others > 0 && start.failed + others == start.runs).then(|| {
            self.screen.wrapped(&format!(
                "The test fails under every seed that was tried ({}), some later or in another \
                 way. What follows shows only why it failed like this.",
                start.runs
            ))
        });
        let found = always.unwrap_or_default() + &found;
        format!("\n{found}{}", self.screen.wrapped(&self.summary()))
    }

    fn without_jump(&self) -> String {
        let start = self.curve.start();
        let steepest = self.curve.steepest_half();
        let text = if self.effort.is_cut_short {
            "The search found no single moment in its time.".to_owned()
        } else if start.failed == start.runs {
            format!(
                "The test fails like this under every seed that was tried ({}). So no moment of \
                 this run is to blame: read the message above, and the log.",
                start.runs
            )
        } else if start.share() > 0.5 {
            "The test fails like this under most seeds, and no moment of this run stands out."
                .into()
        } else {
            "No moment stands out: the failure became more likely little by little.".to_owned()
        };
        let rest = steepest
            .map(|half| [self.shares(&half), self.faults(&half), self.log_command(&half)].concat());
        self.screen.wrapped(&text) + &rest.unwrap_or_else(|| self.command_line("log", "--log"))
    }

    /// The last faults before the end of an interval that is too long to show.
    fn faults(&self, interval: &Jump) -> String {
        let faults = self.log[..self.position(interval.to_ns)].iter().filter(|item| item.is_fault);
        let mark = |item: &Item| if item.at_ns < interval.from_ns { ' ' } else { '>' };
        let mut lines: Vec<String> =
            faults.rev().take(MOST_LINES / 2).map(|item| self.line(mark(item), item)).collect();
        lines.reverse();
        lines.concat()
    }

    /// The shares on either side of `jump`.
    fn shares(&self, jump: &Jump) -> String {
        let [from, to] = bounds(jump);
        let after = if jump.to_ns == self.curve.end_ns {
            format!("at {to} s the run has failed")
        } else {
            format!("after {to} s, {}", percent(jump.after))
        };
        let before = percent(jump.before);
        self.screen.wrapped(&format!("Before {from} s, {before} of continuations fail; {after}."))
    }

    /// The log's lines in the window of `jump`, and a few on either side.
    fn window(&self, jump: &Jump) -> String {
        let [first, next, end] = [jump.from_ns, jump.to_ns, self.curve.window_end(jump)]
            .map(|at_ns| self.position(at_ns));
        let around = LINES_AROUND.max(MOST_LINES.saturating_sub(end - first) / 3);
        let (earlier, before) = self.log[..first].split_at(first.saturating_sub(around));
        let mut text = String::new();
        if let Some(fault) = self.last_fault(earlier.len()) {
            text += &self.line(' ', &earlier[fault]);
            text += if fault + 1 < earlier.len() { "    …\n" } else { "" };
        }
        text.extend(before.iter().map(|item| self.line(' ', item)));
        let inside = self.inside(jump);
        text.extend(inside.iter().take(MOST_LINES).map(|item| self.line('>', item)));
        if inside.len() > MOST_LINES {
            text.extend(["  > … ", &plural((inside.len() - MOST_LINES) as u64, "more line"), "\n"]);
        }
        if let Some(ThreadStep { at_ns, thread, place, delay_us, .. }) = self.delay {
            let delay = duration(f64::from(*delay_us) / 1e6);
            let at = seconds(*at_ns);
            text +=
                &self.clipped(&format!("  > {at:.6} {thread} is delayed for {delay} at {place}"));
        } else if first == next {
            text += "  > chance chose something here, such as a timeout, that shows later\n";
        }
        let after = self.log[next..].iter().take(end - next + around);
        text.extend(after.map(|item| self.line(' ', item)));
        text
    }

    /// The log's lines within `jump`, or else the first two that it leaves out, such as heartbeats.
    fn inside(&self, jump: &Jump) -> Vec<Item> {
        let Jump { from_ns, to_ns, .. } = *jump;
        let usual = &self.log[self.position(from_ns)..self.position(to_ns)];
        if !usual.is_empty() {
            return usual.to_vec();
        }
        let all = Selection { from_ns, to_ns: Some(to_ns - 1), all: true, ..Selection::default() };
        list::items(self.trace, &all).into_iter().take(2).collect()
    }

    /// The position of the last fault among the first `lines` of the log.
    fn last_fault(&self, lines: usize) -> Option<usize> {
        let mut faults = (0..lines).filter(|line| self.log[*line].is_fault);
        // The first of these lines only starts the cluster.
        faults.next().and(faults.next_back())
    }

    fn window_start(&self, jump: &Jump) -> u64 {
        let fault = self.last_fault(self.position(jump.from_ns));
        fault.map_or(jump.from_ns, |fault| self.curve.window_start(jump, self.log[fault].at_ns))
    }

    fn position(&self, at_ns: u64) -> usize {
        self.log.partition_point(|item| item.at_ns < at_ns)
    }

    fn line(&self, mark: char, item: &Item) -> String {
        self.clipped(&format!("  {mark} {:.6} {}", seconds(item.at_ns), item.text))
    }

    /// Ends `line`, after two rows of the screen at the latest.
    fn clipped(&self, line: &str) -> String {
        match line.char_indices().nth((2 * self.screen.width()).saturating_sub(1)) {
            Some((end, _)) => format!("{}…\n", &line[..end]),
            None => format!("{line}\n"),
        }
    }

    fn threads(&self) -> String {
        let threads = threads::summary(self.steps, self.trace.servers);
        let heading = match threads.len() {
            0 => return String::new(),
            1..=MOST_THREADS => "The threads".to_owned(),
            all => format!("{MOST_THREADS} of {all} threads"),
        };
        let shown = threads.iter().take(MOST_THREADS);
        let lines: String = shown.map(|thread| self.clipped(&format!("    {thread}"))).collect();
        format!("{heading} that ran from `>` on, and where they locked, waited or sent:\n{lines}")
    }

    fn other_jumps(&self, main: &Jump, others: &[Jump]) -> String {
        if others.is_empty() {
            let [start, before] = [self.curve.start(), main.before];
            let has_risen = Jump { before: start, after: before, ..*main }.is_significant();
            let text = format!(
                "Up to then, the share had risen little by little from {}.\n",
                percent(start)
            );
            return if has_risen { text } else { String::new() };
        }
        let mut others = others.to_vec();
        others.sort_by_key(|jump| jump.from_ns);
        let line = |jump: &Jump| {
            let lines = &self.log[self.position(jump.from_ns)..];
            let mut inside = lines.iter().take_while(|item| item.at_ns < jump.to_ns);
            let first = inside.position(|item| item.is_fault).unwrap_or(0);
            let [before, after] = [jump.before, jump.after].map(percent);
            let mut text = format!(
                "Another moment, at {} s, took it from {before} to {after}:\n",
                bounds(jump)[0]
            );
            text.extend(lines[first..].iter().take(2).map(|item| self.line(' ', item)));
            text
        };
        others.iter().map(line).collect()
    }

    fn log_command(&self, jump: &Jump) -> String {
        let first = self.position(self.window_start(jump)).checked_sub(LOG_MARGIN);
        let from = seconds(first.map_or(0, |first| self.log[first].at_ns));
        let last = self.log.get(self.position(jump.to_ns) + LOG_MARGIN);
        let to = last.map(|last| format!(" --to {:.6}", seconds(last.at_ns))).unwrap_or_default();
        self.command_line("log", &format!("--log --from {from:.6}{to}"))
    }

    /// The commands for the log and the debugger at `jump`.
    fn commands(&self, jump: &Jump) -> String {
        let log = format!("\n{}", self.log_command(jump));
        let step = threads::for_breakpoint(self.steps, self.delay);
        let time =
            seconds(step.map_or(jump.from_ns, |step| step.at_ns).saturating_sub(ROUNDING_NS));
        let breakpoint = match self.breakpoints {
            None => return log,
            Some(Breakpoints::Python) => format!("if self.now >= {:.3}: breakpoint()", time * 1e3),
            Some(Breakpoints::Gdb) => {
                let place = step.map_or("FILE.rs:LINE", |step| &step.place);
                let server = step.and_then(threads::server);
                let server = server.map(|server| format!("$server() == {server} && "));
                format!("break {place} if {}$time() >= {time:.6}", server.unwrap_or_default())
            }
        };
        format!("{log}{}          {breakpoint}\n", self.command_line("debug", "--debug"))
    }

    fn command_line(&self, label: &str, options: &str) -> String {
        format!("  {label:8}{} {options}\n", self.command)
    }

    fn summary(&self) -> String {
        let Effort { runs, other_failures, time, is_cut_short, .. } = *self.effort;
        let mut parts =
            vec![format!("{} in {}", plural(runs, "continuation"), duration(time.as_secs_f64()))];
        if other_failures > 0 {
            parts.push(format!("{} failed much later or in another way", count(other_failures)));
        }
        if let Some(jump) = self.jumps.first().copied().or_else(|| self.curve.steepest_half()) {
            let [from_ns, to_ns] = [self.window_start(&jump), self.curve.window_end(&jump)];
            let [from, to] = bounds(&Jump { from_ns, to_ns, ..jump });
            let lines = count(self.curve.lines(from_ns, to_ns).len() as u64);
            let all = plural(self.log.len() as u64, "line");
            parts
                .push(format!("the window from {from} s to {to} s has {lines} of the log's {all}"));
        }
        if is_cut_short {
            parts.push("the time ran out, so the shares are rough; --for gives it more".to_owned());
        }
        parts.join("; ")
    }
}

/// The start and the end of `jump` in seconds, with enough digits to tell them apart.
fn bounds(jump: &Jump) -> [String; 2] {
    let digits = if jump.to_ns - jump.from_ns < 10_000_000 { 6 } else { 3 };
    [jump.from_ns, jump.to_ns].map(|ns| format!("{:.digits$}", seconds(ns)))
}

fn percent(tally: Tally) -> String {
    format!("{:.0} %", 100.0 * tally.share())
}

fn seconds(ns: u64) -> f64 {
    ns as f64 / 1e9
}
