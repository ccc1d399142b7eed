//! Calls of `go`, which may read and write folders of ours and nothing else.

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

/// Time for a call that also compiles Go's own library, which takes a minute.
const TIMEOUT: Duration = Duration::from_mins(10);

/// Threads that `go` and its compilers need at least.
const THREADS: usize = 32;

/// Lines of an answer that are kept.
const MOST_LINES: usize = 1000;

/// How `go` is called for one program.
#[derive(Clone, Copy)]
pub(super) struct Go<'a> {
    /// Toolchain, sandbox and settings.
    pub(super) builder: &'a GoBuilder<'a>,
    /// Folders with more modules.
    pub(super) reads: &'a [&'a Path],
    /// The module cache, where it is needed.
    pub(super) modules: Option<&'a Path>,
    /// A build cache in `stage`, instead of the one that all packages share.
    pub(super) cache: Option<&'a Path>,
    /// Whether a C compiler links the program, as the race detector and plugins need it.
    pub(super) uses_c: bool,
    /// The folder that it starts in.
    pub(super) folder: &'a Path,
    /// The folder with the sources, and for what is made.
    pub(super) stage: &'a Path,
    /// Time for the call. Some sources keep a compiler busy for ever.
    pub(super) timeout: Duration,
}

/// The output of a call.
pub(super) struct Answer {
    /// Whether it did what it was asked.
    pub(super) is_ok: bool,
    /// The lines of its standard error.
    pub(super) errors: Vec<String>,
}

impl Answer {
    /// The answer to a call without errors.
    pub(super) const FINE: Self = Self { is_ok: true, errors: Vec::new() };
}

impl<'a> Go<'a> {
    /// A call in `folder` that needs nothing but `stage`.
    pub(super) fn new(builder: &'a GoBuilder<'a>, folder: &'a Path, stage: &'a Path) -> Self {
        let (uses_c, timeout) = (builder.race, TIMEOUT);
        Self { builder, reads: &[], modules: None, cache: None, uses_c, folder, stage, timeout }
    }

    /// Calls `go` with these arguments.
    pub(super) fn call(&self, arguments: impl IntoIterator<Item = OsString>) -> Result<Answer> {
        let failed = |why: String| machine::fault("cannot run go", why);
        let GoBuilder { toolchain, base, interrupt, .. } = self.builder;
        let job = base.sandbox.own_job().map_err(|error| failed(error.to_string()))?;
        let mut command = job.command(&toolchain.program(), &self.rules()?);
        let mut errors = Vec::new();
        let command = command.args(arguments);
        let end =
            process::run_with(command, Stdio::null(), interrupt, Some(self.timeout), |line| {
                if let Line::Err(line) = line {
                    errors.push(protocol::cut(&line));
                }
                if errors.len() < MOST_LINES {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                }
            });
        let is_ok = match end.map_err(|error| failed(error.to_string()))? {
            End::Interrupted => return Err(interrupt.stop()),
            End::TimedOut => {
                let seconds = self.timeout.as_secs();
                errors = vec![format!("the compiler did not finish within {seconds} s")];
                false
            }
            End::Stopped => false,
            End::Exited(status) => status.success(),
        };
        if !is_ok {
            machine::check_room(THREADS)?;
        }
        match errors.first().and_then(|line| job.refusal(line)) {
            Some(why) => Err(failed(why.to_owned())),
            None => Ok(Answer { is_ok, errors }),
        }
    }

    fn rules(&self) -> Result<Rules> {
        let cache = self.cache.map_or_else(|| self.builder.shared_cache(), Path::to_owned);
        std::fs::create_dir_all(&cache).map_err(|error| self.builder.failed(&error))?;
        let root = &self.builder.toolchain.root;
        let mut rules = Rules::of_system();
        rules.read.extend(self.reads.iter().copied().chain(self.modules).map(Path::to_owned));
        rules.execute.push(root.clone());
        rules.write.extend([&*cache, self.stage].map(Path::to_owned));
        rules.processes = true;
        rules.modes = true;
        rules.limits = TOOL_LIMITS;
        rules.folder = Some(self.folder.to_owned());
        rules.environment = self.environment(root, &cache);
        Ok(rules)
    }

    /// Nothing is fetched, and no settings but these count.
    fn environment(&self, root: &Path, cache: &Path) -> Vec<(OsString, OsString)> {
        let packages = self.stage.join("gopath");
        let modules = self.modules.map_or_else(|| packages.join("pkg/mod"), Path::to_owned);
        let folders = [
            ("GOROOT", root.into()),
            ("GOCACHE", cache.into()),
            ("GOMODCACHE", modules.into()),
            ("GOPATH", packages.into()),
            ("TMPDIR", self.stage.into()),
        ];
        let words = [
            ("CGO_ENABLED", if self.uses_c { "1" } else { "0" }),
            ("PATH", "/usr/local/bin:/usr/bin:/bin"),
            ("GOWORK", "off"),
            ("GOSUMDB", "off"),
            ("GOENV", "off"),
        ];
        let words = words.into_iter().chain(library::VARIABLES);
        let words = words.map(|(name, value)| (name, OsString::from(value)));
        let compiler = std::env::var_os("CC").map(|named| ("CC", named));
        let all = folders.into_iter().chain(words).chain(compiler);
        all.map(|(name, value)| (name.into(), value)).collect()
    }
}
