//! What a submission may not have in it.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use protocol::{cut, harmless};
use reports::github::Mistake;

use crate::exit::Stop;

/// Something that is refused, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The file, relative to the package.
    pub file: PathBuf,
    /// The line, from 1; none where the file as a whole is meant.
    pub line: Option<usize>,
    /// The reason: what is wrong and what would be right.
    pub why: String,
}

impl std::fmt::Display for Refusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // Names may have been chosen to spoil what is shown.
        let file = self.file.display();
        let line = self.line.map_or_else(String::new, |line| format!(":{line}"));
        f.write_str(&cut(&harmless::line(&cut(&format!("{file}{line}: {}", self.why)))))
    }
}

/// Most refusals that are listed; a manifest may have a million.
const REFUSALS_SHOWN: usize = 50;

/// Characters of a name that are shown; it may be refused for its length.
const NAME_CHARS: usize = 100;

/// The end of a command whose submission `name` in `path` asks for what it may not have.
pub fn refused(name: &str, path: &Path, refusals: &[Refusal]) -> Stop {
    let (why, details) = match refusals {
        [one] => (one.to_string(), String::new()),
        many => {
            let mut all = String::new();
            for refusal in many.iter().take(REFUSALS_SHOWN) {
                let _ = writeln!(all, "{refusal}");
            }
            if many.len() > REFUSALS_SHOWN {
                let _ = writeln!(all, "… and {} more", many.len() - REFUSALS_SHOWN);
            }
            (format!("{} problems were found", many.len()), all)
        }
    };
    let name = harmless::line(&name.chars().take(NAME_CHARS).collect::<String>());
    let stop = Stop::unbuilt(format_args!("`{name}` in {}", path.display()), &why);
    let mistakes = refusals.iter().take(REFUSALS_SHOWN).map(|Refusal { file, line, why }| {
        Mistake { file: path.join(file), line: *line, what: why.clone() }
    });
    stop.with_details(details).with_mistakes(mistakes.collect())
}
