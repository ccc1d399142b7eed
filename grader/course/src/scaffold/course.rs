//! Generates a new lab, and copies a course's own labs, tests and settings for students and
//! autograders.

use std::io;
use std::path::{Path, PathBuf};

use grader_base::work::{Files, Rules};
use grader_go::build::carried::Carried;
use grader_go::plan::course::Course;
use minijinja::context;
use toml::{Table, Value};

use super::draft::File;
use super::hidden::HiddenTests;
use super::{name, template};
use crate::exit::{Result, Stop};
use crate::lab::{self, Labs, course, is_valid_name};
use crate::package::enclosing_submission;
use crate::plan::scoring::TestPatterns;
use crate::settings::{self, FILE_NAME, Settings};

macro_rules! templates {
    ($($path:literal),* $(,)?) => {
        &[$(($path, include_str!(concat!("../../../templates/lab/", $path)))),*]
    };
}

/// Paths and templates of the files of a new lab. The manifests have the suffix `.jinja`, because
/// `cargo install --git` reads every `Cargo.toml` of a repository and prints an error for each
/// template.
const LAB_TEMPLATES: &[(&str, &str)] = templates![
    "Cargo.toml.jinja",
    "README.md",
    "api/Cargo.toml.jinja",
    "api/src/lib.rs",
    "bugs/forgets-in-a-crash/bug.toml",
    "bugs/forgets-in-a-crash/changes.toml",
    "grader.toml",
    "lab.toml",
    "reference/Cargo.toml.jinja",
    "reference/src/lib.rs",
    "starter/README.md",
    "starter/mod.rs",
    "suite/Cargo.toml.jinja",
    "suite/src/lib.rs",
];

/// Returns the files of a new lab called `name`. Returns an error if the name is invalid or already
/// in use.
pub fn new_lab(name: &str) -> Result<Vec<File>> {
    let is_taken = ["lab", "explore", "style"].contains(&name) || Labs::from_name(name).is_ok();
    if is_taken || !is_valid_name(name) || name::package_name(Some(name), Path::new("")).is_err() {
        return Err(Stop::usage(format!(
            "cannot use `{}` as the name of a lab, because the name is invalid or already in use. \
             Give the lab's folder a new name with only lowercase letters, digits and hyphens, \
             such as `two-phase-commit`",
            name.escape_debug()
        )));
    }
    let values = || context! { name, library => name.replace('-', "_") };
    let files = LAB_TEMPLATES.iter().map(|(path, text)| {
        File::new(path.trim_end_matches(".jinja"), template::render(text, values()))
    });
    Ok(files.chain([File::new(".gitignore", "/target\n/toolkit\n")]).collect())
}

/// Returns the files of a course-defined lab's API crate. If `with_suite` is `true`, the lab's
/// tests are included, so that `cargo test` works in a student's package.
pub fn lab_files_for_students(labs: Labs, with_suite: bool) -> Result<Vec<File>> {
    let mut files = Vec::new();
    for folder in labs.iter().filter_map(|lab| lab.folder.as_deref()) {
        files.extend(copy_lab_files(folder, "")?);
    }
    files.retain(|file| {
        file.path.starts_with("api/") || (with_suite && file.path.starts_with("suite/"))
    });
    Ok(files)
}

/// The settings keys that are copied to an autograder, separated by spaces. These keys affect
/// grades and do not refer to files.
const GRADING_KEYS: &str = "build clock count deny-warnings explore go hidden late limits points \
                            policy results seed session-time suite suite-time-limit suites test \
                            tests";

