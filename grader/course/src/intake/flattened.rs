//! Moves a student's files to the paths at which the package's commands expect them. This restores
//! the folders that a platform or the student removed, and corrects the case of file names.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use grader_base::work::File;

use super::starter::PackageFiles;
use crate::language::reach::{self, TextFiles, text_files};
use crate::language::syntax::{self, Syntax, words};

/// Renames each source file whose name differs only in case from a name in `commands`. Such a
/// mismatch goes unnoticed on Windows and macOS. Returns the new names.
pub(super) fn restore_case(files: &mut PackageFiles, commands: &[&str]) -> Vec<PathBuf> {
    let words = commands.iter().flat_map(|command| command.split(is_path_delimiter));
    let named_paths: Vec<&Path> =
        words.map(|word| Path::new(word.trim_start_matches("./"))).collect();
    let mut renamed = Vec::new();
    for &name in named_paths.iter().filter(|name| Syntax::for_file(name).is_some()) {
        let case_variants =
            files.keys().filter(|old_name| old_name.as_os_str().eq_ignore_ascii_case(name));
        if let [old_name] = &case_variants.cloned().collect::<Vec<_>>()[..]
            && !named_paths.contains(&old_name.as_path())
            && let Some(file) = files.remove(old_name)
        {
            files.insert(name.to_owned(), file);
            renamed.push(name.to_owned());
        }
    }
    renamed
}

/// Moves misplaced `files` to their expected paths, and returns the new paths. The expected paths
/// come from `commands`, from `expected`, and from the package declarations and imports in the
/// files.
pub(super) fn restore_folders(
    files: &mut PackageFiles,
    commands: &[&str],
    expected: &[&Path],
) -> Vec<PathBuf> {
    let file_texts = text_files(files);
    let reachable = reach::from_commands(&file_texts, commands).into_iter();
    let scripts = reachable.filter(|path| Syntax::for_file(path).is_none());
    let scripts: Vec<String> = scripts.map(|path| file_texts[path].replace('\\', "/")).collect();
    let commands: Vec<String> = commands.iter().map(|command| command.replace('\\', "/")).collect();
    let words = commands.iter().chain(&scripts).flat_map(|text| text.split(is_path_delimiter));
    let words = words.map(|word| Path::new(word.trim_start_matches("./")));
    let is_inside =
        |path: &&Path| path.components().all(|part| matches!(part, Component::Normal(_)));
    let named_paths: Vec<&Path> = words.filter(is_inside).chain(expected.iter().copied()).collect();
    let is_named = |path: &Path| {
        let pattern = path.with_file_name("*").with_extension(path.extension().unwrap_or_default());
        named_paths.iter().any(|word| *word == path || *word == pattern)
    };
    let mut moved = Vec::new();
    for (path, target) in implied_paths(files).into_iter().filter(|(path, _)| !is_named(path)) {
        let file = files[&path].clone();
        // Remove the original file only if it declares its package. A Python module has no such
        // declaration, and may be needed at both paths.
        if syntax::package_name(&file.text()).is_some() {
            files.remove(&path);
        }
        files.insert(target.clone(), file);
        moved.push(target);
    }
    // If a moved source file quotes the name of a top-level data file, copy the data file next to
    // that source file. The source file looks for the data in its own folder.
    let data_files = files
        .iter()
        .filter(|(path, _)| Syntax::for_file(path).is_none() && path.iter().count() == 1);
    let copy_beside_source = |(path, file): (&PathBuf, &File)| {
        let name = path.to_str().filter(|name| name.contains('.'))?;
        let quotes =
            |text: String| ['"', '\''].iter().any(|quote| text.contains(&format!("{name}{quote}")));
        let source = moved.iter().find(|source| quotes(files[*source].text()))?;
        Some((source.with_file_name(name), file.clone()))
    };
    let copies: Vec<_> = data_files.filter_map(copy_beside_source).collect();
    let copied: Vec<PathBuf> = copies.iter().map(|(path, _)| path.clone()).collect();
    files.extend(copies);
    // If a source file is missing from its expected folder, such as `src`, move all source files
    // into that folder. Do not move them if any source file is already at an expected path.
    let is_in_place = files.keys().any(|path| Syntax::for_file(path).is_some() && is_named(path));
    let mut missing_paths =
        named_paths.iter().filter(|target| !is_in_place && !files.contains_key(**target));
    let base = missing_paths.find_map(|target| {
        let mut sources = files.keys().filter(|path| Syntax::for_file(path).is_some());
        target.ancestors().nth(sources.find(|path| target.ends_with(path))?.iter().count())
    });
    let target_for = |path: &Path| match base {
        Some(base)
            if Syntax::for_file(path).is_some() || copied.iter().any(|copy| copy == path) =>
        {
            (!path.starts_with(base)).then(|| base.join(path))
        }
        _ if path.extension() != Some("jar".as_ref()) || is_named(path) => None,
        _ => {
            let is_target =
                |named_path: &&&Path| named_path.ends_with(path) || named_path.ends_with("*");
            let folder = named_paths.iter().find(is_target)?.parent()?;
            (path.iter().count() == 1 && folder != Path::new("")).then(|| folder.join(path))
        }
    };
    let moves: Vec<_> =
        files.keys().filter_map(|path| Some((path.clone(), target_for(path)?))).collect();
    for (path, target) in moves {
        if !files.contains_key(&target)
            && let Some(file) = files.remove(&path)
        {
            files.insert(target.clone(), file);
            moved.retain(|earlier| *earlier != path);
            moved.push(target);
        }
    }
    moved
}

