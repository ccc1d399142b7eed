//! Records a submission's names for the RPCs of Figure 2 of the Raft paper. The checkers' messages
//! use the standard names, which this module replaces with the submission's names.
//!
//! A submission may have several methods for one standard RPC, such as one for heartbeats and one
//! for entries. If it is unknown which of them a text is about, the text names all of them.

use std::collections::{BTreeMap, BTreeSet};

use protocol::hint::Hint;
use raft_checkers::{APPEND_ENTRIES, INSTALL_SNAPSHOT, REQUEST_VOTE};

use crate::values::strip_service;

/// Maximum number of names that are stored for one standard RPC.
const MAX_NAMES: usize = 4;

/// Maps the name of each standard RPC to the submission's methods that were called as that RPC.
#[derive(Debug, Default)]
pub(crate) struct MethodNames(BTreeMap<&'static str, BTreeSet<Box<str>>>);

impl MethodNames {
    /// Records that the submission's method `actual_name` was interpreted as the standard RPC
    /// `method`.
    pub(crate) fn record(&mut self, method: &str, actual_name: &str) {
        let standard_methods = [REQUEST_VOTE, APPEND_ENTRIES, INSTALL_SNAPSHOT];
        if let Some(method) = standard_methods.into_iter().find(|standard| *standard == method) {
            let names = self.0.entry(strip_service(method)).or_default();
            let name = strip_service(actual_name);
            if names.len() < MAX_NAMES && !names.contains(name) {
                names.insert(format!("{name:.100}").into());
            }
        }
    }

    /// Returns `text` with the standard RPC names replaced by the submission's names. `current` is
    /// the method of the request that `text` reports on, if there is one.
    pub(crate) fn substitute(&self, text: &str, current: Option<&str>) -> String {
        let (mut result, mut current) = (String::new(), current.map(strip_service));
        let is_separator = |letter: char| !letter.is_alphanumeric();
        for piece in text.split_inclusive(is_separator) {
            let word = piece.trim_end_matches(is_separator);
            let Some(names) = self.0.get(word) else {
                // Later sentences may describe earlier requests.
                current = current.filter(|_| !piece.ends_with('.'));
                result += piece;
                continue;
            };
            let name = match current.filter(|name| names.contains(*name)) {
                Some(name) => name.to_owned(),
                None => Vec::from_iter(names.iter().cloned()).join(" or "),
            };
            if let Some(start) = result.strip_suffix(" a ").or(result.strip_suffix(" an ")) {
                let article = if name.starts_with(['A', 'E', 'I', 'O', 'U']) { "an" } else { "a" };
                result = format!("{start} {article} ");
            }
            result += &piece.replacen(word, &name, 1);
        }
        result
    }

    /// Returns `hint` with the standard RPC names replaced by the submission's names.
    pub(crate) fn substitute_in_hint(&self, hint: &Hint) -> Hint {
        hint.parts().iter().zip(hint.sentences()).fold(hint.clone(), |hint, (part, sentence)| {
            hint.advise(*part, self.substitute(&sentence, None))
        })
    }
}
