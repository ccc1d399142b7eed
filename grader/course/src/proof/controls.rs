//! Finds the *controls* of a course. A control is a reference solution or a starter. The grade that
//! a control should get is known in advance.

use std::path::{Path, PathBuf};

use protocol::{SuiteInfo, SuiteKind};

use crate::cli::{GoArgs, SubmissionArgs};
use crate::exit::{Result, Stop};
use crate::lab::{Lab, Labs};
use crate::package::Package;
use crate::plan::submission::Source;
use crate::scaffold::draft::PackageSpec;
use crate::scaffold::folder;
use crate::workers::environment::Environment;

/// Whether a `Control` is a reference solution or a starter, which determines its expected grade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// A reference solution, which must pass every test.
    Reference,
    /// A starter, which must build and must not earn full points.
    Starter,
}

/// A reference solution or a starter that is graded in order to check the course's tests.
#[derive(Debug)]
pub(super) struct Control {
    pub(super) role: Role,
    pub(super) source: Source,
    /// The course's folder that contains this reference or starter.
    pub(super) folder: PathBuf,
    /// The course-defined lab that this reference or starter belongs to. `None` if the settings
    /// specify the reference or starter for all tests.
    pub(super) lab: Option<&'static Lab>,
}

impl Control {
    /// Returns whether this reference or starter is graded with `suite`.
    pub(super) fn is_graded_by(&self, suite: &SuiteInfo) -> bool {
        self.lab.is_none_or(|lab| {
            lab.has_suite(suite)
                || (suite.kind == SuiteKind::Explores && lab == Labs::default_to_explore())
        })
    }
}

/// Returns the references and starters for `suites`, with the references first. The starters of
/// course-defined labs are generated in `temp_dir`.
pub(super) fn find(
    environment: &Environment<'_>,
    suites: &[SuiteInfo],
    temp_dir: &Path,
) -> Result<Vec<Control>> {
    let mut controls = Vec::new();
    if suites.is_empty() {
        return Ok(controls);
    }
    let settings = &environment.base.settings;
    let course_labs = Labs::single_labs().filter_map(|labs| {
        let lab =
            labs.iter().next().filter(|lab| suites.iter().any(|suite| lab.has_suite(suite)))?;
        Some((labs, lab, lab.folder.as_ref()?))
    });
    let course_labs: Vec<_> = course_labs.collect();

    if let Some(folder) = &settings.proof.reference {
        controls.push(load_control(Role::Reference, folder, environment)?);
    }
    for (_, lab, folder) in &course_labs {
        let folder = folder.join("reference");
        if folder.exists() && !controls.iter().any(|control| control.folder == folder) {
            let source = Source::Package(Package::read(&folder).map_err(Stop::of_course)?);
            controls.push(Control { role: Role::Reference, source, folder, lab: Some(lab) });
        }
    }

    // Skip the `starter` setting if the course has no reference solution and defines no lab. Such a
    // course needs the starter only to build a package around an upload that contains just source
    // files.
    let is_needed = !controls.is_empty() || !course_labs.is_empty();
    let starter = settings.starter.as_ref().filter(|_| is_needed);
    if let Some(folder) = settings.proof.starter.as_ref().or(starter) {
        controls.push(load_control(Role::Starter, folder, environment)?);
        return Ok(controls);
    }
    for (labs, ..) in course_labs {
        controls.extend(generate_starter(labs, temp_dir)?);
    }
    Ok(controls)
}

/// Generates in `temp_dir` the starter that `grader new` writes for the single lab in `labs`.
/// Returns `None` if the lab is one of the toolkit's own labs.
pub(super) fn generate_starter(labs: Labs, temp_dir: &Path) -> Result<Option<Control>> {
    let Some((lab, folder)) = labs.iter().find_map(|lab| Some((lab, lab.folder.as_ref()?))) else {
        return Ok(None);
    };
    let name = format!("my-{}", lab.name);
    let path = temp_dir.join(&name);
    let files = PackageSpec::in_rust(labs, &name).rust_files();
    folder::create(&path, &files, |_| Ok(()))?;
    let (source, folder) = (Source::Package(Package { name, path }), folder.join("starter"));
    Ok(Some(Control { role: Role::Starter, source, folder, lab: Some(lab) }))
}

/// Loads the reference or starter in `folder`, in the same way as the `-S` flag loads a submission.
fn load_control(role: Role, folder: &Path, environment: &Environment<'_>) -> Result<Control> {
    let base = environment.base;
    let course_error = |reason: &str| {
        let file = base.settings.file.as_ref().map(|file| format!("{}: ", file.path.display()));
        let (file, folder) = (file.unwrap_or_default(), folder.display());
        Stop::of_course(format!(
            "{file}cannot use the course's {} in `{folder}`: {reason}",
            role.name()
        ))
    };
    let folder = folder.canonicalize().map_err(|error| course_error(&error.to_string()))?;
    let go =
        GoArgs { tests: environment.builder.folder().map(Path::to_owned), ..GoArgs::default() };
    let args = SubmissionArgs { submission: Some(folder.clone()), go, ..SubmissionArgs::default() };
    let source = base.find_source(&args).map_err(|stop| course_error(&stop.message))?;
    Ok(Control { role, source, folder, lab: None })
}

impl Role {
    /// Returns the name of this role for messages.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Reference => "reference",
            Self::Starter => "starter",
        }
    }
}
