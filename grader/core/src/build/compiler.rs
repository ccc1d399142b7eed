//! The Rust toolchain that builds the libraries and the submissions.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Once;

use protocol::{cut, harmless};

use super::packaged;
use crate::exit::Result;
use crate::files::{self, Links, SETTINGS_CAP};
use crate::plan::toolkit::Toolkit;
use crate::{machine, terminal};

/// The file in which a package tells rustup its toolchain.
pub const TOOLCHAIN_FILE: &str = "rust-toolchain.toml";

/// The toolchain, without the proxy in front of it, which obeys files in the current folder.
#[derive(Clone, Debug)]
pub struct Compiler {
    /// The toolchain's folder.
    pub(crate) sysroot: PathBuf,
    /// Its name for rustup, if a starter has selected it.
    pub(super) selected: Option<&'static str>,
}

impl Compiler {
    /// The path of one of its commands.
    pub fn tool(&self, name: &str) -> PathBuf {
        self.sysroot.join("bin").join(name)
    }

    /// Returns the compiler's version, as `rustc --version` prints it.
    pub fn version(&self) -> Result<String> {
        let answer = Command::new(self.tool("rustc")).arg("--version").output();
        let answer = answer.map_err(|error| machine::fault("cannot run rustc", error))?;
        Ok(harmless::line(String::from_utf8_lossy(&answer.stdout).trim()))
    }
}

/// Finds the toolchain that a starter selects, or else the one that cargo uses in the toolkit.
pub fn find(toolkit: &Toolkit) -> Result<Compiler> {
    static TOLD: Once = Once::new();
    let Some(version) = selected() else { return ask(toolkit, None) };
    ask(toolkit, Some(version)).or_else(|_| {
        let usual = ask(toolkit, None)?;
        TOLD.call_once(|| {
            terminal::warn(&format!(
                "{TOOLCHAIN_FILE} names Rust {version}, which is not installed, so another is \
                 used; type `rustup toolchain install {version}`"
            ));
        });
        Ok(usual)
    })
}

/// The release archive's version of Rust, if the current folder asks for it. No other toolchain is
/// taken from that file, since it may be a submission's and could name any program.
fn selected() -> Option<&'static str> {
    let is_chosen = ["RUSTC", "RUSTUP_TOOLCHAIN"].iter().any(|name| env::var_os(name).is_some());
    let version = packaged::rust_version().filter(|_| !is_chosen)?;
    let here = env::current_dir().ok()?;
    let file = here.ancestors().map(|up| up.join(TOOLCHAIN_FILE)).find(|file| file.exists())?;
    let bytes = files::bytes(&file, SETTINGS_CAP, Links::Followed).ok()?;
    let table: toml::Table = files::decoded(&bytes).0.parse().ok()?;
    (table.get("toolchain")?.get("channel")?.as_str()? == version).then_some(version)
}

/// Asks rustc for its toolchain, which is the `selected` one of rustup or else its default.
fn ask(toolkit: &Toolkit, selected: Option<&'static str>) -> Result<Compiler> {
    let rustc = env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    let failed = |why: String| machine::fault("cannot run rustc", why);
    let answer = Command::new(&rustc)
        .args(["--print", "sysroot"])
        .envs(
            selected
                .into_iter()
                .flat_map(|name| [("RUSTUP_TOOLCHAIN", name), ("RUSTUP_AUTO_INSTALL", "0")]),
        )
        .current_dir(toolkit.root())
        .output()
        .map_err(|error| failed(error.to_string()))?;
    let sysroot = String::from_utf8_lossy(&answer.stdout).trim().to_owned();
    if !answer.status.success() || sysroot.is_empty() {
        let said = String::from_utf8_lossy(&answer.stderr);
        return Err(failed(format!("it ended with {}: {}", answer.status, said.trim())));
    }
    if !Path::new(&sysroot).join("bin/rustc").is_file() {
        return Err(failed(format!(
            "it did not name a toolchain: {}",
            cut(&harmless::line(&sysroot))
        )));
    }
    Ok(Compiler { sysroot: PathBuf::from(sysroot), selected })
}
