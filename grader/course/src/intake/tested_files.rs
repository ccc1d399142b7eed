//! Determines which source files of an upload are tested, and which other files cannot be a
//! student's solution.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use confine::walk;
use grader_base::work::File;
use handin::folders::files_below;

use super::starter::list_paths;
use crate::build::manifest::Manifest;
use crate::build::sources::Sources;
use crate::files::{self, Links, SETTINGS_CAP};
use crate::language::reach::{self, text_files};
use crate::language::syntax::{self, Syntax};
use crate::package;
use crate::plan::command::ServerSpec;
use crate::plan::command::program::standard_tool_name;
use crate::plan::submission::{GoPackage, Source};
use crate::plan::toolkit;

/// Names of files and folders that contain tests, tools or third-party code.
const AUXILIARY_NAMES: [&str; 9] = [
    "tests",
    "benches",
    "examples",
    "bin",
    "main.rs",
    "build.rs",
    "suites.rs",
    "testdata",
    "vendor",
];

/// File extensions of archives and patches, which may contain source files.
const ARCHIVE_EXTENSIONS: [&str; 8] = ["zip", "tar", "gz", "tgz", "7z", "rar", "patch", "diff"];

/// Suffixes of the names of test files.
const TEST_FILE_SUFFIXES: [&str; 3] = ["_test.go", "_test.py", "Test.java"];

/// Returns the canonical paths of the files of `source` that count as tested. For servers that a
/// command starts, the result also includes files that cannot be a solution.
pub(super) fn tested_paths(source: &Source) -> Vec<PathBuf> {
    let relative_paths = match source {
        Source::Package(package) => match Sources::read(&package.path) {
            Ok(Sources { manifest, files, .. }) => {
                to_owned_paths(reach::from_file(&files.into_iter().collect(), &manifest.library))
            }
            Err(_) => return files_below(&package.path.join("src")),
        },
        Source::Command(servers) => server_files(servers),
        Source::Go(package) => return go_lab_sources(package),
        Source::Harness(_) => Vec::new(),
    };
    relative_paths.into_iter().map(|file| source.path().join(file)).collect()
}

/// Returns a note that lists the untested source files of `source` that could be the student's
/// work, or `None` if there are no such files. The note is for autograder platforms, where no
/// person can be asked about these files.
pub fn note_on_untested(source: &Source) -> Option<String> {
    let (tested, top) = (tested_paths(source), source.path());
    let text = |file: &PathBuf| {
        files::bytes(file, SETTINGS_CAP, Links::Refused).ok().map(|bytes| File::new(bytes).text())
    };
    let tested_texts: BTreeSet<String> = tested.iter().filter_map(text).collect();
    let has_tested_language = |file: &PathBuf| {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let has_extension = |ending| name.split('.').skip(1).any(|part| part == ending);
        tested
            .iter()
            .filter_map(|path| Syntax::for_file(path))
            .any(|syntax| has_extension(syntax.extension))
    };
    let mut untested = files_below(top);
    untested.retain(|file| {
        source.has_contracts()
            && has_tested_language(file)
            && !is_auxiliary(file, top)
            && text(file).is_some_and(|text| !tested_texts.contains(&text))
    });
    let relative_paths: Vec<PathBuf> =
        untested.iter().flat_map(|file| file.strip_prefix(top)).map(Path::to_owned).collect();
    Some(format!(
        "these files were not tested, because the tested code does not import them: {}",
        list_paths(relative_paths.iter())?
    ))
}

fn to_owned_paths(files: BTreeSet<&Path>) -> Vec<PathBuf> {
    files.into_iter().map(Path::to_owned).collect()
}

/// Returns the source files of the labs in `package`. Files of the Go package `main` are excluded,
/// unless there are no other files.
fn go_lab_sources(package: &GoPackage) -> Vec<PathBuf> {
    let labs = package.labs.iter().chain(package.labs.is_empty().then_some(package));
    let mut files: Vec<PathBuf> =
        labs.flat_map(|lab| walk::entries(&lab.folder)).map(|entry| entry.path).collect();
    let is_program = |file: &Path| {
        let text = files::text(file, SETTINGS_CAP, Links::Refused).unwrap_or_default();
        syntax::package_name(&text) == Some("main")
    };
    files.retain(|file| grader_go::plan::is_source(file));
    if !files.iter().all(|file| is_program(file)) {
        files.retain(|file| !is_program(file));
    }
    files
}

