//! Runs a tool of the Rust toolchain, such as the compiler, the linter or the formatter, in the
//! sandbox.

use std::ffi::OsString;
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use confine::files::Links;
use confine::place::is_public;
use confine::walk::{self, Walk};
use confine::{Job, Limits, Mode, Rules, Sandbox};
use protocol::{cut, harmless};

use super::compiler::Compiler;
pub(super) use super::diagnosis::CompileError;
use super::diagnosis::{Diagnosis, Diagnostic};
use super::libraries::with_metadata;
use crate::exit::{Result, Stop};
use crate::process::{self, End, Line};
use crate::signals::Interrupt;
use crate::terminal;
use crate::{cli, machine};

/// Timeout for one tool invocation. Compiling the reference Raft takes three seconds, but some
/// programs keep the compiler busy forever.
const TIMEOUT: Duration = Duration::from_mins(2);

/// Name of the subfolder that contains the compiler's incremental cache.
pub(super) const INCREMENTAL_DIR: &str = "incremental";

/// The parameters for one invocation of a toolchain tool.
pub(super) struct ToolInvocation<'a> {
    /// Name of the tool, such as `rustc`, `clippy-driver` or `rustfmt`.
    pub(super) tool: &'a str,
    /// The toolchain that contains the tool.
    pub(super) compiler: &'a Compiler,
    /// The sandbox that the tool runs in. A sandbox is needed because a submission's code can
    /// include any file, and can keep the compiler busy on purpose.
    pub(super) sandbox: &'a Sandbox,
    /// The tool's working directory.
    pub(super) working_dir: &'a Path,
    /// The only folder that the tool may write to.
    pub(super) output_dir: &'a Path,
    /// The folder with the libraries that the tool may read.
    pub(super) library_dir: &'a Path,
    /// Additional files that the tool may read.
    pub(super) readable_files: Vec<PathBuf>,
    /// The tool's command-line arguments.
    pub(super) arguments: Vec<OsString>,
    /// Environment variables that the source code may read at compile time.
    pub(super) env_vars: &'a [(&'static str, String)],
}

/// The reason why a program could not be built.
pub(super) enum BuildError {
    /// The source code does not compile, or the compiled code does not meet the requirements.
    Source(CompileError),
    /// A failure that is unrelated to the source code, such as a machine fault or an interrupt.
    Stop(Stop),
}

impl BuildError {
    /// Converts the error into a `Stop`. The callback `on_source_error` converts errors in the
    /// source code.
    pub(super) fn into_stop(self, on_source_error: impl FnOnce(CompileError) -> Stop) -> Stop {
        match self {
            Self::Source(compile_error) => on_source_error(compile_error),
            Self::Stop(stop) => stop,
        }
    }
}

impl From<Stop> for BuildError {
    fn from(stop: Stop) -> Self {
        Self::Stop(stop)
    }
}

impl From<CompileError> for BuildError {
    fn from(compile_error: CompileError) -> Self {
        Self::Source(compile_error)
    }
}

/// How a tool's process ended, if it was started successfully and was not interrupted.
pub(super) enum ToolExit {
    /// The tool exited by itself, with the given status.
    Exited(ExitStatus),
    /// The tool did not finish before the timeout.
    TimedOut,
    /// The tool was stopped because it printed too much output.
    Stopped,
}

