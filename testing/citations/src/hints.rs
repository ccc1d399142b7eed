//! Compares the hints for a faulty solution of the corpus with the faulty parts in its `bug.toml`.

use std::collections::BTreeSet;
use std::path::Path;

use protocol::Failure;
use protocol::hint::Part;
use serde::Deserialize;

/// The width of the column in which the terminal prints the sentences of a hint.
const COLUMN_WIDTH: usize = 70;
/// Maximum number of rows for one sentence of a hint.
const MAX_ROWS: usize = 2;

/// Returns the faulty parts of `bug` in `lab`, or `None` if the corpus has no such entry.
pub fn faulty_parts(lab: &str, bug: &str) -> Option<Vec<Part>> {
    #[derive(Deserialize)]
    struct BugFile {
        parts: Vec<Part>,
    }
    let labs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../labs");
    let text =
        std::fs::read_to_string(labs.join(lab).join("bugs").join(bug).join("bug.toml")).ok()?;
    let file: BugFile = toml::from_str(&text).unwrap_or_else(|error| panic!("{bug}: {error}"));
    Some(file.parts)
}

/// The result of comparing hints with the faulty parts.
#[derive(Debug, Default)]
pub struct HintScore {
    /// Number of failures whose hint names a faulty part.
    pub right: usize,
    /// One description for each failure without a hint.
    pub missing: Vec<String>,
    /// One description for each failure whose hint names no faulty part.
    pub wrong: Vec<String>,
    /// Number of failures whose hint names a faulty part first.
    right_first: usize,
    /// Number of parts in all hints together.
    named_parts: usize,
    /// The sentences that are too long, or that are not a single sentence.
    malformed: BTreeSet<String>,
}

impl HintScore {
    /// Compares the hint of `failure` with the `faulty` parts. `name` identifies the run.
    pub fn check(&mut self, name: &str, faulty: &[Part], failure: &Failure) {
        let hint = reports::hint::for_failure(failure);
        let description = format!("{name}, {faulty:?}: {}", failure.headline());
        let Some(hint) = hint else { return self.missing.push(description) };
        self.named_parts += hint.parts().len();
        self.malformed.extend(hint.sentences().filter(|sentence| !is_short_sentence(sentence)));
        match hint.parts().iter().position(|part| faulty.contains(part)) {
            Some(rank) => {
                self.right += 1;
                self.right_first += usize::from(rank == 0);
            }
            None => self.wrong.push(description),
        }
    }

    /// Prints the numbers and the failures without a hint. Panics if a hint is wrong or too long,
    /// or if fewer than `min_right` hints are right.
    #[track_caller]
    pub fn assert_right(&self, min_right: usize) {
        let Self { right, missing, wrong, right_first, named_parts, malformed } = self;
        for failure in missing {
            println!("no hint: {failure}");
        }
        println!("hints: {right} right, {} wrong, {} missing", wrong.len(), missing.len());
        let mean_parts = *named_parts as f64 / (right + wrong.len()).max(1) as f64;
        println!("{mean_parts:.2} parts per hint, {right_first} hints name a faulty part first");
        assert!(malformed.is_empty(), "each part needs one short sentence: {malformed:#?}");
        assert!(wrong.is_empty(), "wrong hints:\n{}", wrong.join("\n"));
        assert!(*right >= min_right, "only {right} failures have a hint");
    }
}

/// Returns whether `text` is one sentence without a full stop, and fits into [`MAX_ROWS`] rows.
fn is_short_sentence(text: &str) -> bool {
    let mut rows = vec![0];
    for width in text.split(' ').map(|word| word.chars().count()) {
        match rows.last_mut() {
            Some(used) if *used + width <= COLUMN_WIDTH => *used += width + 1,
            _ => rows.push(width + 1),
        }
    }
    rows.len() <= MAX_ROWS && !text.contains(". ") && !text.ends_with('.')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn score_rejects_a_hint_with_two_sentences_or_three_rows_for_one_part() {
        let is_accepted = |sentence: &str| {
            let mut score = HintScore::default();
            let failure = Failure::check("").with_hint(Part::Voting.advise(sentence));
            score.check("run", &[Part::Voting], &failure);
            score.malformed.is_empty()
        };
        assert!(is_accepted(&["word"; 28].join(" ")));
        assert!(!is_accepted(&["word"; 29].join(" ")));
        assert!(!is_accepted("the handler. Vote once"));
    }
}
