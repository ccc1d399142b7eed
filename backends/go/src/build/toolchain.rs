//! Finds Go.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::bail;
use protocol::{cut, harmless};

use super::{install, runtime};
use crate::exit::{MACHINE, Result, Stop};
use crate::settings::GoSettings;

/// Names a toolchain; it wins over the settings file.
const VARIABLE: &str = "GRADER_GO";

/// The first version whose library has a virtual clock, and how to get one.
const LEAST_MINOR: u32 = 25;
const ADVICE: &str = "labs in Go need Go 1.25 or later: `grader go install` downloads it; or name \
                      yours with GRADER_GO";

/// A Go toolchain.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Toolchain {
    /// The toolchain's version: `go1.25.5`.
    pub(super) version: String,
    /// The toolchain's folder (`GOROOT`).
    pub(super) root: PathBuf,
}

impl Toolchain {
    /// The one that `GRADER_GO` names, or else `named`, or else the one in `PATH`, or else the one
    /// that `grader go install` has brought. That also wins over one in `PATH` which the clock with
    /// seeds does not fit. To name it is to give the path of the command `go`, or of its folder.
    ///
    /// # Errors
    /// When there is none, or it is too old.
    pub(super) fn find(named: Option<&Path>) -> Result<Self> {
        let variable = std::env::var_os(VARIABLE).filter(|value| !value.is_empty());
        let named = variable.map(PathBuf::from).or_else(|| named.map(Path::to_owned));
        match named {
            Some(folder) if folder.is_dir() => Self::ask(&folder.join("bin/go")),
            Some(program) => Self::ask(&program),
            None => {
                let in_path = Self::ask("go".as_ref());
                let installed = install::place().map(|place| place.join("bin/go"));
                let is_needed =
                    |go: &PathBuf| go.is_file() && !in_path.as_ref().is_ok_and(runtime::fits);
                installed.filter(is_needed).map_or(in_path, |go| Self::ask(&go))
            }
        }
    }

    /// Asks the command `program` which toolchain it is.
    fn ask(program: &Path) -> Result<Self> {
        Self::read(&Self::answer(program)?)
            .map_err(|why| Stop::new(MACHINE, format!("{} {why:#}; {ADVICE}", program.display())))
    }

    /// Like [`ask`](Self::ask), but a version that is too old for labs will do.
    pub(super) fn of_any_version(program: &Path) -> Result<Self> {
        Ok(Self::split(&Self::answer(program)?))
    }

    /// The answer of `go env`: version and folder, a line each.
    fn answer(program: &Path) -> Result<String> {
        // From the root, since a `go.mod` around the current folder could ask for another version.
        let answer = Command::new(program)
            .args(["env", "GOVERSION", "GOROOT"])
            .env("GOTOOLCHAIN", "local")
            .current_dir("/")
            .output();
        let missing = |why: String| {
            Stop::new(MACHINE, format!("cannot run {}: {why}; {ADVICE}", program.display()))
        };
        let answer = answer.map_err(|error| missing(error.to_string()))?;
        if !answer.status.success() {
            let said = String::from_utf8_lossy(&answer.stderr);
            return Err(missing(cut(&harmless::line(said.trim()))));
        }
        Ok(String::from_utf8_lossy(&answer.stdout).into_owned())
    }

    fn split(answer: &str) -> Self {
        let (version, root) = answer.trim().split_once('\n').unwrap_or_default();
        Self { version: version.to_owned(), root: root.into() }
    }

    /// Reads that answer, which must name a version for labs.
    fn read(answer: &str) -> anyhow::Result<Self> {
        let toolchain = Self::split(answer);
        match toolchain.minor() {
            Some(LEAST_MINOR..) => Ok(toolchain),
            Some(_) => bail!("is {}, which is too old", toolchain.version),
            None => bail!("does not say which version it is"),
        }
    }

    /// The 25 of `go1.25.5`.
    pub(super) fn minor(&self) -> Option<u32> {
        minor(&self.version)
    }

    /// The command `go`.
    pub(super) fn program(&self) -> PathBuf {
        self.root.join("bin/go")
    }
}

/// The version that labs in Go are built with, and where it is.
///
/// # Errors
/// When there is none, or it is too old.
pub fn found(settings: &GoSettings) -> Result<String> {
    let Toolchain { version, root } = Toolchain::find(settings.toolchain.as_deref())?;
    Ok(format!("{version} in {}", root.display()))
}

/// The 25 of `go1.25.5` and of `devel go1.25-1a2b3c`.
fn minor(version: &str) -> Option<u32> {
    let (_, after) = version.split_once("go1.")?;
    after.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_toolchain_with_a_virtual_clock_will_do() {
        for version in ["go1.25.5", "go1.26rc1", "devel go1.27-1a2b3c Mon"] {
            let toolchain = Toolchain { version: version.to_owned(), root: "/opt/my go".into() };
            let answer = format!("{version}\n/opt/my go\n");
            assert_eq!(Toolchain::read(&answer).expect(version), toolchain);
        }
        let old = Toolchain::read("go1.24.9\n/usr/lib/go\n");
        assert_eq!(old.expect_err("old").to_string(), "is go1.24.9, which is too old");
        assert!(Toolchain::read("").is_err());
    }

    #[test]
    fn where_there_is_none_it_says_how_to_get_one() {
        let stop = Toolchain::find(Some(Path::new("/nowhere/go"))).expect_err("not there");
        assert_eq!(stop.code, MACHINE);
        assert!(stop.message.contains("grader go install"), "{}", stop.message);
    }
}
