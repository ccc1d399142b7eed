//! Lets servers in Python and Java start faster, by doing once what each start would do again.
//!
//! All that is prepared lies in the session's own copy of one submission, and is made of that copy.
//! So it is never stale, and no other submission gets it. Where a step fails, the servers start as
//! their command says.
//!
//! A step may run the submission's code. So it has a run's limits and gets no event of a hidden
//! test, and only compiled code is taken from it.

mod java;
mod python;

use std::fs;
use std::path::Path;
use std::process::Stdio;

use backend::work::{self, Files};
use confine::place::open_folder;
use confine::walk::Entry;
use confine::{Limits, Rules, children};
use protocol::{Clock, GREETING, NodeCommand};
use runner::Program;
use runner::budget::Budget;

use super::rust::RustBuilder;
use super::{Harness, servers};
use crate::exit::Result;
use crate::lab::RAFT;
use crate::plan::command::Servers;
use crate::plan::command::program::{PYTHON, usual_name};
use crate::process::{self, End};

/// The folder of the copy for what is prepared.
const FOLDER: &str = ".lab-start";

/// Raft's first test has only an election. This one adds commands.
const RAFT_COMMANDS: &str = "part2/consensus-with-quorum";

/// Servers whose start is being prepared.
struct Start<'a> {
    servers: &'a Servers,
    /// The judge, with the servers' `command`.
    program: &'a Program,
    command: &'a NodeCommand,
    /// A test that they can run and that uses much of their code, unless all are hidden.
    test: Option<&'a str>,
    builder: &'a RustBuilder<'a>,
    /// The files that were added to the copy.
    added: Files,
}

/// Gives `harness` a faster command for its `servers`, if there is one that answers a greeting.
/// Returns whether there is. Products that take long stay in `kept`, if there is that.
///
/// Python is tried even if its own command `has_answered` no greeting, since only the faster one
/// loads our library first.
///
/// # Errors
/// When we are interrupted.
pub(super) fn shorten(
    harness: &mut Harness,
    servers: &Servers,
    has_answered: bool,
    kept: Option<&Path>,
    builder: &RustBuilder<'_>,
) -> Result<bool> {
    let Harness { program, catalogue, files: (_, copy), .. } = harness;
    let (Some(command), Some(test)) =
        (&program.command, servers::first_test(servers, catalogue, builder))
    else {
        return Ok(false);
    };
    // Without a copy they start in the student's own folder. A program of the submission's may
    // only be called like Python or Java.
    if copy.is_none() || command.program.starts_with(&command.folder) {
        return Ok(false);
    }
    let test = servers::tests_of(RAFT, catalogue)
        .into_iter()
        .find(|id| *id == RAFT_COMMANDS && servers.implements.iter().any(|kind| kind == RAFT))
        .filter(|id| !builder.hidden.is_match(id))
        .unwrap_or(test);
    let shown = Some(test).filter(|id| !builder.hidden.is_match(id));
    let mut start =
        Start { servers, program, command, test: shown, builder, added: Files::default() };
    let name = command.program.file_name().unwrap_or_default().to_string_lossy();
    let arguments = match usual_name(&name) {
        Some(PYTHON) => python::arguments(&mut start),
        Some("java") if has_answered && !builder.for_debugger => java::arguments(&mut start, kept),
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
    let faster = faster.filter(answers);
    let is_faster = faster.is_some();
    match faster {
        Some(faster) => *program = faster,
        None => {
            for path in start.added.taken.keys() {
                let _ = fs::remove_file(command.folder.join(path));
            }
        }
    }
    builder.interrupt.signal().map_or(Ok(is_faster), |_| Err(builder.interrupt.stop()))
}

impl Start<'_> {
    /// Adds `files` to the copy.
    fn add(&mut self, files: Files) -> Option<()> {
        let written = files.write(&self.command.folder);
        self.added.taken.extend(files.taken);
        written.ok()
    }

    /// Runs the servers' program with the `arguments` that are made for a new folder, and returns
    /// the files that it leaves there. It may write to that folder, which begins with the files
    /// `given`, and else do what a server may.
    fn run(
        &self,
        input: Stdio,
        given: &Files,
        arguments: impl FnOnce(&str) -> Vec<String>,
    ) -> Option<Files> {
        let RustBuilder { sandbox, interrupt, .. } = *self.builder;
        let (job, stage) = (sandbox.job().ok()?, open_folder("start-", sandbox.temp()).ok()?);
        let made = stage.path().join("made");
        fs::create_dir(&made)
            .and_then(|()| given.write(&made))
            .and_then(|()| job.give(&made))
            .ok()?;
        let mut rules = Rules::of_server(&self.program.sources);
        rules.write.push(made.clone());
        let allowance = servers::allowance();
        let limits = runner::limits(self.program, Clock::Sim, &allowance);
        rules.limits = Limits { file_bytes: allowance.disk_bytes, ..limits };
        rules.folder = Some(self.command.folder.clone());
        let mut program = job.command(&self.command.program, &rules);
        program.args(arguments(made.to_str()?));
        let go_on = |_| std::ops::ControlFlow::Continue(());
        let budget = Budget::for_submission(allowance.wall, Some(&made));
        let end = process::run_within(&mut program, input, interrupt, Some(budget), go_on);
        children::end_orphans();
        matches!(end, Ok(Ok(End::Exited(status))) if status.success()).then_some(())?;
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
