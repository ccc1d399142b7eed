//! Converts between Go import paths and the folders of a lab.

use std::path::{Component, Path, PathBuf};

/// The module name for a lab that does not specify a module name.
pub(super) const DEFAULT_MODULE_NAME: &str = "lab";

/// The name that a lab's `vendor` folder gets in the build folder. Because the name is not
/// `vendor`, Go treats the vendored packages as part of the lab, and needs no `modules.txt`.
pub(super) const STAGED_VENDOR_FOLDER: &str = "grader-vendor";

/// Name prefix of the generated folders that contain the sources of a lab's programs during a
/// build.
pub(super) const PROGRAM_FOLDER_PREFIX: &str = "grader-program-";

/// Returns the import path of `folder`, which is relative to the root of `module`.
pub(super) fn import_path(module: &str, folder: &Path) -> String {
    match folder.strip_prefix("vendor") {
        Ok(relative) => format!("{module}/{STAGED_VENDOR_FOLDER}/{}", relative.display()),
        Err(_) if folder == Path::new("") => module.to_owned(),
        Err(_) => format!("{module}/{}", folder.display()),
    }
}

/// Converts the import path `path` to a relative folder path. Returns `None` if it has an empty,
/// `.` or `..` component, or a character that import paths do not allow.
pub(super) fn import_to_folder(path: &str) -> Option<PathBuf> {
    let is_valid_part = |part: &str| {
        let is_allowed = |letter: char| letter.is_alphanumeric() || "+-._~".contains(letter);
        !matches!(part, "" | "." | "..") && part.chars().all(is_allowed)
    };
    (path.is_empty() || path.split('/').all(is_valid_part)).then(|| path.into())
}

/// Resolves a relative `import`, such as `../labrpc`, against `folder`. Returns `None` if `import`
/// is absolute or has more `..` components than `folder` allows.
pub(super) fn resolve_relative(folder: &Path, import: &str) -> Option<PathBuf> {
    let mut target = folder.to_owned();
    for part in Path::new(import).components() {
        match part {
            Component::ParentDir if !target.pop() => return None,
            Component::ParentDir | Component::CurDir => {}
            Component::Normal(part) => target.push(part),
            _ => return None,
        }
    }
    Some(target)
}
