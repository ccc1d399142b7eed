//! Counts the lines that a submission logs in this process.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

static IS_COUNTED: AtomicBool = AtomicBool::new(false);
static LINES: AtomicU64 = AtomicU64::new(0);

/// Says that every line is counted from now on.
pub fn begin() {
    IS_COUNTED.store(true, Ordering::Relaxed);
}

/// Counts a line.
pub fn count() {
    LINES.fetch_add(1, Ordering::Relaxed);
}

/// The lines so far; none where nobody counts them.
pub(crate) fn lines() -> Option<u64> {
    IS_COUNTED.load(Ordering::Relaxed).then(|| LINES.load(Ordering::Relaxed))
}
