//! Writes the sources of a lab to a temporary build folder (the stage). Adds the instrumentation
//! and the generated files that the judge needs in the test binary.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use super::GoBuilder;
use super::data::has_source_extension;
use super::hooks::Hooks;
use super::lab::Lab;
use super::module::{GO_MOD, GO_SUM, HARNESS_LINK};
use super::spins::IdleAnalysis;
use super::{loops, redirect};
use crate::plan::constraints::is_built;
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
const TEST_MAIN: &str = "TestMain";
/// The new name of a `TestMain` that the tested package defines. The generated `TestMain` calls it.
const RENAMED_TEST_MAIN: &str = "graderOwnMain";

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
    let mut entry = None;
    let texts = lab.files.iter().map(|(path, file)| (&**path, &*file.text));
    let (tested_folder, calls) = (Path::new(&lab.graded_package), &builder.base.settings.calls);
    let instrumentation = builder.patched_runtime.as_ref().map(|_| {
        (
            IdleAnalysis::from_sources(texts.clone()),
            Hooks::from_sources(texts, tested_folder, calls),
        )
    });
    for (path, file) in &lab.files {
        let mut text = file.text.clone();
        if lab.is_package_test_file(path) {
            let parsed = GoFile::read(&text);
            if let Some(test_main) =
                parsed.functions.iter().find(|function| function.text == TEST_MAIN)
            {
                text.replace_range(test_main.byte_range.clone(), RENAMED_TEST_MAIN);
                entry = is_built(path, &file.text)
                    .then(|| wrapping_entry_source(&parsed.package))
                    .or(entry);
            }
        }
        if let Some((spins, hooks)) = &instrumentation {
            text = hooks.insert_hooks(path, &loops::instrument(path, &text, spins));
        }
        write(path, redirect::redirect_calls(&text).as_bytes())?;
    }
    let entry = entry.unwrap_or_else(|| default_entry_source(&tested_package_name(lab)));
    write(&Path::new(&lab.package).join(ENTRY_FILE), entry.as_bytes())?;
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
    files.sort_by_key(|(path, file)| is_built(path, &file.text));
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

/// Returns the declared name of the tested package, which may differ from the name of its folder.
pub(super) fn tested_package_name(lab: &Lab) -> String {
    let mut files =
        lab.files.iter().filter(|(path, _)| path.parent() == Some(Path::new(&lab.package)));
    let name = files.next().map_or_default(|(_, file)| GoFile::read(&file.text).package);
    name.strip_suffix("_test").map_or(name.clone(), str::to_owned)
}

/// Returns the source of the entry file for a package that defines no `TestMain`.
fn default_entry_source(package: &str) -> String {
    entry_source(package, "m.Run()")
}

/// Returns the source of the entry file for a package that defines its own `TestMain`.
fn wrapping_entry_source(package: &str) -> String {
    entry_source(package, &format!("{RENAMED_TEST_MAIN}(m)"))
}

fn entry_source(package: &str, run: &str) -> String {
    format!(
        "package {package}\n\nimport (\n\t\"testing\"\n\n\t\"{HARNESS_PACKAGE}\"\n)\n\nfunc \
         {TEST_MAIN}(m *testing.M) {{\n\t{HARNESS_PACKAGE}.Prepare(m)\n\t{run}\n}}\n"
    )
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::select;

    use super::*;

    /// Pieces of Go code, separated by `~`.
    const GO_PIECES: &str = "for ~for a := 0; ;~ range ~if ~select ~case ~goto ~func ~return~chan ~\
        struct~import ~var ~a~é~1~ ~\n~;~:~:=~,~.~<~(~)~[~]~{~{~}~}~\"~`~'~\\~//~/*~*/~\
        \nimport \"log\"\n~log.Fatal()~\nfunc Example() {~\nfunc (r *R) Vote(a A, b *B) error {";

    proptest! {
        #[test]
        fn instrumenting_arbitrary_go_tokens_keeps_line_numbers_and_name_ranges_valid(
            pieces in vec(select(GO_PIECES.split('~').collect::<Vec<_>>()), 0..40),
            file in select(vec!["raft/raft.go", "raft/raft_test.go"]),
        ) {
            let file = Path::new(file);
            let text = format!("package a\n{}", pieces.concat());
            let parsed = GoFile::read(&text);
            for name in [parsed.imports, parsed.functions, parsed.other_declarations].concat() {
                prop_assert_eq!(text.get(name.byte_range), Some(&*name.text));
            }
            let sources = || std::iter::once((file, &*text));
            let output = loops::instrument(file, &text, &IdleAnalysis::from_sources(sources()));
            let hooks = Hooks::from_sources(sources(), Path::new("raft"), &[]);
            let output = hooks.insert_hooks(file, &output);
            prop_assert_eq!(output.lines().count(), text.lines().count());
            for (line, original) in output.lines().zip(text.lines()) {
                let mut letters = line.chars();
                prop_assert!(original.chars().all(|letter| letters.any(|next| next == letter)));
            }
            prop_assert!(redirect::redirect_calls(&output).starts_with("package a"));
        }
    }
}
