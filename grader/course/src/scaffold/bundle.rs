//! Builds the archive from which another machine installs the grader. See also
//! `grader/build/all.sh`.

use std::io;
use std::path::Path;

use flate2::Compression;
use flate2::write::GzEncoder;

use crate::build::packaged;
use crate::embedded;
use crate::{cli, terminal};

/// Returns whether the running executable is a packaged release or statically linked, and can
/// therefore run on other machines.
pub(super) fn is_portable() -> bool {
    !packaged::warn_if_judge_lost()
        && (cfg!(target_feature = "crt-static") || packaged::has_packaged_judge())
}

/// Returns an archive that contains the toolkit's sources and their commit ID.
pub(super) fn source_archive() -> Vec<u8> {
    build_archive(None).expect("the embedded archive is whole")
}

/// Returns an archive like [`source_archive`], which also contains the running executable if that
/// is portable. The executable's precompiled crates are omitted, because they are too large for a
/// starter.
pub(super) fn archive_with_executable() -> Vec<u8> {
    if !is_portable() {
        return source_archive();
    }
    packaged::write::without_crates()
        .and_then(|command| build_archive(Some(command)))
        .unwrap_or_else(|error| {
            terminal::warn(&format!(
                "cannot copy the `grader` executable into the toolkit archive: {error}. Other \
                 machines will have to build `grader` from source"
            ));
            source_archive()
        })
}

fn build_archive(command: Option<Vec<u8>>) -> io::Result<Vec<u8>> {
    let commit = cli::commit().map(|commit| ("grader/COMMIT".into(), commit.into()));
    let files: Vec<_> = embedded::files()?.into_iter().chain(commit).collect();
    let sources = files.iter().map(|(path, contents)| (path.as_path(), &contents[..], 0o644));
    let command = command.as_deref().map(|bytes| (Path::new("bin/grader"), bytes, 0o755));
    pack_tar_gz(sources.chain(command))
}

/// Packs `files` into a gzip-compressed tar archive. Each file is given as its path, its contents
/// and its Unix mode.
pub(super) fn pack_tar_gz<'a>(
    files: impl Iterator<Item = (&'a Path, &'a [u8], u32)>,
) -> io::Result<Vec<u8>> {
    let mut tar = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::new(2)));
    for (path, contents, mode) in files {
        let mut header = tar::Header::new_ustar();
        header.set_size(contents.len() as u64);
        header.set_mode(mode);
        header.set_mtime(1);
        tar.append_data(&mut header, path, contents)?;
    }
    tar.into_inner()?.finish()
}

#[cfg(test)]
pub(super) mod tests;
