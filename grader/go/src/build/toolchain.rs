//! Finds the Go toolchain, and determines its version.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::bail;
use protocol::{cut, harmless};

use super::versions::RELEASES;
use super::{install, runtime};
use crate::exit::{MACHINE, Result, Stop};
use crate::settings::GoSettings;

/// The environment variable that selects a Go toolchain. It overrides the settings file.
const TOOLCHAIN_VARIABLE: &str = "GRADER_GO";

/// Minimum minor version of Go for labs. It is the first version with a virtual clock in the
/// standard library.
const MIN_MINOR_VERSION: u32 = 25;

/// A Go toolchain.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Toolchain {
    /// The toolchain's version, such as `go1.25.5`.
    pub(super) version: String,
    /// The toolchain's folder (`GOROOT`).
    pub(super) root: PathBuf,
    /// Whether `GRADER_GO` or the settings file selected this toolchain.
    pub(super) is_configured: bool,
}

impl Toolchain {
    /// Finds the toolchain for labs, in this order:
    ///
    /// 1. The toolchain that [`configured_go`] returns.
    /// 2. The toolchain in `PATH`, if it is a supported release and the runtime patches apply to
    ///    it.
    /// 3. The toolchain that `grader go install` has installed.
    /// 4. Any other toolchain in `PATH`.
    ///
    /// # Errors
    /// Fails if there is no toolchain, or if the toolchain is too old.
    pub(super) fn find(setting: Option<&Path>) -> Result<Self> {
        if let Some(program) = configured_go(setting) {
            return Self::query(&program, true);
        }
        let in_path = Self::query("go".as_ref(), false);
        let installed =
            install::installed_go().filter(|_| !in_path.as_ref().is_ok_and(runtime::is_compatible));
        installed.map_or(in_path, |go| Self::query(&go, false))
    }

    /// Runs the `go` command `program` to get its version and folder. Fails if the version is too
    /// old for labs.
    fn query(program: &Path, is_configured: bool) -> Result<Self> {
        let advice = format!(
            "Labs in Go need Go 1.{MIN_MINOR_VERSION} or later. {}",
            install_advice(is_configured)
        );
        let output = Self::run_go_env(program).map_err(|stop| stop.with_remedy(&advice))?;
        let toolchain = Self::parse_and_validate(&output).map_err(|reason| {
            Stop::new(MACHINE, format!("cannot use `{}`: {reason:#}. {advice}", program.display()))
        });
        Ok(Self { is_configured, ..toolchain? })
    }

    /// Like [`query`](Self::query), but also accepts a version that is too old for labs.
    pub(super) fn query_any_version(program: &Path) -> Result<Self> {
        Ok(Self::from_go_env(&Self::run_go_env(program)?))
    }

