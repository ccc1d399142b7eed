//! Maps the folders of a lab to import paths, and to paths in the temporary folder of a run.
//!
//! Both kinds of paths are stored in the memory of the test process, and can affect the run. They
//! must therefore not depend on the name of the submission's folder, or on how deep the lab is
//! nested in the course's folder.

use std::path::{Path, PathBuf};

use super::imports::{import_path, resolve_relative};

/// Path of the lab's folder inside the temporary folder of a run. The path ends with `src`, because
/// the test code of some courses searches for that name.
pub(super) const LAB_FOLDER_IN_RUN: &str = "course/src";

/// The base folder of a lab. Import paths and paths in a run are computed relative to this folder.
#[derive(Clone, Debug, Default)]
pub(super) struct BaseFolder {
    /// Path of the base folder within the lab. It is the folder of the module, or the folder of a
    /// standalone package.
    pub(super) folder: PathBuf,
    /// The name that replaces `folder` in import paths and in the paths of a run. It is appended to
    /// the module path and to [`LAB_FOLDER_IN_RUN`], and may be empty.
    pub(super) name: PathBuf,
}

impl BaseFolder {
    /// Converts a `path` in the lab to the corresponding path in the module that is written to the
    /// build folder.
    pub(super) fn staged_path(&self, path: &Path) -> PathBuf {
        let relative = path.strip_prefix(&self.folder);
        relative
            .map_or_else(|_| path.to_owned(), |relative| self.name.iter().chain(relative).collect())
    }

    /// Returns the import path of a `folder` in the lab.
    pub(super) fn import_path(&self, module: &str, folder: &Path) -> String {
        import_path(module, &self.staged_path(folder))
    }

    /// Converts a `path` in the lab to the corresponding path in the temporary folder of a run. The
    /// result keeps its position relative to the base folder, unless that position would be outside
    /// the temporary folder.
    pub(super) fn path_in_run(&self, path: &Path) -> PathBuf {
        let common_count =
            self.folder.iter().zip(path).take_while(|(left, right)| left == right).count();
        let up = self.folder.iter().skip(common_count).map(|_| "..".as_ref());
        let relative: PathBuf = up.chain(path.iter().skip(common_count)).collect();
        let lab_folder = Path::new(LAB_FOLDER_IN_RUN);
        resolve_relative(&lab_folder.join(&self.name), &relative.to_string_lossy())
            .or_else(|| resolve_relative(lab_folder, &path.to_string_lossy()))
            .unwrap_or_else(|| lab_folder.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_in_a_run_keep_their_position_relative_to_the_base_folder() {
        for (folder, name, path, expected) in [
            ("", "", "raft/a.txt", "course/src/raft/a.txt"),
            ("", "", "../data/a.txt", "course/data/a.txt"),
            ("hw1", "", "hw1/raft", "course/src/raft"),
            ("hw1", "", "data/a.txt", "course/data/a.txt"),
            ("ann", "raft", "ann/a.txt", "course/src/raft/a.txt"),
            ("ann", "raft", "data/a.txt", "course/src/data/a.txt"),
            ("a/b/c", "", "far.txt", "course/src/far.txt"),
        ] {
            let home = BaseFolder { folder: folder.into(), name: name.into() };
            assert_eq!(home.path_in_run(path.as_ref()), Path::new(expected), "{folder} {path}");
        }
    }
}
