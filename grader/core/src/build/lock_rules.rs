//! Specifies, for each lab, which locks to search for in a submission. The search finds locks that
//! the runtime cannot observe.

use protocol::Locks;
use ra_ap_rustc_lexer::{FrontmatterAllowed, TokenKind, tokenize};

use super::Harness;
use super::code::IrModule;
use super::locks::{self, LockKind};
use super::sources::Sources;

/// The rules for searching one lab's solution for locks that the runtime cannot observe. Such locks
/// hide races, because the lab's tests can only find races at points where the scheduler can switch
/// threads.
struct LabRules {
    /// The name of the lab's contract. A submission's source code must contain this word to
    /// register a solution.
    contract: &'static str,
    /// Substrings of the mangled symbols of a solution's entry points. They match the crate that
    /// defines the contract's traits, and the functions of `contracts::Submission` that register
    /// the solution.
    entry_patterns: &'static [&'static str],
    kinds: &'static [LockKind],
    /// Whether a lock that is found costs points. Otherwise, it only causes a warning.
    is_graded: bool,
}

/// The lock rules for the bank, Raft and key/value labs. Only the bank's rules include atomics,
/// because a bank could store its balances in atomics. A Raft may use an atomic as a flag.
const LAB_RULES: [LabRules; 3] = [
    LabRules {
        contract: "bank",
        entry_patterns: &["bank_api", "10Submission4bank"],
        kinds: &[LockKind::ForeignWithData, LockKind::AtomicWithData],
        is_graded: true,
    },
    LabRules {
        contract: "raft",
        entry_patterns: &["raft_api", "10Submission4raft", "10Submission9open_raft"],
        kinds: &[LockKind::ForeignWithData],
        is_graded: false,
    },
    LabRules {
        contract: "kv",
        entry_patterns: &["kv_api"],
        kinds: &[LockKind::ForeignWithData],
        is_graded: false,
    },
];

/// Specifies which searches for locks one submission needs. The searches find locks that the
/// runtime cannot observe.
pub(super) struct LockSearch {
    has_weather: bool,
    labs: Vec<&'static LabRules>,
}

impl LockSearch {
    /// Returns the searches for locks that `sources` need, or `None` if they need no search.
    /// Skipping the searches saves much compile time.
    ///
    /// Sources are searched if they mention `bank` or `weather`. A Raft or a key/value service is
    /// searched if it may use a lock that is not from `labrt`.
    pub(super) fn for_sources(sources: &Sources) -> Option<Self> {
        let texts = || sources.files.iter().map(|(_, text)| text);
        // A text search is sufficient, because no macro can assemble a name from parts.
        let mentions = |word: &str| texts().any(|text| text.contains(word));
        let is_suspect = texts().any(|text| may_use_foreign_lock(text));
        let is_searched = |lab: &&LabRules| mentions(lab.contract) && (lab.is_graded || is_suspect);
        let labs: Vec<&LabRules> = LAB_RULES.iter().filter(is_searched).collect();
        let has_weather = mentions("weather");
        (has_weather || !labs.is_empty()).then_some(Self { has_weather, labs })
    }

    /// Searches the submission's compiled `code` and returns the locks that it finds.
    pub(super) fn run(&self, code: &IrModule) -> Locks {
        let mut found_locks =
            if self.has_weather { locks::find_by_function(code) } else { Locks::default() };
        for LabRules { contract, entry_patterns, kinds, .. } in &self.labs {
            let lock =
                kinds.iter().find_map(|kind| locks::find_in_solution(code, *kind, entry_patterns));
            found_locks.foreign.extend(lock.map(|lock| ((*contract).to_owned(), lock)));
        }
        found_locks
    }
}

