//! Finds a failure in a saved report, and converts it to the arguments for a replay.

use std::ffi::OsStr;
use std::path::Path;

use protocol::mark::Mark;
use reports::model::{FailureGroup, TestReport};
use reports::units::plural;
use reports::{Report, replay};

use crate::cli::values::Count;
use crate::cli::{self, Cli, Command, LimitArgs, ReplayArgs, WorldArgs};
use crate::exit::{NO_TESTS, Result, SETUP, Stop};
use crate::files::current_folder;
use crate::history::SessionSummary;
use crate::plan::BaseConfig;
use crate::plan::select::name::refers_to;
use crate::session::metadata::tool_info;
use crate::terminal;

/// The original failure of a replayed run, as recorded in a report.
pub(super) struct RecordedFailure {
    /// Name of the report that contains the failure. This is a file path or a description of a
    /// stored session.
    pub(super) report_name: String,
    pub(super) failure: FailureGroup,
    /// Whether this version of the grader wrote the report. Another version may word the same
    /// failure differently.
    pub(super) is_from_this_version: bool,
}

/// Finds the failure that `args` selects in `report`, and parses the failure's replay command.
/// Returns the parsed arguments and the recorded failure. Options in `args` override the recorded
/// options. `name` is the report's name in messages.
pub(super) fn find_failure(
    args: &ReplayArgs,
    report: &Report,
    name: String,
    base: &BaseConfig,
) -> Result<(ReplayArgs, RecordedFailure)> {
    let setup_error = |message: String| Stop::new(SETUP, message);
    let (test, failure) = select_failure(report, args, &name)?;
    let words = replay::words(&failure.replay).unwrap_or_default();
    let Ok(Cli { command: Command::Replay(mut recorded), global, .. }) = cli::parse(words) else {
        let line = &failure.replay;
        return Err(setup_error(format!(
            "the report ({name}) contains an invalid replay command: {line}"
        )));
    };
    // A settings file can run code, so only the user may select the file.
    if let Some(file) = global.config.filter(|_| base.settings.file.is_none()) {
        terminal::warn(&format!(
            "the run in the report ({name}) used a settings file, so this replay may differ. If \
             you trust that file, add `{}`",
            replay::line([OsStr::new("--config"), file.as_os_str()])
        ));
    }
    let is_unconfined_file = args.debug && args.report.as_deref().is_some_and(Path::is_file);
    let race = args.submission.go.race.or(recorded.submission.go.race);
    if args.submission.is_given() {
        recorded.submission.clone_from(&args.submission);
    } else if let Some(harness) = &recorded.submission.harness {
        return Err(untrusted_harness_error(&name, harness));
    } else if let Some(node) = recorded.submission.node.as_ref().filter(|_| is_unconfined_file) {
        return Err(Stop::usage(format!(
            "the report ({name}) specifies a command that starts the servers, and `--debug` would \
             run that command outside the sandbox. If you trust the command, add `{}`",
            replay::line(["--node", node])
        )));
    } else if let Some(path) = recorded.submission.submission.take_if(|path| !path.exists()) {
        let path = path.display();
        terminal::warn(&format!(
            "the report ({name}) is for the submission `{path}`, which does not exist on this \
             machine. Using the package in the current folder instead"
        ));
    }
    if !recorded.submission.is_given() {
        // A replay command from a CI job does not include the submission's path. If the replay runs
        // in that same job, the path in the report is still valid, so use that path.
        let folder = report.submission.path.as_deref().map(Path::new);
        recorded.submission.submission = folder.filter(|path| path.is_dir()).map(Path::to_owned);
    }
    recorded.submission.go.race = race;
    recorded.date = args.date.or(recorded.date);
    recorded.world = apply_overrides(&args.world, recorded.world);
    // Take `--debug` only from the user's command line. A report must not be able to start a
    // debugger.
    recorded.debug = args.debug;
    recorded.why = args.why;
    recorded.time = args.time;
    recorded.was = Some(failure_mark(test, failure));
    recorded.trace.clone_from(&args.trace);
    recorded.log.clone_from(&args.log);
    recorded.html.clone_from(&args.html);
    let is_from_this_version = report.tool.long_version() == tool_info().long_version();
    let failure = failure.clone();
    Ok((recorded, RecordedFailure { report_name: name, failure, is_from_this_version }))
}

