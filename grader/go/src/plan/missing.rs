//! Finds the incomplete packages in a course's folder, which students must complete.
//!
//! A package is incomplete if it does not declare an identifier that the course's files use. The
//! compiler cannot find all such packages, because it skips each package that imports an incomplete
//! package. In uncertain cases, this module assumes that the identifier is declared.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::is_std_package;
use super::syntax::{GoFile, Token, TokenKind, tokenize};

/// Go's keywords and predeclared identifiers, separated by spaces.
const BUILT_IN_NAMES: &str = "\
    _ any append bool break byte cap case chan clear close comparable complex complex128 complex64 \
    const continue copy default defer delete else error fallthrough false float32 float64 for func \
    go goto if imag import int int16 int32 int64 int8 interface iota len make map max min new nil \
    package panic print println range real recover return rune select string struct switch true \
    type uint uint16 uint32 uint64 uint8 uintptr var";

/// Go keywords that may be followed by a newly declared name.
const DECLARING_KEYWORDS: [&str; 10] =
    ["case", "const", "for", "func", "if", "import", "package", "switch", "type", "var"];

/// Returns the folders whose packages lack a name that one of the `files` uses. `files` maps the
/// paths of Go sources to their contents.
pub(super) fn incomplete_packages(files: &BTreeMap<PathBuf, String>) -> BTreeSet<PathBuf> {
    let parsed_files: Vec<_> =
        files.iter().map(|(path, text)| (parent_folder(path), GoFile::read(text))).collect();
    let mut declared = BTreeMap::<&Path, BTreeSet<&str>>::new();
    let mut package_names = BTreeMap::new();
    for (folder, file) in &parsed_files {
        let top_level_names =
            file.functions.iter().chain(&file.other_declarations).map(|name| &*name.text);
        declared.entry(folder).or_default().extend(top_level_names);
        package_names.insert(*folder, file.package.strip_suffix("_test").unwrap_or(&file.package));
    }
    let mut incomplete = BTreeSet::new();
    for ((folder, file), text) in parsed_files.iter().zip(files.values()) {
        let tokens = tokenize(text);
        let mut names_by_qualifier = qualified_names(&tokens);
        let mut has_dot_import = false;
        for import in &file.imports {
            let import_index =
                tokens.partition_point(|token| token.start + 1 < import.byte_range.start);
            let before = tokens[..import_index].last().filter(|token| !token.is("import"));
            has_dot_import |= before.is_some_and(|token| token.is("."));
            let matches_import = |candidate: &&&Path| {
                Path::new(&import.text).ends_with(candidate) && **candidate != Path::new("")
            };
            let Some(imported) = package_names
                .keys()
                .filter(matches_import)
                .max_by_key(|candidate| candidate.iter().count())
            else {
                continue;
            };
            let alias = before.filter(|token| token.kind == TokenKind::Word);
            let qualifier = alias.map_or(package_names[imported], |token| token.text);
            if !is_std_package(&import.text)
                && let Some(Some(names)) = names_by_qualifier.remove(qualifier)
                && names.iter().any(|name| !declared[imported].contains(name))
            {
                incomplete.insert(imported.to_path_buf());
            }
        }
        // Skip `package main`, because the files in one folder may be independent programs.
        if file.package != "main"
            && !has_dot_import
            && undeclared_names(&tokens).any(|name| !declared[folder].contains(name))
        {
            incomplete.insert(folder.to_path_buf());
        }
    }
    incomplete
}

fn parent_folder(file: &Path) -> &Path {
    file.parent().unwrap_or(Path::new(""))
}

/// Maps each word in `tokens` to the names that follow the word and a dot, as in `raft.Make`. The
/// value is `None` if the word may also be the name of a variable.
fn qualified_names<'a>(tokens: &[Token<'a>]) -> BTreeMap<&'a str, Option<Vec<&'a str>>> {
    let mut names_by_qualifier = BTreeMap::new();
    for window in tokens.windows(4) {
        let [before, qualifier, after, name] = window else { continue };
        if qualifier.kind != TokenKind::Word || before.is(".") {
            continue;
        }
        let names = names_by_qualifier.entry(qualifier.text).or_insert(Some(Vec::new()));
        if after.is(".") {
            if let Some(names) = names {
                names.extend((name.kind == TokenKind::Word).then_some(name.text));
            }
        } else if after.kind != TokenKind::StringLiteral && !before.is("package") {
            *names = None;
        }
    }
    names_by_qualifier
}

/// Returns the names that appear only in positions where Go does not allow a declaration. Such
/// names must be declared elsewhere in the package.
fn undeclared_names<'a>(tokens: &[Token<'a>]) -> impl Iterator<Item = &'a str> {
    let mut is_only_used = BTreeMap::new();
    // `braces` records for each open brace whether it belongs to an interface, because method
    // declarations in an interface look like calls.
    let mut braces = Vec::new();
    for window in tokens.windows(3) {
        let [before, token, after] = window else { continue };
        match token.text {
            "{" => braces.push(before.is("interface")),
            "}" => drop(braces.pop()),
            _ => {}
        }
        let is_method = after.is("(") && (before.is(")") || braces.last() == Some(&true));
        if token.kind != TokenKind::Word || before.is(".") || is_method {
            continue;
        }
        let is_used = match before.kind {
            // A name before a dot may be an imported package or a variable, so it is not reported
            // as missing.
            _ if after.is(".") => false,
            TokenKind::Word => !DECLARING_KEYWORDS.contains(&before.text),
            _ => ["*", "&", "]"].contains(&before.text) || after.is("(") || after.is("{"),
        };
        *is_only_used.entry(token.text).or_insert(true) &= is_used;
    }
    let is_user_defined =
        |name: &&str| !BUILT_IN_NAMES.split_whitespace().any(|word| word == *name);
    is_only_used
        .into_iter()
        .filter(|(_, is_undeclared)| *is_undeclared)
        .map(|(name, _)| name)
        .filter(is_user_defined)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn incomplete_folders(files: &[(&str, &str)]) -> Vec<PathBuf> {
        let files = files.iter().map(|&(path, text)| (path.into(), text.to_owned())).collect();
        incomplete_packages(&files).into_iter().collect()
    }

    #[test]
    fn package_is_incomplete_if_a_used_identifier_is_undeclared() {
        let files = [
            ("raft/config.go", "package raft\nfunc start() { Make(1) }\n"),
            ("mr/util.go", "package mr\nfunc Sort() {}\n"),
            ("net/net.go", "package net\nfunc Send() {}\n"),
            (
                "main/a.go",
                "package main\nimport (\"lab/mr\"; \"net\")\nvar a, b = mr.Make, net.IP\n",
            ),
        ];
        assert_eq!(incomplete_folders(&files), ["mr", "raft"].map(PathBuf::from));
    }

    #[test]
    fn local_identifiers_are_not_reported_as_missing() {
        let text = "package a\nimport \"sync\"\ntype I interface { Get(k string) int }\n\
                    type S[T any] struct { mu *sync.Mutex; all []T; f func() }\n\
                    func (s *S[T]) put(call func(), n, m int) {\ntype own struct{}\n\
                    again := func() { call(); s.f() }\nloop:\nfor i := range n { again()\n\
                    if ok := i > 2*m; ok { break loop } }\n_ = &own{}\n}\n";
        assert_eq!(incomplete_folders(&[("a/a.go", text)]), Vec::<PathBuf>::new());
    }
}
