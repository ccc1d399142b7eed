//! Lists and searches the source files of a submission's servers, in order to explain failures.

use std::path::{Path, PathBuf};

use confine::files::{self, Links};
use confine::walk::{Entry, Walk};
use protocol::{cut, harmless};

/// Maximum number of directory entries to scan. The search is limited because it runs after every
/// failed run.
const MAX_ENTRIES: usize = 1000;
const MAX_DEPTH: usize = 6;
const MAX_FILE_BYTES: u64 = 1 << 20;

/// A language for which the toolkit provides a server library.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Language {
    Python,
    Go,
    Java,
}

impl Language {
    /// Returns the path of the server library's main file. A submission that contains this file is
    /// assumed to use the library.
    fn library_file(self) -> &'static Path {
        Path::new(match self {
            Self::Python => "lab_server.py",
            Self::Go => "lab/lab.go",
            Self::Java => "lab/Node.java",
        })
    }

    /// Returns whether `file` belongs to the toolkit's server library for this language.
    pub(super) fn is_library(self, file: &Path) -> bool {
        let library_file = self.library_file();
        let in_folder = |folder| file.parent().and_then(Path::file_name) == Some(folder);
        file.ends_with(library_file)
            || library_file.parent().and_then(Path::file_name).is_some_and(in_folder)
    }
}

/// A submission's files, without vendored packages and virtual environments.
pub(super) struct Sources {
    folder: PathBuf,
    /// Paths of the submission's files, relative to `folder`.
    files: Vec<PathBuf>,
    /// The language of the toolkit's server library that the submission contains, or `None` if it
    /// contains no such library.
    pub(super) language: Option<Language>,
}

/// A line of the student's code.
pub(super) struct SourceLine {
    /// The location of the line, as `FILE:LINE`.
    pub(super) location: String,
    /// The text of the source line, without any trailing comment.
    pub(super) code: String,
}

impl Sources {
    pub(super) fn read(folder: &Path) -> Self {
        let should_enter = |entry: &Entry| {
            let is_third_party = ["vendor", "__pycache__"].iter().any(|name| entry.name() == *name)
                || entry.path.join("pyvenv.cfg").exists();
            !entry.is_hidden() && !is_third_party && entry.depth() < MAX_DEPTH
        };
        let entries = Walk::new(folder, Links::Refused).limit(MAX_ENTRIES).entering(should_enter);
        let files = entries.flatten().filter(|entry| entry.kind.is_file());
        let files: Vec<PathBuf> = files.map(|entry| entry.relative).collect();
        let is_used =
            |language: &Language| files.iter().any(|file| file.ends_with(language.library_file()));
        let language = [Language::Python, Language::Go, Language::Java].into_iter().find(is_used);
        Self { folder: folder.to_owned(), files, language }
    }

    /// Returns the shortest file path in the submission that ends with the path components
    /// `suffix`.
    pub(super) fn find_file(&self, suffix: &str) -> Option<&Path> {
        let results = self.files.iter().filter(|file| file.ends_with(suffix));
        results.min_by_key(|file| file.as_os_str().len()).map(PathBuf::as_path)
    }

    /// Returns the text of `file`, or an empty string if the file cannot be read.
    pub(super) fn read_text(&self, file: &Path) -> String {
        let bytes = files::bytes(&self.folder.join(file), MAX_FILE_BYTES, Links::Refused);
        String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned()
    }

    /// Returns the sanitized source line at `location`, which has the form `FILE:LINE`. Returns
    /// `None` if the submission has no such line.
    pub(super) fn line_at(&self, location: &str) -> Option<String> {
        let (file, number) = location.rsplit_once(':')?;
        let text = self.read_text(self.find_file(file)?);
        let code = text.lines().nth(number.parse::<usize>().ok()?.checked_sub(1)?)?;
        Some(harmless::line(&cut(code.trim())))
    }

    /// Returns the source lines whose code satisfies `matches`. Skips test files and the toolkit's
    /// server library. The result is empty if the submission does not use a server library.
    pub(super) fn search(&self, matches: impl Fn(&str) -> bool) -> Vec<SourceLine> {
        let mut results = Vec::new();
        for file in self.files.iter().filter(|file| self.is_student_source(file)) {
            for (number, line) in (1..).zip(self.read_text(file).lines()) {
                let code = line.split("//").next().and_then(|code| code.split('#').next());
                let code = code.filter(|code| !code.trim_start().starts_with(['*', '/']));
                results.extend(code.filter(|code| matches(code)).map(|code| SourceLine {
                    location: harmless::line(&format!("{}:{number}", file.display())),
                    code: code.to_owned(),
                }));
            }
        }
        results
    }

    fn is_student_source(&self, file: &Path) -> bool {
        let name = file.file_stem().unwrap_or_default().to_string_lossy();
        let is_test =
            name.starts_with("test_") || name.ends_with("_test") || name.ends_with("Test");
        self.language.is_some_and(|language| {
            let is_source = file.extension() == language.library_file().extension();
            is_source && !is_test && !language.is_library(file)
        })
    }
}
