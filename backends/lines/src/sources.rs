//! The files in the folder of a submission's servers, as far as they help to explain a failure.

use std::path::{Path, PathBuf};

use confine::files::{self, Links};
use confine::walk::{Entry, Walk};
use protocol::{cut, harmless};

/// Bounds of the search, which is made after each failed run.
const MOST_ENTRIES: usize = 1000;
const MOST_DEPTH: usize = 6;
const MOST_BYTES: u64 = 1 << 20;

/// A language for which we have a library.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Language {
    Python,
    Go,
    Java,
}

impl Language {
    /// The file that shows that a submission uses our library.
    fn library(self) -> &'static Path {
        Path::new(match self {
            Self::Python => "lab_server.py",
            Self::Go => "lab/lab.go",
            Self::Java => "lab/Node.java",
        })
    }

    /// Whether `file` is a part of our library.
    pub(super) fn is_library(self, file: &Path) -> bool {
        let ours = self.library();
        let in_folder = |folder| file.parent().and_then(Path::file_name) == Some(folder);
        file.ends_with(ours) || ours.parent().and_then(Path::file_name).is_some_and(in_folder)
    }
}

/// A submission's files, without vendored packages and virtual environments.
pub(super) struct Sources {
    folder: PathBuf,
    /// Their paths in the folder.
    files: Vec<PathBuf>,
    /// The language of our library among them; none if they have none.
    pub(super) language: Option<Language>,
}

/// A line of the student's code.
pub(super) struct SourceLine {
    /// `FILE:LINE`.
    pub(super) place: String,
    /// The line without its comment.
    pub(super) code: String,
}

impl Sources {
    pub(super) fn read(folder: &Path) -> Self {
        let is_own = |entry: &Entry| {
            let is_foreign = ["vendor", "__pycache__"].iter().any(|name| entry.name() == *name)
                || entry.path.join("pyvenv.cfg").exists();
            !entry.is_hidden() && !is_foreign && entry.depth() < MOST_DEPTH
        };
        let entries = Walk::new(folder, Links::Refused).limit(MOST_ENTRIES).entering(is_own);
        let files = entries.flatten().filter(|entry| entry.kind.is_file());
        let files: Vec<PathBuf> = files.map(|entry| entry.relative).collect();
        let is_used = |of: &Language| files.iter().any(|file| file.ends_with(of.library()));
        let language = [Language::Python, Language::Go, Language::Java].into_iter().find(is_used);
        Self { folder: folder.to_owned(), files, language }
    }

    /// Returns the shortest path of a file that ends with `end`.
    pub(super) fn find(&self, end: &str) -> Option<&Path> {
        let found = self.files.iter().filter(|file| file.ends_with(end));
        found.min_by_key(|file| file.as_os_str().len()).map(PathBuf::as_path)
    }

    /// Returns the text of `file`; an empty one if it cannot be read.
    pub(super) fn text(&self, file: &Path) -> String {
        let bytes = files::bytes(&self.folder.join(file), MOST_BYTES, Links::Refused);
        String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned()
    }

    /// Returns the code at `place`, which is `FILE:LINE`, if that is one of these files.
    pub(super) fn line(&self, place: &str) -> Option<String> {
        let (file, number) = place.rsplit_once(':')?;
        let text = self.text(self.find(file)?);
        let code = text.lines().nth(number.parse::<usize>().ok()?.checked_sub(1)?)?;
        Some(harmless::line(&cut(code.trim())))
    }

    /// Returns the lines whose code `matches`, in sources that are neither tests nor our library's.
    /// There are none where the library is not used.
    pub(super) fn search(&self, matches: impl Fn(&str) -> bool) -> Vec<SourceLine> {
        let mut found = Vec::new();
        for file in self.files.iter().filter(|file| self.is_students(file)) {
            for (number, line) in (1..).zip(self.text(file).lines()) {
                let code = line.split("//").next().and_then(|code| code.split('#').next());
                let code = code.filter(|code| !code.trim_start().starts_with(['*', '/']));
                found.extend(code.filter(|code| matches(code)).map(|code| SourceLine {
                    place: harmless::line(&format!("{}:{number}", file.display())),
                    code: code.to_owned(),
                }));
            }
        }
        found
    }

    fn is_students(&self, file: &Path) -> bool {
        let name = file.file_stem().unwrap_or_default().to_string_lossy();
        let is_test =
            name.starts_with("test_") || name.ends_with("_test") || name.ends_with("Test");
        self.language.is_some_and(|language| {
            let is_source = file.extension() == language.library().extension();
            is_source && !is_test && !language.is_library(file)
        })
    }
}
