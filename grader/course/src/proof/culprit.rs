//! Finds the course's file that a test comes from.

use std::path::{Path, PathBuf};

use reports::model::TestReport;

use super::Proof;
use crate::files::line_at;
use crate::lab::Labs;

/// `path` for a message: relative to the current folder, if it lies below that. A folder ends with
/// a slash, so that a short name is seen to be one.
pub(super) fn shown(path: &Path) -> String {
    let inside = std::env::current_dir().ok().and_then(|here| path.strip_prefix(here).ok());
    let shown = inside.filter(|inside| *inside != "").unwrap_or(path).display();
    format!("{shown}{}", if path.is_dir() { "/" } else { "" })
}

impl Proof<'_> {
    /// The course's files that define `test` or set its limits, for a message.
    pub(super) fn culprit(&self, test: &TestReport) -> String {
        let mut suites = self.catalogue.suites.iter();
        let suite = suites.find(|suite| suite.tests.iter().any(|own| own.id == test.id));
        let is_changed = suite.is_some_and(|suite| self.is_changed(suite, &test.id));
        let lab = Labs::all().each().find(|lab| suite.is_some_and(|suite| lab.has(suite)));
        let folder = self.environment.builder.folder().map(Path::to_owned);
        let folder = folder.or_else(|| Some(lab?.folder.as_ref()?.join("suite")));
        let source = self.definition(test, folder.as_ref());
        let source = source.or_else(|| folder.map(|folder| shown(&folder)));
        match source {
            Some(source) if is_changed => {
                format!("{source}, its limits in {}", self.settings_file())
            }
            Some(source) => source,
            None => self.settings_file(),
        }
    }

    /// The file and the line where the course's sources name `test`. Files in `folder` come first,
    /// since two labs may have tests of one name.
    fn definition(&self, test: &TestReport, folder: Option<&PathBuf>) -> Option<String> {
        let (mut files, name) = self.environment.builder.definition(test);
        files.sort_by_key(|(file, _)| !folder.is_some_and(|folder| file.starts_with(folder)));
        files.iter().find_map(|(file, text)| {
            Some(format!("{}:{}", shown(file), line_at(text, text.find(&name)?)))
        })
    }
}
