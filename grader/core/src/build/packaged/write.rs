//! Creates copies of the `grader` executable with different contents in the appended zip archive.

use std::fs::{self, File};
use std::io::{self, Cursor, Write};
use std::path::PathBuf;

use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipArchive, ZipWriter};

use super::crates::INDEX_FILE;
use super::{CRATES_FOLDER, OWN_EXECUTABLE, RUSTC_ENTRY, UNPACKED_JUDGE, entry_path, open_archive};
use crate::build::cargo::{Artifact, BuildOutputs};
use crate::build::libraries::metadata_file;
use crate::build::names::CONTRACTS;
use crate::build::prebuilt::Prebuilt;
use crate::plan::toolkit::Toolkit;

/// Returns the bytes of this executable, with the judge (the program that runs the tests) and the
/// compiled crates of `prebuilt` appended. `prebuilt` must include the judge and the suites. The
/// crates that a server links to are not enough.
pub fn with_judge_and_crates(
    prebuilt: &Prebuilt,
    toolkit: &Toolkit,
    compress: bool,
) -> io::Result<Vec<u8>> {
    let mut zip = start_archive(open_archive()?.as_mut())?;
    let method = if compress { CompressionMethod::Deflated } else { CompressionMethod::Stored };
    let options = SimpleFileOptions::default().compression_method(method);
    let mut add = |part: &str, contents: &[u8]| {
        zip.start_file(entry_path(part), options)?;
        zip.write_all(contents)
    };
    let judge = prebuilt.judge().map_err(|stop| io::Error::other(stop.message))?;
    add(UNPACKED_JUDGE, &fs::read(judge)?)?;
    let version = prebuilt.compiler.version().map_err(|stop| io::Error::other(stop.message))?;
    add(RUSTC_ENTRY, version.as_bytes())?;
    let mut index = BuildOutputs::default();
    for library in linked_artifacts(&prebuilt.outputs) {
        let file = PathBuf::from(library.file.file_name().unwrap_or_default());
        let contents = fs::read(&library.file)?;
        add(&format!("{CRATES_FOLDER}{}", file.display()), &contents)?;
        // To save space, omit the metadata file if the library contains the same metadata.
        if let Some(metadata) = metadata_file(&library.file).map(fs::read).transpose()?
            && memchr::memmem::find(&contents, &metadata).is_none()
        {
            add(&format!("{CRATES_FOLDER}{}", file.with_extension("rmeta").display()), &metadata)?;
        }
        // A manifest outside the toolkit gets an empty path, because only the manifests of the
        // toolkit's own crates are ever read.
        let manifest = library.manifest.strip_prefix(toolkit.root()).map(PathBuf::from);
        let manifest = manifest.unwrap_or_default();
        index.libraries.push(Artifact { manifest, file, ..library.clone() });
    }
    add(&format!("{CRATES_FOLDER}{INDEX_FILE}"), &serde_json::to_vec(&index)?)?;
    Ok(zip.finish()?.into_inner())
}

/// Returns the bytes of this executable without the compiled crates. The same executable always
/// produces the same bytes.
pub fn without_crates() -> io::Result<Vec<u8>> {
    let prefix = entry_path(CRATES_FOLDER);
    let has_crates =
        |zip: &ZipArchive<File>| zip.index_for_name(&(prefix.clone() + INDEX_FILE)).is_some();
    let Some(mut own_archive) = open_archive()?.filter(has_crates) else {
        return fs::read(OWN_EXECUTABLE);
    };
    let mut zip = start_archive(Some(&mut own_archive))?;
    for part in [UNPACKED_JUDGE, RUSTC_ENTRY] {
        zip.raw_copy_file(own_archive.by_name(&entry_path(part))?)?;
    }
    Ok(zip.finish()?.into_inner())
}

/// Starts an empty zip archive after a copy of this executable's code. `own_archive` is the archive
/// that the executable currently has, which is left out of the copy.
fn start_archive(
    own_archive: Option<&mut ZipArchive<File>>,
) -> io::Result<ZipWriter<Cursor<Vec<u8>>>> {
    let mut code = fs::read(OWN_EXECUTABLE)?;
    if let Some(own_archive) = own_archive {
        code.truncate(own_archive.by_index_raw(0)?.header_start() as usize);
    }
    let mut executable = Cursor::new(code);
    executable.set_position(executable.get_ref().len() as u64);
    Ok(ZipWriter::new(executable))
}

/// Returns the libraries and procedural macros that a program may need. In an optimized build, the
/// unoptimized libraries are skipped, because only macros and build scripts used them.
fn linked_artifacts(built: &BuildOutputs) -> impl Iterator<Item = &Artifact> {
    let is_optimized = built.find_library(CONTRACTS, None).is_some_and(|library| library.optimized);
    built.libraries.iter().filter(move |library| {
        !is_optimized || library.optimized || library.file.extension() == Some("so".as_ref())
    })
}
