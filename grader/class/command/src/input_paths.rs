//! Remembers where the instructor's tables are. A command that omits an option then reads the
//! current version of the table, and uses the stored copy only if the file is gone.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf, absolute};

use class_import_export::stored;
use class_import_export::unpack::content;
use serde::{Deserialize, Serialize};

use crate::cli::ClassArgs;
use crate::exit::Result;

const FILE: &str = "inputs.json";
const SCHEMA: &str = "lab-class-inputs/1";

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct InputPaths {
    /// The path for each option. A relative path starts at the parent of the grades folder, so that
    /// a lab's folder can be moved or copied.
    paths: BTreeMap<String, PathBuf>,
    /// The path of the exceptions file, and a hash of its content.
    exceptions: Option<(PathBuf, String)>,
}

impl InputPaths {
    /// Fills the omitted options of `args` with the paths that the grades folder `out` remembers.
    /// Returns the paths that are now in use.
    pub(crate) fn complete(args: &mut ClassArgs, out: &Path) -> Self {
        let (old, parent) = Self::read(out);
        let relative = |file: &PathBuf| {
            let file = absolute(file).ok().filter(|file| file.is_file())?;
            Some(file.strip_prefix(&parent).unwrap_or(&file).to_owned())
        };
        let mut paths = BTreeMap::new();
        for (name, option) in [
            ("list", &mut args.list),
            ("groups", &mut args.groups),
            ("late-report", &mut args.late_report),
        ] {
            let remembered = old.paths.get(name).map(|path| parent.join(path));
            *option = option.take().or(remembered.filter(|path| path.is_file()));
            paths.extend(option.as_ref().and_then(relative).map(|path| (name.to_owned(), path)));
        }
        let exceptions = args.exceptions.as_ref().and_then(|file| relative(file).zip(hash(file)));
        Self { paths, exceptions }
    }

    /// Returns the paths that the grades folder `out` remembers, and the folder they start at.
    fn read(out: &Path) -> (Self, PathBuf) {
        let mut parent = absolute(out).unwrap_or_default();
        parent.pop();
        (stored::read(&out.join(FILE), SCHEMA).unwrap_or_default(), parent)
    }

    /// Returns whether the exceptions file of the lab in `folder` was edited after that lab was
    /// graded. Returns `false` if the current lab now uses that file.
    pub(crate) fn has_new_exceptions(&self, folder: &Path) -> bool {
        let (other, parent) = Self::read(folder);
        let Some((file, old_hash)) = other.exceptions else { return false };
        let own_hash = self.exceptions.as_ref().map(|(_, hash)| hash);
        hash(&parent.join(file)).is_some_and(|new| new != old_hash && Some(&new) != own_hash)
    }

    pub(crate) fn save(&self, out: &Path) -> Result<()> {
        Ok(stored::write(&out.join(FILE), SCHEMA, self)?)
    }
}

fn hash(file: &Path) -> Option<String> {
    file.is_file().then(|| content::hash(file))
}
