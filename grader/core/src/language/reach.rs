//! Follows imports from where a submission starts, to find the files that its tests run.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use backend::work::File;

use super::syntax::{Names, Syntax, words};

/// Texts of files, by their paths in a submission.
pub type Texts = BTreeMap<PathBuf, String>;

/// The texts among `files`.
pub fn texts(files: &BTreeMap<PathBuf, File>) -> Texts {
    let plain = files.iter().filter(|(_, file)| !file.is_binary());
    plain.map(|(path, file)| (path.clone(), file.text())).collect()
}

/// The `files` that `commands` name, those that these refer to, and so on.
pub fn from_commands<'a>(files: &'a Texts, commands: &[&str]) -> BTreeSet<&'a Path> {
    let mut search = Search::new(files);
    for command in commands {
        search.follow(Path::new(""), &in_script(command));
    }
    search.finish()
}

/// The file `first`, the `files` that it refers to, and so on.
pub fn from_file<'a>(files: &'a Texts, first: &Path) -> BTreeSet<&'a Path> {
    let mut search = Search::new(files);
    search.open.extend(files.get_key_value(first).map(|(file, _)| &**file));
    search.finish()
}

struct Search<'a> {
    files: &'a Texts,
    /// The files that were not reached yet, and the path by which each is referred to. The key is
    /// the last part of that path.
    left: BTreeMap<OsString, Vec<(PathBuf, &'a Path)>>,
    /// The files that were reached, and whose references were not followed yet.
    open: Vec<&'a Path>,
}

impl<'a> Search<'a> {
    fn new(files: &'a Texts) -> Self {
        let mut left = BTreeMap::<_, Vec<_>>::new();
        for file in files.keys() {
            let module = Syntax::of(file).map_or(file.clone(), |syntax| syntax.module(file));
            // Only in Go does the top folder count without being named.
            let is_joined = Syntax::of(file).is_some_and(Syntax::joins_folders);
            let module = if module == Path::new("") && !is_joined { file.clone() } else { module };
            let key = module.file_name().unwrap_or_default().to_owned();
            left.entry(key).or_default().push((module, &**file));
        }
        Self { files, left, open: Vec::new() }
    }

    /// Reaches each file whose path from `folder`, or from one above it, consists of `names`.
    fn follow(&mut self, folder: &Path, names: &Names<'_>) {
        let is_named = |part: &OsStr| part.to_str().is_some_and(|part| names.contains(part));
        let is_meant = |(module, _): &mut (PathBuf, &Path)| {
            let mut paths = folder.ancestors().filter_map(|base| module.strip_prefix(base).ok());
            paths.any(|path| path.iter().all(is_named))
        };
        for name in names.iter().chain([&""]) {
            if let Some(left) = self.left.get_mut(OsStr::new(name)) {
                self.open.extend(left.extract_if(.., is_meant).map(|(_, file)| file));
            }
        }
    }

    fn finish(mut self) -> BTreeSet<&'a Path> {
        let mut reached = BTreeSet::new();
        while let Some(file) = self.open.pop() {
            let text = &self.files[file];
            let mut names = Syntax::of(file).map_or_else(|| in_script(text), |it| it.imports(text));
            // In Rust, the modules of `raft.rs` lie in the folder `raft`.
            names.extend(file.file_stem().and_then(OsStr::to_str));
            self.follow(file.parent().unwrap_or(Path::new("")), &names);
            reached.insert(file);
        }
        reached
    }
}

/// The words of a command or a script, and the parts of its paths with and without their endings.
fn in_script(text: &str) -> Names<'_> {
    let quoted = text.split(['"', '\'']);
    let parts = quoted
        .flat_map(|it| it.split_whitespace().chain([it]))
        .flat_map(|it| it.split(['/', '\\']));
    let parts = parts.flat_map(|part| [part, part.rsplit_once('.').map_or(part, |it| it.0)]);
    let mut names: Names<'_> = words(text).chain(parts).collect();
    if names.contains("make") {
        names.insert("Makefile");
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The `files` that `command` does not reach.
    fn unreached(command: &str, files: &[(&str, &str)]) -> Vec<String> {
        let files: Texts = files.iter().map(|(file, text)| (file.into(), (*text).into())).collect();
        let reached = from_commands(&files, &[command]);
        let left = files.keys().filter(|file| !reached.contains(file.as_path()));
        left.map(|file| file.display().to_string()).collect()
    }

    #[test]
    fn imports_are_followed_in_each_language() {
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
        let left = ["old/raft.py", "raft copy.py", "raft_final.py"];
        assert_eq!(unreached("sh run.sh", &python), left);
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
