//! Generates CI workflows and autograders. They run on machines on which the grader is not
//! installed yet.

use std::path::Path;

use minijinja::{Value, context};
use reports::score::Flaky;
use reports::{replay, units};

use super::draft::File;
use super::installer::Installer;
use super::project::{Project, ProjectKind};
use super::template::render;
use super::{bundle, course, devcontainer, gradescope, update};
use crate::cli::CiService;
use crate::cli::values::Count;
use crate::exit::{Result, Stop};
use crate::grading_time::{Platform, fitting_count};
use crate::plan::scoring::TestPatterns;
use crate::settings::{FILE_NAME, ProofSettings, Settings};

/// Path of the toolkit archive that the GitHub and GitLab workflows install.
pub const ARCHIVE_PATH: &str = "ci/grader.tar.gz";

/// Path of the script that installs the grader. It is not called `ci/install.sh`, because many
/// repositories already have a file with that name.
const INSTALL_SCRIPT_PATH: &str = "ci/install-grader.sh";

/// The folders that contain copies of the course's tests. Stale files must be removed from these
/// folders, because they would still be compiled.
pub(super) const COURSE_COPY_FOLDERS: [&str; 2] = ["classroom50/", "ci/course/"];

/// The first steps of a GitHub job, which install the grader.
pub(super) const GITHUB_SETUP_STEPS: &str = include_str!("../../../templates/ci/github-grader.yml");
/// The first steps of a GitLab job, which install the grader.
pub(super) const GITLAB_SETUP_STEPS: &str = include_str!("../../../templates/ci/gitlab-grader.yml");

/// Returns an error if `files` exceed the size limit of `service`.
fn check_size(service: CiService, files: &[File]) -> Result<()> {
    let largest = || files.iter().map(|file| file.contents.len()).max().unwrap_or_default();
    let (subject, size, limit) = match service {
        CiService::GitHub => ("a file on GitHub", largest(), 100 << 20),
        CiService::GitLab => ("a file on GitLab", largest(), 100 << 20),
        CiService::Gradescope => ("a file uploaded to Gradescope", largest(), 100_000_000),
        CiService::Classroom50 => {
            let entries =
                files.iter().map(|file| (Path::new(&file.path), &file.contents[..], 0o644));
            let packed = bundle::pack_tar_gz(entries).map_err(Stop::usage)?;
            ("a compressed autograder for Classroom 50", packed.len(), 10 << 20)
        }
    };
    if size < limit {
        return Ok(());
    }
    let [size, limit] = [size, limit].map(|bytes| units::bytes(bytes as u64));
    Err(Stop::usage(format!(
        "{subject} must be smaller than {limit}, but the generated file would be {size}. Remove \
         large files from the course's tests"
    )))
}

/// Returns the workflow template `text`, with the job steps `setup` inserted at each `{{ setup }}`
/// placeholder.
pub(super) fn insert_setup_steps(text: &str, setup: &str) -> String {
    text.replace("{{ setup }}\n", setup)
}

/// Returns the install script and the toolkit archive, from which a workflow installs the grader.
/// `script` is the path of the install script.
pub(super) fn install_files(installer: &Installer<'_>, script: &str) -> [File; 2] {
    [
        installer.script(script, context! { archive => "grader.tar.gz" }),
        installer.archive(ARCHIVE_PATH),
    ]
}

/// Returns the `.gitattributes` file that excludes the file `archive` from `git archive`, and thus
/// from the zip files that GitHub and GitLab offer. Clones still contain the file.
pub(super) fn export_ignore(archive: &str) -> File {
    let (folder, name) = archive.rsplit_once('/').expect("the archive is in a subfolder");
    let comment = "# An upload does not need this large file, so `git archive` leaves it out.";
    File::new(format!("{folder}/.gitattributes"), format!("{comment}\n/{name} export-ignore\n"))
}

/// Returns the files that an autograder needs for grading: its settings file and the labs that the
/// course defines itself.
pub fn grading_files(project: &Project, settings: &Settings) -> Result<Vec<File>> {
    course::autograder_files(default_settings(project, settings)?, settings)
}

/// Returns the default autograder settings for `project`, as TOML. The course's settings override
/// them.
fn default_settings(project: &Project, settings: &Settings) -> Result<String> {
    let suites = default_suites(project);
    let language = project.language();
    let course_table = course::grading_settings(settings)?.unwrap_or_default();
    let max_count = match () {
        () if !project.is_in_rust() => 3,
        () if suites.contains(&"mapreduce") => 5,
        () => 20,
    };
    let has_rule_with_count = course_table.contains_key("points")
        && matches!(settings.points.flaky, Some(Flaky::AtLeast(_)));
    let platform = Platform::strictest(&[CiService::Gradescope], settings)
        .filter(|_| course_table.contains_key("session-time"))
        .unwrap_or(Platform::GRADESCOPE);
    let count = if has_rule_with_count {
        // The course requires at least N passed runs of each test. Do not reduce the number of runs
        // to save time, because that would make the requirement stricter.
        max_count
    } else if course_table.contains_key("suite") {
        fitting_count(
            &settings.suite.iter().map(String::as_str).collect::<Vec<_>>(),
            language,
            platform,
        )
    } else {
        fitting_count(&suites, language, platform)
    };
    let values = context! { suites, count => count.clamp(1, max_count) };
    Ok(render(include_str!("../../../templates/ci/grader.toml"), values))
}

