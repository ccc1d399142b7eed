//! Collects the HTML pages that a course's tester writes about a failure. MIT's tester writes such
//! pages.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use confine::walk;
use rustix::fs::{Mode, OFlags};

/// Maximum number of HTML pages that are collected from one run.
const MAX_PAGES: usize = 2;
const MAX_PAGE_BYTES: u64 = 16 << 20;

/// Returns the contents of at most `MAX_PAGES` HTML files in a run's `folder`, sorted by file name.
pub(crate) fn read_html_pages(folder: &Path) -> Vec<Vec<u8>> {
    let files = walk::entries(folder).filter(|file| file.path.extension() == Some("html".as_ref()));
    files.filter_map(|file| read_regular_file(&file.path)).take(MAX_PAGES).collect()
}

/// Reads a regular file. Symlinks are rejected, because they could point to a file that the run is
/// not allowed to read.
fn read_regular_file(file: &Path) -> Option<Vec<u8>> {
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let file = File::from(rustix::fs::open(file, flags, Mode::empty()).ok()?);
    file.metadata()
        .ok()
        .filter(|metadata| metadata.is_file() && (1..=MAX_PAGE_BYTES).contains(&metadata.len()))?;
    let mut bytes = Vec::new();
    file.take(MAX_PAGE_BYTES).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}
