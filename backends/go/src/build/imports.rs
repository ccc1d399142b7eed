//! Import paths of Go, and the folders of a lab that they mean.

use std::path::{Component, Path, PathBuf};

/// The module of a lab that says nothing of it.
pub(super) const UNNAMED: &str = "lab";

/// The folder that `vendor` is staged as. Its packages count as the lab's own, so that it needs no
/// `modules.txt`.
pub(super) const VENDOR: &str = "grader-vendor";

/// How the names of the folders begin that programs are staged in.
pub(super) const PROGRAM_FOLDER: &str = "grader-program-";

/// The import path of a folder of the lab.
pub(super) fn import_path(module: &str, folder: &Path) -> String {
    match folder.strip_prefix("vendor") {
        Ok(below) => format!("{module}/{VENDOR}/{}", below.display()),
        Err(_) if folder == Path::new("") => module.to_owned(),
        Err(_) => format!("{module}/{}", folder.display()),
    }
}

/// The folder that an import path names; none if it leads anywhere but down, or has letters that no
/// import path may have.
pub(super) fn plain(path: &str) -> Option<PathBuf> {
    let is_plain = |part: &str| {
        let is_known = |letter: char| letter.is_alphanumeric() || "+-._~".contains(letter);
        !matches!(part, "" | "." | "..") && part.chars().all(is_known)
    };
    (path.is_empty() || path.split('/').all(is_plain)).then(|| path.into())
}

/// The folder that a file in `folder` names by `import`, such as `../labrpc`.
pub(super) fn beside(folder: &Path, import: &str) -> Option<PathBuf> {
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
