//! Defines the virtual folders that replace the source paths of a course's crates in the debug
//! information.
//!
//! These folders do not exist on any machine. A stack trace therefore shows whose code was running,
//! regardless of where the course was built.

/// The virtual folder for the crates that only the judge links, which contain the tests and
/// checkers.
pub const SUITES: &str = "/<suites>";

/// The virtual folder for the API crates, which both the judge and submissions link.
pub const APIS: &str = "/<apis>";
