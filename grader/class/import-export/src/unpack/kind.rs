//! Detects the type of a file from its content, because platforms, browsers and students rename
//! files.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use crate::files;
use handin::folders::is_source;

/// The number of bytes at the start of a file that are read to detect its type.
const HEAD_BYTES: u64 = 16 << 10;

/// The magic bytes of PDF files, images and Office 97 documents.
const DOCUMENT_MAGIC: [&[u8]; 5] =
    [b"%PDF", b"\x89PNG", b"\xff\xd8\xff", b"GIF8", b"\xd0\xcf\x11\xe0"];
/// The magic bytes of zip, gzip, 7z, rar, xz, bzip2 and zstd files.
const ARCHIVE_MAGIC: [&[u8]; 7] =
    [b"PK\x03\x04", b"\x1f\x8b", b"7z\xbc\xaf", b"Rar!", b"\xfd7zXZ", b"BZh9", b"\x28\xb5\x2f\xfd"];
/// A zip file is an office document if the name of its first entry starts with one of these
/// prefixes.
const OFFICE_ENTRY_PREFIXES: [&str; 7] =
    ["[Content_Types]", "_rels/", "docProps/", "word/", "ppt/", "xl/", "mimetype"];
/// The byte offset of the first entry's name in a zip file.
const ZIP_NAME_OFFSET: usize = 30;
/// The byte offset of the magic string `ustar` in a tar file.
const TAR_MAGIC_OFFSET: usize = 257;

/// The type of a file's content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum FileKind {
    /// A file that is certainly not a solution, such as a PDF, an image, an office document,
    /// Markdown prose or an empty file.
    Document,
    Archive,
    Source(Language),
    /// Any other file. The file may tell where a solution is, for example if it is a symlink or
    /// contains a URL.
    Unknown,
}

/// The programming language of a source file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Language {
    Rust,
    /// Go, with the name of the file's package.
    Go(String),
    Python,
    Java,
    JavaScript,
    /// A patch, a Git bundle, or a Jupyter notebook with the code of a server. Such a file may
    /// contain a solution, but is not a source file itself.
    Changes,
}

impl FileKind {
    /// Detects the type of `file`. Symlinks are not followed.
    pub(crate) fn detect(file: &Path) -> Self {
        match file.symlink_metadata() {
            Ok(metadata) if metadata.is_file() => {}
            Ok(_) => return Self::Unknown,
            Err(_) => return Self::Document,
        }
        let mut head = Vec::with_capacity(HEAD_BYTES as usize);
        match File::open(file).and_then(|handle| handle.take(HEAD_BYTES).read_to_end(&mut head)) {
            Ok(_) => Self::from_bytes(&head, file),
            Err(_) => Self::Unknown,
        }
    }

    /// Detects the type of a file that starts with the bytes `head`. The content has priority over
    /// the extension of `name`.
    fn from_bytes(head: &[u8], name: &Path) -> Self {
        let has_magic = |offset: usize, mark: &[u8]| {
            head.get(offset..).is_some_and(|rest| rest.starts_with(mark))
        };
        let is_office = has_magic(0, b"PK")
            && OFFICE_ENTRY_PREFIXES.iter().any(|name| has_magic(ZIP_NAME_OFFSET, name.as_bytes()));
        if head.trim_ascii().is_empty()
            || is_office
            || DOCUMENT_MAGIC.iter().any(|mark| has_magic(0, mark))
        {
            return Self::Document;
        }
        if has_magic(TAR_MAGIC_OFFSET, b"ustar")
            || ARCHIVE_MAGIC.iter().any(|mark| has_magic(0, mark))
        {
            return Self::Archive;
        }
        let text = files::decoded(head).0;
        let is_patch = text.contains("\n+++ ") && text.contains("\n@@ -") && !text.contains("```");
        let is_notebook = text.starts_with('{') && text.contains("\"cell_type\"");
        if is_patch
            || (is_notebook && text.contains("lab_server"))
            || has_magic(0, b"# v2 git bundle")
            || has_magic(0, b"# v3 git bundle")
        {
            return Self::Source(Language::Changes);
        }
        // Ignore the URLs of Markdown badges (lines that start with `[![`), because GitHub
        // Classroom adds a badge to every repository.
        let has_code_or_url = |line: &str| {
            line.starts_with("```") || (line.contains("://") && !line.starts_with("[!["))
        };
        let extension = name.extension().unwrap_or_default().to_ascii_lowercase();
        let detected = Language::detect(&text).filter(|_| is_source(name) || is_mostly_code(&text));
        match (detected, extension.to_str()) {
            (Some(language), _) => Self::Source(language),
            (None, Some("rs")) => Self::Source(Language::Rust),
            (None, Some("py")) => Self::Source(Language::Python),
            (None, Some("md")) if !text.lines().any(has_code_or_url) => Self::Document,
            _ => Self::Unknown,
        }
    }
}

