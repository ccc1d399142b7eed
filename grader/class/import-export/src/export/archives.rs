//! Builds archives in memory. The output is reproducible, because it depends only on the names and
//! contents of the files.

use std::io::{self, Cursor, Write};

use flate2::Compression;
use flate2::write::GzEncoder;
use zip::DateTime;
use zip::write::{SimpleFileOptions, ZipWriter};

/// The name and content of a file to put into an archive.
pub(crate) struct NamedFile {
    pub(crate) name: String,
    pub(crate) content: Vec<u8>,
}

/// A function that packs files into an archive of one format.
type Packer = fn(&[NamedFile]) -> Vec<u8>;

/// Returns the feedback in a file format that fits the file name `name`. The course platform Canvas
/// renames a feedback file to the name of the student's uploaded file, such as `raft.zip`. The
/// student must still be able to open the file.
///
/// If `name` has the extension of an archive, the result is an archive of that format. It contains
/// the text report `text` and the HTML report `page`. Otherwise the result is just `text`.
pub(crate) fn pack_to_match_name(
    name: &str,
    text: NamedFile,
    page: impl FnOnce() -> Option<NamedFile>,
) -> NamedFile {
    let name = name.to_lowercase();
    let (extension, pack): (_, Packer) = match name.rsplit('.').next() {
        Some("zip") => ("zip", zip),
        Some("tar") => ("tar", tar),
        Some("gz" | "tgz") => ("tar.gz", tar_gz),
        _ => return text,
    };
    let files: Vec<NamedFile> = [text].into_iter().chain(page()).collect();
    NamedFile { name: format!("feedback.{extension}"), content: pack(&files) }
}

pub(crate) fn zip(files: &[NamedFile]) -> Vec<u8> {
    in_memory(|| {
        let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
        let options = SimpleFileOptions::default().last_modified_time(DateTime::default());
        for NamedFile { name, content } in files {
            zip.start_file(name, options)?;
            zip.write_all(content)?;
        }
        Ok(zip.finish()?.into_inner())
    })
}

fn tar(files: &[NamedFile]) -> Vec<u8> {
    in_memory(|| {
        let mut tar = tar::Builder::new(Vec::new());
        for NamedFile { name, content } in files {
            let mut header = tar::Header::new_gnu();
            header.set_size(content.len() as u64);
            header.set_mode(0o644);
            header.set_uid(0);
            header.set_gid(0);
            // Set the modification time to 1, because GNU tar prints a warning for the time 0.
            header.set_mtime(1);
            tar.append_data(&mut header, name, content.as_slice())?;
        }
        tar.into_inner()
    })
}

fn tar_gz(files: &[NamedFile]) -> Vec<u8> {
    in_memory(|| {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(&tar(files))?;
        encoder.finish()
    })
}

fn in_memory(write: impl FnOnce() -> io::Result<Vec<u8>>) -> Vec<u8> {
    write().expect("a vector takes everything, and our names are plain and distinct")
}
