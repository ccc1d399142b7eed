//! Runs the `go` command in a sandbox that restricts it to the folders that the build needs.

use std::ffi::OsString;
use std::ops::ControlFlow;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use confine::Rules;

use super::{GoBuilder, library};
use crate::exit::Result;
use crate::harness::TOOL_LIMITS;
use crate::machine;
use crate::process::{self, End, Line};

/// Default timeout for a `go` command. It allows for compiling Go's standard library, which takes
/// about a minute.
const DEFAULT_TIMEOUT: Duration = Duration::from_mins(10);

/// Minimum number of threads that `go` and its compilers need.
const MIN_THREADS: usize = 32;

/// Maximum number of stderr lines to read from `go`. The command is stopped at this limit.
const MAX_ERROR_LINES: usize = 1000;

/// The options for running `go` in the sandbox.
#[derive(Clone, Copy)]
pub(super) struct GoCommand<'a> {
    /// The builder, which provides the toolchain, the sandbox and the settings.
    pub(super) builder: &'a GoBuilder<'a>,
    /// Folders with additional modules that `go` may read.
    pub(super) readable_folders: &'a [&'a Path],
    /// Path of Go's module cache, or `None` if the build needs no downloaded modules.
    pub(super) module_cache: Option<&'a Path>,
    /// A private build cache inside `stage`. If this is `None`, the shared build cache is used.
    pub(super) build_cache: Option<&'a Path>,
    /// Whether to enable cgo and link with a C compiler. The race detector and plugins need this.
    pub(super) uses_c: bool,
    /// The working directory of the `go` command.
    pub(super) working_folder: &'a Path,
    /// The build folder, which contains the sources and receives the output.
    pub(super) stage: &'a Path,
    /// Timeout for the `go` command. It is needed because some sources make the compiler run
    /// forever.
    pub(super) timeout: Duration,
}

/// The outcome of a `go` command.
pub(super) struct GoOutcome {
    /// Whether the `go` command succeeded.
    pub(super) is_ok: bool,
    /// The lines that `go` wrote to stderr, or a message from the grader, for example about a
    /// timeout.
    pub(super) errors: Vec<String>,
}

impl GoOutcome {
    /// The outcome of a successful command that printed no errors.
    pub(super) const SUCCESS: Self = Self { is_ok: true, errors: Vec::new() };
}

impl<'a> GoCommand<'a> {
    /// Creates a command that runs in `folder` and needs no modules outside the build folder
    /// `stage`.
    pub(super) fn new(builder: &'a GoBuilder<'a>, folder: &'a Path, stage: &'a Path) -> Self {
        let (uses_c, timeout) = (builder.detects_races, DEFAULT_TIMEOUT);
        Self {
            builder,
            readable_folders: &[],
            module_cache: None,
            build_cache: None,
            uses_c,
            working_folder: folder,
            stage,
            timeout,
        }
    }

    /// Runs `go` with `arguments` in the sandbox, and waits for it to exit.
    pub(super) fn run(&self, arguments: impl IntoIterator<Item = OsString>) -> Result<GoOutcome> {
        self.run_program(&self.builder.toolchain.program(), arguments)
    }

    /// Like [`run`](Self::run), but starts `program` instead of `go`.
    pub(super) fn run_program(
        &self,
        program: &Path,
        arguments: impl IntoIterator<Item = OsString>,
    ) -> Result<GoOutcome> {
        let run_error = |reason: String| machine::fault("cannot run `go`", reason);
        let GoBuilder { base, interrupt, .. } = self.builder;
        let job = base.sandbox.own_job().map_err(|error| run_error(error.to_string()))?;
        let mut rules = self.sandbox_rules()?;
        rules.execute.push(program.to_owned());
        let mut command = job.command(program, &rules);
        let mut errors = Vec::new();
        let command = command.args(arguments);
        let end =
            process::run_with(command, Stdio::null(), interrupt, Some(self.timeout), |line| {
                if let Line::Err(line) = line {
                    errors.push(protocol::cut(&line));
                }
                if errors.len() < MAX_ERROR_LINES {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                }
            });
        let is_ok = match end.map_err(|error| run_error(error.to_string()))? {
            End::Interrupted => return Err(interrupt.stop()),
            End::TimedOut => {
                let seconds = self.timeout.as_secs();
                errors = vec![format!("the compiler did not finish within {seconds} s")];
                false
            }
            End::Stopped => {
                errors.push(format!(
                    "# the compiler was stopped after {MAX_ERROR_LINES} lines of errors"
                ));
                false
            }
            End::Exited(status) => status.success(),
        };
        if !is_ok {
            machine::check_room(MIN_THREADS)?;
            crate::cache::check()?;
        }
        crate::cache::trim();
        match errors.first().and_then(|line| job.refusal(line)) {
            Some(reason) => Err(run_error(reason.to_owned())),
            None => Ok(GoOutcome { is_ok, errors }),
        }
    }

    fn sandbox_rules(&self) -> Result<Rules> {
        let cache = self.build_cache.map_or_else(|| self.builder.shared_cache(), Path::to_owned);
        std::fs::create_dir_all(&cache).map_err(|error| self.builder.build_folder_error(&error))?;
        let root = &self.builder.toolchain.root;
        let mut rules = Rules::for_system_programs();
        rules.read.extend(
            self.readable_folders.iter().copied().chain(self.module_cache).map(Path::to_owned),
        );
        rules.execute.push(root.clone());
        rules.write.extend([&*cache, self.stage].map(Path::to_owned));
        rules.processes = true;
        rules.modes = true;
        rules.limits = TOOL_LIMITS;
        rules.folder = Some(self.working_folder.to_owned());
        rules.environment = self.environment(root, &cache);
        Ok(rules)
    }

    /// Returns the environment variables for `go`. They disable downloads and the user's Go
    /// settings.
    fn environment(&self, root: &Path, cache: &Path) -> Vec<(OsString, OsString)> {
        let gopath = self.stage.join("gopath");
        let modules = self.module_cache.map_or_else(|| gopath.join("pkg/mod"), Path::to_owned);
        let folders = [
            ("GOROOT", root.into()),
            ("GOCACHE", cache.into()),
            ("GOMODCACHE", modules.into()),
            ("GOPATH", gopath.into()),
            ("TMPDIR", self.stage.into()),
        ];
        let settings = [
            ("CGO_ENABLED", if self.uses_c { "1" } else { "0" }),
            ("PATH", "/usr/local/bin:/usr/bin:/bin"),
            ("GOWORK", "off"),
            ("GOSUMDB", "off"),
            ("GOENV", "off"),
        ];
        let settings = settings.into_iter().chain(library::VARIABLES);
        let settings = settings.map(|(name, value)| (name, OsString::from(value)));
        let compiler = std::env::var_os("CC").map(|value| ("CC", value));
        let variables = folders.into_iter().chain(settings).chain(compiler);
        variables.map(|(name, value)| (name.into(), value)).collect()
    }
}
