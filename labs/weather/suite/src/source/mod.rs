//! Searches the aggregator function for locks that bypass the runtime.
//!
//! Two searches exist, and neither can replace the other:
//!
//! - `grader` searches the compiled code when it builds a submission (`grader_core::build::locks`).
//!   Grades need this search, because it also finds locks behind macros and inside libraries.
//! - This module searches the source text if cargo has linked the suites with the solution. That
//!   happens with `harness::main`, and with the feature `linked` of `labtest`. Cargo produces no
//!   LLVM IR to search, and without a search a forbidden lock would pass the student's own tests.
//!
//! The debug information of the running program gives the file of the function. The source search
//! starts at that file, and follows references to other modules of the package transitively.
//! Test-only code is skipped.
//!
//! | module | purpose |
//! | --- | --- |
//! | `modules` | reads the module tree of a package |
//! | `mentions` | collects the imports and paths that appear in a module |
//! | `reach` | finds the modules reachable from a file, and the external paths that they use |

mod mentions;
mod modules;
mod reach;

use std::path::Path;

use protocol::Locks;
use weather_api::{Function, Solution};

use modules::Package;
use reach::Mention;

/// Paths of the lock types and lock libraries that the `labrt` runtime cannot observe.
const FOREIGN_LOCKS: &[&str] = &[
    "std::sync::Mutex",
    "std::sync::RwLock",
    "std::sync::Condvar",
    "std::sync::ReentrantLock",
    "std::sync::nonpoison",
    "std::sync::poison",
    "async_lock",
    "async_std::sync",
    "crossbeam::sync",
    "crossbeam_utils::sync",
    "futures::lock",
    "futures_util::lock",
    "lock_api",
    "parking_lot",
    "spin",
    "tokio::sync",
];

/// The result of searching a solution for locks that bypass the runtime.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum SourceScan {
    /// The search found no lock that bypasses the runtime.
    Clean,
    /// The search found locks that bypass the runtime. Each string describes one use, for example
    /// `src/lib.rs:3: std::sync::Mutex`.
    Found(Vec<String>),
    /// The search was inconclusive, for example because the source could not be read. The string
    /// contains the reason.
    Unknown(String),
}

/// Stack size for the source search, in bytes. The parser recurses deeply, and the stack of a
/// `labrt` thread is too small for that.
const STACK_BYTES: usize = 16 << 20;

/// Searches `function` for locks that bypass the runtime. Uses `locks`, the result of inspecting
/// the compiled code, if it is available. Otherwise parses the source.
pub(super) fn find_foreign_locks(
    function: &Function,
    solution: Solution,
    locks: Option<&Locks>,
) -> SourceScan {
    let unknown = |missing_fact: &str| {
        SourceScan::Unknown(format!(
            "the program's debug information does not contain {missing_fact}"
        ))
    };
    match (locks, &function.symbol, &function.file) {
        (Some(locks), Some(symbol), _) => scan_compiled_code(symbol, solution, locks),
        (Some(_), None, _) => unknown("the name of the aggregator function"),
        (None, _, Some(file)) => labrt::with_stack(STACK_BYTES, || scan_source(Path::new(file))),
        (None, _, None) => unknown("the source file of the aggregator function"),
    }
}

/// Looks up the function `name` in `locks`, the result of inspecting the compiled code.
///
/// A lock that is built from atomics is reported only for `Solution::Channels`. Such a lock is
/// harmless in the lock-based solution, because that solution must also take a `labrt` lock.
fn scan_compiled_code(name: &str, solution: Solution, locks: &Locks) -> SourceScan {
    let atomic = || locks.atomic.get(name).filter(|_| solution == Solution::Channels);
    match locks.foreign.get(name).or_else(atomic) {
        Some(lock) => SourceScan::Found(vec![lock.clone()]),
        None => SourceScan::Clean,
    }
}

/// Searches `file` for locks that bypass the runtime. Also searches the modules of the same package
/// that are reachable from `file`.
fn scan_source(file: &Path) -> SourceScan {
    let is_package = |dir: &&Path| dir.join("Cargo.toml").is_file();
    let Some(folder) = file.ancestors().skip(1).find(is_package) else {
        return SourceScan::Unknown(format!(
            "the source file `{}` is not inside a Cargo package on this machine",
            file.display()
        ));
    };
    let package = match Package::read(folder) {
        Ok(package) => package,
        Err(error) => return SourceScan::Unknown(error.to_string()),
    };
    let mentions = match reach::reachable_mentions(&package, file) {
        Ok(Some(mentions)) => mentions,
        Ok(None) => {
            return SourceScan::Unknown(format!(
                "the source file `{}` is not a module of its package's library",
                file.display()
            ));
        }
        Err(error) => return SourceScan::Unknown(error.to_string()),
    };
    let mut locations: Vec<String> = Vec::new();
    for mention in &mentions {
        let path = mention.path.join("::");
        if let Some(lock) = FOREIGN_LOCKS.iter().find(|lock| is_within(&path, lock)) {
            let file = mention.file.strip_prefix(folder).unwrap_or(&mention.file).display();
            let location = format!("{file}:{}: {lock}", mention.line);
            if !locations.contains(&location) {
                locations.push(location);
            }
        }
    }
    let unresolved = mentions.iter().find(|mention| is_unresolved_lock(mention, &mentions));
    match unresolved {
        _ if !locations.is_empty() => SourceScan::Found(locations),
        Some(Mention { file, line, path }) => SourceScan::Unknown(format!(
            "the meaning of `{}` at {}:{line} depends on a macro, which this check cannot expand. \
             Use `grader run`, which checks the compiled code",
            path.join("::"),
            file.trim_prefix(folder).display(),
        )),
        None => SourceScan::Clean,
    }
}

/// Returns whether `mention` is a bare lock type name, such as `Mutex`, that no import or glob
/// import resolves.
fn is_unresolved_lock(mention: &Mention, mentions: &[Mention]) -> bool {
    let [name] = &mention.path[..] else { return false };
    let resolves_name = |other: &Mention| {
        let location = (&other.file, other.line);
        location == (&mention.file, mention.line)
            && other.path.len() > 1
            && other.path.last() == Some(name)
    };
    let is_type = name.starts_with(char::is_uppercase);
    let is_lock =
        is_type && FOREIGN_LOCKS.iter().any(|lock| lock.rsplit("::").next() == Some(name));
    is_lock && !mentions.iter().any(resolves_name)
}

/// Returns whether the Rust path `path` equals `outer` or refers to an item inside `outer`.
fn is_within(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

#[cfg(test)]
mod tests;
