//! The judge that a prebuilt `grader` brings along.
//!
//! `.ci/release` appends it to the executable as a zip, so every copy of the command has it. Its
//! path in the zip names the toolkit that it was built from.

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

/// Whether this command brings a judge.
pub(crate) fn is_present() -> bool {
    matches!(archive(), Ok(Some(_)))
}

/// Whether this command was packaged with a judge that is gone. If so, the user is told, once.
pub(crate) fn warn_if_lost() -> bool {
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
        let file = toolkit.target().join("grader/packaged").join(embedded::name()).join("judge");
        if let Err(why) = unpack(archive, &file).and_then(|()| start(&file)) {
            terminal::warn(&format!("the prebuilt judge is not used, so Rust builds one: {why}"));
            return None;
        }
        Some(file)
    };
    JUDGE.get_or_init(find).as_deref()
}

/// The zip at the end of this command, if there is one. It fails if the command cannot be read.
fn archive() -> io::Result<Option<ZipArchive<File>>> {
    let mut command = File::open("/proc/self/exe")?;
    // Without this check, the reader would search the whole executable.
    let mut signature = [0; 4];
    command.seek(SeekFrom::End(-END.0))?;
    command.read_exact(&mut signature)?;
    Ok(if signature == END.1 { ZipArchive::new(command).ok() } else { None })
}

/// Writes the judge to `file`, unless it is there and undamaged.
fn unpack(mut archive: ZipArchive<File>, file: &Path) -> anyhow::Result<()> {
    let name = format!("{}/release/judge", embedded::name());
    ensure!(archive.index_for_name(&name).is_some(), "it is for another toolkit");
    let mut judge = archive.by_name(&name)?;
    if checksum(file).is_ok_and(|sum| sum == judge.crc32()) {
        return Ok(());
    }
    let folder = file.parent().unwrap_or(file);
    fs::create_dir_all(folder)?;
    let mut new = tempfile::NamedTempFile::new_in(folder)?;
    io::copy(&mut judge, &mut new)?;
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