    /// Runs `go env`, and returns its output. The first line is the version, and the second line is
    /// the `GOROOT` folder.
    fn run_go_env(program: &Path) -> Result<String> {
        // Run in `/`, because a `go.mod` above the current folder could select another Go version.
        // Remove `GOROOT`, because it may refer to another toolchain.
        let output = Command::new(program)
            .env_remove("GOROOT")
            .args(["env", "GOVERSION", "GOROOT"])
            .env("GOTOOLCHAIN", "local")
            .current_dir("/")
            .output();
        let run_error = |reason: String| {
            Stop::new(MACHINE, format!("cannot run `{}`: {reason}", program.display()))
        };
        let output = output.map_err(|error| run_error(error.to_string()))?;
        if !output.status.success() {
            let stderr = String::from_utf8_lossy(&output.stderr);
            return Err(run_error(cut(&harmless::line(stderr.trim()))));
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    fn from_go_env(output: &str) -> Self {
        let (version, root) = output.trim().split_once('\n').unwrap_or_default();
        Self { version: version.to_owned(), root: root.into(), is_configured: false }
    }

    /// Parses the `output` of `go env`. Fails if the version is missing or too old for labs.
    fn parse_and_validate(output: &str) -> anyhow::Result<Self> {
        let toolchain = Self::from_go_env(output);
        match toolchain.minor_version() {
            Some(MIN_MINOR_VERSION..) => Ok(toolchain),
            Some(_) => bail!("the Go version {} is too old", toolchain.version),
            None => bail!("`go env` did not print a Go version"),
        }
    }

    /// Returns the toolchain's minor version, such as 25 for `go1.25.5`.
    pub(super) fn minor_version(&self) -> Option<u32> {
        parse_minor_version(&self.version)
    }

    /// Returns the path of the toolchain's `go` command.
    pub(super) fn program(&self) -> PathBuf {
        self.root.join("bin/go")
    }

    /// Returns the numbers of the toolchain's version, such as `[1, 25, 5]` for `go1.25.5`.
    pub(super) fn version_numbers(&self) -> Vec<u32> {
        parse_version(self.version.split_once("go").map_or("", |(_, numbers)| numbers))
    }

    /// Returns advice on how to make `grader` use a supported Go instead of this toolchain.
    pub(super) fn install_advice(&self) -> &'static str {
        install_advice(self.is_configured || runtime::is_compatible(self))
    }

    /// Returns a note for a failed build if `wanted`, the version in `go.mod`, is newer than this
    /// toolchain. Otherwise returns `None`.
    pub(super) fn newer_version_note(&self, wanted: &[u32]) -> Option<String> {
        let minor = *wanted.get(1).filter(|_| *wanted > *self.version_numbers())?;
        let newer_release = RELEASES.iter().rfind(|release| release.minor_version() <= minor);
        let newer_release =
            newer_release.filter(|release| parse_version(release.version) > self.version_numbers());
        let remedy = newer_release.map_or_else(String::new, |release| {
            format!(
                ". To use a newer Go version, run `export {TOOLCHAIN_VARIABLE}=$(grader go install \
                 {})`",
                release.version
            )
        });
        let (wanted, version) = (format_version(wanted), &self.version);
        Some(format!("go.mod requires Go {wanted}, but the lab is built with {version}{remedy}"))
    }
}

/// Returns the `go` command that `GRADER_GO` specifies, or else the command that `setting`
/// specifies. Both may be the path of the command or its `GOROOT` folder.
pub(super) fn configured_go(setting: Option<&Path>) -> Option<PathBuf> {
    let variable = std::env::var_os(TOOLCHAIN_VARIABLE).filter(|value| !value.is_empty());
    let configured = variable.map(PathBuf::from).or_else(|| setting.map(Path::to_owned))?;
    let program = if configured.is_dir() { configured.join("bin/go") } else { configured };
    // Make a relative path absolute, because the command is started in another folder. A bare name
    // stays unchanged, and is looked up in `PATH`.
    let is_path = program.components().count() > 1;
    Some(std::path::absolute(&program).ok().filter(|_| is_path).unwrap_or(program))
}

/// Returns advice on how to make `grader` use a supported Go. `is_preferred` means that `grader`
/// would keep using the current toolchain even after `grader go install`. The advice must then set
/// `GRADER_GO`.
fn install_advice(is_preferred: bool) -> &'static str {
    if is_preferred {
        "Run `export GRADER_GO=$(grader go install)` to install and use a supported Go version"
    } else {
        "Run `grader go install` to install a supported Go version"
    }
}

/// Parses the numbers of a version string. Returns `[1, 25, 5]` for `1.25.5`, and `[1, 26]` for
/// `1.26rc1`.
pub(super) fn parse_version(version: &str) -> Vec<u32> {
    let mut parts = version.split(|letter: char| letter != '.' && !letter.is_ascii_digit());
    parts
        .next()
        .unwrap_or_default()
        .split('.')
        .take(3)
        .map_while(|part| part.parse().ok())
        .collect()
}

/// Formats version `numbers` with dots between them, such as `1.25.5`.
pub(super) fn format_version(numbers: &[u32]) -> String {
    numbers.iter().map(u32::to_string).collect::<Vec<_>>().join(".")
}

/// Returns a description of the toolchain that builds labs in Go, with its version and folder.
///
/// # Errors
/// Fails if there is no toolchain, or if the toolchain is too old.
pub fn found(settings: &GoSettings) -> Result<String> {
    let Toolchain { version, root, .. } = Toolchain::find(settings.toolchain.as_deref())?;
    Ok(format!("{version} in {}", root.display()))
}

/// Parses the minor number of a Go version. Returns 25 for both `go1.25.5` and
/// `devel go1.25-1a2b3c`.
fn parse_minor_version(version: &str) -> Option<u32> {
    let (_, after) = version.split_once("go1.")?;
    after.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn toolchain_check_accepts_only_go_1_25_or_newer() {
        for version in ["go1.25.5", "go1.26rc1", "devel go1.27-1a2b3c Mon"] {
            let toolchain = Toolchain {
                version: version.to_owned(),
                root: "/opt/my go".into(),
                is_configured: false,
            };
            let output = format!("{version}\n/opt/my go\n");
            assert_eq!(Toolchain::parse_and_validate(&output).expect(version), toolchain);
        }
        let old = Toolchain::parse_and_validate("go1.24.9\n/usr/lib/go\n");
        assert_eq!(old.expect_err("old").to_string(), "the Go version go1.24.9 is too old");
        assert!(Toolchain::parse_and_validate("").is_err());
    }

    #[test]
    fn missing_toolchain_error_suggests_the_install_command() {
        let stop = Toolchain::find(Some(Path::new("/nowhere/go"))).expect_err("not there");
        assert_eq!(stop.code, MACHINE);
        assert!(stop.message.contains("grader go install"), "{}", stop.message);
    }
}
