//! Reads the files that a prebuilt `grader` carries in a zip archive at the end of its executable.
//!
//! | path in the zip, below the toolkit's name | contents |
//! | --- | --- |
//! | `release/judge` | the judge executable |
//! | `rustc` | the version of the compiler that built the judge and the crates |
//! | `crates/` | the compiled [crates] that submissions are linked to |
//!
//! The module [`write`](mod@write) creates such executables. Every packaged executable contains the
//! judge. The executables in starters and autograders omit the crates, which are larger than
//! everything else together.

pub mod crates;
pub mod write;

use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Once, OnceLock};

use anyhow::ensure;
use flate2::CrcReader;
use zip::ZipArchive;

use super::cache;
use crate::embedded;
use crate::memo::Memo;
use crate::plan::toolkit::Toolkit;
use crate::terminal;

/// Length in bytes and signature of the end-of-central-directory record, which ends a zip archive
/// that has no comment.
const ZIP_END_RECORD: (i64, [u8; 4]) = (22, *b"PK\x05\x06");

const OWN_EXECUTABLE: &str = "/proc/self/exe";

const UNPACKED_JUDGE: &str = "release/judge";
const RUSTC_ENTRY: &str = "rustc";
const CRATES_FOLDER: &str = "crates/";

/// Returns the full path in the zip archive of `part`, such as `JUDGE_PATH`.
fn entry_path(part: &str) -> String {
    format!("{}/{part}", embedded::folder_name())
}

/// Returns the version of the compiler that built the release archive, as `rustc --version` prints
/// it. Returns `None` if this executable is not packaged.
fn rustc_version() -> Option<&'static str> {
    static VERSION: OnceLock<Option<String>> = OnceLock::new();
    let read =
        || io::read_to_string(open_archive().ok()??.by_name(&entry_path(RUSTC_ENTRY)).ok()?).ok();
    VERSION.get_or_init(read).as_deref()
}

/// Returns the Rust version that built the release archive, in rustup's format: `1.100.1`.
pub fn rust_version() -> Option<&'static str> {
    rustc_version()?.split(' ').nth(1)
}

/// Returns the Rust version to install on other machines. This is the version that built the
/// release archive, or the minimum supported version if this executable is not packaged.
pub fn rust_version_to_install() -> &'static str {
    rust_version().unwrap_or(env!("CARGO_PKG_RUST_VERSION"))
}

/// Returns `true` if this executable contains a prebuilt judge.
pub fn has_packaged_judge() -> bool {
    matches!(open_archive(), Ok(Some(_)))
}

/// Returns `true` if this executable was released with a prebuilt judge but has lost it, for
/// example through `strip`. In that case, the first call prints a warning.
pub fn warn_if_judge_lost() -> bool {
    static WARN_ONCE: Once = Once::new();
    // Only the script `.ci/release` sets the `TOOLKIT_PACKAGED` environment variable.
    let is_lost = option_env!("TOOLKIT_PACKAGED").is_some() && matches!(open_archive(), Ok(None));
    if is_lost {
        WARN_ONCE.call_once(|| {
            terminal::warn(
                "the prebuilt test program is missing from this `grader` executable. `strip` and \
                 `install -s` remove that program. Copy `grader` from the release archive again \
                 with `cp`",
            );
        });
    }
    is_lost
}

/// Unpacks the prebuilt judge and returns its path. Returns `None` if there is no prebuilt judge,
/// if `toolkit` differs from the embedded sources, or if the judge cannot be unpacked or started on
/// this machine. The result is cached, because a process uses only one toolkit.
pub(super) fn unpacked_judge(toolkit: &Toolkit) -> Option<&'static Path> {
    static UNPACKED_JUDGE: OnceLock<Option<PathBuf>> = OnceLock::new();
    let find = || {
        if warn_if_judge_lost() {
            return None;
        }
        let sources_match = || toolkit.is_embedded || embedded::matches_folder(toolkit.root());
        let archive = open_archive().ok()?.filter(|_| sources_match())?;
        let file = unpack_folder(toolkit).join("judge");
        if let Err(error) = unpack_judge(archive, &file).and_then(|()| check_judge_starts(&file)) {
            cache::restart_if_programs_are_damaged();
            // Skip the warning below if the cache is full or read-only, because installing Rust
            // would not help. The build from source, which comes next, reports the problem with the
            // cache.
            cache::check().ok()?;
            terminal::warn(&format!(
                "cannot use the prebuilt test program in `grader`: {error}. The test program will \
                 be built from source instead, which needs Rust"
            ));
            return None;
        }
        Some(file)
    };
    UNPACKED_JUDGE.get_or_init(find).as_deref()
}

/// Returns the folder into which the prebuilt judge and crates are unpacked.
fn unpack_folder(toolkit: &Toolkit) -> PathBuf {
    let folder = toolkit.cache_root().join("packaged").join(embedded::folder_name());
    cache::hold_until_exit(&folder);
    folder
}

/// Opens the zip archive at the end of this executable. Returns `None` if there is no archive, and
/// an error if the executable cannot be read.
fn open_archive() -> io::Result<Option<ZipArchive<File>>> {
    let mut executable = File::open(OWN_EXECUTABLE)?;
    // Check the zip signature first. If there is no archive, `ZipArchive::new` would otherwise
    // search the whole executable.
    let mut signature = [0; 4];
    executable.seek(SeekFrom::End(-ZIP_END_RECORD.0))?;
    executable.read_exact(&mut signature)?;
    Ok(if signature == ZIP_END_RECORD.1 { ZipArchive::new(executable).ok() } else { None })
}

fn unpack_judge(mut archive: ZipArchive<File>, file: &Path) -> anyhow::Result<()> {
    let name = entry_path(UNPACKED_JUDGE);
    ensure!(
        archive.index_for_name(&name).is_some(),
        "the test program was built for a different version of the toolkit"
    );
    let expected_checksum = archive.by_name(&name)?.crc32();
    let memo = Memo::new(file.with_extension("json"));
    if memo.load() != Some(expected_checksum) {
        unpack_entry(&mut archive, &name, file)?;
        memo.store(expected_checksum, Vec::new(), vec![file.to_owned()]);
    }
    drop(cache::track_program(file));
    Ok(())
}

/// Extracts the zip entry `name` to `file`, unless `file` already has the right checksum.
fn unpack_entry(archive: &mut ZipArchive<File>, name: &str, file: &Path) -> anyhow::Result<()> {
    let entry = archive.by_name(name)?;
    if checksum(file).is_ok_and(|sum| sum == entry.crc32()) {
        // Ignore errors, because a read-only cache can still provide the file.
        let _ = cache::record_checksum(file);
        return Ok(());
    }
    fs::create_dir_all(file.parent().unwrap_or(file))?;
    grader_base::files::replace(file, entry, 0o755)?;
    Ok(cache::record_checksum(file)?)
}

fn checksum(file: &Path) -> io::Result<u32> {
    let mut reader = CrcReader::new(File::open(file)?);
    io::copy(&mut reader, &mut io::sink())?;
    Ok(reader.crc().sum())
}

/// Checks that the prebuilt judge starts on this machine. Unlike `grader`, the judge is linked to
/// the system's C library, which may be too old.
fn check_judge_starts(judge: &Path) -> anyhow::Result<()> {
    let output = Command::new(judge).args(["list", "--help"]).env_clear().output()?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    ensure!(
        output.status.success(),
        "{}",
        stderr.lines().next().unwrap_or("the test program does not start on this machine")
    );
    Ok(())
}
