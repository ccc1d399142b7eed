//! The commands under `grader go`.

use std::path::Path;

use backend::interface::List;
use go_labs::CourseTests;
use go_labs::build::install;
use go_labs::plan::course::Course;
use reports::units;

use crate::build::go::GoCourse;
use crate::cli::{Ci, GradescopeArgs};
use crate::exit::{PASSED, Result, Stop, WRITE_FAILED};
use crate::files::write_if_changed;
use crate::plan::Base;
use crate::proof;
use crate::scaffold::draft::File;
use crate::scaffold::installer::Installer;
use crate::scaffold::project::{Kind, Project};
use crate::scaffold::{self, ci};
use crate::signals::Interrupt;
use crate::terminal::{self, Activity, Screen};
use crate::workers::environment::{Builder, Environment};

/// Installs Go. Standard output has nothing but its folder, for scripts.
pub(crate) fn install(version: &str) -> Result<u8> {
    let place = install::install_version(version, &Interrupt::listen()?)?;
    terminal::tell("`grader` uses this Go unless PATH has one that fits, or one is named:\n");
    Screen::Stdout.print(&format!("{}\n", place.display()))?;
    Ok(PASSED)
}

/// Makes the autograder of a course. What is wrong with its files or settings shows now, and not at
/// the first student's.
pub(crate) fn gradescope(args: &GradescopeArgs, base: &Base) -> Result<u8> {
    let settings = &base.settings;
    let Some(tests) = args.tests.as_deref().or(settings.go.tests.as_deref()) else {
        return Err(Stop::usage(
            "which tests? name the folder with the course's tests with --tests DIR, or with \
             `tests` in [go] of grader.toml",
        ));
    };
    let (graded_by, graded) = checked(tests, base)?;
    super::setup::note_on_exploration(base).into_iter().for_each(terminal::warn);
    let project = Project { name: String::new(), kind: Kind::GoCourse };
    let files = ci::of_service(Ci::Gradescope, &Installer::new(&project, settings)?, &graded_by)?;
    let (zip, out) = (&files[0].contents, args.out.display());
    let failed = |error| Stop::new(WRITE_FAILED, format!("cannot write {out}: {error}"));
    write_if_changed(&args.out, zip).map_err(failed)?;
    Screen::Stdout.print(&format!(
        "wrote {out} ({}), which grades {graded}\n\nOn Gradescope, upload it under Configure \
         Autograder, with Ubuntu 22.04 or later as the base image.\n",
        units::bytes(zip.len() as u64),
    ))?;
    Ok(PASSED)
}

/// Proves the course whose files are in `tests`. Returns the files by which an autograder grades
/// it, and in words what it grades.
pub(super) fn checked(tests: &Path, base: &Base) -> Result<(Vec<File>, String)> {
    let settings = &base.settings;
    for (key, is_set, variable) in [
        ("`toolchain` in [go]", settings.go.toolchain.is_some(), "GRADER_GO"),
        ("`toolkit`", settings.toolkit.is_some(), "GRADER_TOOLKIT"),
    ] {
        if is_set {
            return Err(Stop::usage(format!(
                "{key} of grader.toml names a folder of this machine, which an autograder does \
                 not have; take it out, and name it with {variable}"
            )));
        }
    }
    let course = Course::read(tests, &settings.go, None)?;
    let interrupt = Interrupt::listen()?;
    let mut activity = Activity::new("checking the course's tests".into());
    activity.at("compiling");
    let builder = base.go(false, &interrupt, false)?;
    let graded =
        GoCourse { tests: CourseTests { course: &course, builder }, settings: &settings.build };
    let catalogue = graded.suites()?;
    let carried = graded.tests.builder.carried(&course)?;
    drop(activity);
    course.left_out.iter().for_each(|remark| terminal::warn(remark));
    let builder = Builder::Go(graded);
    let environment = Environment { base, builder, interrupt: &interrupt };
    let plan = proof::autograder::check(&environment, &catalogue, settings)?;
    let suites = plan.selection.apply(&catalogue)?;
    let tests: usize = suites.iter().map(|suite| suite.tests.len()).sum();

    let labs: Vec<_> = course.each().iter().map(|it| it.package.display().to_string()).collect();
    let files = scaffold::course::for_go(&course, carried, settings)
        .map_err(|error| Stop::usage(format!("cannot read the course's files: {error}")))?;
    Ok((files, format!("`{}` with {}", labs.join("`, `"), units::plural(tests as u64, "test"))))
}
