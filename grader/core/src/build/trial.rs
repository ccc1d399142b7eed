//! The known-good submissions in Rust and in other languages, for a [trial](backend::trial).

pub use backend::trial::blame;
use backend::trial::{attempt, write};
use reports::Report;

use super::rust::RustBuilder;
use crate::exit::{Result, Stop};
use crate::language::{self, Language};
use crate::machine::{self, tools, tools::Tool};
use crate::package::SERVERS;
use crate::plan::command::Servers;
use crate::plan::command::program::usual_name;
use crate::plan::submission::Source;

/// A server that needs only a shell, for languages without a starter package.
const SHELL_SERVER: &str = r#"while read -r event; do echo '{"type":"done"}'; done"#;

/// Whether a failed build is worth a trial although no points depend on it. Students should not
/// wait for one after each compiler error.
pub(super) fn is_suspect(stop: &Stop, source: &Source) -> bool {
    !source.explains(stop)
        || [&stop.message, &stop.details].iter().any(|it| machine::advice(it).is_some())
}

/// Whether processes died in the runs of `report`, as they also do on a machine that has broken
/// since the build.
pub fn has_deaths(report: &Report) -> bool {
    use protocol::FailureKind::{Crash, Exit};

    report.tests().flat_map(|test| &test.failures).any(|it| matches!(it.kind, Crash | Exit))
}

/// The trial for the language of servers that have `failed`, and printed `output`.
pub(super) fn like(failed: &Servers, output: &str, builder: &RustBuilder<'_>) -> Result<()> {
    let tool = |command| Tool::started_by(usual_name(shlex::split(command)?.first()?)?);
    let started: Vec<_> = failed.commands().map(tool).collect();
    // Only a script or a build tool looks for further tools. Other output is the submission's own.
    let is_direct = started.iter().all(|tool| tool.is_some_and(|tool| tool.language.is_some()));
    let missed = Tool::missed_in(output).filter(|_| !is_direct);
    let tools: Vec<Tool> = started.into_iter().flatten().chain(missed).collect();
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
    let files = servers.files().taken;
    let count = |language: &Language| files.keys().filter(|it| language.is_source(it)).count();
    language::all().iter().filter(|language| count(language) > 0).max_by_key(|it| count(it))
}

/// The trial for submissions in Rust.
pub fn rust(builder: &RustBuilder<'_>) -> Result<()> {
    let quiet = RustBuilder { shows: false, ..*builder };
    attempt("submission in Rust", None, builder.shows, || quiet.try_sample())
}

/// The trial for servers in `language`: its starter package must build and answer the first event.
pub fn servers(language: &Language, builder: &RustBuilder<'_>) -> Result<()> {
    let (what, advice) = (format!("{} server", language.name), tools::advice(language.name));
    attempt(&what, Some(advice), builder.shows, || {
        start(&[language.raft, language.library].concat(), builder)
    })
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
