//! A new lab, and copies of a course's own labs and tests.

use std::io;
use std::path::{Path, PathBuf};

use backend::work::{Files, Rules};
use go_labs::build::carried::Carried;
use go_labs::plan::course::Course;
use minijinja::context;
use toml::Table;

use super::draft::File;
use super::hidden::Hidden;
use super::{name, template};
use crate::exit::{Result, Stop};
use crate::lab::{self, Labs, course, is_name};
use crate::package::around;
use crate::settings::{self, FILE, Settings};

macro_rules! templates {
    ($($path:literal),* $(,)?) => {
        &[$(($path, include_str!(concat!("../../../templates/lab/", $path)))),*]
    };
}

/// `cargo install --git` reads every `Cargo.toml` of a repository, and prints an error for each
/// that is a template. So those have the suffix `.jinja`.
const LAB: &[(&str, &str)] = templates![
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

/// The files of a new lab.
pub fn new_lab(name: &str) -> Result<Vec<File>> {
    let is_taken = ["lab", "explore", "style"].contains(&name) || Labs::named(name).is_ok();
    if is_taken || !is_name(name) || name::of_package(Some(name), Path::new("")).is_err() {
        return Err(Stop::usage(format!(
            "`{}` cannot be the name of a lab; name its folder like `two-phase-commit`, and not \
             after a lab that there is",
            name.escape_debug()
        )));
    }
    let values = || context! { name, library => name.replace('-', "_") };
    let files = LAB.iter().map(|(path, text)| {
        File::new(path.trim_end_matches(".jinja"), template::render(text, values()))
    });
    Ok(files.chain([File::new(".gitignore", "/target\n/toolkit\n")]).collect())
}

/// The API of a course's lab. `with_suite` adds its tests, so that `cargo test` works in a
/// student's package.
pub fn for_students(labs: Labs, with_suite: bool) -> Result<Vec<File>> {
    let mut files = Vec::new();
    for folder in labs.each().filter_map(|lab| lab.folder.as_deref()) {
        files.extend(copy(folder, "")?);
    }
    files.retain(|file| {
        file.path.starts_with("api/") || (with_suite && file.path.starts_with("suite/"))
    });
    Ok(files)
}

/// Keys of a course's settings that decide a grade, and name no file.
const CARRIED: &str = "build clock count explore hidden late limits points policy results seed \
                       session-time suite suite-time-limit suites test tests";

/// The keys of the course's settings that an autograder gets; `None` if there are none. A file that
/// was merely found in a package is a student's.
pub(super) fn carried(settings: &Settings) -> Result<Option<Table>> {
    let is_courses =
        |file: &&settings::File| file.is_named || file.path.parent().and_then(around).is_none();
    let Some(file) = settings.file.as_ref().filter(is_courses) else { return Ok(None) };
    let wrong = |why: String| Stop::usage(format!("{} {why}", file.path.display()));
    let own = file.text.parse::<Table>();
    let mut own = own.map_err(|why| wrong(format!("is not TOML: {}", why.message())))?;
    own.retain(|key, _| CARRIED.split(' ').any(|it| it == key));
    if settings.suite.is_empty() && may_have_new_suites(settings) {
        let example = r#"`suite = ["part2", "regressions"]`"#;
        return Err(wrong(format!("adds tests, so name the suites that are graded: {example}")));
    }
    Ok(Some(own).filter(|own| !own.is_empty() || has_own_tests(settings)))
}

/// The settings file of an autograder, and the labs that it names. The course's settings win over
/// the `usual` ones.
pub(super) fn for_autograder(usual: String, settings: &Settings) -> Result<Vec<File>> {
    let Some(own) = carried(settings)? else { return Ok(vec![File::new(FILE, usual)]) };
    let mut all: Table = usual.parse().expect("a tested template");
    all.extend(own);
    with_labs(all, settings.build.labs.iter())
}

/// Returns the settings file and the labs for a workflow that runs `suites`. Students can read
/// these files, so they have no `hidden` test.
pub(super) fn for_workflow(
    usual: &str,
    settings: &Settings,
    hidden: &Hidden,
    suites: &[&str],
) -> Result<Vec<File>> {
    let mut all: Table = usual.parse().expect("a tested template");
    all.extend(carried(settings)?.unwrap_or_default());
    hidden.remove_from(&mut all, suites);
    with_labs(all, settings.build.labs.iter().filter(|folder| !hidden.has_folder(folder)))
}

/// Copies of the folders `labs`, and a file with `all` settings that names them.
fn with_labs<'a>(mut all: Table, labs: impl Iterator<Item = &'a PathBuf>) -> Result<Vec<File>> {
    let (mut files, mut places) = (Vec::new(), Vec::new());
    for folder in labs {
        let place = format!(
            "labs/{}-{}",
            places.len() + 1,
            folder.file_name().unwrap_or_default().display()
        );
        files.extend(copy(folder, &format!("{place}/"))?);
        places.push(place);
    }
    all.insert("labs".to_owned(), places.into());
    files.push(File::new(FILE, all.to_string()));
    Ok(files)
}

