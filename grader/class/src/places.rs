//! Keeps the paths of the instructor's machine out of what students get.

use std::path::{Path, PathBuf};

use reports::Report;
use reports::class::Row;
use serde_json::Value;

/// Folders of this machine that a message may name.
#[derive(Debug)]
pub(crate) struct Places(Vec<PathBuf>);

impl Places {
    /// The places in `folders`, by all names that they have.
    pub(crate) fn new(folders: impl IntoIterator<Item = PathBuf>) -> Self {
        let names = |it: PathBuf| [it.canonicalize().ok(), std::path::absolute(it).ok()];
        Self(folders.into_iter().flat_map(names).flatten().collect())
    }

    /// `text` for the student of `row`, with each path cut down to its part below a place.
    pub(crate) fn hide(&self, text: &str, row: &Row) -> String {
        if !text.contains('/') {
            return text.to_owned();
        }
        let own = Path::new(&row.path).parent().filter(|it| it.is_absolute());
        let places = self.0.iter().map(PathBuf::as_path).chain(own);
        let places = places.filter(|place| place.parent().is_some());
        let mut places: Vec<String> = places.map(|place| format!("{}/", place.display())).collect();
        places.sort_by_key(|place| usize::MAX - place.len());
        places.iter().fold(text.to_owned(), |text, place| without(&text, place))
    }

    /// `report` for the student of `row`. Paths of pictures stay: a page holds the pictures.
    pub(crate) fn hide_in_report(&self, mut report: Report, row: &Row) -> Report {
        report.submission.path = None;
        let Ok(mut value) = serde_json::to_value(&report) else { return report };
        self.hide_in(&mut value, row);
        serde_json::from_value(value).unwrap_or(report)
    }

    fn hide_in(&self, value: &mut Value, row: &Row) {
        match value {
            Value::String(text) => *text = self.hide(text, row),
            Value::Array(items) => items.iter_mut().for_each(|item| self.hide_in(item, row)),
            Value::Object(fields) => {
                let shown = fields.iter_mut().filter(|(key, _)| !key.starts_with("timeline"));
                shown.for_each(|(_, field)| self.hide_in(field, row));
            }
            _ => {}
        }
    }
}

/// `text` without `place` where a path begins with it: `/tmp/` is no part of `src/tmp/a.rs`.
fn without(text: &str, place: &str) -> String {
    let mut parts = text.split(place);
    let mut kept = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        if kept.ends_with(char::is_alphanumeric) {
            kept.push_str(place);
        }
        kept.push_str(part);
    }
    kept
}
