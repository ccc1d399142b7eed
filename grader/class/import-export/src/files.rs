//! Provides helpers for folder names and text decoding, and the size limits for files that are
//! read.

pub(crate) use confine::files::{Links, bytes, text};
pub use handin::files::{absolute, decoded, folder_name};

/// Maximum size in bytes of a small file, such as the config file of a Git repository.
pub(crate) const MAX_SMALL_FILE_BYTES: u64 = 1 << 20;
/// Maximum size in bytes of a student list. This is enough for 100,000 students with long names.
pub(crate) const MAX_LIST_BYTES: u64 = 32 << 20;

/// Name of the folder that contains the reports on the individual submissions. The folder is in the
/// output folder of the class.
pub const REPORTS: &str = "reports";

/// Returns the folder for the reports on the submission `id`, relative to the output folder of the
/// class.
pub fn reports_of(id: &str) -> String {
    format!("{REPORTS}/{}", folder_name(id))
}

/// Returns the start of the text report for the student `id`. The format must never change,
/// because an export removes this prefix from reports that earlier versions wrote.
pub fn report_prefix(id: &str, name: Option<&str>) -> String {
    name.map_or_else(|| format!("{id}: "), |name| format!("{id} ({name}): "))
}
