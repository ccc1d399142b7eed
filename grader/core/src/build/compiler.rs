//! Finds the Rust toolchain that builds the libraries and the submissions.

use std::env;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Once;

use protocol::{cut, harmless};

use super::cargo_memo::CargoMemo;
use super::packaged;
use crate::exit::{MACHINE, Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::plan::toolkit::Toolkit;
use crate::{machine, terminal};

/// Name of the file in which a package specifies its toolchain for rustup.
pub const TOOLCHAIN_FILE: &str = "rust-toolchain.toml";

/// The oldest Rust version that can compile the toolkit.
const MINIMUM_VERSION: &str = env!("CARGO_PKG_RUST_VERSION");

/// A Rust toolchain whose tools are called directly. This bypasses the rustup proxy, which would
/// read configuration files from the current folder.
#[derive(Clone, Debug)]
pub struct Compiler {
    /// The root folder of the toolchain.
    pub(crate) sysroot: PathBuf,
    /// The toolchain's rustup name, if the `rust-toolchain.toml` of a starter selected it.
    pub(super) rustup_name: Option<&'static str>,
}

impl Compiler {
    /// Returns the path of the toolchain's executable `name`.
    pub fn tool(&self, name: &str) -> PathBuf {
        self.sysroot.join("bin").join(name)
    }

    /// Returns the compiler's version, as `rustc --version` prints it.
    pub fn version(&self) -> Result<String> {
        let output = Command::new(self.tool("rustc")).arg("--version").output();
        let output = output.map_err(|error| machine::cannot_run_rust_tool("rustc", error))?;
        Ok(harmless::line(String::from_utf8_lossy(&output.stdout).trim()))
    }

    /// Returns an error with the remedy if this compiler is too old for the toolkit.
    pub fn check_version(&self) -> Result<()> {
        let line = self.version().unwrap_or_default();
        let Some(version) = line.split(' ').nth(1).filter(|version| is_too_old(version)) else {
            return Ok(());
        };
        Err(Stop::new(
            MACHINE,
            format!(
                "`grader` needs Rust {MINIMUM_VERSION} or later, but found Rust {version}. Run \
                 `rustup update`, or select a later version with `rustup default {}`",
                packaged::rust_version_to_install()
            ),
        ))
    }
}

/// Returns whether the Rust `version`, such as `1.95.0`, cannot compile the toolkit. Returns
/// `false` for a name such as `stable`.
pub fn is_too_old(version: &str) -> bool {
    let major_and_minor = |version: &str| {
        let mut numbers = version.split('.').map(str::parse::<u32>);
        Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
    };
    major_and_minor(version).is_some_and(|found| Some(found) < major_and_minor(MINIMUM_VERSION))
}

/// Finds the toolchain that the starter's `rust-toolchain.toml` selects. Falls back to the
/// toolchain that cargo uses in the toolkit's folder.
pub fn find(toolkit: &Toolkit) -> Result<Compiler> {
    static WARNED: Once = Once::new();
    let Some(version) = requested_version() else { return query_toolchain(toolkit, None) };
    query_toolchain(toolkit, Some(version)).or_else(|_| {
        let default_compiler = query_toolchain(toolkit, None)?;
        WARNED.call_once(|| {
            terminal::warn(&format!(
                "{TOOLCHAIN_FILE} specifies Rust {version}, but this version is not installed. The \
                 grader uses a different Rust version instead. To install Rust {version}, run \
                 `rustup toolchain install {version}`"
            ));
        });
        Ok(default_compiler)
    })
}

/// Returns the Rust version that built the grader's release archive, if the nearest
/// `rust-toolchain.toml` requests exactly that version. Any other toolchain in that file is
/// ignored, because the file may belong to a submission and could specify an arbitrary program.
fn requested_version() -> Option<&'static str> {
    let is_overridden =
        ["RUSTC", "RUSTUP_TOOLCHAIN"].iter().any(|name| env::var_os(name).is_some());
    let version = packaged::rust_version().filter(|_| !is_overridden)?;
    let current_dir = env::current_dir().ok()?;
    let file = current_dir
        .ancestors()
        .map(|ancestor| ancestor.join(TOOLCHAIN_FILE))
        .find(|file| file.exists())?;
    let bytes = files::bytes(&file, SETTINGS_CAP, Links::Followed).ok()?;
    let table: toml::Table = files::decoded(&bytes).0.parse().ok()?;
    (table.get("toolchain")?.get("channel")?.as_str()? == version).then_some(version)
}

