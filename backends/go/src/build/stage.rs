//! The sources as `go` gets them: those of the lab, and what makes a test binary of them that the
//! judge can use.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use super::GoBuilder;
use super::data::is_compiled;
use super::hooks::Hooks;
use super::lab::Lab;
use super::module::{HARNESS_LINK, MODULE, SUMS};
use super::spins::Spins;
use super::{histories, loops, redirect};
use crate::plan::constraints::is_built;
use crate::plan::syntax::GoFile;

/// The Go package of ours that all packages of a submission import.
pub(super) const HARNESS: &str = "graderharness";

/// The folder with the module.
pub(super) const SOURCES: &str = "src";

/// The file in a package of a submission that makes Go initialize ours before it.
const FIRST: &str = "grader_first.go";

/// The file with which the tested package begins its tests, and what its own `TestMain` is called
/// then.
const ENTRY: &str = "grader_entry_test.go";
const MAIN: &str = "TestMain";
const OWN_MAIN: &str = "graderOwnMain";

/// Writes `lab` to `stage` as a module that finds our package in the folder of the `judge`.
pub(super) fn write(
    lab: &Lab,
    builder: &GoBuilder<'_>,
    stage: &Path,
    judge: &Path,
) -> io::Result<()> {
    let write = |path: &Path, bytes: &[u8]| {
        let path = stage.join(SOURCES).join(lab.staged(path));
        fs::create_dir_all(path.parent().unwrap_or(stage))?;
        fs::write(path, bytes)
    };
    for (path, bytes) in &lab.embedded {
        // Data must not add code to a package below its own, nor make another module of it.
        let is_in = |package: &PathBuf| path.parent().is_some_and(|it| package.starts_with(it));
        if !((is_compiled(path) || path.ends_with(MODULE)) && lab.places.keys().any(is_in)) {
            write(path, bytes)?;
        }
    }
    for (path, file) in &lab.assembly.files {
        write(path, file.text.as_bytes())?;
    }
    let mut entry = None;
    let texts = lab.files.iter().map(|(path, file)| (&**path, &*file.text));
    let (tested, calls) = (Path::new(&lab.graded), &builder.base.settings.calls);
    let added = builder
        .runtime
        .as_ref()
        .map(|_| (Spins::of(texts.clone()), Hooks::of(texts, tested, calls)));
    for (path, file) in &lab.files {
        let mut text = file.text.clone();
        if lab.has_test(path) {
            let read = GoFile::read(&text);
            if let Some(own) = read.functions.iter().find(|function| function.text == MAIN) {
                text.replace_range(own.at.clone(), OWN_MAIN);
                entry = is_built(path, &file.text).then(|| own_entry(&read.package)).or(entry);
            }
        }
        if let Some((spins, hooks)) = &added {
            text = hooks.hooked(path, &loops::counted(path, &text, spins));
            text = histories::watched(path, text);
        }
        write(path, redirect::redirected(&text).as_bytes())?;
    }
    let entry = entry.unwrap_or_else(|| plain_entry(&name_of(lab)));
    write(&Path::new(&lab.package).join(ENTRY), entry.as_bytes())?;
    write_module(lab, builder, stage, judge, !lab.foreign.is_empty())
}

/// Writes the `go.mod` and the `go.sum` of `lab` to `stage`, with or without its `dependencies`.
pub(super) fn write_module(
    lab: &Lab,
    builder: &GoBuilder<'_>,
    stage: &Path,
    judge: &Path,
    dependencies: bool,
) -> io::Result<()> {
    let (version, harness) = (&builder.toolchain.numbers(), judge.join(SOURCES).join(HARNESS));
    let sources = stage.join(SOURCES);
    fs::create_dir_all(&sources)?;
    for (folder, link) in lab.settings.links().chain([(&*harness, HARNESS_LINK.to_owned())]) {
        symlink(folder, sources.join(link))?;
    }
    fs::write(sources.join(MODULE), lab.settings.text(&lab.module, version, dependencies))?;
    fs::write(sources.join(SUMS), &lab.settings.sums)
}

/// Makes each package in `stage` import ours, so that Go initializes ours first. The course's do so
/// too, or a student's own run would have another executable than the graded one.
/// Programs that the tests start know no secret, and start faster without it.
pub(super) fn put_harness_first(lab: &Lab, stage: &Path) -> io::Result<()> {
    let mut files: Vec<_> = lab.files.iter().filter(|(path, _)| !lab.has_test(path)).collect();
    // The last file of a folder names its package. One that is not built may be of another.
    files.sort_by_key(|(path, file)| is_built(path, &file.text));
    let files: BTreeMap<_, _> =
        files.into_iter().map(|(path, it)| (path.with_file_name(FIRST), it)).collect();
    for (path, file) in files {
        let package = GoFile::read(&file.text).package;
        let text = format!("package {package}\n\nimport _ \"{HARNESS}\"\n");
        fs::write(stage.join(SOURCES).join(lab.staged(&path)), text)?;
    }
    Ok(())
}

/// The name of the tested package, which is not always that of its folder.
pub(super) fn name_of(lab: &Lab) -> String {
    let mut files =
        lab.files.iter().filter(|(path, _)| path.parent() == Some(Path::new(&lab.package)));
    let name = files.next().map(|(_, file)| GoFile::read(&file.text).package).unwrap_or_default();
    name.strip_suffix("_test").map_or(name.clone(), str::to_owned)
}

/// The text of the entry where the package has no `TestMain`.
fn plain_entry(package: &str) -> String {
    entry(package, "m.Run()")
}

/// The text of the entry in the package with this `TestMain`.
fn own_entry(package: &str) -> String {
    entry(package, &format!("{OWN_MAIN}(m)"))
}

fn entry(package: &str, run: &str) -> String {
    format!(
        "package {package}\n\nimport (\n\t\"testing\"\n\n\t\"{HARNESS}\"\n)\n\nfunc {MAIN}(m \
         *testing.M) {{\n\t{HARNESS}.Prepare(m)\n\t{run}\n}}\n"
    )
}
