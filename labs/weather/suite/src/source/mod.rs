//! A look at a function, for locks that go around the runtime.
//!
//! The grader looks at the code when it compiles a submission. Elsewhere, in a student's `cargo
//! test`, the source is read, as it is spelt. Where the function stands is known from the debugging
//! information of this very program. From its file on, every module of the package is read that it
//! mentions, and those that they mention, but not what is compiled for tests only.
//!
//! | module | what |
//! | --- | --- |
//! | `modules` | the modules of a package |
//! | `mentions` | the imports and mentions of a module |
//! | `reach` | which modules are reached from a file, and what they mention of other packages |

mod mentions;
mod modules;
mod reach;

use std::path::Path;

use protocol::Locks;
use weather_api::{Function, Solution};

use modules::Package;
use reach::Mention;

/// Locks, and packages of locks, that the runtime does not see.
const LOCKS: &[&str] = &[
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

/// The result of a look at the source.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum SourceScan {
    /// Nothing that goes around the runtime.
    Clean,
    /// Locks that do: `src/lib.rs:3: std::sync::Mutex`.
    Found(Vec<String>),
    /// The source could not be read, for this reason.
    Unknown(String),
}

/// Bytes of stack for a look: a parser goes deep, and a lab thread has little.
const STACK_BYTES: usize = 16 << 20;

/// Looks at the `locks` that were found in the code of `function`, or else at its source.
pub(super) fn look(function: &Function, which: Solution, locks: Option<&Locks>) -> SourceScan {
    let unknown = |what: &str| SourceScan::Unknown(format!("its program does not say {what}"));
    match (locks, &function.symbol, &function.file) {
        (Some(locks), Some(symbol), _) => look_up(symbol, which, locks),
        (Some(_), None, _) => unknown("what the aggregator is"),
        (None, _, Some(file)) => labrt::with_stack(STACK_BYTES, || look_from(Path::new(file))),
        (None, _, None) => unknown("where the aggregator stands"),
    }
}

/// Looks up the locks that were found in the code of the function `name`. A solution with locks has
/// to take one that the runtime knows; atomics beside it harm nobody.
fn look_up(name: &str, which: Solution, locks: &Locks) -> SourceScan {
    let atomic = || locks.atomic.get(name).filter(|_| which == Solution::Channels);
    match locks.foreign.get(name).or_else(atomic) {
        Some(lock) => SourceScan::Found(vec![lock.clone()]),
        None => SourceScan::Clean,
    }
}

/// Looks at the source in `file` and at what it uses of its package.
fn look_from(file: &Path) -> SourceScan {
    let is_package = |dir: &&Path| dir.join("Cargo.toml").is_file();
    let Some(folder) = file.ancestors().skip(1).find(is_package) else {
        return SourceScan::Unknown(format!("{} is in no package on this machine", file.display()));
    };
    let package = match Package::read(folder) {
        Ok(package) => package,
        Err(why) => return SourceScan::Unknown(why.to_string()),
    };
    let mentioned = match reach::mentioned_from(&package, file) {
        Ok(Some(mentioned)) => mentioned,
        Ok(None) => {
            return SourceScan::Unknown(format!("{} is no module of its package", file.display()));
        }
        Err(why) => return SourceScan::Unknown(why.to_string()),
    };
    let mut found: Vec<String> = Vec::new();
    for mention in &mentioned {
        let path = mention.path.join("::");
        if let Some(lock) = LOCKS.iter().find(|lock| is_within(&path, lock)) {
            let file = mention.file.strip_prefix(folder).unwrap_or(&mention.file).display();
            let place = format!("{file}:{}: {lock}", mention.line);
            if !found.contains(&place) {
                found.push(place);
            }
        }
    }
    let unclear = mentioned.iter().find(|mention| is_unclear(mention, &mentioned));
    match unclear {
        _ if !found.is_empty() => SourceScan::Found(found),
        Some(Mention { file, line, path }) => SourceScan::Unknown(format!(
            "a macro decides what `{}` in {}:{line} means; only grading will tell",
            path.join("::"),
            file.strip_prefix(folder).unwrap_or(file).display(),
        )),
        None => SourceScan::Clean,
    }
}

/// Whether this is the name of a lock and nothing says whose: no import, and no module of which
/// everything is imported.
fn is_unclear(mention: &Mention, mentioned: &[Mention]) -> bool {
    let [name] = &mention.path[..] else { return false };
    let is_explained = |other: &Mention| {
        let place = (&other.file, other.line);
        place == (&mention.file, mention.line)
            && other.path.len() > 1
            && other.path.last() == Some(name)
    };
    let is_type = name.starts_with(char::is_uppercase);
    let is_lock = is_type && LOCKS.iter().any(|lock| lock.rsplit("::").next() == Some(name));
    is_lock && !mentioned.iter().any(is_explained)
}

/// Whether `path` is `outer` or something in it.
fn is_within(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

#[cfg(test)]
mod tests;
