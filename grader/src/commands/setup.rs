//! `grader setup`.

use std::fmt::Write;
use std::path::Path;

use protocol::harmless;
use reports::units;

use super::go;
use crate::build::prebuilt::BuildFor;
use crate::build::rust::RustBuilder;
use crate::cli::{Ci, SetupArgs};
use crate::exit::{PASSED, Result, Stop};
use crate::lab::Labs;
use crate::plan::Base;
use crate::scaffold::ci;
use crate::scaffold::draft::File;
use crate::scaffold::hidden::Hidden;
use crate::scaffold::installer::Installer;
use crate::scaffold::project::{Kind, Project};
use crate::scaffold::renewal::{Change, Record};
use crate::signals::Interrupt;
use crate::terminal::{self, Screen};
use crate::workers::environment::{Builder, Environment};
use crate::{build, machine, proof};

/// Adds or renews the files for other machines in a folder that is there.
pub(crate) fn setup(args: SetupArgs, base: &Base) -> Result<u8> {
    let SetupArgs { path, ci: named, lab } = args;
    let record = Record::read(&path)?;
    // A file that was merely found may be a student's, or that of another course.
    let file = base.settings.file.as_ref().filter(|file| file.is_named);
    let is_forgotten = |name: &&str| {
        file.is_none_or(|it| it.profile.is_none() && base.settings.profile.contains_key(*name))
    };
    let profile = record.profile.as_deref().filter(is_forgotten);
    if profile.is_some() || (record.has_settings && file.is_none()) {
        let profile = profile.map(|it| format!(" --profile {}", harmless::line(it)));
        return Err(Stop::usage(format!(
            "the files in {} were made with a course's settings; name them with --config FILE{}",
            path.display(),
            profile.unwrap_or_default()
        )));
    }
    let lab = lab.or_else(|| record.lab.clone());
    let project = Project::read(&path, lab.as_deref().map(Labs::named).transpose()?)?;
    let is_wanted = |it: &Ci| named.contains(it) || record.has(*it, &path);
    let services: Vec<Ci> = Ci::all().filter(is_wanted).collect();

    let mut installer = Installer::new(&project, &base.settings)?;
    // A workflow may have been renamed, and still use the folder `ci`.
    let has_other = path.join(ci::ARCHIVE).exists() && services.iter().all(|it| it.is_autograder());
    let proved: Vec<Ci> = services.iter().copied().chain(has_other.then_some(Ci::GitHub)).collect();
    let has_workflow = proved.iter().any(|service| !service.is_autograder());
    if project.kind != Kind::GoCourse && (has_workflow || path.join("suite").is_dir()) {
        installer.hidden = Hidden::find(base)?;
    }
    let earlier_leak = installer.hidden.leak_in(&path);
    let graded_by = graded_by(&project, &proved, base)?;
    let mut files = ci::files(&installer, &services, &graded_by)?;
    if has_other {
        files.extend(ci::for_workflows(&installer)?);
    }
    let new = Record::of(&files, &base.settings, lab);
    let stale = record.remove_stale(&path, &new)?;
    let changes = record.renew(&path, &files, &new, &installer)?;

    let mut text = told(&files, &changes, &stale);
    if has_other {
        text.push_str("note: ci/ is renewed, but no workflow: none has the usual name\n");
    }
    let on_workflow = installer.hidden.note().filter(|_| has_workflow);
    for note in notes(&project, &installer, &services, base).into_iter().chain(on_workflow) {
        let _ = writeln!(text, "note: {note}");
    }
    Screen::Stdout.print(&text)?;
    if let Some((file, test)) = installer.hidden.leak_in(&path) {
        terminal::warn(&format!(
            "{} still has the hidden test `{test}`; remove it before students get this folder",
            path.join(file).display()
        ));
    } else if let Some((file, test)) = earlier_leak {
        terminal::warn(&format!(
            "{} had the hidden test `{test}`; if you committed that, it stays in git's history",
            path.join(file).display()
        ));
    }
    warn_of_autograders(&path, &services, base);
    Ok(PASSED)
}

