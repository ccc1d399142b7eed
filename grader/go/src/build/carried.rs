//! Collects the files that must be shipped to an autograder in addition to the course's folder,
//! because the autograder may have no network.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use confine::files::Links;
use confine::walk::Walk;

use super::course_check::read_course_lab;
use super::fetch::{DOWNLOADING_PREFIX, download_error};
use super::lab::Lab;
use super::{GoBuilder, stage};
use crate::exit::{Result, Stop};
use crate::plan::course::Course;
use crate::terminal::Activity;

/// A map from file paths to file contents.
pub(crate) type Files = BTreeMap<PathBuf, Vec<u8>>;

/// The files that a course needs on another machine, in addition to the course's folder.
#[derive(Debug, Default)]
pub struct Carried {
    /// The modules that the course's `go.mod` requires, in the layout of a `GOPROXY` folder.
    pub modules: Files,
    /// The data files that the course's tests read from folders next to `src`.
    pub beside: Files,
}

impl GoBuilder<'_> {
    /// Returns the files that `course` needs but that are outside the course's folder.
    ///
    /// # Errors
    /// Fails if a module cannot be downloaded, or if `go.mod` replaces a module with a folder
    /// outside the course's folder.
    pub fn carried(&self, course: &Course) -> Result<Carried> {
        let mut carried = Carried::default();
        let labs = course.each().iter().map(read_course_lab).collect::<Result<Vec<_>>>()?;
        for (path, bytes) in labs.iter().flat_map(|lab| &lab.data.files) {
            carried
                .beside
                .extend(path.strip_prefix("..").map(|relative| (relative.into(), bytes.clone())));
        }
        let mut seen_go_mods = BTreeSet::new();
        for lab in labs.iter().filter(|lab| seen_go_mods.insert(lab.go_mod.hash_input())) {
            self.add_modules(lab, course, &mut carried.modules)?;
        }
        Ok(carried)
    }

    /// Downloads the modules that the `go.mod` of `lab` requires, and adds their files to
    /// `modules`. `lab` is one of the labs of `course`.
    fn add_modules(&self, lab: &Lab, course: &Course, modules: &mut Files) -> Result<()> {
        if let Some(folder) =
            lab.go_mod.local_folders.iter().find(|folder| !folder.starts_with(&course.folder))
        {
            return Err(Stop::usage(format!(
                "a `replace` directive in the course's go.mod refers to the folder `{}`, which \
                 will not exist on Gradescope. Move that folder into `{}`",
                folder.display(),
                course.folder.display()
            )));
        }
        if !lab.go_mod.requires_any() || course.folder.join("vendor/modules.txt").is_file() {
            return Ok(());
        }
        // Download into an empty cache, so that it contains exactly the required modules. All of
        // them are needed, because students may import more modules than the tests do.
        let (stage, judge) = (self.create_stage()?, self.ensure_judge(&mut Activity::unseen())?);
        let io_error = |error| self.build_folder_error(&error);
        stage::write_module(lab, self, stage.path(), &judge, true).map_err(io_error)?;
        let (sources, cache) =
            (stage.path().join(stage::SOURCES_FOLDER), stage.path().join("modules"));
        let user_settings = self.output_lines(self.unsandboxed_go(&sources).args([
            "env",
            "GOMODCACHE",
            "GOPROXY",
        ]))?;
        let proxies = format!("file://{}", user_settings.join("/cache/download,"));
        let mut command = self.unsandboxed_go(&sources);
        command.args(["mod", "download", "-modcacherw"]).env("GOMODCACHE", &cache);
        let errors = self.output_lines(command.env("GOPROXY", proxies))?;
        if errors.iter().any(|line| !line.starts_with(DOWNLOADING_PREFIX)) {
            return Err(download_error(&errors, lab));
        }
        add_proxy_files(&cache.join("cache/download"), modules).map_err(io_error)
    }
}

/// Adds the `.info`, `.mod` and `.zip` files in the module proxy folder `root` to `files`. Does
/// nothing if `root` does not exist.
fn add_proxy_files(root: &Path, files: &mut Files) -> std::io::Result<()> {
    for entry in Walk::new(root, Links::Followed).flatten().filter(|entry| entry.kind.is_file()) {
        if entry.path.extension().is_some_and(|extension| {
            extension == "info" || extension == "mod" || extension == "zip"
        }) {
            files.insert(entry.relative, fs::read(entry.path)?);
        }
    }
    Ok(())
}
