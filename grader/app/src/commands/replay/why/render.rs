//! Formats the result of the `--why` search so that it fits on one screen.

use protocol::probe::ThreadStep;
use reports::trace::list::{self, Item};
use reports::trace::{Selection, Trace};
use reports::units::{count, duration, plural};

use super::curve::{FailureCurve, FailureTally, RateJump};
use super::search::SearchStats;
use super::threads;
use crate::terminal::Screen;

/// Maximum number of log lines that are shown for a jump in the failure rate.
const MAX_LOG_LINES: usize = 12;
/// Maximum number of threads that are listed for a jump in the failure rate.
const MAX_THREADS: usize = 5;
/// Minimum number of context lines before and after the log window. A short window gets more
/// context.
const MIN_CONTEXT_LINES: usize = 1;
/// Number of extra log lines that the suggested `--log` command selects before and after the
/// reported time range.
const LOG_MARGIN_LINES: usize = 15;

/// Nanoseconds that are subtracted from the time in a suggested breakpoint, because that time is
/// rounded to microseconds when it is printed.
const ROUNDING_NS: u64 = 2000;

/// The debugger syntax in which a breakpoint is suggested to the student.
#[derive(Clone, Copy)]
pub(super) enum BreakpointSyntax {
    Gdb,
    Python,
}

/// The results of the `--why` search, and the other data that is needed to print them.
pub(super) struct SearchFindings<'a> {
    pub(super) trace: &'a Trace,
    /// The log lines of the failed run.
    pub(super) log: &'a [Item],
    pub(super) curve: &'a FailureCurve,
    pub(super) jumps: &'a [RateJump],
    /// The thread steps around the time at which the failure rate rises most.
    pub(super) steps: &'a [ThreadStep],
    /// The step at which a scheduler delay caused the highest jump in the failure rate, if any.
    pub(super) delay: Option<&'a ThreadStep>,
    pub(super) stats: &'a SearchStats,
    /// The command line that replays the failed run.
    pub(super) command: &'a str,
    pub(super) breakpoints: Option<BreakpointSyntax>,
    pub(super) screen: Screen,
}