fn is_path_delimiter(c: char) -> bool {
    c.is_whitespace() || matches!(c, '\'' | '"' | ':' | ';')
}

/// Maps each top-level source file in `files` to the path that its `package` line or an import
/// implies. Returns an empty map if any source file is already in a subfolder.
fn implied_paths(files: &PackageFiles) -> BTreeMap<PathBuf, PathBuf> {
    let mut sources = files.keys().filter(|path| Syntax::for_file(path).is_some());
    if sources.any(|path| path.iter().count() > 1) {
        return BTreeMap::new();
    }
    let texts = text_files(files);
    let python_files = texts.iter().filter(|(path, _)| path.extension() == Some("py".as_ref()));
    let lines = python_files.flat_map(|(_, text)| text.lines().map(str::trim_ascii_start));
    let imports: Vec<&str> =
        lines.filter(|line| line.starts_with("import") || line.starts_with("from")).collect();
    let folder = |path: &Path, text: &str| match Syntax::for_file(path)?.extension {
        "py" => python_package_folder(path.file_stem()?.to_str()?, &imports, &texts),
        "java" => {
            let name = text.lines().find_map(|line| line.strip_prefix("package "))?;
            Some(words(name.split(';').next()?).collect())
        }
        "go" => {
            go_package_folder(syntax::package_name(text).filter(|name| *name != "main")?, &texts)
        }
        _ => None,
    };
    let mut folders: BTreeMap<&PathBuf, PathBuf> =
        texts.iter().filter_map(|(path, text)| Some((path, folder(path, text)?))).collect();
    // Move each remaining Python module into the folder of a module that imports it with a relative
    // import. An `__init__.py` goes into the folder of the first moved module.
    while let Some((path, folder)) = texts.keys().find_map(|path| {
        let stem = path.file_stem()?.to_str().filter(|_| !folders.contains_key(path))?;
        let is_neighbour = |other: &Path| {
            let mut lines =
                texts[other].lines().filter(|line| line.trim_start().starts_with("from ."));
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

/// Finds a line in `imports` that imports the module `stem` from a Python package, and returns the
/// folder of that package. `texts` contains the student's files.
fn python_package_folder(stem: &str, imports: &[&str], texts: &TextFiles) -> Option<PathBuf> {
    let package = |line: &str| {
        let (from, names) = match line.strip_prefix("from ") {
            Some(rest) => rest.split_once(" import ")?,
            None => (line.strip_prefix("import ")?.split([' ', ',']).next()?, ""),
        };
        let is_among = words(names).any(|name| name == stem);
        let package = from.strip_suffix(&format!(".{stem}")).or(is_among.then_some(from))?;
        let folder: PathBuf = words(package).collect();
        // Ignore an import from a top-level module, because that module may define a function with
        // the same name as the module `stem`.
        let is_module = texts.contains_key(&Path::new(folder.iter().next()?).with_extension("py"));
        (!is_module && !package.starts_with('.')).then_some(folder)
    };
    let lines = || imports.iter().copied();
    // A module that is imported by its bare name must stay in the top-level folder.
    let is_bare = |line: &str| {
        let mut words = line.split_whitespace();
        matches!(words.next(), Some("import" | "from")) && words.next() == Some(stem)
    };
    lines().find_map(package).filter(|_| !lines().any(is_bare))
}

/// Returns the folder of the Go package `name`, relative to the root of the Go module. The folder
/// is derived from an import path in `texts`.
fn go_package_folder(name: &str, texts: &TextFiles) -> Option<PathBuf> {
    let module = texts.get(Path::new("go.mod")).and_then(|go_mod| go_mod.split_whitespace().nth(1));
    let mut quoted = texts.values().flat_map(|text| text.split('"').skip(1).step_by(2));
    let path = quoted.find_map(|literal| {
        let relative = module.map_or(literal.split_once('/').map(|halves| halves.1), |prefix| {
            literal.strip_prefix(prefix)
        })?;
        Path::new(relative).ends_with(name).then_some(relative)
    })?;
    Some(path.split('/').filter(|part| !matches!(*part, "" | "." | "..")).collect())
}
