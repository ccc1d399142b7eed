//! Replaces `debug_info.rs` if the feature `backtraces` is disabled. Every address is unknown.

use std::path::Path;

use super::Symbol;

impl Symbol<'_> {
    /// Returns the mangled name of the function.
    pub fn readable_name(&self) -> Option<String> {
        self.name.map(str::to_owned)
    }
}

/// Does nothing.
pub fn open() {}

/// Never calls the callback.
pub fn look_up(_address: usize, _callback: impl FnMut(Symbol<'_>)) {}

pub(in crate::os) fn crate_root_file(_address: usize) -> Option<&'static Path> {
    None
}

pub(in crate::os) fn function_name(_address: usize) -> Option<&'static str> {
    None
}
