//! Removes the toolkit, build output and Git history from the students' archives inside a download.
//!
//! A download is unpacked into the grades folder, which would otherwise keep each student's archive
//! at its full size. A slimmed archive unpacks to the same files as the original. The download
//! itself is never changed.

use std::fs::{self, File};
use std::io::{self, BufReader, Read, Write};
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::bufread::MultiGzDecoder;
use flate2::write::GzEncoder;
use handin::clutter::is_toolkit_archive;
use handin::folders::files_below;
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

use super::archive::{self, EntryKind};
use super::content;
use super::extract::Extraction;
use super::shared::{MAX_SHARED_BYTES, SharedFiles};

/// An archive is rewritten only if at least this many of its bytes are not needed.
const MIN_UNUSED_BYTES: u64 = 1 << 20;

/// The facts about an archive entry that affect unpacking: its path, its kind, whether it is
/// executable, its modification time and its size.
type EntryFacts = (PathBuf, EntryKind, bool, i64, u64);

/// Removes the toolkit, build output and Git history from the archive `item`. If `item` is a
/// folder, does the same for the archives that a student uploaded into it. Returns the hash that
/// `item` had before, or `None` if nothing needs to be removed.
pub(crate) fn slim_item(item: &Path, store: &SharedFiles) -> Option<String> {
    let mut archives = if item.is_dir() { files_below(item) } else { vec![item.to_owned()] };
    // If the folder also contains other files, an archive may be part of the student's package.
    // Changing the archive would then change the hash that identifies the package.
    if !archives.iter().all(|file| archive::has_extension(file) || is_document(file)) {
        return None;
    }
    archives.retain(|file| {
        !is_toolkit_archive(file)
            && Extraction::unused_bytes(file).is_some_and(|bytes| bytes >= MIN_UNUSED_BYTES)
    });
    let original_hash = (!archives.is_empty()).then(|| content::hash(item));
    for file in archives {
        // After an error, the original archive stays. It only takes more space.
        let _ = slim_archive(&file, store);
    }
    original_hash
}

fn is_document(file: &Path) -> bool {
    super::kind::FileKind::detect(file) == super::kind::FileKind::Document
}

fn slim_archive(file: &Path, store: &SharedFiles) -> io::Result<()> {
    let draft = tempfile::NamedTempFile::new_in(file.with_file_name(""))?;
    if archive::is_zip(file) {
        copy_zip(file, draft.as_file(), store)?;
    } else {
        copy_tar_gz(file, draft.as_file(), store)?;
    }
    // Replace the original only if the copy lists the same needed entries. The `zip` and `tar`
    // crates may alter an unusual file name or header when they write the copy.
    if list_used_entries(file).is_some_and(|used| Some(used) == list_used_entries(draft.path())) {
        fs::set_permissions(&draft, file.metadata()?.permissions())?;
        draft.persist(file)?;
    }
    Ok(())
}

fn list_used_entries(file: &Path) -> Option<Vec<EntryFacts>> {
    let mut entries = Vec::new();
    let listing = archive::read(file, &mut |entry, _| {
        let archive::Entry { path, kind, is_executable, modified, size, .. } = entry;
        let size = if is_toolkit_archive(path) || *kind == EntryKind::Link { 0 } else { *size };
        if !Extraction::is_unused(path) {
            entries.push((path.clone(), *kind, *is_executable, *modified, size));
        }
        Ok(())
    });
    listing.ok().map(|()| entries)
}

