//! Captures backtraces, and resolves them to source locations.

use std::ffi::{c_int, c_void};
use std::panic::Location;
use std::path::Path;

use protocol::course::SUITES;

use super::source_paths::{display_path, is_judge_code, is_toolkit_code, without_column};
use super::symbols::{crate_root_file, function_name, look_up};

/// Maximum number of calls that are shown in a backtrace.
const MAX_SHOWN_CALLS: usize = 6;

/// An unresolved backtrace. It contains the return addresses on a stack, innermost first.
///
/// Capturing a backtrace is fast, needs little stack and does not allocate, so a lab thread or a
/// signal handler can do it. Resolving the addresses reads debug information, and should be done
/// outside lab threads and signal handlers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C)]
pub(crate) struct Frames {
    addresses: [usize; Self::MAX_FRAMES],
    count: usize,
}

// These functions come from the unwinder that std links. The `backtrace` crate wraps the same two
// functions. It is not used because it compiles readers for five executable formats and duplicates
// the `symbols` module.
unsafe extern "C" {
    fn _Unwind_Backtrace(
        each: unsafe extern "C" fn(*mut c_void, &mut Frames) -> c_int,
        frames: &mut Frames,
    ) -> c_int;
    fn _Unwind_GetIP(frame: *mut c_void) -> usize;
}

/// Appends the address of the unwinder's `frame` to `frames`. Returns a non-zero value to stop the
/// unwinder when `frames` is full.
unsafe extern "C" fn push_frame(frame: *mut c_void, frames: &mut Frames) -> c_int {
    // SAFETY: the unwinder passes a valid pointer to its current frame.
    frames.addresses[frames.count] = unsafe { _Unwind_GetIP(frame) };
    frames.count += 1;
    c_int::from(frames.count == Frames::MAX_FRAMES)
}

/// A resolved call in code outside the runtime and the standard library.
pub(crate) struct ResolvedCall {
    /// The source location of the call, as `file:line:column`.
    pub(crate) location: String,
    /// The unqualified name of the function that contains the call.
    pub(crate) function: Option<String>,
    /// Whether the call is in the judge's code rather than in the submission.
    is_judge_code: bool,
}

impl Frames {
    const MAX_FRAMES: usize = 96;

    /// Captures the backtrace of the current thread.
    pub(crate) fn capture() -> Self {
        Self::capture_interrupted(None)
    }

    /// Captures a backtrace inside a signal handler. `interrupted` is the address of the
    /// instruction that the signal interrupted.
    ///
    /// A backtrace consists of return addresses, so the lookup subtracts one byte to get into the
    /// call instruction. The interrupted address is not a return address, and the previous byte may
    /// belong to another source line. This function therefore adds one byte to that address.
    pub(crate) fn capture_interrupted(interrupted: Option<usize>) -> Self {
        let mut frames = Self { addresses: [0; Self::MAX_FRAMES], count: 0 };
        // SAFETY: only `push_frame` uses the reference, and only during this call.
        unsafe { _Unwind_Backtrace(push_frame, &mut frames) };
        for address in &mut frames.addresses[..frames.count] {
            *address += usize::from(interrupted == Some(*address));
        }
        frames
    }

    /// Returns the innermost source location outside the toolkit and the standard library, as
    /// `file:line:column`.
    pub(crate) fn user_location(&self) -> Option<String> {
        self.user_addresses()
            .flat_map(resolve_calls)
            .map(|call| call.location)
            .find(|location| !is_toolkit_code(location))
    }

    /// Returns the calls in the submission's code, innermost first.
    ///
    /// Addresses in the judge's crates are not resolved, because that would take longer than most
    /// runs.
    pub(crate) fn submission_calls(&self) -> Vec<ResolvedCall> {
        let is_in_judge = |address: &usize| crate_root_file(*address).is_some_and(is_judge_code);
        let addresses = self.user_addresses().filter(|address| !is_in_judge(address));
        addresses.flat_map(resolve_calls).filter(|call| !call.is_judge_code).collect()
    }

