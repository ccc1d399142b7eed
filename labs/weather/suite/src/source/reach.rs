//! Finds the modules that are reachable from a file, and lists their references to other packages.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::mentions::Mentions;
use super::modules::{Module, Package, UnreadableFile};

/// Maximum number of import aliases that are followed for one path. The limit prevents an endless
/// loop if the imports form a cycle.
const MAX_ALIAS_DEPTH: usize = 8;

/// A Rust path that may refer to another package, with the file and line where it appears.
#[derive(Debug)]
pub(super) struct Mention {
    pub(super) file: PathBuf,
    pub(super) line: usize,
    pub(super) path: Vec<String>,
}

/// The result of resolving a Rust path from the source.
enum ResolvedPath {
    /// A path to an item of the local package, relative to the crate root.
    Local(Vec<String>),
    /// A path that is assumed to refer to another package.
    Foreign(Vec<String>),
}

/// Searches the modules in `file` and all modules reachable from them. Returns the Rust paths that
/// may refer to other packages, except for imports that none of these modules uses. Returns `None`
/// if `file` contains no module of the package.
///
/// # Errors
/// Returns an error if a reachable file cannot be read or parsed.
pub(super) fn reachable_mentions(
    package: &Package,
    file: &Path,
) -> Result<Option<Vec<Mention>>, UnreadableFile> {
    let is_in_file = |module: &Module| module.file == file;
    let start_modules = package.modules.iter().enumerate().filter(|(_, module)| is_in_file(module));
    let mut pending: Vec<usize> = start_modules.map(|(index, _)| index).collect();
    if pending.is_empty() {
        return Ok(None);
    }
    let mut visited = BTreeSet::new();
    let mut foreign_mentions = Vec::new();
    let mut used_names = BTreeSet::new();
    while let Some(index) = pending.pop() {
        if !visited.insert(index) {
            continue;
        }
        let module = &package.modules[index];
        let mentions = Mentions::from_items(module.items.as_ref().map_err(UnreadableFile::clone)?);
        for (position, (path, line)) in mentions.paths.iter().enumerate() {
            let imported_name = mentions.imported_names.get(&position);
            used_names.extend(path.iter().filter(|name| Some(*name) != imported_name).cloned());
            for resolved in resolve_path(package, module, &mentions, path) {
                match resolved {
                    ResolvedPath::Local(path) => {
                        pending.extend(package.find_containing_module(&path));
                    }
                    ResolvedPath::Foreign(path) => {
                        let mention = Mention { file: module.file.clone(), line: *line, path };
                        foreign_mentions.push((mention, imported_name.cloned()));
                    }
                }
            }
        }
    }
    foreign_mentions.retain(|(_, name)| name.as_ref().is_none_or(|name| used_names.contains(name)));
    Ok(Some(foreign_mentions.into_iter().map(|(mention, _)| mention).collect()))
}

/// Resolves `path` as it appears in `module`. Returns several candidates if the name may come from
/// a glob import.
fn resolve_path(
    package: &Package,
    module: &Module,
    mentions: &Mentions,
    path: &[String],
) -> Vec<ResolvedPath> {
    let path = expand_imports(mentions, path);
    let Some((first, rest)) = path.split_first() else { return Vec::new() };
    // A path that consists only of keywords, as in `pub(crate)`, does not refer to an item.
    let is_keyword = |segment: &String| matches!(segment.as_str(), "crate" | "self" | "super");
    if path.iter().all(is_keyword) {
        return Vec::new();
    }
    match first.as_str() {
        "crate" => return vec![ResolvedPath::Local(rest.to_vec())],
        "self" => return vec![ResolvedPath::Local([&module.path, rest].concat())],
        "super" => return vec![ResolvedPath::Local(resolve_super(&module.path, &path))],
        _ => {}
    }
    let child = [&module.path[..], &path].concat();
    let is_child = |other: &Module| {
        other.path.len() == module.path.len() + 1 && child.starts_with(&other.path)
    };
    if package.modules.iter().any(is_child) {
        return vec![ResolvedPath::Local(child)];
    }
    let from_globs = mentions.globs.iter().map(|glob| {
        let glob = expand_imports(mentions, glob);
        [&glob[..], &path].concat()
    });
    let foreign = from_globs.chain([path.clone()]);
    foreign.map(ResolvedPath::Foreign).collect()
}

/// Returns `path` with imported names expanded to their full paths.
fn expand_imports(mentions: &Mentions, path: &[String]) -> Vec<String> {
    let mut path = path.to_vec();
    for _ in 0..MAX_ALIAS_DEPTH {
        let Some(import) = path.first().and_then(|first| mentions.imports.get(first)) else {
            break;
        };
        // Stop at an import such as `use std;`, which would expand to itself.
        if import.first() == path.first() {
            break;
        }
        path = [&import[..], &path[1..]].concat();
    }
    path
}

/// Resolves `path`, which begins with `super`, relative to the module at `module_path`.
fn resolve_super(module_path: &[String], path: &[String]) -> Vec<String> {
    let super_count = path.iter().take_while(|segment| *segment == "super").count();
    let ancestor_len = module_path.len().saturating_sub(super_count);
    [&module_path[..ancestor_len], &path[super_count..]].concat()
}