impl SearchFindings<'_> {
    pub(super) fn render(&self) -> String {
        let body = match self.jumps {
            [] => self.format_without_jump(),
            [main, others @ ..] => [
                self.format_rates(main),
                self.format_window(main),
                self.format_threads(),
                self.format_other_jumps(main, others),
                self.format_commands(main),
            ]
            .concat(),
        };
        let start = self.curve.initial_tally();
        let other_failures = self.stats.other_failures_from_start;
        let always_fails_note = (other_failures > 0 && start.failed + other_failures == start.runs)
            .then(|| {
                self.screen.wrapped(&format!(
                    "The test failed with all {} seeds that were tried. With some seeds, the test \
                     failed later or in a different way. The analysis below explains only the \
                     failure shown above.",
                    start.runs
                ))
            });
        let body = always_fails_note.unwrap_or_default() + &body;
        format!("\n{body}{}", self.screen.wrapped(&self.format_summary()))
    }

    fn format_without_jump(&self) -> String {
        let start = self.curve.initial_tally();
        let steepest = self.curve.steepest_half();
        let text = if self.stats.is_cut_short {
            "The search ran out of time before it found a moment that triggered the failure."
                .to_owned()
        } else if start.failed == start.runs {
            format!(
                "The test failed in the same way with all {} seeds that were tried, so no single \
                 moment of this run triggered the failure. Read the failure message above, and the \
                 log.",
                start.runs
            )
        } else if start.failure_rate() > 0.5 {
            "The test fails in the same way with most seeds. The search found no single moment \
             that triggered the failure."
                .into()
        } else {
            "The search found no single moment that triggered the failure. The failure became \
             gradually more likely during the run."
                .to_owned()
        };
        let rest = steepest.map(|half| {
            [self.format_rates(&half), self.format_faults(&half), self.log_command(&half)].concat()
        });
        self.screen.wrapped(&text) + &rest.unwrap_or_else(|| self.command_line("log", "--log"))
    }

    /// Formats the last injected faults before the end of `interval`. This replaces the full log
    /// for an interval that is too long to show.
    fn format_faults(&self, interval: &RateJump) -> String {
        let faults =
            self.log[..self.line_index_at(interval.to_ns)].iter().filter(|item| item.is_fault);
        let mark = |item: &Item| if item.at_ns < interval.from_ns { ' ' } else { '>' };
        let mut lines: Vec<String> = faults
            .rev()
            .take(MAX_LOG_LINES / 2)
            .map(|item| self.format_log_line(mark(item), item))
            .collect();
        lines.reverse();
        lines.concat()
    }

    /// Formats a sentence with the failure rates before and after `jump`.
    fn format_rates(&self, jump: &RateJump) -> String {
        let [from, to] = format_bounds(jump);
        let after = if jump.to_ns == self.curve.end_ns {
            format!("At {to} s, the original run has already failed")
        } else {
            format!(
                "If the switch to new random numbers happens later, at {to} s, {} of the reruns \
                 fail",
                format_percent(jump.after)
            )
        };
        let before = format_percent(jump.before);
        self.screen.wrapped(&format!(
            "The test was rerun many times, switching to new random numbers during the run. If the \
             switch happens at {from} s, {before} of the reruns fail. {after}."
        ))
    }

    /// Formats the log lines around `jump`, with some context before and after. Lines inside the
    /// jump are marked with `>`.
    fn format_window(&self, jump: &RateJump) -> String {
        let [first, next, end] = [jump.from_ns, jump.to_ns, self.curve.window_end(jump)]
            .map(|at_ns| self.line_index_at(at_ns));
        let context_lines = MIN_CONTEXT_LINES.max(MAX_LOG_LINES.saturating_sub(end - first) / 3);
        let (earlier, before) = self.log[..first].split_at(first.saturating_sub(context_lines));
        let mut text = String::new();
        if let Some(fault) = self.last_fault(earlier.len()) {
            text += &self.format_log_line(' ', &earlier[fault]);
            text += if fault + 1 < earlier.len() { "    …\n" } else { "" };
        }
        text.extend(before.iter().map(|item| self.format_log_line(' ', item)));
        let inside = self.lines_inside(jump);
        text.extend(inside.iter().take(MAX_LOG_LINES).map(|item| self.format_log_line('>', item)));
        if inside.len() > MAX_LOG_LINES {
            text.extend([
                "  > … ",
                &plural((inside.len() - MAX_LOG_LINES) as u64, "more line"),
                "\n",
            ]);
        }
        if let Some(ThreadStep { at_ns, thread, place, delay_us, .. }) = self.delay {
            let delay = duration(f64::from(*delay_us) / 1e6);
            let time = seconds(*at_ns);
            text += &self
                .clip_line(&format!("  > {time:.6} {thread} is delayed by {delay} at {place}"));
        } else if first == next {
            text += "  > a random choice at this time, such as a timeout, has an effect later\n";
        }
        let after = self.log[next..].iter().take(end - next + context_lines);
        text.extend(after.map(|item| self.format_log_line(' ', item)));
        text
    }

    /// Returns the log lines in the time interval of `jump`. The default log hides some lines, such
    /// as heartbeats. If the default log has no lines in the interval, returns the first two hidden
    /// lines instead.
    fn lines_inside(&self, jump: &RateJump) -> Vec<Item> {
        let RateJump { from_ns, to_ns, .. } = *jump;
        let default_lines = &self.log[self.line_index_at(from_ns)..self.line_index_at(to_ns)];
        if !default_lines.is_empty() {
            return default_lines.to_vec();
        }
        let selection =
            Selection { from_ns, to_ns: Some(to_ns - 1), all: true, ..Selection::default() };
        list::items(self.trace, &selection).into_iter().take(2).collect()
    }

    /// Returns the index of the last injected fault among the first `lines` lines of the log.
    fn last_fault(&self, lines: usize) -> Option<usize> {
        let mut faults = (0..lines).filter(|line| self.log[*line].is_fault);
        // Skip the first line that is flagged as a fault, because it only records the start of the
        // cluster.
        faults.next().and(faults.next_back())
    }

    fn window_start(&self, jump: &RateJump) -> u64 {
        let fault = self.last_fault(self.line_index_at(jump.from_ns));
        fault.map_or(jump.from_ns, |fault| self.curve.window_start(jump, self.log[fault].at_ns))
    }

    fn line_index_at(&self, at_ns: u64) -> usize {
        self.log.partition_point(|item| item.at_ns < at_ns)
    }

    fn format_log_line(&self, mark: char, item: &Item) -> String {
        self.clip_line(&format!("  {mark} {:.6} {}", seconds(item.at_ns), item.text))
    }

    /// Truncates `line` to two terminal rows, and appends a newline.
    fn clip_line(&self, line: &str) -> String {
        match line.char_indices().nth((2 * self.screen.width()).saturating_sub(1)) {
            Some((end, _)) => format!("{}…\n", &line[..end]),
            None => format!("{line}\n"),
        }
    }

    fn format_threads(&self) -> String {
        let threads = threads::summarize(self.steps, self.trace.servers);
        let heading = match threads.len() {
            0 => return String::new(),
            1..=MAX_THREADS => "These threads".to_owned(),
            total => format!("These {MAX_THREADS} threads (of {total})"),
        };
        let shown_threads = threads.iter().take(MAX_THREADS);
        let lines: String =
            shown_threads.map(|thread| self.clip_line(&format!("    {thread}"))).collect();
        self.screen.wrapped(&format!(
            "{heading} ran during or just after the events marked `>`. Each thread locked, waited \
             or sent a message at the source lines shown:"
        )) + &lines
    }

    fn format_other_jumps(&self, main: &RateJump, others: &[RateJump]) -> String {
        if others.is_empty() {
            let [start, before] = [self.curve.initial_tally(), main.before];
            let has_risen = RateJump { before: start, after: before, ..*main }.is_significant();
            let text = format!(
                "Before this jump, the failure rate rose gradually. It was {} at the start of the \
                 run.\n",
                format_percent(start)
            );
            return if has_risen { text } else { String::new() };
        }
        let mut others = others.to_vec();
        others.sort_by_key(|jump| jump.from_ns);
        let line = |jump: &RateJump| {
            let lines = &self.log[self.line_index_at(jump.from_ns)..];
            let mut inside = lines.iter().take_while(|item| item.at_ns < jump.to_ns);
            let first = inside.position(|item| item.is_fault).unwrap_or(0);
            let earlier = others.iter().chain([main]).filter(|other| other.from_ns < jump.from_ns);
            let earlier_peak = earlier.map(|other| other.after.failure_rate()).fold(0.0, f64::max);
            let mut text = format!(
                "The failure rate of the reruns also rose at {} s{}:\n",
                format_bounds(jump)[0],
                format_rates_above(jump, earlier_peak)
            );
            text.extend(lines[first..].iter().take(2).map(|item| self.format_log_line(' ', item)));
            text
        };
        others.iter().map(line).collect()
    }

    fn log_command(&self, jump: &RateJump) -> String {
        let first = self.line_index_at(self.window_start(jump)).checked_sub(LOG_MARGIN_LINES);
        let from = seconds(first.map_or(0, |first| self.log[first].at_ns));
        let last = self.log.get(self.line_index_at(jump.to_ns) + LOG_MARGIN_LINES);
        let to = last.map_or_default(|last| format!(" --to {:.6}", seconds(last.at_ns)));
        self.command_line("log", &format!("--log --from {from:.6}{to}"))
    }

    /// Formats the suggested commands that show the log and start the debugger at the time of
    /// `jump`.
    fn format_commands(&self, jump: &RateJump) -> String {
        let log = format!("\n{}", self.log_command(jump));
        let step = threads::breakpoint_step(self.steps, self.delay);
        let time =
            seconds(step.map_or(jump.from_ns, |step| step.at_ns).saturating_sub(ROUNDING_NS));
        let breakpoint = match self.breakpoints {
            None => return log,
            Some(BreakpointSyntax::Python) => {
                format!("if self.now >= {:.3}: breakpoint()", time * 1e3)
            }
            Some(BreakpointSyntax::Gdb) => {
                let place = step.map_or("FILE.rs:LINE", |step| &step.place);
                let server = step.and_then(threads::server_id);
                let server = server.map(|server| format!("$server() == {server} && "));
                format!("break {place} if {}$time() >= {time:.6}", server.unwrap_or_default())
            }
        };
        format!("{log}{}          {breakpoint}\n", self.command_line("debug", "--debug"))
    }

    fn command_line(&self, label: &str, options: &str) -> String {
        format!("  {label:8}{} {options}\n", self.command)
    }

    fn format_summary(&self) -> String {
        let SearchStats { runs, other_failures, time, is_cut_short, .. } = *self.stats;
        let mut parts = vec![format!(
            "The search did {} in {}.",
            plural(runs, "rerun"),
            duration(time.as_secs_f64())
        )];
        if other_failures > 0 {
            parts.push(format!(
                "{} of the reruns failed much later or in a different way.",
                count(other_failures)
            ));
        }
        if let Some(jump) = self.jumps.first().copied().or_else(|| self.curve.steepest_half()) {
            let [from_ns, to_ns] = [self.window_start(&jump), self.curve.window_end(&jump)];
            let [from, to] = format_bounds(&RateJump { from_ns, to_ns, ..jump });
            let lines = count(self.curve.line_times_between(from_ns, to_ns).len() as u64);
            let total = plural(self.log.len() as u64, "line");
            parts.push(format!(
                "The relevant part of the log, from {from} s to {to} s, has {lines} of the {total}."
            ));
        }
        if is_cut_short {
            parts.push(
                "The search ran out of time, so the percentages are only rough estimates. To \
                 search for longer, add an option such as `--for 5m`."
                    .to_owned(),
            );
        }
        parts.join(" ")
    }
}

