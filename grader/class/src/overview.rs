//! Says how a class was read: the shape of its download, and all that was not used.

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

/// Names that a line shows; the rest are counted.
const MAX_NAMES: usize = 500;

/// Warns of each file, folder, student, line and column that is not used.
pub(crate) fn warn(plan: &ClassPlan, roster: &Roster, leavers: &[String]) {
    let download = plan.download.display();
    let mut warnings = roster.download.warnings.clone();
    if !roster.download.unused.is_empty() {
        warnings.push(format!("not used in {download}: {}", listed(&roster.download.unused)));
    }
    if let Some(list) = &plan.list {
        let file = list.file.display();
        warnings.extend(list.table.remarks.iter().map(|remark| format!("{file}: {remark}")));
        if !leavers.is_empty() {
            let leavers = listed(leavers);
            warnings.push(format!("no longer in {file}, and so without a row: {leavers}"));
        }
        if !roster.unlisted.is_empty() {
            let fate = if list.has_paths() { "not graded" } else { "graded all the same" };
            warnings.push(format!(
                "handed in but not in {file}, and {fate}: {}; if they enrolled later, download the \
                 list again",
                listed(&roster.unlisted)
            ));
        }
    }
    warnings.iter().chain(&plan.exceptions.remarks).for_each(|warning| terminal::warn(warning));
}

/// Prints the shape of the download, the use of the list's columns, and when work is due.
pub(crate) fn print(plan: &ClassPlan, roster: &Roster) -> Result<()> {
    let mut text = String::new();
    let mut shapes = BTreeMap::<String, u64>::new();
    for upload in &roster.download.uploads {
        *shapes.entry(shape(upload, &roster.download.other_platform)).or_default() += 1;
    }
    // A folder of folders needs no word.
    if plan.download.is_file() || shapes.keys().any(|shape| shape != "folder") {
        let words = |(shape, many): (&String, &u64)| match shape.as_str() {
            "repository" if *many > 1 => format!("{many} repositories"),
            "folder" | "archive" | "file" | "repository" => plural(*many, shape),
            platform => format!("{platform}, with {}", plural(*many, "upload")),
        };
        let shapes: Vec<String> = shapes.iter().map(words).collect();
        let _ = writeln!(text, "{}: {}", plan.download.display(), shapes.join("; "));
    }
    if let Some(list) = &plan.list {
        let table = &list.table;
        let is_time = |it| plan.late.is_some() && matches!(it, Column::Submitted | Column::Due);
        let is_worksheet = plan.late.is_some() && table.exactly(Column::Identifier).is_some();
        let mut uses = [("times from", Vec::new()), ("only copied to the summary:", Vec::new())];
        for (meaning, heading) in
            table.headings.iter().map(|it| (Column::of(it), format!("`{it}`")))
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
        for (what, headings) in uses.iter().filter(|(_, headings)| !headings.is_empty()) {
            let _ = write!(text, "; {what} {}", listed(headings));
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

fn shape(upload: &Upload, other_platform: &str) -> String {
    let path = upload.parts.first().map(|part| &part.path);
    match (upload.handed_in.platform, path) {
        (Some(Platform::Other), _) => format!("a download with the file names of {other_platform}"),
        (Some(platform), _) => format!("a download from {platform}"),
        (None, Some(path)) if path.join(".git").is_dir() => "repository".to_owned(),
        (None, Some(path)) if path.extension().is_some_and(|it| it == "rs" || it == "go") => {
            "file".to_owned()
        }
        (None, Some(path)) if path.is_file() => "archive".to_owned(),
        (None, _) => "folder".to_owned(),
    }
}

fn listed(names: &[String]) -> String {
    match names.len().saturating_sub(MAX_NAMES) {
        0 => names.join(", "),
        more => format!("{} and {more} more", names[..MAX_NAMES].join(", ")),
    }
}
