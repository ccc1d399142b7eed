//! Writes the feedback files that accompany an export. The instructor uploads them to the platform
//! to return the reports to the students.

use std::fmt::Write;
use std::path::Path;
use std::{fs, io};

use class_import_export::export::OLD_SUFFIX;
use class_import_export::export::feedback::Feedback;
use class_import_export::platforms::Importer;
use reports::units::plural;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::folders::ReportFolders;
use crate::overview;
use crate::terminal::Screen;

/// Returns the name of the separate CSV file with the grader's comments. That file is needed if
/// some students already have a comment on the platform that must not be overwritten.
fn comments_file_name(importer: &Importer) -> String {
    format!("{}-comments.csv", importer.name)
}

fn zip_file_name(importer: &Importer) -> String {
    format!("{}-feedback.zip", importer.name)
}

/// Returns the names of all feedback files that an export can have.
pub(super) fn file_names(importer: &Importer) -> [String; 2] {
    [comments_file_name(importer), zip_file_name(importer)]
}

pub(super) fn write_files(
    importer: &Importer,
    feedback: &Feedback,
    folders: &ReportFolders,
) -> Result<()> {
    if let Some(worksheet) = &feedback.worksheet {
        folders.write_summary(&comments_file_name(importer), worksheet)?;
    }
    feedback.zip.as_ref().map_or(Ok(()), |zip| folders.write_bytes(&zip_file_name(importer), zip))
}

/// Appends `.old` to the name of `file` if it exists, so that nobody distributes it by mistake.
pub(super) fn rename_outdated(file: &Path) -> Result<()> {
    let mut old = file.to_owned();
    old.as_mut_os_string().push(OLD_SUFFIX);
    match fs::rename(file, &old) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(Stop::new(
            WRITE_FAILED,
            format!("cannot rename the outdated file `{}`: {error}", file.display()),
        )),
        _ => Ok(()),
    }
}

/// Prints which feedback files the instructor should upload, and which students get no feedback.
pub(super) fn print_instructions(
    importer: &Importer,
    feedback: &Feedback,
    folders: &ReportFolders,
) -> Result<()> {
    let mut lines = String::new();
    let button = importer.feedback_button;
    let path = |file: &str| overview::shown(&folders.folder().join(file));
    if !feedback.kept_comments.is_empty() {
        let _ = write!(
            lines,
            "the existing comments in {} are not replaced for these students: {}",
            importer.platform,
            feedback.kept_comments.join(", ")
        );
        if feedback.worksheet.is_some() {
            let _ = write!(
                lines,
                ". To add the comments for the other students, import `{}` before you import the \
                 grades",
                path(&comments_file_name(importer))
            );
        }
        lines.push('\n');
    }
    if feedback.zip.is_some() {
        let _ = writeln!(
            lines,
            "wrote feedback for {} to `{}`. After the grades, upload it with \"{button}\"",
            plural(feedback.readers, "student"),
            path(&zip_file_name(importer))
        );
    }
    for (reason, ids) in &feedback.left_out {
        let is_everybody = feedback.readers == 0 && feedback.left_out.len() == 1 && ids.len() > 1;
        let students = if is_everybody { "any student".to_owned() } else { ids.join(", ") };
        let _ = writeln!(lines, "no feedback file was written for {students}: {reason}");
    }
    Screen::Stdout.print(&lines)
}
