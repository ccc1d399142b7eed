//! Collects the HTML pages that a course's tester writes about a failure. MIT's tester writes such
//! pages.

use std::path::Path;

use confine::files::{self, Links};
use confine::walk;

/// Maximum number of HTML pages that are collected from one run.
const MAX_PAGES: usize = 2;
const MAX_PAGE_BYTES: u64 = 16 << 20;

/// Returns the contents of at most `MAX_PAGES` HTML files in a run's `folder`, sorted by file name.
/// Empty files are skipped. Symlinks are also skipped, because they could point to a file that the
/// run is not allowed to read.
pub(crate) fn read_html_pages(folder: &Path) -> Vec<Vec<u8>> {
    let files = walk::entries(folder).filter(|file| file.path.extension() == Some("html".as_ref()));
    let pages = files.flat_map(|file| files::bytes(&file.path, MAX_PAGE_BYTES, Links::Refused));
    pages.filter(|page| !page.is_empty()).take(MAX_PAGES).collect()
}