/// Returns the canonical paths of the files that contain the student's code but are replaced by a
/// file of the course.
pub(super) fn overwritten_paths(source: &Source) -> Vec<PathBuf> {
    let Source::Go(package) = source else { return Vec::new() };
    let labs = package.labs.iter().chain(package.labs.is_empty().then_some(package));
    labs.filter_map(|lab| Some(lab.course.as_ref()?.overwritten(&lab.folder))).flatten().collect()
}

/// Returns the files that are reachable from the commands of `servers`, and the other files of the
/// package that cannot be a solution.
fn server_files(servers: &ServerSpec) -> Vec<PathBuf> {
    let all_files = servers.files_as_saved().taken;
    let (files, commands) = (text_files(&all_files), servers.commands().collect::<Vec<_>>());
    let reachable = reach::from_commands(&files, &commands);
    let sources = || reachable.iter().filter(|file| Syntax::for_file(file).is_some());
    let program = shlex::split(&servers.command).and_then(|words| words.into_iter().next());
    let is_python = program.is_some_and(|name| standard_tool_name(&name) == Some("python3"));
    // Imports can be followed only in supported languages. If no source file in such a language is
    // reachable, treat all files as tested. The exception is a command that runs Python, for which
    // no file then counts as tested.
    if sources().next().is_none() {
        return all_files.into_keys().filter(|_| !is_python).collect();
    }
    let name = |file: &Path| file.file_stem().unwrap_or_default().to_ascii_lowercase();
    let is_version = |file: &Path| {
        let stem = name(file).to_string_lossy().into_owned();
        sources().any(|source| stem.contains(&*name(source).to_string_lossy()))
    };
    let is_archive = |extension: &OsStr| ARCHIVE_EXTENSIONS.iter().any(|known| extension == *known);
    let is_not_solution = |file: &Path| {
        let may_be_server = Syntax::for_file(file)
            .zip(files.get(file))
            .map(|(syntax, text)| syntax.may_be_server(text));
        !is_version(file)
            && !may_be_server.unwrap_or_else(|| file.extension().is_some_and(is_archive))
    };
    all_files
        .keys()
        .filter(|file| reachable.contains(file.as_path()) || is_not_solution(file))
        .cloned()
        .collect()
}

/// Returns whether `file` in the folder `top` is not part of a solution. Examples are tests, tools,
/// third-party code, and the sources of a crate that is not a submission.
pub(super) fn is_auxiliary(file: &Path, top: &Path) -> bool {
    let relative = file.strip_prefix(top).ok().filter(|_| file != top);
    let relative = relative.or(file.file_name().map(Path::new)).unwrap_or(file);
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let is_other_crate = |folder: &Path| {
        let manifest = files::text(&folder.join(Manifest::FILE), SETTINGS_CAP, Links::Refused);
        // The starter of a course-defined lab contains copies of the lab's `api` and `suite`
        // crates, which are not the student's work.
        let is_lab_crate = folder.ends_with("api") || folder.ends_with("suite");
        manifest.is_ok_and(|text| text.contains("[package]"))
            && file.starts_with(folder.join("src"))
            && (is_lab_crate || !package::may_be_submission(folder))
    };
    let mut ancestors = file.ancestors().skip(1).take_while(|ancestor| ancestor.starts_with(top));
    relative.iter().any(|part| AUXILIARY_NAMES.iter().any(|name| part == *name))
        || TEST_FILE_SUFFIXES.iter().any(|suffix| name.ends_with(suffix))
        || (name.starts_with("test_") && name.ends_with(".py"))
        || ancestors.any(|ancestor| toolkit::is_toolkit_copy(ancestor) || is_other_crate(ancestor))
}
