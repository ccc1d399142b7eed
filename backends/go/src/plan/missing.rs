//! Finds the packages of which a course's folder has only a part: students write the rest.
//!
//! Such a package lacks a name that the course's files use. The compiler cannot tell, since it
//! passes over each package that imports an incomplete one. Where it is not certain that a name is
//! missing, it is not.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::is_of_library;
use super::syntax::{GoFile, Kind, Token, tokens};

/// Go's keywords and predeclared names.
const OF_LANGUAGE: &str = "\
    _ any append bool break byte cap case chan clear close comparable complex complex128 complex64 \
    const continue copy default defer delete else error fallthrough false float32 float64 for func \
    go goto if imag import int int16 int32 int64 int8 interface iota len make map max min new nil \
    package panic print println range real recover return rune select string struct switch true \
    type uint uint16 uint32 uint64 uint8 uintptr var";

/// Keywords after which a name may be declared.
const DECLARING: [&str; 10] =
    ["case", "const", "for", "func", "if", "import", "package", "switch", "type", "var"];

/// The folders among those of `files`, Go sources by path, whose packages are incomplete.
pub(super) fn incomplete(files: &BTreeMap<PathBuf, String>) -> BTreeSet<PathBuf> {
    let read: Vec<_> =
        files.iter().map(|(path, text)| (folder(path), GoFile::read(text))).collect();
    let mut declared = BTreeMap::<&Path, BTreeSet<&str>>::new();
    let mut names = BTreeMap::new();
    for (folder, file) in &read {
        let own = file.functions.iter().chain(&file.others).map(|name| &*name.text);
        declared.entry(folder).or_default().extend(own);
        names.insert(*folder, file.package.strip_suffix("_test").unwrap_or(&file.package));
    }
    let mut incomplete = BTreeSet::new();
    for ((folder, file), text) in read.iter().zip(files.values()) {
        let tokens = tokens(text);
        let mut has_dot_import = false;
        for import in &file.imports {
            let at = tokens.partition_point(|token| token.start + 1 < import.at.start);
            let before = tokens[..at].last().filter(|token| !token.is("import"));
            has_dot_import |= before.is_some_and(|token| token.is("."));
            let is_meant =
                |it: &&&Path| Path::new(&import.text).ends_with(it) && **it != Path::new("");
            let Some(other) = names.keys().filter(is_meant).max_by_key(|it| it.iter().count())
            else {
                continue;
            };
            let alias = before.filter(|token| token.kind == Kind::Word);
            let called = alias.map_or(names[other], |token| token.text);
            let is_ours = !is_of_library(&import.text);
            if is_ours && selected(&tokens, called).any(|name| !declared[other].contains(name)) {
                incomplete.insert(other.to_path_buf());
            }
        }
        // Programs in one folder do not belong together.
        if file.package != "main"
            && !has_dot_import
            && only_used(&tokens).any(|name| !declared[folder].contains(name))
        {
            incomplete.insert(folder.to_path_buf());
        }
    }
    incomplete
}

fn folder(file: &Path) -> &Path {
    file.parent().unwrap_or(Path::new(""))
}

/// The names after `package.`; none if the file may have a variable that is called like it.
fn selected<'a>(tokens: &[Token<'a>], package: &str) -> impl Iterator<Item = &'a str> {
    let mut names = Vec::new();
    for four in tokens.windows(4).filter(|four| four[1].is(package) && !four[0].is(".")) {
        if four[2].is(".") {
            names.extend((four[3].kind == Kind::Word).then_some(four[3].text));
        } else if four[2].kind != Kind::Text && !four[0].is("package") {
            names.clear();
            break;
        }
    }
    names.into_iter()
}

/// The names that stand only where nothing can be declared, so that they must be the package's.
fn only_used<'a>(tokens: &[Token<'a>]) -> impl Iterator<Item = &'a str> {
    let mut is_only_used = BTreeMap::new();
    // For each open brace, whether it is that of an interface, whose methods look like calls.
    let mut braces = Vec::new();
    for three in tokens.windows(3) {
        let [before, token, after] = three else { continue };
        match token.text {
            "{" => braces.push(before.is("interface")),
            "}" => drop(braces.pop()),
            _ => {}
        }
        let is_method = after.is("(") && (before.is(")") || braces.last() == Some(&true));
        if token.kind != Kind::Word || before.is(".") || is_method {
            continue;
        }
        let is_used = match before.kind {
            // A package, or a variable.
            _ if after.is(".") => false,
            Kind::Word => !DECLARING.contains(&before.text),
            _ => ["*", "&", "]"].contains(&before.text) || after.is("(") || after.is("{"),
        };
        *is_only_used.entry(token.text).or_insert(true) &= is_used;
    }
    let is_own = |name: &&str| !OF_LANGUAGE.split_whitespace().any(|word| word == *name);
    is_only_used.into_iter().filter(|(_, is)| *is).map(|(name, _)| name).filter(is_own)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(files: &[(&str, &str)]) -> Vec<PathBuf> {
        let files = files.iter().map(|&(path, text)| (path.into(), text.to_owned())).collect();
        incomplete(&files).into_iter().collect()
    }

    #[test]
    fn a_package_lacks_what_it_or_another_one_uses() {
        let files = [
            ("raft/config.go", "package raft\nfunc start() { Make(1) }\n"),
            ("mr/util.go", "package mr\nfunc Sort() {}\n"),
            ("net/net.go", "package net\nfunc Send() {}\n"),
            (
                "main/a.go",
                "package main\nimport (\"lab/mr\"; \"net\")\nvar a, b = mr.Make, net.IP\n",
            ),
        ];
        assert_eq!(found(&files), ["mr", "raft"].map(PathBuf::from));
    }

    #[test]
    fn local_names_are_not_missing() {
        let text = "package a\nimport \"sync\"\ntype I interface { Get(k string) int }\n\
                    type S[T any] struct { mu *sync.Mutex; all []T; f func() }\n\
                    func (s *S[T]) put(call func(), n, m int) {\ntype own struct{}\n\
                    again := func() { call(); s.f() }\nloop:\nfor i := range n { again()\n\
                    if ok := i > 2*m; ok { break loop } }\n_ = &own{}\n}\n";
        assert_eq!(found(&[("a/a.go", text)]), Vec::<PathBuf>::new());
    }
}
