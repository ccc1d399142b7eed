//! Downloads the modules that a lab needs, with the user's own settings and outside the sandbox.
//!
//! Only `go list` runs here, on the `go.mod` that we wrote. It compiles nothing, and looks for no
//! module that is not required there.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use protocol::{cut, harmless};

use super::GoBuilder;
use super::command::Answer;
use super::lab::Lab;
use crate::exit::{MACHINE, Result, Stop};
use crate::machine;
use crate::process::{self, End, Line};

/// Wall time for all downloads.
const TIMEOUT: Duration = Duration::from_mins(5);

/// Words with which `go` says that it would have to download a module, and that `go.sum` has
/// another checksum for one.
const MISSING: &str = "disabled by GOPROXY=off";
const MISMATCH: &str = "checksum mismatch";

/// How the lines of `go` begin that are no errors.
pub(super) const DOWNLOADING: &str = "go: downloading ";

/// The module cache in our own folder, for a user without a home.
const CACHE: &str = "go/modules";

/// The outcome of fetching.
pub(super) enum Fetched {
    /// All modules are in this folder, the module cache.
    Into(PathBuf),
    /// The lab's own files are wrong.
    Refused(Answer),
}

impl GoBuilder<'_> {
    /// Brings the modules that `lab` imports into the module cache. It is staged in `sources`.
    ///
    /// # Errors
    /// When one cannot be downloaded, which is the machine's fault.
    pub(super) fn fetch(&self, lab: &Lab, sources: &Path) -> Result<Fetched> {
        let list = |may_download: bool| {
            let mut command = self.own_go(sources);
            command.args(["list", "-e", "-deps", "-mod=readonly", "-buildvcs=false", "-f"]);
            command.arg("{{with .Error}}{{.Err}}{{end}}").args(&lab.foreign);
            if !may_download {
                // Private modules pass by the proxy.
                command.env("GOPROXY", "off").env("GONOPROXY", "none");
            }
            self.lines(&mut command)
        };
        let is_missing = || Ok::<_, Stop>(list(false)?.iter().any(|line| line.contains(MISSING)));
        if is_missing()? {
            let errors = list(true)?;
            if let Some(line) = errors.iter().find(|line| line.contains(MISMATCH)) {
                let errors = vec![format!("{line}: go.sum does not fit the module")];
                return Ok(Fetched::Refused(Answer { is_ok: false, errors }));
            }
            if is_missing()? {
                return Err(offline(&errors, lab));
            }
        }
        let cache = self.lines(self.own_go(sources).args(["env", "GOMODCACHE"]))?;
        let cache = cache.iter().map(PathBuf::from).find(|folder| folder.is_absolute());
        Ok(Fetched::Into(cache.unwrap_or_else(|| self.target.join(CACHE))))
    }

    /// The command `go` in `folder`, with the user's settings as far as they concern downloads.
    pub(super) fn own_go(&self, folder: &Path) -> Command {
        let mut command = Command::new(self.toolchain.program());
        command.current_dir(folder).env("GOROOT", &self.toolchain.root);
        command.envs([("GO111MODULE", "on"), ("GOTOOLCHAIN", "local"), ("GOWORK", "off")]);
        command.env("GOCACHE", self.shared_cache());
        if ["HOME", "GOPATH", "GOMODCACHE"].iter().all(|name| std::env::var_os(name).is_none()) {
            command.env("GOMODCACHE", self.target.join(CACHE));
        }
        command
    }

    /// All that `command` prints.
    pub(super) fn lines(&self, command: &mut Command) -> Result<Vec<String>> {
        let mut lines = Vec::new();
        let end =
            process::run_with(command, Stdio::null(), self.interrupt, Some(TIMEOUT), |line| {
                let (Line::Out(line) | Line::Err(line)) = line;
                lines.push(line);
                ControlFlow::Continue(())
            });
        match end.map_err(|error| machine::fault("cannot run go", error))? {
            End::Interrupted => Err(self.interrupt.stop()),
            _ => Ok(lines),
        }
    }
}

/// The end of a command that cannot download the modules of `lab`, as the `errors` of `go` say.
pub(super) fn offline(errors: &[String], lab: &Lab) -> Stop {
    let why = errors.iter().find(|line| !line.starts_with(DOWNLOADING));
    let why = cut(&harmless::line(why.map_or("no answer", String::as_str)));
    let folder = lab.module_folder.display();
    let remedy = format!("with a network, run `go mod download` in {folder}, or set GOPROXY");
    Stop::new(MACHINE, format!("cannot download the lab's Go modules ({why}); {remedy}"))
}