impl ToolInvocation<'_> {
    /// Runs the compiler, and converts its diagnostics into an error if the compilation fails.
    pub(super) fn compile(&self, interrupt: &Interrupt) -> Result<(), BuildError> {
        let (mut diagnosis, mut last_error_line) = (Diagnosis::default(), String::new());
        let mut is_out_of_stack = false;
        let exit = self.run(Stdio::null(), interrupt, |line| {
            let Line::Err(line) = line else { return ControlFlow::Continue(()) };
            match serde_json::from_str::<Diagnostic>(&line) {
                Ok(diagnostic) => diagnosis.record_diagnostic(diagnostic),
                Err(_) if line.trim().is_empty() => {}
                // Hide the compiler's advice to raise `RUST_MIN_STACK`, because the user cannot set
                // that variable in the sandbox.
                Err(_) if line.contains("RUST_MIN_STACK") => is_out_of_stack = true,
                Err(_) => last_error_line = harmless::line(&cut(line.trim())),
            }
            diagnosis.is_enough()
        })?;
        let compile_error = match exit {
            ToolExit::Exited(status) if status.success() => return Ok(()),
            ToolExit::Exited(_) | ToolExit::Stopped if !diagnosis.is_empty() => {
                CompileError::Errors(diagnosis)
            }
            ToolExit::Exited(_) if is_out_of_stack => CompileError::Other(
                "the compiler ran out of stack space, because some of the code is nested too deeply"
                .to_owned(),
            ),
            ToolExit::Exited(status) => {
                let colon = if last_error_line.is_empty() { "" } else { ": " };
                CompileError::Other(format!(
                    "the compiler failed ({status}){colon}{last_error_line}"
                ))
            }
            ToolExit::Stopped => CompileError::Other(
                "the compiler was stopped, because it printed too much output".to_owned(),
            ),
            ToolExit::TimedOut => CompileError::Other(format!(
                "the compiler did not finish within {} s",
                TIMEOUT.as_secs()
            )),
        };
        Err(compile_error.into())
    }

    /// Runs the tool and passes each line of its output to `on_line`. Stops the tool if `on_line`
    /// returns `Break`.
    pub(super) fn run(
        &self,
        stdin: Stdio,
        interrupt: &Interrupt,
        mut on_line: impl FnMut(Line) -> ControlFlow<()>,
    ) -> Result<ToolExit> {
        let failed = |reason: String| machine::cannot_run_rust_tool(self.tool, reason);
        let job = self.job().map_err(|error| failed(error.to_string()))?;
        let mut first_error_line = None;
        let end =
            process::run_with(&mut self.command(&job), stdin, interrupt, Some(TIMEOUT), |line| {
                if let Line::Err(line) = &line {
                    first_error_line.get_or_insert_with(|| line.clone());
                }
                on_line(line)
            });
        match end.map_err(|error| failed(error.to_string()))? {
            End::Interrupted => Err(interrupt.stop()),
            End::TimedOut => Ok(ToolExit::TimedOut),
            End::Stopped => Ok(ToolExit::Stopped),
            End::Exited(status) => {
                match first_error_line.as_deref().and_then(|line| job.refusal(line)) {
                    Some(reason) if !status.success() => Err(failed(reason.to_owned())),
                    _ => Ok(ToolExit::Exited(status)),
                }
            }
        }
    }

    /// Creates the sandbox job for this invocation. The job runs under a separate user ID if that
    /// user can access the compiler and all folders that it needs.
    fn job(&self) -> io::Result<Job> {
        let needed_folders: [&Path; 3] =
            [&self.compiler.sysroot, self.library_dir, self.output_dir];
        let is_accessible = self.sandbox.has_ids()
            && needed_folders.into_iter().all(|folder| self.sandbox.is_open(folder))
            && is_public(self.library_dir)
            && walk::entries(self.output_dir)
                .all(|entry| entry.name() == INCREMENTAL_DIR || is_public(&entry.path));
        if !is_accessible {
            return self.sandbox.own_job();
        }
        let job = self.sandbox.job()?;
        job.transfer_ownership(self.output_dir)?;
        // Transfer ownership of the incremental cache, because an earlier invocation may have run
        // under another user ID.
        let existing = Walk::new(self.output_dir, Links::Refused).flatten();
        for entry in existing
            .filter(|entry| entry.relative.starts_with(INCREMENTAL_DIR) && !entry.kind.is_symlink())
        {
            job.transfer_ownership(&entry.path)?;
        }
        Ok(job)
    }

    fn command(&self, job: &Job) -> Command {
        let mut rules = Rules::for_system_programs();
        rules.read.push(self.library_dir.to_owned());
        rules.read.extend(self.readable_files.iter().cloned());
        rules.execute.push(self.compiler.sysroot.clone());
        rules.write.push(self.output_dir.to_owned());
        // Allow subprocesses and file mode changes, because the linker is a separate process and
        // marks its output as executable.
        rules.processes = true;
        rules.modes = true;
        rules.limits = LIMITS;
        let path = search_path(self.sandbox.mode() == Mode::Off, &rules.execute);
        rules.environment.extend(path.map(|path| ("PATH".into(), path)));
        rules.environment.push(("TMPDIR".into(), self.output_dir.into()));
        let variables = self.env_vars.iter();
        rules.environment.extend(variables.map(|(name, value)| (name.into(), value.into())));
        rules.folder = Some(self.working_dir.to_owned());

        let mut command = job.command(&self.compiler.tool(self.tool), &rules);
        command.args(&self.arguments);
        command
    }
}

