//! Finds the folders of a student's own packages, where a platform has put all files side by side.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::starter::Contents;
use crate::language::reach::{Texts, texts};
use crate::language::syntax::{self, Syntax, words};

/// The place that the `package` line or an import gives each source at the top of `files`. There is
/// none if any source is in a folder already.
pub(super) fn places(files: &Contents) -> BTreeMap<PathBuf, PathBuf> {
    let mut sources = files.keys().filter(|path| Syntax::of(path).is_some());
    if sources.any(|path| path.iter().count() > 1) {
        return BTreeMap::new();
    }
    let texts = texts(files);
    let folder = |path: &Path, text: &str| match Syntax::of(path)?.ending {
        "py" => imported_from(path.file_stem()?.to_str()?, &texts),
        "java" => {
            let name = text.lines().find_map(|line| line.strip_prefix("package "))?;
            Some(words(name.split(';').next()?).collect())
        }
        "go" => import_path(syntax::package(text).filter(|name| *name != "main")?, &texts),
        _ => None,
    };
    let mut folders: BTreeMap<&PathBuf, PathBuf> =
        texts.iter().filter_map(|(path, text)| Some((path, folder(path, text)?))).collect();
    // The other modules of a package in Python are imported by their neighbours.
    while let Some((path, folder)) = texts.keys().find_map(|path| {
        let stem = path.file_stem()?.to_str().filter(|_| !folders.contains_key(path))?;
        let is_neighbour = |other: &Path| {
            let mut lines = texts[other].lines().filter(|it| it.trim_start().starts_with("from ."));
            stem == "__init__" || lines.any(|line| words(line).any(|word| word == stem))
        };
        let is_python = |file: &Path| file.extension() == Some("py".as_ref());
        let mut placed = folders.iter().filter(|(other, _)| is_python(path) && is_python(other));
        Some((path, placed.find(|(other, _)| is_neighbour(other))?.1.clone()))
    }) {
        folders.insert(path, folder);
    }
    folders.into_iter().map(|(path, folder)| (path.clone(), folder.join(path))).collect()
}

/// The package from which one of `texts` imports the module `stem`.
fn imported_from(stem: &str, texts: &Texts) -> Option<PathBuf> {
    let package = |line: &str| {
        let line = line.trim_start();
        let (from, names) = match line.strip_prefix("from ") {
            Some(rest) => rest.split_once(" import ")?,
            None => (line.strip_prefix("import ")?.split([' ', ',']).next()?, ""),
        };
        let is_among = words(names).any(|name| name == stem);
        let package = from.strip_suffix(&format!(".{stem}")).or(is_among.then_some(from))?;
        let folder: PathBuf = words(package).collect();
        // A module can have a function with the name of another module.
        let is_module = texts.contains_key(&Path::new(folder.iter().next()?).with_extension("py"));
        (!is_module && !package.starts_with('.')).then_some(folder)
    };
    let sources = texts.iter().filter(|(path, _)| path.extension() == Some("py".as_ref()));
    let lines = || sources.clone().flat_map(|(_, text)| text.lines());
    // Whoever imports it by its bare name has it at the top.
    let is_bare = |line: &str| {
        let mut words = line.split_whitespace();
        matches!(words.next(), Some("import" | "from")) && words.next() == Some(stem)
    };
    lines().find_map(package).filter(|_| !lines().any(is_bare))
}

/// The folder in its module by which one of `texts` imports the Go package `name`.
fn import_path(name: &str, texts: &Texts) -> Option<PathBuf> {
    let module = texts.get(Path::new("go.mod")).and_then(|it| it.split_whitespace().nth(1));
    let mut quoted = texts.values().flat_map(|text| text.split('"').skip(1).step_by(2));
    let path = quoted.find_map(|it| {
        let inside =
            module.map_or(it.split_once('/').map(|it| it.1), |own| it.strip_prefix(own))?;
        Path::new(inside).ends_with(name).then_some(inside)
    })?;
    Some(path.split('/').filter(|part| !matches!(*part, "" | "." | "..")).collect())
}
