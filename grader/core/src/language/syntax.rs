//! Language-specific rules for reading source files. The grader uses the rules to find a
//! submission's files, to place those files in the lab's starter code, and to check which files the
//! tests use.
//!
//! The rules are simple text heuristics. No parser is needed, because a result only decides whether
//! a missing file is supplied from the starter, or whether the instructor gets a review question
//! about a file.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A set of words taken from a source file or a command.
pub(crate) type Names<'a> = BTreeSet<&'a str>;

/// Heuristics for reading the source files of one programming language.
#[derive(Debug)]
pub struct Syntax {
    /// File extension of the language's source files, without the dot.
    pub extension: &'static str,
    /// File names, without the extension, that an import refers to by the name of the folder. For
    /// example, Rust imports `log/mod.rs` as `log`. `None` means that every file is imported by the
    /// name of its folder, as in Go.
    index_stems: Option<&'static [&'static str]>,
    /// Function that extracts the components of the import paths from a source file.
    parse_imports: fn(&str) -> Names<'_>,
    /// Keywords that start a declaration, such as `func ` in Go. The declared name must be unique
    /// within its folder.
    declaration_prefixes: &'static [&'static str],
    /// Strings that suggest that a source file is a server that communicates with the grader, such
    /// as `stdin`. If the list is empty, every file counts as a possible server.
    server_markers: &'static [&'static str],
    comments: CommentSyntax,
}

/// The comment delimiters of a language. A Python docstring is treated as a block comment.
#[derive(Debug)]
struct CommentSyntax {
    line: &'static str,
    block_start: &'static str,
    block_end: &'static str,
}

const C_STYLE_COMMENTS: CommentSyntax =
    CommentSyntax { line: "//", block_start: "/*", block_end: "*/" };

pub(crate) static RUST: Syntax = Syntax {
    extension: "rs",
    index_stems: Some(&["mod"]),
    parse_imports: rust_imports,
    declaration_prefixes: &[],
    server_markers: &[],
    comments: C_STYLE_COMMENTS,
};

static OTHER_LANGUAGES: [Syntax; 3] = [
    Syntax {
        extension: "py",
        index_stems: Some(&["__init__", "__main__"]),
        parse_imports: python_imports,
        declaration_prefixes: &[],
        server_markers: &["lab_server", "stdin", "input()"],
        comments: CommentSyntax { line: "#", block_start: "\"\"\"", block_end: "\"\"\"" },
    },
    Syntax {
        extension: "go",
        index_stems: None,
        parse_imports: |text| {
            text.split('"').skip(1).step_by(2).flat_map(|path| path.split('/')).collect()
        },
        declaration_prefixes: &["func ", "type "],
        server_markers: &["/lab\"", "Stdin"],
        comments: C_STYLE_COMMENTS,
    },
    Syntax {
        extension: "java",
        index_stems: Some(&[]),
        parse_imports: |text| code_lines(text).flat_map(words).collect(),
        declaration_prefixes: &["class ", "final class ", "interface ", "record ", "enum "],
        server_markers: &["lab.", "System.in"],
        comments: C_STYLE_COMMENTS,
    },
];

