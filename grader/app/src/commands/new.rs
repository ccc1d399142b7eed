//! Implements `grader new`, which creates a starter package or a new lab.

use std::path::Path;

use super::setup::validated_grading_files;
use crate::build::artifacts::BuildFor;
use crate::build::compiler::TOOLCHAIN_FILE;
use crate::build::packaged;
use crate::cli::NewArgs;
use crate::exit::{PASSED, Result, SETUP, Stop};
use crate::files::absolute;
use crate::lab::{Lab, Labs};
use crate::plan::BaseConfig;
use crate::plan::toolkit::Toolkit;
use crate::scaffold::draft::{File, PackageSpec};
use crate::scaffold::hidden::HiddenTests;
use crate::scaffold::installer::Installer;
use crate::scaffold::update::GeneratedFiles;
use crate::scaffold::{ci, course, folder, ignore, link, lock, name};
use crate::signals::Interrupt;
use crate::terminal::{self, Screen};
use crate::{build, proof};

/// Creates a starter package for a lab. `grader new lab` creates a new lab instead.
pub(crate) fn create_project(args: NewArgs, base: &BaseConfig) -> Result<u8> {
    let NewArgs { lab, path, name, language, ci: services, pin_rust, no_dev_container } = args;
    if lab == "lab" {
        if name.is_some() || language.is_some() || !services.is_empty() || pin_rust {
            return Err(Stop::usage(
                "`grader new lab` does not accept `--name`, `--language`, `--ci` or `--pin-rust`. \
                 The new lab gets the name of its folder",
            ));
        }
        return create_lab(&path, base);
    }
    let labs = Labs::from_name(&lab)?;
    if language.is_some() {
        check_not_rust_only(labs)?;
    }
    let toolchain = pin_rust.then(toolchain_file).transpose()?;
    folder::check_available(&path)?;
    let name = name::package_name(name.as_deref(), &resolve_path(&path))?;
    let toolkit = base.toolkit_to_link()?;
    let lock = read_lock_file(&toolkit)?;

    let has_workflow = services.iter().any(|service| !service.is_autograder());
    let copies_tests = has_workflow || labs.iter().any(|lab| lab.folder.is_some());
    let hidden = if copies_tests { HiddenTests::find(base)? } else { HiddenTests::default() };
    let has_tests = hidden.hidden_test_in(labs).is_none();
    let has_dev_container = !no_dev_container;
    let draft =
        PackageSpec { labs, name: &name, lock_file: &lock, language, has_tests, has_dev_container };
    let mut files = package_files(&draft, toolchain, base)?;
    let project = draft.project();
    let mut installer = Installer::new(&project, &base.settings)?;
    installer.hidden_tests = hidden;
    // `--no-dev-container` conflicts with `--ci`, so no file of a service is left out here.
    if has_dev_container {
        let grading_files = validated_grading_files(&project, &services, base)?;
        let ci_files = ci::files(&installer, &services, &grading_files)?;
        files.push(GeneratedFiles::from_files(&ci_files, &base.settings, None).to_file());
        files.extend(ci_files);
    }
    folder::create(&path, &files, |folder| {
        ignore::exclude_from_git(folder, &ignore::autograder_names(&services))
            .map_err(|stop| std::io::Error::other(stop.message))?;
        if language.is_some() {
            return Ok(());
        }
        link::create(folder, &toolkit)?;
        lock::prune(folder);
        Ok(())
    })?;

    if let Some(test) = installer.hidden_tests.hidden_test_in(labs).filter(|_| language.is_none()) {
        terminal::warn(&format!(
            "the starter package was created without tests, because the lab's `suite/` folder \
             contains the hidden test `{test}`. To give students the other tests, move the hidden \
             tests to a separate crate, and add that crate to the setting `labs`"
        ));
    }
    if let Some(note) = installer.hidden_tests.omission_note().filter(|_| has_workflow) {
        terminal::tell(&format!("note: {note}\n"));
    }

    print_first_steps(&draft, &path, base)?;
    Ok(PASSED)
}

/// Returns an error if one of `labs` can be solved only in Rust.
fn check_not_rust_only(labs: Labs) -> Result<()> {
    let rust_only_lab = labs.iter().find(|lab| lab.kinds_in_any_language().next().is_none());
    if let Some(Lab { name, .. }) = rust_only_lab {
        return Err(Stop::usage(format!(
            "the lab `{name}` can be solved only in Rust. The lab tests threads or processes, but \
             servers in other languages run as a single event loop. Remove `--language`"
        )));
    }
    Ok(())
}

