//! One call of a tool of the toolchain: the compiler, its linter, its formatter.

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
use super::incremental::CACHE;
use crate::exit::{Result, Stop};
use crate::process::{self, End, Line};
use crate::signals::Interrupt;
use crate::terminal;
use crate::{cli, machine};

/// Time for one call; the reference Raft takes three seconds. Some programs keep a compiler
/// busy for ever.
const TIMEOUT: Duration = Duration::from_mins(2);

/// One call of a tool.
pub(super) struct Call<'a> {
    /// The tool: `rustc`, `clippy-driver`, `rustfmt`.
    pub(super) tool: &'a str,
    /// The toolchain.
    pub(super) compiler: &'a Compiler,
    /// How it is confined: the source may name any file, and may be written to keep a compiler
    /// busy.
    pub(super) sandbox: &'a Sandbox,
    /// The folder that it works in.
    pub(super) folder: &'a Path,
    /// The only folder that it may write to.
    pub(super) output: &'a Path,
    /// Where the libraries are.
    pub(super) libraries: &'a Path,
    /// Further files that it reads.
    pub(super) reads: Vec<PathBuf>,
    /// Arguments of the tool.
    pub(super) arguments: Vec<OsString>,
    /// Variables that the source may read.
    pub(super) variables: &'a [(&'static str, String)],
}

/// Why there is no program.
pub(super) enum NotBuilt {
    /// The source does not compile, or not to what it must.
    Source(CompileError),
    /// Something that says nothing of the source.
    Stop(Stop),
}

impl NotBuilt {
    /// The end of a command for this reason; `of_source` says what trouble with the source means.
    pub(super) fn stop(self, of_source: impl FnOnce(CompileError) -> Stop) -> Stop {
        match self {
            Self::Source(compile_error) => of_source(compile_error),
            Self::Stop(stop) => stop,
        }
    }
}

impl From<Stop> for NotBuilt {
    fn from(stop: Stop) -> Self {
        Self::Stop(stop)
    }
}

impl From<CompileError> for NotBuilt {
    fn from(compile_error: CompileError) -> Self {
        Self::Source(compile_error)
    }
}

/// How a tool ended that was neither interrupted nor refused.
pub(super) enum Ended {
    /// By itself.
    Exited(ExitStatus),
    /// It was not done within its time.
    TimedOut,
    /// It said more than anybody wants to know.
    Stopped,
}

impl Call<'_> {
    /// Runs the compiler.
    pub(super) fn carry_out(&self, interrupt: &Interrupt) -> Result<(), NotBuilt> {
        let (mut diagnosis, mut last_words) = (Diagnosis::default(), String::new());
        let mut is_out_of_stack = false;
        let ended = self.run(Stdio::null(), interrupt, |line| {
            let Line::Err(line) = line else { return ControlFlow::Continue(()) };
            match serde_json::from_str::<Diagnostic>(&line) {
                Ok(diagnostic) => diagnosis.hear(diagnostic),
                Err(_) if line.trim().is_empty() => {}
                // Its advice is to give it more, by a variable that nobody here can set.
                Err(_) if line.contains("RUST_MIN_STACK") => is_out_of_stack = true,
                Err(_) => last_words = harmless::line(&cut(line.trim())),
            }
            diagnosis.is_enough()
        })?;
        let compile_error = match ended {
            Ended::Exited(status) if status.success() => return Ok(()),
            Ended::Exited(_) | Ended::Stopped if !diagnosis.is_empty() => {
                CompileError::Errors(diagnosis)
            }
            Ended::Exited(_) if is_out_of_stack => CompileError::Other(
                "the compiler ran out of stack; something in it is nested too deeply".to_owned(),
            ),
            Ended::Exited(status) => {
                let colon = if last_words.is_empty() { "" } else { ": " };
                CompileError::Other(format!("the compiler ended with {status}{colon}{last_words}"))
            }
            Ended::Stopped => CompileError::Other("the compiler printed too much".to_owned()),
            Ended::TimedOut => CompileError::Other(format!(
                "the compiler did not finish within {} s",
                TIMEOUT.as_secs()
            )),
        };
        Err(compile_error.into())
    }

    /// Runs the tool, and hands over what it prints, line by line, until `on_line` has had enough.
    pub(super) fn run(
        &self,
        stdin: Stdio,
        interrupt: &Interrupt,
        mut on_line: impl FnMut(Line) -> ControlFlow<()>,
    ) -> Result<Ended> {
        let failed = |why: String| machine::fault(format_args!("cannot run {}", self.tool), why);
        let job = self.job().map_err(|error| failed(error.to_string()))?;
        let mut first_word = None;
        let end =
            process::run_with(&mut self.command(&job), stdin, interrupt, Some(TIMEOUT), |line| {
                if let Line::Err(line) = &line {
                    first_word.get_or_insert_with(|| line.clone());
                }
                on_line(line)
            });
        match end.map_err(|error| failed(error.to_string()))? {
            End::Interrupted => Err(interrupt.stop()),
            End::TimedOut => Ok(Ended::TimedOut),
            End::Stopped => Ok(Ended::Stopped),
            End::Exited(status) => match first_word.as_deref().and_then(|word| job.refusal(word)) {
                Some(why) if !status.success() => Err(failed(why.to_owned())),
                _ => Ok(Ended::Exited(status)),
            },
        }
    }

    /// The job for this call: under a user id of its own, if that one reaches the compiler and all
    /// that it needs.
    fn job(&self) -> io::Result<Job> {
        let needs: [&Path; 3] = [&self.compiler.sysroot, self.libraries, self.output];
        let is_reached = self.sandbox.has_ids()
            && needs.into_iter().all(|folder| self.sandbox.is_open(folder))
            && is_public(self.libraries)
            && walk::entries(self.output).all(|it| it.name() == CACHE || is_public(&it.path));
        if !is_reached {
            return self.sandbox.own_job();
        }
        let job = self.sandbox.job()?;
        job.give(self.output)?;
        // An earlier call may have had another id.
        let earlier = Walk::new(self.output, Links::Refused).flatten();
        for entry in earlier.filter(|it| it.relative.starts_with(CACHE) && !it.kind.is_symlink()) {
            job.give(&entry.path)?;
        }
        Ok(job)
    }

    fn command(&self, job: &Job) -> Command {
        let mut rules = Rules::of_system();
        rules.read.push(self.libraries.to_owned());
        rules.read.extend(self.reads.iter().cloned());
        rules.execute.push(self.compiler.sysroot.clone());
        rules.write.push(self.output.to_owned());
        // The linker is another process, and makes its file a program.
        rules.processes = true;
        rules.modes = true;
        rules.limits = LIMITS;
        let path = search_path(self.sandbox.mode() == Mode::Off, &rules.execute);
        rules.environment.extend(path.map(|path| ("PATH".into(), path)));
        rules.environment.push(("TMPDIR".into(), self.output.into()));
        let variables = self.variables.iter();
        rules.environment.extend(variables.map(|(name, value)| (name.into(), value.into())));
        rules.folder = Some(self.folder.to_owned());

        let mut command = job.command(&self.compiler.tool(self.tool), &rules);
        command.args(&self.arguments);
        command
    }
}

