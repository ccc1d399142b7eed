//! Defines the explanation that a recording can add to the failure of a course's test.

use protocol::hint::Explanation;
use protocol::{Failure, cut, harmless};

/// What the recording shows about the cause of a failure.
#[derive(Debug)]
pub struct Diagnosis {
    /// The facts and the hint that the first of the `lines` states.
    pub headline: Explanation,
    /// The text for the failure's details.
    pub lines: Vec<String>,
}

impl Diagnosis {
    /// Creates a diagnosis that consists of `headline`, followed by the lines of `evidence`.
    pub(crate) fn new(headline: Explanation, evidence: impl IntoIterator<Item = String>) -> Self {
        Self { lines: [headline.to_string()].into_iter().chain(evidence).collect(), headline }
    }

    /// Puts this diagnosis at the start of the details of `failure`.
    pub fn add_to(&self, failure: &mut Failure) {
        failure.details.splice(0..0, self.lines.iter().map(|line| cut(&harmless::line(line))));
        failure.detail_hint = self.headline.hint.clone().map(Box::new);
    }
}
