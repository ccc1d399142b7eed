//! The sources as `go` gets them: those of the lab, and what makes a test binary of them that the
//! judge can use.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::lab::Lab;
use crate::plan::go::syntax::GoFile;

/// The Go package of ours that all packages of a submission import.
pub(super) const HARNESS: &str = "graderharness";

/// The folder with all packages, by their import paths.
pub(super) const SOURCES: &str = "src";

/// The file in a package of a submission that makes Go initialize ours before it.
const FIRST: &str = "grader_first.go";

/// The file with which the tested package begins its tests, and what its own `TestMain` is called
/// then.
const ENTRY: &str = "grader_entry_test.go";
const MAIN: &str = "TestMain";
const OWN_MAIN: &str = "graderOwnMain";

/// Writes the sources of `lab` to `stage`.
pub(super) fn write(lab: &Lab, stage: &Path, is_seeded: bool) -> io::Result<()> {
    let mut files: BTreeMap<PathBuf, String> = BTreeMap::new();
    let mut entry = None;
    for (path, file) in &lab.files {
        let mut text = file.text.clone();
        let read = GoFile::read(&text);
        let folder = path.parent().unwrap_or(Path::new(""));
        if lab.has_test(path) {
            let package = read.package.clone();
            if let Some(own) = read.functions.iter().find(|function| function.text == MAIN) {
                text.replace_range(own.at.clone(), OWN_MAIN);
                entry = Some(own_entry(&package));
            }
        } else if !file.is_ours {
            let package = read.package;
            files.insert(
                folder.join(FIRST),
                format!("package {package}\n\nimport _ \"{HARNESS}\"\n"),
            );
        }
        files.insert(
            path.clone(),
            if is_seeded { super::loops::counted(path, &text) } else { text },
        );
    }
    let entry = entry.unwrap_or_else(|| plain_entry(&name_of(lab)));
    files.insert(Path::new(&lab.package).join(ENTRY), entry);
    let sources = files.iter().map(|(path, text)| (path.clone(), text.as_bytes()));
    let data = lab.data.files.iter();
    let data = data.map(|(path, bytes)| (Path::new(&lab.package).join(path), &**bytes));
    let embedded = lab.embedded.iter().map(|(path, bytes)| (path.clone(), &**bytes));
    for (path, bytes) in data.chain(embedded).chain(sources) {
        let path = stage.join(SOURCES).join(path);
        fs::create_dir_all(path.parent().unwrap_or(stage))?;
        fs::write(path, bytes)?;
    }
    Ok(())
}

/// The name of the tested package, which is not always that of its folder.
fn name_of(lab: &Lab) -> String {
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