/// Saves the `content` of a toolkit archive in `store`. Returns a short text that refers to the
/// saved file, and that replaces the toolkit archive in the upload.
fn to_reference(content: impl Read, mode: u32, store: &SharedFiles) -> io::Result<String> {
    let mut bytes = Vec::new();
    if content.take(MAX_SHARED_BYTES).read_to_end(&mut bytes)? as u64 == MAX_SHARED_BYTES {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    store.reference(&bytes, mode & 0o100 != 0)
}

fn copy_zip(from: &Path, to: &File, store: &SharedFiles) -> io::Result<()> {
    let mut original = ZipArchive::new(BufReader::new(File::open(from)?))?;
    let mut copy = ZipWriter::new(io::BufWriter::new(to));
    for index in 0..original.len() {
        let entry = original.by_index_raw(index)?;
        let name = entry.name()?.into_owned();
        let path = PathBuf::from(name.replace('\\', "/"));
        if entry.encrypted() {
            return Err(io::ErrorKind::Unsupported.into());
        } else if Extraction::is_unused(&path) {
            continue;
        }
        let mode = entry.unix_mode().unwrap_or(0o644);
        let options = SimpleFileOptions::default()
            .last_modified_time(entry.last_modified().unwrap_or_default())
            .unix_permissions(mode);
        if entry.is_symlink() {
            // Links are never unpacked, so their target does not matter.
            copy.add_symlink(name, "omitted", options)?;
        } else if is_toolkit_archive(&path) && entry.is_file() {
            drop(entry);
            let reference = to_reference(original.by_index(index)?, mode, store)?;
            copy.start_file(name, options)?;
            copy.write_all(reference.as_bytes())?;
        } else {
            copy.raw_copy_file(entry)?;
        }
    }
    copy.finish()?.flush()
}

fn copy_tar_gz(from: &Path, to: &File, store: &SharedFiles) -> io::Result<()> {
    let mut stream = BufReader::new(File::open(from)?);
    let is_compressed = io::BufRead::fill_buf(&mut stream)?.starts_with(&[0x1f, 0x8b]);
    let stream: Box<dyn Read> =
        if is_compressed { Box::new(MultiGzDecoder::new(stream)) } else { Box::new(stream) };
    let mut copy = tar::Builder::new(GzEncoder::new(to, Compression::fast()));
    for entry in tar::Archive::new(stream).entries()? {
        let entry = entry?;
        let path = entry.path()?.into_owned();
        let mut header = entry.header().clone();
        if Extraction::is_unused(&path) {
            continue;
        }
        if is_toolkit_archive(&path) && header.entry_type().is_file() {
            let reference = to_reference(entry, header.mode()?, store)?;
            header.set_size(reference.len() as u64);
            copy.append_data(&mut header, path, reference.as_bytes())?;
        } else {
            copy.append_data(&mut header, path, entry)?;
        }
    }
    copy.into_inner()?.finish().map(drop)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;
    use crate::unpack::extract::Usage;
    use crate::unpack::workspace::Workspace;

    fn upload_files() -> [(&'static str, Vec<u8>); 4] {
        let toolkit = vec![7; 1 << 20];
        [
            ("lab/raft.py", b"print()".to_vec()),
            ("lab/.devcontainer/toolkit.tar.gz", toolkit.clone()),
            ("lab/.git/objects/pack", toolkit.clone()),
            ("lab/ci/grader.tar.gz", toolkit),
        ]
    }

    fn write_upload(file: &Path) -> io::Result<()> {
        if file.extension() == Some("zip".as_ref()) {
            let mut zip = ZipWriter::new(File::create(file)?);
            let stored = zip::CompressionMethod::Stored;
            for (name, bytes) in upload_files() {
                zip.start_file(name, SimpleFileOptions::default().compression_method(stored))?;
                zip.write_all(&bytes)?;
            }
            zip.add_symlink("lab/toolkit", "/opt/toolkit", SimpleFileOptions::default())?;
            return Ok(zip.finish().map(drop)?);
        }
        let mut tar = tar::Builder::new(File::create(file)?);
        for (name, bytes) in upload_files() {
            let mut header = tar::Header::new_ustar();
            header.set_size(bytes.len() as u64);
            header.set_mode(0o644);
            tar.append_data(&mut header, name, &bytes[..])?;
        }
        tar.finish()
    }

    #[test]
    fn shrinking_an_uploaded_archive_does_not_change_the_unpacked_files() {
        let folder = tempfile::tempdir().expect("a folder");
        let workspace = Workspace::for_class(&folder.path().join("unpacked"));
        let store = workspace.shared_files.as_ref().expect("a store");
        let toolkit_inodes = ["ann.zip", "bob.tar"].map(|name| {
            let file = folder.path().join(name);
            let unpack = |stamp| {
                let fill = |to: &Path| Extraction::unpack_archive(&file, to, Usage::default());
                workspace.part(name).fill(stamp, fill).expect("unpacked").0
            };
            write_upload(&file).expect("written");
            let upload_hash = content::hash(&file);
            let files_hash = content::hash(&unpack("full"));

            assert_eq!(slim_item(&file, store), Some(upload_hash));
            assert!(file.metadata().expect("a file").len() < 4096, "{name}");
            let unpacked = unpack("slim");
            assert_eq!(content::hash(&unpacked), files_hash);
            assert!(!unpacked.join("lab/.devcontainer/toolkit.tar.gz").exists());
            unpacked.join("lab/ci/grader.tar.gz").metadata().expect("a file").ino()
        });
        assert_eq!(toolkit_inodes[0], toolkit_inodes[1]);
        assert!(workspace.edits().is_empty());
    }
}