/// Returns the grader's `PATH`, without the folders from which the sandbox forbids running
/// programs.
///
/// A C compiler searches the `PATH` for its own executable, and then looks for its components next
/// to that file. This search must not end in a forbidden folder.
fn search_path(is_unconfined: bool, execute: &[PathBuf]) -> Option<OsString> {
    let path = std::env::var_os("PATH")?;
    let canonical = |folder: &Path| folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    let allowed: Vec<PathBuf> = execute.iter().map(|folder| canonical(folder)).collect();
    let may_execute = |folder: &PathBuf| {
        let folder = canonical(folder);
        is_unconfined || allowed.iter().any(|granted| folder.starts_with(granted))
    };
    std::env::join_paths(std::env::split_paths(&path).filter(may_execute)).ok()
}

/// Resource limits for one tool invocation. Compiling the reference Raft needs a tenth of these
/// limits.
const LIMITS: Limits = Limits {
    address_bytes: Some(8 << 30),
    processes: Some(256),
    file_bytes: Some(1 << 30),
    open_files: Some(1024),
    cpu_s: Some(240),
};

/// Formats the compiler argument `kind=path`.
pub(super) fn path_argument(kind: &str, path: &Path) -> OsString {
    let mut argument = OsString::from(kind);
    argument.push("=");
    argument.push(path);
    argument
}

/// Returns the `--extern` arguments that make the library `file` available as the crate `name`.
pub(super) fn extern_arguments(name: &str, file: &Path) -> Vec<OsString> {
    let parts = with_metadata(file);
    parts.iter().flat_map(|part| option("--extern", path_argument(name, part))).collect()
}

/// Returns the arguments that make the compiler write its diagnostics as JSON. The rendered text is
/// coloured if standard error supports colours.
pub(super) fn diagnostic_arguments() -> Vec<OsString> {
    let mut arguments = vec!["--error-format".into(), "json".into()];
    if terminal::stderr_has_colors() {
        arguments.extend(["--json".into(), "diagnostic-rendered-ansi".into()]);
    }
    arguments
}

/// If this environment variable is `1`, submissions and a course's crates are compiled without
/// optimization. It is for the toolkit's own tests, which compile many packages and run each one
/// only briefly. An optimized `grader` executable, such as a release, ignores the variable.
const UNOPTIMIZED_ENV_VAR: &str = "LAB_UNOPTIMIZED";

/// Returns whether submissions and a course's crates are compiled with optimization. See
/// [`UNOPTIMIZED_ENV_VAR`].
pub(super) fn should_optimize() -> bool {
    cli::is_optimized() || std::env::var_os(UNOPTIMIZED_ENV_VAR).is_none_or(|value| value != "1")
}

/// Returns the compiler flags for every crate that is linked to the prebuilt libraries.
///
/// - Two codegen units are compiled in parallel. With more units, generic code would be compiled
///   again in each unit.
/// - `opt-level=3` and LTO are not used. A submission is compiled once and runs for seconds, so
///   they would cost more time than they save.
/// - Overflow checks are on, as under `cargo test`, so that an overflow in an index calculation
///   panics.
/// - LLVM does not merge the calls that panic. After such a merge, a backtrace cannot tell which
///   line of a function has led to the panic.
pub(super) fn flags(edition: &str) -> Vec<OsString> {
    let flags = [
        ["-C", if should_optimize() { "opt-level=2" } else { "opt-level=0" }],
        ["-C", "debug-assertions=off"],
        ["-C", "lto=off"],
        ["-C", "embed-bitcode=no"],
        ["-C", "codegen-units=2"],
        ["-C", "debuginfo=line-tables-only"],
        ["-C", "overflow-checks=on"],
        ["-C", "llvm-args=-enable-tail-merge=false"],
        ["-C", "llvm-args=-simplifycfg-merge-compatible-invokes=false"],
        // Allow deprecated names, so that an update that deprecates a name does not break code with
        // `#![deny(warnings)]`.
        ["-A", "deprecated"],
    ];
    let edition = format!("--edition={edition}");
    flags.into_iter().flatten().map(OsString::from).chain([edition.into()]).collect()
}

/// Returns a flag and its value as two command-line arguments.
pub(super) fn option(flag: &str, value: impl Into<OsString>) -> [OsString; 2] {
    [flag.into(), value.into()]
}

/// Returns the compiler arguments that replace the path prefix `folder` with `replacement` in the
/// debug information.
pub(super) fn remap_path_arguments(folder: &Path, replacement: &Path) -> [OsString; 2] {
    let mut argument = folder.as_os_str().to_owned();
    argument.push("=");
    argument.push(replacement);
    option("--remap-path-prefix", argument)
}

/// Returns the path of the `.rlib` file for the crate `name` in `folder`.
pub(super) fn library_file(folder: &Path, name: &str) -> PathBuf {
    folder.join(format!("lib{name}.rlib"))
}
