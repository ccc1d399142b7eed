//! The pages that a course's own tester writes about a failure, as MIT's does.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use confine::walk;
use rustix::fs::{Mode, OFlags};

/// The most pages of a run, and the most bytes of one.
const MOST_PAGES: usize = 2;
const MOST_BYTES: u64 = 16 << 20;

/// The contents of the HTML files in a run's `folder`, in the order of their names.
pub(crate) fn left_in(folder: &Path) -> Vec<Vec<u8>> {
    let files = walk::entries(folder).filter(|file| file.path.extension() == Some("html".as_ref()));
    files.filter_map(|file| read(&file.path)).take(MOST_PAGES).collect()
}

/// Reads a plain file. A link could lead to one that the run itself may not read.
fn read(file: &Path) -> Option<Vec<u8>> {
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let file = File::from(rustix::fs::open(file, flags, Mode::empty()).ok()?);
    file.metadata().ok().filter(|it| it.is_file() && (1..=MOST_BYTES).contains(&it.len()))?;
    let mut bytes = Vec::new();
    file.take(MOST_BYTES).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}
