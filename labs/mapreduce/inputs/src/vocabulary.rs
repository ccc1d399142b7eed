//! Generates the words of a book, and samples them with realistic frequencies.

use std::collections::BTreeSet;

use rand::RngExt;
use rand::distr::Distribution;
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand_distr::weighted::WeightedAliasIndex;

/// Number of distinct words in a vocabulary. A novel has about this many distinct words.
const VOCABULARY_SIZE: usize = 20_000;

/// Common English words that every vocabulary contains, with the most frequent word first.
const COMMON_WORDS: [&str; 40] = [
    "the", "of", "and", "to", "a", "in", "that", "it", "was", "he", "his", "is", "with", "for",
    "as", "had", "you", "not", "be", "on", "at", "by", "her", "which", "it's", "have", "or",
    "from", "this", "but", "all", "she", "they", "were", "don't", "my", "are", "me", "one", "so",
];

/// The beginnings of syllables. `NUCLEI` and `CODAS` list the middles and the ends. In each list,
/// earlier items are chosen more often, because an item is picked from a random prefix of the list.
const ONSETS: [&str; 24] = [
    "t", "s", "r", "n", "l", "d", "m", "c", "p", "b", "h", "f", "g", "w", "v", "k", "st", "tr",
    "pr", "ch", "sh", "qu", "j", "z",
];
const NUCLEI: [&str; 18] = [
    "e", "a", "i", "o", "u", "ea", "ou", "ai", "y", "io", "oo", "ie", "é", "ö", "ü", "è", "æ", "ï",
];
const CODAS: [&str; 16] =
    ["", "", "n", "r", "s", "t", "l", "d", "ng", "m", "st", "ck", "nt", "ll", "gh", "ß"];

/// The words of a book, together with a distribution for sampling them.
pub(crate) struct Vocabulary {
    words: Vec<String>,
    /// A distribution that samples an index into `words` according to Zipf's law. The weights are
    /// integers, so the results are the same on every machine.
    ranks: WeightedAliasIndex<u64>,
}

impl Vocabulary {
    pub(crate) fn new(rng: &mut ChaCha8Rng) -> Self {
        let mut seen_words: BTreeSet<String> =
            COMMON_WORDS.iter().map(|&word| word.to_owned()).collect();
        let mut words: Vec<String> = COMMON_WORDS.iter().map(|&word| word.to_owned()).collect();
        while words.len() < VOCABULARY_SIZE {
            // Allow more syllables as the rank grows, because rare words are longer.
            let syllables = 1 + words.len().ilog10().saturating_sub(1) as usize;
            let word = random_word(rng.random_range(1..=syllables + 1), rng);
            if seen_words.insert(word.clone()) {
                words.push(word);
            }
        }
        let weights = (1..=VOCABULARY_SIZE as u64).map(|rank| (1 << 32) / rank).collect();
        let ranks = WeightedAliasIndex::new(weights).expect("their sum is below 2^64");
        Self { words, ranks }
    }

    /// Returns a random word. The word of rank `r` is returned `1 / r` times as often as the most
    /// frequent word.
    pub(crate) fn sample_word(&self, rng: &mut ChaCha8Rng) -> &str {
        &self.words[self.ranks.sample(rng)]
    }
}

fn random_word(syllables: usize, rng: &mut ChaCha8Rng) -> String {
    let mut word = String::new();
    for _ in 0..syllables {
        for parts in [&ONSETS[..], &NUCLEI, &CODAS] {
            let prefix_len = rng.random_range(1..=parts.len());
            word.push_str(parts[..prefix_len].choose(rng).expect("at least one"));
        }
    }
    word
}
