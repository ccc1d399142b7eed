//! The facts about a language's sources by which files are found, placed and known to be tested.
//!
//! They come from a glance at the text. No parser is needed, since each only decides whether a file
//! is supplied or asked about.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Words of a text.
pub(crate) type Names<'a> = BTreeSet<&'a str>;

/// The facts about one language.
#[derive(Debug)]
pub struct Syntax {
    /// The ending of its source files.
    pub ending: &'static str,
    /// The stems of files that stand for their folder; `None` if every file does.
    indexes: Option<&'static [&'static str]>,
    /// The parts of the paths by which a source refers to others.
    imports: fn(&str) -> Names<'_>,
    /// The beginnings of lines that declare a name which no other file of the folder may declare.
    declarations: &'static [&'static str],
    /// A source with none of these texts cannot talk to the grader.
    marks: &'static [&'static str],
    comments: Comments,
}

/// The marks of comments. A docstring of Python counts as a block.
#[derive(Debug)]
struct Comments {
    line: &'static str,
    open: &'static str,
    close: &'static str,
}

const AS_IN_C: Comments = Comments { line: "//", open: "/*", close: "*/" };

pub(crate) static RUST: Syntax = Syntax {
    ending: "rs",
    indexes: Some(&["mod"]),
    imports: modules,
    declarations: &[],
    marks: &[],
    comments: AS_IN_C,
};

static OTHERS: [Syntax; 3] = [
    Syntax {
        ending: "py",
        indexes: Some(&["__init__", "__main__"]),
        imports: python_imports,
        declarations: &[],
        marks: &["lab_server", "stdin", "input()"],
        comments: Comments { line: "#", open: "\"\"\"", close: "\"\"\"" },
    },
    Syntax {
        ending: "go",
        indexes: None,
        imports: |text| text.split('"').skip(1).step_by(2).flat_map(|it| it.split('/')).collect(),
        declarations: &["func ", "type "],
        marks: &["/lab\"", "Stdin"],
        comments: AS_IN_C,
    },
    Syntax {
        ending: "java",
        indexes: Some(&[]),
        imports: |text| code(text).flat_map(words).collect(),
        declarations: &["class ", "final class ", "interface ", "record ", "enum "],
        marks: &["lab.", "System.in"],
        comments: AS_IN_C,
    },
];

impl Syntax {
    /// The syntax of `file`, by its ending.
    pub fn of(file: &Path) -> Option<&'static Self> {
        let ending = file.extension()?;
        OTHERS.iter().chain([&RUST]).find(|syntax| ending == syntax.ending)
    }

    /// The path by which other sources refer to `file`.
    pub fn module(&self, file: &Path) -> PathBuf {
        let stem = file.file_stem().unwrap_or_default();
        match file.parent() {
            Some(folder) if self.indexes.is_none_or(|all| all.iter().any(|it| stem == *it)) => {
                folder.to_owned()
            }
            _ => file.with_extension(""),
        }
    }

    /// Whether all files of a folder are compiled together, whether they are referred to or not.
    pub fn joins_folders(&self) -> bool {
        self.indexes.is_none()
    }

    /// The parts of the paths by which `text` refers to other sources.
    pub fn imports<'a>(&self, text: &'a str) -> Names<'a> {
        (self.imports)(text)
    }

    /// The first part of each path that `text` imports: the name of a library, or of own code.
    pub fn libraries<'a>(&self, text: &'a str) -> impl Iterator<Item = &'a str> {
        let (is_go, is_java) = (self.ending == "go", self.ending == "java");
        let head = text.lines().take_while(move |line| !is_go || !line.starts_with("func "));
        head.filter_map(move |line| {
            if is_go {
                let (before, path) = line.trim_end().strip_suffix('"')?.split_once('"')?;
                return path.split('/').next().filter(|_| !before.contains(['=', '/']));
            }
            // Java needs no import for a class that is named in full.
            let mut names = line.split(|c: char| !c.is_alphanumeric() && c != '.');
            let in_full = names.find(|it| it.starts_with("org.") || it.starts_with("com."));
            if is_java && let Some(name) = in_full.filter(|it| it.matches('.').count() > 2) {
                return words(name).next();
            }
            let from = line.strip_prefix("from ").filter(|rest| rest.contains(" import "));
            let path = from.or(line.strip_prefix("import "))?.trim_start_matches("static ");
            words(path).next().filter(|_| !path.starts_with('.'))
        })
    }

    /// The names that `text` declares at its top level; of a method in Go, the name alone.
    pub fn declared<'a>(&self, text: &'a str) -> Names<'a> {
        let name = |line: &'a str| {
            let line = line.trim_start_matches("public ");
            let rest = self.declarations.iter().find_map(|start| line.strip_prefix(start))?;
            let method = rest.strip_prefix('(').and_then(|it| Some(it.split_once(')')?.1));
            words(method.unwrap_or(rest)).next().filter(|name| *name != "init")
        };
        text.lines().filter_map(name).collect()
    }

    /// Whether `text` may be a server, or a part of one that uses our library.
    pub fn may_speak(&self, text: &str) -> bool {
        self.marks.is_empty() || self.marks.iter().any(|mark| text.contains(mark))
    }

    /// The lines of `text` without blank ones, and without the comments that begin a line. A mark
    /// further on in a line may be part of a string, so it stays.
    pub fn without_comments<'a>(&self, text: &'a str) -> impl Iterator<Item = &'a str> + use<'a> {
        let Comments { line: mark, open, close } = self.comments;
        let mut rest = text;
        std::iter::from_fn(move || {
            while !rest.is_empty() {
                let block = rest.trim_start().strip_prefix(open);
                if let Some((_, after)) = block.and_then(|block| block.split_once(close)) {
                    rest = after;
                    continue;
                }
                let line;
                (line, rest) = rest.split_once(['\n', '\r']).unwrap_or((rest, ""));
                if !line.trim().is_empty() && !line.trim_start().starts_with(mark) {
                    return Some(line.trim_end());
                }
            }
            None
        })
    }
}

