//! Runs a submission's build command in the sandbox.

use std::ffi::{OsStr, OsString};
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use confine::files::Links;
use confine::walk::Walk;
use confine::{Job, Rules, Sandbox, children};
use grader_base::budget::Budget;
use grader_base::harness::TOOL_LIMITS;
use grader_go::build::library;
use protocol::{NodeCommand, cut};

use super::sanitize_output;
use crate::exit::{Result, Stop};
use crate::machine;
use crate::process::{self, End, Line};
use crate::settings::excerpt;
use crate::signals::Interrupt;

/// Timeout for a submission's build command.
const BUILD_TIMEOUT: Duration = Duration::from_mins(5);

/// Maximum number of lines of a build's output that are shown.
const MAX_BUILD_OUTPUT_LINES: usize = 1000;

/// Approximate maximum number of bytes of a build's output that are shown.
const MAX_BUILD_OUTPUT_BYTES: usize = 64 << 10;

/// A submission's build command, with its sandbox paths. The command may read the same folders as a
/// server. It may write to the submission's folder, to `cache` and to `temp`.
pub(super) struct BuildCommand<'a> {
    pub(super) text: &'a str,
    pub(super) command: &'a NodeCommand,
    pub(super) reads: &'a [PathBuf],
    /// The value of the environment variable `PATH` for the build command.
    pub(super) path: &'a OsStr,
    pub(super) cache: &'a Path,
    pub(super) temp: &'a Path,
}

impl BuildCommand<'_> {
    pub(super) fn run(&self, sandbox: &Sandbox, interrupt: &Interrupt) -> Result<()> {
        let failed =
            |error: io::Error| machine::fault("cannot start the submission's build command", error);
        let job = sandbox.job().map_err(failed)?;
        [&*self.command.folder, self.temp]
            .into_iter()
            .try_for_each(|folder| give_recursively(&job, folder))
            .map_err(failed)?;
        let mut program = job.command(&self.command.program, &self.rules());
        let mut lines = Vec::new();
        let program = program.args(&self.command.arguments);
        let mut bytes = 0;
        let mut omitted_lines = 0_u64;
        let budget = Some(Budget::for_submission(BUILD_TIMEOUT, self.temp.parent()));
        let end = process::run_within(program, Stdio::null(), interrupt, budget, |line| {
            let (Line::Out(line) | Line::Err(line)) = line;
            if lines.len() < MAX_BUILD_OUTPUT_LINES && bytes < MAX_BUILD_OUTPUT_BYTES {
                let line = cut(&line);
                bytes += line.len();
                lines.push(line);
            } else {
                omitted_lines += 1;
            }
            ControlFlow::Continue(())
        });
        if omitted_lines > 0 {
            lines.push(format!(
                "… and {} of output",
                reports::units::plural(omitted_lines, "more line")
            ));
        }
        children::end_orphans();
        let reason = match end
            .map_err(|error| machine::fault("cannot run the submission's build command", error))?
        {
            Ok(End::Interrupted) => return Err(interrupt.stop()),
            Ok(End::Exited(status)) if status.success() => return Ok(()),
            Ok(End::Exited(status)) => format!("the build failed ({status})"),
            Ok(End::TimedOut | End::Stopped) => {
                format!("the build did not finish within {} s", BUILD_TIMEOUT.as_secs())
            }
            Err(reason) => reason,
        };
        if let Some(reason) = lines.first().and_then(|line| job.refusal(line)) {
            return Err(machine::fault("cannot start the submission's build command", reason));
        }
        let text = excerpt(self.text);
        let is_for_shell =
            |word: &String| matches!(&**word, "&&" | "|" | ">") || word.contains("*.");
        let needs_shell = !self.command.program.ends_with("sh")
            && self.command.arguments.iter().any(is_for_shell);
        let remedy = if needs_shell {
            ". The build command does not run in a shell, so `&&`, `|`, `>` and `*` have no \
             special meaning. To use a shell, write the command as `sh -c '…'`"
        } else {
            ""
        };
        let message =
            format!("the submission does not build with the command `{text}`: {reason}{remedy}");
        Err(Stop::does_not_build(message).with_details(sanitize_output(&lines)))
    }

    fn rules(&self) -> Rules {
        let Self { command, reads, path, cache, temp, .. } = *self;
        let mut rules = Rules::for_system_programs();
        rules.execute.extend(reads.iter().cloned());
        rules.write.extend([&*command.folder, cache, temp].map(Path::to_owned));
        rules.processes = true;
        rules.limits = TOOL_LIMITS;
        rules.folder = Some(command.folder.clone());
        rules.environment = environment(path, cache, temp);
        rules
    }
}

/// Makes the job's user the owner of `folder` and of everything in it. Must be called before any
/// code of the submission has run in that folder.
fn give_recursively(job: &Job, folder: &Path) -> io::Result<()> {
    job.transfer_ownership(folder)?;
    Walk::new(folder, Links::Refused).try_for_each(|entry| job.transfer_ownership(&entry?.path))
}

/// Returns the environment variables for a build command. They disable downloads, select UTF-8 for
/// source files, and direct the caches of all tools to `cache`.
fn environment(path: &OsStr, cache: &Path, temp: &Path) -> Vec<(OsString, OsString)> {
    // Set `GO_TELEMETRY_CHILD`. Otherwise `go` tries to start its telemetry process in a new
    // session, and prints an error when the sandbox refuses.
    let fixed = [("LANG", "C.UTF-8"), ("GO_TELEMETRY_CHILD", "2")];
    let fixed = fixed.into_iter().chain(library::VARIABLES);
    let folders = ["HOME", "GOCACHE", "GOPATH", "XDG_CACHE_HOME"];
    let fixed = fixed.map(|(name, value)| (name, OsString::from(value)));
    let folders = folders.map(|name| (name, cache.into()));
    let variables = fixed.chain(folders).chain([("PATH", path.into()), ("TMPDIR", temp.into())]);
    variables.map(|(name, value)| (name.into(), value)).collect()
}
