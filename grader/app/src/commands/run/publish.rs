//! Prints the heading and the report of `grader run`, and saves the report.

use std::path::Path;

use reports::terminal::summary::Layout;
use reports::units::{clocks, count, plural};
use reports::{Report, Shard, TestVerdict};

use super::RunCommand;
use crate::build::Harness;
use crate::cli::values::Seed;
use crate::commands::next_step;
use crate::exit::Result;
use crate::files::current_folder;
use crate::grading::Grading;
use crate::plan::BaseConfig;
use crate::session::Session;
use crate::session::part::PartFile;
use crate::signals::Interrupt;
use crate::terminal::{self, Detail, Screen};

impl RunCommand<'_> {
    /// Writes the report to the output files and the history, and prints it with a suggested next
    /// step. For a shard, finishes the shard's result file instead of writing to the history.
    pub(super) fn publish_report(
        &self,
        report: &Report,
        part: Option<PartFile>,
        harness: &Harness,
        interrupt: &Interrupt,
    ) -> Result<()> {
        let Self { plan, base, outputs } = *self;
        let is_complete = interrupt.external_signal().is_none();
        let go_advice = plan.source.go_package().and_then(|lab| {
            next_step::suggest_go_exploration(report, &harness.catalogue, &lab.folder)
        });
        let advice = go_advice
            .or_else(|| next_step::suggest_missing_code(report).filter(|_| terminal::is_watched()));
        let reminder = plan.memory.as_ref().and_then(|memory| memory.reminder(report));
        let advice = (reminder.map(|note| note + "\n").or(advice))
            .filter(|_| is_complete && base.detail != Detail::Failures && !base.hides_tests());
        let advice = Screen::Stderr.wrapped(&advice.unwrap_or_default());
        let write_result = outputs.write(report, &plan.scoring);
        let shown = outputs.visible(report, &plan.scoring);
        // Do not store a session without runs in the history. It has no test results, and would
        // hide the previous session.
        let is_saved = part.is_none()
            && plan.saves_history
            && report.totals.runs > 0
            && save_to_history(&outputs.for_history(report, &plan.scoring), base);
        let print_result = self.print_report(&shown, is_saved, &advice);
        if let (Some(part), Some(path)) = (part, &plan.part_file) {
            // After an interrupt, leave out the end marker, so that `grader merge` sees that the
            // shard is incomplete.
            if is_complete {
                part.finish(report)?;
            }
            let shard = plan.tests.shard;
            let path = path.display();
            terminal::tell(&format!("saved the results of shard {shard} in `{path}`\n"));
        }
        write_result.and(print_result)?;
        terminal::tell(&advice);
        Ok(())
    }

    /// Prints the report, and leaves enough terminal rows below it for the text `advice`.
    /// `is_saved` is true if the session was stored in the history.
    fn print_report(&self, report: &Report, is_saved: bool, advice: &str) -> Result<()> {
        let Self { plan, base, outputs } = *self;
        let screen = outputs.screen();
        // The commands in the report can be shorter if they rely on the current folder and the
        // session history. Shorten them only on a terminal, because a log file may be read on
        // another machine, without that folder and history.
        let folder = current_folder().ok().filter(|_| screen.is_terminal());
        let is_latest_in = |folder: &Path| {
            let latest = base
                .history()
                .ok()
                .and_then(|store| store.package_entries_or_all(folder).into_iter().next());
            latest
                .is_some_and(|entry| entry.path == report.submission.path.as_ref().map(Into::into))
        };
        let is_latest = is_saved
            && report.totals.failed_runs > 0
            && base.uses_default_history()
            && folder.as_deref().is_some_and(is_latest_in);
        let fail_fast = plan.tests.fail_fast;
        let layout =
            Layout { fail_fast, is_latest, folder: folder.as_deref(), ..Layout::default() };
        let has_gap = base.detail != Detail::Failures && report.verdict() != TestVerdict::Pass;
        let gap = if has_gap || base.detail == Detail::All { "\n" } else { "" };
        let text = screen.render_in(report, base.detail, layout, advice.lines().count());
        screen.print(&format!("{gap}{text}"))
    }
}

/// Stores the session's report in the history, and returns whether this succeeded. A failure only
/// prints a warning.
pub(in crate::commands) fn save_to_history(report: &Report, base: &BaseConfig) -> bool {
    let result = base.history().map_err(|stop| stop.message).and_then(|store| {
        let folder = store.folder().display().to_string();
        store.save(report).map_err(|error| format!("{folder}: {error}"))
    });
    if let Err(reason) = &result {
        terminal::warn(&format!(
            "cannot save these results in the history (`grader history`): {reason}"
        ));
    }
    result.is_ok()
}

/// Returns the line that is printed before the tests start. The line includes the seed, so that the
/// user knows the seed even if the session does not finish.
pub(super) fn format_heading(
    session: &Session,
    grading: &Grading<'_>,
    session_info: &reports::Session,
) -> String {
    let suites = grading.suites.iter().filter(|suite| suite.implemented);
    let tests: usize = suites.map(|suite| suite.tests.len()).sum();
    let clock = clocks(session.tests.iter().map(|test| test.clock), session_info.clock);
    let isolation = session_info.sandbox.as_ref().and_then(|sandbox| sandbox.isolation);
    let isolation = isolation.map_or_default(|mode| format!(", isolation {mode}"));
    let shard = match session.shard {
        Shard::ALL => String::new(),
        shard => {
            format!(", {} of these runs in shard {shard}", count(session.total_planned_runs()))
        }
    };
    let runs = match session.added.duration() {
        Some(time) => format!("repeated for {}", grader_base::duration::format(time)),
        None => format!("{} each", plural(session.count, "run")),
    };
    let remembered = grading.memory.and_then(|memory| memory.announcement(session));
    let remembered = remembered.map_or_default(|line| format!("{line}\n"));
    format!(
        "{submission}: {tests}, {runs}{shard}, {jobs} at a time, {clock} clock{isolation}, \
         seed {seed}\n{remembered}",
        submission = grading.harness.catalogue.submission,
        tests = plural(tests as u64, "test"),
        jobs = session.max_concurrent_runs(),
        seed = Seed(session.seed),
    )
}
