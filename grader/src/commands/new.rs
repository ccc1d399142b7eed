//! `grader new`.

use std::path::Path;

use super::setup::{graded_by, warn_of_autograders};
use crate::build::compiler::TOOLCHAIN_FILE;
use crate::build::packaged;
use crate::build::prebuilt::BuildFor;
use crate::cli::NewArgs;
use crate::exit::{PASSED, Result, SETUP, Stop};
use crate::files::absolute;
use crate::lab::{Lab, Labs};
use crate::plan::Base;
use crate::scaffold::draft::{Draft, File};
use crate::scaffold::hidden::Hidden;
use crate::scaffold::installer::Installer;
use crate::scaffold::renewal::Record;
use crate::scaffold::{ci, course, folder, link, lock, name};
use crate::signals::Interrupt;
use crate::terminal::{self, Screen};
use crate::{build, proof};

/// Makes a submission to begin with.
pub(crate) fn new(args: NewArgs, base: &Base) -> Result<u8> {
    let NewArgs { lab, path, name, language, ci: services, pin_rust } = args;
    if lab == "lab" {
        if name.is_some() || language.is_some() || !services.is_empty() || pin_rust {
            return Err(Stop::usage("a lab is named after its folder, and takes no other option"));
        }
        return new_lab(&path, base);
    }
    let labs = Labs::named(&lab)?;
    let in_rust = labs.each().find(|lab| lab.kinds_in_any_language().next().is_none());
    if let Some(Lab { name, .. }) = language.and(in_rust) {
        return Err(Stop::usage(format!(
            "the lab `{name}` needs Rust: it tests threads or processes, which an event loop \
             lacks; leave out --language"
        )));
    }
    let toolchain = pin_rust.then(toolchain_file).transpose()?;
    folder::check(&path)?;
    let name = name::of_package(name.as_deref(), &resolved(&path))?;
    let toolkit = base.toolkit_to_link()?;
    let lock = toolkit.root().join("Cargo.lock");
    let lock = std::fs::read(&lock)
        .map_err(|error| Stop::new(SETUP, format!("cannot read {}: {error}", lock.display())))?;

    let has_workflow = services.iter().any(|service| !service.is_autograder());
    let copies_tests = has_workflow || labs.each().any(|lab| lab.folder.is_some());
    let hidden = if copies_tests { Hidden::find(base)? } else { Hidden::default() };
    let has_tests = hidden.test_in(labs).is_none();
    let draft = Draft { labs, name: &name, lock: &lock, language, has_tests };
    let mut files = match language {
        Some(language) => draft.files_in(language, &examples(labs, base)?),
        None => draft.files(),
    };
    files.extend(toolchain);
    let copies = course::for_students(labs, has_tests)?.into_iter();
    if language.is_some() {
        // The API is only there to be read. A file in Rust could be taken for a solution.
        let api = copies.filter(|file| file.path.starts_with("api/src/"));
        files.extend(api.map(|file| File::new(file.path + ".txt", file.contents)));
    } else {
        files.extend(copies);
        proof::autograder::check_starter(labs, base)?;
    }
    let project = draft.project();
    let mut installer = Installer::new(&project, &base.settings)?;
    installer.hidden = hidden;
    let for_machines = ci::files(&installer, &services, &graded_by(&project, &services, base)?)?;
    files.push(Record::of(&for_machines, &base.settings, None).file());
    files.extend(for_machines);
    folder::make(&path, &files, |folder| {
        if language.is_some() {
            return Ok(());
        }
        link::add(folder, &toolkit)?;
        lock::prune(folder);
        Ok(())
    })?;

    if let Some(test) = installer.hidden.test_in(labs).filter(|_| language.is_none()) {
        terminal::warn(&format!(
            "the starter gets no tests, because the lab's suite/ has the hidden test `{test}`; to \
             hand out the others, move hidden tests to a crate of their own in `labs`"
        ));
    }
    if let Some(note) = installer.hidden.note().filter(|_| has_workflow) {
        terminal::tell(&format!("note: {note}\n"));
    }
    warn_of_autograders(&path, &services, base);

    let path = reports::replay::line([path.into_os_string()]);
    let mut suite = draft.first_suite().to_owned();
    if let Some(file) =
        base.settings.of_build().filter(|_| labs.each().any(|it| it.folder.is_some()))
    {
        suite =
            reports::replay::line([suite.into(), "--config".into(), file.as_os_str().to_owned()]);
    }
    Screen::Stdout.print(&format!(
        "created the package `{name}`; start with its README.md, then see what is left to do:\n\n\
         {0:4}cd {path}\n{0:4}grader run {suite}\n",
        ""
    ))?;
    Ok(PASSED)
}

/// The file with which rustup and the grader take the release archive's compiler.
fn toolchain_file() -> Result<File> {
    let version = packaged::rust_version().ok_or_else(|| {
        Stop::usage("only the release archive's grader has a Rust to select; leave out --pin-rust")
    })?;
    let text = format!(
        "# With this Rust, grader {} compiles only the code of this package.\n\
         [toolchain]\nchannel = \"{version}\"\n",
        env!("CARGO_PKG_VERSION")
    );
    Ok(File::new(TOOLCHAIN_FILE, text))
}

/// The example lines of a course's lab. The starters of our own labs have methods for their lines.
fn examples(labs: Labs, base: &Base) -> Result<Vec<String>> {
    let Some(lab) = labs.each().find(|lab| lab.folder.is_some()) else { return Ok(Vec::new()) };
    let interrupt = &Interrupt::listen()?;
    build::with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| {
        build::servers::examples(lab, builder)
    })
}

/// Makes a small, complete lab to begin with.
fn new_lab(path: &Path, base: &Base) -> Result<u8> {
    folder::check(path)?;
    let name = resolved(path).file_name().unwrap_or_default().to_string_lossy().into_owned();
    let files = course::new_lab(&name)?;
    let toolkit = base.toolkit_to_link()?;
    folder::make(path, &files, |folder| link::add(folder, &toolkit))?;
    let path = reports::replay::line([path.as_os_str()]);
    Screen::Stdout.print(&format!(
        "created the lab `{name}`; start with its README.md, then try it:\n\n\
         {0:4}cd {path}\n{0:4}grader run --reference --count 5\n{0:4}grader audit\n",
        ""
    ))?;
    Ok(PASSED)
}

/// The path without `.` and `..`, as far as it is there.
fn resolved(path: &Path) -> std::path::PathBuf {
    path.canonicalize().unwrap_or_else(|_| absolute(path))
}
