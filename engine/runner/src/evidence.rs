//! Collects the trace and the files of a failed run that started processes on the real clock.
//!
//! A replay of such a run is a different run, so the evidence must come from the failed run itself.
//! The submission can write to all of these files. They are used only to explain a failure.

use std::path::{Path, PathBuf};

use confine::files::{self, Links};
use confine::walk::Walk;
use protocol::KEPT_FOLDER;

/// Name of the trace file in the run's temporary folder.
const TRACE_FILE: &str = "trace.jsonl";
const MAX_TRACE_BYTES: u64 = 16 << 20;
/// Maximum number of files and subfolders that are read from a failed run's [`KEPT_FOLDER`].
const MAX_ENTRIES: usize = 1000;
/// Maximum total size of the files that are read from a failed run's [`KEPT_FOLDER`], in bytes.
const MAX_FOLDER_BYTES: u64 = 16 << 20;

/// The trace and the files that a failed run has left.
#[derive(Clone, Debug, Default)]
pub struct Evidence {
    /// The contents of the trace file. Empty if the run wrote no trace, or if the caller requested
    /// the trace in a file of its own.
    pub trace: Vec<u8>,
    /// The relative path and the contents of each regular file in the run's [`KEPT_FOLDER`].
    pub files: Vec<(PathBuf, Vec<u8>)>,
    /// Whether some files are missing from `files`, because they were too large or too many.
    pub is_incomplete: bool,
}

impl Evidence {
    /// Returns the path to which a failed run with the temporary folder `scratch` writes its trace.
    pub fn trace_path(scratch: &Path) -> PathBuf {
        scratch.join(TRACE_FILE)
    }

    /// Reads the evidence from the temporary folder of a run whose processes have all exited.
    /// Symlinks are skipped, because they could point to a file that the run may not read.
    pub(crate) fn read(scratch: &Path) -> Self {
        let trace = files::bytes(&Self::trace_path(scratch), MAX_TRACE_BYTES, Links::Refused);
        let mut evidence = Self { trace: trace.unwrap_or_default(), ..Self::default() };
        let folder = scratch.join(KEPT_FOLDER);
        if !folder.symlink_metadata().is_ok_and(|metadata| metadata.is_dir()) {
            return evidence;
        }
        let mut bytes_left = MAX_FOLDER_BYTES;
        for entry in Walk::new(&folder, Links::Refused).limit(MAX_ENTRIES) {
            match entry {
                Ok(entry) if !entry.kind.is_file() => {}
                Ok(entry) => match files::bytes(&entry.path, bytes_left, Links::Refused) {
                    Ok(bytes) => {
                        bytes_left -= bytes.len() as u64;
                        evidence.files.push((entry.relative, bytes));
                    }
                    Err(_) => evidence.is_incomplete = true,
                },
                Err(_) => evidence.is_incomplete = true,
            }
        }
        evidence
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{self, File};
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn only_regular_output_files_within_the_size_limit_are_collected() {
        let scratch = tempfile::tempdir().unwrap();
        let (out, secret) = (scratch.path().join("job/out"), scratch.path().join("secret"));
        fs::create_dir_all(&out).unwrap();
        fs::write(&secret, "secret").unwrap();
        fs::write(out.join("small"), "text").unwrap();
        symlink(&secret, out.join("file-link")).unwrap();
        symlink(scratch.path(), out.join("folder-link")).unwrap();
        symlink(&secret, Evidence::trace_path(scratch.path())).unwrap();
        assert!(!Evidence::read(scratch.path()).is_incomplete);

        File::create(out.join("large")).unwrap().set_len(MAX_FOLDER_BYTES + 1).unwrap();
        let evidence = Evidence::read(scratch.path());
        assert_eq!(evidence.files, [("out/small".into(), b"text".to_vec())]);
        assert!(evidence.is_incomplete && evidence.trace.is_empty());
    }

    #[test]
    fn output_folder_that_is_a_symlink_is_not_followed() {
        let (scratch, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        fs::write(other.path().join("secret"), "secret").unwrap();
        symlink(other.path(), scratch.path().join(KEPT_FOLDER)).unwrap();
        assert_eq!(Evidence::read(scratch.path()).files, []);
    }
}
