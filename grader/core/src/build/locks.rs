//! Locks that a submission's code takes and the runtime does not see.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::fmt;
use std::path::Path;

use protocol::Locks;

use super::code::{Code, Frame};

/// Functions of locks that go around the runtime: their package, the beginning of their file in it,
/// and what people call them.
const LOCKS: &[(&str, &str, &str)] = &[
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

/// Operations of atomics that tell who was first, as taking a lock does, and what people call them.
const CLAIMS: &[(&str, &str)] = &[
    ("compare_exchange", "compare_exchange of an atomic"),
    ("compare_exchange_weak", "compare_exchange_weak of an atomic"),
    ("fetch_and", "fetch_and of an atomic"),
    ("fetch_nand", "fetch_nand of an atomic"),
    ("fetch_not", "fetch_not of an atomic"),
    ("fetch_or", "fetch_or of an atomic"),
    ("fetch_update", "fetch_update of an atomic"),
    ("fetch_xor", "fetch_xor of an atomic"),
    ("swap", "swap of an atomic"),
    ("try_update", "try_update of an atomic"),
    ("update", "update of an atomic"),
];

/// Packages that take locks for themselves: the runtime is made of them, a channel is, and a
/// regular expression keeps its memory behind one.
const TRUSTED: &[(&str, &str)] = &[
    ("contracts", ""),
    ("crossbeam-channel", ""),
    ("labrpc", ""),
    ("labrt", ""),
    ("regex-automata", ""),
    ("std", "sync/"),
];

/// The author of a function.
enum Author {
    /// Whoever handed in the submission; the file, relative to the package.
    Submission(String),
    /// Whoever made this lock.
    Lock(&'static str),
    /// Somebody whose locks are no business of ours.
    Trusted,
    /// Somebody who does what the caller wants, as `Option::map` does.
    Anybody,
}

impl Author {
    fn of(file: &Path) -> Self {
        if file.is_relative() {
            return Self::Submission(file.display().to_string());
        }
        let (package, file) = package_of(file);
        let is = |of: &str, begin: &str| of == package && file.starts_with(begin);
        if let Some((_, _, lock)) = LOCKS.iter().find(|(of, begin, _)| is(of, begin)) {
            Self::Lock(lock)
        } else if TRUSTED.iter().any(|(of, begin)| is(of, begin)) {
            Self::Trusted
        } else {
            Self::Anybody
        }
    }
}

/// The package of a file, without its version, and the file in its `src`.
fn package_of(file: &Path) -> (&str, &str) {
    let (folder, file) =
        file.to_str().and_then(|file| file.rsplit_once("/src/")).unwrap_or_default();
    let package = folder.rsplit('/').next().unwrap_or_default();
    let version = package
        .match_indices('-')
        .find(|(at, _)| package[at + 1..].starts_with(|c: char| c.is_ascii_digit()));
    (version.map_or(package, |(at, _)| &package[..at]), file)
}

/// Which locks are looked for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Those of other libraries.
    Foreign,
    /// Those that the submission makes itself.
    Atomic,
    /// Those of other libraries that can hold data, which the lock of a stream cannot.
    Guarding,
    /// Atomics of the standard library that are more than a counter: they can hold data, too.
    Holding,
}

/// In whose name a piece of code runs, and the last place of the submission on the way there.
#[derive(Clone, Debug)]
struct Caller {
    is_submission: bool,
    place: Option<String>,
}

/// A lock, and the place in the submission that takes it.
#[derive(Clone, Debug)]
struct LockUse {
    lock: &'static str,
    place: Option<String>,
}

impl fmt::Display for LockUse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.place.iter().try_for_each(|place| write!(f, "{place}: "))?;
        f.write_str(self.lock)
    }
}

/// The locks of weather stations, by the symbols of all functions: only a run learns which of them
/// the aggregators are.
pub(super) fn by_function(code: &Code) -> Locks {
    let of = |kind| {
        let all = taken_of(kind, code).into_iter();
        all.map(|(symbol, taken)| (symbol.to_owned(), taken.to_string())).collect()
    };
    Locks { foreign: of(Kind::Foreign), atomic: of(Kind::Atomic) }
}

