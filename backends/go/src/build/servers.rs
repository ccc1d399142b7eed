//! The Go that builds a server, which speaks JSON lines and needs nothing of our runtime.

use std::fs;
use std::path::{Path, PathBuf};

use confine::files::Links;
use confine::walk::Walk;
use regex_lite::Regex;

use super::install;
use super::module::MODULE;
use super::toolchain::{Toolchain, dotted, named, numbers};
use crate::exit::Result;
use crate::files::{self, SETTINGS_CAP};

/// The first version that compiles our library for servers.
const LEAST_MINOR: u32 = 22;

/// The folder with the `go` that is used in place of the one in `PATH`: the one that `GRADER_GO` or
/// the `setting` names, or else the installed one if `PATH` has none that will do.
///
/// # Errors
/// When the named one does not work.
pub fn commands(setting: Option<&Path>) -> Result<Option<PathBuf>> {
    let will_do = |go: Toolchain| go.minor() >= Some(LEAST_MINOR);
    let is_needed = |_: &PathBuf| !Toolchain::of_any_version("go".as_ref()).is_ok_and(will_do);
    let go = named(setting).or_else(|| install::installed().filter(is_needed));
    go.map(|go| Ok(Toolchain::of_any_version(&go)?.root.join("bin"))).transpose()
}

/// Makes the modules in `copy`, a submission's, ask for no newer Go than the command `go` is, which
/// would refuse them: `go mod init` writes the version of the student's machine. If one did, this
/// returns a remark for a build that fails.
pub fn fit(copy: &Path, go: &Path) -> Option<String> {
    let toolchain = Toolchain::of_any_version(go).ok()?;
    let own = Some(toolchain.numbers()).filter(|own| own.len() > 1)?;
    let directive = Regex::new(r"(?m)^[ \t]*go[ \t]+(\d[\w.]*)").expect("valid");
    let lower = |file: &Path| {
        let text = files::text(file, SETTINGS_CAP, Links::Refused).ok()?;
        let wanted = Some(numbers(&directive.captures(&text)?[1])).filter(|it| *it > own)?;
        fs::write(file, &*directive.replace(&text, format!("go {}", dotted(&own)))).ok()?;
        Some(wanted)
    };
    let files = Walk::new(copy, Links::Refused).flatten().map(|entry| entry.path);
    let modules = files.filter(|file| file.ends_with(MODULE) || file.ends_with("go.work"));
    toolchain.remark_on_newer(&modules.filter_map(|file| lower(&file)).max()?)
}
