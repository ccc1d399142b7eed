//! Which labs care about locks that the runtime does not see, and what is searched for each.

use protocol::Locks;
use ra_ap_rustc_lexer::{FrontmatterAllowed, TokenKind, tokenize};

use super::Harness;
use super::code::Code;
use super::locks::{self, Kind};
use super::sources::Sources;

/// A lab whose tests find races only where the scheduler can switch threads.
struct Lab {
    /// The kind of its contract. A submission has to write this word to hand a solution in.
    contract: &'static str,
    /// Parts of the symbols through which a solution is entered: the crate with the contract's
    /// traits, and the functions of `contracts::Submission` that take it.
    marks: &'static [&'static str],
    kinds: &'static [Kind],
    /// Whether a finding costs points. If not, it is only said.
    is_graded: bool,
}

/// A Raft may keep a flag in any atomic, but a bank could keep its balances there.
const LABS: [Lab; 3] = [
    Lab {
        contract: "bank",
        marks: &["bank_api", "10Submission4bank", "10Submission9bank_from"],
        kinds: &[Kind::Guarding, Kind::Holding],
        is_graded: true,
    },
    Lab {
        contract: "raft",
        marks: &["raft_api", "10Submission4raft", "10Submission9open_raft"],
        kinds: &[Kind::Guarding],
        is_graded: false,
    },
    Lab { contract: "kv", marks: &["kv_api"], kinds: &[Kind::Guarding], is_graded: false },
];

/// What is searched in one submission.
pub(super) struct LockSearch {
    has_weather: bool,
    labs: Vec<&'static Lab>,
}

impl LockSearch {
    /// `None` if there is nothing to search, which saves the compiler much time. Sources are
    /// searched if they mention `bank` or `weather`, or if a Raft or a key/value service may name a
    /// lock that is not `labrt`'s.
    pub(super) fn of(sources: &Sources) -> Option<Self> {
        let texts = || sources.files.iter().map(|(_, text)| text);
        // No macro can put a name together.
        let has = |word: &str| texts().any(|text| text.contains(word));
        let is_suspect = texts().any(|text| may_name_a_lock(text));
        let is_searched = |lab: &&Lab| has(lab.contract) && (lab.is_graded || is_suspect);
        let labs: Vec<&Lab> = LABS.iter().filter(is_searched).collect();
        let has_weather = has("weather");
        (has_weather || !labs.is_empty()).then_some(Self { has_weather, labs })
    }

    /// Searches the submission's compiled `code`.
    pub(super) fn run(&self, code: &Code) -> Locks {
        let mut found = if self.has_weather { locks::by_function(code) } else { Locks::default() };
        for Lab { contract, marks, kinds, .. } in &self.labs {
            let lock = kinds.iter().find_map(|kind| locks::of_solution(code, *kind, marks));
            found.foreign.extend(lock.map(|lock| ((*contract).to_owned(), lock)));
        }
        found
    }
}

/// Whether the code in `text` names a package of locks, or a module `sync` other than in a harmless
/// way.
fn may_name_a_lock(text: &str) -> bool {
    let words = words(text);
    // Of each brace that is open, whether it follows `labrt::`.
    let mut braces = Vec::new();
    words.iter().enumerate().any(|(at, word)| {
        let (is_ours, after) = (words[..at].ends_with(&["labrt", ":", ":"]), &words[at + 1..]);
        match *word {
            "{" => braces.push(is_ours),
            "}" => drop(braces.pop()),
            "parking_lot" | "lock_api" => return true,
            "spin" => return after.starts_with(&[":", ":"]),
            "sync" => return !(is_ours || braces.last() == Some(&true) || are_no_locks(after)),
            _ => {}
        }
        false
    })
}

/// Whether the words `after` a module `sync` name only items of it that are no locks.
fn are_no_locks(after: &[&str]) -> bool {
    let is_harmless = |name: &str| ["Arc", "Weak", "OnceLock", "atomic"].contains(&name);
    match after {
        [":", ":", "{", group @ ..] => {
            let (mut depth, mut is_first) = (1, true);
            for &word in group {
                if depth == 1 && is_first && word != "}" && !is_harmless(word) {
                    return false;
                }
                depth += i32::from(word == "{") - i32::from(word == "}");
                is_first = word == ",";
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

/// The tokens of `text`, without space and comments.
fn words(mut text: &str) -> Vec<&str> {
    use TokenKind::{BlockComment, LineComment, Whitespace};

    let tokens = tokenize(text, FrontmatterAllowed::No);
    let word = |token: ra_ap_rustc_lexer::Token| {
        let word;
        (word, text) = text.split_at(token.len as usize);
        let is_code = !matches!(token.kind, BlockComment { .. } | LineComment { .. } | Whitespace);
        is_code.then(|| word.trim_start_matches("r#"))
    };
    tokens.filter_map(word).collect()
}

/// Whether one of these locks costs points.
pub fn cost_points(locks: &Locks) -> bool {
    LABS.iter().any(|lab| lab.is_graded && locks.foreign.contains_key(lab.contract))
}

/// The warning for simulated runs of these contracts, if their solution has such a lock.
pub fn warning<'a>(
    harness: &Harness,
    contracts: impl IntoIterator<Item = &'a str>,
) -> Option<String> {
    let locks = harness.program().judge?.locks;
    let lock = contracts.into_iter().find_map(|contract| {
        // `raft-snapshots` is a contract of the same solution.
        let lab = LABS.iter().find(|lab| contract.split('-').next() == Some(lab.contract))?;
        locks.foreign.get(lab.contract).filter(|_| !lab.is_graded)
    })?;
    Some(format!("{}: {lock}", reports::remarks::UNSEEN_LOCK))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_way_to_name_a_lock_is_suspect_and_a_usual_raft_is_not() {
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
            assert!(may_name_a_lock(text), "{text}");
        }
        for text in [
            "use std::sync::{Arc, Weak}; use labrt::sync::Mutex; // asynchronous",
            "use labrt::{sync::{Condvar, Mutex}, thread};",
            "use std::{fmt, sync::{atomic::{AtomicBool, Ordering}, Arc,}};",
            "/// Keeps the logs in sync.\nfn sync_log() { debug!(\"out of sync\"); }",
        ] {
            assert!(!may_name_a_lock(text), "{text}");
        }
    }
}