/// Returns the entries of the course's settings that are copied to an autograder, or `None` if
/// there is nothing to copy. A settings file inside a submission belongs to a student, so it is
/// ignored unless the user specified it explicitly.
pub(super) fn grading_settings(settings: &Settings) -> Result<Option<Table>> {
    let is_course_file = |file: &&settings::File| {
        file.is_explicit || file.path.parent().and_then(enclosing_submission).is_none()
    };
    let Some(file) = settings.file.as_ref().filter(is_course_file) else { return Ok(None) };
    let usage_error = |reason: String| Stop::usage(format!("{} {reason}", file.path.display()));
    let course_table = file.text.parse::<Table>();
    let mut course_table = course_table
        .map_err(|error| usage_error(format!("is not valid TOML: {}", error.message())))?;
    course_table.retain(|key, _| GRADING_KEYS.split(' ').any(|grading_key| grading_key == key));
    if let Some(Value::Table(go)) = course_table.get_mut("go") {
        go.retain(|key, _| key != "tests" && key != "toolchain");
    }
    course_table
        .retain(|key, value| key != "go" || value.as_table().is_some_and(|go| !go.is_empty()));
    if settings.suite.is_empty() && may_have_new_suites(settings) {
        let example = r#"`suite = ["part2", "regressions"]`"#;
        return Err(Stop::usage(format!(
            "the settings file `{}` adds tests, but does not specify which suites are graded. List \
             the graded suites in that file, for example {example}",
            file.path.display()
        )));
    }
    Ok(Some(course_table).filter(|table| !table.is_empty() || has_own_tests(settings)))
}

/// Returns the settings file of an autograder, and copies of the labs that it refers to. The
/// course's settings override `defaults`.
pub(super) fn autograder_files(defaults: String, settings: &Settings) -> Result<Vec<File>> {
    let Some(course_table) = grading_settings(settings)? else {
        return Ok(vec![File::new(FILE_NAME, defaults)]);
    };
    let mut table: Table = defaults.parse().expect("a tested template");
    table.extend(course_table);
    settings_with_labs(table, settings.build.labs.iter())
}

/// Returns the settings file and the labs for a CI workflow that runs `suites`. Students can read
/// these files, so the `hidden` tests are removed.
pub(super) fn workflow_files(
    defaults: &str,
    settings: &Settings,
    hidden: &HiddenTests,
    suites: &[&str],
) -> Result<Vec<File>> {
    let mut table: Table = defaults.parse().expect("a tested template");
    table.extend(grading_settings(settings)?.unwrap_or_default());
    hidden.remove_from(&mut table, suites);
    settings_with_labs(
        table,
        settings.build.labs.iter().filter(|folder| !hidden.contains_folder(folder)),
    )
}

/// Returns the settings file for a CI workflow of a course in Go. The workflow runs the tests in
/// the student's repository, which lacks the hidden tests, so their settings are removed.
pub(super) fn go_workflow_files(settings: &Settings) -> Result<Vec<File>> {
    let mut table = grading_settings(settings)?.unwrap_or_default();
    let hidden = TestPatterns::ever_hidden(settings)?;
    if !hidden.is_empty() {
        for key in ["hidden", "results", "points", "suite", "test"] {
            table.remove(key);
        }
        if let Some(Value::Table(tests)) = table.get_mut("tests") {
            tests.retain(|id, _| !hidden.is_match(id));
        }
    }
    Ok(vec![File::new(FILE_NAME, table.to_string())])
}

/// Returns copies of the files in the folders `labs`, together with a settings file. The settings
/// file contains `table` and refers to the copied labs.
fn settings_with_labs<'a>(
    mut table: Table,
    labs: impl Iterator<Item = &'a PathBuf>,
) -> Result<Vec<File>> {
    let (mut files, mut lab_paths) = (Vec::new(), Vec::new());
    for folder in labs {
        let lab_path = format!(
            "labs/{}-{}",
            lab_paths.len() + 1,
            folder.file_name().unwrap_or_default().display()
        );
        files.extend(copy_lab_files(folder, &format!("{lab_path}/"))?);
        lab_paths.push(lab_path);
    }
    table.insert("labs".to_owned(), lab_paths.into());
    files.push(File::new(FILE_NAME, table.to_string()));
    Ok(files)
}

