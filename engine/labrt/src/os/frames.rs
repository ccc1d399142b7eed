//! Where a call came from, by walking the stack.

use std::ffi::{c_int, c_void};
use std::panic::Location;
use std::path::Path;

use protocol::course::SUITES;

use super::places::{is_judges, is_toolkits, shown};
use super::symbols::{crate_of, look_up};

/// The addresses of the calls on a stack, the innermost first.
///
/// Taking them is quick, needs little stack and allocates nothing, so a lab thread or a signal
/// handler can do it. Looking them up reads debug information and belongs elsewhere.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C)]
pub(crate) struct Frames {
    addresses: [usize; Self::MOST],
    count: usize,
}

// The unwinder that std links. The crate `backtrace` wraps the same two functions, but compiles
// readers for five formats of executables, and a second copy of what `symbols` does.
unsafe extern "C" {
    fn _Unwind_Backtrace(
        each: unsafe extern "C" fn(*mut c_void, &mut Frames) -> c_int,
        frames: &mut Frames,
    ) -> c_int;
    fn _Unwind_GetIP(frame: *mut c_void) -> usize;
}

/// Adds the unwinder's `frame` to `frames`. Any result but 0 ends the walk.
unsafe extern "C" fn take(frame: *mut c_void, frames: &mut Frames) -> c_int {
    // SAFETY: the unwinder passes the frame that it is at.
    frames.addresses[frames.count] = unsafe { _Unwind_GetIP(frame) };
    frames.count += 1;
    c_int::from(frames.count == Frames::MOST)
}

/// A call outside the runtime and the standard library.
struct Call {
    /// `file:line:column`.
    place: String,
    /// The function that it was made in, by its bare name.
    function: Option<String>,
    /// Whether it was the judge who made it, and not the submission.
    is_judges: bool,
}

impl Frames {
    const MOST: usize = 40;
    /// Most calls that a stack is shortened to.
    const MOST_TOLD: usize = 6;

    /// The calls that led here.
    pub(crate) fn capture() -> Self {
        Self::capture_interrupted(None)
    }

    /// The same in a signal handler that has interrupted the instruction at this address.
    ///
    /// The addresses on a stack are those to return to, so a look-up goes one byte back, into the
    /// call. Where a signal came there was no call: one byte back may be another line.
    pub(crate) fn capture_interrupted(interrupted: Option<usize>) -> Self {
        let mut frames = Self { addresses: [0; Self::MOST], count: 0 };
        // SAFETY: only `take` uses the reference, and only during this call.
        unsafe { _Unwind_Backtrace(take, &mut frames) };
        for address in &mut frames.addresses[..frames.count] {
            *address += usize::from(interrupted == Some(*address));
        }
        frames
    }

    /// The innermost place outside the toolkit and the standard library, as `file:line:column`.
    pub(crate) fn user_place(&self) -> Option<String> {
        self.others().flat_map(calls).map(|call| call.place).find(|place| !is_toolkits(place))
    }

    /// The submission's own calls at the inner end of the stack, the innermost first. A function
    /// that calls itself is told once.
    ///
    /// The calls further out are not looked up: that takes longer than most runs.
    pub(crate) fn own_calls(&self) -> Vec<String> {
        let told = |Call { place, function, .. }| match function {
            Some(function) => format!("in {function}, {place}"),
            None => format!("at {place}"),
        };
        let own = self.others().flat_map(calls);
        let own = own.skip_while(|call| call.is_judges).take_while(|call| !call.is_judges);
        let mut calls: Vec<String> = own.map(told).collect();
        calls.dedup();
        calls.truncate(Self::MOST_TOLD);
        calls
    }

    /// Where the submission's code made the innermost call, and the functions that were called from
    /// there on, each behind the file that it is written in, the outermost first. None when none of
    /// the submission's code is on the stack.
    pub(crate) fn own_place(&self) -> Option<(String, Vec<(String, String)>)> {
        let (mut inside, mut found) = (Vec::new(), None);
        for address in &self.addresses[..self.count] {
            look_up(*address, |symbol| {
                let Some(file) = symbol.file.filter(|_| found.is_none()) else { return };
                let place = place(file, symbol.line, symbol.column.max(1));
                found = place.filter(|_| !is_judges(file));
                let function = symbol.readable_name().and_then(|name| bare(&name));
                inside.push((shown(file).display().to_string(), function.unwrap_or_default()));
            });
            if let Some(place) = found {
                inside.pop();
                inside.reverse();
                return Some((place, inside));
            }
        }
        None
    }

