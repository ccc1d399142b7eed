//! Implements `grader setup`, which adds CI and autograder files to an existing project.

use std::fmt::Write;

use grader_course::grading_time::Platform;
use protocol::harmless;
use reports::units;

use super::go;
use crate::build::artifacts::BuildFor;
use crate::build::builder::RustBuilder;
use crate::cli::{CiService, SetupArgs};
use crate::exit::{PASSED, Result, Stop};
use crate::lab::Labs;
use crate::plan::BaseConfig;
use crate::proof::autograder::check_settings;
use crate::scaffold::draft::File;
use crate::scaffold::hidden::HiddenTests;
use crate::scaffold::installer::Installer;
use crate::scaffold::project::{Project, ProjectKind};
use crate::scaffold::update::{FileChange, GeneratedFiles};
use crate::scaffold::{ci, ignore};
use crate::signals::Interrupt;
use crate::terminal::{self, Screen};
use crate::workers::environment::{Builder, Environment};
use crate::{build, machine};

/// Adds or updates the files for CI services and autograders in an existing project folder.
pub(crate) fn set_up_project(args: SetupArgs, base: &BaseConfig) -> Result<u8> {
    let SetupArgs { path, ci: requested_services, lab } = args;
    let record = GeneratedFiles::read(&path)?;
    // Accept only a settings file that the user specified. A file that was found automatically may
    // belong to a student or to another course.
    let file = base.settings.file.as_ref().filter(|file| file.is_explicit);
    let is_profile_omitted = |name: &&str| {
        file.is_none_or(|config| {
            config.profile.is_none() && base.settings.profile.contains_key(*name)
        })
    };
    let profile = record.profile.as_deref().filter(is_profile_omitted);
    if profile.is_some() || (record.has_settings && file.is_none()) {
        let profile = profile.map(|name| format!(" --profile {}", harmless::line(name)));
        return Err(Stop::usage(format!(
            "the files in `{}` were generated from a course's settings file, which is also needed \
             to update them. Repeat the command with `--config FILE{}`",
            path.display(),
            profile.unwrap_or_default()
        )));
    }
    let lab = lab.or_else(|| record.lab.clone());
    let project = Project::read(&path, lab.as_deref().map(Labs::from_name).transpose()?)?;
    let is_wanted = |service: &CiService| {
        requested_services.contains(service) || record.has_service(*service, &path)
    };
    let services: Vec<CiService> = CiService::all().filter(is_wanted).collect();

    let mut installer = Installer::new(&project, &base.settings)?;
    // If the user has renamed a CI workflow file, this command does not find the file. The workflow
    // still uses the folder `ci`, so update that folder anyway.
    let has_renamed_workflow = path.join(ci::ARCHIVE_PATH).exists()
        && services.iter().all(|service| service.is_autograder());
    let checked_services: Vec<CiService> =
        services.iter().copied().chain(has_renamed_workflow.then_some(CiService::GitHub)).collect();
    let has_workflow = checked_services.iter().any(|service| !service.is_autograder());
    if project.kind != ProjectKind::GoCourse && (has_workflow || path.join("suite").is_dir()) {
        installer.hidden_tests = HiddenTests::find(base)?;
    }
    let earlier_leak = installer.hidden_tests.find_leak(&path);
    let course_files = validated_grading_files(&project, &checked_services, base)?;
    let mut files = ci::files(&installer, &services, &course_files)?;
    if has_renamed_workflow {
        files.extend(ci::shared_workflow_files(&installer)?);
    }
    let has_new_patterns = ignore::exclude_from_git(&path, &ignore::autograder_names(&services))?;
    let new_record = GeneratedFiles::from_files(&files, &base.settings, lab);
    let stale = record.remove_stale(&path, &new_record)?;
    let changes = record.update_files(&path, &files, &new_record)?;

    let mut text = format_changes(&files, &changes, &stale, has_new_patterns);
    if has_renamed_workflow {
        text.push_str(
            "note: updated the folder `ci/`, but no CI workflow file, because no workflow file has \
             the default name\n",
        );
    }
    let workflow_note = installer.hidden_tests.omission_note().filter(|_| has_workflow);
    for note in
        instructor_notes(&project, &installer, &services, base).into_iter().chain(workflow_note)
    {
        let _ = writeln!(text, "note: {note}");
    }
    Screen::Stdout.print(&text)?;
    if let Some((file, test)) = installer.hidden_tests.find_leak(&path) {
        return Err(Stop::usage(format!(
            "`{}` still contains the hidden test `{test}`. Remove the test before you give this \
             folder to students",
            path.join(file).display()
        )));
    }
    if let Some((file, test)) = earlier_leak {
        terminal::warn(&format!(
            "`{}` contained the hidden test `{test}` before this update. If you committed that \
             file, the test is still visible in the git history",
            path.join(file).display()
        ));
    }
    Ok(PASSED)
}

