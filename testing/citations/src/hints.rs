//! Compares the hints for a faulty solution of the corpus with the faulty parts in its `bug.toml`.

use std::path::Path;

use protocol::Failure;
use protocol::hint::Part;
use serde::Deserialize;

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
}

impl HintScore {
    /// Compares the hint of `failure` with the `faulty` parts. `name` identifies the run.
    pub fn check(&mut self, name: &str, faulty: &[Part], failure: &Failure) {
        let hint = reports::hint::for_failure(failure);
        let description = format!("{name}, {faulty:?}: {}", failure.headline());
        match hint.as_ref().map(protocol::hint::Hint::parts) {
            None => self.missing.push(description),
            Some(parts) if parts.iter().any(|part| faulty.contains(part)) => {
                self.right += 1;
            }
            Some(_) => self.wrong.push(description),
        }
    }

    /// Prints the numbers and the failures without a hint. Panics if a hint is wrong, or if fewer
    /// than `min_right` hints are right.
    #[track_caller]
    pub fn assert_right(&self, min_right: usize) {
        let Self { right, missing, wrong } = self;
        for failure in missing {
            println!("no hint: {failure}");
        }
        println!("hints: {right} right, {} wrong, {} missing", wrong.len(), missing.len());
        assert!(wrong.is_empty(), "wrong hints:\n{}", wrong.join("\n"));
        assert!(*right >= min_right, "only {right} failures have a hint");
    }
}