/// Our `PATH`, as far as programs in it may be executed. A C compiler that found itself in another
/// folder would look for its parts there.
fn search_path(is_free: bool, execute: &[PathBuf]) -> Option<OsString> {
    let path = std::env::var_os("PATH")?;
    let real = |folder: &Path| folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    let system: Vec<PathBuf> = execute.iter().map(|folder| real(folder)).collect();
    let may_execute = |folder: &PathBuf| {
        let folder = real(folder);
        is_free || system.iter().any(|granted| folder.starts_with(granted))
    };
    std::env::join_paths(std::env::split_paths(&path).filter(may_execute)).ok()
}

/// Limits for one call; the reference Raft takes a tenth of them.
const LIMITS: Limits = Limits {
    address_bytes: Some(8 << 30),
    processes: Some(256),
    file_bytes: Some(1 << 30),
    open_files: Some(1024),
    cpu_s: Some(240),
};

/// `kind=path`, as the compiler wants it.
pub(super) fn in_folder(kind: &str, path: &Path) -> OsString {
    let mut word = OsString::from(kind);
    word.push("=");
    word.push(path);
    word
}

/// `--extern name=file`.
pub(super) fn link_to(name: &str, file: &Path) -> [OsString; 2] {
    ["--extern".into(), in_folder(name, file)]
}

/// Arguments that make the compiler write its messages as JSON, coloured where people see colours.
pub(super) fn messages() -> Vec<OsString> {
    let mut words = vec!["--error-format".into(), "json".into()];
    if terminal::stderr_has_colors() {
        words.extend(["--json".into(), "diagnostic-rendered-ansi".into()]);
    }
    words
}

/// If this environment variable is `1`, submissions and a course's crates are compiled without
/// optimization. It is for the toolkit's own tests, which compile many packages and run each one
/// only briefly. An optimized command, such as a released one, ignores the variable.
const UNOPTIMIZED: &str = "LAB_UNOPTIMIZED";

/// Whether submissions and a course's crates are optimized. See [`UNOPTIMIZED`].
pub(super) fn optimizes() -> bool {
    cli::is_optimized() || std::env::var_os(UNOPTIMIZED).is_none_or(|value| value != "1")
}

/// Flags for everything that is linked to the prebuilt libraries. Two units are compiled side by
/// side; with more, generic code is compiled in each of them. A submission is compiled once and
/// runs for seconds: the third level, and optimising across units, would take more time than the
/// runs save. An index that wraps is a mistake here, too, as under `cargo test`.
pub(super) fn flags(edition: &str) -> Vec<OsString> {
    let flags = [
        ["-C", if optimizes() { "opt-level=2" } else { "opt-level=0" }],
        ["-C", "debug-assertions=off"],
        ["-C", "lto=off"],
        ["-C", "embed-bitcode=no"],
        ["-C", "codegen-units=2"],
        ["-C", "debuginfo=line-tables-only"],
        ["-C", "overflow-checks=on"],
        // A name that an update has deprecated must not trip `#![deny(warnings)]`.
        ["-A", "deprecated"],
    ];
    let edition = format!("--edition={edition}");
    flags.into_iter().flatten().map(OsString::from).chain([edition.into()]).collect()
}

/// A flag and what it is set to.
pub(super) fn option(flag: &str, value: impl Into<OsString>) -> [OsString; 2] {
    [flag.into(), value.into()]
}

/// Makes the debugging information say that the files of `folder` are in `place`.
pub(super) fn as_if_in(folder: &Path, place: &Path) -> [OsString; 2] {
    let mut word = folder.as_os_str().to_owned();
    word.push("=");
    word.push(place);
    option("--remap-path-prefix", word)
}

/// The file of a library of that name in `folder`.
pub(super) fn library_file(folder: &Path, name: &str) -> PathBuf {
    folder.join(format!("lib{name}.rlib"))
}