/// Returns the course's files that `services` need in order to grade `project`.
///
/// The course's own tests and limits are validated first, so that a mistake appears before any
/// student submits.
pub(super) fn validated_grading_files(
    project: &Project,
    services: &[CiService],
    base: &BaseConfig,
) -> Result<Vec<File>> {
    let has_own_tests =
        project.kind == ProjectKind::GoCourse || base.settings.build.has_course_definitions();
    let has_secrets = has_own_tests && !base.hidden_tests.is_empty() && !base.shows_hidden;
    if services.contains(&CiService::Classroom50) && has_secrets {
        return Err(Stop::usage(
            "Classroom 50 lets students read the files of an autograder, which would contain your \
             hidden tests. To keep a test secret, run it only with `grader class`. If only its \
             result must stay hidden, add `--show-hidden`",
        ));
    }
    let platform = Platform::strictest(services, &base.settings);
    if project.kind == ProjectKind::GoCourse && platform.is_some() {
        let tests = base.settings.go.tests.as_deref().ok_or_else(|| {
            Stop::usage(
                "an autograder needs the course's tests. Set `tests` in the `[go]` table of a \
                 `grader.toml` to the folder with the tests, and pass that file with `--config`",
            )
        })?;
        return Ok(go::validate_go_course(tests, platform, base)?.0);
    }
    let is_graded =
        platform.is_some() || (!services.is_empty() && ci::needs_course_copy(&base.settings)?);
    if project.kind == ProjectKind::GoCourse || !is_graded {
        return Ok(Vec::new());
    }
    if let Some(settings) = ci::autograder_settings(project, &base.settings)? {
        machine::check()?;
        let interrupt = &Interrupt::listen()?;
        build::with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| {
            let builder = Builder::Rust(RustBuilder { show_progress: false, ..*builder });
            let catalogue = builder.suites()?;
            let environment = Environment { base, builder, interrupt };
            let language = project.language();
            check_settings(&environment, &catalogue, &settings, platform, language).map(drop)
        })?;
    }
    ci::grading_files(project, &base.settings)
}

/// Formats one line for each file that was written, kept or removed. Copies of the course's tests
/// are only counted, because there may be hundreds of them.
fn format_changes(
    files: &[File],
    changes: &[FileChange],
    stale: &[(&str, Option<String>)],
    has_new_patterns: bool,
) -> String {
    let (mut lines, mut copies) = (Vec::new(), 0);
    for (File { path, .. }, change) in files.iter().zip(changes) {
        lines.push(match change {
            FileChange::Unchanged => continue,
            FileChange::Added | FileChange::Replaced if path.matches('/').count() > 2 => {
                copies += 1;
                continue;
            }
            FileChange::Added => format!("added    {path}"),
            FileChange::Replaced => format!("updated  {path}"),
            FileChange::UserModified => {
                format!("kept     {path}, because you have edited this file")
            }
            FileChange::WrittenBeside(new) | FileChange::MergePending(new) => {
                format!("kept     {path} (your version). The new version is in {new}")
            }
        });
    }
    if copies > 0 {
        lines.push(format!("copied   the course's tests ({})", units::plural(copies, "file")));
    }
    lines.extend(stale.iter().map(|(path, backup)| match backup {
        None => format!("removed  {path}"),
        Some(backup) => {
            format!("renamed  {path} to {backup}, because the course no longer has this file")
        }
    }));
    if has_new_patterns {
        lines.push("updated  .gitignore, so that git does not add the autograder".to_owned());
    }
    if lines.is_empty() {
        lines.push("all files are up to date".to_owned());
    }
    lines.iter().map(|line| harmless::line(line) + "\n").collect()
}

/// Returns notes about the setup steps that the instructor must still do by hand.
fn instructor_notes(
    project: &Project,
    installer: &Installer<'_>,
    services: &[CiService],
    base: &BaseConfig,
) -> Vec<String> {
    let mut notes = Vec::new();
    if matches!(project.kind, ProjectKind::Servers(_, None)) {
        notes.push(
            "the generated files do not install your programming language. Add a step that \
             installs the language before each call of `install.sh`"
                .into(),
        );
    }
    let (packaged, processors) =
        (installer.prebuilt_architectures(), [("x86_64", "x86-64"), ("aarch64", "ARM64 (Macs)")]);
    let others: Vec<_> = processors
        .iter()
        .filter(|processor| !packaged.contains(&processor.0))
        .map(|processor| processor.1)
        .collect();
    if !others.is_empty() {
        let others = others.join(" and ");
        notes.push(format!(
            "on {others}, `grader` will be compiled from source, which takes several minutes. To \
             avoid this, add the URL of a release archive to the `[download]` table of \
             `grader.toml`"
        ));
    }
    if services.iter().any(|service| service.is_autograder()) {
        notes.push(
            "the autograder files contain your tests and your settings for points. Do not give \
             these files to students"
                .into(),
        );
        notes.extend(note_on_exploration(base).map(Into::into));
    }
    notes
}

/// Returns a note that autograders ignore the setting `explore` in `[class]`, or `None` if the
/// course does not use that setting.
pub(super) fn note_on_exploration(base: &BaseConfig) -> Option<&'static str> {
    let is_ignored = base.settings.class.explore.is_some();
    is_ignored.then_some(
        "autograders ignore the setting `explore` in the `[class]` table. To make an autograder \
         explore, set `explore` at the top level of `grader.toml`",
    )
}
