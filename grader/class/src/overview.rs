//! Prints an overview of the input of a class: the format of the download, and all input that was
//! not used.

use std::collections::BTreeMap;
use std::fmt::Write;

use reports::class::Platform;
use reports::units::plural;

use crate::exit::Result;
use crate::plan::ClassPlan;
use crate::terminal::{self, Screen};
use grader_intake::roster::Roster;
use grader_intake::table::column::Column;
use grader_intake::upload::Upload;
use handin::time;

/// Maximum number of names that one message lists. Further names are only counted.
const MAX_NAMES: usize = 500;

/// Prints a warning for each file, folder, student, table line and column that is not used.
pub(crate) fn warn_about_unused(plan: &ClassPlan, roster: &Roster, leavers: &[String]) {
    let download = plan.download.display();
    let mut warnings = roster.download.warnings.clone();
    if !roster.download.unused.is_empty() {
        warnings.push(format!("not used in {download}: {}", join_names(&roster.download.unused)));
    }
    if let Some(list) = &plan.list {
        let file = list.file.display();
        warnings.extend(list.table.remarks.iter().map(|remark| format!("{file}: {remark}")));
        if !leavers.is_empty() {
            let leavers = join_names(leavers);
            warnings.push(format!("no longer in {file}, and so without a row: {leavers}"));
        }
        if !roster.unlisted.is_empty() {
            let treatment = if list.has_paths() { "not graded" } else { "graded all the same" };
            warnings.push(format!(
                "handed in but not in {file}, and {treatment}: {}; if they enrolled later, \
                 download the list again",
                join_names(&roster.unlisted)
            ));
        }
    }
    warnings.iter().chain(&plan.exceptions.remarks).for_each(|warning| terminal::warn(warning));
}

/// Prints the format of the download, how the columns of the student list are used, and the due
/// date.
pub(crate) fn print(plan: &ClassPlan, roster: &Roster) -> Result<()> {
    let mut text = String::new();
    let mut formats = BTreeMap::<String, u64>::new();
    for upload in &roster.download.uploads {
        *formats.entry(upload_format(upload, &roster.download.other_platform)).or_default() += 1;
    }
    // Print nothing about the download if it is a plain folder with one subfolder per student.
    if plan.download.is_file() || formats.keys().any(|format| format != "folder") {
        let describe = |(format, count): (&String, &u64)| match format.as_str() {
            "repository" if *count > 1 => format!("{count} repositories"),
            "folder" | "archive" | "file" | "repository" => plural(*count, format),
            platform => format!("{platform}, with {}", plural(*count, "upload")),
        };
        let formats: Vec<String> = formats.iter().map(describe).collect();
        let _ = writeln!(text, "{}: {}", plan.download.display(), formats.join("; "));
    }
    if let Some(list) = &plan.list {
        let table = &list.table;
        let is_time =
            |column| plan.late.is_some() && matches!(column, Column::Submitted | Column::Due);
        let is_worksheet = plan.late.is_some() && table.exactly(Column::Identifier).is_some();
        let mut uses = [("times from", Vec::new()), ("only copied to the summary:", Vec::new())];
        for (meaning, heading) in
            table.headings.iter().map(|heading| (Column::of(heading), format!("`{heading}`")))
        {
            match meaning {
                Some(meaning) if is_time(meaning) => uses[0].1.push(heading),
                None if is_worksheet && heading == "`Status`" => uses[0].1.push(heading),
                Some(meaning) if meaning.identifies() || meaning == Column::Group => {}
                _ => uses[1].1.push(heading),
            }
        }
        let (file, students) = (list.file.display(), plural(table.rows.len() as u64, "student"));
        let _ = write!(text, "{file}: {students}");
        if !roster.matched_by.is_empty() {
            let _ = write!(text, ", matched by {}", roster.matched_by.join(", then by "));
        }
        for (usage, headings) in uses.iter().filter(|(_, headings)| !headings.is_empty()) {
            let _ = write!(text, "; {usage} {}", join_names(headings));
        }
        text.push('\n');
    }
    if let (Some(late), Some(zone)) = (&plan.late, plan.time_zone()) {
        let due = time::shown(&late.due);
        let _ =
            writeln!(text, "due {due}; times without a zone are in {zone}, {}", plan.zone_source);
    }
    Screen::Stdout.print(&text)
}

fn upload_format(upload: &Upload, other_platform: &str) -> String {
    let path = upload.parts.first().map(|part| &part.path);
    match (upload.handed_in.platform, path) {
        (Some(Platform::Other), _) => format!("a download with the file names of {other_platform}"),
        (Some(platform), _) => format!("a download from {platform}"),
        (None, Some(path)) if path.join(".git").is_dir() => "repository".to_owned(),
        (None, Some(path))
            if path.extension().is_some_and(|extension| extension == "rs" || extension == "go") =>
        {
            "file".to_owned()
        }
        (None, Some(path)) if path.is_file() => "archive".to_owned(),
        (None, _) => "folder".to_owned(),
    }
}

fn join_names(names: &[String]) -> String {
    match names.len().saturating_sub(MAX_NAMES) {
        0 => names.join(", "),
        more => format!("{} and {more} more", names[..MAX_NAMES].join(", ")),
    }
}
