//! Removes the paths of the instructor's machine from the reports that students receive.

use std::path::{Path, PathBuf};

use reports::Report;
use reports::class::Row;
use serde_json::Value;

/// Removes a list of local folder prefixes from the paths in messages and reports.
#[derive(Debug)]
pub(crate) struct PathRedactor(Vec<PathBuf>);

impl PathRedactor {
    /// Creates a redactor for `folders`. Each folder is matched by both its canonical and its
    /// absolute path.
    pub(crate) fn new(folders: impl IntoIterator<Item = PathBuf>) -> Self {
        let path_forms =
            |folder: PathBuf| [folder.canonicalize().ok(), std::path::absolute(folder).ok()];
        Self(folders.into_iter().flat_map(path_forms).flatten().collect())
    }

    /// Returns `text` with each path made relative to the longest matching local folder. The parent
    /// folder of the submission in `row` is also removed from paths.
    pub(crate) fn redact(&self, text: &str, row: &Row) -> String {
        if !text.contains('/') {
            return text.to_owned();
        }
        let submission_parent = Path::new(&row.path).parent().filter(|folder| folder.is_absolute());
        let folders = self.0.iter().map(PathBuf::as_path).chain(submission_parent);
        let folders = folders.filter(|folder| folder.parent().is_some());
        let mut prefixes: Vec<String> =
            folders.map(|folder| format!("{}/", folder.display())).collect();
        prefixes.sort_by_key(|prefix| usize::MAX - prefix.len());
        prefixes.iter().fold(text.to_owned(), |text, prefix| remove_path_prefix(&text, prefix))
    }

    /// Returns `report` without local paths, for the student of `row`. The paths of timelines are
    /// kept, because the timelines must still be read to embed them in the HTML page.
    pub(crate) fn redact_report(&self, mut report: Report, row: &Row) -> Report {
        report.submission.path = None;
        let Ok(mut value) = serde_json::to_value(&report) else { return report };
        self.redact_json(&mut value, row);
        serde_json::from_value(value).unwrap_or(report)
    }

    fn redact_json(&self, value: &mut Value, row: &Row) {
        match value {
            Value::String(text) => *text = self.redact(text, row),
            Value::Array(items) => items.iter_mut().for_each(|item| self.redact_json(item, row)),
            Value::Object(fields) => {
                let visible_fields =
                    fields.iter_mut().filter(|(key, _)| !key.starts_with("timeline"));
                visible_fields.for_each(|(_, field)| self.redact_json(field, row));
            }
            _ => {}
        }
    }
}

/// Removes `prefix` from each path in `text` that starts with it. For example, the prefix `/tmp/`
/// is not removed from `src/tmp/a.rs`.
fn remove_path_prefix(text: &str, prefix: &str) -> String {
    let mut parts = text.split(prefix);
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        if result.ends_with(char::is_alphanumeric) {
            result.push_str(prefix);
        }
        result.push_str(part);
    }
    result
}
