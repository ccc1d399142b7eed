//! Resolves addresses to functions and source lines, using the running program's debug information.
//!
//! A guest simulation (one whose clock another process controls) has no file access. Its process
//! must therefore [open](open) the executable before it gives up that access. Reading the debug
//! information is slow and needs a large stack (see [`with_stack`](crate::with_stack)).
//!
//! Without the feature `backtraces`, every address is unknown.
//!
//! ```
//! use labrt::symbols;
//!
//! fn elect() {}
//!
//! symbols::open();
//! // Add 1, because `look_up` expects a return address and resolves the byte before it.
//! symbols::look_up(elect as fn() as usize + 1, |symbol| println!("{:?}", symbol.readable_name()));
//! ```

#[cfg_attr(not(feature = "backtraces"), path = "no_debug_info.rs")]
mod debug_info;

use std::path::Path;

pub(super) use debug_info::{crate_root_file, function_name};
pub use debug_info::{look_up, open};

use super::executable::Executable;

/// The function and the source location that an address resolves to.
#[derive(Clone, Copy, Debug)]
pub struct Symbol<'a> {
    /// The path of the source file, as it was passed to the compiler.
    pub file: Option<&'a Path>,
    /// The line number, starting at 1. It is 0 if the line is unknown.
    pub line: u32,
    /// The column number, starting at 1. It is 0 if the column is unknown.
    pub column: u32,
    /// The mangled name of the function.
    pub name: Option<&'a str>,
}

/// Returns whether `address` is in the program's executable rather than in a shared library. This
/// function may be called from a signal handler.
pub(crate) fn is_in_executable(address: usize) -> bool {
    Executable::find().contains(address)
}
