//! Finds the course's file that defines a test, so that error messages can point to it.

use std::path::{Path, PathBuf};

use reports::model::TestReport;

use super::Proof;
use crate::files::line_at;
use crate::lab::Labs;

/// Formats `path` for a message, relative to the current directory if it is inside that directory.
/// A folder gets a trailing slash, so that a short name is recognizable as a folder.
pub(super) fn display_path(path: &Path) -> String {
    let relative =
        std::env::current_dir().ok().and_then(|current_dir| path.strip_prefix(current_dir).ok());
    let text = relative.filter(|relative| !relative.is_empty()).unwrap_or(path).display();
    format!("{text}{}", if path.is_dir() { "/" } else { "" })
}

impl Proof<'_> {
    /// Returns the course's files that define `test` or set its limits, formatted for a message.
    pub(super) fn describe_origin(&self, test: &TestReport) -> String {
        let mut suites = self.catalogue.suites.iter();
        let suite =
            suites.find(|suite| suite.tests.iter().any(|candidate| candidate.id == test.id));
        let is_changed = suite.is_some_and(|suite| self.is_test_customized(suite, &test.id));
        let lab = Labs::all().iter().find(|lab| suite.is_some_and(|suite| lab.has_suite(suite)));
        let folder = self.environment.builder.folder().map(Path::to_owned);
        let folder = folder.or_else(|| Some(lab?.folder.as_ref()?.join("suite")));
        let source = self.find_definition(test, folder.as_ref());
        let source = source.or_else(|| folder.map(|folder| display_path(&folder)));
        match source {
            Some(source) if is_changed => {
                format!("{source} and the test's limits in {}", self.settings_file())
            }
            Some(source) => source,
            None => self.settings_file(),
        }
    }

    /// Returns the location (`file:line`) at which the course's sources define `test`. Files in
    /// `folder` are searched first, because two labs may have tests with the same name.
    fn find_definition(&self, test: &TestReport, folder: Option<&PathBuf>) -> Option<String> {
        let (mut files, name) = self.environment.builder.definition(test);
        files.sort_by_key(|(file, _)| !folder.is_some_and(|folder| file.starts_with(folder)));
        files.iter().find_map(|(file, text)| {
            Some(format!("{}:{}", display_path(file), line_at(text, text.find(&name)?)))
        })
    }
}