/// Keys of a course's settings that, like those of reports, mean something only on its machine.
const LOCAL: [&str; 5] = ["class", "download", "history", "logs", "profile"];

/// The settings, tests and modules with which an autograder grades a `course` in Go.
///
/// # Errors
/// When a file of the course cannot be read.
pub fn for_go(course: &Course, carried: Carried, settings: &Settings) -> io::Result<Vec<File>> {
    let own = settings.file.as_ref().map_or("count = 20", |file| &file.text);
    let mut own: Table = own.parse().map_err(io::Error::other)?;
    let is_report = |key: &str| reports::format::ALL.iter().any(|format| format.name == key);
    own.retain(|key, _| !is_report(key) && !LOCAL.contains(&key));
    let mut files = vec![File::new(FILE, own.to_string())];
    let top = if carried.beside.is_empty() { "course" } else { "course/src" };
    for (folder, more) in [("course", carried.beside), ("modules", carried.modules)] {
        let file =
            |(path, bytes): (PathBuf, _)| File::new(format!("{folder}/{}", path.display()), bytes);
        files.extend(more.into_iter().map(file));
    }
    for file in course.files()? {
        let path = format!("{top}/{}", file.display());
        files.push(File::new(path, std::fs::read(course.folder.join(&file))?));
    }
    Ok(files)
}

/// The files `graded_by` with the course's starter, over which an autograder lays single files.
pub(super) fn with_starter(graded_by: &[File], settings: &Settings) -> Vec<File> {
    let mut files = graded_by.to_vec();
    let Some(folder) = &settings.starter else { return files };
    for file in files.iter_mut().filter(|file| file.path == FILE) {
        let mut all: Table = String::from_utf8_lossy(&file.contents).parse().expect("our own");
        all.insert("starter".to_owned(), "starter".into());
        file.contents = all.to_string().into_bytes();
    }
    // The starter may be the folder that the autograder is written to.
    let ours = ["ci", "classroom50", "autograder.zip", "autograder.zip.new"];
    let given = Files::read(folder, Rules::default()).taken.into_iter();
    let given = given.filter(|(path, _)| !ours.iter().any(|it| path.starts_with(it)));
    files
        .extend(given.map(|(path, it)| File::new(format!("starter/{}", path.display()), it.bytes)));
    files
}

/// Whether the course has labs of its own, or settings for single suites or tests.
pub(super) fn has_own_tests(Settings { labs, suites, tests, .. }: &Settings) -> bool {
    !(labs.is_empty() && suites.is_empty() && tests.is_empty())
}

/// Whether the course may have a suite that no lab's starter names.
fn may_have_new_suites(settings: &Settings) -> bool {
    let known = || Labs::all().each().flat_map(|lab| &lab.starter.suites);
    let is_new = |id: &str| !known().any(|suite| id.split('/').next() == Some(suite));
    settings.build.labs.iter().any(|folder| !folder.join(lab::FILE).is_file())
        || settings.build.scenarios().any(|(id, _)| is_new(id))
}

fn copy(folder: &Path, prefix: &str) -> Result<Vec<File>> {
    let files = course::files(folder).map_err(Stop::usage)?.into_iter();
    Ok(files.map(|(path, text)| File::new(format!("{prefix}{path}"), text)).collect())
}
