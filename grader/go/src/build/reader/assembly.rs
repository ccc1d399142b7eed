//! Reads the assembly files of a lab's packages. A course may provide packages with assembly, such
//! as `golang.org/x/sys/unix`.
//!
//! Raw system calls bypass the simulation. For example, `unix.ClockGettime` and `unix.Getpid`
//! return the machine's real time and process ID. This does not affect a library that only queries
//! the terminal, such as logrus.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use confine::walk;

use super::{LabReader, MAX_BYTES};
use crate::build::lab::SourceFile;
use crate::files::{self, Links};
use crate::plan::is_source;

impl LabReader<'_> {
    /// Adds the assembly files in `folder` to the package with the import path `path`, and returns
    /// whether there are any. Course files take precedence over submitted files.
    pub(super) fn add_assembly(&mut self, folder: &Path, path: &str) -> bool {
        let course_files = self.read_course_assembly(folder);
        let mut submitted = self.submitted_files_matching(folder, is_assembler_input);
        // Drop submitted files that equal the course's files. Compare line by line, because Git may
        // have converted the line endings.
        submitted.retain(|file, text| {
            course_files.get(file).is_none_or(|original| original.lines().ne(text.lines()))
        });
        // Drop a submitted `.s` file without a middle dot (`·`), because it is probably a saved
        // compiler listing. Real Go assembly has this dot in each symbol name.
        let is_vendored = folder.starts_with("vendor");
        submitted.retain(|file, text| {
            is_vendored
                || course_files.contains_key(file)
                || !is_assembly(file)
                || text.contains('·')
        });
        if !course_files.keys().chain(submitted.keys()).any(|file| is_assembly(file)) {
            return false;
        }
        let path = Path::new(path);
        for (is_from_course, files) in [(false, submitted), (true, course_files)] {
            for (file, text) in files {
                self.source_bytes += text.len();
                self.assembly.submitted_paths.extend((!is_from_course).then(|| path.join(&file)));
                self.assembly.files.insert(path.join(file), SourceFile { text, is_from_course });
            }
        }
        true
    }

    fn read_course_assembly(&self, folder: &Path) -> BTreeMap<PathBuf, String> {
        let entries =
            self.package.course.iter().flat_map(|course| walk::entries(course.folder.join(folder)));
        let text = |file: &Path| files::text(file, MAX_BYTES as u64, Links::Followed).ok();
        let assembler_inputs = entries.filter(|entry| is_assembler_input(&entry.relative));
        assembler_inputs.filter_map(|entry| Some((entry.relative, text(&entry.path)?))).collect()
    }
}

fn is_assembly(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension == "s")
}

/// Returns whether `file` is an assembly file, or a header that assembly may include.
fn is_assembler_input(file: &Path) -> bool {
    let is_header = file.extension().is_some_and(|extension| extension == "h");
    (is_assembly(file) || is_header) && is_source(&file.with_extension("go"))
}
