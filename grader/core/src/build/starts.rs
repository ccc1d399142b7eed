//! Speeds up the startup of Python and Java servers, by doing once the work that every start would
//! otherwise repeat.
//!
//! The prepared files are stored in the session's private copy of one submission, and are generated
//! from that copy. They are therefore never stale, and no other submission receives them. If a
//! preparation step fails, the servers start with their original command.
//!
//! A preparation step may run the submission's code. For that reason, a step has the limits of a
//! test run and receives no events from hidden tests. Only compiled code is taken from its output.

mod java;
mod python;

use std::fs;
use std::path::Path;
use std::process::Stdio;

use confine::place::open_folder;
use confine::walk::Entry;
use confine::{Limits, Rules, children};
use grader_base::budget::Budget;
use grader_base::work::{self, Files};
use protocol::{Clock, GREETING, NodeCommand};
use runner::Program;

use super::builder::RustBuilder;
use super::{Harness, conversation, servers};
use crate::exit::Result;
use crate::lab::RAFT;
use crate::plan::command::ServerSpec;
use crate::plan::command::program::{PYTHON, standard_tool_name};
use crate::process::{self, End};

/// Folder for the prepared startup files, inside the copy of the submission.
const STARTUP_FOLDER: &str = ".lab-start";

/// ID of the Raft test that is used as a sample workload. The first test of the Raft suite only
/// holds an election, whereas this test also submits commands.
const RAFT_SAMPLE_TEST: &str = "part2/consensus-with-quorum";

/// State for preparing a faster startup of a submission's servers.
struct StartupOptimizer<'a> {
    servers: &'a ServerSpec,
    /// The judge program, configured with the command that starts a server.
    program: &'a Program,
    command: &'a NodeCommand,
    /// ID of a test that the servers can run and that exercises much of their code. `None` if all
    /// such tests are hidden.
    sample_test: Option<&'a str>,
    builder: &'a RustBuilder<'a>,
    /// The files that were added to the copy of the submission.
    added_files: Files,
}

/// Replaces the server command in `harness` with a command that starts faster. The new command is
/// used only if a server that it starts answers the judge's first event. Returns `true` if the
/// command was replaced. Files that are slow to generate are cached in `cache_folder`, if it is
/// given.
///
/// `has_answered` is `true` if a server started with the original command answered the first event.
/// A faster command for Python is tried even if `has_answered` is `false`, because only the faster
/// command imports our library `lab_server` before all other modules.
///
/// # Errors
/// Fails if `grader` is interrupted.
pub(super) fn speed_up_startup(
    harness: &mut Harness,
    servers: &ServerSpec,
    has_answered: bool,
    cache_folder: Option<&Path>,
    builder: &RustBuilder<'_>,
) -> Result<bool> {
    let Harness { program, catalogue, files: (_, copy), .. } = harness;
    let (Some(command), Some(test)) =
        (&program.command, conversation::first_test(servers, catalogue, builder))
    else {
        return Ok(false);
    };
    // Do nothing if the submission was not copied, because the servers then start in the student's
    // own folder. Also do nothing if the executable is part of the submission, because it may only
    // have the same name as Python or Java.
    if copy.is_none() || command.program.starts_with(&command.folder) {
        return Ok(false);
    }
    let test = conversation::conversation_tests(RAFT, catalogue)
        .into_iter()
        .find(|id| *id == RAFT_SAMPLE_TEST && servers.implements.iter().any(|kind| kind == RAFT))
        .filter(|id| !builder.hidden_tests.is_match(id))
        .unwrap_or(test);
    let sample_test = Some(test).filter(|id| !builder.hidden_tests.is_match(id));
    let mut optimizer = StartupOptimizer {
        servers,
        program,
        command,
        sample_test,
        builder,
        added_files: Files::default(),
    };
    let name = command.program.file_name().unwrap_or_default().to_string_lossy();
    let arguments = match standard_tool_name(&name) {
        Some(PYTHON) => python::faster_arguments(&mut optimizer),
        Some("java") if has_answered && !builder.for_debugger => {
            java::faster_arguments(&mut optimizer, cache_folder)
        }
        _ => None,
    };
    let faster_program = arguments.map(|arguments| Program {
        command: Some(NodeCommand { arguments, ..command.clone() }),
        ..program.clone()
    });
    let answers_greeting = |faster_program: &Program| {
        let greeting =
            conversation::converse(faster_program, (GREETING, test), None, builder.interrupt);
        greeting.is_ok_and(|result| result.passed())
    };
    let faster_program = faster_program.filter(answers_greeting);
    let is_faster = faster_program.is_some();
    match faster_program {
        Some(faster_program) => *program = faster_program,
        None => {
            for path in optimizer.added_files.taken.keys() {
                let _ = fs::remove_file(command.folder.join(path));
            }
        }
    }
    builder.interrupt.signal().map_or(Ok(is_faster), |_| Err(builder.interrupt.stop()))
}

impl StartupOptimizer<'_> {
    /// Writes `files` into the copy of the submission. Returns `None` if writing fails.
    fn add_files(&mut self, files: Files) -> Option<()> {
        let write_result = files.write(&self.command.folder);
        self.added_files.taken.extend(files.taken);
        write_result.ok()
    }

    /// Runs the server's executable in the sandbox with a new output folder, and returns the files
    /// in that folder afterwards. Returns `None` if the process fails.
    ///
    /// The output folder initially contains `initial_files`. `arguments` builds the command line
    /// from the path of that folder. The process has the permissions of a server, and may also
    /// write to the output folder.
    fn run_step(
        &self,
        input: Stdio,
        initial_files: &Files,
        arguments: impl FnOnce(&str) -> Vec<String>,
    ) -> Option<Files> {
        let RustBuilder { sandbox, interrupt, .. } = *self.builder;
        let (job, stage) = (sandbox.job().ok()?, open_folder("start-", sandbox.temp()).ok()?);
        let output_folder = stage.path().join("made");
        fs::create_dir(&output_folder)
            .and_then(|()| initial_files.write(&output_folder))
            .and_then(|()| job.transfer_ownership(&output_folder))
            .ok()?;
        let mut rules = Rules::for_server(&self.program.sources);
        rules.write.push(output_folder.clone());
        let allowance = conversation::conversation_allowance();
        let limits = runner::limits(self.program, Clock::Sim, &allowance);
        rules.limits = Limits { file_bytes: allowance.disk_bytes, ..limits };
        rules.folder = Some(self.command.folder.clone());
        let mut program = job.command(&self.command.program, &rules);
        program.args(arguments(output_folder.to_str()?));
        let ignore_line = |_| std::ops::ControlFlow::Continue(());
        let budget = Budget::for_submission(allowance.wall, Some(&output_folder));
        let outcome =
            process::run_within(&mut program, input, interrupt, Some(budget), ignore_line);
        children::end_orphans();
        matches!(outcome, Ok(Ok(End::Exited(status))) if status.success()).then_some(())?;
        servers::read_build_outputs(&output_folder).ok()
    }
}

/// Reads the files in `folder` that have the given `extension` or that `also_include` accepts.
fn read_matching_files(
    folder: &Path,
    extension: &str,
    also_include: impl Fn(&Path) -> bool,
) -> Files {
    let has_extension = |path: &Path| path.extension().is_some_and(|actual| actual == extension);
    let is_included = |entry: &Entry| {
        entry.kind.is_dir() || has_extension(&entry.path) || also_include(&entry.path)
    };
    Files::read(folder, work::Rules { takes: &is_included, ..work::Rules::default() })
}
