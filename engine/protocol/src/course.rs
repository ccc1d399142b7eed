//! The folders in which a course's crates lie according to their debugging information.
//!
//! No machine has them, so a stack shows whose code was running wherever the course was built.

/// The folder of crates that only the judge links: tests and checkers.
pub const SUITES: &str = "/<suites>";

/// The folder of crates that submissions link, too.
pub const APIS: &str = "/<apis>";
