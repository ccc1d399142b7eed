//! Searches a submission's compiled code for locks that the runtime cannot observe.
//!
//! The tests get the result under both `grader run` and `cargo test`.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::fmt;
use std::path::Path;

use protocol::Locks;

use super::code::{Frame, IrModule};

/// Lock implementations that bypass the runtime. Each entry has the package, the path prefix of the
/// source files in its `src`, and the name to show in messages.
const FOREIGN_LOCKS: &[(&str, &str, &str)] = &[
    ("std", "sync/poison/mutex", "std::sync::Mutex"),
    ("std", "sync/poison/rwlock", "std::sync::RwLock"),
    ("std", "sync/poison/condvar", "std::sync::Condvar"),
    ("std", "sync/nonpoison", "std::sync::nonpoison"),
    ("async-lock", "", "async_lock"),
    ("async-std", "sync/", "async_std::sync"),
    ("crossbeam-utils", "sync/", "crossbeam_utils::sync"),
    ("futures-util", "lock/", "futures::lock"),
    ("lock_api", "", "parking_lot"),
    ("parking_lot", "", "parking_lot"),
    ("spin", "", "spin"),
    ("tokio", "sync/", "tokio::sync"),
];

/// Atomic operations that can implement a lock, because their result tells a thread whether it was
/// the first to change the value. Each entry has the function name and the name to show in
/// messages.
const LOCKING_ATOMIC_OPS: &[(&str, &str)] = &[
    ("compare_exchange", "a call to `compare_exchange` on an atomic variable"),
    ("compare_exchange_weak", "a call to `compare_exchange_weak` on an atomic variable"),
    ("fetch_and", "a call to `fetch_and` on an atomic variable"),
    ("fetch_nand", "a call to `fetch_nand` on an atomic variable"),
    ("fetch_not", "a call to `fetch_not` on an atomic variable"),
    ("fetch_or", "a call to `fetch_or` on an atomic variable"),
    ("fetch_update", "a call to `fetch_update` on an atomic variable"),
    ("fetch_xor", "a call to `fetch_xor` on an atomic variable"),
    ("swap", "a call to `swap` on an atomic variable"),
    ("try_update", "a call to `try_update` on an atomic variable"),
    ("update", "a call to `update` on an atomic variable"),
];

/// Packages and path prefixes whose internal locks are allowed. The runtime and the channels are
/// implemented with locks, and a regular expression protects its cache with a lock.
const TRUSTED_SOURCES: &[(&str, &str)] = &[
    ("contracts", ""),
    ("crossbeam-channel", ""),
    ("labrpc", ""),
    ("labrt", ""),
    ("regex-automata", ""),
    ("std", "sync/"),
];

/// The origin of a function's source code, which determines how the lock search treats the
/// function.
enum CodeOrigin {
    /// Code of the submission. Contains the source file's path, relative to the package.
    Submission(String),
    /// The implementation of a lock. Contains the lock's name for messages.
    Lock(&'static str),
    /// Trusted library code, whose internal locks are ignored.
    Trusted,
    /// Other library code, such as `Option::map`, which acts on behalf of its caller.
    Neutral,
}

impl CodeOrigin {
    fn from_file(file: &Path) -> Self {
        if file.is_relative() {
            return Self::Submission(file.display().to_string());
        }
        let (package, file) = split_package_path(file);
        let is_in = |name: &str, prefix: &str| name == package && file.starts_with(prefix);
        if let Some((_, _, lock)) =
            FOREIGN_LOCKS.iter().find(|(name, prefix, _)| is_in(name, prefix))
        {
            Self::Lock(lock)
        } else if TRUSTED_SOURCES.iter().any(|(name, prefix)| is_in(name, prefix)) {
            Self::Trusted
        } else {
            Self::Neutral
        }
    }
}

/// Splits the path of a source file into the package name without its version, and the path inside
/// the package's `src` folder.
fn split_package_path(file: &Path) -> (&str, &str) {
    let (folder, file) =
        file.to_str().and_then(|file| file.rsplit_once("/src/")).unwrap_or_default();
    let package = folder.rsplit('/').next().unwrap_or_default();
    let version = package
        .match_indices('-')
        .find(|(index, _)| package[index + 1..].starts_with(|c: char| c.is_ascii_digit()));
    (version.map_or(package, |(index, _)| &package[..index]), file)
}

/// The kind of locks to search for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LockKind {
    /// Locks from libraries other than the runtime, including the locks of the standard streams.
    Foreign,
    /// Locks that the submission builds itself from atomic operations.
    Atomic,
    /// Locks from other libraries that can protect data. This excludes the locks of the standard
    /// streams.
    ForeignWithData,
    /// Atomics of the standard library that are used as more than a counter, and can therefore
    /// store shared data.
    AtomicWithData,
}

/// The calling context of a piece of code. It records whether the code runs on behalf of the
/// submission, and the last source location in the submission on the call path.
#[derive(Clone, Debug)]
struct Caller {
    is_submission: bool,
    location: Option<String>,
}

/// A lock, and the source location in the submission that acquires it.
#[derive(Clone, Debug)]
struct LockUse {
    lock: &'static str,
    location: Option<String>,
}

