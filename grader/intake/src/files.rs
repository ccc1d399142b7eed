//! Names of folders, text as people save it, and limits on the size of files.

pub(crate) use confine::files::{Links, bytes, text};
pub use handin::files::{absolute, decoded, folder_name};

/// Bytes of a small file, such as a repository's settings.
pub(crate) const SETTINGS_CAP: u64 = 1 << 20;
/// Bytes of a list of submissions: a hundred thousand students with long names.
pub(crate) const LIST_CAP: u64 = 32 << 20;

/// The folder with the reports on each submission, in that of the class's reports.
pub const REPORTS: &str = "reports";

/// The folder for the reports on the submission `id`, relative to that of the class's.
pub fn reports_of(id: &str) -> String {
    format!("{REPORTS}/{}", folder_name(id))
}