/// Returns whether the Rust code in `text` may refer to a lock that is not from `labrt`. This is
/// the case if the code mentions a lock crate, or uses another `sync` module for anything except a
/// few harmless items such as `Arc`.
fn may_use_foreign_lock(text: &str) -> bool {
    let tokens = code_tokens(text);
    // For each open brace, this stack records whether the brace follows `labrt::`.
    let mut braces = Vec::new();
    tokens.iter().enumerate().any(|(index, token)| {
        let (is_in_labrt, following) =
            (tokens[..index].ends_with(&["labrt", ":", ":"]), &tokens[index + 1..]);
        match *token {
            "{" => braces.push(is_in_labrt),
            "}" => drop(braces.pop()),
            "parking_lot" | "lock_api" => return true,
            "spin" => return following.starts_with(&[":", ":"]),
            "sync" => {
                return !(is_in_labrt
                    || braces.last() == Some(&true)
                    || selects_no_locks(following));
            }
            _ => {}
        }
        false
    })
}

/// Returns whether a path through a `sync` module names only items that are not locks, as in
/// `sync::{Arc, Weak}`. `following` contains the tokens after `sync`.
fn selects_no_locks(following: &[&str]) -> bool {
    let is_harmless = |name: &str| ["Arc", "Weak", "OnceLock", "atomic"].contains(&name);
    match following {
        [":", ":", "{", group @ ..] => {
            let (mut depth, mut is_first) = (1, true);
            for &token in group {
                if depth == 1 && is_first && token != "}" && !is_harmless(token) {
                    return false;
                }
                depth += i32::from(token == "{") - i32::from(token == "}");
                is_first = token == ",";
                if depth == 0 {
                    break;
                }
            }
            true
        }
        [":", ":", name, ..] => is_harmless(name),
        _ => false,
    }
}

/// Splits Rust source `text` into tokens, skipping whitespace and comments.
fn code_tokens(mut text: &str) -> Vec<&str> {
    use TokenKind::{BlockComment, LineComment, Whitespace};

    let tokens = tokenize(text, FrontmatterAllowed::No);
    let token_text = |token: ra_ap_rustc_lexer::Token| {
        let word;
        (word, text) = text.split_at(token.len as usize);
        let is_code = !matches!(token.kind, BlockComment { .. } | LineComment { .. } | Whitespace);
        is_code.then(|| word.trim_start_matches("r#"))
    };
    tokens.filter_map(token_text).collect()
}

/// Returns a warning for simulated runs if the solution for one of `contracts` uses a lock that the
/// runtime cannot observe. Locks that cost points cause no warning.
pub fn warning<'a>(
    harness: &Harness,
    contracts: impl IntoIterator<Item = &'a str>,
) -> Option<String> {
    let locks = harness.program().judge?.locks;
    let lock = contracts.into_iter().find_map(|contract| {
        // Compare only the part before the hyphen, because `raft-snapshots` is implemented by the
        // same solution as `raft`.
        let lab = LAB_RULES.iter().find(|lab| contract.split('-').next() == Some(lab.contract))?;
        locks.foreign.get(lab.contract).filter(|_| !lab.is_graded)
    })?;
    Some(format!(
        "the tests cannot search for race conditions around this lock, because the simulator \
         cannot see the lock: {lock}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn source_scan_detects_imports_of_std_and_parking_lot_locks() {
        for text in [
            "use std::sync::{Arc, Mutex};",
            "use std::{sync, fmt};",
            "use std::sync::*;",
            "use std::sync as s;",
            "of!(sync Mutex);",
            "use parking_lot::RwLock;",
            "use std::sync::{atomic::{AtomicBool, Ordering}, RwLock};",
            "use std::sync::{self, Arc};",
            "use {labrt::{time}, std::r#sync::Mutex};",
            "let url = \"http://a\"; std::sync::Mutex::new(url)",
        ] {
            assert!(may_use_foreign_lock(text), "{text}");
        }
        for text in [
            "use std::sync::{Arc, Weak}; use labrt::sync::Mutex; // asynchronous",
            "use labrt::{sync::{Condvar, Mutex}, thread};",
            "use std::{fmt, sync::{atomic::{AtomicBool, Ordering}, Arc,}};",
            "/// Keeps the logs in sync.\nfn sync_log() { debug!(\"out of sync\"); }",
        ] {
            assert!(!may_use_foreign_lock(text), "{text}");
        }
    }
}