impl fmt::Display for LockUse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.location.iter().try_for_each(|location| write!(f, "{location}: "))?;
        f.write_str(self.lock)
    }
}

/// Returns the nearest lock that each function can reach, keyed by the function's symbol. The
/// weather lab needs this for all functions, because its entry points (the aggregator functions)
/// are known only at run time.
pub(super) fn find_by_function(code: &IrModule) -> Locks {
    let find = |kind| {
        let locks = reachable_locks(kind, code).into_iter();
        locks.map(|(symbol, lock_use)| (symbol.to_owned(), lock_use.to_string())).collect()
    };
    Locks { foreign: find(LockKind::Foreign), atomic: find(LockKind::Atomic) }
}

/// Finds a lock of the given `kind` that is reachable from a solution's entry points. Prefers a
/// lock whose source location is known. Returns a message with the lock and a suggested
/// replacement.
///
/// An entry point is a function whose symbol contains one of `entry_patterns`.
pub(super) fn find_in_solution(
    code: &IrModule,
    kind: LockKind,
    entry_patterns: &[&str],
) -> Option<String> {
    let mut locks = reachable_locks(kind, code);
    locks.retain(|symbol, _| entry_patterns.iter().any(|pattern| symbol.contains(pattern)));
    let lock_use = locks.into_values().min_by_key(|lock_use| lock_use.location.is_none())?;
    let std_name = lock_use.lock.strip_prefix("std::sync::").filter(|name| *name != "nonpoison");
    let replacement = std_name
        .map_or_else(|| "the locks in `labrt::sync`".into(), |name| format!("labrt::sync::{name}"));
    Some(format!("{lock_use}. Use {replacement} instead"))
}

/// Returns the nearest reachable lock of the given `kind` for each function that can reach such a
/// lock, keyed by the function's symbol.
fn reachable_locks(kind: LockKind, code: &IrModule) -> BTreeMap<&str, LockUse> {
    let mut graph = CallGraph::build(code, kind);
    graph.propagate_to_callers();
    let locks = code.items.iter().enumerate().filter_map(|(index, item)| {
        Some((item.name.as_str(), graph.lock_uses[node_index(index, true)].take()?))
    });
    locks.collect()
}

/// Returns the index of a function's node in the call graph. Each function has two nodes, because
/// it can run on behalf of the submission or on behalf of trusted code.
fn node_index(index: usize, is_submission: bool) -> usize {
    2 * index + usize::from(is_submission)
}

/// The call graph of a library, used to find the functions that can reach a lock.
struct CallGraph {
    /// For each node, the nodes that call it or refer to it. Each entry also has the source
    /// location of that reference in the submission, if the location is known.
    callers: Vec<Vec<(usize, Option<String>)>>,
    /// For each node, a lock that the node acquires, if any. After `propagate_to_callers`, this
    /// includes a lock that is acquired in a called function.
    lock_uses: Vec<Option<LockUse>>,
}

impl CallGraph {
    /// Builds the call graph of `code`. Only locks that a function acquires directly are recorded
    /// at this stage.
    fn build(code: &IrModule, kind: LockKind) -> Self {
        let names = code.items.iter().enumerate();
        let index_by_symbol: HashMap<&str, usize> =
            names.map(|(index, item)| (item.name.as_str(), index)).collect();
        let node_count = 2 * code.items.len();
        let mut graph =
            Self { callers: vec![Vec::new(); node_count], lock_uses: vec![None; node_count] };
        for (index, item) in code.items.iter().enumerate() {
            for instruction in &item.instructions {
                let frames = code.frames(instruction);
                let callees = instruction
                    .symbols
                    .iter()
                    .filter_map(|name| index_by_symbol.get(name.as_str()).copied());
                let callees: Vec<usize> = callees.collect();
                let locks_stream = kind == LockKind::Foreign
                    && instruction.symbols.iter().any(|name| returns_stream_lock(name));
                for is_submission in [false, true] {
                    let context = match classify_instruction(&frames, is_submission, kind) {
                        Ok(Caller { is_submission: true, location }) if locks_stream => {
                            Err(LockUse {
                                lock: "a lock on a standard stream of `std::io`",
                                location,
                            })
                        }
                        context => context,
                    };
                    graph.add_instruction(node_index(index, is_submission), context, &callees);
                }
            }
        }
        graph
    }

    /// Records an instruction of the node `from`. The instruction either acquires a lock or refers
    /// to the items in `callees`.
    fn add_instruction(
        &mut self,
        from: usize,
        context: Result<Caller, LockUse>,
        callees: &[usize],
    ) {
        match context {
            Err(lock_use) => {
                if self.lock_uses[from].as_ref().is_none_or(|existing| existing.location.is_none())
                {
                    self.lock_uses[from] = Some(lock_use);
                }
            }
            Ok(Caller { is_submission, location }) => {
                for index in callees {
                    self.callers[node_index(*index, is_submission)].push((from, location.clone()));
                }
            }
        }
    }

