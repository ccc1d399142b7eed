//! Checks that the machine works by building known-good submissions in Rust and in other languages.
//! Such a check is called a [trial](grader_base::trial).

pub use grader_base::trial::blame;
use grader_base::trial::{attempt, write};
use reports::Report;

use super::builder::RustBuilder;
use crate::exit::{Result, Stop};
use crate::language::{self, Language};
use crate::machine::{self, tools, tools::Tool};
use crate::package::NODE_MANIFEST;
use crate::plan::command::ServerSpec;
use crate::plan::command::program::standard_tool_name;
use crate::plan::submission::Source;

/// A minimal server that needs only a shell. It is used to check the machine for languages that
/// have no starter package.
const SHELL_SERVER: &str = r#"while read -r event; do echo '{"type":"done"}'; done"#;

/// Returns `true` if a build failure may be the machine's fault. A session that awards no points
/// checks the machine only in this case. Students should not have to wait for the check after every
/// ordinary compiler error.
pub(super) fn may_be_machine_fault(stop: &Stop, source: &Source) -> bool {
    !source.explains(stop)
        || [&stop.message, &stop.details].iter().any(|text| machine::advice(text).is_some())
}

/// Returns `true` if a process crashed or exited in any run of `report`. A machine problem that
/// appeared after the build can also cause such failures.
pub fn has_crash_or_exit(report: &Report) -> bool {
    use protocol::FailureKind::{Crash, Exit};

    report
        .tests()
        .flat_map(|test| &test.failures)
        .any(|failure| matches!(failure.kind, Crash | Exit))
}

/// Checks the machine with known-good servers that use the same languages and tools as
/// `failed_servers`. `output` is the text that was printed when they failed.
pub(super) fn check_tools_used_by(
    failed_servers: &ServerSpec,
    output: &str,
    builder: &RustBuilder<'_>,
) -> Result<()> {
    let tool_for_command =
        |command| Tool::started_by(standard_tool_name(shlex::split(command)?.first()?)?);
    let command_tools: Vec<_> = failed_servers.commands().map(tool_for_command).collect();
    // Search the output for missing tools only if a command is a script or a build tool, since only
    // these start further tools. The output of other commands comes from the submission.
    let is_direct =
        command_tools.iter().all(|tool| tool.is_some_and(|tool| tool.language.is_some()));
    let missing_tools = Tool::missed_in(output).filter(|_| !is_direct);
    let tools: Vec<Tool> = command_tools.into_iter().flatten().chain(missing_tools).collect();
    let is_used =
        |language: &&Language| tools.iter().any(|tool| tool.language == Some(language.name));
    let mut languages: Vec<_> = language::all().iter().filter(is_used).collect();
    if languages.is_empty() {
        languages.extend(main_language(failed_servers));
    }
    languages.iter().try_for_each(|language| check_language(language, builder))?;
    let other_tools: Vec<_> = tools.iter().filter(|tool| tool.language.is_none()).collect();
    other_tools.iter().try_for_each(|tool| check_with_shell(Some(**tool), builder))?;
    if languages.is_empty() && other_tools.is_empty() {
        check_with_shell(None, builder)
    } else {
        Ok(())
    }
}

/// Returns the language that has the most source files in the submission. This is the fallback if
/// the submission's commands do not reveal the language.
fn main_language(servers: &ServerSpec) -> Option<&'static Language> {
    let files = servers.files().taken;
    let count = |language: &Language| files.keys().filter(|path| language.is_source(path)).count();
    language::all()
        .iter()
        .filter(|language| count(language) > 0)
        .max_by_key(|language| count(language))
}

/// Checks the machine by building a known-good Rust submission.
pub fn check_rust(builder: &RustBuilder<'_>) -> Result<()> {
    let quiet_builder = RustBuilder { show_progress: false, ..*builder };
    attempt("Rust submission", None, builder.show_progress, || quiet_builder.try_sample())
}

/// Checks that the machine can run servers in `language`. The starter package for that language
/// must build, and its server must answer the first event that the judge sends.
pub fn check_language(language: &Language, builder: &RustBuilder<'_>) -> Result<()> {
    let (description, advice) = (format!("{} server", language.name), tools::advice(language.name));
    attempt(&description, Some(advice), builder.show_progress, || {
        build_and_start(&[language.raft_starter, language.library].concat(), builder)
    })
}

/// Checks the machine for a language that has no starter package. `tool` must work in the build
/// sandbox. A sample server, written as a shell script, must also answer the first event that the
/// judge sends.
fn check_with_shell(tool: Option<Tool>, builder: &RustBuilder<'_>) -> Result<()> {
    let build = tool.map(|Tool { name, version, .. }| format!("build = '{name} {version}'\n"));
    let manifest = build.unwrap_or_default() + "command = '/bin/sh server.sh'\n";
    let files = [(NODE_MANIFEST, &*manifest), ("server.sh", SHELL_SERVER)];
    attempt("server", tool.map(Tool::advice), builder.show_progress, || {
        build_and_start(&files, builder)
    })
}

/// Builds and starts a sample server that consists of `files`, given as (path, contents) pairs.
fn build_and_start(files: &[(&str, &str)], builder: &RustBuilder<'_>) -> Result<()> {
    let folder = write(files)?;
    let servers = ServerSpec::from_manifest(folder.path()).expect("each sample has a manifest");
    let servers = servers.map_err(|reason| {
        machine::fault("cannot read the `node.toml` of the grader's own sample server", reason)
    })?;
    // A builder that shows no progress also bypasses the build cache.
    RustBuilder { show_progress: false, ..*builder }.harness_for_servers(&servers).map(drop)
}