/// Returns the suites that an autograder grades by default.
///
/// A starter may also include the suites of an earlier lab that it builds on. Those suites are left
/// out if running every test once would take too long.
fn default_suites(project: &Project) -> Vec<&'static str> {
    let mut suites = project.suites();
    let is_too_long = fitting_count(&suites, project.language(), Platform::GRADESCOPE) == 0;
    if let Some(labs) = project.labs().filter(|_| is_too_long) {
        suites.retain(|id| labs.iter().any(|lab| lab.starter.suites.iter().any(|own| own == id)));
    }
    suites
}

/// Returns the settings with which an autograder grades `project`. Returns `None` if the course has
/// no grading settings and specifies no reference or starter, because there is then nothing to
/// check.
pub fn autograder_settings(project: &Project, settings: &Settings) -> Result<Option<Settings>> {
    let ProofSettings { reference, starter, .. } = &settings.proof;
    if course::grading_settings(settings)?.is_none() && reference.is_none() && starter.is_none() {
        return Ok(None);
    }
    let files = grading_files(project, settings)?;
    let file =
        files.iter().find(|file| file.path == FILE_NAME).expect("an autograder has settings");
    settings.for_autograder(&String::from_utf8_lossy(&file.contents)).map(Some)
}

/// Returns the files of the dev container and of all `services`. `grading_files` contains the
/// settings and tests for the autograders.
pub fn files(
    installer: &Installer<'_>,
    services: &[CiService],
    grading_files: &[File],
) -> Result<Vec<File>> {
    let mut files = devcontainer::files(installer);
    for &service in services {
        let new_files = service_files(service, installer, grading_files)?;
        let new_files: Vec<File> =
            new_files.into_iter().filter(|file| !files.contains(file)).collect();
        files.extend(new_files);
    }
    Ok(files)
}

/// Returns the workflow or the autograder for one `service`.
pub fn service_files(
    service: CiService,
    installer: &Installer<'_>,
    grading_files: &[File],
) -> Result<Vec<File>> {
    let with_starter = || course::with_starter(grading_files, installer.settings);
    let files = match service {
        CiService::GitHub => {
            let text = insert_setup_steps(
                include_str!("../../../templates/ci/github.yml"),
                GITHUB_SETUP_STEPS,
            );
            workflow_files(service.entry_file(), &text, installer)?
        }
        CiService::GitLab => {
            let text = insert_setup_steps(
                include_str!("../../../templates/ci/gitlab.yml"),
                GITLAB_SETUP_STEPS,
            );
            workflow_files(service.entry_file(), &text, installer)?
        }
        CiService::Gradescope => {
            vec![File::new(
                service.entry_file(),
                gradescope::autograder_zip(installer, &with_starter()),
            )]
        }
        CiService::Classroom50 => classroom50_files(installer, &with_starter()),
    };
    check_size(service, &files)?;
    Ok(files)
}

/// Returns the files of the folder `ci`, which the GitHub and GitLab workflows share.
pub fn shared_workflow_files(installer: &Installer<'_>) -> Result<Vec<File>> {
    let Installer { project, settings, hidden_tests, .. } = installer;
    let mut files = install_files(installer, INSTALL_SCRIPT_PATH).to_vec();
    files.push(export_ignore(ARCHIVE_PATH));
    if needs_course_copy(settings)? {
        let course = if project.kind == ProjectKind::GoCourse {
            course::go_workflow_files(settings)?
        } else {
            hidden_tests.check_workflow(project)?;
            let defaults = default_settings(project, settings)?;
            course::workflow_files(&defaults, settings, hidden_tests, &workflow_suites(installer))?
        };
        files.extend(prefix_paths("ci/course", &course));
    }
    Ok(files)
}

/// The grading settings that a workflow does not read from a file. They are options of its command,
/// or they do not affect whether a test passes.
const KEYS_WITHOUT_COPY: [&str; 5] = ["count", "late", "points", "session-time", "suite"];

/// Returns whether the workflows need a copy of the course's settings and labs.
pub fn needs_course_copy(settings: &Settings) -> Result<bool> {
    let table = course::grading_settings(settings)?.unwrap_or_default();
    Ok(settings.build.has_course_definitions()
        || table.keys().any(|key| !KEYS_WITHOUT_COPY.contains(&key.as_str())))
}

/// Returns the suites that the workflows run. These are the suites that the course grades and does
/// not hide. If there are no such suites, these are the starter's suites.
fn workflow_suites<'a>(installer: &Installer<'a>) -> Vec<&'a str> {
    let graded = installer.settings.suite.iter().map(String::as_str);
    let suites: Vec<&str> = graded.filter(|id| !installer.hidden_tests.contains(id)).collect();
    if suites.is_empty() { installer.project.suites() } else { suites }
}

