//! Puts files where the commands of a package expect them: back into the folders that a platform or
//! a student has dropped, and under names with the right capitals.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use backend::work::File;

use super::starter::Contents;
use crate::language::reach::{self, Texts, texts};
use crate::language::syntax::{self, Syntax, words};

/// Renames each of `files` that `commands` spell with other capitals, as Windows and macOS allow.
/// Returns the new names.
pub(super) fn restore_case(files: &mut Contents, commands: &[&str]) -> Vec<PathBuf> {
    let words = commands.iter().flat_map(|command| command.split(is_between_paths));
    let named: Vec<&Path> = words.map(|word| Path::new(word.trim_start_matches("./"))).collect();
    let mut renamed = Vec::new();
    for &name in named.iter().filter(|name| Syntax::of(name).is_some()) {
        let twins = files.keys().filter(|own| own.as_os_str().eq_ignore_ascii_case(name));
        if let [own] = &twins.cloned().collect::<Vec<_>>()[..]
            && !named.contains(&own.as_path())
            && let Some(file) = files.remove(own)
        {
            files.insert(name.to_owned(), file);
            renamed.push(name.to_owned());
        }
    }
    renamed
}

/// Moves those of `files` that belong elsewhere, and returns their new places. `commands` say where
/// files are expected, and so do the places `expected`.
pub(super) fn restore(files: &mut Contents, commands: &[&str], expected: &[&Path]) -> Vec<PathBuf> {
    let all = texts(files);
    let reached = reach::from_commands(&all, commands).into_iter();
    let scripts = reached.filter(|path| Syntax::of(path).is_none());
    let scripts: Vec<String> = scripts.map(|path| all[path].replace('\\', "/")).collect();
    let commands: Vec<String> = commands.iter().map(|it| it.replace('\\', "/")).collect();
    let words = commands.iter().chain(&scripts).flat_map(|it| it.split(is_between_paths));
    let words = words.map(|word| Path::new(word.trim_start_matches("./")));
    let is_inside = |path: &&Path| path.components().all(|it| matches!(it, Component::Normal(_)));
    let named: Vec<&Path> = words.filter(is_inside).chain(expected.iter().copied()).collect();
    let is_named = |own: &Path| {
        let pattern = own.with_file_name("*").with_extension(own.extension().unwrap_or_default());
        named.iter().any(|word| *word == own || *word == pattern)
    };
    let mut moved = Vec::new();
    for (own, place) in places(files).into_iter().filter(|(own, _)| !is_named(own)) {
        let file = files[&own].clone();
        // A module in Python does not say where it belongs, and may be needed in both places.
        if syntax::package(&file.text()).is_some() {
            files.remove(&own);
        }
        files.insert(place.clone(), file);
        moved.push(place);
    }
    // A source finds the data whose name it quotes beside itself.
    let data =
        files.iter().filter(|(path, _)| Syntax::of(path).is_none() && path.iter().count() == 1);
    let beside = |(path, file): (&PathBuf, &File)| {
        let name = path.to_str().filter(|name| name.contains('.'))?;
        let quotes =
            |text: String| ['"', '\''].iter().any(|it| text.contains(&format!("{name}{it}")));
        let source = moved.iter().find(|source| quotes(files[*source].text()))?;
        Some((source.with_file_name(name), file.clone()))
    };
    let copies: Vec<_> = data.filter_map(beside).collect();
    let copied: Vec<PathBuf> = copies.iter().map(|(path, _)| path.clone()).collect();
    files.extend(copies);
    // All sources go with the one that is expected in a folder such as `src`, unless one of them
    // is expected where it is.
    let is_in_place = files.keys().any(|own| Syntax::of(own).is_some() && is_named(own));
    let mut empty = named.iter().filter(|place| !is_in_place && !files.contains_key(**place));
    let base = empty.find_map(|place| {
        let mut own = files.keys().filter(|own| Syntax::of(own).is_some());
        place.ancestors().nth(own.find(|own| place.ends_with(own))?.iter().count())
    });
    let place = |own: &Path| match base {
        Some(base) if Syntax::of(own).is_some() || copied.iter().any(|it| it == own) => {
            (!own.starts_with(base)).then(|| base.join(own))
        }
        _ if own.extension() != Some("jar".as_ref()) || is_named(own) => None,
        _ => {
            let is_place = |it: &&&Path| it.ends_with(own) || it.ends_with("*");
            let folder = named.iter().find(is_place)?.parent()?;
            (own.iter().count() == 1 && folder != Path::new("")).then(|| folder.join(own))
        }
    };
    let moves: Vec<_> = files.keys().filter_map(|own| Some((own.clone(), place(own)?))).collect();
    for (own, place) in moves {
        if !files.contains_key(&place)
            && let Some(file) = files.remove(&own)
        {
            files.insert(place.clone(), file);
            moved.retain(|earlier| *earlier != own);
            moved.push(place);
        }
    }
    moved
}

fn is_between_paths(c: char) -> bool {
    c.is_whitespace() || matches!(c, '\'' | '"' | ':' | ';')
}

/// The place that the `package` line or an import gives each source at the top of `files`. There is
/// none if any source is in a folder already.
fn places(files: &Contents) -> BTreeMap<PathBuf, PathBuf> {
    let mut sources = files.keys().filter(|path| Syntax::of(path).is_some());
    if sources.any(|path| path.iter().count() > 1) {
        return BTreeMap::new();
    }
    let texts = texts(files);
    let in_python = texts.iter().filter(|(path, _)| path.extension() == Some("py".as_ref()));
    let lines = in_python.flat_map(|(_, text)| text.lines().map(str::trim_ascii_start));
    let imports: Vec<&str> =
        lines.filter(|line| line.starts_with("import") || line.starts_with("from")).collect();
    let folder = |path: &Path, text: &str| match Syntax::of(path)?.ending {
        "py" => imported_from(path.file_stem()?.to_str()?, &imports, &texts),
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

/// The package from which one of the `imports` in `texts` takes the module `stem`.
fn imported_from(stem: &str, imports: &[&str], texts: &Texts) -> Option<PathBuf> {
    let package = |line: &str| {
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
    let lines = || imports.iter().copied();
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
