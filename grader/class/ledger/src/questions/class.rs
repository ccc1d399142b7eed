//! Doubts about the class as a whole.

use jiff::Timestamp;
use reports::class::Topic;

use super::TypedDoubt;
use crate::doubt::{Doubt, Role};
use crate::stored_keys;

/// A reason why most of a class can get 0 points because of one mistake by the instructor.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loss {
    Absent,
    Late,
    Unbuilt,
    Untested,
}

/// A reason for 0 points that many students share. It applies to `affected` out of `total`
/// students.
#[derive(Clone, Copy)]
pub(crate) struct CommonLoss {
    pub(crate) loss: Loss,
    pub(crate) affected: usize,
    pub(crate) total: usize,
    pub(crate) due: Option<Timestamp>,
}

impl CommonLoss {
    /// Returns the question of whether 0 points are correct, for one of the affected rows of the
    /// class summary. `digest` identifies the row's work.
    pub(crate) fn doubt(self, row: &str, digest: &str) -> Doubt {
        let key = self.key();
        let due = self.due.filter(|_| matches!(self.loss, Loss::Absent | Loss::Late));
        let due = due.map_or_default(|due| due.to_string());
        let text = self.text();
        Doubt::new(Topic::Class, &[key, &format!("{row} {digest}"), &due], &text)
            .with_accept("give-zero", "yes, give 0 points to all of these students")
            .shared_as(&[key], &text)
    }

    fn key(self) -> &'static str {
        match self.loss {
            Loss::Absent => stored_keys::MOST_ARE_ABSENT,
            Loss::Late => stored_keys::MOST_ARE_LATE,
            Loss::Unbuilt => stored_keys::MOST_DO_NOT_BUILD,
            Loss::Untested => stored_keys::MOST_ARE_UNTESTED,
        }
    }

    fn text(self) -> String {
        let Self { loss, affected, total, .. } = self;
        match loss {
            Loss::Absent => format!(
                "{affected} of {total} students have no submission. Should these students get 0 \
                 points? If not, check that the download is complete and belongs to this \
                 assignment. If partners submitted for them, pass the teams with `--groups`."
            ),
            Loss::Late => format!(
                "{affected} of {total} students submitted too late to get any points. Should these \
                 students get 0 points? If not, correct `due` in the `[late]` table of \
                 `grader.toml`."
            ),
            Loss::Unbuilt => format!(
                "The submissions of {affected} of {total} students do not build. Should these \
                 students get 0 points? If not, check that the starter code (`--starter`) and the \
                 `[build]` table in `grader.toml` are correct for this lab."
            ),
            Loss::Untested => format!(
                "The submissions of {affected} of {total} students implement nothing that the \
                 selected suites test. Should these students get 0 points? If not, check that you \
                 selected the suites of this lab."
            ),
        }
    }
}

/// Whether the groups in the student list are teams, or tutorials whose members work alone.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Groups {
    Teams,
    /// The members of a group work alone.
    Tutorials,
}

/// Returns the question of whether the groups are teams or tutorial sections. It comes up if the
/// members of most groups submitted different work.
pub(crate) fn teams_or_tutorials() -> TypedDoubt<Groups> {
    let text = "The student list puts students into groups, but in most groups the members \
                submitted different work. Is each group a team that shares one grade?";
    TypedDoubt::new(Doubt::new(Topic::Class, &[stored_keys::GROUPS_ARE_TEAMS], text))
        .with_answer(
            Groups::Tutorials,
            "alone",
            "no, grade each student separately",
            Role::IfDifferent,
        )
        .named("work-alone")
        .with_accept(
            Groups::Teams,
            "work-in-teams",
            "yes, grade one upload for all members of a group",
        )
}

/// How a run is scored if it passed the course's Go test, but violated a safety property.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum UnsafeRuns {
    KeepPoints,
    CostPoints,
}

/// Returns the question of whether proven safety violations cost points. It has the same ID for
/// every student, so one answer also applies to work that is graded later.
pub(crate) fn proven_violations() -> TypedDoubt<UnsafeRuns> {
    let text = "Some submissions pass your tests, but `grader` has proved that their Raft is \
                unsafe. Their reports show the violations. Should such violations cost points? \
                Your answer applies to the whole class.";
    TypedDoubt::new(Doubt::new(Topic::Class, &[stored_keys::VIOLATIONS_COST_POINTS], text))
        .with_accept(UnsafeRuns::KeepPoints, "keep-points", "no, only your tests decide the points")
        .with_answer(
            UnsafeRuns::CostPoints,
            "cost-points",
            "yes, grade each run with a violation as failed",
            Role::IfDifferent,
        )
}