fn read_lock_file(toolkit: &Toolkit) -> Result<Vec<u8>> {
    let file = toolkit.root().join("Cargo.lock");
    std::fs::read(&file)
        .map_err(|error| Stop::new(SETUP, format!("cannot read `{}`: {error}", file.display())))
}

/// Returns the files of the package `draft`, except for the files of CI services. `toolchain` is
/// the file that pins the Rust version, if there is one.
fn package_files(
    draft: &PackageSpec<'_>,
    toolchain: Option<File>,
    base: &BaseConfig,
) -> Result<Vec<File>> {
    let PackageSpec { labs, language, has_tests, .. } = *draft;
    let mut files = match language {
        Some(language) => draft.files_for_language(language, &example_lines(labs, base)?),
        None => draft.rust_files(),
    };
    files.extend(toolchain);
    let copies = course::lab_files_for_students(labs, has_tests)?.into_iter();
    if language.is_some() {
        // Add `.txt` to the names of the API's files, which are included only for reading. A Rust
        // source file could be mistaken for a solution.
        let api = copies.filter(|file| file.path.starts_with("api/src/"));
        files.extend(api.map(|file| File::new(file.path + ".txt", file.contents)));
    } else {
        files.extend(copies);
        proof::autograder::check_starter(labs, base)?;
    }
    Ok(files)
}

/// Prints the commands that run the first tests of the package `draft`, which was created in
/// `path`.
fn print_first_steps(draft: &PackageSpec<'_>, path: &Path, base: &BaseConfig) -> Result<()> {
    let PackageSpec { labs, name, .. } = *draft;
    let path = reports::replay::line([path.as_os_str()]);
    let mut suite = draft.first_suite().to_owned();
    if let Some(file) =
        base.settings.file_affecting_build().filter(|_| labs.iter().any(|lab| lab.folder.is_some()))
    {
        suite =
            reports::replay::line([suite.into(), "--config".into(), file.as_os_str().to_owned()]);
    }
    Screen::Stdout.print(&format!(
        "created the package `{name}`. Read its README.md first.\nThen run the tests to see what \
         you still need to implement:\n\n{0:4}cd {path}\n{0:4}grader run {suite}\n",
        ""
    ))
}

/// Returns the toolchain file that makes rustup and the grader use the same Rust version as the
/// release archive.
fn toolchain_file() -> Result<File> {
    let version = packaged::rust_version().ok_or_else(|| {
        Stop::usage(
            "`--pin-rust` selects the Rust version of the release archive, but this `grader` is \
             not from a release archive. Remove `--pin-rust`",
        )
    })?;
    let text = format!(
        "# The Rust version that built grader. With this version, grader uses its prebuilt\n# \
         libraries and compiles only the code of this package.\n[toolchain]\nchannel = \
         \"{version}\"\n"
    );
    Ok(File::new(TOOLCHAIN_FILE, text))
}

/// Returns example lines of the JSON protocol for a lab that a course has defined. The list is
/// empty for built-in labs, because their starter code already has methods that handle the
/// protocol.
fn example_lines(labs: Labs, base: &BaseConfig) -> Result<Vec<String>> {
    let Some(lab) = labs.iter().find(|lab| lab.folder.is_some()) else { return Ok(Vec::new()) };
    let interrupt = &Interrupt::listen()?;
    build::with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| {
        build::conversation::example_messages(lab, builder)
    })
}

/// Creates a small but complete lab in `path`, as a template for a course author.
fn create_lab(path: &Path, base: &BaseConfig) -> Result<u8> {
    folder::check_available(path)?;
    let name = resolve_path(path).file_name().unwrap_or_default().to_string_lossy().into_owned();
    let files = course::new_lab(&name)?;
    let toolkit = base.toolkit_to_link()?;
    folder::create(path, &files, |folder| link::create(folder, &toolkit))?;
    let path = reports::replay::line([path.as_os_str()]);
    Screen::Stdout.print(&format!(
        "created the lab `{name}`. Read its README.md first.\nThen try the lab with these \
         commands:\n\n{0:4}cd {path}\n{0:4}grader run --reference --count 5\n{0:4}grader audit\n",
        ""
    ))?;
    Ok(PASSED)
}

/// Returns the canonical form of `path`. If the path does not exist, only makes it absolute.
fn resolve_path(path: &Path) -> std::path::PathBuf {
    path.canonicalize().unwrap_or_else(|_| absolute(path))
}