    /// The innermost place in a course's suite, unless the submission's code was called from there.
    pub(crate) fn suite_place(&self) -> Option<String> {
        for address in self.others() {
            let Some(of_crate) = crate_of(address) else { continue };
            if !is_judges(&of_crate) {
                return None;
            }
            // The toolkit's generic code is compiled into the suite's crate, so the line decides.
            let mut found = None;
            look_up(address, |symbol| {
                let file = symbol.file.filter(|it| it.starts_with(SUITES) && symbol.line > 0);
                let here = file.and_then(|file| place(file, symbol.line, symbol.column.max(1)));
                found = found.take().or(here);
            });
            if found.is_some() {
                return found;
            }
        }
        None
    }

    /// Whether any of the calls was made by the submission's code.
    pub(crate) fn has_submission(&self) -> bool {
        self.others().filter_map(crate_of).any(|of_crate| !is_judges(&of_crate))
    }

    /// The addresses outside the runtime and the standard library, the innermost first.
    fn others(&self) -> impl Iterator<Item = usize> {
        let addresses = self.addresses[..self.count].iter().copied();
        addresses.filter(|address| crate_of(*address).is_none_or(|file| is_users(&file)))
    }
}

/// The calls at an address, but for those of the runtime and the standard library. There are
/// several where functions were inlined.
fn calls(address: usize) -> Vec<Call> {
    let mut calls = Vec::new();
    look_up(address, |symbol| {
        if let (Some(file), 1..) = (symbol.file, symbol.line)
            && let Some(place) = place(file, symbol.line, symbol.column.max(1))
        {
            let function = symbol.readable_name().and_then(|name| bare(&name));
            calls.push(Call { place, function, is_judges: is_judges(file) });
        }
    });
    calls
}

/// A place as it is shown, where it is outside the runtime and the standard library.
fn place(file: &Path, line: u32, column: u32) -> Option<String> {
    is_users(file).then(|| format!("{}:{line}:{column}", shown(file).display()))
}

/// The same for the place that a panic names.
pub(crate) fn place_of(panic: &Location<'_>) -> Option<String> {
    place(Path::new(panic.file()), panic.line(), panic.column())
}

/// `deposit` of `<mine::Account as api::Ledger>::deposit::{closure#0}`.
fn bare(function: &str) -> Option<String> {
    let mut depth = 0_usize;
    let is_outside = |c: &char| {
        let was = depth;
        match c {
            '<' => depth += 1,
            '>' => depth = depth.saturating_sub(1),
            _ => {}
        }
        was == 0 && *c != '<'
    };
    let outside: String = function.chars().filter(is_outside).collect();
    let is_name = |part: &&str| !part.is_empty() && !part.starts_with('{') && !is_hash(part);
    outside.rsplit("::").find(is_name).map(str::to_owned)
}

/// Whether it is what the compiler adds to a name: `h0123456789abcdef`.
fn is_hash(part: &str) -> bool {
    part.len() == 17 && part.starts_with('h') && part[1..].chars().all(|c| c.is_ascii_hexdigit())
}

/// Whether a source file belongs neither to the toolchain, nor to a library from a registry, nor to
/// this crate or the one that writes its trace.
fn is_users(file: &Path) -> bool {
    let shown = super::places::shown(file);
    let of_labrt = ["labrt/src", "protocol/src"].iter().any(|it| super::places::is_in(shown, it));
    let of_toolchain = file.starts_with("/rustc") || file.starts_with("library");
    let text = file.to_string_lossy();
    let of_registry = text.contains("/registry/src/") || text.contains("/rustlib/src/");
    let of_c = file.extension().is_none_or(|extension| extension != "rs");
    !(of_labrt || of_toolchain || of_registry || of_c)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_is_told_by_its_bare_name() {
        for (function, name) in [
            ("<mine::Account as api::Ledger>::deposit::{closure#0}", "deposit"),
            ("mine::Server::tick::{{closure}}::h0123456789abcdef", "tick"),
            ("mine::sum::<alloc::vec::Vec<u8>>", "sum"),
            ("deposit", "deposit"),
        ] {
            assert_eq!(bare(function).as_deref(), Some(name), "{function}");
        }
        assert_eq!(bare(""), None);
    }

    #[test]
    fn the_runtime_and_the_toolchain_are_nobodys_place() {
        let own = concat!(env!("CARGO_MANIFEST_DIR"), "/src/sim/mod.rs");
        for file in [own, "/rustc/0123/library/core/src/option.rs", "library/std/src/lib.rs"] {
            assert!(!is_users(Path::new(file)), "{file}");
        }
        assert!(!is_users(Path::new("/home/me/.cargo/registry/src/index/rand/src/lib.rs")));
        assert!(!is_users(Path::new("/build/glibc/nptl/pthread_create.c")));
        assert!(is_users(Path::new("/home/me/lab/src/server.rs")));
        assert!(is_users(Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/verdicts.rs"))));
    }
}
