//! Names of submissions, as people write them and see them.
//!
//! Letters with an accent can be stored whole or in two parts, and people see no difference. macOS
//! takes them apart, so names are put together before they are compared.

use std::collections::BTreeSet;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use confine::walk;
use protocol::harmless;
use unicode_normalization::UnicodeNormalization;

/// `text` as a name that can be shown anywhere.
pub fn plain(text: &str) -> String {
    harmless::line(&text.nfc().collect::<String>())
}

/// The name of a path as it can be shown anywhere.
pub fn of_path(path: &Path) -> String {
    let name = path.as_os_str();
    name.to_str().map_or_else(|| harmless::line(&name.as_bytes().escape_ascii().to_string()), plain)
}

/// The name as people see it: without characters that take no room.
pub fn seen(name: &str) -> String {
    let is_seen = |c: &char| {
        let joins = matches!(c, '\u{200b}'..='\u{200d}' | '\u{2060}'..='\u{2064}' | '\u{feff}');
        !joins && !matches!(c, '\u{ad}' | '\u{34f}' | '\u{180e}' | '\u{fe00}'..='\u{fe0f}')
    };
    let text: String = name.chars().filter(is_seen).collect();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Whether the submission `id` is called like `folder`, or lies in it.
pub fn is_in(id: &str, folder: &str) -> bool {
    id.strip_prefix(folder).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Ids of submissions. A class may have thousands, so that comparing each with each takes minutes.
pub struct Ids<'a>(BTreeSet<&'a str>);

impl<'a> FromIterator<&'a str> for Ids<'a> {
    fn from_iter<T: IntoIterator<Item = &'a str>>(ids: T) -> Self {
        Self(ids.into_iter().collect())
    }
}

impl Ids<'_> {
    /// Whether `id` is one of them, or lies in a folder that is called like one.
    pub fn cover(&self, id: &str) -> bool {
        let folders = id.match_indices('/').map(|(end, _)| &id[..end]);
        folders.chain([id]).any(|name| self.0.contains(name))
    }

    /// Whether one of them is `id`, or one is the folder that the other lies in: somebody had one
    /// submission before and has several now, or the other way round.
    pub fn overlap(&self, id: &str) -> bool {
        let inside = format!("{id}/");
        let next = self.0.range(inside.as_str()..).next();
        self.cover(id) || next.is_some_and(|next| next.starts_with(&inside))
    }
}

/// Whether `name` means the submission `id`: it is its name or that of a folder around it. The
/// summary puts an apostrophe before a name that a spreadsheet would compute, such as `=ann`.
pub fn means(name: &str, id: &str) -> bool {
    let is_computed = |bare: &&str| !bare.trim_start().starts_with(char::is_alphanumeric);
    let copied = name.strip_prefix('\'').filter(is_computed);
    is_in(id, name) || copied.is_some_and(|bare| is_in(id, bare))
}

/// `path` as it is written here: Windows has `\\` between folders. Where there is something that is
/// called so, it stays.
pub fn with_slashes(class: &Path, path: &str) -> String {
    let is_there = class.join(path).symlink_metadata().is_ok();
    if is_there { path.to_owned() } else { path.replace('\\', "/") }
}

/// The folder that somebody calls `path`, seen from the folder `class`. Accents may be stored in
/// another way, and letters be capitals, if only one folder is called so.
pub fn folder(class: &Path, path: &str) -> PathBuf {
    let is_there = |path: &Path| path.symlink_metadata().is_ok();
    Path::new(path).components().fold(class.to_owned(), |folder, part| {
        let exact = folder.join(part);
        if is_there(&exact) {
            return exact;
        }
        let wanted = of_path(part.as_ref());
        let names: Vec<PathBuf> = walk::entries(&folder).map(|entry| entry.relative).collect();
        let only = |is_meant: &dyn Fn(&str) -> bool| {
            let mut meant = names.iter().filter(|name| is_meant(&of_path(name)));
            meant.next().filter(|_| meant.next().is_none())
        };
        let found = only(&|name| name == wanted)
            .or_else(|| only(&|name| name.to_lowercase() == wanted.to_lowercase()));
        found.map_or(exact, |name| folder.join(name))
    })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_name_means_what_is_called_so_and_what_lies_in_it() {
        for (name, id) in [("ann", "ann"), ("ann", "ann/lab"), ("'@bob", "@bob"), ("'a", "'a")] {
            assert!(means(name, id), "{name} {id}");
        }
        for (name, id) in [("ann", "anna"), ("ann/lab", "ann"), ("", "ann"), ("'ann", "ann")] {
            assert!(!means(name, id), "{name} {id}");
        }
    }

    #[test]
    fn ids_overlap_with_themselves_and_with_folders_around_them() {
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

    const WHOLE: &str = "Jos\u{e9}";
    const IN_PARTS: &str = "Jose\u{301}";

    #[test]
    fn accents_are_the_same_however_they_are_stored() {
        assert_ne!(WHOLE, IN_PARTS);
        assert_eq!(plain(IN_PARTS), WHOLE);
        assert_eq!(of_path(IN_PARTS.as_ref()), WHOLE);
        for (there, named) in [(WHOLE, IN_PARTS), (IN_PARTS, WHOLE)] {
            let class = tempfile::tempdir().expect("a folder");
            let lab = class.path().join(there).join("lab3");
            fs::create_dir_all(&lab).expect("made");
            assert_eq!(folder(class.path(), &format!("{named}/lab3")), lab);
            assert_eq!(folder(class.path(), "Jose"), class.path().join("Jose"));
        }
    }

    #[test]
    fn a_list_may_have_other_capitals_and_backslashes() {
        let class = tempfile::tempdir().expect("a folder");
        let path = |name: &str| class.path().join(name);
        for name in ["ann/lab", "Bob", "bob"] {
            fs::create_dir_all(path(name)).expect("made");
        }
        assert_eq!(with_slashes(class.path(), ".\\Ann\\Lab"), "./Ann/Lab");
        assert_eq!(folder(class.path(), "./Ann/Lab"), path("./ann/lab"));
        assert_eq!(folder(class.path(), "bob"), path("bob"));
        assert_eq!(folder(class.path(), "BOB"), path("BOB"), "either of two");
    }
}