    /// Propagates each lock to all direct and indirect callers of the function that acquires it.
    fn propagate_to_callers(&mut self) {
        let takes_lock = |node: &usize| self.lock_uses[*node].is_some();
        let mut queue: VecDeque<usize> = (0..self.lock_uses.len()).filter(takes_lock).collect();
        while let Some(node) = queue.pop_front() {
            let Some(lock_use) = self.lock_uses[node].clone() else { continue };
            for (caller, location) in std::mem::take(&mut self.callers[node]) {
                if self.lock_uses[caller].is_none() {
                    let location = lock_use.location.clone().or(location);
                    self.lock_uses[caller] = Some(LockUse { location, ..lock_use });
                    queue.push_back(caller);
                }
            }
        }
    }
}

/// Determines whether an instruction runs on behalf of the submission or of trusted code. `frames`
/// is the instruction's stack of inlined calls. Returns `Err` if the instruction is part of a lock
/// that the submission acquires.
fn classify_instruction(
    frames: &[Frame<'_>],
    is_submission: bool,
    kind: LockKind,
) -> Result<Caller, LockUse> {
    let mut caller = Caller { is_submission, location: None };
    for (index, frame) in frames.iter().enumerate() {
        // Report an atomic operation only if the submission calls it directly, because many
        // libraries use atomics internally.
        let is_direct_call =
            || matches!(CodeOrigin::from_file(frames[index - 1].file), CodeOrigin::Submission(_));
        if index > 0
            && let Some(lock) = atomic_operation_name(frame, kind)
            && is_direct_call()
        {
            return Err(LockUse { lock, location: caller.location });
        }
        match CodeOrigin::from_file(frame.file) {
            CodeOrigin::Submission(file) => {
                // The line number is 0 if the compiler merged the instruction from several source
                // lines.
                let location = (frame.line > 0).then(|| format!("{file}:{}", frame.line));
                caller = Caller { is_submission: true, location };
            }
            // Ignore drop functions, because code that is allowed to hold a lock is also allowed to
            // release it.
            CodeOrigin::Lock(lock)
                if matches!(kind, LockKind::Foreign | LockKind::ForeignWithData)
                    && caller.is_submission
                    && !is_destructor(frame) =>
            {
                return Err(LockUse { lock, location: caller.location });
            }
            CodeOrigin::Trusted => caller = Caller { is_submission: false, location: None },
            CodeOrigin::Lock(_) | CodeOrigin::Neutral => {}
        }
    }
    Ok(caller)
}

/// Returns whether `symbol` is a function that returns a locked standard stream, such as
/// `std::io::Stderr::lock`. Printing functions do not match, because they release the lock before
/// they return.
fn returns_stream_lock(symbol: &str) -> bool {
    symbol.contains("2io5stdio") && (symbol.contains("4lock") || symbol.contains("5lines"))
}

/// Returns whether the function of `frame` is a destructor.
fn is_destructor(frame: &Frame<'_>) -> bool {
    frame.function.starts_with("drop")
}

/// Returns the name to show in messages if `frame` is an atomic operation that the search for
/// `kind` looks for.
fn atomic_operation_name(frame: &Frame<'_>, kind: LockKind) -> Option<&'static str> {
    // Strip the type arguments that follow the name of a generic function.
    let name = frame.function.split('<').next().unwrap_or_default();
    let locking_operation =
        || LOCKING_ATOMIC_OPS.iter().find(|(function, _)| *function == name).map(|(_, name)| *name);
    let stores_data = || {
        let is_modifying = name.starts_with("fetch_") && name != "fetch_add";
        is_modifying || matches!(name, "load" | "store") || locking_operation().is_some()
    };
    let operation = match kind {
        LockKind::Atomic => locking_operation(),
        LockKind::AtomicWithData => stores_data().then_some("std::sync::atomic"),
        LockKind::Foreign | LockKind::ForeignWithData => None,
    };
    operation.filter(|_| split_package_path(frame.file) == ("core", "sync/atomic.rs"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_check_classifies_code_by_source_file_path() {
        let origin_of = |file: &str| match CodeOrigin::from_file(Path::new(file)) {
            CodeOrigin::Submission(_) => "the submission's",
            CodeOrigin::Lock(lock) => lock,
            CodeOrigin::Trusted => "its own",
            CodeOrigin::Neutral => "whoever calls it",
        };
        let registry_path = |package: &str| format!("/home/me/.cargo/registry/src/index/{package}");
        assert_eq!(origin_of("src/channels.rs"), "the submission's");
        assert_eq!(origin_of("/rustc/0123/library/core/src/option.rs"), "whoever calls it");
        assert_eq!(origin_of("/rustc/0123/library/std/src/sync/mpmc/list.rs"), "its own");
        assert_eq!(
            origin_of("/rustc/0123/library/std/src/sync/poison/mutex.rs"),
            "std::sync::Mutex"
        );
        assert_eq!(origin_of(&registry_path("regex-automata-0.4.19/src/util/pool.rs")), "its own");
        assert_eq!(origin_of(&registry_path("either-1.19.0/src/lib.rs")), "whoever calls it");
        assert_eq!(origin_of(&registry_path("lock_api-0.4.14/src/mutex.rs")), "parking_lot");
    }
}
