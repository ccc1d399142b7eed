//! Selects the data files that are copied into the folder of each run. Each run gets a separate
//! copy, so files outside the tested package are included only if the sources may access them.
//!
//! - All other folders of the lab are copied if a path in the sources contains `..`, and the lab
//!   has a `go.mod` or uses the course's tests.
//! - Otherwise, only the files and folders that a string literal mentions are copied. This requires
//!   that the sources contain `..` or use one of `PATH_FUNCTIONS`.
//! - A folder next to `src` is copied if a path contains `..` and a string literal mentions that
//!   folder.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::LabReader;
use super::programs::mentioned_paths;
use crate::build::base_folder::BaseFolder;
use crate::build::data::{self, DataFiles};
use crate::build::lab::{SourceFile, base_name};
use crate::plan::syntax::{GoFile, find_word_line};

/// Name of the folder that contains the `go.mod` in most courses.
const SRC_FOLDER: &str = "src";

/// Go functions with which a test can reach other folders without using `..`.
const PATH_FUNCTIONS: [&str; 5] = ["Abs", "Caller", "Command", "CommandContext", "Getwd"];

impl LabReader<'_> {
    /// Chooses the [`BaseFolder`] for the tested package, which consists of `files`. The choice
    /// ensures that a student's local run has the same import paths as a run with the course's
    /// tests.
    pub(super) fn choose_base_folder(&mut self, files: &BTreeMap<PathBuf, SourceFile>) {
        let sources: Vec<_> = files.values().map(|file| GoFile::read(&file.text)).collect();
        let imports = sources.iter().flat_map(|source| &source.imports);
        let mut imported =
            imports.filter_map(|import| self.resolve_import(&self.tested_folder, &import.text));
        let (module, inner_modules) = (self.go_mod.name(), &self.go_mod.inner_modules);
        // Use the package name instead of the folder name for a standalone package without a
        // module, because its folder may have any name.
        let is_standalone = module.is_none()
            && self.submitted_module.is_none()
            && imported.all(|folder| folder == self.tested_folder);
        let name = sources.first().map(|source| source.package.trim_end_matches("_test"));
        if let Some(name) = name.filter(|name| is_standalone && name.is_ascii()) {
            self.base_folder = BaseFolder { folder: self.tested_folder.clone(), name: name.into() };
        } else if let Some((path, folder)) = inner_modules.first()
            && *path == module.clone().unwrap_or_default()
            && inner_modules.iter().all(|(_, other)| other == folder)
        {
            // In this case, the course has a separate module or GOPATH for each assignment.
            self.base_folder.folder.clone_from(folder);
            self.module_path = module.unwrap_or_else(|| self.module_path.clone());
        }
    }

    /// Returns the import path of a `folder` of the lab.
    pub(super) fn import_path_of(&self, folder: &Path) -> String {
        self.base_folder.import_path(&self.module_path, folder)
    }

    /// Collects the data files for the tests, with paths relative to the lab's root. Paths that
    /// start with `..` are next to the lab's `src` folder.
    ///
    /// If `include_all` is true, all data files of the lab are included, even if no source file
    /// mentions them.
    pub(super) fn collect_data_files(&self, include_all: bool) -> DataFiles {
        DataFiles::collect(|data| self.add_data_files(data, include_all))
    }

    fn add_data_files(&self, data: &mut DataFiles, include_all: bool) {
        let course = self.package.course.as_ref();
        let root = course.map(|course| &course.folder).or(self.package.root.as_ref());
        let package_folder = course
            .map_or(self.package.folder.clone(), |course| course.folder.join(&self.tested_folder));
        data.add_package(&package_folder, &self.tested_folder, data::MAX_BYTES);
        let paths = mentioned_paths(self.files.values());
        let path_parts: BTreeSet<&OsStr> =
            paths.iter().flat_map(|path| Path::new(path).iter()).collect();
        let goes_up = include_all || path_parts.contains(OsStr::new(".."));
        let uses_path_function = |text: &str| {
            PATH_FUNCTIONS.iter().any(|function| find_word_line(text, function).is_some())
        };
        let may_leave = goes_up || self.files.values().any(|file| uses_path_function(&file.text));
        let Some(root) = root.filter(|_| may_leave) else { return };
        // Copy all of `root` only if it is known to be a lab. Otherwise `root` may be just the
        // package's parent folder, such as a user's home directory.
        let is_lab = include_all || course.is_some() || root.join("go.mod").is_file();
        let has_programs = |folder: &Path| {
            self.programs.iter().any(|program| program.output.parent() == Some(folder))
        };
        let is_mentioned = |file: &Path| {
            let mut folders =
                file.ancestors().skip(1).filter(|folder| !self.tested_folder.starts_with(folder));
            // Skip a folder that contains programs, even if the sources mention it. The tests
            // probably mention such a folder only to start these programs. The folder is not
            // skipped if `goes_up` is true.
            let is_data_folder = |folder: &Path| goes_up || !has_programs(folder);
            path_parts.contains(base_name(file).as_os_str())
                || folders.any(|folder| {
                    path_parts.contains(base_name(folder).as_os_str()) && is_data_folder(folder)
                })
        };
        data.add_matching(root, Path::new(""), |file| (goes_up && is_lab) || is_mentioned(file));
        if let Some(parent) = root.parent().filter(|_| goes_up && root.ends_with(SRC_FOLDER)) {
            let is_mentioned = |file: &Path| {
                file.iter()
                    .nth(1)
                    .is_some_and(|first| first != SRC_FOLDER && path_parts.contains(first))
            };
            data.add_matching(parent, Path::new(".."), is_mentioned);
        }
    }
}
