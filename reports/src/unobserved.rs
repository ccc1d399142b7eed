//! Properties that went unobserved because of a submission's own choices: one line for its readers,
//! and the course's rule for the points.

use serde::{Deserialize, Serialize};

use crate::model::{PropertyReport, Report, TestReport};
use crate::units::plural;

/// Most properties that the line names.
const NAMED: usize = 3;

/// The points of a test in which a submission's own choices left a property unobserved.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Unobserved {
    /// It gets them, and the report says what was not checked.
    #[default]
    Warn,
    /// It gets none.
    Withhold,
}

/// "commit rule and log matching, because …; send …"; none where nothing was avoidable. Of several
/// reasons it gives the one that hides the most.
pub fn describe<'a>(properties: impl Iterator<Item = &'a PropertyReport>) -> Option<String> {
    let hidden: Vec<(&str, &str)> = properties
        .filter_map(|of| Some((of.property.as_str(), of.avoidable.as_deref()?)))
        .collect();
    let times = |reason: &&str| hidden.iter().filter(|(_, other)| other == reason).count();
    let reason = hidden.iter().map(|(_, reason)| *reason).max_by_key(times)?;
    let mut names: Vec<&str> = Vec::new();
    for (name, _) in &hidden {
        if !names.contains(name) {
            names.push(name);
        }
    }
    let more = match names.len().saturating_sub(NAMED) {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    names.truncate(NAMED);
    Some(format!("{}{more}, because {reason}", names.join(", ")))
}

impl TestReport {
    /// Whether the submission's own choices left a property unobserved in some run.
    pub fn has_unobserved(&self) -> bool {
        self.properties.iter().any(|property| property.avoidable.is_some())
    }
}

impl Report {
    /// The line on what the submission's own choices left unobserved, with the remedy.
    pub fn unobserved(&self) -> Option<String> {
        let what = describe(self.tests().flat_map(|test| &test.properties))?;
        let tests = self.tests().filter(|test| test.has_unobserved()).count() as u64;
        Some(format!("not checked in {}: {what}", plural(tests, "test")))
    }
}
