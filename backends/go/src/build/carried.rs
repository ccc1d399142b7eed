//! Files that an autograder carries besides the course's folder, since it may have no network.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use confine::files::Links;
use confine::walk::Walk;

use super::fetch::{DOWNLOADING, offline};
use super::lab::Lab;
use super::{GoBuilder, lab_of, stage};
use crate::exit::{Result, Stop};
use crate::plan::course::Course;
use crate::terminal::Activity;

/// Files by their paths.
pub type Files = BTreeMap<PathBuf, Vec<u8>>;

/// All that a course needs on another machine.
#[derive(Debug, Default)]
pub struct Carried {
    /// The modules that its `go.mod` requires, laid out as a `GOPROXY`.
    pub modules: Files,
    /// The data beside its folder `src` that its tests read.
    pub beside: Files,
}

impl GoBuilder<'_> {
    /// The files that `course` needs and does not have in its folder.
    ///
    /// # Errors
    /// When a module cannot be downloaded, or is a folder that would stay behind.
    pub fn carried(&self, course: &Course) -> Result<Carried> {
        let mut carried = Carried::default();
        let labs = course.each().iter().map(lab_of).collect::<Result<Vec<_>>>()?;
        for (path, bytes) in labs.iter().flat_map(|lab| &lab.data.files) {
            carried.beside.extend(path.strip_prefix("..").map(|it| (it.into(), bytes.clone())));
        }
        let mut modules = BTreeSet::new();
        for lab in labs.iter().filter(|lab| modules.insert(lab.settings.content())) {
            self.add_modules(lab, course, &mut carried.modules)?;
        }
        Ok(carried)
    }

    /// Adds the modules that the `go.mod` of a `lab` of `course` requires to `modules`.
    fn add_modules(&self, lab: &Lab, course: &Course, modules: &mut Files) -> Result<()> {
        if let Some(folder) = lab.settings.local.iter().find(|it| !it.starts_with(&course.folder)) {
            return Err(Stop::usage(format!(
                "`replace` in the course's go.mod names {}, which Gradescope does not have; move \
                 it into {}",
                folder.display(),
                course.folder.display()
            )));
        }
        if !lab.settings.requires_any() || course.folder.join("vendor/modules.txt").is_file() {
            return Ok(());
        }
        // Students may import more of them than the tests do. A new cache gets all, and no others.
        let (stage, judge) = (self.stage()?, self.judge(&mut Activity::unseen())?);
        let failed = |error| self.failed(&error);
        stage::write_module(lab, self, stage.path(), &judge, true).map_err(failed)?;
        let (sources, cache) = (stage.path().join(stage::SOURCES), stage.path().join("modules"));
        let own = self.lines(self.own_go(&sources).args(["env", "GOMODCACHE", "GOPROXY"]))?;
        let proxies = format!("file://{}", own.join("/cache/download,"));
        let mut command = self.own_go(&sources);
        command.args(["mod", "download", "-modcacherw"]).env("GOMODCACHE", &cache);
        let errors = self.lines(command.env("GOPROXY", proxies))?;
        if errors.iter().any(|line| !line.starts_with(DOWNLOADING)) {
            return Err(offline(&errors, lab));
        }
        add_proxy(&cache.join("cache/download"), modules).map_err(failed)
    }
}

/// Adds the files of the proxy in `root`, if there is one.
fn add_proxy(root: &Path, files: &mut Files) -> std::io::Result<()> {
    for entry in Walk::new(root, Links::Followed).flatten().filter(|entry| entry.kind.is_file()) {
        if entry
            .path
            .extension()
            .is_some_and(|kind| kind == "info" || kind == "mod" || kind == "zip")
        {
            files.insert(entry.relative, fs::read(entry.path)?);
        }
    }
    Ok(())
}
