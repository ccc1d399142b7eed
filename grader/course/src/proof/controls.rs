//! The course's references and starters: submissions whose grades are known beforehand.

use std::path::{Path, PathBuf};

use protocol::{SuiteInfo, SuiteKind};

use crate::cli::{GoArgs, SubmissionArgs};
use crate::exit::{Result, Stop};
use crate::lab::{Lab, Labs};
use crate::package::Package;
use crate::plan::submission::Source;
use crate::scaffold::draft::Draft;
use crate::scaffold::folder;
use crate::workers::environment::Environment;

/// What is expected of a control.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// It passes every test.
    Reference,
    /// It builds, and does not earn all points.
    Starter,
}

/// A reference or a starter.
#[derive(Debug)]
pub(super) struct Control {
    pub(super) role: Role,
    pub(super) source: Source,
    /// The course's folder that it comes from.
    pub(super) folder: PathBuf,
    /// The course's own lab that it is a part of; `None` where the settings name it for all tests.
    pub(super) lab: Option<&'static Lab>,
}

impl Control {
    /// Whether it is graded by `suite`.
    pub(super) fn is_for(&self, suite: &SuiteInfo) -> bool {
        self.lab.is_none_or(|lab| {
            lab.has(suite) || (suite.kind == SuiteKind::Explores && lab == Labs::explored())
        })
    }
}

/// The controls for `suites`, references first. The starters of the course's own labs are written
/// below `stage`.
pub(super) fn find(
    environment: &Environment<'_>,
    suites: &[SuiteInfo],
    stage: &Path,
) -> Result<Vec<Control>> {
    let mut controls = Vec::new();
    if suites.is_empty() {
        return Ok(controls);
    }
    let settings = &environment.base.settings;
    let own = Labs::singly().filter_map(|labs| {
        let lab = labs.each().next().filter(|lab| suites.iter().any(|suite| lab.has(suite)))?;
        Some((labs, lab, lab.folder.as_ref()?))
    });
    let own: Vec<_> = own.collect();

    if let Some(folder) = &settings.proof.reference {
        controls.push(named(Role::Reference, folder, environment)?);
    }
    for (_, lab, folder) in &own {
        let folder = folder.join("reference");
        if folder.exists() && !controls.iter().any(|control| control.folder == folder) {
            let source = Source::Package(Package::read(&folder).map_err(Stop::of_course)?);
            controls.push(Control { role: Role::Reference, source, folder, lab: Some(lab) });
        }
    }

    // A course that only names the package for loose files has changed no test.
    let is_needed = !controls.is_empty() || !own.is_empty();
    let starter = settings.starter.as_ref().filter(|_| is_needed);
    if let Some(folder) = settings.proof.starter.as_ref().or(starter) {
        controls.push(named(Role::Starter, folder, environment)?);
        return Ok(controls);
    }
    for (labs, ..) in own {
        controls.extend(starter_of(labs, stage)?);
    }
    Ok(controls)
}

/// Writes the package that `grader new` makes of the one lab in `labs` below `stage`. Returns
/// `None` for a lab of ours.
pub(super) fn starter_of(labs: Labs, stage: &Path) -> Result<Option<Control>> {
    let Some((lab, folder)) = labs.each().find_map(|lab| Some((lab, lab.folder.as_ref()?))) else {
        return Ok(None);
    };
    let name = format!("my-{}", lab.name);
    let path = stage.join(&name);
    let files = Draft { labs, name: &name, lock: &[], language: None, has_tests: true }.files();
    folder::make(&path, &files, |_| Ok(()))?;
    let (source, folder) = (Source::Package(Package { name, path }), folder.join("starter"));
    Ok(Some(Control { role: Role::Starter, source, folder, lab: Some(lab) }))
}

/// The control in `folder`, which is read as `-S` would read it.
fn named(role: Role, folder: &Path, environment: &Environment<'_>) -> Result<Control> {
    let base = environment.base;
    let wrong = |why: &str| {
        let file = base.settings.file.as_ref().map(|file| format!("{}: ", file.path.display()));
        let (file, folder) = (file.unwrap_or_default(), folder.display());
        Stop::of_course(format!("{file}cannot use the {} in {folder}: {why}", role.name()))
    };
    let folder = folder.canonicalize().map_err(|error| wrong(&error.to_string()))?;
    let go =
        GoArgs { tests: environment.builder.folder().map(Path::to_owned), ..GoArgs::default() };
    let args = SubmissionArgs { submission: Some(folder.clone()), go, ..SubmissionArgs::default() };
    let source = base.source(&args).map_err(|stop| wrong(&stop.message))?;
    Ok(Control { role, source, folder, lab: None })
}

impl Role {
    /// The word for it in messages.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Reference => "reference",
            Self::Starter => "starter",
        }
    }
}
