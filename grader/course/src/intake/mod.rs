//! Finds the submissions in a student's upload. The crate `class-import-export` reads downloads,
//! archives and repositories, and calls the [`finder`] to identify the submissions in them.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`finder`] | finds the submissions in a folder |
//! | [`starter`] | loads the starters, and compares a student's files with them |
//! | `flattened` | restores the folders that a platform removed from an upload |
//! | `modules` | combines a student's Rust files with a starter |
//! | `overlay` | combines a student's files in other languages with a starter |
//! | [`tested_files`] | determines which files are tested, and which cannot be a solution |
//! | [`failure_causes`] | detects failures that may be caused by a difference between machines |
//! | `resolve` | resolves the `-S` flag to one submission |

pub mod failure_causes;
pub mod finder;
mod flattened;
mod modules;
mod overlay;
mod resolve;
pub mod starter;
pub mod tested_files;

pub use resolve::{resolve_source, resolve_source_with_notes};
