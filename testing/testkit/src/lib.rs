//! Shared helpers for the tests of command-line programs. The functions panic instead of returning
//! errors.

#![allow(clippy::disallowed_methods, reason = "it lives outside every world")]

pub mod campaign;
pub mod class;
mod edit;
#[allow(unsafe_code, reason = "it changes the environment before `main`")]
mod environment;
pub mod exit;
mod folder;
mod guide;

pub use edit::{find_once, replace_all_in_file, replace_in_file, replace_once};
pub use folder::{Folder, names, read};
pub use guide::{commands, manual_page};