/// The names and numbers in `text`.
pub fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty())
}

/// The lines of `text` without comments, in a language that has C's.
pub fn code(text: &str) -> impl Iterator<Item = &str> {
    let lines = text.lines().map(|line| line.split("//").next().unwrap_or(line).trim_start());
    lines.filter(|line| !line.starts_with("/*") && !line.starts_with("* "))
}

/// The name in the `package` line of `text`.
pub fn package(text: &str) -> Option<&str> {
    text.lines().find_map(|line| words(line.strip_prefix("package ")?).next())
}

/// The modules that `text` declares, and the parts of the paths of Rust files that it quotes.
fn modules(text: &str) -> Names<'_> {
    let declared = text.match_indices("mod ").filter_map(|(at, _)| words(&text[at..]).nth(1));
    let paths = text.split('"').filter_map(|quoted| quoted.strip_suffix(".rs"));
    declared.chain(paths.flat_map(|path| path.split('/'))).collect()
}

/// The words of the statements that import a module, name its file or extend the search path.
fn python_imports(text: &str) -> Names<'_> {
    let (mut names, mut goes_on) = (Names::new(), false);
    for line in text.lines() {
        // Most lines have neither, and splitting them into words is slow.
        if !goes_on && !line.contains("import") && !line.contains(".p") {
            continue;
        }
        let line = line.split('#').next().unwrap_or(line).trim_end();
        let imports = |word: &str| matches!(word, "import" | "import_module" | "__import__");
        let has_path = ["sys.path", ".py'", ".py\""].iter().any(|part| line.contains(part));
        if goes_on || has_path || words(line).any(imports) {
            names.extend(words(line));
            let is_open = (goes_on || line.contains('(')) && !line.contains(')');
            goes_on = line.ends_with('\\') || (is_open && line.ends_with([',', '(']));
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept<'a>(file: &str, text: &'a str) -> Vec<&'a str> {
        Syntax::of(file.as_ref()).unwrap().without_comments(text).collect()
    }

    #[test]
    fn comments_go_and_all_code_stays() {
        let python = "\"\"\"One.\r\n\r\nTwo.\"\"\"\r\nif a:\r\n    # why\r\n    b = '#' \r\n";
        assert_eq!(kept("raft.py", python), ["if a:", "    b = '#'"]);
        let java = "/**\n * One.\n */ a();\n\n  // why\rb(\"//\");\n * c;\n/* open\nd();";
        assert_eq!(kept("Raft.java", java), [" a();", "b(\"//\");", " * c;", "/* open", "d();"]);
        assert_eq!(kept("mod.rs", "//! One.\n#[test]\n"), ["#[test]"]);
    }
}