/// Asks `rustc` for the location of the rustup toolchain `rustup_name`, or of the default toolchain
/// if `rustup_name` is `None`.
fn query_toolchain(toolkit: &Toolkit, rustup_name: Option<&'static str>) -> Result<Compiler> {
    let rustc = env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    let mut command = Command::new(&rustc);
    command.args(["--print", "sysroot"]).current_dir(toolkit.root());
    if let Some(name) = rustup_name {
        command.envs([("RUSTUP_TOOLCHAIN", name), ("RUSTUP_AUTO_INSTALL", "0")]);
    }
    // Starting rustup and the compiler takes as long as a short run, so cache the result. Other
    // programs are always asked, because the files that determine their answer are unknown.
    let Some((proxy, home)) = find_rustup(rustc.as_ref()) else {
        return Ok(Compiler { sysroot: run_sysroot_query(&mut command)?, rustup_name });
    };
    let memo = CargoMemo::new(&command, toolkit, &proxy);
    if let Some((cached_home, sysroot)) = memo.load::<(PathBuf, PathBuf)>()
        && cached_home == home
    {
        return Ok(Compiler { sysroot, rustup_name });
    }
    let compiler = Compiler { sysroot: run_sysroot_query(&mut command)?, rustup_name };
    let mut inputs = vec![home.join("settings.toml"), home.join("toolchains")];
    for folder in toolkit.root().ancestors() {
        inputs.extend([folder.join(TOOLCHAIN_FILE), folder.join("rust-toolchain")]);
    }
    memo.store((&home, &compiler.sysroot), inputs, &[], vec![compiler.tool("rustc")]);
    Ok(compiler)
}

/// If the command `rustc` starts rustup's proxy, returns the path of the proxy and rustup's home
/// folder. The proxy is a link to the file `rustup` in the same folder.
fn find_rustup(rustc: &Path) -> Option<(PathBuf, PathBuf)> {
    let path = env::var_os("PATH")?;
    let proxy =
        env::split_paths(&path).map(|folder| folder.join(rustc)).find(|file| file.is_file())?;
    let inode = |file: &Path| Some(file.metadata().ok()?.ino());
    let home = env::var_os("RUSTUP_HOME").map(PathBuf::from);
    let home = home.or_else(|| Some(env::home_dir()?.join(".rustup")))?;
    let is_rustup = inode(&proxy)? == inode(&proxy.with_file_name("rustup"))?;
    (is_rustup && home.join("settings.toml").is_file()).then_some((proxy, home))
}

/// Runs `command`, which is `rustc --print sysroot`, and returns the printed folder.
fn run_sysroot_query(command: &mut Command) -> Result<PathBuf> {
    let to_error = |reason: String| machine::cannot_run_rust_tool("rustc", reason);
    let output = command.output().map_err(|error| to_error(error.to_string()))?;
    let sysroot = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    if !output.status.success() || sysroot.is_empty() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        return Err(to_error(format!(
            "`rustc --print sysroot` failed ({}): {}",
            output.status,
            stderr.trim()
        )));
    }
    if !Path::new(&sysroot).join("bin/rustc").is_file() {
        return Err(to_error(format!(
            "`rustc --print sysroot` printed `{}`, which is not the folder of a Rust toolchain",
            cut(&harmless::line(&sysroot))
        )));
    }
    Ok(PathBuf::from(sysroot))
}
