//! Files for a course's machines, where nobody has installed the grader.

use std::path::Path;

use minijinja::{Value, context};
use reports::units;

use super::draft::File;
use super::installer::Installer;
use super::project::{Kind, Project};
use super::template::render;
use super::{bundle, course, devcontainer, gradescope, renewal};
use crate::cli::Ci;
use crate::exit::{Result, Stop};
use crate::settings::{FILE, ProofSettings, Settings};

/// Where the workflows of GitHub and GitLab look for the toolkit.
pub const ARCHIVE: &str = "ci/grader.tar.gz";

/// The script beside it. Many repositories have a `ci/install.sh` of their own.
const SCRIPT: &str = "ci/install-grader.sh";

/// The folders with copies of the course's tests, in which every file counts.
pub(super) const COPIES: [&str; 2] = ["classroom50/", "ci/course/"];

/// The beginning of a job on GitHub, and on GitLab: it has the grader afterwards.
pub(super) const GITHUB: &str = include_str!("../../../templates/ci/github-grader.yml");
pub(super) const GITLAB: &str = include_str!("../../../templates/ci/gitlab-grader.yml");

/// Refuses `files` that `service` would not take.
fn check_size(service: Ci, files: &[File]) -> Result<()> {
    let largest = || files.iter().map(|file| file.contents.len()).max().unwrap_or_default();
    let (what, size, limit) = match service {
        Ci::GitHub => ("a file on GitHub", largest(), 100 << 20),
        Ci::GitLab => ("a file on GitLab", largest(), 100 << 20),
        Ci::Gradescope => ("an upload to Gradescope", largest(), 100_000_000),
        Ci::Classroom50 => {
            let all = files.iter().map(|it| (Path::new(&it.path), &it.contents[..], 0o644));
            let packed = bundle::packed(all).map_err(Stop::usage)?;
            ("a packed autograder on Classroom 50", packed.len(), 10 << 20)
        }
    };
    if size < limit {
        return Ok(());
    }
    let [size, limit] = [size, limit].map(|bytes| units::bytes(bytes as u64));
    Err(Stop::usage(format!(
        "{what} must be smaller than {limit}, and this one would have {size}; take large \
             files out of the course's tests"
    )))
}

/// The template `text`, with the beginning of its jobs.
pub(super) fn with_grader(text: &str, setup: &str) -> String {
    text.replace("{{ setup }}\n", setup)
}

/// The files from which a workflow installs the grader. The script has the path `script`.
pub(super) fn installation(installer: &Installer<'_>, script: &str) -> [File; 2] {
    [installer.script(script, context! { archive => "grader.tar.gz" }), installer.archive(ARCHIVE)]
}

/// The settings file of an autograder for a lab of ours or of the course, and the course's labs.
pub fn graded_by(project: &Project, settings: &Settings) -> Result<Vec<File>> {
    course::for_autograder(usual_settings(project), settings)
}

/// The settings for `project` that hold unless the course has others.
fn usual_settings(project: &Project) -> String {
    let values = context! { suites => project.suites(), source => !project.is_in_rust() };
    render(include_str!("../../../templates/ci/grader.toml"), values)
}

/// The settings by which services grade `project`. `None` where the course has neither settings for
/// grades nor a reference of its own, so that nothing can be wrong with them.
pub fn own_settings(project: &Project, settings: &Settings) -> Result<Option<Settings>> {
    let ProofSettings { reference, starter, .. } = &settings.proof;
    if course::carried(settings)?.is_none() && reference.is_none() && starter.is_none() {
        return Ok(None);
    }
    let files = graded_by(project, settings)?;
    let file = files.iter().find(|file| file.path == FILE).expect("an autograder has settings");
    settings.of_autograder(&String::from_utf8_lossy(&file.contents)).map(Some)
}

/// The dev container, and the files of `services`. Autograders grade by the files `graded_by`.
pub fn files(installer: &Installer<'_>, services: &[Ci], graded_by: &[File]) -> Result<Vec<File>> {
    let mut files = devcontainer::files(installer);
    for &service in services {
        let more = of_service(service, installer, graded_by)?;
        let more: Vec<File> = more.into_iter().filter(|file| !files.contains(file)).collect();
        files.extend(more);
    }
    Ok(files)
}

/// The files of one service.
pub fn of_service(service: Ci, installer: &Installer<'_>, graded_by: &[File]) -> Result<Vec<File>> {
    let with_starter = || course::with_starter(graded_by, installer.settings);
    let files = match service {
        Ci::GitHub => {
            let text = with_grader(include_str!("../../../templates/ci/github.yml"), GITHUB);
            workflow(service.file(), &text, installer)?
        }
        Ci::GitLab => {
            let text = with_grader(include_str!("../../../templates/ci/gitlab.yml"), GITLAB);
            workflow(service.file(), &text, installer)?
        }
        Ci::Gradescope => {
            vec![File::new(service.file(), gradescope::zip(installer, &with_starter()))]
        }
        Ci::Classroom50 => classroom50(installer, &with_starter()),
    };
    check_size(service, &files)?;
    Ok(files)
}

