//! Tries the machine with a known-good submission.
//!
//! A submission that does not build, does not start or runs out of time is to blame only if a
//! known-good one in the same language builds and runs here, with the same tools and sandbox. The
//! trial is made after each such failure and never remembered, because a machine can break in the
//! middle of a class.

use std::path::Path;
use std::{fs, io};

use super::go::GoBuilder;
use super::prebuilt::BuildFor;
use super::rust::RustBuilder;
use super::with_builder;
use crate::exit::{Defect, LISTING_FAILED, MACHINE, Result, Stop};
use crate::language::{self, Language};
use crate::machine::{self, tools, tools::Tool};
use crate::package::SERVERS;
use crate::plan::Base;
use crate::plan::command::Servers;
use crate::plan::submission::Source;
use crate::signals::Interrupt;
use crate::terminal::Activity;

/// A server that needs only a shell, for languages without a starter package.
const SHELL_SERVER: &str = r#"while read -r event; do echo '{"type":"done"}'; done"#;

/// Returns `stop`, unless it blames a submission and the `trial` fails: then the machine's fault.
/// The trial gets the output of the failure, which may name a missing tool.
pub(crate) fn blame(stop: Stop, trial: impl FnOnce(&str) -> Result<()>) -> Stop {
    if !may_be_the_machines(&stop) {
        return stop;
    }
    trial(&stop.details).err().unwrap_or(stop)
}

/// Whether a broken machine may have caused `stop`: a submission failed to build or to start, or
/// the judge did.
fn may_be_the_machines(stop: &Stop) -> bool {
    stop.defect().map_or(stop.code == LISTING_FAILED, Defect::is_of_build)
}

/// Whether a failed build is worth a trial although no points depend on it. Students should not
/// wait for one after each compiler error.
pub(super) fn is_suspect(stop: &Stop, source: &Source) -> bool {
    let is_explained = match source {
        Source::Command(_) => {
            !stop.details.is_empty() && Tool::missed_in(&stop.details).next().is_none()
        }
        _ => !stop.mistakes.is_empty(),
    };
    !is_explained || [&stop.message, &stop.details].iter().any(|it| machine::advice(it).is_some())
}

/// Makes the trial for the language of `source`, whose failure has printed `output`.
pub(crate) fn of(source: &Source, output: &str, base: &Base, interrupt: &Interrupt) -> Result<()> {
    match source {
        // It was built elsewhere, and has no language.
        Source::Harness(_) => Ok(()),
        Source::Go(package) => go_lab(&GoBuilder::new(base, package.race, interrupt, true)?),
        Source::Package(_) | Source::Command(_) => {
            with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| {
                with(builder, source, output)
            })
        }
    }
}

/// Like [`of`], with a `builder` that is ready.
pub(crate) fn with(builder: &RustBuilder<'_>, source: &Source, output: &str) -> Result<()> {
    let Source::Command(failed) = source else { return rust(builder) };
    let commands = failed.build.iter().chain([&failed.command]);
    let started = commands.filter_map(|command| Tool::started_by(command));
    let tools: Vec<Tool> = started.chain(Tool::missed_in(output)).collect();
    let is_named = |language: &&Language| tools.iter().any(|it| it.language == Some(language.name));
    let mut languages: Vec<_> = language::all().iter().filter(is_named).collect();
    if languages.is_empty() {
        languages.extend(main_language(failed));
    }
    languages.iter().try_for_each(|language| servers(language, builder))?;
    let others: Vec<_> = tools.iter().filter(|tool| tool.language.is_none()).collect();
    others.iter().try_for_each(|tool| shell(Some(**tool), builder))?;
    if languages.is_empty() && others.is_empty() { shell(None, builder) } else { Ok(()) }
}

/// The language with the most source files, for commands that name no language's tool.
fn main_language(servers: &Servers) -> Option<&'static Language> {
    let files = servers.files();
    let count = |language: &Language| {
        let extension = Path::new(language.source).extension();
        files.iter().filter(|file| file.extension() == extension).count()
    };
    language::all().iter().filter(|language| count(language) > 0).max_by_key(|it| count(it))
}

/// The trial for submissions in Rust.
pub(crate) fn rust(builder: &RustBuilder<'_>) -> Result<()> {
    let quiet = RustBuilder { shows: false, ..*builder };
    attempt("submission in Rust", None, builder.shows, || quiet.try_sample())
}

/// The trial for labs in Go.
pub(crate) fn go_lab(builder: &GoBuilder<'_>) -> Result<()> {
    attempt("lab in Go", None, false, || builder.try_sample())
}

/// The trial for servers in `language`: its starter package must build and answer the first event.
pub(crate) fn servers(language: &Language, builder: &RustBuilder<'_>) -> Result<()> {
    let (what, advice) = (format!("{} server", language.name), tools::advice(language.name));
    attempt(&what, Some(advice), builder.shows, || start(language.files, builder))
}

/// The trial for servers in any other language: `tool` must work in the sandbox of builds, and a
/// server in the shell must answer.
fn shell(tool: Option<Tool>, builder: &RustBuilder<'_>) -> Result<()> {
    let build = tool.map(|Tool { name, version, .. }| format!("build = '{name} {version}'\n"));
    let manifest = build.unwrap_or_default() + "command = '/bin/sh server.sh'\n";
    let files = [(SERVERS, &*manifest), ("server.sh", SHELL_SERVER)];
    attempt("server", tool.map(Tool::advice), builder.shows, || start(&files, builder))
}

/// Builds and starts the servers that consist of `files`.
fn start(files: &[(&str, &str)], builder: &RustBuilder<'_>) -> Result<()> {
    let folder = write(files)?;
    let servers = Servers::own(folder.path()).expect("each sample has a manifest");
    let servers = servers.map_err(|why| machine::fault("cannot read the sample", why))?;
    // A quiet builder takes nothing from the cache.
    RustBuilder { shows: false, ..*builder }.judge_of(&servers).map(drop)
}

/// Writes the `files` of a sample, by name and text, to a temporary folder.
pub(super) fn write(files: &[(&str, &str)]) -> Result<tempfile::TempDir> {
    let write = || -> io::Result<_> {
        let folder = tempfile::Builder::new().prefix("sample-").tempdir()?;
        for (name, text) in files {
            let file = folder.path().join(name);
            fs::create_dir_all(file.parent().unwrap_or(folder.path()))?;
            fs::write(file, text)?;
        }
        Ok(folder)
    };
    write().map_err(|error| machine::fault("cannot write a sample submission", error))
}

/// Runs the `trial` of a known-good `what`, and turns its failure into a fault of the machine.
fn attempt(
    what: &str,
    advice: Option<String>,
    shows: bool,
    trial: impl FnOnce() -> Result<()>,
) -> Result<()> {
    let _activity = shows.then(|| Activity::new(format!("trying a known-good {what}")));
    machine::check()?;
    trial().map_err(|stop| {
        let failed = format!("even a known-good {what} fails on this machine");
        let fault = match advice {
            _ if stop.code == MACHINE => Stop::new(MACHINE, format!("{failed}: {}", stop.message)),
            _ if stop.defect().is_none() && !may_be_the_machines(&stop) => return stop,
            Some(advice) => Stop::new(MACHINE, format!("{failed}: {}; {advice}", stop.message)),
            None => machine::fault(failed, &stop.message),
        };
        fault.with_details(stop.details)
    })
}
