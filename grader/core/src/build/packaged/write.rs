//! Makes copies of this command with other parts in its zip.

use std::fs::{self, File};
use std::io::{self, Cursor, Write};
use std::path::PathBuf;

use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipArchive, ZipWriter};

use super::crates::INDEX;
use super::{CRATES, JUDGE, OWN_EXECUTABLE, RUSTC, archive, path_of};
use crate::build::cargo::{Artifact, Built};
use crate::build::prebuilt::{CONTRACTS, Prebuilt};
use crate::plan::toolkit::Toolkit;

/// Returns this command with the judge and the crates of `prebuilt`, which has both sides.
pub fn with_all(prebuilt: &Prebuilt, toolkit: &Toolkit, compress: bool) -> io::Result<Vec<u8>> {
    let mut zip = begin(archive()?.as_mut())?;
    let method = if compress { CompressionMethod::Deflated } else { CompressionMethod::Stored };
    let options = SimpleFileOptions::default().compression_method(method);
    let mut add = |part: &str, contents: &[u8]| {
        zip.start_file(path_of(part), options)?;
        zip.write_all(contents)
    };
    add(JUDGE, &fs::read(&prebuilt.suites().judge)?)?;
    let version = prebuilt.compiler.version().map_err(|stop| io::Error::other(stop.message))?;
    add(RUSTC, version.as_bytes())?;
    let mut index = Built::default();
    for library in linked(&prebuilt.built) {
        let file = PathBuf::from(library.file.file_name().unwrap_or_default());
        add(&format!("{CRATES}{}", file.display()), &fs::read(&library.file)?)?;
        // Only the manifests of the toolkit's own crates are ever read.
        let manifest = library.manifest.strip_prefix(toolkit.root()).map(PathBuf::from);
        let manifest = manifest.unwrap_or_default();
        index.libraries.push(Artifact { manifest, file, ..library.clone() });
    }
    add(&format!("{CRATES}{INDEX}"), &serde_json::to_vec(&index)?)?;
    Ok(zip.finish()?.into_inner())
}

/// Returns this command without its crates. The same command always gives the same bytes.
pub fn without_crates() -> io::Result<Vec<u8>> {
    let prefix = path_of(CRATES);
    let has_crates =
        |zip: &ZipArchive<File>| zip.index_for_name(&(prefix.clone() + INDEX)).is_some();
    let Some(mut own) = archive()?.filter(has_crates) else { return fs::read(OWN_EXECUTABLE) };
    let mut zip = begin(Some(&mut own))?;
    for part in [JUDGE, RUSTC] {
        zip.raw_copy_file(own.by_name(&path_of(part))?)?;
    }
    Ok(zip.finish()?.into_inner())
}

/// Begins an empty zip behind this command's code. `own` is the zip that it has now.
fn begin(own: Option<&mut ZipArchive<File>>) -> io::Result<ZipWriter<Cursor<Vec<u8>>>> {
    let mut code = fs::read(OWN_EXECUTABLE)?;
    if let Some(own) = own {
        code.truncate(own.by_index_raw(0)?.header_start() as usize);
    }
    let mut command = Cursor::new(code);
    command.set_position(command.get_ref().len() as u64);
    Ok(ZipWriter::new(command))
}

/// The libraries and macros that programs may need. Where those libraries are optimized, the others
/// have served only macros and build scripts.
fn linked(built: &Built) -> impl Iterator<Item = &Artifact> {
    let is_optimized = built.find(CONTRACTS, None).is_some_and(|library| library.optimized);
    built.libraries.iter().filter(move |library| {
        !is_optimized || library.optimized || library.file.extension() == Some("so".as_ref())
    })
}