impl Syntax {
    /// Returns the syntax for `file`, based on its extension. Returns `None` for an unknown
    /// extension.
    pub fn for_file(file: &Path) -> Option<&'static Self> {
        let extension = file.extension()?;
        OTHER_LANGUAGES.iter().chain([&RUST]).find(|syntax| extension == syntax.extension)
    }

    /// Returns the path by which other source files import `file`.
    pub(crate) fn import_path(&self, file: &Path) -> PathBuf {
        let stem = file.file_stem().unwrap_or_default();
        match file.parent() {
            Some(folder)
                if self
                    .index_stems
                    .is_none_or(|stems| stems.iter().any(|index| stem == *index)) =>
            {
                folder.to_owned()
            }
            _ => file.with_extension(""),
        }
    }

    /// Returns `true` if all files in a folder are compiled together, even if nothing imports them.
    pub fn compiles_whole_folders(&self) -> bool {
        self.index_stems.is_none()
    }

    /// Returns the components of the paths that the source `text` imports.
    pub(crate) fn imports<'a>(&self, text: &'a str) -> Names<'a> {
        (self.parse_imports)(text)
    }

    /// Returns the first component of each path that `text` imports. This is the name of a library
    /// or of one of the submission's own modules.
    pub fn import_roots<'a>(&self, text: &'a str) -> impl Iterator<Item = &'a str> {
        let (is_go, is_java) = (self.extension == "go", self.extension == "java");
        let head = text.lines().take_while(move |line| !is_go || !line.starts_with("func "));
        head.filter_map(move |line| {
            if is_go {
                let (before, path) = line.trim_end().strip_suffix('"')?.split_once('"')?;
                return path.split('/').next().filter(|_| !before.contains(['=', '/']));
            }
            // Also look for fully qualified class names, because Java needs no import for them.
            let mut names = line.split(|c: char| !c.is_alphanumeric() && c != '.');
            let qualified = names.find(|word| word.starts_with("org.") || word.starts_with("com."));
            if is_java && let Some(name) = qualified.filter(|word| word.matches('.').count() > 2) {
                return words(name).next();
            }
            let from_clause = line.strip_prefix("from ").filter(|rest| rest.contains(" import "));
            let path = from_clause.or(line.strip_prefix("import "))?.trim_start_matches("static ");
            words(path).next().filter(|_| !path.starts_with('.'))
        })
    }

    /// Returns the names that `text` declares at the top level. For a Go method, the name is
    /// returned without the receiver. The result is empty for Rust and Python.
    pub fn declared_names<'a>(&self, text: &'a str) -> Names<'a> {
        let name = |line: &'a str| {
            let line = line.trim_start_matches("public ");
            let rest =
                self.declaration_prefixes.iter().find_map(|start| line.strip_prefix(start))?;
            let method = rest.strip_prefix('(').and_then(|tail| Some(tail.split_once(')')?.1));
            words(method.unwrap_or(rest)).next().filter(|name| *name != "init")
        };
        text.lines().filter_map(name).collect()
    }

    /// Returns `true` if the source `text` may be a server, or may use the toolkit's server
    /// library, such as `lab_server.py`.
    pub fn may_be_server(&self, text: &str) -> bool {
        self.server_markers.is_empty()
            || self.server_markers.iter().any(|marker| text.contains(marker))
    }

    /// Returns the lines of `text`, without blank lines and without comments that start a line. A
    /// comment delimiter later in a line is kept, because it may be inside a string.
    pub fn without_comments<'a>(&self, text: &'a str) -> impl Iterator<Item = &'a str> + use<'a> {
        let CommentSyntax { line: line_start, block_start, block_end } = self.comments;
        let mut rest = text;
        std::iter::from_fn(move || {
            while !rest.is_empty() {
                let block = rest.trim_start().strip_prefix(block_start);
                if let Some((_, after)) = block.and_then(|block| block.split_once(block_end)) {
                    rest = after;
                    continue;
                }
                let line;
                (line, rest) = rest.split_once(['\n', '\r']).unwrap_or((rest, ""));
                if !line.trim().is_empty() && !line.trim_start().starts_with(line_start) {
                    return Some(line.trim_end());
                }
            }
            None
        })
    }
}

/// Splits `text` into identifiers and numbers.
pub fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty())
}

/// Returns the lines of `text` without `//` comments. Lines that look like part of a `/* */`
/// comment are skipped.
pub fn code_lines(text: &str) -> impl Iterator<Item = &str> {
    let lines = text.lines().map(|line| line.split("//").next().unwrap_or(line).trim_start());
    lines.filter(|line| !line.starts_with("/*") && !line.starts_with("* "))
}

/// Returns the package name from the `package` line of `text`, if there is such a line.
pub fn package_name(text: &str) -> Option<&str> {
    text.lines().find_map(|line| words(line.strip_prefix("package ")?).next())
}

/// Returns the modules that the Rust source `text` declares, and the components of any quoted paths
/// to `.rs` files.
fn rust_imports(text: &str) -> Names<'_> {
    let declared =
        text.match_indices("mod ").filter_map(|(offset, _)| words(&text[offset..]).nth(1));
    let paths = text.split('"').filter_map(|quoted| quoted.strip_suffix(".rs"));
    declared.chain(paths.flat_map(|path| path.split('/'))).collect()
}

/// Returns the words of the Python statements in `text` that import a module, mention a `.py` file,
/// or extend `sys.path`.
fn python_imports(text: &str) -> Names<'_> {
    let (mut names, mut continues) = (Names::new(), false);
    for line in text.lines() {
        // Skip irrelevant lines early, because splitting every line into words is slow.
        if !continues && !line.contains("import") && !line.contains(".p") {
            continue;
        }
        let line = line.split('#').next().unwrap_or(line).trim_end();
        let is_import = |word: &str| matches!(word, "import" | "import_module" | "__import__");
        let has_path = ["sys.path", ".py'", ".py\""].iter().any(|part| line.contains(part));
        if continues || has_path || words(line).any(is_import) {
            names.extend(words(line));
            let is_open = (continues || line.contains('(')) && !line.contains(')');
            continues = line.ends_with('\\') || (is_open && line.ends_with([',', '(']));
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remaining_lines<'a>(file: &str, text: &'a str) -> Vec<&'a str> {
        Syntax::for_file(file.as_ref()).unwrap().without_comments(text).collect()
    }

    #[test]
    fn comment_removal_preserves_all_code() {
        let python = "\"\"\"One.\r\n\r\nTwo.\"\"\"\r\nif a:\r\n    # why\r\n    b = '#' \r\n";
        assert_eq!(remaining_lines("raft.py", python), ["if a:", "    b = '#'"]);
        let java = "/**\n * One.\n */ a();\n\n  // why\rb(\"//\");\n * c;\n/* open\nd();";
        assert_eq!(
            remaining_lines("Raft.java", java),
            [" a();", "b(\"//\");", " * c;", "/* open", "d();"]
        );
        assert_eq!(remaining_lines("mod.rs", "//! One.\n#[test]\n"), ["#[test]"]);
    }
}