fn workflow_files(path: &str, text: &str, installer: &Installer<'_>) -> Result<Vec<File>> {
    let Installer { project, settings, .. } = installer;
    let mut options = Vec::new();
    if needs_course_copy(settings)? {
        options.extend(["--config".to_owned(), replay::COURSE_SETTINGS.to_owned()]);
    }
    let is_go = project.kind == ProjectKind::GoCourse;
    if is_go {
        options.extend(["--tests", "."].map(str::to_owned));
    }
    // The hidden tests of a Go course are unknown here, and a suite may contain no other tests.
    if !is_go || (!settings.suite.is_empty() && TestPatterns::ever_hidden(settings)?.is_empty()) {
        options.extend(["--suite".to_owned(), workflow_suites(installer).join(",")]);
    }
    // A Go course has many tests, and they take longer than the toolkit's tests.
    let count = settings.count.map_or(if is_go { 5 } else { 20 }, Count::get);
    let options = format!("{} --count {count}", options.join(" "));
    let values = context! { script => INSTALL_SCRIPT_PATH, options, ..installer.template_values() };
    Ok([vec![File::new(path, render(text, values))], shared_workflow_files(installer)?].concat())
}

/// Returns the autograder files for Classroom 50. The toolkit archive contains only sources,
/// because the prebuilt `grader` exceeds the size limit of this platform.
fn classroom50_files(installer: &Installer<'_>, grading_files: &[File]) -> Vec<File> {
    let (sources, student_archive) = (bundle::source_archive(), installer.archive("").contents);
    let copy = (student_archive != sources).then(|| update::checksum(&student_archive));
    let values: Value = context! { archive => "toolkit.tar.gz", copy };
    let platform_files = [
        File::new("autograder.py", include_str!("../../../templates/ci/autograder.py")),
        installer.script("install.sh", values),
        File::new("toolkit.tar.gz", sources),
    ];
    prefix_paths("classroom50", &[&platform_files, grading_files].concat())
}

fn prefix_paths(folder: &str, files: &[File]) -> Vec<File> {
    let moved = |file: &File| File { path: format!("{folder}/{}", file.path), ..file.clone() };
    files.iter().map(moved).collect()
}

#[cfg(test)]
mod tests {
    use xxhash_rust::xxh3::xxh3_64;

    use super::*;
    use crate::lab::Labs;

    /// Maximum size of the release archive, in bytes. `.ci/test-archive` asserts that the archive
    /// is smaller.
    const MAX_RELEASE_BYTES: usize = 40_000_000;

    /// Returns about `bytes` bytes that gzip cannot compress. The data repeats every 64 KiB, but
    /// gzip looks back only 32 KiB.
    fn incompressible_data(bytes: usize) -> Vec<u8> {
        let block = (0..8192_u64).flat_map(|index| xxh3_64(&index.to_le_bytes()).to_le_bytes());
        block.collect::<Vec<u8>>().repeat(bytes >> 16)
    }

    #[test]
    fn largest_release_archive_fits_the_size_limit_of_each_ci_service() {
        bundle::tests::register_archive();
        let project = Project { name: "lab".to_owned(), kind: ProjectKind::Rust(Labs::built_in()) };
        let settings = Settings::default();
        let installer = Installer::new(&project, &settings).expect("no addresses");
        installer.archive.set(incompressible_data(MAX_RELEASE_BYTES)).expect("the first");
        for service in CiService::all() {
            service_files(service, &installer, &[]).expect("they fit");
        }
    }

    #[test]
    fn default_settings_of_every_lab_fit_the_gradescope_time_limit() {
        let kinds = Labs::single_labs().chain([Labs::built_in()]).flat_map(|labs| {
            let languages = crate::language::all().iter();
            let servers = languages.map(move |language| ProjectKind::Servers(labs, Some(language)));
            servers.filter(move |_| labs != Labs::built_in()).chain([ProjectKind::Rust(labs)])
        });
        for kind in kinds {
            let project = Project { name: "lab".to_owned(), kind };
            let text = default_settings(&project, &Settings::default()).expect("no settings file");
            let table: toml::Table = text.parse().expect("valid TOML");
            let suites = table["suite"].as_array().expect("a list");
            let suites: Vec<&str> = suites.iter().filter_map(toml::Value::as_str).collect();
            let count = table["count"].as_integer().expect("a number").unsigned_abs();
            let max_count = fitting_count(&suites, project.language(), Platform::GRADESCOPE);
            assert!(!suites.is_empty() && (1..=max_count).contains(&count), "{text}");
        }
    }

    #[test]
    fn size_check_rejects_files_too_large_for_the_ci_service() {
        for service in CiService::all() {
            let large = incompressible_data(if service == CiService::Classroom50 {
                10 << 20
            } else {
                100 << 20
            });
            let error = check_size(service, &[File::new("large", large)]).expect_err("too large");
            assert!(error.message.contains("must be smaller than"), "{}", error.message);
        }
    }
}
