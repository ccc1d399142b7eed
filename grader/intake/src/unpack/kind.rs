//! What a file is, by its content: platforms, browsers and students rename files.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use crate::files;
use handin::folders::is_source;

/// Bytes at the beginning of a file that decide its kind.
const HEAD_BYTES: u64 = 16 << 10;

/// The beginnings of PDF files, pictures, and the documents of Office 97.
const DOCUMENTS: [&[u8]; 5] = [b"%PDF", b"\x89PNG", b"\xff\xd8\xff", b"GIF8", b"\xd0\xcf\x11\xe0"];
/// The beginnings of zip, gzip, 7z, rar, xz, bzip2 and zstd files.
const ARCHIVES: [&[u8]; 7] =
    [b"PK\x03\x04", b"\x1f\x8b", b"7z\xbc\xaf", b"Rar!", b"\xfd7zXZ", b"BZh9", b"\x28\xb5\x2f\xfd"];
/// An office document is a zip file whose first entry has a name that begins so.
const OFFICE: [&str; 7] =
    ["[Content_Types]", "_rels/", "docProps/", "word/", "ppt/", "xl/", "mimetype"];
/// The places of that name in a zip file, and of the mark in a tar file.
const ZIP_NAME: usize = 30;
const TAR_MARK: usize = 257;

/// The kind of a file's content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Certainly no work: a PDF, a picture, an office document, prose in Markdown, or nothing.
    Document,
    Archive,
    Source(Language),
    /// Anything else, which may lead to work: a text with an address, or a link.
    Unknown,
}

/// The language of a source file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Language {
    Rust,
    /// Go, with the name of the file's package.
    Go(String),
    Python,
    Java,
    JavaScript,
    /// A patch, a bundle of git's or a notebook with a server: work that is no source file yet.
    Changes,
}

impl Kind {
    /// The kind of `file`. No link is followed.
    pub(crate) fn of(file: &Path) -> Self {
        match file.symlink_metadata() {
            Ok(metadata) if metadata.is_file() => {}
            Ok(_) => return Self::Unknown,
            Err(_) => return Self::Document,
        }
        let mut head = Vec::with_capacity(HEAD_BYTES as usize);
        match File::open(file).and_then(|open| open.take(HEAD_BYTES).read_to_end(&mut head)) {
            Ok(_) => Self::of_bytes(&head, file),
            Err(_) => Self::Unknown,
        }
    }

    /// The kind of a file that begins with `head`. Its `name` counts only for a text that shows no
    /// language.
    fn of_bytes(head: &[u8], name: &Path) -> Self {
        let has =
            |at: usize, mark: &[u8]| head.get(at..).is_some_and(|rest| rest.starts_with(mark));
        let is_office = has(0, b"PK") && OFFICE.iter().any(|name| has(ZIP_NAME, name.as_bytes()));
        if head.trim_ascii().is_empty() || is_office || DOCUMENTS.iter().any(|mark| has(0, mark)) {
            return Self::Document;
        }
        if has(TAR_MARK, b"ustar") || ARCHIVES.iter().any(|mark| has(0, mark)) {
            return Self::Archive;
        }
        let text = files::decoded(head).0;
        let is_patch = text.contains("\n+++ ") && text.contains("\n@@ -") && !text.contains("```");
        let is_notebook = text.starts_with('{') && text.contains("\"cell_type\"");
        if is_patch
            || (is_notebook && text.contains("lab_server"))
            || has(0, b"# v2 git bundle")
            || has(0, b"# v3 git bundle")
        {
            return Self::Source(Language::Changes);
        }
        // GitHub Classroom puts a badge with an address into each repository.
        let leads_on = |line: &str| {
            line.starts_with("```") || (line.contains("://") && !line.starts_with("[!["))
        };
        let ending = name.extension().unwrap_or_default().to_ascii_lowercase();
        let shown = Language::of(&text).filter(|_| is_source(name) || is_mostly_code(&text));
        match (shown, ending.to_str()) {
            (Some(language), _) => Self::Source(language),
            (None, Some("rs")) => Self::Source(Language::Rust),
            (None, Some("py")) => Self::Source(Language::Python),
            (None, Some("md")) if !text.lines().any(leads_on) => Self::Document,
            _ => Self::Unknown,
        }
    }
}

impl Language {
    /// Whether the source `text` may be part of a solution: it is in a lab's package, uses one of
    /// our libraries or its own crate, or has the words of the protocol for other languages.
    pub(crate) fn may_solve(&self, text: &str) -> bool {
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

    /// The language whose declarations `text` has.
    fn of(text: &str) -> Option<Self> {
        let lines: Vec<&str> = text.lines().map(str::trim).collect();
        let lines = || lines.iter().copied();
        let declares = |starts: &[&str], part: &str| {
            let begins = |line: &str| starts.iter().any(|start| line.starts_with(start));
            lines().any(|line| begins(line) && line.contains(part))
        };
        let package = lines().find_map(|line| line.strip_prefix("package ")?.split(' ').next());
        // Java's ends with a semicolon, and Go's may.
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

/// Whether `text` is a program, and no report that quotes one.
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
    fn the_content_decides_whatever_the_name() {
        let office = [&b"PK\x03\x04"[..], &[0; 26], b"[Content_Types].xml"].concat();
        let go = Kind::Source(Language::Go("raft".to_owned()));
        for (head, kind) in [
            (&b"%PDF-1.4"[..], Kind::Document),
            (&office, Kind::Document),
            (b"PK\x03\x04", Kind::Archive),
            (b"pub fn vote() {\n    todo!()\n}\n", Kind::Source(Language::Rust)),
            (b"package raft\n\nfunc Make() {\n}\n", go),
            (b"--- a/x\n+++ b/x\n@@ -1 +1 @@\n-a\n+b\n", Kind::Source(Language::Changes)),
            (b"def vote():\n    pass\n", Kind::Source(Language::Python)),
        ] {
            for name in ["a", "a.pdf", "a.md", "a.txt", "a.zip", "a.rs"] {
                assert_eq!(Kind::of_bytes(head, name.as_ref()), kind, "{name}");
            }
        }
        let report = b"# Design\nWe vote so:\n```\nfn vote() {\n    todo!()\n}\n```\n";
        assert_eq!(Kind::of_bytes(report, "README.md".as_ref()), Kind::Unknown);
        assert_eq!(Kind::of_bytes(b"# Design\nWe vote.", "README.md".as_ref()), Kind::Document);
    }
}
