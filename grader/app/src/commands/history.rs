//! Implements `grader history` and `grader show`, which list and display stored sessions.

use std::path::Path;

use jiff::tz::TimeZone;
use reports::Report;
use reports::terminal::sessions::{self, Row};

use super::report;
use crate::cli::{HistoryArgs, ShowArgs};
use crate::exit::{PASSED, Result, Stop, WRITE_FAILED};
use crate::files::current_folder;
use crate::history::{HistoryStore, SessionRef, SessionSummary};
use crate::outputs::Outputs;
use crate::plan::BaseConfig;
use crate::terminal::Screen;

/// Lists the stored sessions, or deletes them if `--clear` is given.
pub(crate) fn list_or_clear_sessions(args: HistoryArgs, base: &BaseConfig) -> Result<u8> {
    let store = base.history()?;
    let folder = current_folder()?;
    if args.clear {
        let entries = if args.all { store.entries() } else { store.package_entries(&folder) };
        let memories =
            if args.all { store.failure_memories() } else { vec![store.failure_memory(&folder)] };
        for memory in memories {
            memory.forget().map_err(|error| {
                Stop::new(WRITE_FAILED, format!("cannot remove `{}`: {error}", memory.0.display()))
            })?;
        }
        return delete_sessions(&store, &entries);
    }
    let mut entries =
        if args.all { store.entries() } else { store.package_entries_or_all(&folder) };
    entries.truncate(args.number.map_or(usize::MAX, |number| number.get() as usize));
    let text = if args.json {
        serde_json::to_string_pretty(&entries).expect("entries are always JSON") + "\n"
    } else {
        let zone = TimeZone::system();
        let rows: Vec<Row> = entries.iter().map(|entry| session_row(entry, &zone)).collect();
        sessions::render(&rows, Screen::Stdout.options())
    };
    Screen::Stdout.print(&text)?;
    Ok(PASSED)
}

fn delete_sessions(store: &HistoryStore, entries: &[SessionSummary]) -> Result<u8> {
    for entry in entries {
        store.remove(entry).map_err(|error| {
            let (id, store) = (&entry.id, store.folder().display());
            Stop::new(
                WRITE_FAILED,
                format!("cannot remove session `{id}` from the history folder `{store}`: {error}"),
            )
        })?;
    }
    let sessions = reports::units::plural(entries.len() as u64, "session");
    Screen::Stdout.print(&format!("removed {sessions} from the history\n"))?;
    Ok(PASSED)
}

fn session_row(entry: &SessionSummary, zone: &TimeZone) -> Row {
    Row {
        id: entry.id.clone(),
        when: entry.started.to_zoned_datetime(zone.clone()).strftime("%Y-%m-%d %H:%M").to_string(),
        submission: entry.submission.clone(),
        suites: entry.suites.clone(),
        totals: entry.totals,
    }
}

/// Prints the report of a stored session, or writes the report in the requested formats.
pub(crate) fn show_session(args: ShowArgs, base: &BaseConfig) -> Result<u8> {
    let store = base.history()?;
    let entry = store.find(&args.session, &current_folder()?)?;
    let report = store.read_report(&entry)?;
    let outputs = Outputs::open_from_args(args.outputs, base)?;
    report::output_saved_report(&report, &outputs, base)
}

/// Loads a report by `name`, which is a file path or the name of a stored session. An existing file
/// takes precedence over a session.
pub(super) fn load_report(name: &str, base: &BaseConfig) -> Result<Report> {
    if name == "-" || Path::new(name).exists() {
        return report::read_report(Path::new(name));
    }
    let is_path = name.contains('/') || Path::new(name).extension().is_some();
    match name.parse::<SessionRef>() {
        Ok(name) if !is_path => {
            let store = base.history()?;
            store.read_report(&store.find(&name, &current_folder()?)?)
        }
        // Try to read the file although it does not exist, to get an error message that contains
        // its path.
        _ => report::read_report(Path::new(name)),
    }
}
