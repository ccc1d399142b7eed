//! Normalizes and compares the names of submissions.
//!
//! Unicode can store an accented letter as one character or as two, and both forms look the same.
//! macOS uses the decomposed form, so names are converted to the composed form (NFC) before they
//! are compared.

use std::collections::BTreeSet;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use confine::walk;
use protocol::harmless;
use unicode_normalization::UnicodeNormalization;

/// Converts `text` to Unicode NFC and sanitizes it, so that the result is safe to display.
pub fn plain(text: &str) -> String {
    harmless::line(&text.nfc().collect::<String>())
}

/// Converts `path` to a string that is safe to display. A path that is not valid UTF-8 is escaped.
pub fn from_path(path: &Path) -> String {
    let name = path.as_os_str();
    name.to_str().map_or_else(|| harmless::line(&name.as_bytes().escape_ascii().to_string()), plain)
}

/// Returns `name` as it appears on screen. Removes zero-width characters and collapses whitespace.
pub(crate) fn as_displayed(name: &str) -> String {
    let is_visible = |c: &char| {
        let is_zero_width =
            matches!(c, '\u{200b}'..='\u{200d}' | '\u{2060}'..='\u{2064}' | '\u{feff}');
        !is_zero_width && !matches!(c, '\u{ad}' | '\u{34f}' | '\u{180e}' | '\u{fe00}'..='\u{fe0f}')
    };
    let text: String = name.chars().filter(is_visible).collect();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns `true` if the submission `id` equals `folder` or is a path inside `folder`.
pub fn is_in(id: &str, folder: &str) -> bool {
    id.strip_prefix(folder).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// A set of submission IDs with fast lookup by folder. A class may have thousands of IDs, so
/// comparing every pair would take minutes.
pub struct Ids<'a>(BTreeSet<&'a str>);

impl<'a> FromIterator<&'a str> for Ids<'a> {
    fn from_iter<T: IntoIterator<Item = &'a str>>(ids: T) -> Self {
        Self(ids.into_iter().collect())
    }
}

impl Ids<'_> {
    /// Returns `true` if the set contains `id` or a parent folder of `id`.
    pub fn cover(&self, id: &str) -> bool {
        let folders = id.match_indices('/').map(|(end, _)| &id[..end]);
        folders.chain([id]).any(|name| self.0.contains(name))
    }

    /// Returns `true` if the set contains `id`, a parent folder of `id`, or a path inside `id`.
    /// This finds a student even if the number of submissions has changed: a single submission has
    /// an ID such as `ann`, but several have IDs such as `ann/a` and `ann/b`.
    pub fn overlap(&self, id: &str) -> bool {
        let prefix = format!("{id}/");
        let next = self.0.range(prefix.as_str()..).next();
        self.cover(id) || next.is_some_and(|next| next.starts_with(&prefix))
    }
}

/// Returns `true` if `name` refers to the submission `id` or to a folder that contains it.
///
/// `name` may start with an apostrophe. The class summary adds an apostrophe to names that a
/// spreadsheet would treat as a formula, such as `=ann`.
pub fn refers_to(name: &str, id: &str) -> bool {
    let is_formula = |bare: &&str| !bare.trim_start().starts_with(char::is_alphanumeric);
    let unescaped = name.strip_prefix('\'').filter(is_formula);
    is_in(id, name) || unescaped.is_some_and(|bare| is_in(id, bare))
}

/// Replaces each backslash in `path`, which Windows uses as a separator, with `/`. Returns `path`
/// unchanged if a file with exactly that path exists in the folder `class`.
pub(crate) fn with_slashes(class: &Path, path: &str) -> String {
    let exists = class.join(path).symlink_metadata().is_ok();
    if exists { path.to_owned() } else { path.replace('\\', "/") }
}

/// Resolves the user-supplied `path` relative to the folder `class`. A path component may differ
/// from the name on disk in case or in Unicode normalization, if exactly one entry matches.
pub(crate) fn resolve_path(class: &Path, path: &str) -> PathBuf {
    let exists = |path: &Path| path.symlink_metadata().is_ok();
    Path::new(path).components().fold(class.to_owned(), |folder, part| {
        let exact = folder.join(part);
        if exists(&exact) {
            return exact;
        }
        let wanted = from_path(part.as_ref());
        let names: Vec<PathBuf> = walk::entries(&folder).map(|entry| entry.relative).collect();
        let find_unique = |is_match: &dyn Fn(&str) -> bool| {
            let mut matching = names.iter().filter(|name| is_match(&from_path(name)));
            matching.next().filter(|_| matching.next().is_none())
        };
        let found = find_unique(&|name| name == wanted)
            .or_else(|| find_unique(&|name| name.to_lowercase() == wanted.to_lowercase()));
        found.map_or(exact, |name| folder.join(name))
    })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn student_name_matches_the_student_folder_and_all_subfolders() {
        for (name, id) in [("ann", "ann"), ("ann", "ann/lab"), ("'@bob", "@bob"), ("'a", "'a")] {
            assert!(refers_to(name, id), "{name} {id}");
        }
        for (name, id) in [("ann", "anna"), ("ann/lab", "ann"), ("", "ann"), ("'ann", "ann")] {
            assert!(!refers_to(name, id), "{name} {id}");
        }
    }

    #[test]
    fn submission_ids_overlap_if_equal_or_if_one_folder_contains_the_other() {
        let ids: Ids<'_> = ["ann", "bob/lab", "bob-2"].into_iter().collect();
        for (id, is_covered, overlaps) in [
            ("ann", true, true),
            ("ann/lab", true, true),
            ("anna", false, false),
            ("bob", false, true),
            ("bob/lab", true, true),
            ("bob/la", false, false),
            ("zoe", false, false),
        ] {
            assert_eq!((ids.cover(id), ids.overlap(id)), (is_covered, overlaps), "{id}");
        }
    }

    const COMPOSED: &str = "Jos\u{e9}";
    const DECOMPOSED: &str = "Jose\u{301}";

    #[test]
    fn names_with_composed_and_decomposed_unicode_accents_are_equal() {
        assert_ne!(COMPOSED, DECOMPOSED);
        assert_eq!(plain(DECOMPOSED), COMPOSED);
        assert_eq!(from_path(DECOMPOSED.as_ref()), COMPOSED);
        for (on_disk, requested) in [(COMPOSED, DECOMPOSED), (DECOMPOSED, COMPOSED)] {
            let class = tempfile::tempdir().expect("a folder");
            let lab = class.path().join(on_disk).join("lab3");
            fs::create_dir_all(&lab).expect("made");
            assert_eq!(resolve_path(class.path(), &format!("{requested}/lab3")), lab);
            assert_eq!(resolve_path(class.path(), "Jose"), class.path().join("Jose"));
        }
    }

    #[test]
    fn folder_lookup_accepts_backslashes_and_different_letter_case() {
        let class = tempfile::tempdir().expect("a folder");
        let path = |name: &str| class.path().join(name);
        for name in ["ann/lab", "Bob", "bob"] {
            fs::create_dir_all(path(name)).expect("made");
        }
        assert_eq!(with_slashes(class.path(), ".\\Ann\\Lab"), "./Ann/Lab");
        assert_eq!(resolve_path(class.path(), "./Ann/Lab"), path("./ann/lab"));
        assert_eq!(resolve_path(class.path(), "bob"), path("bob"));
        assert_eq!(resolve_path(class.path(), "BOB"), path("BOB"), "either of two");
    }
}
