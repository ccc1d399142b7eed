//! What [`decide`](crate::decide()) returns for one row.

use jiff::Timestamp;
use reports::class::{GraceDays, HandedIn, Question};

use crate::doubt::Doubt;
use crate::hand_in::{Assumptions, HandInId, Work};
use crate::penalty::{Adjustment, When};

/// The grade of one row, or what is missing for it.
#[derive(Clone, Debug, Default)]
pub struct Grade {
    /// The student's id, with a package's folder behind it if the student has several.
    pub row: String,
    /// The student's place in the policy.
    pub student: usize,
    /// The points that count. There are none until `needs` are met.
    pub points: Option<f64>,
    /// The work that counts so far; none if nothing was handed in.
    pub counted: Option<Box<Counted>>,
    pub adjustment: Adjustment,
    pub grace: Option<GraceDays>,
    /// What must be read or run before the grade and its questions are final.
    pub needs: Vec<Need>,
    /// The open questions. The grade is provisional while there are any.
    pub questions: Vec<Question>,
    /// The doubts on which the grade rests, ruled on or not, in the order in which they arose.
    pub doubts: Vec<Doubt>,
    pub basis: Basis,
}

impl Grade {
    /// The work that counts, if it is a package.
    pub fn package(&self) -> Option<&Counted> {
        self.counted.as_deref().filter(|counted| counted.work.is_package())
    }

    pub fn has_package(&self) -> bool {
        self.package().is_some()
    }
}

/// The work that counts.
#[derive(Clone, Debug, Default)]
pub struct Counted {
    pub hand_in: HandInId,
    /// The assumptions under which the hand-in was read.
    pub assumptions: Assumptions,
    pub work: Work,
    pub when: When,
    /// The facts about the hand-in, with a note on each choice that was made.
    pub handed_in: HandedIn,
    pub rule: Rule,
    /// Why the download lacks it, if nothing has taken its place.
    pub why_gone: Option<String>,
    /// Whether the simulated runs count for tests that pass on the real clock.
    pub overrules_real_clock: bool,
}

/// The reason why a hand-in is the one that counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rule {
    Latest,
    Best,
    /// All of the student's solutions are too late for any points.
    OnlyLateWork,
    /// No hand-in contains a solution.
    #[default]
    NoSolution,
    Repair,
    /// Another version of the grader chose the hand-in.
    Pinned,
}

/// Something that the ledger lacks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    /// A commit of today's clone, as a hand-in.
    Commit { account: String, commit: String, folder: String, branch: Option<String> },
    /// A further reading of a hand-in.
    Reading { hand_in: HandInId, assumptions: Assumptions },
    /// The result of the work with this digest in that reading.
    Run { hand_in: HandInId, assumptions: Assumptions, digest: String },
}

/// The facts that a grade ties together for the first time. See
/// [`Ledger::record_basis`](crate::ledger::Ledger::record_basis).
#[derive(Clone, Debug, Default)]
pub struct Basis {
    /// Each statement of a table, with the digest of the work that it is taken to be about.
    pub statements: Vec<(String, String)>,
    pub stated_times: Vec<(HandInId, Option<Timestamp>)>,
    pub grace_spent: Option<u64>,
}

/// The name of the instructor's report on work with this `digest` that does not count.
pub fn other_report(digest: &str) -> String {
    format!("other-{}", crate::doubt::id_of(&[digest]))
}
