//! Prints an overview of the input of a class: the format of the download, and all input that was
//! not used.

use std::collections::BTreeMap;
use std::fmt::Write;

use class_ledger::policy::Policy;
use reports::class::Platform;
use reports::units::{plural, rounded};

use crate::exit::Result;
use crate::grace;
use crate::plan::ClassPlan;
use crate::term::Term;
use crate::terminal::{self, Screen};
use class_import_export::roster::Roster;
use class_import_export::table::column::Column;
use class_import_export::upload::Upload;
use class_late_work::time;

/// Maximum number of names that one message lists. Further names are only counted.
const MAX_NAMES: usize = 500;

/// Prints a warning for each file, folder, student, table line and column that is not used.
pub(crate) fn warn_about_unused(plan: &ClassPlan, roster: &Roster, leavers: &[String]) {
    let download = plan.download.display();
    let mut warnings = roster.download.warnings.clone();
    if !roster.download.unused.is_empty() {
        warnings.push(format!(
            "these files or folders in `{download}` are ignored: {}",
            join_names(&roster.download.unused)
        ));
    }
    if let Some(list) = &plan.list {
        let file = list.file.display();
        warnings.extend(list.table.remarks.iter().map(|remark| format!("{file}: {remark}")));
        if !leavers.is_empty() {
            let leavers = join_names(leavers);
            warnings.push(format!(
                "these students are no longer in the list `{file}`, so they are left out of the \
                 summary: {leavers}"
            ));
        }
        if !roster.unlisted.is_empty() {
            let labels = Vec::from_iter(roster.unlisted.iter().map(|author| author.label.clone()));
            let treatment = if list.has_paths() {
                "Their uploads are not graded"
            } else {
                "Their uploads are graded anyway"
            };
            warnings.push(format!(
                "these students have an upload, but are not in the list `{file}`: {}. {treatment}. \
                 If the students enrolled recently, download the list again",
                join_names(&labels)
            ));
        }
    }
    warnings.iter().chain(&plan.exceptions.remarks).for_each(|warning| terminal::warn(warning));
    plan.canvas_files.warn_about_unused(&roster.members);
}

/// Prints the format of the download, how the columns of the student list are used, the due date,
/// and the grace days.
pub(crate) fn print(plan: &ClassPlan, roster: &Roster, term: &Term) -> Result<()> {
    let mut text = String::new();
    let mut formats = BTreeMap::<UploadFormat, u64>::new();
    for upload in &roster.download.uploads {
        *formats.entry(UploadFormat::detect(upload)).or_default() += 1;
    }
    // Print nothing about the download if it is a plain folder with one subfolder per student.
    if plan.download.is_file() || formats.keys().any(|format| *format != UploadFormat::Folder) {
        let other_platform = &roster.download.other_platform;
        let formats: Vec<String> =
            formats.iter().map(|(format, count)| format.describe(*count, other_platform)).collect();
        let _ = writeln!(text, "{}: {}", plan.download.display(), formats.join("; "));
    }
    if let Some(list) = &plan.list {
        let table = &list.table;
        let is_time =
            |column| plan.late.is_some() && matches!(column, Column::Submitted | Column::Due);
        let is_worksheet = plan.late.is_some() && table.exactly(Column::Identifier).is_some();
        let mut uses = [
            ("times are read from", Vec::new()),
            ("columns that are only copied to the summary:", Vec::new()),
        ];
        for (meaning, heading) in table
            .headings
            .iter()
            .map(|heading| (Column::from_heading(heading), format!("`{heading}`")))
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
            let _ =
                write!(text, ", matched to uploads by {}", roster.matched_by.join(", then by "));
        }
        for (usage, headings) in uses.iter().filter(|(_, headings)| !headings.is_empty()) {
            let _ = write!(text, "; {usage} {}", join_names(headings));
        }
        text.push('\n');
    }
    text += &plan.canvas_files.describe();
    if let (Some(late), Some(zone)) = (&plan.late, plan.time_zone()) {
        let due = time::shown(&late.due);
        let _ = writeln!(
            text,
            "the deadline is {due}. Times without a time zone are read in the zone {zone} ({})",
            plan.zone_source
        );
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

/// The form in which an upload arrived. The overview lists the forms in this order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum UploadFormat {
    /// A download from the platform with this name.
    Platform(String),
    /// A download whose file names match a pattern.
    Pattern,
    Archive,
    File,
    Folder,
    Repository,
}

impl UploadFormat {
    fn detect(upload: &Upload) -> Self {
        let path = upload.parts.first().map(|part| &part.path);
        match (upload.handed_in.platform, path) {
            (Some(Platform::Other), _) => Self::Pattern,
            (Some(platform), _) => Self::Platform(platform.to_string()),
            (None, Some(path)) if path.join(".git").is_dir() => Self::Repository,
            (None, Some(path))
                if path
                    .extension()
                    .is_some_and(|extension| extension == "rs" || extension == "go") =>
            {
                Self::File
            }
            (None, Some(path)) if path.is_file() => Self::Archive,
            (None, _) => Self::Folder,
        }
    }

    /// Returns a phrase that describes `count` uploads in this format, such as "3 archives". For
    /// `Pattern`, `other_platform` names the platform whose pattern the file names follow.
    fn describe(&self, count: u64, other_platform: &str) -> String {
        let uploads = plural(count, "upload");
        match self {
            Self::Platform(platform) => format!("a download from {platform}, with {uploads}"),
            Self::Pattern => {
                format!(
                    "a download with {uploads}, whose file names follow the pattern of \
                     {other_platform}"
                )
            }
            Self::Archive => plural(count, "archive"),
            Self::File => plural(count, "file"),
            Self::Folder => plural(count, "folder"),
            Self::Repository if count > 1 => format!("{count} repositories"),
            Self::Repository => plural(count, "repository"),
        }
    }
}

fn join_names(names: &[String]) -> String {
    match names.len().saturating_sub(MAX_NAMES) {
        0 => names.join(", "),
        more => format!("{} and {more} more", names[..MAX_NAMES].join(", ")),
    }
}
