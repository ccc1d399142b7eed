//! Writes the feedback files that accompany an export. The instructor uploads them to the platform
//! to return the reports to the students.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{fs, io};

use class_import_export::export::feedback::Feedback;
use class_import_export::platforms::Importer;
use reports::units::plural;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::folders::ReportFolders;
use crate::terminal::{self, Screen};

/// Returns the name of the separate CSV file with the grader's comments. That file is needed if
/// some students already have a comment on the platform that must not be overwritten.
fn comments_file_name(importer: &Importer) -> String {
    format!("{}-comments.csv", importer.name)
}

fn zip_file_name(importer: &Importer) -> String {
    format!("{}-feedback.zip", importer.name)
}

/// Writes the files of `feedback`. An earlier invocation may have written a file that `feedback` no
/// longer contains. This function appends `.old` to the name of such a file.
pub(super) fn write_files(
    importer: &Importer,
    feedback: &Feedback,
    folders: &ReportFolders,
) -> Result<()> {
    let worksheet = feedback.worksheet.as_ref().map(String::as_bytes);
    let comments = importer.comment_column.map(|_| (comments_file_name(importer), worksheet));
    for (file, content) in
        comments.into_iter().chain([(zip_file_name(importer), feedback.zip.as_deref())])
    {
        match content {
            Some(content) => folders.write_bytes(&file, content)?,
            None => {
                if let Some(old) = rename_outdated(&folders.folder().join(file))? {
                    terminal::warn(&format!(
                        "an outdated feedback file was renamed to `{}`. Do not upload that file",
                        old.display()
                    ));
                }
            }
        }
    }
    Ok(())
}

/// Appends `.old` to the name of `file`, so that nobody distributes it by mistake. Returns the new
/// path, or `None` if the file does not exist.
pub(super) fn rename_outdated(file: &Path) -> Result<Option<PathBuf>> {
    let mut old = file.to_owned();
    old.as_mut_os_string().push(".old");
    match fs::rename(file, &old) {
        Ok(()) => Ok(Some(old)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Stop::new(
            WRITE_FAILED,
            format!("cannot rename the outdated file `{}`: {error}", file.display()),
        )),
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
    let path = |file: &str| folders.folder().join(file).display().to_string();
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
        let (readers, files) =
            (plural(feedback.readers, "student"), plural(feedback.files, "file"));
        let _ = writeln!(
            lines,
            "wrote feedback for {readers} to `{}`, which contains {files}. Upload it to the \
             platform with \"{button}\"",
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
