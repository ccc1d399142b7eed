//! Stores the result of slow work until a file that the work has read or written changes.
//!
//! A change is detected from the file's metadata, which is much faster than reading the file.

use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::files;

/// The stored result of one piece of work.
pub(crate) struct Memo {
    file: PathBuf,
    /// A time before the work started. The work may have missed a later change to an input.
    start: SystemTime,
}

#[derive(Serialize, Deserialize)]
struct Entry<T> {
    result: T,
    inputs: Vec<PathBuf>,
    outputs: Vec<PathBuf>,
    metadata_hash: u64,
}

impl Memo {
    /// Creates a memo that is stored in `file`. Call this before the work starts.
    pub(crate) fn new(file: PathBuf) -> Self {
        Self { file, start: SystemTime::now() }
    }

    /// Returns the stored result, or `None` if there is no undamaged result or a file has changed.
    pub(crate) fn load<T: DeserializeOwned>(&self) -> Option<T> {
        let text = fs::read_to_string(&self.file).ok()?;
        let (json, checksum) = text.rsplit_once('\n')?;
        let json = Some(json).filter(|json| checksum.parse() == Ok(xxh3_64(json.as_bytes())))?;
        let entry: Entry<T> = serde_json::from_str(json).ok()?;
        (self.hash_metadata(&entry.inputs, &entry.outputs) == entry.metadata_hash)
            .then_some(entry.result)
    }

    /// Stores `result` until one of the files is changed, created or removed. Stores nothing if an
    /// input has changed during the work. Errors are ignored, because the work can be repeated.
    pub(crate) fn store(
        &self,
        result: impl Serialize,
        inputs: Vec<PathBuf>,
        outputs: Vec<PathBuf>,
    ) {
        let metadata_hash = self.hash_metadata(&inputs, &outputs);
        let modified = |file: &PathBuf| file.metadata().ok()?.modified().ok();
        if inputs.iter().filter_map(modified).all(|time| time < self.start) {
            let entry = serde_json::to_string(&Entry { result, inputs, outputs, metadata_hash });
            let entry = entry.map(|json| format!("{json}\n{}", xxh3_64(json.as_bytes())));
            let _ = fs::create_dir_all(self.file.parent().unwrap_or(&self.file))
                .and_then(|()| files::write_if_changed(&self.file, entry?));
        }
    }

    fn hash_metadata(&self, inputs: &[PathBuf], outputs: &[PathBuf]) -> u64 {
        // Include the memo's path, because a memo in a copied folder describes the original files.
        let mut bytes = self.file.as_os_str().as_encoded_bytes().to_vec();
        // The status change time also reveals a write whose modification time was set back. This
        // time is useless for outputs, because `grader` changes it by creating hard links.
        for file in inputs {
            append_metadata(&mut bytes, file, |metadata| (metadata.ctime(), metadata.ctime_nsec()));
        }
        for file in outputs {
            append_metadata(&mut bytes, file, |metadata| (metadata.mtime(), metadata.mtime_nsec()));
        }
        xxh3_64(&bytes)
    }
}

/// Appends the inode number, the length and a `time` of `file` to `bytes`.
fn append_metadata(bytes: &mut Vec<u8>, file: &Path, time: fn(&Metadata) -> (i64, i64)) {
    let numbers = file.metadata().map_or([0; 4], |metadata| {
        let (seconds, nanoseconds) = time(&metadata);
        [metadata.ino(), metadata.len(), seconds as u64, nanoseconds as u64]
    });
    bytes.extend_from_slice(numbers.map(u64::to_le_bytes).as_flattened());
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use testkit::Folder;

    use super::*;

    /// Stores the number 7 in a memo that depends on the files `input`, `absent` and `output`.
    fn store_memo(folder: &Folder, start: SystemTime) -> Memo {
        let inputs = vec![folder.write("input", "old"), folder.path("absent")];
        let memo = Memo { file: folder.path("memo"), start };
        memo.store(7, inputs, vec![folder.write("output", "old")]);
        memo
    }

    fn in_an_hour() -> SystemTime {
        SystemTime::now() + Duration::from_hours(1)
    }

    #[test]
    fn cached_result_is_invalidated_when_any_tracked_file_changes() {
        for changed_file in ["input", "absent", "output", "memo"] {
            let folder = Folder::default();
            let memo = store_memo(&folder, in_an_hour());
            assert_eq!(memo.load(), Some(7));
            folder.write(changed_file, "changed");
            assert_eq!(memo.load::<u8>(), None, "{changed_file}");
        }
    }

    #[test]
    fn cached_result_with_a_changed_digit_is_not_loaded() {
        let folder = Folder::default();
        let memo = store_memo(&folder, in_an_hour());
        testkit::replace_in_file(&memo.file, r#""result":7"#, r#""result":8"#);
        assert_eq!(memo.load::<u8>(), None);
    }

    #[test]
    fn cached_result_stays_valid_after_an_output_file_is_hard_linked() {
        let folder = Folder::default();
        let memo = store_memo(&folder, in_an_hour());
        fs::hard_link(folder.path("output"), folder.path("link")).expect("a link");
        assert_eq!(memo.load(), Some(7));
    }

    #[test]
    fn cached_result_is_not_loaded_from_a_copied_cache_file() {
        let folder = Folder::default();
        fs::copy(store_memo(&folder, in_an_hour()).file, folder.path("copy")).expect("a copy");
        assert_eq!(Memo::new(folder.path("copy")).load::<u8>(), None);
    }

    #[test]
    fn result_is_not_cached_if_an_input_changed_during_the_computation() {
        let folder = Folder::default();
        assert_eq!(store_memo(&folder, SystemTime::UNIX_EPOCH).load::<u8>(), None);
    }
}
