//! Downloads the modules that a lab needs. The download uses the user's Go settings, and runs
//! outside the sandbox.
//!
//! The modules are downloaded by `go list`, with a `go.mod` that the grader generated. This command
//! compiles nothing, and downloads only the modules that `go.mod` requires.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use protocol::{cut, harmless};

use super::GoBuilder;
use super::command::GoOutcome;
use super::lab::Lab;
use crate::exit::{MACHINE, Result, Stop};
use crate::machine;
use crate::process::{self, End, Line};

/// Timeout for a `go` command that runs outside the sandbox, for example to download modules.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_mins(5);

/// Substring of the error that `go` prints if it needs to download a module while downloads are
/// disabled.
const NEEDS_DOWNLOAD_ERROR: &str = "disabled by GOPROXY=off";
/// Substring of the error that `go` prints if a module does not match its checksum in `go.sum`.
const CHECKSUM_ERROR: &str = "checksum mismatch";

/// Prefix of the progress lines that `go` prints during a download. These lines are not errors.
pub(super) const DOWNLOADING_PREFIX: &str = "go: downloading ";

/// Path of the module cache inside the grader's target folder. This cache is used if none of
/// `HOME`, `GOPATH` and `GOMODCACHE` is set.
const FALLBACK_MODULE_CACHE: &str = "go/modules";

/// The outcome of downloading the modules of a lab.
pub(super) enum FetchOutcome {
    /// All modules are available in the module cache at this path.
    Cached(PathBuf),
    /// A downloaded module does not match the lab's `go.sum`. This is reported as a build error.
    ChecksumMismatch(GoOutcome),
}

impl GoBuilder<'_> {
    /// Downloads the modules that `lab` imports into the module cache. `sources` is the folder to
    /// which the lab's module was written.
    ///
    /// # Errors
    /// Fails if a module cannot be downloaded. The error blames the machine.
    pub(super) fn fetch_modules(&self, lab: &Lab, sources: &Path) -> Result<FetchOutcome> {
        let list = |may_download: bool| {
            let mut command = self.unsandboxed_go(sources);
            command.args(["list", "-e", "-deps", "-mod=readonly", "-buildvcs=false", "-f"]);
            command.arg("{{with .Error}}{{.Err}}{{end}}").args(&lab.external_imports);
            if !may_download {
                // Also set `GONOPROXY`, because private modules bypass the proxy and would still be
                // downloaded.
                command.env("GOPROXY", "off").env("GONOPROXY", "none");
            }
            self.output_lines(&mut command)
        };
        let is_missing =
            || Ok::<_, Stop>(list(false)?.iter().any(|line| line.contains(NEEDS_DOWNLOAD_ERROR)));
        if is_missing()? {
            let errors = list(true)?;
            if let Some(line) = errors.iter().find(|line| line.contains(CHECKSUM_ERROR)) {
                let errors = vec![format!(
                    "{line}: the checksum in go.sum does not match the downloaded module"
                )];
                return Ok(FetchOutcome::ChecksumMismatch(GoOutcome { is_ok: false, errors }));
            }
            if is_missing()? {
                return Err(download_error(&errors, lab));
            }
        }
        let cache = self.output_lines(self.unsandboxed_go(sources).args(["env", "GOMODCACHE"]))?;
        let cache = cache.iter().map(PathBuf::from).find(|folder| folder.is_absolute());
        Ok(FetchOutcome::Cached(
            cache.unwrap_or_else(|| self.target_folder.join(FALLBACK_MODULE_CACHE)),
        ))
    }

    /// Returns an unsandboxed `go` command that runs in `folder` and uses the user's download
    /// settings.
    pub(super) fn unsandboxed_go(&self, folder: &Path) -> Command {
        let mut command = Command::new(self.toolchain.program());
        command.current_dir(folder).env("GOROOT", &self.toolchain.root);
        command.envs([("GO111MODULE", "on"), ("GOTOOLCHAIN", "local"), ("GOWORK", "off")]);
        command.env("GOCACHE", self.shared_cache());
        if ["HOME", "GOPATH", "GOMODCACHE"].iter().all(|name| std::env::var_os(name).is_none()) {
            let modules = self.target_folder.join(FALLBACK_MODULE_CACHE);
            crate::cache::hold_until_exit(&modules);
            command.env("GOMODCACHE", modules);
        }
        command
    }

    /// Runs `command`, and returns all lines of its stdout and stderr. The exit code is ignored.
    pub(super) fn output_lines(&self, command: &mut Command) -> Result<Vec<String>> {
        let mut lines = Vec::new();
        let end = process::run_with(
            command,
            Stdio::null(),
            self.interrupt,
            Some(DOWNLOAD_TIMEOUT),
            |line| {
                let (Line::Out(line) | Line::Err(line)) = line;
                lines.push(line);
                ControlFlow::Continue(())
            },
        );
        match end.map_err(|error| machine::fault("cannot run `go`", error))? {
            End::Interrupted => Err(self.interrupt.stop()),
            End::TimedOut => {
                let seconds = DOWNLOAD_TIMEOUT.as_secs();
                let reason = format!(
                    "`go` did not finish within {seconds} s. Check the network connection, and try \
                     again"
                );
                Err(machine::fault("cannot load the lab's Go modules", reason))
            }
            End::Exited(_) | End::Stopped => Ok(lines),
        }
    }
}

/// Returns the error for a failed download of the modules of `lab`. `errors` is the output of `go`.
pub(super) fn download_error(errors: &[String], lab: &Lab) -> Stop {
    let reason = errors.iter().find(|line| !line.starts_with(DOWNLOADING_PREFIX));
    let reason =
        cut(&harmless::line(reason.map_or("`go` printed no error message", String::as_str)));
    let folder = lab.module_folder.display();
    let remedy =
        format!("Connect to a network and run `go mod download` in `{folder}`, or set GOPROXY");
    Stop::new(MACHINE, format!("cannot download the lab's Go modules ({reason}). {remedy}"))
}