/// The settings keys that apply only on the course's own machine, and are not copied to an
/// autograder. The keys for report formats are omitted for the same reason.
const LOCAL_KEYS: [&str; 6] = ["cache-size", "class", "download", "history", "logs", "profile"];

/// Returns the settings, tests and Go modules with which an autograder grades the Go labs of
/// `course`.
///
/// # Errors
/// Returns an error if a file of the course cannot be read.
pub fn go_autograder_files(
    course: &Course,
    carried: Carried,
    settings: &Settings,
) -> io::Result<Vec<File>> {
    // The default is four runs of each test. Even a slow lab, such as MIT's Raft with one process
    // for each server, then finishes within Gradescope's default time limit.
    let text = settings.file.as_ref().map_or("count = 4", |file| &file.text);
    let mut course_table: Table = text.parse().map_err(io::Error::other)?;
    let is_report = |key: &str| reports::format::ALL.iter().any(|format| format.name == key);
    course_table.retain(|key, _| !is_report(key) && !LOCAL_KEYS.contains(&key));
    let mut files = vec![File::new(FILE_NAME, course_table.to_string())];
    let top = if carried.beside.is_empty() { "course" } else { "course/src" };
    for (folder, extra_files) in [("course", carried.beside), ("modules", carried.modules)] {
        let file =
            |(path, bytes): (PathBuf, _)| File::new(format!("{folder}/{}", path.display()), bytes);
        files.extend(extra_files.into_iter().map(file));
    }
    for file in course.files()? {
        let path = format!("{top}/{}", file.display());
        files.push(File::new(path, std::fs::read(course.folder.join(&file))?));
    }
    Ok(files)
}

/// Returns `grading_files` together with the course's starter. If a student uploads source files
/// without a package, the autograder combines those files with the starter.
pub(super) fn with_starter(grading_files: &[File], settings: &Settings) -> Vec<File> {
    let mut files = grading_files.to_vec();
    let Some(folder) = &settings.starter else { return files };
    for file in files.iter_mut().filter(|file| file.path == FILE_NAME) {
        let mut table: Table = String::from_utf8_lossy(&file.contents).parse().expect("our own");
        table.insert("starter".to_owned(), "starter".into());
        file.contents = table.to_string().into_bytes();
    }
    // Skip the generated files, because the autograder may have been written into the starter's
    // folder.
    let generated = ["ci", "classroom50", "autograder.zip", "autograder.zip.new"];
    let starter_files = Files::read(folder, Rules::default()).taken.into_iter();
    let starter_files =
        starter_files.filter(|(path, _)| !generated.iter().any(|prefix| path.starts_with(prefix)));
    files.extend(
        starter_files
            .map(|(path, file)| File::new(format!("starter/{}", path.display()), file.bytes)),
    );
    files
}

/// Returns whether the course defines its own labs, or has settings for individual suites or tests.
pub(super) fn has_own_tests(Settings { labs, suites, tests, .. }: &Settings) -> bool {
    !(labs.is_empty() && suites.is_empty() && tests.is_empty())
}

/// Returns whether the course may define a suite that is not listed by the starter of any lab.
fn may_have_new_suites(settings: &Settings) -> bool {
    let starter_suites = || Labs::all().iter().flat_map(|lab| &lab.starter.suites);
    let is_new = |id: &str| !starter_suites().any(|suite| id.split('/').next() == Some(suite));
    settings.build.labs.iter().any(|folder| !folder.join(lab::LAB_FILE).is_file())
        || settings.build.scenarios().any(|(id, _)| is_new(id))
}

fn copy_lab_files(folder: &Path, prefix: &str) -> Result<Vec<File>> {
    let files = course::read_files(folder).map_err(Stop::usage)?.into_iter();
    Ok(files.map(|(path, text)| File::new(format!("{prefix}{path}"), text)).collect())
}
