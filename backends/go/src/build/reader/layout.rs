//! Chooses the files that a run finds around its test. Each run has its own copy, so those of other
//! folders than the package's are laid out only where its sources may reach them.
//!
//! The lab's other folders are copied if a path in the sources has `..`, and the lab has a `go.mod`
//! or the course's tests. Otherwise only the files and folders that a string names are copied, and
//! only if the sources have `..` or use one of `WAYS`. A folder beside `src` is copied if a path
//! has `..` and a string names that folder.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::Reader;
use super::programs::paths_in;
use crate::build::data::{self, Data};
use crate::build::home::Home;
use crate::build::lab::{File, name};
use crate::plan::syntax::{GoFile, line_with};

/// The name of the folder with the `go.mod` in most courses.
const SRC: &str = "src";

/// Functions with which a test finds its way to other folders without a `..`.
const WAYS: [&str; 5] = ["Abs", "Caller", "Command", "CommandContext", "Getwd"];

impl Reader<'_> {
    /// Chooses the [`Home`] of the package with these `files`, so that a student's own run has the
    /// same import paths as one with the course's tests.
    pub(super) fn find_home(&mut self, files: &BTreeMap<PathBuf, File>) {
        let sources: Vec<_> = files.values().map(|file| GoFile::read(&file.text)).collect();
        let imports = sources.iter().flat_map(|source| &source.imports);
        let mut imported = imports.filter_map(|import| self.resolve(&self.inside, &import.text));
        let (module, written) = (self.settings.name(), &self.settings.written);
        // Without a module, the folder of a package that stands alone may have any name.
        let is_alone =
            module.is_none() && self.renamed.is_none() && imported.all(|it| it == self.inside);
        let name = sources.first().map(|source| source.package.trim_end_matches("_test"));
        if let Some(name) = name.filter(|name| is_alone && name.is_ascii()) {
            self.home = Home { folder: self.inside.clone(), name: name.into() };
        } else if let Some((path, folder)) = written.first()
            && *path == module.clone().unwrap_or_default()
            && written.iter().all(|(_, other)| other == folder)
        {
            // The course has a module or a GOPATH for each assignment.
            self.home.folder.clone_from(folder);
            self.module = module.unwrap_or_else(|| self.module.clone());
        }
    }

    /// The import path of a folder of the lab.
    pub(super) fn path_of(&self, folder: &Path) -> String {
        self.home.import_path(&self.module, folder)
    }

    /// The files for the tests by their paths from the lab's folder, of which `..` is the one above
    /// a folder `src`. With `takes_all`, whatever the sources say.
    pub(super) fn data(&self, takes_all: bool) -> Data {
        let course = self.package.course.as_ref();
        let root = course.map(|course| &course.folder).or(self.package.root.as_ref());
        let own = course.map_or(self.package.folder.clone(), |it| it.folder.join(&self.inside));
        let mut data = Data::read(&own, data::MAX_BYTES).below(&self.inside);
        let paths = paths_in(self.files.values());
        let words: BTreeSet<&OsStr> =
            paths.iter().flat_map(|path| Path::new(path).iter()).collect();
        let goes_up = takes_all || words.contains(OsStr::new(".."));
        let has_way = |text: &str| WAYS.iter().any(|way| line_with(text, way).is_some());
        let may_leave = goes_up || self.files.values().any(|file| has_way(&file.text));
        let Some(root) = root.filter(|_| may_leave) else { return data };
        // Without a `go.mod`, the folder above the package may be somebody's home.
        let is_lab = takes_all || course.is_some() || root.join("go.mod").is_file();
        let has_programs = |folder: &Path| {
            self.programs.iter().any(|program| program.output.parent() == Some(folder))
        };
        let is_named = |file: &Path| {
            let mut folders = file.ancestors().skip(1).filter(|it| !self.inside.starts_with(it));
            // A folder with programs is named for their sake.
            let is_of_data = |folder: &Path| goes_up || !has_programs(folder);
            words.contains(name(file).as_os_str())
                || folders.any(|it| words.contains(name(it).as_os_str()) && is_of_data(it))
        };
        data.add(root, Path::new(""), |file| (goes_up && is_lab) || is_named(file));
        if let Some(above) = root.parent().filter(|_| goes_up && root.ends_with(SRC)) {
            let is_named = |file: &Path| {
                file.iter().nth(1).is_some_and(|first| first != SRC && words.contains(first))
            };
            data.add(above, Path::new(".."), is_named);
        }
        data
    }
}
