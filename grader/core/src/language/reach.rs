//! Follows imports from a submission's entry point, to find the source files that are used when it
//! is tested.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use grader_base::work::File;

use super::syntax::{Names, Syntax, words};

/// The contents of a submission's text files, keyed by path.
pub type TextFiles = BTreeMap<PathBuf, String>;

/// Returns the contents of all `files` that are not binary.
pub fn text_files(files: &BTreeMap<PathBuf, File>) -> TextFiles {
    let non_binary = files.iter().filter(|(_, file)| !file.is_binary());
    non_binary.map(|(path, file)| (path.clone(), file.text())).collect()
}

/// Returns the `files` that `commands` mention, and all files that these refer to directly or
/// indirectly.
pub fn from_commands<'a>(files: &'a TextFiles, commands: &[&str]) -> BTreeSet<&'a Path> {
    let mut search = ImportSearch::new(files);
    for command in commands {
        search.follow(Path::new(""), &names_in_script(command));
    }
    search.finish()
}

/// Returns the file `first`, and all `files` that it refers to directly or indirectly.
pub fn from_file<'a>(files: &'a TextFiles, first: &Path) -> BTreeSet<&'a Path> {
    let mut search = ImportSearch::new(files);
    search.pending.extend(files.get_key_value(first).map(|(file, _)| &**file));
    search.finish()
}

struct ImportSearch<'a> {
    files: &'a TextFiles,
    /// The files that have not been reached yet, as pairs of import path and file path. The key is
    /// the last component of the import path.
    unreached: BTreeMap<OsString, Vec<(PathBuf, &'a Path)>>,
    /// The files that have been reached, but whose imports have not been followed yet.
    pending: Vec<&'a Path>,
}

impl<'a> ImportSearch<'a> {
    fn new(files: &'a TextFiles) -> Self {
        let mut unreached = BTreeMap::<_, Vec<_>>::new();
        for file in files.keys() {
            let module =
                Syntax::for_file(file).map_or(file.clone(), |syntax| syntax.import_path(file));
            // A file with an empty import path is always reached. This is correct only in Go, which
            // compiles the top-level folder without an import. In other languages, use the file's
            // path instead.
            let compiles_folder =
                Syntax::for_file(file).is_some_and(Syntax::compiles_whole_folders);
            let module =
                if module == Path::new("") && !compiles_folder { file.clone() } else { module };
            let key = module.file_name().unwrap_or_default().to_owned();
            unreached.entry(key).or_default().push((module, &**file));
        }
        Self { files, unreached, pending: Vec::new() }
    }

    /// Marks a file as reached if every component of its import path is in `names`. The import path
    /// may be relative to `folder` or to any ancestor of `folder`.
    fn follow(&mut self, folder: &Path, names: &Names<'_>) {
        let is_named = |part: &OsStr| part.to_str().is_some_and(|part| names.contains(part));
        let is_imported = |(module, _): &mut (PathBuf, &Path)| {
            let mut paths = folder.ancestors().filter_map(|base| module.strip_prefix(base).ok());
            paths.any(|path| path.iter().all(is_named))
        };
        for name in names.iter().chain([&""]) {
            if let Some(candidates) = self.unreached.get_mut(OsStr::new(name)) {
                self.pending.extend(candidates.extract_if(.., is_imported).map(|(_, file)| file));
            }
        }
    }

    fn finish(mut self) -> BTreeSet<&'a Path> {
        let mut reached = BTreeSet::new();
        while let Some(file) = self.pending.pop() {
            let text = &self.files[file];
            let mut names = Syntax::for_file(file)
                .map_or_else(|| names_in_script(text), |syntax| syntax.imports(text));
            // Add the file's own stem, because the submodules of a Rust file `raft.rs` are in the
            // folder `raft`.
            names.extend(file.file_stem().and_then(OsStr::to_str));
            self.follow(file.parent().unwrap_or(Path::new("")), &names);
            reached.insert(file);
        }
        reached
    }
}

/// Returns the names by which a command or script may refer to files. These are its words, and its
/// path components with and without file extensions.
fn names_in_script(text: &str) -> Names<'_> {
    let quoted = text.split(['"', '\'']);
    let parts = quoted
        .flat_map(|segment| segment.split_whitespace().chain([segment]))
        .flat_map(|word| word.split(['/', '\\']));
    let parts = parts.flat_map(|part| [part, part.rsplit_once('.').map_or(part, |split| split.0)]);
    let mut names: Names<'_> = words(text).chain(parts).collect();
    if names.contains("make") {
        names.insert("Makefile");
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the `files` that are not reachable from `command`.
    fn unreached(command: &str, files: &[(&str, &str)]) -> Vec<String> {
        let files: TextFiles =
            files.iter().map(|(file, text)| (file.into(), (*text).into())).collect();
        let reached = from_commands(&files, &[command]);
        let unused = files.keys().filter(|file| !reached.contains(file.as_path()));
        unused.map(|file| file.display().to_string()).collect()
    }

    #[test]
    fn import_analysis_finds_unused_python_java_and_go_files() {
        let main = "from core import (\n    log,\n)\n# import raft_final\nold = 1\n";
        let python = [
            ("core/__init__.py", ""),
            ("core/log.py", "from . import disk"),
            ("core/disk.py", ""),
            ("old/raft.py", ""),
            ("raft copy.py", ""),
            ("raft.py", main),
            ("raft_final.py", ""),
            ("run.sh", "exec python3 \"$here/raft.py\""),
        ];
        let unused = ["old/raft.py", "raft copy.py", "raft_final.py"];
        assert_eq!(unreached("sh run.sh", &python), unused);
        let java = [
            ("src/Log.java", ""),
            ("src/Raft.java", "import lab.Node;\nclass Raft { Log log; } // not RaftFinal"),
            ("src/RaftFinal.java", ""),
            ("src/lab/Node.java", ""),
        ];
        assert_eq!(unreached("java -cp src Raft", &java), ["src/RaftFinal.java"]);
        let go = [("a.go", "import \"raft/lab\""), ("b.go", ""), ("lab/x.go", ""), ("v1/a.go", "")];
        assert_eq!(unreached("go build .", &go), ["v1/a.go"]);
    }
}
