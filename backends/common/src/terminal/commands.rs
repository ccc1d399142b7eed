//! GitHub Actions reads commands out of what a step prints. Around what is for people it is told
//! not to look, until a word comes that nobody can guess.

use std::env;
use std::sync::LazyLock;

/// That word; none where nobody reads commands.
static WORD: LazyLock<Option<String>> = LazyLock::new(|| {
    let is_there = env::var_os("GITHUB_ACTIONS").is_some_and(|value| value == "true");
    runner::secret::nonce().ok().filter(|_| is_there)
});

/// `text`, in which no commands are looked for.
pub(super) fn stopped(text: &str) -> String {
    match &*WORD {
        Some(word) if !text.is_empty() => between(text, word),
        _ => text.to_owned(),
    }
}

fn between(text: &str, word: &str) -> String {
    let end = if text.ends_with('\n') { "" } else { "\n" };
    format!("::stop-commands::{word}\n{text}{end}::{word}::\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_word_stands_in_a_line_of_its_own() {
        let expected = "::stop-commands::w\na\n::w::\n";
        assert_eq!((between("a", "w"), between("a\n", "w")), (expected.into(), expected.into()));
    }
}
