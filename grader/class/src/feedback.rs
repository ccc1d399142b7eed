//! Writes the files that hand the students' pages back with an export.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{fs, io};

use classroom::export::Gradebook;
use classroom::export::feedback::Feedback;
use reports::units::plural;

use super::folders::ReportFolders;
use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::terminal::{self, Screen};

/// The worksheet for the students whose comment we may write, if it is not everybody's.
const COMMENTS: &str = "moodle-comments.csv";

/// The zip file for `gradebook`, and the words on the button that takes it.
fn zip(gradebook: Gradebook) -> (&'static str, &'static str) {
    match gradebook {
        Gradebook::Canvas => ("canvas-feedback.zip", "Re-Upload Submissions"),
        Gradebook::Moodle => ("moodle-feedback.zip", "Upload multiple feedback files in a zip"),
    }
}

/// Writes the files of `feedback`, and withdraws those of an earlier call that it lacks.
pub(super) fn write(
    gradebook: Gradebook,
    feedback: &Feedback,
    folders: &ReportFolders,
) -> Result<()> {
    let worksheet = feedback.worksheet.as_ref().map(String::as_bytes);
    let comments = (gradebook == Gradebook::Moodle).then_some((COMMENTS, worksheet));
    for (file, content) in comments.into_iter().chain([(zip(gradebook).0, feedback.zip.as_deref())])
    {
        match content {
            Some(content) => folders.write_bytes(file, content)?,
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
    gradebook: Gradebook,
    feedback: &Feedback,
    folders: &ReportFolders,
) -> Result<()> {
    let (mut lines, (zip, button)) = (String::new(), zip(gradebook));
    let path = |file: &str| folders.folder().join(file).display().to_string();
    if !feedback.kept_comments.is_empty() {
        let _ = write!(lines, "Moodle's comment stays for {}", feedback.kept_comments.join(", "));
        if feedback.worksheet.is_some() {
            let _ = write!(lines, "; for the others' comments, import {} first", path(COMMENTS));
        }
        lines.push('\n');
    }
    if feedback.zip.is_some() {
        let readers = plural(feedback.readers, "student");
        let _ = writeln!(lines, "feedback for {readers} in {}, for \"{button}\"", path(zip));
    }
    for (why, ids) in &feedback.left_out {
        let is_everybody = feedback.readers == 0 && feedback.left_out.len() == 1 && ids.len() > 1;
        let who = if is_everybody { "anybody".to_owned() } else { ids.join(", ") };
        let _ = writeln!(lines, "no feedback file for {who}: {why}");
    }
    Screen::Stdout.print(&lines)
}
