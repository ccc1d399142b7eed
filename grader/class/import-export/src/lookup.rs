//! Compares names, logins, IDs, email addresses and group names. An exact match takes priority over
//! a loose match. Two names are paired only if each is the other's only closest match.
//!
//! A loose match ignores case and leading zeros. For names, it also ignores punctuation and
//! accents, and `Ann Lee` matches `Lee, Ann`. A loose match can therefore be ambiguous. For
//! example, `team111` is paired with neither `Team 1.11` nor `Team 11.1` if the student list
//! contains both.

use std::collections::{BTreeMap, BTreeSet};

use crate::names;
use unicode_normalization::UnicodeNormalization;

/// Normalizes an ID for comparison. The result ignores case and leading zeros, because people
/// change the case and spreadsheets drop leading zeros.
pub fn key(text: &str) -> String {
    let text = names::as_displayed(&names::plain(text)).to_lowercase();
    let text = text.trim_start_matches('\'');
    let digits = text.trim_suffix(".0");
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    if is_number { format!("0{}", digits.trim_start_matches('0')) } else { text.to_owned() }
}

/// Returns the normalized part of an email address before the `@`. Returns an empty string if
/// `text` has no `@`.
pub fn mailbox(text: &str) -> String {
    text.split_once('@').map_or_else(String::new, |(mailbox, _)| key(mailbox))
}

/// Normalizes a name for comparison. The result contains only lowercase letters and digits, without
/// accents.
pub(crate) fn letters_key(text: &str) -> String {
    text.nfd().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Returns the comparison keys for a person's name, one for each rotation of its words. For
/// example, `Ann Lee` gives `annlee` and `leeann`.
pub fn name_keys(name: &str) -> Vec<String> {
    let words = name.split([' ', ',', '_']).filter(|word| !word.is_empty()).take(10);
    let words: Vec<String> = words.map(letters_key).collect();
    (0..words.len()).map(|start| words[start..].concat() + &words[..start].concat()).collect()
}

/// Returns the normalized number from an ID that starts with a word, such as "Participant 12".
pub(crate) fn participant_number(text: &str) -> String {
    key(text.trim_start_matches(|letter: char| !letter.is_ascii_digit()))
}

/// A name or ID, prepared for comparison. `exact` is the text itself, and `loose` contains
/// normalized variants, for example in lowercase. Empty strings never match.
#[derive(Clone, Debug, Default)]
pub(crate) struct Name {
    exact: String,
    loose: Vec<String>,
}

impl Name {
    /// Creates a `Name` from `text` and its normalized variants `loose`. Two names match exactly if
    /// their texts are equal, and loosely if they have a normalized variant in common.
    pub(crate) fn new(text: &str, loose: Vec<String>) -> Self {
        Self { exact: names::as_displayed(&names::plain(text)), loose }
    }

    /// Creates a `Name` for an ID, a login or an email address. It also matches text that differs
    /// only in case or in the leading zeros of a number.
    pub(crate) fn from_id(text: &str) -> Self {
        Self::new(text, vec![key(text)])
    }

    /// Creates a `Name` for the part of an email address before the `@`. A match with this `Name`
    /// never counts as exact.
    pub(crate) fn from_mailbox(address: &str) -> Self {
        Self::new("", vec![mailbox(address)])
    }

    /// Creates a `Name` for a sequence of words. It also matches text that differs only in case,
    /// spaces, punctuation or accents.
    pub(crate) fn from_words(text: &str) -> Self {
        Self::new(text, vec![letters_key(text)])
    }

    /// Creates a `Name` for a person. It also matches text that differs only in case, punctuation
    /// or accents. The words may be rotated too, so `Ann Lee` matches `Lee Ann`.
    pub(crate) fn from_person(text: &str) -> Self {
        Self::new(text, name_keys(text))
    }
}

/// How much a match differs from an exact match. Closer matches sort first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MatchDistance {
    /// Whether the first name of the query matched nothing, so that an alternative name was used.
    /// An example of an alternative is a folder name without its prefix.
    is_fallback: bool,
    /// Whether the two names match only after normalization.
    is_loose: bool,
}

