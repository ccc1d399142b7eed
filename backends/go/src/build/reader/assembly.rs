//! The assembly of a lab's packages. A course may hand some out, as with `golang.org/x/sys/unix`.
//!
//! Raw system calls bypass the simulation: `unix.ClockGettime` and `unix.Getpid` get the machine's
//! time and ids. A library that only asks about the terminal, as logrus does, is not affected.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use confine::walk;

use super::{MAX_BYTES, Reader};
use crate::build::lab::File;
use crate::files::{self, Links};
use crate::plan::is_source;

impl Reader<'_> {
    /// Takes the assembly in `folder` for the package `path`, and says whether there is any. The
    /// course's files win.
    pub(super) fn take_assembly(&mut self, folder: &Path, path: &str) -> bool {
        let ours = self.assembly_of_course(folder);
        let mut own = self.own_files_that(folder, is_for_assembler);
        // Git may have changed the ends of lines.
        own.retain(|file, text| ours.get(file).is_none_or(|our| our.lines().ne(text.lines())));
        // Go's assembly has this dot in each name. A saved listing of the compiler has none.
        let is_vendored = folder.starts_with("vendor");
        own.retain(|file, text| {
            is_vendored || ours.contains_key(file) || !is_assembly(file) || text.contains('·')
        });
        if !ours.keys().chain(own.keys()).any(|file| is_assembly(file)) {
            return false;
        }
        let path = Path::new(path);
        for (is_ours, files) in [(false, own), (true, ours)] {
            for (file, text) in files {
                self.bytes += text.len();
                self.assembly.own.extend((!is_ours).then(|| path.join(&file)));
                self.assembly.files.insert(path.join(file), File { text, is_ours });
            }
        }
        true
    }

    fn assembly_of_course(&self, folder: &Path) -> BTreeMap<PathBuf, String> {
        let entries =
            self.package.course.iter().flat_map(|it| walk::entries(it.folder.join(folder)));
        let text = |file: &Path| files::text(file, MAX_BYTES as u64, Links::Followed).ok();
        let found = entries.filter(|entry| is_for_assembler(&entry.relative));
        found.filter_map(|entry| Some((entry.relative, text(&entry.path)?))).collect()
    }
}

fn is_assembly(file: &Path) -> bool {
    file.extension().is_some_and(|kind| kind == "s")
}

/// Whether `file` is assembly, or a header that it may include.
fn is_for_assembler(file: &Path) -> bool {
    let is_header = file.extension().is_some_and(|kind| kind == "h");
    (is_assembly(file) || is_header) && is_source(&file.with_extension("go"))
}
