//! Finds work that lies beside a Rust package or inside it, and would be passed over.

use std::path::{Path, PathBuf};

use classroom::intake::folders::{below, files_below};
use classroom::names;

use crate::build::manifest::Manifest;
use crate::files::{self, Links, SETTINGS_CAP};
use crate::package::Package;
use crate::plan::toolkit;

/// Folders in each other in which another package is looked for.
const DEPTH: usize = 4;

/// A clause for each other version of the sources of `package`, which was found in `folder`: a file
/// beside it that is called like one of its own, or a package of the same name inside it.
pub(super) fn of(package: &Package, folder: &Path) -> Vec<String> {
    let folder = folder.canonicalize().unwrap_or_default();
    let text = |file: &Path| files::text(file, SETTINGS_CAP, Links::Refused).unwrap_or_default();
    let own = files_below(&package.path.join("src"));
    let differs = |file: &PathBuf| {
        let mut namesakes = own.iter().filter(|it| it.file_name() == file.file_name()).peekable();
        namesakes.peek().is_some() && namesakes.all(|it| !text(it).lines().eq(text(file).lines()))
    };
    let is_stray = |file: &PathBuf| {
        let mut above = file.ancestors().take_while(|up| up.starts_with(&folder));
        !above.any(|up| up.join(Manifest::FILE).exists())
    };
    let is_twin = |inner: &PathBuf| {
        let is_ours = inner.ancestors().take_while(|up| *up != package.path).any(toolkit::is_copy);
        let other = (!is_ours && !inner.is_symlink()).then(|| Package::read(inner).ok()).flatten();
        other.is_some_and(|other| other.name == package.name && other.path != package.path)
            && files_below(&inner.join("src")).iter().any(differs)
    };
    let beside = if folder == package.path { Vec::new() } else { files_below(&folder) };
    let strays = beside.into_iter().filter(is_stray).filter(differs).take(1);
    let clause = |path: PathBuf| {
        let name = names::of_path(path.strip_prefix(&folder).unwrap_or(&path));
        format!("`{name}` is another version of the package's sources, and is not graded")
    };
    strays.chain(below(&package.path, DEPTH).into_iter().find(is_twin)).map(clause).collect()
}