    /// Returns whether the thread waits for a `Mutex` or an `RwLock` of the standard library,
    /// rather than on a condition variable.
    pub(crate) fn is_in_std_lock(&self) -> bool {
        const WAITING_FUNCTIONS: [&str; 3] =
            ["lock_contended", "read_contended", "write_contended"];
        let is_in_std = |address: &usize| {
            crate_root_file(*address).is_some_and(|root| root.ends_with("library/std/src/lib.rs"))
        };
        let addresses = self.addresses[..self.count].iter().copied().filter(is_in_std);
        let mut names = addresses.filter_map(function_name);
        names.any(|name| WAITING_FUNCTIONS.iter().any(|function| name.contains(function)))
    }

    /// Returns the source location of the innermost call in the submission's code. Also returns the
    /// chain of functions that this call has entered, as `(file, name)` pairs, outermost first.
    ///
    /// Returns `None` if the backtrace contains no code of the submission.
    pub(crate) fn submission_call_site(&self) -> Option<(String, Vec<(String, String)>)> {
        let (mut callees, mut call_site) = (Vec::new(), None);
        for address in &self.addresses[..self.count] {
            look_up(*address, |symbol| {
                let Some(file) = symbol.file.filter(|_| call_site.is_none()) else { return };
                let location = format_user_location(file, symbol.line, symbol.column.max(1));
                call_site = location.filter(|_| !is_judge_code(file));
                let function = symbol.readable_name().and_then(|name| unqualified_name(&name));
                callees
                    .push((display_path(file).display().to_string(), function.unwrap_or_default()));
            });
            if let Some(location) = call_site {
                callees.pop();
                callees.reverse();
                return Some((location, callees));
            }
        }
        None
    }

    /// Returns the innermost source location in a course's test suite. Returns `None` if there is
    /// no such location, or if the backtrace has code of the submission further inside.
    pub(crate) fn suite_location(&self) -> Option<String> {
        for address in self.user_addresses() {
            let Some(crate_root) = crate_root_file(address) else { continue };
            if !is_judge_code(crate_root) {
                return None;
            }
            // Check the file of the source line as well as the crate, because the toolkit's generic
            // code is compiled into the suite's crate.
            let mut location = None;
            look_up(address, |symbol| {
                let file = symbol.file.filter(|file| file.starts_with(SUITES) && symbol.line > 0);
                let candidate = file
                    .and_then(|file| format_user_location(file, symbol.line, symbol.column.max(1)));
                location = location.take().or(candidate);
            });
            if location.is_some() {
                return location;
            }
        }
        None
    }

    /// Returns whether the backtrace contains any code of the submission.
    pub(crate) fn has_submission_code(&self) -> bool {
        self.user_addresses()
            .filter_map(crate_root_file)
            .any(|crate_root| !is_judge_code(crate_root))
    }

    /// Returns the addresses that are outside the runtime and the standard library, innermost
    /// first.
    fn user_addresses(&self) -> impl Iterator<Item = usize> {
        let addresses = self.addresses[..self.count].iter().copied();
        addresses.filter(|address| crate_root_file(*address).is_none_or(is_user_code))
    }
}

/// Formats the innermost `calls`, each as `function at file:line`. Repeated recursive calls are
/// listed once.
pub(crate) fn format_calls(calls: &[ResolvedCall]) -> Vec<String> {
    let format_call = |call: &ResolvedCall| {
        let function = call.function.as_deref().unwrap_or("a closure");
        format!("{function} at {}", without_column(&call.location))
    };
    let mut lines: Vec<String> = calls.iter().map(format_call).collect();
    lines.dedup();
    lines.truncate(MAX_SHOWN_CALLS);
    lines
}

/// Resolves the calls at `address`, except for calls in the runtime and the standard library. One
/// address yields several calls if functions were inlined.
fn resolve_calls(address: usize) -> Vec<ResolvedCall> {
    let mut calls = Vec::new();
    look_up(address, |symbol| {
        if let (Some(file), 1..) = (symbol.file, symbol.line)
            && let Some(location) = format_user_location(file, symbol.line, symbol.column.max(1))
        {
            let function = symbol.readable_name().and_then(|name| unqualified_name(&name));
            calls.push(ResolvedCall { location, function, is_judge_code: is_judge_code(file) });
        }
    });
    calls
}

