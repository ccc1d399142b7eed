//! Unpacks the compiled crates that a prebuilt `grader` contains, so that cargo need not build
//! them.
//!
//! rustc can only load crates that were built by exactly the same compiler. With any other
//! compiler, cargo builds the crates from the toolkit's sources.

use std::fs::File;
use std::io::BufReader;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use protocol::{cut, harmless};
use zip::ZipArchive;

use super::{CRATES_FOLDER, entry_path, open_archive, unpack_entry, unpack_folder};
use crate::build::cargo::BuildOutputs;
use crate::build::cargo_memo::CargoMemo;
use crate::build::compiler::Compiler;
use crate::build::names::HARNESS;
use crate::build::rustc::{extern_arguments, option, path_argument};
use crate::plan::toolkit::Toolkit;
use crate::terminal::{self, Activity};

/// Name of the zip entry that lists the compiled crates. It contains a [`BuildOutputs`] as JSON,
/// with relative paths.
pub(super) const INDEX_FILE: &str = "index.json";

/// Unpacks and returns the prebuilt crates and judge. Returns `None` if there are none, or if they
/// are incompatible with `toolkit`, `compiler` or this machine.
pub(in crate::build) fn unpack_if_compatible(
    toolkit: &Toolkit,
    compiler: &Compiler,
) -> Option<BuildOutputs> {
    let judge = super::unpacked_judge(toolkit)?;
    let archive = archive_with_crates()?;
    let folder = unpack_folder(toolkit).join(CRATES_FOLDER);
    let rustc = compiler.tool("rustc");
    let mut cache_key = Command::new(&rustc);
    cache_key.args([&folder, toolkit.root()]);
    let memo = CargoMemo::new(&cache_key, toolkit, &rustc);
    if let Some(built) = memo.load() {
        return Some(built);
    }
    if compiler.version().ok().as_deref() != super::rustc_version() {
        return None;
    }
    let mut activity = Activity::new("unpacking the precompiled Rust libraries".to_owned());
    activity.waits("this step is needed only once");
    let unpacked = unpack_all(archive, &folder, toolkit);
    let loaded = unpacked.and_then(|built| check_loadable(&rustc, &built, &folder).map(|()| built));
    drop(activity);
    match loaded {
        Ok(mut built) => {
            built.executables.push(("judge".to_owned(), judge.to_owned()));
            memo.store(&built, Vec::new(), &[], built.library_and_metadata_files());
            Some(built)
        }
        // Print no warning if the cache is full or read-only. The build from source, which comes
        // next, reports the problem with the cache.
        Err(_) if grader_base::cache::check().is_err() => None,
        Err(error) => {
            terminal::warn(&format!(
                "cannot use the precompiled libraries in `grader`: {error}. The libraries will be \
                 built from source instead"
            ));
            None
        }
    }
}

/// Returns a hint on how to switch to the compiler that can use the prebuilt crates. Returns `None`
/// if there are no prebuilt crates, or if `compiler` already has the right version.
pub fn compiler_switch_hint(compiler: &Compiler) -> Option<String> {
    archive_with_crates()?;
    let wanted = super::rust_version()?;
    (Some(&*compiler.version().ok()?) != super::rustc_version()).then(|| {
        format!(
            "the precompiled libraries in `grader` work only with Rust {wanted} from rustup. To \
             avoid building these libraries, run `rustup default {wanted}`, or set that version in \
             your package's `rust-toolchain.toml`"
        )
    })
}

/// Opens the zip archive in this executable, if it contains the compiled crates.
fn archive_with_crates() -> Option<ZipArchive<File>> {
    open_archive()
        .ok()?
        .filter(|zip| zip.index_for_name(&(entry_path(CRATES_FOLDER) + INDEX_FILE)).is_some())
}

fn unpack_all(
    mut archive: ZipArchive<File>,
    folder: &Path,
    toolkit: &Toolkit,
) -> Result<BuildOutputs> {
    let prefix = entry_path(CRATES_FOLDER);
    let index = archive.by_name(&format!("{prefix}{INDEX_FILE}"))?;
    let mut built: BuildOutputs = serde_json::from_reader(BufReader::new(index))?;
    for library in &mut built.libraries {
        let metadata = library.file.with_extension("rmeta");
        let entry_name = |file: &Path| format!("{prefix}{}", file.display());
        if archive.index_for_name(&entry_name(&metadata)).is_some() {
            unpack_entry(&mut archive, &entry_name(&metadata), &folder.join(&metadata))?;
        }
        unpack_entry(&mut archive, &entry_name(&library.file), &folder.join(&library.file))?;
        library.file = folder.join(&library.file);
        library.manifest = toolkit.root().join(&library.manifest);
    }
    Ok(built)
}

/// Checks that `rustc` can load the prebuilt crates. Loading fails if `rustc` is a different build
/// of the same version, or if the system's C library is too old for the procedural macros.
fn check_loadable(rustc: &Path, built: &BuildOutputs, folder: &Path) -> Result<()> {
    let harness = built
        .find_library(HARNESS, None)
        .context("the library that contains the test suites is missing")?;
    let scratch = tempfile::tempdir_in(folder)?;
    std::fs::write(scratch.path().join("probe.rs"), "extern crate harness;")?;
    let output = Command::new(rustc)
        .args(["probe.rs", "--crate-type=lib", "--emit=metadata"])
        .args(option("-L", path_argument("dependency", folder)))
        .args(extern_arguments(HARNESS, &harness.file))
        .current_dir(&scratch)
        .stdin(Stdio::null())
        .output()?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    let reason =
        stderr.lines().next().unwrap_or("the Rust compiler cannot load the precompiled libraries");
    ensure!(output.status.success(), "{}", cut(&harmless::line(reason)));
    Ok(())
}
