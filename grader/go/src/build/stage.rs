//! Writes the sources of a lab to a temporary build folder (the stage). Adds the instrumentation
//! and the generated files that the judge needs in the test binary.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use super::GoBuilder;
use super::data::has_source_extension;
use super::inspection::Inspection;
use super::lab::Lab;
use super::module::{GO_MOD, GO_SUM, HARNESS_LINK};
use crate::plan::syntax::GoFile;

/// Import path of the grader's harness package, which all packages of a submission import.
pub(super) const HARNESS_PACKAGE: &str = "graderharness";

/// Name of the subfolder of a build folder that contains the Go module.
pub(super) const SOURCES_FOLDER: &str = "src";

/// Name of the file that is added to each package to import the harness package. The import makes
/// Go initialize the harness first.
const HARNESS_IMPORT_FILE: &str = "grader_first.go";

/// Name of the generated file that defines `TestMain` for the tested package.
const ENTRY_FILE: &str = "grader_entry_test.go";

/// Writes the instrumented sources of `lab` to `stage` as a Go module. The module imports the
/// harness package from the folder `judge`.
pub(super) fn write_lab(
    lab: &Lab,
    builder: &GoBuilder<'_>,
    stage: &Path,
    judge: &Path,
) -> io::Result<()> {
    let write = |path: &Path, bytes: &[u8]| {
        let path = stage.join(SOURCES_FOLDER).join(lab.staged_path(path));
        fs::create_dir_all(path.parent().unwrap_or(stage))?;
        fs::write(path, bytes)
    };
    for (path, bytes) in &lab.embedded_files {
        // Skip embedded files that would add code to a package of the lab, or that would turn a
        // package's folder into a separate module.
        let is_affected =
            |package: &PathBuf| path.parent().is_some_and(|folder| package.starts_with(folder));
        if !((has_source_extension(path) || path.ends_with(GO_MOD))
            && lab.package_folders.keys().any(is_affected))
        {
            write(path, bytes)?;
        }
    }
    for (path, file) in &lab.assembly.files {
        write(path, file.text.as_bytes())?;
    }
    for (path, file) in &lab.files {
        write(path, lab.inspection.instrumented(path, &file.text).as_bytes())?;
    }
    write(&Path::new(&lab.package).join(ENTRY_FILE), entry_source(&lab.inspection).as_bytes())?;
    write_module(lab, builder, stage, judge, !lab.external_imports.is_empty())
}

/// Writes the `go.mod` and the `go.sum` of `lab` to `stage`, and creates symlinks to the local
/// modules. `go.mod` lists the non-local modules only if `with_dependencies` is true.
pub(super) fn write_module(
    lab: &Lab,
    builder: &GoBuilder<'_>,
    stage: &Path,
    judge: &Path,
    with_dependencies: bool,
) -> io::Result<()> {
    let (version, harness) =
        (&builder.toolchain.version_numbers(), judge.join(SOURCES_FOLDER).join(HARNESS_PACKAGE));
    let sources = stage.join(SOURCES_FOLDER);
    fs::create_dir_all(&sources)?;
    for (folder, link) in lab.go_mod.local_links().chain([(&*harness, HARNESS_LINK.to_owned())]) {
        symlink(folder, sources.join(link))?;
    }
    fs::write(
        sources.join(GO_MOD),
        lab.go_mod.generate(&lab.module_path, version, with_dependencies),
    )?;
    fs::write(sources.join(GO_SUM), &lab.go_mod.go_sum)
}

/// Makes each package in `stage` import the harness package, so that Go initializes the harness
/// first.
///
/// This includes the course's packages, so that a student's local build gives the same executable
/// as the graded build. Programs that the tests start usually do not need the import, because they
/// do not receive the secret with which a test reports its outcome. These programs start faster
/// without the import.
pub(super) fn add_harness_imports(lab: &Lab, stage: &Path) -> io::Result<()> {
    let mut files: Vec<_> =
        lab.files.iter().filter(|(path, _)| !lab.is_package_test_file(path)).collect();
    // Put the files that Go compiles at the end, because the package name is read from the last
    // file of each folder. A file that build constraints exclude may declare a different package.
    files.sort_by_key(|(path, _)| !lab.inspection.excluded_files.contains(path));
    let files: BTreeMap<_, _> = files
        .into_iter()
        .map(|(path, file)| (path.with_file_name(HARNESS_IMPORT_FILE), file))
        .collect();
    for (path, file) in files {
        let package = GoFile::read(&file.text).package;
        let text = format!("package {package}\n\nimport _ \"{HARNESS_PACKAGE}\"\n");
        fs::write(stage.join(SOURCES_FOLDER).join(lab.staged_path(&path)), text)?;
    }
    Ok(())
}

/// Returns the source of [`ENTRY_FILE`].
fn entry_source(inspection: &Inspection) -> String {
    let package = &inspection.test_main_package;
    let run = if inspection.has_test_main { "graderOwnMain(m)" } else { "m.Run()" };
    format!(
        "package {package}\n\nimport (\n\t\"testing\"\n\n\t\"{HARNESS_PACKAGE}\"\n)\n\nfunc \
         TestMain(m *testing.M) {{\n\t{HARNESS_PACKAGE}.Prepare(m)\n\t{run}\n}}\n"
    )
}
