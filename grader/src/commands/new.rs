//! `grader new`.

use std::path::Path;

use crate::cli::NewArgs;
use crate::exit::{PASSED, Result, SETUP, Stop};
use crate::files::absolute;
use crate::plan::Base;
use crate::scaffold::draft::{Draft, File};
use crate::scaffold::{ci, devcontainer, folder, link, lock, name};
use crate::terminal::Screen;

/// Makes a submission to begin with.
pub(crate) fn new(args: NewArgs, base: &Base) -> Result<u8> {
    let NewArgs { lab: labs, path, name, language, ci: services } = args;
    if language.is_some() && labs.name() != "raft" {
        let why = "only a Raft can be written in another language than Rust: `grader new raft …`";
        return Err(Stop::usage(why));
    }
    folder::check(&path)?;
    let name = name::of_package(name.as_deref(), &resolved(&path))?;
    let toolkit = base.toolkit_to_link()?;
    let lock = toolkit.root().join("Cargo.lock");
    let lock = std::fs::read(&lock)
        .map_err(|error| Stop::new(SETUP, format!("cannot read {}: {error}", lock.display())))?;

    let draft = Draft { labs, name: &name, lock: &lock, language };
    let mut files = draft.files();
    files.extend(devcontainer::files(&draft));
    for service in services {
        let more = ci::files(service, &draft).into_iter();
        let more: Vec<File> = more.filter(|file| !files.contains(file)).collect();
        files.extend(more);
    }
    folder::make(&path, &files, |folder| {
        if language.is_some() {
            return Ok(());
        }
        link::add(folder, &toolkit)?;
        lock::prune(folder);
        Ok(())
    })?;

    let path = reports::replay::line([path.into_os_string()]);
    let suite = labs.first_suite();
    Screen::Stdout.print(&format!(
        "created the package `{name}`; start with its README.md, then see what is left to do:\n\n\
         {0:4}cd {path}\n{0:4}grader run {suite}\n",
        ""
    ))?;
    Ok(PASSED)
}

/// The path without `.` and `..`, as far as it is there.
fn resolved(path: &Path) -> std::path::PathBuf {
    path.canonicalize().unwrap_or_else(|_| absolute(path))
}
