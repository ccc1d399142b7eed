//! Says which source files of an upload are tested, and which others are nobody's solution.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use classroom::intake::folders::files_below;

use crate::build::manifest::Manifest;
use crate::build::sources::Sources;
use crate::files::{self, Links, SETTINGS_CAP};
use crate::package;
use crate::plan::submission::Source;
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

/// The files of `source` that its tests run, canonical.
pub(super) fn tested(source: &Source) -> Vec<PathBuf> {
    match source {
        Source::Package(package) => modules(&package.path),
        Source::Go(package) => {
            let labs = package.labs.iter().chain(package.labs.is_empty().then_some(package));
            let mut files: Vec<PathBuf> = labs.flat_map(|lab| files_below(&lab.folder)).collect();
            let is_lab = |folder: &Path| {
                folder == package.folder || package.labs.iter().any(|lab| lab.folder == folder)
            };
            files
                .retain(|file| go_labs::plan::is_source(file) && file.parent().is_some_and(is_lab));
            files
        }
        Source::Command(_) | Source::Harness(_) => files_below(source.path()),
    }
}

/// The library of the package in `folder`, and the sources that one of its files names.
fn modules(folder: &Path) -> Vec<PathBuf> {
    let Ok(Sources { manifest, files, .. }) = Sources::read(folder) else {
        return files_below(&folder.join("src"));
    };
    // Collected once: to search all sources for each file would double a class's intake.
    let parts = |end: char| files.iter().flat_map(move |(_, text)| text.split(end));
    let last_words = parts(';').filter_map(|item| item.rsplit_once(' '));
    let declared: BTreeSet<&str> =
        last_words.filter_map(|(before, name)| before.ends_with("mod").then_some(name)).collect();
    let quoted: BTreeSet<&str> = parts('"').filter_map(|text| text.strip_suffix(".rs")).collect();
    let is_named = |file: &Path| {
        let module = if file.ends_with("mod.rs") { file.parent() } else { Some(file) };
        let module = module.and_then(Path::file_stem).unwrap_or_default().to_string_lossy();
        declared.contains(&*module) || quoted.iter().any(|path| path.ends_with(&*module))
    };
    let paths = files.iter().map(|(file, _)| file);
    let paths = paths.filter(|file| **file == manifest.library || is_named(file));
    paths.map(|file| folder.join(file)).collect()
}

/// Whether `file` in the folder `top` is a test or a tool, or belongs to a crate that is no
/// submission.
pub(super) fn is_auxiliary(file: &Path, top: &Path) -> bool {
    let inside = file.strip_prefix(top).ok().filter(|_| file != top);
    let inside = inside.or(file.file_name().map(Path::new)).unwrap_or(file);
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
        || inside.to_string_lossy().ends_with("_test.go")
        || above.any(|up| toolkit::is_copy(up) || is_other_crate(up))
}
