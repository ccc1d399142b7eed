//! The failure that a report tells of, as a run to be made again.

use std::ffi::OsStr;
use std::path::Path;

use protocol::mark::Mark;
use regex_lite::Regex;
use reports::model::{FailureGroup, TestReport};
use reports::units::plural;
use reports::{Report, replay};

use crate::cli::values::Count;
use crate::cli::{self, Command, ReplayArgs, WorldArgs};
use crate::commands::history;
use crate::exit::{NO_TESTS, Result, SETUP, Stop};
use crate::files::current_folder;
use crate::history::Entry;
use crate::plan::Base;
use crate::terminal;

/// What became of the run when it was made first.
pub(super) struct Recorded {
    /// Name of the report: a file or a session.
    pub(super) report: String,
    pub(super) failure: FailureGroup,
}

/// The run that a report's failure tells of, as if its replay line had been typed, with what was
/// really typed on top.
pub(super) fn find(args: &ReplayArgs, base: &Base) -> Result<(ReplayArgs, Recorded)> {
    let unusable = |why: String| Stop::new(SETUP, why);
    let (report, name) = match &args.report {
        Some(file) => (history::find(&file.to_string_lossy(), base)?, file.display().to_string()),
        None => latest_with_failures(base)?,
    };
    let (test, failure) = choose(&report, args, &name)?;
    let words = replay::words(&failure.replay).unwrap_or_default();
    let Ok(Command::Replay(mut recorded)) = cli::parse(words).map(|cli| cli.command) else {
        let line = &failure.replay;
        return Err(unusable(format!("{name} has an unexpected replay line: {line}")));
    };
    let is_unconfined_file = args.debug && args.report.as_deref().is_some_and(Path::is_file);
    let race = args.submission.go.race.or(recorded.submission.go.race);
    if args.submission.is_given() {
        recorded.submission.clone_from(&args.submission);
    } else if let Some(harness) = &recorded.submission.harness {
        return Err(foreign_program(&name, harness));
    } else if let Some(node) = recorded.submission.node.as_ref().filter(|_| is_unconfined_file) {
        return Err(Stop::usage(format!(
            "{name} names a command, which --debug would run outside the sandbox; if you trust \
             it, add {}",
            replay::line(["--node", node])
        )));
    } else if let Some(there) = recorded.submission.submission.take_if(|path| !path.exists()) {
        let there = there.display();
        terminal::warn(&format!(
            "{name} is about {there}, which is not on this machine; the package in the current \
             folder is used"
        ));
    }
    recorded.submission.go.race = race;
    recorded.date = args.date.or(recorded.date);
    recorded.world = on_top(&args.world, recorded.world);
    // Only a person can ask for that, not a report.
    recorded.debug = args.debug;
    recorded.why = args.why;
    recorded.time = args.time;
    recorded.was = Some(mark(test, failure));
    recorded.trace.clone_from(&args.trace);
    recorded.log.clone_from(&args.log);
    recorded.html.clone_from(&args.html);
    Ok((recorded, Recorded { report: name, failure: failure.clone() }))
}

/// The mark of a failure of `test`. The lines of earlier releases have none.
fn mark(test: &TestReport, group: &FailureGroup) -> Mark {
    Mark::of(group.trace_hash.as_deref(), Some(&group.as_failure()))
        .seen_in(group.runs, test.runs + test.errors)
}

/// The report of the latest session in which a run failed, and its name.
fn latest_with_failures(base: &Base) -> Result<(Report, String)> {
    let store = base.history()?;
    let entries = store.of_folder(&current_folder()?);
    let failed = |entry: &&Entry| entry.totals.failed_runs + entry.totals.errors > 0;
    // A session that cannot be read any more is no reason to look no further.
    let found = entries.iter().filter(failed).find_map(|entry| {
        let report = store.report(entry).ok()?;
        let has_any = report.replayable().next().is_some();
        has_any.then(|| (report, format!("session {} of {}", entry.id, entry.submission)))
    });
    found.ok_or_else(|| {
        let (store, sessions) = (store.folder().display(), plural(entries.len() as u64, "session"));
        let message = format!(
            "nothing to replay: no run failed in the {sessions} of this folder that {store} keeps"
        );
        Stop::new(NO_TESTS, message)
    })
}

/// The end of a replay whose report names a program to be started: the report may be somebody
/// else's.
fn foreign_program(report: &str, harness: &Path) -> Stop {
    Stop::usage(format!(
        "{report} was made with the executable {}, and a report alone cannot start a program; if \
         you trust it, add {}",
        harness.display().to_string().escape_debug(),
        replay::line([OsStr::new("--harness"), harness.as_os_str()])
    ))
}

/// The failure of the report that is meant.
fn choose<'a>(
    report: &'a Report,
    args: &ReplayArgs,
    name: &str,
) -> Result<(&'a TestReport, &'a FailureGroup)> {
    let regex = args.test.as_deref().map(Regex::new).transpose().map_err(|_| {
        let pattern = args.test.as_deref().unwrap_or_default();
        Stop::usage(format!("--test {pattern:?} is not a regular expression"))
    })?;
    let meant = |id: &str, course_name: &str| {
        regex.as_ref().is_none_or(|regex| regex.is_match(id) || regex.is_match(course_name))
    };
    let failures: Vec<_> =
        report.replayable().filter(|(test, _)| meant(&test.id, &test.course_name)).collect();
    let of_which =
        regex.as_ref().map_or_else(String::new, |regex| format!(" of tests matching `{regex}`"));
    if failures.is_empty() {
        return Err(Stop::new(NO_TESTS, format!("{name} has no failures{of_which}")));
    }
    let number = args.failure.map_or(1, Count::get);
    failures.get(number as usize - 1).copied().ok_or_else(|| {
        let many = plural(failures.len() as u64, "distinct failure");
        Stop::usage(format!("--failure {number}: {name} has {many}{of_which}"))
    })
}

fn on_top(typed: &WorldArgs, recorded: WorldArgs) -> WorldArgs {
    WorldArgs {
        clock: typed.clock.or(recorded.clock),
        policy: typed.policy.or(recorded.policy),
        isolation: if typed.isolation.isolation.is_some() {
            typed.isolation
        } else {
            recorded.isolation
        },
        vlevel: typed.vlevel.or(recorded.vlevel),
        time_limit: typed.time_limit.or(recorded.time_limit),
        rpc_limit: typed.rpc_limit.or(recorded.rpc_limit),
        byte_limit: typed.byte_limit.or(recorded.byte_limit),
        busy_limit: typed.busy_limit.or(recorded.busy_limit),
    }
}
