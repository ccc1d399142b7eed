//! Finds Go.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::bail;
use protocol::{cut, harmless};

use super::versions::RELEASES;
use super::{install, runtime};
use crate::exit::{MACHINE, Result, Stop};
use crate::settings::GoSettings;

/// Names a toolchain; it wins over the settings file.
const VARIABLE: &str = "GRADER_GO";

/// The first version whose library has a virtual clock.
const LEAST_MINOR: u32 = 25;

/// A Go toolchain.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Toolchain {
    /// The toolchain's version: `go1.25.5`.
    pub(super) version: String,
    /// The toolchain's folder (`GOROOT`).
    pub(super) root: PathBuf,
    /// Whether `GRADER_GO` or the settings name it.
    pub(super) is_named: bool,
}

impl Toolchain {
    /// The one that is [`named`], or else the one in `PATH`. In place of one there that is
    /// missing or not known, it is the one that `grader go install` has brought. A Go is known if
    /// it is a supported release and our changes to the runtime fit its sources.
    ///
    /// # Errors
    /// When there is none, or it is too old.
    pub(super) fn find(setting: Option<&Path>) -> Result<Self> {
        if let Some(program) = named(setting) {
            return Self::ask(&program, true);
        }
        let in_path = Self::ask("go".as_ref(), false);
        let installed = install::installed().filter(|_| !in_path.as_ref().is_ok_and(runtime::fits));
        installed.map_or(in_path, |go| Self::ask(&go, false))
    }

    /// Asks the command `program` which toolchain it is.
    fn ask(program: &Path, is_named: bool) -> Result<Self> {
        let advice = format!("labs in Go need Go 1.{LEAST_MINOR} or later: {}", remedy(is_named));
        let answer = Self::answer(program).map_err(|stop| stop.with_remedy(&advice))?;
        let toolchain = Self::read(&answer)
            .map_err(|why| Stop::new(MACHINE, format!("{} {why:#}; {advice}", program.display())));
        Ok(Self { is_named, ..toolchain? })
    }

    /// Like [`ask`](Self::ask), but a version that is too old for labs will do.
    pub(super) fn of_any_version(program: &Path) -> Result<Self> {
        Ok(Self::split(&Self::answer(program)?))
    }

    /// The answer of `go env`: version and folder, a line each.
    fn answer(program: &Path) -> Result<String> {
        // From the root, since a `go.mod` around the current folder could ask for another version.
        // The user's `GOROOT` may be that of another toolchain.
        let answer = Command::new(program)
            .env_remove("GOROOT")
            .args(["env", "GOVERSION", "GOROOT"])
            .env("GOTOOLCHAIN", "local")
            .current_dir("/")
            .output();
        let missing =
            |why: String| Stop::new(MACHINE, format!("cannot run {}: {why}", program.display()));
        let answer = answer.map_err(|error| missing(error.to_string()))?;
        if !answer.status.success() {
            let said = String::from_utf8_lossy(&answer.stderr);
            return Err(missing(cut(&harmless::line(said.trim()))));
        }
        Ok(String::from_utf8_lossy(&answer.stdout).into_owned())
    }

    fn split(answer: &str) -> Self {
        let (version, root) = answer.trim().split_once('\n').unwrap_or_default();
        Self { version: version.to_owned(), root: root.into(), is_named: false }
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

    /// The 1, 25 and 5 of `go1.25.5`.
    pub(super) fn numbers(&self) -> Vec<u32> {
        numbers(self.version.split_once("go").map_or("", |(_, numbers)| numbers))
    }

    /// The step that gets a known Go used in place of this one.
    pub(super) fn remedy(&self) -> &'static str {
        remedy(self.is_named || runtime::fits(self))
    }

    /// A remark for a failed build whose `go.mod` asks for the version `wanted`, if that is newer.
    pub(super) fn remark_on_newer(&self, wanted: &[u32]) -> Option<String> {
        let minor = *wanted.get(1).filter(|_| *wanted > *self.numbers())?;
        let newer = RELEASES.iter().rfind(|it| it.minor() <= minor);
        let newer = newer.filter(|it| numbers(it.version) > self.numbers());
        let remedy = newer.map_or_else(String::new, |it| {
            format!("; `export {VARIABLE}=$(grader go install {})` uses a newer one", it.version)
        });
        let (wanted, version) = (dotted(wanted), &self.version);
        Some(format!("go.mod asks for Go {wanted}, but this is built with {version}{remedy}"))
    }
}

/// The command `go` that `GRADER_GO` names, or else the `setting`: by its path, or by its folder.
pub(super) fn named(setting: Option<&Path>) -> Option<PathBuf> {
    let variable = std::env::var_os(VARIABLE).filter(|value| !value.is_empty());
    let named = variable.map(PathBuf::from).or_else(|| setting.map(Path::to_owned))?;
    let program = if named.is_dir() { named.join("bin/go") } else { named };
    // It is started in another folder. A bare name is looked up in `PATH`.
    let is_path = program.components().count() > 1;
    Some(std::path::absolute(&program).ok().filter(|_| is_path).unwrap_or(program))
}

/// The step that gets a known Go used. One that `is_preferred` wins over an installed one.
fn remedy(is_preferred: bool) -> &'static str {
    if is_preferred {
        "`export GRADER_GO=$(grader go install)` gets a known Go used"
    } else {
        "`grader go install` gets a known Go used"
    }
}

/// The 1, 25 and 5 of `1.25.5`, and the 1 and 26 of `1.26rc1`.
pub(super) fn numbers(version: &str) -> Vec<u32> {
    let mut parts = version.split(|letter: char| letter != '.' && !letter.is_ascii_digit());
    parts.next().unwrap_or_default().split('.').take(3).map_while(|it| it.parse().ok()).collect()
}

/// The version with these `numbers`.
pub(super) fn dotted(numbers: &[u32]) -> String {
    numbers.iter().map(u32::to_string).collect::<Vec<_>>().join(".")
}

/// The version that labs in Go are built with, and where it is.
///
/// # Errors
/// When there is none, or it is too old.
pub fn found(settings: &GoSettings) -> Result<String> {
    let Toolchain { version, root, .. } = Toolchain::find(settings.toolchain.as_deref())?;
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
            let toolchain = Toolchain {
                version: version.to_owned(),
                root: "/opt/my go".into(),
                is_named: false,
            };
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
