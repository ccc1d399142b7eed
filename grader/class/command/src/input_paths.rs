//! Remembers where the instructor's tables are. A command that omits an option then reads the
//! current version of the table, and uses the stored copy only if the file is gone.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf, absolute};

use class_import_export::stored;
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
}

impl InputPaths {
    /// Fills the omitted options of `args` with the paths that the grades folder `out` remembers.
    /// Returns the paths that are now in use.
    pub(crate) fn complete(args: &mut ClassArgs, out: &Path) -> Self {
        let old: Self = stored::read(&out.join(FILE), SCHEMA).unwrap_or_default();
        let mut parent = absolute(out).unwrap_or_default();
        parent.pop();
        let mut paths = BTreeMap::new();
        for (name, option) in [
            ("list", &mut args.list),
            ("groups", &mut args.groups),
            ("late-report", &mut args.late_report),
        ] {
            if option.is_none() {
                *option =
                    old.paths.get(name).map(|path| parent.join(path)).filter(|path| path.is_file());
            }
            if let Some(Ok(path)) = option.as_ref().filter(|path| path.is_file()).map(absolute) {
                paths.insert(
                    name.to_owned(),
                    path.strip_prefix(&parent).unwrap_or(&path).to_owned(),
                );
            }
        }
        Self { paths }
    }

    pub(crate) fn save(&self, out: &Path) -> Result<()> {
        Ok(stored::write(&out.join(FILE), SCHEMA, self)?)
    }
}
