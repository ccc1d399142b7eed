//! Writes the files that hand the students' pages back with an export.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{fs, io};

use grader_intake::export::feedback::Feedback;
use grader_intake::platforms::Importer;
use reports::units::plural;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::folders::ReportFolders;
use crate::terminal::{self, Screen};

/// The worksheet for the students whose comment we may write, if it is not everybody's.
fn comments_file(importer: &Importer) -> String {
    format!("{}-comments.csv", importer.name)
}

fn zip_file(importer: &Importer) -> String {
    format!("{}-feedback.zip", importer.name)
}

/// Writes the files of `feedback`, and withdraws those of an earlier call that it lacks.
pub(super) fn write(
    importer: &Importer,
    feedback: &Feedback,
    folders: &ReportFolders,
) -> Result<()> {
    let worksheet = feedback.worksheet.as_ref().map(String::as_bytes);
    let comments = importer.comment_column.map(|_| (comments_file(importer), worksheet));
    for (file, content) in
        comments.into_iter().chain([(zip_file(importer), feedback.zip.as_deref())])
    {
        match content {
            Some(content) => folders.write_bytes(&file, content)?,
            None => {
                if let Some(old) = withdraw(&folders.folder().join(file))? {
                    terminal::warn(&format!("{} is out of date and was renamed", old.display()));
                }
            }
        }
    }
    Ok(())
}

/// Renames `file` so that nobody hands it out. Returns its new name, if it was there.
pub(super) fn withdraw(file: &Path) -> Result<Option<PathBuf>> {
    let mut old = file.to_owned();
    old.as_mut_os_string().push(".old");
    match fs::rename(file, &old) {
        Ok(()) => Ok(Some(old)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => {
            Err(Stop::new(WRITE_FAILED, format!("cannot rename {}: {error}", file.display())))
        }
    }
}

/// Says what to upload, and who gets nothing from it.
pub(super) fn print(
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
            "{}'s comment stays for {}",
            importer.platform,
            feedback.kept_comments.join(", ")
        );
        if feedback.worksheet.is_some() {
            let _ = write!(
                lines,
                "; for the others' comments, import {} first",
                path(&comments_file(importer))
            );
        }
        lines.push('\n');
    }
    if feedback.zip.is_some() {
        let readers = plural(feedback.readers, "student");
        let _ = writeln!(
            lines,
            "feedback for {readers} in {}, for \"{button}\"",
            path(&zip_file(importer))
        );
    }
    for (why, ids) in &feedback.left_out {
        let is_everybody = feedback.readers == 0 && feedback.left_out.len() == 1 && ids.len() > 1;
        let who = if is_everybody { "anybody".to_owned() } else { ids.join(", ") };
        let _ = writeln!(lines, "no feedback file for {who}: {why}");
    }
    Screen::Stdout.print(&lines)
}