/// The nearest of the locks of a `kind` that the solution of a contract comes to, with its remedy.
/// The symbols of the solution's entries have one of the `marks` in them.
pub(super) fn of_solution(code: &Code, kind: Kind, marks: &[&str]) -> Option<String> {
    let mut all = taken_of(kind, code);
    all.retain(|symbol, _| marks.iter().any(|mark| symbol.contains(mark)));
    let taken = all.into_values().min_by_key(|taken| taken.place.is_none())?;
    let ours = taken.lock.strip_prefix("std::sync::").filter(|name| *name != "nonpoison");
    let ours =
        ours.map_or_else(|| "the locks of labrt::sync".into(), |it| format!("labrt::sync::{it}"));
    Some(format!("{taken}; use {ours} instead"))
}

/// The functions from which the code comes to such a lock, by their symbols, each with the nearest.
fn taken_of(kind: Kind, code: &Code) -> BTreeMap<&str, LockUse> {
    let mut ways = CallGraph::of(code, kind);
    ways.go_back();
    let own = code.items.iter().enumerate().filter_map(|(number, item)| {
        Some((item.name.as_str(), ways.taken[node(number, true)].take()?))
    });
    own.collect()
}

/// A function may run in the submission's name and in that of somebody trusted: these are two
/// nodes.
fn node(number: usize, is_submission: bool) -> usize {
    2 * number + usize::from(is_submission)
}

/// Calls from function to function, up to a lock.
struct CallGraph {
    /// Of each node, those that refer to it, and from where in the submission.
    callers: Vec<Vec<(usize, Option<String>)>>,
    /// Of each node, the lock that it takes.
    taken: Vec<Option<LockUse>>,
}

impl CallGraph {
    /// Those of one step.
    fn of(code: &Code, kind: Kind) -> Self {
        let names = code.items.iter().enumerate();
        let numbers: HashMap<&str, usize> =
            names.map(|(number, item)| (item.name.as_str(), number)).collect();
        let nodes = 2 * code.items.len();
        let mut ways = Self { callers: vec![Vec::new(); nodes], taken: vec![None; nodes] };
        for (number, item) in code.items.iter().enumerate() {
            for one in &item.uses {
                let frames = code.frames(one);
                let named = one.names.iter().filter_map(|name| numbers.get(name.as_str()).copied());
                let named: Vec<usize> = named.collect();
                let locks_stream =
                    kind == Kind::Foreign && one.names.iter().any(|name| gives_stream(name));
                for is_submission in [false, true] {
                    let to = match follow(&frames, is_submission, kind) {
                        Ok(Caller { is_submission: true, place }) if locks_stream => {
                            Err(LockUse { lock: "a lock of std::io", place })
                        }
                        to => to,
                    };
                    ways.add(node(number, is_submission), to, &named);
                }
            }
        }
        ways
    }

    /// Adds an instruction of the node `from` that refers to the items `named`.
    fn add(&mut self, from: usize, to: Result<Caller, LockUse>, named: &[usize]) {
        match to {
            Err(taken) => {
                if self.taken[from].as_ref().is_none_or(|known| known.place.is_none()) {
                    self.taken[from] = Some(taken);
                }
            }
            Ok(Caller { is_submission, place }) => {
                for number in named {
                    self.callers[node(*number, is_submission)].push((from, place.clone()));
                }
            }
        }
    }

    /// Marks the callers of all who take a lock: they take it, too.
    fn go_back(&mut self) {
        let takes = |node: &usize| self.taken[*node].is_some();
        let mut open: VecDeque<usize> = (0..self.taken.len()).filter(takes).collect();
        while let Some(node) = open.pop_front() {
            let Some(taken) = self.taken[node].clone() else { continue };
            for (caller, place) in std::mem::take(&mut self.callers[node]) {
                if self.taken[caller].is_none() {
                    let place = taken.place.clone().or(place);
                    self.taken[caller] = Some(LockUse { place, ..taken });
                    open.push_back(caller);
                }
            }
        }
    }
}