/// Formats a source location as `file:line:column`. Returns `None` if the file belongs to the
/// runtime, the standard library or a dependency.
fn format_user_location(file: &Path, line: u32, column: u32) -> Option<String> {
    is_user_code(file).then(|| format!("{}:{line}:{column}", display_path(file).display()))
}

/// Formats the source location of a panic as `file:line:column`. Returns `None` if the file belongs
/// to the runtime, the standard library or a dependency.
pub(crate) fn format_panic_location(panic: &Location<'_>) -> Option<String> {
    format_user_location(Path::new(panic.file()), panic.line(), panic.column())
}

/// Returns the unqualified name of a function. For example, `<mine::Account as
/// api::Ledger>::deposit::{closure#0}` becomes `deposit`.
fn unqualified_name(function: &str) -> Option<String> {
    let mut depth = 0_usize;
    let is_outside_brackets = |c: &char| {
        let previous_depth = depth;
        match c {
            '<' => depth += 1,
            '>' => depth = depth.saturating_sub(1),
            _ => {}
        }
        previous_depth == 0 && *c != '<'
    };
    let plain_path: String = function.chars().filter(is_outside_brackets).collect();
    let is_name = |part: &&str| !part.is_empty() && !part.starts_with('{') && !is_hash(part);
    plain_path.rsplit("::").find(is_name).map(str::to_owned)
}

/// Returns whether `part` is a hash that the compiler appends to symbol names, such as
/// `h0123456789abcdef`.
fn is_hash(part: &str) -> bool {
    part.len() == 17 && part.starts_with('h') && part[1..].chars().all(|c| c.is_ascii_hexdigit())
}

/// Returns whether `file` is user code. That excludes the Rust toolchain, C libraries, crates from
/// a registry, this crate and the `protocol` crate.
fn is_user_code(file: &Path) -> bool {
    let short_path = super::source_paths::display_path(file);
    let is_runtime = ["labrt/src", "protocol/src"]
        .iter()
        .any(|folder| super::source_paths::is_in_engine_folder(short_path, folder));
    let is_toolchain = file.starts_with("/rustc") || file.starts_with("library");
    let text = file.to_string_lossy();
    let is_registry = text.contains("/registry/src/") || text.contains("/rustlib/src/");
    let is_not_rust = file.extension().is_none_or(|extension| extension != "rs");
    !(is_runtime || is_toolchain || is_registry || is_not_rust)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unqualified_name_strips_module_paths_generics_and_closures() {
        for (function, name) in [
            ("<mine::Account as api::Ledger>::deposit::{closure#0}", "deposit"),
            ("mine::Server::tick::{{closure}}::h0123456789abcdef", "tick"),
            ("mine::sum::<alloc::vec::Vec<u8>>", "sum"),
            ("deposit", "deposit"),
        ] {
            assert_eq!(unqualified_name(function).as_deref(), Some(name), "{function}");
        }
        assert_eq!(unqualified_name(""), None);
    }

    #[test]
    fn is_user_code_excludes_the_runtime_std_and_dependencies() {
        let runtime_file = concat!(env!("CARGO_MANIFEST_DIR"), "/src/sim/mod.rs");
        for file in
            [runtime_file, "/rustc/0123/library/core/src/option.rs", "library/std/src/lib.rs"]
        {
            assert!(!is_user_code(Path::new(file)), "{file}");
        }
        assert!(!is_user_code(Path::new("/home/me/.cargo/registry/src/index/rand/src/lib.rs")));
        assert!(!is_user_code(Path::new("/build/glibc/nptl/pthread_create.c")));
        assert!(is_user_code(Path::new("/home/me/lab/src/server.rs")));
        assert!(is_user_code(Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/verdicts.rs"))));
    }
}