/// Returns the `Mark` (a short fingerprint of the run) for a failure of `test`. It is computed
/// here, because replay commands in reports of earlier releases contain no mark.
fn failure_mark(test: &TestReport, group: &FailureGroup) -> Mark {
    Mark::of(group.trace_hash.as_deref(), Some(&group.as_failure()))
        .seen_in(group.runs, test.runs + test.errors)
}

/// Returns the report and the name of the latest session that has a replayable failure. Searches
/// the sessions of the current folder's package, or all sessions as a fallback.
pub(super) fn latest_with_failures(base: &BaseConfig) -> Result<(Report, String)> {
    let store = base.history()?;
    let entries = store.package_entries_or_all(&current_folder()?);
    let has_failures = |entry: &&SessionSummary| entry.totals.failed_runs + entry.totals.errors > 0;
    // Skip a session whose report cannot be read, and continue with older sessions.
    let latest = entries.iter().filter(has_failures).find_map(|entry| {
        let report = store.read_report(entry).ok()?;
        let is_replayable = report.replayable().next().is_some();
        is_replayable.then(|| (report, format!("session {} of {}", entry.id, entry.submission)))
    });
    latest.ok_or_else(|| {
        let (store, sessions) = (store.folder().display(), plural(entries.len() as u64, "session"));
        let message = format!(
            "there is no failed run to replay. `grader` searched {sessions} in the history \
             (`{store}`). Use `grader run` to run the tests"
        );
        Stop::new(NO_TESTS, message)
    })
}

/// Returns the error for a report whose replay command specifies a harness executable. The
/// executable is not started, because the report may come from someone else.
fn untrusted_harness_error(report: &str, harness: &Path) -> Stop {
    Stop::usage(format!(
        "the report ({report}) was created with the executable `{}`. For security, `grader` does \
         not start a program just because a report refers to it. If you trust the executable, add \
         `{}`",
        harness.display().to_string().escape_debug(),
        replay::line([OsStr::new("--harness"), harness.as_os_str()])
    ))
}

/// Selects the failure in `report` that `--test` and `--failure` specify. The default is the first
/// failure. `name` is the report's name in error messages.
fn select_failure<'a>(
    report: &'a Report,
    args: &ReplayArgs,
    name: &str,
) -> Result<(&'a TestReport, &'a FailureGroup)> {
    let failures: Vec<_> = report
        .replayable()
        .filter(|(test, _)| is_selected(args, &test.id, &test.course_name))
        .collect();
    let filter_text =
        args.test.as_ref().map_or_default(|name| format!(" in tests that match `{name}`"));
    if failures.is_empty() {
        return Err(Stop::new(
            NO_TESTS,
            format!(
                "there is nothing to replay, because the report ({name}) contains no \
                 failures{filter_text}"
            ),
        ));
    }
    let number = args.failure.map_or(1, Count::get);
    failures.get(number as usize - 1).copied().ok_or_else(|| {
        let count = plural(failures.len() as u64, "distinct failure");
        Stop::usage(format!(
            "cannot use `--failure {number}`, because the report ({name}) contains only \
             {count}{filter_text}"
        ))
    })
}

/// Returns whether `args` allows the replay of the test with these two names.
pub(super) fn is_selected(args: &ReplayArgs, id: &str, course_name: &str) -> bool {
    args.test.as_ref().is_none_or(|name| refers_to(name, id, course_name))
}

pub(super) fn apply_overrides(overrides: &WorldArgs, recorded: WorldArgs) -> WorldArgs {
    WorldArgs {
        clock: overrides.clock.or(recorded.clock),
        policy: overrides.policy.or(recorded.policy),
        isolation: if overrides.isolation.isolation.is_some() {
            overrides.isolation
        } else {
            recorded.isolation
        },
        vlevel: overrides.vlevel.or(recorded.vlevel),
        limits: LimitArgs(overrides.limits.0.or(recorded.limits.0)),
        deny_warnings: overrides.deny_warnings.or(recorded.deny_warnings),
    }
}
