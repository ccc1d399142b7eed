//! The rule by which names, logins, ids, addresses and groups are compared: an exact match comes
//! first, and a looser one counts only if it is unique in both directions.
//!
//! A looser match ignores capitals, leading zeros, and a name's punctuation, accents and word
//! order. For example, `team111` matches neither `Team 1.11` nor `Team 11.1` if the list has both.

use std::collections::{BTreeMap, BTreeSet};

use crate::names;
use unicode_normalization::UnicodeNormalization;

/// An id as it is compared: spreadsheets drop zeros in front, and people change capitals.
pub fn key(text: &str) -> String {
    let text = names::seen(&names::plain(text)).to_lowercase();
    let text = text.trim_start_matches('\'');
    let whole = text.strip_suffix(".0").unwrap_or(text);
    let is_number = !whole.is_empty() && whole.bytes().all(|byte| byte.is_ascii_digit());
    if is_number { format!("0{}", whole.trim_start_matches('0')) } else { text.to_owned() }
}

/// The part of an address before the `@`.
pub fn mailbox(text: &str) -> String {
    text.split_once('@').map_or_else(String::new, |(mailbox, _)| key(mailbox))
}

/// A name as it is compared: only its letters, without accents.
pub(crate) fn letters(text: &str) -> String {
    text.nfd().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// The keys of a person's name, in each order of its words that keeps neighbours together.
pub fn name_keys(name: &str) -> Vec<String> {
    let words = name.split([' ', ',', '_']).filter(|word| !word.is_empty()).take(10);
    let words: Vec<String> = words.map(letters).collect();
    (0..words.len()).map(|at| words[at..].concat() + &words[..at].concat()).collect()
}

/// The number in an id that a word precedes, such as "Participant 12".
pub(crate) fn participant(text: &str) -> String {
    key(text.trim_start_matches(|letter: char| !letter.is_ascii_digit()))
}

/// A text that stands for somebody, in the forms in which it is compared. An empty form fits
/// nothing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Name {
    exact: String,
    loose: Vec<String>,
}

impl Name {
    /// The name that is written `text`, and loosely fits each name with one of the `loose` keys.
    pub(crate) fn new(text: &str, loose: Vec<String>) -> Self {
        Self { exact: names::seen(&names::plain(text)), loose }
    }

    /// An id, a login or an address, which may have other capitals or lack zeros in front.
    pub(crate) fn id(text: &str) -> Self {
        Self::new(text, vec![key(text)])
    }

    /// The part of an address before the `@`, which is never an exact match.
    pub(crate) fn mailbox(address: &str) -> Self {
        Self::new("", vec![mailbox(address)])
    }

    /// Words, which may also have other punctuation and accents.
    pub(crate) fn words(text: &str) -> Self {
        Self::new(text, vec![letters(text)])
    }

    /// A person's name, whose words may also be in another order.
    pub(crate) fn person(text: &str) -> Self {
        Self::new(text, name_keys(text))
    }
}

/// How far a match is from an exact one. The closest sorts first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Distance {
    /// Whether a fallback has matched, such as a folder's name without its prefix.
    is_fallback: bool,
    /// Whether the spellings differ.
    is_loose: bool,
}

impl Distance {
    /// Whether the whole name was written the same on both sides.
    pub(crate) fn is_exact(self) -> bool {
        self == Self::default()
    }
}

/// The closest matches of a name in an [`Index`].
#[derive(Debug)]
pub(crate) struct Fit {
    pub(crate) distance: Distance,
    /// At least one place.
    pub(crate) places: BTreeSet<usize>,
}

/// A place in an [`Index`] and a seeker, each of which is the other's only closest match.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pair {
    pub(crate) distance: Distance,
    pub(crate) place: usize,
    pub(crate) seeker: usize,
}

/// Numbered places, such as the lines of a list, by their names. A place may have several.
#[derive(Debug, Default)]
pub(crate) struct Index {
    exact: BTreeMap<String, BTreeSet<usize>>,
    loose: BTreeMap<String, BTreeSet<usize>>,
}

impl Index {
    /// The index with a place for each of `names`.
    pub(crate) fn of(names: impl Iterator<Item = Name>) -> Self {
        let mut index = Self::default();
        names.enumerate().for_each(|(place, name)| index.add(place, name));
        index
    }

    /// Gives `place` one more name.
    pub(crate) fn add(&mut self, place: usize, name: Name) {
        if !name.exact.is_empty() {
            self.exact.entry(name.exact).or_default().insert(place);
        }
        for key in name.loose.into_iter().filter(|key| !key.is_empty()) {
            self.loose.entry(key).or_default().insert(place);
        }
    }

    /// The places that fit the first of `names` that fits any. The later names are fallbacks.
    pub(crate) fn find(&self, names: &[Name]) -> Option<Fit> {
        names.iter().enumerate().find_map(|(at, name)| {
            let exact = self.exact.get(&name.exact).cloned();
            let distance = Distance { is_fallback: at > 0, is_loose: exact.is_none() };
            let loose = name.loose.iter().filter_map(|key| self.loose.get(key)).flatten();
            let places = exact.unwrap_or_else(|| loose.copied().collect());
            (!places.is_empty()).then_some(Fit { distance, places })
        })
    }

    /// The certain matches of `seekers`, each of which has names as for [`find`](Self::find).
    pub(crate) fn pairs(&self, seekers: &[Vec<Name>]) -> Vec<Pair> {
        let mut claims = BTreeMap::<usize, Vec<(Distance, Option<usize>)>>::new();
        for (seeker, names) in seekers.iter().enumerate() {
            let Some(Fit { distance, places }) = self.find(names) else { continue };
            // A seeker who fits several places gets none, but is a rival for each.
            let seeker = (places.len() == 1).then_some(seeker);
            for place in places {
                claims.entry(place).or_default().push((distance, seeker));
            }
        }
        let only = |(place, mut claims): (usize, Vec<(Distance, Option<usize>)>)| {
            claims.sort_unstable();
            let (distance, seeker) = claims[0];
            let is_alone = claims.get(1).is_none_or(|next| next.0 > distance);
            Some(Pair { distance, place, seeker: seeker.filter(|_| is_alone)? })
        };
        claims.into_iter().filter_map(only).collect()
    }
}
