//! What a prebuilt `grader` brings along, in a zip at the end of its executable.
//!
//! | path in the zip, below the toolkit's name | what |
//! | --- | --- |
//! | `release/judge` | the judge |
//! | `rustc` | the version of the compiler that built it and the crates |
//! | `crates/` | the compiled [crates] that submissions are linked to |
//!
//! [`write`](mod@write) makes such executables. Every copy has the judge. Those in starters and
//! autograders lack the crates, which are larger than all the rest.

pub mod crates;
pub mod write;

use std::fs::{self, File, Permissions};
use std::io::{self, Read, Seek, SeekFrom};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Once, OnceLock};

use anyhow::ensure;
use flate2::CrcReader;
use zip::ZipArchive;

use crate::plan::embedded;
use crate::plan::toolkit::Toolkit;
use crate::terminal;

/// The length and the signature of the record that ends a zip without a comment.
const END: (i64, [u8; 4]) = (22, *b"PK\x05\x06");

const OWN_EXECUTABLE: &str = "/proc/self/exe";

const JUDGE: &str = "release/judge";
const RUSTC: &str = "rustc";
const CRATES: &str = "crates/";

/// The path of one of the parts above in the zip.
fn path_of(part: &str) -> String {
    format!("{}/{part}", embedded::name())
}

/// The compiler of the release archive, as `rustc --version` prints it.
fn compiler() -> Option<&'static str> {
    static VERSION: OnceLock<Option<String>> = OnceLock::new();
    let read = || io::read_to_string(archive().ok()??.by_name(&path_of(RUSTC)).ok()?).ok();
    VERSION.get_or_init(read).as_deref()
}

/// The version of that compiler as rustup names it: `1.95.0`.
pub fn rust_version() -> Option<&'static str> {
    compiler()?.split(' ').nth(1)
}

/// The Rust that other machines install: that of the release archive, or else the oldest that
/// works.
pub fn rust_for_machines() -> &'static str {
    rust_version().unwrap_or(env!("CARGO_PKG_RUST_VERSION"))
}

/// Whether this command brings a judge.
pub fn is_present() -> bool {
    matches!(archive(), Ok(Some(_)))
}

/// Whether this command was packaged with a judge that is gone. If so, the user is told, once.
pub fn warn_if_lost() -> bool {
    static TOLD: Once = Once::new();
    // Only `.ci/release` sets it.
    let is_lost = option_env!("TOOLKIT_PACKAGED").is_some() && matches!(archive(), Ok(None));
    if is_lost {
        TOLD.call_once(|| {
            terminal::warn(
                "this command has lost its judge, as after `strip` or `install -s`; copy it from \
                 the release archive again with `cp`",
            );
        });
    }
    is_lost
}

/// Returns the packaged judge, unpacked. `None` if there is none, `toolkit` has other sources, or
/// the judge does not start on this machine. A process has one toolkit, so the answer is kept.
pub(super) fn judge(toolkit: &Toolkit) -> Option<&'static Path> {
    static JUDGE: OnceLock<Option<PathBuf>> = OnceLock::new();
    let find = || {
        if warn_if_lost() {
            return None;
        }
        let fits = || toolkit.is_embedded || embedded::is_in(toolkit.root());
        let archive = archive().ok()?.filter(|_| fits())?;
        let file = folder_in(toolkit).join("judge");
        if let Err(why) = unpack_judge(archive, &file).and_then(|()| start(&file)) {
            terminal::warn(&format!("the prebuilt judge is not used, so Rust builds one: {why}"));
            return None;
        }
        Some(file)
    };
    JUDGE.get_or_init(find).as_deref()
}

/// The folder into which the parts are unpacked.
fn folder_in(toolkit: &Toolkit) -> PathBuf {
    toolkit.target().join("grader/packaged").join(embedded::name())
}

/// The zip at the end of this command, if there is one. It fails if the command cannot be read.
fn archive() -> io::Result<Option<ZipArchive<File>>> {
    let mut command = File::open(OWN_EXECUTABLE)?;
    // Without this check, the reader would search the whole executable.
    let mut signature = [0; 4];
    command.seek(SeekFrom::End(-END.0))?;
    command.read_exact(&mut signature)?;
    Ok(if signature == END.1 { ZipArchive::new(command).ok() } else { None })
}

fn unpack_judge(mut archive: ZipArchive<File>, file: &Path) -> anyhow::Result<()> {
    let name = path_of(JUDGE);
    ensure!(archive.index_for_name(&name).is_some(), "it is for another toolkit");
    unpack(&mut archive, &name, file)
}

/// Writes the entry `name` to `file`, unless it is there and undamaged.
fn unpack(archive: &mut ZipArchive<File>, name: &str, file: &Path) -> anyhow::Result<()> {
    let mut entry = archive.by_name(name)?;
    if checksum(file).is_ok_and(|sum| sum == entry.crc32()) {
        return Ok(());
    }
    let folder = file.parent().unwrap_or(file);
    fs::create_dir_all(folder)?;
    let mut new = tempfile::NamedTempFile::new_in(folder)?;
    io::copy(&mut entry, &mut new)?;
    new.as_file().set_permissions(Permissions::from_mode(0o755))?;
    // It is closed first: nobody can start a file that is open for writing.
    Ok(new.into_temp_path().persist(file)?)
}

fn checksum(file: &Path) -> io::Result<u32> {
    let mut reader = CrcReader::new(File::open(file)?);
    io::copy(&mut reader, &mut io::sink())?;
    Ok(reader.crc().sum())
}

/// Unlike the command, the judge is linked to the system's C library, which may be too old.
fn start(judge: &Path) -> anyhow::Result<()> {
    let ended = Command::new(judge).args(["list", "--help"]).env_clear().output()?;
    let said = String::from_utf8_lossy(&ended.stderr);
    ensure!(ended.status.success(), "{}", said.lines().next().unwrap_or("it does not start"));
    Ok(())
}