/// Warns of each autograder in `folder` through which students could read hidden tests.
pub(super) fn warn_of_autograders(folder: &Path, services: &[Ci], base: &Base) {
    if base.hidden.is_empty() {
        return;
    }
    if services.contains(&Ci::Gradescope) {
        let zip = folder.join(Ci::Gradescope.file());
        terminal::warn(&format!("{} has your hidden tests; keep it from students", zip.display()));
    }
    if services.contains(&Ci::Classroom50) {
        terminal::warn(&format!(
            "{} has your hidden tests, and Classroom 50 publishes an autograder's files; to keep a \
             test secret, run it only in `grader class`",
            folder.join("classroom50").display()
        ));
    }
}

/// The files by which `services` grade `project`. What is wrong with the course's own tests and
/// limits shows now, and not at the first student's submission.
pub(super) fn graded_by(project: &Project, services: &[Ci], base: &Base) -> Result<Vec<File>> {
    if project.kind == Kind::GoCourse && services.iter().any(|it| it.is_autograder()) {
        let tests = base.settings.go.tests.as_deref().ok_or_else(|| {
            Stop::usage(
                "an autograder needs the course's tests; name their folder with `tests` in [go] \
                 of a grader.toml, and that file with --config",
            )
        })?;
        return Ok(go::checked(tests, base)?.0);
    }
    let is_graded = services.iter().any(|it| it.is_autograder())
        || (!services.is_empty() && base.settings.build.has_course());
    if project.kind == Kind::GoCourse || !is_graded {
        return Ok(Vec::new());
    }
    if let Some(settings) = ci::own_settings(project, &base.settings)? {
        machine::check()?;
        let interrupt = &Interrupt::listen()?;
        build::with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| {
            let builder = Builder::Rust(RustBuilder { shows: false, ..*builder });
            let catalogue = builder.suites()?;
            let environment = Environment { base, builder, interrupt };
            proof::autograder::check(&environment, &catalogue, &settings).map(drop)
        })?;
    }
    ci::graded_by(project, &base.settings)
}

/// A line for each file that was written, kept or removed. A course's tests may be hundreds of
/// files, so those that were written are only counted.
fn told(files: &[File], changes: &[Change], stale: &[(&str, Option<String>)]) -> String {
    let (mut lines, mut copies) = (Vec::new(), 0);
    for (File { path, .. }, change) in files.iter().zip(changes) {
        lines.push(match change {
            Change::None => continue,
            Change::Added | Change::Renewed if path.matches('/').count() > 2 => {
                copies += 1;
                continue;
            }
            Change::Added => format!("added    {path}"),
            Change::Renewed => format!("renewed  {path}"),
            Change::Kept => format!("kept     {path} with your changes"),
            Change::Beside(new) | Change::Pending(new) => {
                format!("kept     {path}, which is yours; the new one is {new}")
            }
        });
    }
    if copies > 0 {
        lines.push(format!("copied   {} of the course's tests", units::plural(copies, "file")));
    }
    lines.extend(stale.iter().map(|(path, kept)| match kept {
        None => format!("removed  {path}"),
        Some(kept) => format!("renamed  {path} to {kept}: the course has dropped it"),
    }));
    if lines.is_empty() {
        lines.push("all files are up to date".to_owned());
    }
    lines.iter().map(|line| harmless::line(line) + "\n").collect()
}

/// Returns the steps that are left to the instructor.
fn notes(
    project: &Project,
    installer: &Installer<'_>,
    services: &[Ci],
    base: &Base,
) -> Vec<String> {
    let mut notes = Vec::new();
    if matches!(project.kind, Kind::Servers(_, None)) {
        notes
            .push("nothing installs your language; add that before each call of install.sh".into());
    }
    let (packaged, all) =
        (installer.processors(), [("x86_64", "x86-64"), ("aarch64", "ARM64 (Macs)")]);
    let others: Vec<_> = all.iter().filter(|it| !packaged.contains(&it.0)).map(|it| it.1).collect();
    if !others.is_empty() {
        let others = others.join(" and ");
        notes.push(format!(
            "on {others}, the grader is compiled; [download] can name a release archive"
        ));
    }
    if services.iter().any(|it| it.is_autograder()) {
        notes.push("an autograder has your points and tests; keep it from students".into());
        notes.extend(note_on_exploration(base).map(Into::into));
    }
    notes
}

/// The note for a course whose class is explored, since that setting is not for an autograder.
pub(super) fn note_on_exploration(base: &Base) -> Option<&'static str> {
    let is_ignored = base.settings.class.explore.is_some();
    is_ignored.then_some("an autograder ignores `explore` in [class]; set it at the top")
}
