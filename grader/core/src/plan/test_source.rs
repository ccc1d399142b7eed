//! Prevents an untrusted submission from supplying the tests that judge it.
//!
//! A lab in Go contains its tests, so a repository with one empty test would pass. In CI and for
//! points, the command must therefore say where the tests are.

use std::path::Path;

use super::BaseConfig;
use super::select::Selection;
use super::submission::Source;
use crate::cli::SubmissionArgs;
use crate::exit::{Result, Stop};
use crate::lab::Labs;
use crate::settings::{GoSettings, Settings};

/// Returns whether `source` would be judged by Go tests that its author has chosen.
///
/// # Errors
/// Fails in that case if the command runs in CI, or if its runs get points (`is_for_points`).
pub(super) fn uses_submitted_tests(
    source: &Source,
    args: &SubmissionArgs,
    selection: &Selection,
    base: &BaseConfig,
    is_for_points: bool,
) -> Result<bool> {
    if source.go_package().is_none() || args.go.tests.is_some() {
        return Ok(false);
    }
    let settings = &base.settings;
    let choosing_file =
        settings.go.tests.as_ref().and_then(|_| submitted_settings_file(args, base));
    let is_authors_choice = settings.go.tests.is_none() || choosing_file.is_some();
    let is_untrusted = is_for_points || protocol::is_ci();
    if !is_authors_choice || !is_untrusted {
        return Ok(is_authors_choice);
    }
    if let Some(file) = choosing_file {
        return Err(Stop::usage(format!(
            "the settings file `{}` chooses the tests, but the submission's author may have \
             written that file. If you trust the file, pass it with `--config`",
            file.display()
        )));
    }
    let message = format!(
        "the submission in `{}` is written in Go, and may not be judged by its own tests {}. If \
         the lab is in Go, pass the course's tests with `--tests DIR`. If you trust the tests in \
         the submission, pass the submission's folder, as in `--tests .`",
        source.path().display(),
        if is_for_points { "when points are awarded" } else { "in CI" },
    );
    Err(if is_toolkit_lab(selection, settings) {
        Stop::no_package(format!(
            "{message}. If the lab is not in Go, submit a folder with a `Cargo.toml` or a \
             `node.toml`"
        ))
    } else {
        Stop::usage(message)
    })
}

/// Returns the settings file in use, if it was found inside the submitted folder.
fn submitted_settings_file<'a>(args: &SubmissionArgs, base: &'a BaseConfig) -> Option<&'a Path> {
    let file = base.settings.file.as_ref().filter(|file| !file.is_explicit)?;
    let configured = base.settings.submission.as_ref();
    let folder = args.submission.as_ref().or(configured).unwrap_or(&base.working_dir);
    let (folder, path) = (folder.canonicalize().ok()?, file.path.parent()?.canonicalize().ok()?);
    path.starts_with(folder).then_some(&file.path)
}

/// Returns whether the course grades one of the toolkit's labs, or a lab that is built on the
/// toolkit. Only then is a submission in Go the student's mistake. Otherwise, a course in Go may
/// have forgotten `--tests`, which must not give its students 0 points.
fn is_toolkit_lab(selection: &Selection, settings: &Settings) -> bool {
    let is_known = |name: &String| {
        Labs::all().iter().any(|lab| lab.name == name || lab.starter.suites.contains(name))
    };
    settings.go == GoSettings::default()
        && (Labs::course_labs().is_some()
            || selection.suites.iter().chain(&selection.names).any(is_known))
}
