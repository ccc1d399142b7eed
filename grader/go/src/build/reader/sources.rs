//! Reads the Go files in a folder of a lab, and decides for each file whether the course's version
//! or the submitted version is used.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use confine::walk;

use super::{LabReader, MAX_BYTES, MAX_FILES};
use crate::build::lab::{SourceFile, base_name};
use crate::files::{self, Links};
use crate::plan::package::GoPackage;
use crate::plan::{is_source, is_test};

impl LabReader<'_> {
    /// Returns whether the course has Go files in this `folder` of the lab.
    pub(super) fn has_course_sources(&self, folder: &Path) -> bool {
        self.course_sources.keys().any(|file| file.parent() == Some(folder))
    }

    /// Returns whether the course or the submission has Go files in this `folder` of the lab.
    pub(super) fn has_sources(&self, folder: &Path) -> bool {
        *self.has_sources_by_folder.borrow_mut().entry(folder.to_owned()).or_insert_with(|| {
            self.has_course_sources(folder) || !self.submitted_sources(folder).is_empty()
        })
    }

    /// Selects the files with which the package in `folder` is built.
    ///
    /// In the tested package and in other packages that students write, course files take
    /// precedence, and the submission provides the remaining files. Submitted tests are used only
    /// if there is no course. Any other package comes entirely from the course, or entirely from
    /// the submission if the course lacks it.
    pub(super) fn select_files(&mut self, folder: &Path) -> BTreeMap<PathBuf, SourceFile> {
        let is_tested_package = folder == self.tested_folder;
        let course = self.package.course.as_ref();
        let is_written = course.is_some_and(|course| course.is_written(folder));
        let is_relevant = |file: &Path| is_source(file) && (is_tested_package || !is_test(file));
        let course_files =
            self.course_sources.iter().filter(|(file, _)| file.parent() == Some(folder));
        let course_files = course_files.filter(|(file, _)| is_relevant(file));
        let course_files: BTreeMap<PathBuf, String> =
            course_files.map(|(file, text)| (base_name(file), text.clone())).collect();
        let mut files = BTreeMap::new();
        for (file, text) in
            self.submitted_sources(folder).into_iter().filter(|(file, _)| is_relevant(file))
        {
            let display_path = folder.join(&file).display().to_string();
            let is_left_out = if is_tested_package {
                is_test(&file) && course.is_some()
            } else {
                !is_written && !course_files.is_empty()
            };
            if let Some(course_text) = course_files.get(&file) {
                // Compare line by line, because Git may have converted the line endings.
                self.replaced_files
                    .extend(course_text.lines().ne(text.lines()).then_some(display_path));
            } else if is_left_out {
                self.ignored_files.insert(display_path);
            } else {
                files.insert(file, SourceFile { text, is_from_course: false });
            }
        }
        files.extend(
            course_files
                .into_iter()
                .map(|(file, text)| (file, SourceFile { text, is_from_course: true })),
        );
        files.retain(|_, file| !has_ignore_constraint(&file.text));
        files
    }

    /// Fails if the submission's own tests are used, and one of the test files cannot be read. The
    /// tests in that file would be left out, although `go test` may run them.
    pub(super) fn ensure_tests_are_read(&self) -> Result<()> {
        let entries = walk::entries(&self.package.folder).filter(|_| self.package.course.is_none());
        for entry in entries
            .filter(|entry| is_source(&entry.path) && is_test(&entry.path) && !entry.kind.is_dir())
        {
            files::text(&entry.path, MAX_BYTES as u64, Links::Refused).with_context(|| {
                format!("cannot read the test file `{}`", entry.relative.display())
            })?;
        }
        Ok(())
    }

    /// Returns the contents of the submitted Go files in a `folder` of the lab, by file name.
    pub(super) fn submitted_sources(&self, folder: &Path) -> BTreeMap<PathBuf, String> {
        self.submitted_files_matching(folder, is_source)
    }

    /// Returns the contents of the submitted files in a `folder` of the lab. Includes only the
    /// files that `is_wanted` accepts. Symlinks that lead out of the lab are not followed.
    pub(super) fn submitted_files_matching(
        &self,
        folder: &Path,
        is_wanted: fn(&Path) -> bool,
    ) -> BTreeMap<PathBuf, String> {
        let GoPackage { folder: package, root, .. } = self.package;
        let (folder_on_disk, allowed_root) = match root {
            _ if folder == self.tested_folder => (package.clone(), package),
            Some(root) => (root.join(folder), root),
            None => return BTreeMap::new(),
        };
        if !folder_on_disk.canonicalize().is_ok_and(|real_path| real_path.starts_with(allowed_root))
        {
            return BTreeMap::new();
        }
        let sources = walk::entries(folder_on_disk).filter(|entry| is_wanted(&entry.relative));
        // Read one file more than the limit, so that `add_package` reports the excess.
        let sources = sources.take(MAX_FILES + 1);
        let text = |file: &Path| files::text(file, MAX_BYTES as u64, Links::Refused).ok();
        sources.filter_map(|entry| Some((entry.relative, text(&entry.path)?))).collect()
    }
}

/// Returns whether the source `text` has the build constraint `ignore`. Standalone programs in a
/// package's folder use this constraint.
pub(super) fn has_ignore_constraint(text: &str) -> bool {
    let head = text.lines().take_while(|line| !line.starts_with("package "));
    head.map(str::trim).any(|line| line == "//go:build ignore" || line == "// +build ignore")
}
