//! Selects the Go toolchain for building a server that speaks JSON lines. Such a server does not
//! need the patched Go runtime.

use std::fs;
use std::path::{Path, PathBuf};

use confine::files::Links;
use confine::walk::Walk;
use regex_lite::Regex;

use super::install;
use super::module::GO_MOD;
use super::toolchain::{Toolchain, configured_go, format_version, parse_version};
use crate::exit::Result;
use crate::files::{self, SETTINGS_CAP};

/// Minimum minor version of Go that can compile the toolkit's Go library for servers.
const MIN_MINOR_VERSION: u32 = 22;

/// Returns the `bin` folder of the Go toolchain to use for servers, or `None` to use the `go` in
/// `PATH`.
///
/// `GRADER_GO` has the highest priority, followed by `setting`. The toolchain from
/// `grader go install` is used if `PATH` has no sufficiently new Go.
///
/// # Errors
/// Fails if the selected toolchain does not run.
pub fn commands(setting: Option<&Path>) -> Result<Option<PathBuf>> {
    let is_new_enough = |go: Toolchain| go.minor_version() >= Some(MIN_MINOR_VERSION);
    let is_needed =
        |_: &PathBuf| !Toolchain::query_any_version("go".as_ref()).is_ok_and(is_new_enough);
    let go = configured_go(setting).or_else(|| install::installed_go().filter(is_needed));
    go.map(|go| Ok(Toolchain::query_any_version(&go)?.root.join("bin"))).transpose()
}

/// Lowers the Go version in each `go.mod` and `go.work` below `copy` (a copy of a submission) to
/// the version of the command `go`.
///
/// `go mod init` writes the version of the student's machine, and an older `go` would reject such a
/// module. If a version was lowered, returns a note to show if the build fails.
pub fn fit(copy: &Path, go: &Path) -> Option<String> {
    let toolchain = Toolchain::query_any_version(go).ok()?;
    let toolchain_version =
        Some(toolchain.version_numbers()).filter(|version| version.len() > 1)?;
    let directive = Regex::new(r"(?m)^[ \t]*go[ \t]+(\d[\w.]*)").expect("valid");
    let lower_version = |file: &Path| {
        let text = files::text(file, SETTINGS_CAP, Links::Refused).ok()?;
        let wanted = Some(parse_version(&directive.captures(&text)?[1]))
            .filter(|version| *version > toolchain_version)?;
        fs::write(
            file,
            &*directive.replace(&text, format!("go {}", format_version(&toolchain_version))),
        )
        .ok()?;
        Some(wanted)
    };
    let files = Walk::new(copy, Links::Refused).flatten().map(|entry| entry.path);
    let modules = files.filter(|file| file.ends_with(GO_MOD) || file.ends_with("go.work"));
    toolchain.newer_version_note(&modules.filter_map(|file| lower_version(&file)).max()?)
}
