//! Truncates strings from a submission, so that they fit into a record.
//!
//! A submission may panic with a message of several megabytes. Such a string is truncated when it
//! is first recorded, and gets a note about how much is missing. Truncating it again with the same
//! limits changes nothing.

/// Maximum number of characters in one string, including the truncation note.
const MAX_TEXT_CHARS: usize = 2_000;

/// Number of characters reserved for the note that reports a truncation.
pub(crate) const TRUNCATION_NOTE_CHARS: usize = 48;

/// Truncates `text` if it has more than 2000 characters. A truncated string ends with a note that
/// gives the number of removed characters.
#[must_use]
pub fn cut(text: &str) -> String {
    if text.char_indices().nth(MAX_TEXT_CHARS).is_none() {
        return text.to_owned();
    }
    let prefix_chars = MAX_TEXT_CHARS - TRUNCATION_NOTE_CHARS;
    let end = text.char_indices().nth(prefix_chars).map_or(text.len(), |(end, _)| end);
    format!("{}… [{} characters omitted]", &text[..end], text[end..].chars().count())
}
#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn truncated_text_shows_the_number_of_omitted_characters(
            piece in "\\PC{0,12}",
            times in prop_oneof![Just(1_usize), 1..700_usize],
        ) {
            let text = piece.repeat(times);
            let short = cut(&text);
            prop_assert!(short.chars().count() <= MAX_TEXT_CHARS);
            prop_assert_eq!(&cut(&short), &short);
            if text.chars().count() <= MAX_TEXT_CHARS {
                prop_assert_eq!(short, text);
            } else {
                let (head, note) = short.rsplit_once("… [").expect("a note");
                let cut = note.trim_end_matches(" characters omitted]");
                let cut: usize = cut.parse().expect("a number");
                prop_assert!(text.starts_with(head));
                prop_assert_eq!(head.chars().count() + cut, text.chars().count());
            }
        }
    }
}
