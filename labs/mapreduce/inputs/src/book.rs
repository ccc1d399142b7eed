//! Generates a random book with the word frequencies of a natural language.

use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use crate::vocabulary::Vocabulary;

/// Target length of a line, in bytes. A line ends after the first word that reaches this length.
const LINE_BYTES: usize = 66;

/// Generates a book of about `bytes` bytes. The book ends with the first sentence that reaches this
/// size. The text is UTF-8, and has chapters, paragraphs, lines, punctuation, and some non-ASCII
/// letters.
///
/// The word frequencies follow Zipf's law: the `r`-th most frequent word occurs about `1 / r` times
/// as often as the most frequent word. Books with different seeds share the most frequent words,
/// but their other words differ.
///
/// ```
/// let book = inputs::book(7, 10_000);
/// assert!(book.starts_with("CHAPTER 1\n\n") && book.ends_with('\n'));
/// assert!((10_000..11_000).contains(&book.len()));
/// ```
pub fn book(seed: u64, bytes: usize) -> String {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let vocabulary = Vocabulary::new(&mut rng);
    let mut writer = BookWriter {
        text: String::with_capacity(bytes + 1000),
        line_bytes: 0,
        target_bytes: bytes,
    };
    for chapter in 1_u32.. {
        if writer.is_full() {
            break;
        }
        writer.write_heading(chapter);
        for _ in 0..rng.random_range(20..60) {
            write_paragraph(&vocabulary, &mut writer, &mut rng);
        }
    }
    writer.text
}

/// Writes a paragraph with a random number of sentences. Stops early if the book reaches its target
/// size.
fn write_paragraph(vocabulary: &Vocabulary, writer: &mut BookWriter, rng: &mut ChaCha8Rng) {
    if writer.is_full() {
        return;
    }
    writer.text.push('\n');
    let (opening, closing) = if rng.random_ratio(1, 4) { ("“", "”") } else { ("", "") };
    write_sentence(vocabulary, writer, opening, rng);
    for _ in 0..rng.random_range(1..9) {
        if !writer.is_full() {
            write_sentence(vocabulary, writer, "", rng);
        }
    }
    writer.text.push_str(closing);
    writer.end_line();
}

/// Writes the string `opening`, followed by a random sentence.
fn write_sentence(
    vocabulary: &Vocabulary,
    writer: &mut BookWriter,
    opening: &str,
    rng: &mut ChaCha8Rng,
) {
    writer.write_separator();
    writer.text.push_str(opening);
    writer.write_capitalised(vocabulary.sample_word(rng));
    // Generate all comma positions of the sentence at once, as a bit mask. Each bit is set with
    // probability 1/8.
    let commas = rng.random::<u32>() & rng.random::<u32>() & rng.random::<u32>();
    for position in 0..rng.random_range(2..24) {
        if commas >> position & 1 == 1 {
            writer.text.push(',');
        }
        writer.write_separator();
        writer.write_word(vocabulary.sample_word(rng));
    }
    writer.text.push('.');
}

/// A buffer that collects the text of the book and wraps its lines.
struct BookWriter {
    text: String,
    /// Length of the current line in bytes, not counting punctuation.
    line_bytes: usize,
    /// Target size of the whole book, in bytes.
    target_bytes: usize,
}

impl BookWriter {
    fn is_full(&self) -> bool {
        self.text.len() >= self.target_bytes
    }

    fn write_heading(&mut self, chapter: u32) {
        if chapter > 1 {
            self.text.push('\n');
        }
        self.text.push_str("CHAPTER ");
        self.text.push_str(&chapter.to_string());
        self.end_line();
    }

    fn write_word(&mut self, word: &str) {
        self.text.push_str(word);
        self.line_bytes += word.len() + 1;
    }

    fn write_capitalised(&mut self, word: &str) {
        let mut letters = word.chars();
        let first = letters.next().into_iter().flat_map(char::to_uppercase);
        self.text.extend(first);
        self.write_word(letters.as_str());
    }

    /// Writes a space between two words, or a line break if the line is full.
    fn write_separator(&mut self) {
        match self.line_bytes {
            0 => {}
            1..LINE_BYTES => self.text.push(' '),
            _ => self.end_line(),
        }
    }

    fn end_line(&mut self) {
        self.text.push('\n');
        self.line_bytes = 0;
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    const BYTES: usize = 1 << 20;

    fn words(book: &str) -> impl Iterator<Item = &str> {
        book.split(|c: char| !c.is_alphabetic() && c != '\'').filter(|word| !word.is_empty())
    }

    #[test]
    fn same_seed_generates_the_same_book() {
        assert_eq!(book(3, BYTES), book(3, BYTES));
        assert_ne!(book(3, BYTES), book(4, BYTES));
    }

    #[test]
    fn generated_book_has_about_the_requested_length() {
        assert_eq!(book(1, 0), "");
        for bytes in [1, 100, 5_000, BYTES] {
            let length = book(1, bytes).len();
            assert!((bytes..bytes + 1000).contains(&length), "{length} for {bytes}");
        }
    }

    #[test]
    fn generated_book_has_chapters_punctuation_and_non_ascii_words() {
        let book = book(5, BYTES);
        assert!(book.contains("\n\nCHAPTER 2\n\n"));
        assert!(book.contains("don't") && book.contains(", ") && book.contains(".”\n"));
        let non_ascii = words(&book).filter(|word| !word.is_ascii()).count();
        assert!(non_ascii > words(&book).count() / 1000, "{non_ascii} words are not ASCII");
        let longest = book.lines().map(str::len).max().expect("lines");
        assert!(longest < 120, "{longest} bytes in a line");
        let capitals = words(&book).filter(|word| word.starts_with(char::is_uppercase)).count();
        assert!(capitals > words(&book).count() / 30);
    }

    #[test]
    fn word_frequencies_in_a_generated_book_follow_zipfs_law() {
        let book = book(6, 2 * BYTES);
        let mut counts = BTreeMap::<String, u32>::new();
        for word in words(&book) {
            *counts.entry(word.to_lowercase()).or_default() += 1;
        }
        let mut counts: Vec<f64> = counts.into_values().map(f64::from).collect();
        counts.sort_by(|a, b| b.total_cmp(a));
        assert!(counts.len() > 12_000, "{} different words", counts.len());
        for rank in [2_u32, 5, 10, 50, 100, 500] {
            let expected = counts[0] / f64::from(rank);
            let ratio = counts[rank as usize - 1] / expected;
            assert!((0.75..1.35).contains(&ratio), "rank {rank}: {ratio} of what the law says");
        }
    }
}