/// In whose name an instruction runs that stands in `frames`; or the lock that it is part of.
fn follow(frames: &[Frame<'_>], is_submission: bool, kind: Kind) -> Result<Caller, LockUse> {
    let mut caller = Caller { is_submission, place: None };
    for (number, frame) in frames.iter().enumerate() {
        // Only what the submission itself asks of an atomic counts: everybody is made of them.
        let is_asked = || matches!(Author::of(frames[number - 1].file), Author::Submission(_));
        if number > 0
            && let Some(lock) = atomic(frame, kind)
            && is_asked()
        {
            return Err(LockUse { lock, place: caller.place });
        }
        match Author::of(frame.file) {
            Author::Submission(file) => {
                // An instruction that was merged of several lines has none.
                let place = (frame.line > 0).then(|| format!("{file}:{}", frame.line));
                caller = Caller { is_submission: true, place };
            }
            // Whoever may hold one may let go of it.
            Author::Lock(lock)
                if matches!(kind, Kind::Foreign | Kind::Guarding)
                    && caller.is_submission
                    && !drops(frame) =>
            {
                return Err(LockUse { lock, place: caller.place });
            }
            Author::Trusted => caller = Caller { is_submission: false, place: None },
            Author::Lock(_) | Author::Anybody => {}
        }
    }
    Ok(caller)
}

/// Whether this is the symbol of a function that gives its caller a locked standard stream, such as
/// `std::io::Stderr::lock`. Those that print let go of it themselves.
fn gives_stream(symbol: &str) -> bool {
    symbol.contains("2io5stdio") && (symbol.contains("4lock") || symbol.contains("5lines"))
}

/// Whether the function is the end of a value.
fn drops(frame: &Frame<'_>) -> bool {
    frame.function.starts_with("drop")
}

/// What people call the function, if it is an operation of an atomic that is looked for.
fn atomic(frame: &Frame<'_>, kind: Kind) -> Option<&'static str> {
    // What is generic has its types behind its name.
    let name = frame.function.split('<').next().unwrap_or_default();
    let claim = || CLAIMS.iter().find(|(function, _)| *function == name).map(|(_, name)| *name);
    let holds = || {
        let changes = name.starts_with("fetch_") && name != "fetch_add";
        changes || matches!(name, "load" | "store") || claim().is_some()
    };
    let found = match kind {
        Kind::Atomic => claim(),
        Kind::Holding => holds().then_some("std::sync::atomic"),
        Kind::Foreign | Kind::Guarding => None,
    };
    found.filter(|_| package_of(frame.file) == ("core", "sync/atomic.rs"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn some_libraries_take_locks_for_themselves_and_not_for_a_submission() {
        let is = |file: &str| match Author::of(Path::new(file)) {
            Author::Submission(_) => "the submission's",
            Author::Lock(lock) => lock,
            Author::Trusted => "its own",
            Author::Anybody => "whoever calls it",
        };
        let of = |package: &str| format!("/home/me/.cargo/registry/src/index/{package}");
        assert_eq!(is("src/channels.rs"), "the submission's");
        assert_eq!(is("/rustc/0123/library/core/src/option.rs"), "whoever calls it");
        assert_eq!(is("/rustc/0123/library/std/src/sync/mpmc/list.rs"), "its own");
        assert_eq!(is("/rustc/0123/library/std/src/sync/poison/mutex.rs"), "std::sync::Mutex");
        assert_eq!(is(&of("regex-automata-0.4.19/src/util/pool.rs")), "its own");
        assert_eq!(is(&of("either-1.19.0/src/lib.rs")), "whoever calls it");
        assert_eq!(is(&of("lock_api-0.4.14/src/mutex.rs")), "parking_lot");
    }
}
