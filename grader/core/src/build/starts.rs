//! Lets servers in Python and Java start faster, by doing once what each start would do again.
//!
//! All that is prepared lies in the session's own copy of one submission, and is made of that copy.
//! So it is never stale, and no other submission gets it. Where a step fails, the servers start as
//! their command says.

mod java;
mod python;

use std::fs;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use backend::work::{self, Files};
use confine::place::open_folder;
use confine::walk::Entry;
use confine::{Rules, children};
use protocol::{GREETING, NodeCommand};
use runner::Program;

use super::rust::RustBuilder;
use super::{Harness, TOOL_LIMITS, servers};
use crate::exit::Result;
use crate::lab::RAFT;
use crate::plan::command::Servers;
use crate::plan::command::program::{PYTHON, usual_name};
use crate::process::{self, End};

/// The folder of the copy for what is prepared.
const FOLDER: &str = ".lab-start";

/// Raft's first test has only an election. This one adds commands.
const RAFT_COMMANDS: &str = "part2/consensus-with-quorum";

/// Wall time for one step.
const TIMEOUT: Duration = Duration::from_mins(1);

/// Servers that have answered a greeting.
struct Start<'a> {
    servers: &'a Servers,
    /// The judge, with the servers' `command`.
    program: &'a Program,
    command: &'a NodeCommand,
    /// A test that they can run, and that uses much of their code.
    test: &'a str,
    builder: &'a RustBuilder<'a>,
    /// The files that were added to the copy.
    added: Files,
}

/// Gives `harness` a faster command for its `servers`, if there is one that answers a greeting.
/// Products that take long stay in `kept`, if there is that.
///
/// # Errors
/// When we are interrupted.
pub(super) fn shorten(
    harness: &mut Harness,
    servers: &Servers,
    kept: Option<&Path>,
    builder: &RustBuilder<'_>,
) -> Result<()> {
    let Harness { program, catalogue, files: (_, copy), .. } = harness;
    let (Some(command), Some(test)) = (&program.command, servers::first_test(servers, catalogue))
    else {
        return Ok(());
    };
    // Without a copy they start in the student's own folder. A debugger needs Python's `site`.
    if copy.is_none() || builder.for_debugger {
        return Ok(());
    }
    let test = servers::tests_of(RAFT, catalogue)
        .into_iter()
        .find(|id| *id == RAFT_COMMANDS && servers.implements.iter().any(|kind| kind == RAFT))
        .unwrap_or(test);
    let mut start = Start { servers, program, command, test, builder, added: Files::default() };
    let name = command.program.file_name().unwrap_or_default().to_string_lossy();
    let arguments = match usual_name(&name) {
        Some(PYTHON) => python::arguments(&mut start),
        Some("java") => java::arguments(&mut start, kept),
        _ => None,
    };
    let faster = arguments.map(|arguments| Program {
        command: Some(NodeCommand { arguments, ..command.clone() }),
        ..program.clone()
    });
    let answers = |faster: &Program| {
        let greeted = servers::converse(faster, (GREETING, test), None, builder.interrupt);
        greeted.is_ok_and(|result| result.passed())
    };
    match faster.filter(answers) {
        Some(faster) => *program = faster,
        None => {
            for path in start.added.taken.keys() {
                let _ = fs::remove_file(command.folder.join(path));
            }
        }
    }
    builder.interrupt.signal().map_or(Ok(()), |_| Err(builder.interrupt.stop()))
}

impl Start<'_> {
    /// Adds `files` to the copy.
    fn add(&mut self, files: Files) -> Option<()> {
        let written = files.write(&self.command.folder);
        self.added.taken.extend(files.taken);
        written.ok()
    }

    /// Runs the servers' program with the `arguments` that are made for a new folder, and returns
    /// the files that it leaves there. It may write to that folder, and else do what a server may.
    fn run(&self, input: Stdio, arguments: impl FnOnce(&str) -> Vec<String>) -> Option<Files> {
        let RustBuilder { sandbox, interrupt, .. } = *self.builder;
        let (job, stage) = (sandbox.job().ok()?, open_folder("start-", sandbox.temp()).ok()?);
        let made = stage.path().join("made");
        fs::create_dir(&made).and_then(|()| job.give(&made)).ok()?;
        let mut rules = Rules::of_server(&self.program.sources);
        rules.write.push(made.clone());
        rules.limits = TOOL_LIMITS;
        rules.folder = Some(self.command.folder.clone());
        let mut program = job.command(&self.command.program, &rules);
        program.args(arguments(made.to_str()?));
        let go_on = |_| std::ops::ControlFlow::Continue(());
        let end = process::run_with(&mut program, input, interrupt, Some(TIMEOUT), go_on);
        children::end_orphans();
        matches!(end, Ok(End::Exited(status)) if status.success()).then_some(())?;
        servers::all_in(&made).ok()
    }
}

/// The files in `folder` that have this `ending`, or are wanted `too`.
fn files_in(folder: &Path, ending: &str, too: impl Fn(&Path) -> bool) -> Files {
    let has_ending = |path: &Path| path.extension().is_some_and(|own| own == ending);
    let takes = |it: &Entry| it.kind.is_dir() || has_ending(&it.path) || too(&it.path);
    let mut rules = work::Rules::default();
    rules.takes = &takes;
    Files::read(folder, rules)
}
