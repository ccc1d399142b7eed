//! The places of a lab's folders in import paths and in a run.
//!
//! Both end up in the run's memory, so they must not show what the submission's folder is called,
//! or how deep the lab lies in a course's.

use std::path::{Path, PathBuf};

use super::imports::{beside, import_path};

/// The lab's folder in a run's temporary one. Some testers look for `src`.
pub(super) const IN_RUN: &str = "course/src";

/// The folder of a lab from which places count.
#[derive(Clone, Debug, Default)]
pub(super) struct Home {
    /// The folder in the lab: that of the module, or of a package that stands alone.
    pub(super) folder: PathBuf,
    /// The name that it gets below the module's path and below [`IN_RUN`], if any.
    pub(super) name: PathBuf,
}

impl Home {
    /// The place in the staged module of a `path` in the lab.
    pub(super) fn staged(&self, path: &Path) -> PathBuf {
        let below = path.strip_prefix(&self.folder);
        below.map_or_else(|_| path.to_owned(), |below| self.name.iter().chain(below).collect())
    }

    /// The import path of a `folder` in the lab.
    pub(super) fn import_path(&self, module: &str, folder: &Path) -> String {
        import_path(module, &self.staged(folder))
    }

    /// The place in a run's temporary folder of a `path` in the lab. It is reached from the home as
    /// in the lab, unless that would lead out of the run.
    pub(super) fn in_run(&self, path: &Path) -> PathBuf {
        let common = self.folder.iter().zip(path).take_while(|(one, other)| one == other).count();
        let up = self.folder.iter().skip(common).map(|_| "..".as_ref());
        let way: PathBuf = up.chain(path.iter().skip(common)).collect();
        let top = Path::new(IN_RUN);
        beside(&top.join(&self.name), &way.to_string_lossy())
            .or_else(|| beside(top, &path.to_string_lossy()))
            .unwrap_or_else(|| top.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ways_from_the_home_stay_as_they_are() {
        for (folder, name, path, expected) in [
            ("", "", "raft/a.txt", "course/src/raft/a.txt"),
            ("", "", "../data/a.txt", "course/data/a.txt"),
            ("hw1", "", "hw1/raft", "course/src/raft"),
            ("hw1", "", "data/a.txt", "course/data/a.txt"),
            ("ann", "raft", "ann/a.txt", "course/src/raft/a.txt"),
            ("ann", "raft", "data/a.txt", "course/src/data/a.txt"),
            ("a/b/c", "", "far.txt", "course/src/far.txt"),
        ] {
            let home = Home { folder: folder.into(), name: name.into() };
            assert_eq!(home.in_run(path.as_ref()), Path::new(expected), "{folder} {path}");
        }
    }
}