/// The folder `ci`, which the workflows of both services use.
pub fn for_workflows(installer: &Installer<'_>) -> Result<Vec<File>> {
    let Installer { project, settings, hidden, .. } = installer;
    let mut files = installation(installer, SCRIPT).to_vec();
    if has_course(installer) {
        hidden.check_workflow(project)?;
        let suites = workflow_suites(installer);
        let course = course::for_workflow(&usual_settings(project), settings, hidden, &suites)?;
        files.extend(within("ci/course", &course));
    }
    Ok(files)
}

/// Whether the workflows need the course's settings and labs.
fn has_course(Installer { project, settings, .. }: &Installer<'_>) -> bool {
    project.kind != Kind::GoCourse && settings.build.has_course()
}

/// The starter's suites and those of the course's public scenarios, as far as they are graded.
fn workflow_suites<'a>(installer: &Installer<'a>) -> Vec<&'a str> {
    let mut suites = installer.project.suites();
    let is_graded = |id: &&str| installer.settings.suite.iter().any(|named| named == id);
    if suites.iter().any(is_graded) {
        suites.retain(is_graded);
    }
    let public = installer.settings.build.scenarios().filter(|(id, _)| !installer.hidden.has(id));
    for suite in public.filter_map(|(id, _)| id.split('/').next()).filter(is_graded) {
        if !suites.contains(&suite) {
            suites.push(suite);
        }
    }
    suites
}

fn workflow(path: &str, text: &str, installer: &Installer<'_>) -> Result<Vec<File>> {
    let config = if has_course(installer) { "--config ci/course/grader.toml " } else { "" };
    let suites = workflow_suites(installer);
    let options = match installer.project.kind {
        // The student's own tests are run. They are many, and take longer than ours.
        Kind::GoCourse => "--count 5".to_owned(),
        _ => format!("{config}--suite {} --count 20", suites.join(",")),
    };
    let values = context! { script => SCRIPT, options, ..installer.values() };
    Ok([vec![File::new(path, render(text, values))], for_workflows(installer)?].concat())
}

/// The prebuilt `grader` is too large for this platform, so the archive has only sources.
fn classroom50(installer: &Installer<'_>, graded_by: &[File]) -> Vec<File> {
    let (sources, of_students) = (bundle::sources(), installer.archive("").contents);
    let copy = (of_students != sources).then(|| renewal::checksum(&of_students));
    let values: Value = context! { archive => "toolkit.tar.gz", copy };
    let own = [
        File::new("autograder.py", include_str!("../../../templates/ci/autograder.py")),
        installer.script("install.sh", values),
        File::new("toolkit.tar.gz", sources),
    ];
    within("classroom50", &[&own, graded_by].concat())
}

fn within(folder: &str, files: &[File]) -> Vec<File> {
    let moved = |file: &File| File { path: format!("{folder}/{}", file.path), ..file.clone() };
    files.iter().map(moved).collect()
}

#[cfg(test)]
mod tests {
    use xxhash_rust::xxh3::xxh3_64;

    use super::*;
    use crate::lab::Labs;

    /// `.ci/test-archive` asserts that the release archive is smaller.
    const PACKAGE: usize = 40_000_000;

    /// About so many bytes that gzip cannot shrink, since it looks back only 32 KiB.
    fn noise(bytes: usize) -> Vec<u8> {
        let block = (0..8192_u64).flat_map(|at| xxh3_64(&at.to_le_bytes()).to_le_bytes());
        block.collect::<Vec<u8>>().repeat(bytes >> 16)
    }

    #[test]
    fn the_files_fit_each_service_with_the_largest_package() {
        let project = Project { name: "lab".to_owned(), kind: Kind::Rust(Labs::built_in()) };
        let settings = Settings::default();
        let installer = Installer::new(&project, &settings).expect("no addresses");
        installer.archive.set(noise(PACKAGE)).expect("the first");
        for service in Ci::all() {
            of_service(service, &installer, &[]).expect("they fit");
        }
    }

    #[test]
    fn what_a_service_would_not_take_is_refused() {
        for service in Ci::all() {
            let large = noise(if service == Ci::Classroom50 { 10 << 20 } else { 100 << 20 });
            let refused = check_size(service, &[File::new("large", large)]).expect_err("too large");
            assert!(refused.message.contains("must be smaller than"), "{}", refused.message);
        }
    }
}
