//! Properties that went unobserved although a run had occasion to check them: one line for its
//! readers, and the course's rule for the points where that was the submission's own choice.

use protocol::{NOT_REACHED, NOT_SHOWN, Observation, Watched};
use raft_trace::{AFTER_A_VIOLATION, Property};
use serde::{Deserialize, Serialize};

use crate::model::{PropertyReport, Report, TestReport};
use crate::properties::NO_WORD;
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

/// What kept `property` out of sight in some run: a choice of the submission, or whatever Raft's
/// checkers could not follow. A situation that did not arise counts only if no run reached it.
fn hidden_by(property: &PropertyReport) -> Option<&str> {
    let no_occasion = Watched::default();
    let is_news = |reason: &&str| {
        ![NOT_SHOWN, NO_WORD, AFTER_A_VIOLATION].contains(reason)
            && no_occasion.observation(None) != Observation::NotObserved(reason)
    };
    property.avoidable.as_deref().or_else(|| {
        if property.reasons.iter().any(|given| given.reason == NOT_REACHED) {
            return (property.held == 0).then_some(NOT_REACHED);
        }
        Property::named(&property.property)?;
        property.reasons.iter().map(|reason| &*reason.reason).find(is_news)
    })
}

/// "commit rule and log matching, because …; send …"; none where nothing was hidden. Of several
/// reasons it gives the one that hides the most.
pub fn describe<'a>(properties: impl Iterator<Item = &'a PropertyReport>) -> Option<String> {
    let hidden: Vec<(&str, &str)> =
        properties.filter_map(|of| Some((of.property.as_str(), hidden_by(of)?))).collect();
    // A reason may end with the place at which one run has shown it.
    let cause = |reason: &'a str| reason.split(" (server ").next();
    let times =
        |reason: &&'a str| hidden.iter().filter(|(_, other)| cause(other) == cause(reason)).count();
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
    /// The line on what was not checked, with the reason.
    pub fn unobserved(&self) -> Option<String> {
        let what = describe(self.tests().flat_map(|test| &test.properties))?;
        let has_hidden =
            |test: &&TestReport| test.properties.iter().any(|of| hidden_by(of).is_some());
        let tests = self.tests().filter(has_hidden).count() as u64;
        Some(format!("not checked in {}: {what}", plural(tests, "test")))
    }
}
