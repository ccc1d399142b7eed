//! Implements `grader go install` and `grader go gradescope`.

use std::path::Path;

use grader_base::interface::List;
use grader_course::grading_time::Platform;
use grader_go::CourseTests;
use grader_go::build::install;
use grader_go::plan::course::Course;
use reports::units;

use crate::build::go::GoCourse;
use crate::cli::{CiService, GradescopeArgs};
use crate::exit::{PASSED, Result, Stop, WRITE_FAILED};
use crate::files::write_if_changed;
use crate::plan::BaseConfig;
use crate::proof;
use crate::scaffold::draft::File;
use crate::scaffold::installer::Installer;
use crate::scaffold::project::{Project, ProjectKind};
use crate::scaffold::{self, ci};
use crate::signals::Interrupt;
use crate::terminal::{self, Activity, Screen};
use crate::workers::environment::{Builder, Environment};

/// Installs the given version of Go. Prints only the installation folder to standard output, so
/// that scripts can read it.
pub(crate) fn install_go(version: &str) -> Result<u8> {
    let folder = install::install(version, &Interrupt::listen()?)?;
    terminal::tell(
        "Go is installed in the folder below. `grader` uses a supported Go from PATH if there\nis \
         one, and otherwise the newest Go that this command has installed. To choose a Go\n\
         yourself, set GRADER_GO to its folder.\n",
    );
    Screen::Stdout.print(&format!("{}\n", folder.display()))?;
    Ok(PASSED)
}

/// Writes the Gradescope autograder of a Go course as a zip file.
///
/// The course's files and settings are validated first, so that a mistake appears before any
/// student submits.
pub(crate) fn write_gradescope_zip(args: &GradescopeArgs, base: &BaseConfig) -> Result<u8> {
    let settings = &base.settings;
    let Some(tests) = args.tests.as_deref().or(settings.go.tests.as_deref()) else {
        return Err(Stop::usage(
            "the autograder needs the course's tests. Pass their folder with `--tests DIR`, or set \
             `tests` in the `[go]` table of `grader.toml`",
        ));
    };
    let platform = Platform::strictest(&[CiService::Gradescope], settings);
    let (grading_files, labs) = validate_go_course(tests, platform, base)?;
    super::setup::note_on_exploration(base).into_iter().for_each(terminal::warn);
    let project = Project { name: String::new(), kind: ProjectKind::GoCourse };
    let files = ci::service_files(
        CiService::Gradescope,
        &Installer::new(&project, settings)?,
        &grading_files,
    )?;
    let (zip, out) = (&files[0].contents, args.out.display());
    let write_error = |error| Stop::new(WRITE_FAILED, format!("cannot write `{out}`: {error}"));
    let file = crate::files::absolute(&args.out);
    if let (Some(folder), Some(name)) = (file.parent(), file.file_name())
        && folder.is_dir()
        && folder.ancestors().any(|ancestor| ancestor.join(".git").exists())
    {
        scaffold::ignore::exclude_from_git(folder, &[&name.to_string_lossy()])?;
    }
    write_if_changed(&args.out, zip).map_err(write_error)?;
    Screen::Stdout.print(&format!(
        "wrote `{out}` ({}), an autograder for {labs}\n\nOn Gradescope, upload this file under \
         Configure Autograder.\nChoose Ubuntu 22.04 or later as the base image.\n",
        units::bytes(zip.len() as u64),
    ))?;
    Ok(PASSED)
}

/// Validates the Go course whose test files are in the folder `tests`. Returns the files that an
/// autograder needs for grading, and a description of the graded labs for the user.
pub(super) fn validate_go_course(
    tests: &Path,
    platform: Option<Platform>,
    base: &BaseConfig,
) -> Result<(Vec<File>, String)> {
    let settings = &base.settings;
    for (key, is_set, variable) in [
        ("`toolchain` in the `[go]` table", settings.go.toolchain.is_some(), "GRADER_GO"),
        ("`toolkit`", settings.toolkit.is_some(), "GRADER_TOOLKIT"),
    ] {
        if is_set {
            return Err(Stop::usage(format!(
                "`grader.toml` sets {key} to a path on this machine, but that path will not exist \
                 on the autograder. Remove the setting, and use the environment variable \
                 {variable} instead"
            )));
        }
    }
    if let Some(reference) = &settings.proof.reference {
        reject_reference_inside(tests, reference)?;
    }
    let course = Course::read(tests, &settings.go, None)?;
    let interrupt = Interrupt::listen()?;
    let mut activity = Activity::new("checking the course's tests".into());
    activity.at("compiling");
    let builder = base.go_builder(false, &interrupt, false)?;
    let go_course =
        GoCourse { tests: CourseTests { course: &course, builder }, settings: &settings.build };
    let catalogue = go_course.suites()?;
    let bundled_files = go_course.tests.builder.carried(&course)?;
    drop(activity);
    course.left_out.iter().for_each(|warning| terminal::warn(warning));
    let builder = Builder::Go(go_course);
    let environment = Environment { base, builder, interrupt: &interrupt };
    let plan =
        proof::autograder::check_settings(&environment, &catalogue, settings, platform, None)?;
    let suites = plan.selection.apply(&catalogue)?;
    let tests: usize = suites.iter().map(|suite| suite.tests.len()).sum();

    let labs: Vec<_> = course.each().iter().map(|lab| lab.package.display().to_string()).collect();
    let files = scaffold::course::go_autograder_files(&course, bundled_files, settings)
        .map_err(|error| Stop::usage(format!("cannot read the course's files: {error}")))?;
    Ok((files, format!("`{}` with {}", labs.join("`, `"), units::plural(tests as u64, "test"))))
}

/// Returns an error if the course's solution `reference` is inside the folder `tests`. An
/// autograder contains a copy of that folder, and some platforms let students read the autograder.
fn reject_reference_inside(tests: &Path, reference: &Path) -> Result<()> {
    match (tests.canonicalize(), reference.canonicalize()) {
        (Ok(tests), Ok(reference)) if reference.starts_with(&tests) => Err(Stop::usage(format!(
            "your reference solution `{}` is inside `{}`, the folder with the course's tests. The \
             autograder would contain a copy of the solution. Move the solution out of that \
             folder, and update `reference` in the `[proof]` table",
            reference.display(),
            tests.display()
        ))),
        // The later steps report a folder that does not exist.
        _ => Ok(()),
    }
}
