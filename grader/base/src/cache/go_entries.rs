//! Finds damaged files in Go's build cache. Go itself notices only a missing file or a wrong size.
//!
//! For each build step, the cache has a file `ACTION-a` with the text `v1 ACTION OUTPUT SIZE TIME`.
//! The result of the step is the file `OUTPUT-d`, where `OUTPUT` is the SHA-256 hash of its
//! contents.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use confine::files::{self, Links};
use confine::walk::{Entry, Walk};

/// Go updates the modification time of a file that it uses, but at most once an hour. A file that
/// is much older cannot have affected this command.
const MAX_AGE_OF_USED_FILE: Duration = Duration::from_hours(3);

/// Maximum size of an `ACTION-a` file, in bytes.
const MAX_ACTION_BYTES: u64 = 1024;

/// Returns the recently used results in the build cache `folder` whose contents are wrong. Skips
/// the results of the build steps in `checked`, and adds the other steps to that set.
pub(super) fn damaged_files(folder: &Path, checked: &mut BTreeSet<PathBuf>) -> Vec<PathBuf> {
    let is_recent = |entry: &Entry| {
        let modified = entry.path.metadata().and_then(|metadata| metadata.modified());
        modified.is_ok_and(|time| time.elapsed().unwrap_or_default() < MAX_AGE_OF_USED_FILE)
    };
    let actions = Walk::new(folder, Links::Refused).flatten();
    let actions = actions.filter(|entry| entry.name().as_encoded_bytes().ends_with(b"-a"));
    let actions = actions.filter(|entry| is_recent(entry) && checked.insert(entry.path.clone()));
    actions.filter_map(|action| damaged_result(folder, &action.path)).collect()
}

fn damaged_result(folder: &Path, action: &Path) -> Option<PathBuf> {
    let text = files::text(action, MAX_ACTION_BYTES, Links::Refused).ok()?;
    let ["v1", _, output, size, _] = text.split_whitespace().collect::<Vec<_>>()[..] else {
        return None;
    };
    let is_hash = output.len() == 64 && output.bytes().all(|digit| digit.is_ascii_hexdigit());
    let file = is_hash.then(|| folder.join(&output[..2]).join(format!("{output}-d")))?;
    // A file of another size may still be growing, and Go does not use such a file.
    let contents = fs::read(&file).ok().filter(|contents| size.parse() == Ok(contents.len()))?;
    (crate::files::sha256_hex(contents) != output).then_some(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn result_is_damaged_only_if_it_has_the_right_size_and_the_wrong_hash() {
        const HASH_OF_ABC: &str =
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        let (action, result) =
            (format!("v1 00ff {HASH_OF_ABC}   3   17\n"), format!("ba/{HASH_OF_ABC}-d"));
        for (contents, is_damaged) in [("abc", false), ("ab", false), ("a\0c", true)] {
            let folder = tempfile::tempdir().expect("a folder");
            let files = [("00/00ff-a", &*action), (&*result, contents)];
            crate::files::write_all(folder.path(), &files).expect("written");
            let expected = Vec::from_iter(is_damaged.then(|| folder.path().join(&result)));
            assert_eq!(damaged_files(folder.path(), &mut BTreeSet::new()), expected);
        }
    }
}
