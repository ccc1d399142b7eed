//! Prints the results of tests in the formats of libtest.
//!
//! The printer of libtest-mimic is not used. It needs three more lines for each failed test, which
//! would bury the one `todo!()` that stops a hundred tests. It also panics at a closed pipe.

use std::fs::File;
use std::io::{self, IsTerminal, Write};
use std::time::Instant;

use clap::builder::styling::{AnsiColor, Style};
use libtest_mimic::{Arguments, ColorSetting, FormatSetting};
use protocol::Failure;
use serde_json::json;

use super::report::summarize_failures;

/// The result of a test.
pub(super) enum Outcome {
    Passed,
    /// The test was not judged, for this reason.
    Ignored(&'static str),
    /// The test failed, with this report. The failure is missing if no single run has failed.
    Failed(String, Option<Failure>),
    /// The test failed because it needs unimplemented code, which the string describes in one line.
    NotImplemented(String),
}

/// Prints the progress and the summary of one command.
pub(super) struct Printer<'a> {
    out: Box<dyn Write>,
    format: FormatSetting,
    has_colors: bool,
    is_terminal: bool,
    /// The names of the selected tests.
    names: Vec<&'a str>,
    /// The outcomes of the finished tests, each with the test's index in `names`.
    outcomes: Vec<(usize, Outcome)>,
    start: Instant,
}

impl<'a> Printer<'a> {
    /// Announces that the tests with these `names` are about to run.
    pub(super) fn start(arguments: &Arguments, names: Vec<&'a str>) -> io::Result<Self> {
        let mut out: Box<dyn Write> = match &arguments.logfile {
            Some(path) => Box::new(File::create(path)?),
            None => Box::new(io::stdout()),
        };
        let is_terminal = arguments.logfile.is_none() && io::stdout().is_terminal();
        let has_colors = match arguments.color.unwrap_or_default() {
            ColorSetting::Auto => {
                is_terminal && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
            }
            setting => setting == ColorSetting::Always,
        };
        let format = arguments.format.or(arguments.quiet.then_some(FormatSetting::Terse));
        let format = format.unwrap_or_default();
        let count = names.len();
        if format == FormatSetting::Json {
            writeln!(out, "{}", json!({"type": "suite", "event": "started", "test_count": count}))?;
        } else {
            writeln!(out, "\nrunning {}", count_tests(count))?;
        }
        Ok(Self {
            out,
            format,
            has_colors,
            is_terminal,
            names,
            outcomes: Vec::new(),
            start: Instant::now(),
        })
    }

    /// Prints the outcome of the test at `index`.
    pub(super) fn add(&mut self, index: usize, outcome: Outcome) -> io::Result<()> {
        let name = self.names[index];
        let (word, letter, color, text) = match &outcome {
            Outcome::Passed => ("ok", ".", AnsiColor::Green, ""),
            Outcome::Ignored(reason) => ("ignored", "i", AnsiColor::Yellow, *reason),
            Outcome::Failed(text, _) | Outcome::NotImplemented(text) => {
                ("FAILED", "F", AnsiColor::Red, text.as_str())
            }
        };
        let is_ignored = matches!(outcome, Outcome::Ignored(_));
        let line = match self.format {
            FormatSetting::Terse => self.colored(letter, color),
            FormatSetting::Pretty => {
                let width = self.names.iter().map(|name| name.len()).max().unwrap_or(0);
                let reason = if is_ignored { format!(", {text}") } else { String::new() };
                format!("test {name:width$} ... {}{reason}\n", self.colored(word, color))
            }
            FormatSetting::Json => {
                let started = json!({"type": "test", "event": "started", "name": name});
                let (event, key) =
                    (word.to_lowercase(), if is_ignored { "message" } else { "stdout" });
                let ended = json!({"type": "test", "event": event, "name": name, key: text});
                format!("{started}\n{ended}\n")
            }
        };
        self.outcomes.push((index, outcome));
        self.out.write_all(line.as_bytes())?;
        self.out.flush()
    }

    /// Prints the failures and the summary. Returns whether every test has passed or was ignored.
    pub(super) fn finish(mut self, filtered_out: usize) -> io::Result<bool> {
        self.outcomes.sort_by_key(|(index, _)| *index);
        let outcomes = || self.outcomes.iter().map(|(_, outcome)| outcome);
        let passed = outcomes().filter(|outcome| matches!(outcome, Outcome::Passed)).count();
        let ignored = outcomes().filter(|outcome| matches!(outcome, Outcome::Ignored(_))).count();
        let failed = self.names.len() - passed - ignored;
        let (word, color) =
            if failed == 0 { ("ok", AnsiColor::Green) } else { ("FAILED", AnsiColor::Red) };
        let seconds = self.start.elapsed().as_secs_f64();
        if self.format == FormatSetting::Json {
            let summary = json!({
                "type": "suite", "event": word.to_lowercase(), "passed": passed, "failed": failed,
                "ignored": ignored, "measured": 0, "filtered_out": filtered_out,
                "exec_time": seconds,
            });
            writeln!(self.out, "{summary}")?;
            return Ok(failed == 0);
        }
        self.print_failures()?;
        if self.is_terminal {
            // The reports of the failures have probably scrolled away.
            let failures = self.outcomes.iter().filter_map(|(_, outcome)| match outcome {
                Outcome::Failed(_, failure) => failure.as_ref(),
                _ => None,
            });
            write!(self.out, "{}", summarize_failures(failures.collect()))?;
        }
        self.print_placeholders()?;
        let word = self.colored(word, color);
        writeln!(
            self.out,
            "\ntest result: {word}. {passed} passed; {failed} failed; {ignored} ignored; 0 \
             measured; {filtered_out} filtered out; finished in {seconds:.2}s\n"
        )?;
        Ok(failed == 0)
    }

    fn print_failures(&mut self) -> io::Result<()> {
        let mut failed_names = Vec::new();
        for (index, outcome) in &self.outcomes {
            let Outcome::Failed(report, _) = outcome else { continue };
            if failed_names.is_empty() {
                writeln!(self.out, "\nfailures:")?;
            }
            writeln!(self.out, "\n---- {} ----\n{report}", self.names[*index])?;
            failed_names.push(self.names[*index]);
        }
        if failed_names.is_empty() {
            return Ok(());
        }
        writeln!(self.out, "\nfailures:\n    {}", failed_names.join("\n    "))
    }

    /// Describes each piece of unimplemented code once, in the order of the tests. A student should
    /// implement the first piece next.
    fn print_placeholders(&mut self) -> io::Result<()> {
        let mut counts: Vec<(&String, usize)> = Vec::new();
        for (_, outcome) in &self.outcomes {
            let Outcome::NotImplemented(description) = outcome else { continue };
            match counts.iter_mut().find(|(known, _)| *known == description) {
                Some((_, count)) => *count += 1,
                None => counts.push((description, 1)),
            }
        }
        for (description, count) in counts {
            let tests = count_tests(count);
            writeln!(self.out, "\n{tests} failed because code is not implemented yet:")?;
            writeln!(self.out, "    {description}")?;
        }
        Ok(())
    }

    fn colored(&self, text: &str, color: AnsiColor) -> String {
        let style = if self.has_colors { color.on_default() } else { Style::new() };
        format!("{style}{text}{style:#}")
    }
}

fn count_tests(count: usize) -> String {
    format!("{count} test{}", if count == 1 { "" } else { "s" })
}
