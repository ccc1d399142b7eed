//! Builds the error for a submission that is rejected because it has forbidden content.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use protocol::{cut, harmless};
use reports::github::Mistake;

use crate::exit::Stop;

/// A forbidden item in a submission, with its location and the reason for rejecting it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// Path of the file with the forbidden item, relative to the package.
    pub file: PathBuf,
    /// The 1-based line number of the forbidden item, or `None` if the whole file is rejected.
    pub line: Option<usize>,
    /// The reason for the rejection, which describes the problem and how to fix it.
    pub why: String,
}

impl std::fmt::Display for Refusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // Sanitize and truncate the text, because a malicious submission could use names that
        // corrupt the terminal output.
        let file = self.file.display();
        let line = self.line.map_or_else(String::new, |line| format!(":{line}"));
        f.write_str(&cut(&harmless::line(&cut(&format!("{file}{line}: {}", self.why)))))
    }
}

/// Maximum number of rejected items that an error lists. A manifest could contain a million of
/// them.
const MAX_LISTED_REFUSALS: usize = 50;

/// Maximum number of characters of a submission's name that an error shows. The name may have been
/// rejected for being too long.
const MAX_NAME_CHARS: usize = 100;

/// Creates the build error for the submission `name` in `path`, which has the forbidden items
/// listed in `refusals`.
pub fn refused(name: &str, path: &Path, refusals: &[Refusal]) -> Stop {
    let (reason, details) = match refusals {
        [refusal] => (refusal.to_string(), String::new()),
        refusals => {
            let mut listing = String::new();
            for refusal in refusals.iter().take(MAX_LISTED_REFUSALS) {
                let _ = writeln!(listing, "{refusal}");
            }
            if refusals.len() > MAX_LISTED_REFUSALS {
                let _ = writeln!(listing, "… and {} more", refusals.len() - MAX_LISTED_REFUSALS);
            }
            (format!("{} problems were found", refusals.len()), listing)
        }
    };
    let name = harmless::line(&name.chars().take(MAX_NAME_CHARS).collect::<String>());
    let stop = Stop::unbuilt(format_args!("the package `{name}` in `{}`", path.display()), &reason);
    let mistakes = refusals.iter().take(MAX_LISTED_REFUSALS).map(|Refusal { file, line, why }| {
        Mistake { file: path.join(file), line: *line, what: why.clone() }
    });
    stop.with_details(details).with_mistakes(mistakes.collect())
}