/// Formats the start and the end of `jump` in seconds, with enough decimals to tell the two times
/// apart.
fn format_bounds(jump: &RateJump) -> [String; 2] {
    let digits = if jump.to_ns - jump.from_ns < 10_000_000 { 6 } else { 3 };
    [jump.from_ns, jump.to_ns].map(|ns| format!("{:.digits$}", seconds(ns)))
}

/// Formats the failure rates before and after `jump`, such as `, from 10 % to 90 %`.
///
/// `earlier_peak` is the highest rate that the screen shows for an earlier time. A lower rate comes
/// from sampling noise and would look like a contradiction, so it is omitted.
fn format_rates_above(jump: &RateJump, earlier_peak: f64) -> String {
    let [before, after] = [jump.before, jump.after].map(format_percent);
    if jump.before.failure_rate() >= earlier_peak {
        format!(", from {before} to {after}")
    } else if jump.after.failure_rate() > earlier_peak {
        format!(", to {after}")
    } else {
        String::new()
    }
}

fn format_percent(tally: FailureTally) -> String {
    format!("{:.0} %", 100.0 * tally.failure_rate())
}

fn seconds(ns: u64) -> f64 {
    ns as f64 / 1e9
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replay_explanation_omits_failure_rates_below_an_earlier_peak() {
        let [before, after] = [40, 90].map(|failed| FailureTally { failed, runs: 100 });
        let jump = RateJump { from_ns: 0, to_ns: 1, before, after };
        let texts = [0.4, 0.7, 1.0].map(|earlier_peak| format_rates_above(&jump, earlier_peak));
        assert_eq!(texts, [", from 40 % to 90 %", ", to 90 %", ""]);
    }
}
