//! Counts the lines that a submission logs in this process.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

static IS_COUNTING: AtomicBool = AtomicBool::new(false);
static LINE_COUNT: AtomicU64 = AtomicU64::new(0);

/// Marks line counting as enabled. From this point on, the process must call [`count`] for every
/// logged line.
pub fn begin() {
    IS_COUNTING.store(true, Ordering::Relaxed);
}

/// Adds one to the number of logged lines.
pub fn count() {
    LINE_COUNT.fetch_add(1, Ordering::Relaxed);
}

/// Returns the number of lines logged so far, or `None` if counting is not enabled.
pub(crate) fn line_count() -> Option<u64> {
    IS_COUNTING.load(Ordering::Relaxed).then(|| LINE_COUNT.load(Ordering::Relaxed))
}