impl Language {
    /// Returns `true` if the source `text` may be part of a solution. Examples are code in a Go
    /// package other than `main`, code that uses a toolkit library, and code that contains the
    /// message types `init`, `reply` and `done` of the JSON lines protocol.
    pub(crate) fn may_be_solution(&self, text: &str) -> bool {
        let marks: &[&str] = match self {
            Self::Rust => &["contracts", "labrt", "labrpc", "crate::", "super::"],
            Self::Go(package) if package == "main" => &["/lab\""],
            Self::Python => &["lab_server"],
            Self::Java => &["import lab."],
            Self::JavaScript => &[],
            Self::Go(_) | Self::Changes => return true,
        };
        marks.iter().any(|mark| text.contains(mark))
            || ["init", "reply", "done"].iter().all(|word| text.contains(word))
    }

    /// Detects the language of `text` from the declarations that it contains.
    fn detect(text: &str) -> Option<Self> {
        let lines: Vec<&str> = text.lines().map(str::trim).collect();
        let lines = || lines.iter().copied();
        let declares = |starts: &[&str], part: &str| {
            let begins = |line: &str| starts.iter().any(|start| line.starts_with(start));
            lines().any(|line| begins(line) && line.contains(part))
        };
        let package = lines().find_map(|line| line.strip_prefix("package ")?.split(' ').next());
        // A Java `package` line ends with a semicolon, and a Go `package` line may do so too.
        // Accept a semicolon only if the text has Go functions.
        let has_functions = declares(&["func "], "(");
        let package =
            package.map(|name| name.strip_suffix(';').filter(|_| has_functions).unwrap_or(name));
        let package = package.filter(|name| name.chars().all(|c| c.is_alphanumeric() || c == '_'));
        Some(match package {
            Some(name) => Self::Go(name.to_owned()),
            None if declares(&["fn ", "pub fn ", "pub(crate) fn "], "(") => Self::Rust,
            None if declares(&["def ", "async def "], "(") => Self::Python,
            None if declares(&["public ", "private ", "import java"], ";") => Self::Java,
            None if declares(&["function ", "async ", "const ", "import "], "") => Self::JavaScript,
            None => return None,
        })
    }
}

/// Returns `true` if `text` is a program, as opposed to a report that quotes some code.
fn is_mostly_code(text: &str) -> bool {
    let is_code = |line: &&str| {
        ["  ", "\t", "//", "#[", "import ", "package "].iter().any(|start| line.starts_with(start))
            || line.trim_end().ends_with([';', '{', '}', '(', ')', ',', ':'])
    };
    let lines = || text.lines().filter(|line| !line.trim().is_empty());
    let quotes = lines().any(|line| line.starts_with("```") || line.starts_with("\\begin"));
    let percent = if quotes { 95 } else { 75 };
    lines().filter(is_code).count() * 100 >= lines().count() * percent
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_type_is_detected_from_the_content_not_the_extension() {
        let office = [&b"PK\x03\x04"[..], &[0; 26], b"[Content_Types].xml"].concat();
        let go = FileKind::Source(Language::Go("raft".to_owned()));
        for (head, kind) in [
            (&b"%PDF-1.4"[..], FileKind::Document),
            (&office, FileKind::Document),
            (b"PK\x03\x04", FileKind::Archive),
            (b"pub fn vote() {\n    todo!()\n}\n", FileKind::Source(Language::Rust)),
            (b"package raft\n\nfunc Make() {\n}\n", go),
            (b"--- a/x\n+++ b/x\n@@ -1 +1 @@\n-a\n+b\n", FileKind::Source(Language::Changes)),
            (b"def vote():\n    pass\n", FileKind::Source(Language::Python)),
        ] {
            for name in ["a", "a.pdf", "a.md", "a.txt", "a.zip", "a.rs"] {
                assert_eq!(FileKind::from_bytes(head, name.as_ref()), kind, "{name}");
            }
        }
        let report = b"# Design\nWe vote so:\n```\nfn vote() {\n    todo!()\n}\n```\n";
        assert_eq!(FileKind::from_bytes(report, "README.md".as_ref()), FileKind::Unknown);
        assert_eq!(
            FileKind::from_bytes(b"# Design\nWe vote.", "README.md".as_ref()),
            FileKind::Document
        );
    }
}
