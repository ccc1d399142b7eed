//! Prints an overview of the input of a class, such as the format of the download.

use std::fmt::Write;
use std::path::Path;

use class_ledger::policy::Policy;
use reports::class::Platform;
use reports::remarks;
use reports::units::{plural, rounded};

use crate::exit::Result;
use crate::grace;
use crate::plan::ClassPlan;
use crate::term::Term;
use crate::terminal::{self, Screen};
use class_import_export::download::Download;
use class_import_export::roster::Roster;
use class_late_work::time;

/// Prints the format of the download, the number of students and teams, the due date, and the grace
/// days. `leavers` are the students who have been removed from the student list.
pub(crate) fn print(
    plan: &ClassPlan,
    roster: &Roster,
    leavers: &[String],
    term: &Term,
) -> Result<()> {
    if let Some(advice) = roster.download.advice_on_names() {
        terminal::warn(&advice);
    }
    let mut text = String::new();
    let Download { uploads, other_platform, .. } = &roster.download;
    let download = plan.download.display();
    let count = plural(uploads.len() as u64, "upload");
    // The format of plain folders and archives needs no line.
    let _ = match uploads.iter().find_map(|upload| upload.handed_in.platform) {
        Some(Platform::Other) => writeln!(
            text,
            "{download}: a download with {count}, whose file names follow the pattern of \
             {other_platform}"
        ),
        Some(platform) => writeln!(text, "{download}: a download from {platform}, with {count}"),
        None => Ok(()),
    };
    if let Some(list) = &plan.list {
        let students = plural(list.table.rows.len() as u64, "student");
        let teams = plan.canvas_files.describe_teams(list);
        let _ = write!(text, "{}: {students}{teams}", shown(&list.file));
        // With paths, the list says which uploads to grade. Otherwise there is a question about
        // each unlisted upload.
        let unlisted = roster.unlisted.iter().filter(|_| list.has_paths());
        let left_out = leavers.iter().chain(unlisted);
        if let Some(names) = remarks::listed(&left_out.map(String::as_str).collect::<Vec<_>>()) {
            let _ = write!(text, "; not on the list, and left out: {names}");
        }
        text.push('\n');
    }
    text += &plan.canvas_files.describe_late_report();
    if let (Some(late), Some(zone)) = (&plan.late, plan.time_zone()) {
        let due = time::shown(&late.due);
        let _ = writeln!(text, "the deadline is {due}, in the zone {zone} ({})", plan.zone_source);
    }
    text.extend(grace::describe_rules(plan, term));
    Screen::Stdout.print(&text)
}

/// Returns a line that says how the lab's maximum relates to the points of the tests. Returns
/// `None` if the course states no maximum.
pub(crate) fn describe_maximum(policy: &Policy) -> Option<String> {
    let maximum = policy.maximum?;
    let tests = rounded(policy.full_score, 2);
    let rest = match rounded(maximum - tests, 2) {
        0.0 => String::new(),
        extra @ ..0.0 => format!(", so {} points are extra credit", -extra),
        by_hand => format!(", which leaves {by_hand} points to be graded by hand"),
    };
    Some(format!("the lab's maximum is {maximum} points. The tests give up to {tests}{rest}\n"))
}

/// Formats the path of `file`, relative to the working folder if the file is inside that folder.
pub(crate) fn shown(file: &Path) -> String {
    let working_folder = std::env::current_dir().unwrap_or_default();
    file.strip_prefix(working_folder).unwrap_or(file).display().to_string()
}