impl MatchDistance {
    /// Returns `true` if the first name of the query matched, and the match is exact.
    pub(crate) fn is_exact(self) -> bool {
        self == Self::default()
    }
}

/// The closest matches for a name in a [`NameIndex`].
#[derive(Debug)]
pub(crate) struct ClosestMatches {
    pub(crate) distance: MatchDistance,
    /// The positions of the matching entries. The set is never empty.
    pub(crate) positions: BTreeSet<usize>,
}

/// An unambiguous match between an entry of a [`NameIndex`] and a query. No other entry matches the
/// query equally well, and no other query matches the entry equally well.
#[derive(Clone, Copy, Debug)]
pub(crate) struct UniqueMatch {
    pub(crate) distance: MatchDistance,
    pub(crate) position: usize,
    pub(crate) query: usize,
}

/// Maps names to the positions of entries, such as the rows of a student list. An entry may have
/// several names.
#[derive(Debug, Default)]
pub(crate) struct NameIndex {
    exact: BTreeMap<String, BTreeSet<usize>>,
    loose: BTreeMap<String, BTreeSet<usize>>,
}

impl NameIndex {
    /// Creates an index in which each of the `names` gets the next position, starting at 0.
    pub(crate) fn from_names(names: impl Iterator<Item = Name>) -> Self {
        let mut index = Self::default();
        names.enumerate().for_each(|(position, name)| index.add(position, name));
        index
    }

    /// Adds `name` as a name of the entry at `position`.
    pub(crate) fn add(&mut self, position: usize, name: Name) {
        if !name.exact.is_empty() {
            self.exact.entry(name.exact).or_default().insert(position);
        }
        for key in name.loose.into_iter().filter(|key| !key.is_empty()) {
            self.loose.entry(key).or_default().insert(position);
        }
    }

    /// Tries the `names` in order, and returns the matches for the first name that matches any
    /// entry. All names after the first are fallbacks.
    pub(crate) fn find(&self, names: &[Name]) -> Option<ClosestMatches> {
        names.iter().enumerate().find_map(|(rank, name)| {
            let exact = self.exact.get(&name.exact).cloned();
            let distance = MatchDistance { is_fallback: rank > 0, is_loose: exact.is_none() };
            let loose = name.loose.iter().filter_map(|key| self.loose.get(key)).flatten();
            let positions = exact.unwrap_or_else(|| loose.copied().collect());
            (!positions.is_empty()).then_some(ClosestMatches { distance, positions })
        })
    }

    /// Returns the unambiguous matches for `queries`. Each query is a list of names, as for
    /// [`find`](Self::find).
    pub(crate) fn unique_matches(&self, queries: &[Vec<Name>]) -> Vec<UniqueMatch> {
        let mut claims = BTreeMap::<usize, Vec<(MatchDistance, Option<usize>)>>::new();
        for (query, names) in queries.iter().enumerate() {
            let Some(ClosestMatches { distance, positions }) = self.find(names) else { continue };
            // A query that matches several entries is ambiguous, and is not paired with any of
            // them. It still prevents other queries from being paired with these entries, unless
            // they match better.
            let query = (positions.len() == 1).then_some(query);
            for position in positions {
                claims.entry(position).or_default().push((distance, query));
            }
        }
        let to_unique = |(position, mut claims): (usize, Vec<(MatchDistance, Option<usize>)>)| {
            claims.sort_unstable();
            let (distance, query) = claims[0];
            let is_unique = claims.get(1).is_none_or(|next| next.0 > distance);
            Some(UniqueMatch { distance, position, query: query.filter(|_| is_unique)? })
        };
        claims.into_iter().filter_map(to_unique).collect()
    }
}
