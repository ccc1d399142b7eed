//! Says which source files of an upload are tested, and which others are nobody's solution.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use backend::work::File;
use confine::walk;
use handin::folders::files_below;

use super::starter::listed;
use crate::build::manifest::Manifest;
use crate::build::sources::Sources;
use crate::files::{self, Links, SETTINGS_CAP};
use crate::language::reach::{self, texts};
use crate::language::syntax::{self, Syntax};
use crate::package;
use crate::plan::command::Servers;
use crate::plan::command::program::usual_name;
use crate::plan::submission::{GoPackage, Source};
use crate::plan::toolkit;

/// Files and folders with tests, tools and the code of others.
const AUXILIARY: [&str; 9] = [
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

/// Endings of archives and patches, which may hold sources.
const PACKED: [&str; 8] = ["zip", "tar", "gz", "tgz", "7z", "rar", "patch", "diff"];

/// Endings of the names of tests.
const TESTS: [&str; 3] = ["_test.go", "_test.py", "Test.java"];

/// The files of `source` that its tests run, canonical.
pub(super) fn tested(source: &Source) -> Vec<PathBuf> {
    let inside = match source {
        Source::Package(package) => match Sources::read(&package.path) {
            Ok(Sources { manifest, files, .. }) => {
                owned(reach::from_file(&files.into_iter().collect(), &manifest.library))
            }
            Err(_) => return files_below(&package.path.join("src")),
        },
        Source::Command(servers) => started(servers),
        Source::Go(package) => return in_labs(package),
        Source::Harness(_) => Vec::new(),
    };
    inside.into_iter().map(|file| source.path().join(file)).collect()
}

/// A note on the sources in the folder of `source` that could be work and are not tested, for a
/// platform, where nobody can be asked about them.
pub fn note_on_untested(source: &Source) -> Option<String> {
    let (tested, top) = (tested(source), source.path());
    let text = |file: &PathBuf| {
        files::bytes(file, SETTINGS_CAP, Links::Refused).ok().map(|it| File::new(it).text())
    };
    let copies: BTreeSet<String> = tested.iter().filter_map(text).collect();
    let is_akin = |file: &PathBuf| {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let has_ending = |ending| name.split('.').skip(1).any(|part| part == ending);
        tested.iter().filter_map(|own| Syntax::of(own)).any(|own| has_ending(own.ending))
    };
    let mut others = files_below(top);
    others.retain(|file| {
        source.has_contracts()
            && is_akin(file)
            && !is_auxiliary(file, top)
            && text(file).is_some_and(|text| !copies.contains(&text))
    });
    let inside: Vec<PathBuf> =
        others.iter().flat_map(|it| it.strip_prefix(top)).map(Path::to_owned).collect();
    Some(format!("not tested, since no import leads there: {}", listed(inside.iter())?))
}

fn owned(files: BTreeSet<&Path>) -> Vec<PathBuf> {
    files.into_iter().map(Path::to_owned).collect()
}

/// The sources of the labs of `package`. A program beside them is none.
fn in_labs(package: &GoPackage) -> Vec<PathBuf> {
    let labs = package.labs.iter().chain(package.labs.is_empty().then_some(package));
    let mut files: Vec<PathBuf> =
        labs.flat_map(|lab| walk::entries(&lab.folder)).map(|entry| entry.path).collect();
    let is_program = |file: &Path| {
        let text = files::text(file, SETTINGS_CAP, Links::Refused).unwrap_or_default();
        syntax::package(&text) == Some("main")
    };
    files.retain(|file| go_labs::plan::is_source(file));
    if !files.iter().all(|file| is_program(file)) {
        files.retain(|file| !is_program(file));
    }
    files
}

/// The files with code of the student's that a file of the course replaces, canonical.
pub(super) fn overwritten(source: &Source) -> Vec<PathBuf> {
    let Source::Go(package) = source else { return Vec::new() };
    let labs = package.labs.iter().chain(package.labs.is_empty().then_some(package));
    labs.filter_map(|lab| Some(lab.course.as_ref()?.overwritten(&lab.folder))).flatten().collect()
}

/// The files that the commands of `servers` lead to, and those beside them that can be no solution.
fn started(servers: &Servers) -> Vec<PathBuf> {
    let all = servers.files_as_saved().taken;
    let (files, commands) = (texts(&all), servers.commands().collect::<Vec<_>>());
    let reached = reach::from_commands(&files, &commands);
    let sources = || reached.iter().filter(|file| Syntax::of(file).is_some());
    let program = shlex::split(&servers.command).and_then(|words| words.into_iter().next());
    let is_python = program.is_some_and(|name| usual_name(&name) == Some("python3"));
    // Only in the languages that we know can imports be followed.
    if sources().next().is_none() {
        return all.into_keys().filter(|_| !is_python).collect();
    }
    let name = |file: &Path| file.file_stem().unwrap_or_default().to_ascii_lowercase();
    let is_version = |file: &Path| {
        let stem = name(file).to_string_lossy().into_owned();
        sources().any(|own| stem.contains(&*name(own).to_string_lossy()))
    };
    let is_packed = |ending: &OsStr| PACKED.iter().any(|it| ending == *it);
    let is_aside = |file: &Path| {
        let speaks = Syntax::of(file).zip(files.get(file)).map(|(it, text)| it.may_speak(text));
        !is_version(file) && !speaks.unwrap_or_else(|| file.extension().is_some_and(is_packed))
    };
    all.keys().filter(|file| reached.contains(file.as_path()) || is_aside(file)).cloned().collect()
}

/// Whether `file` in the folder `top` is a test or a tool, or belongs to a crate that is no
/// submission.
pub(super) fn is_auxiliary(file: &Path, top: &Path) -> bool {
    let inside = file.strip_prefix(top).ok().filter(|_| file != top);
    let inside = inside.or(file.file_name().map(Path::new)).unwrap_or(file);
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let is_other_crate = |folder: &Path| {
        let manifest = files::text(&folder.join(Manifest::FILE), SETTINGS_CAP, Links::Refused);
        // The package of a course's lab has copies of the lab's two crates.
        let is_of_lab = folder.ends_with("api") || folder.ends_with("suite");
        manifest.is_ok_and(|text| text.contains("[package]"))
            && file.starts_with(folder.join("src"))
            && (is_of_lab || !package::may_be_submission(folder))
    };
    let mut above = file.ancestors().skip(1).take_while(|up| up.starts_with(top));
    inside.iter().any(|part| AUXILIARY.iter().any(|name| part == *name))
        || TESTS.iter().any(|ending| name.ends_with(ending))
        || (name.starts_with("test_") && name.ends_with(".py"))
        || above.any(|up| toolkit::is_copy(up) || is_other_crate(up))
}
