//! Doubts about which upload or repair is graded, and about work that may be missing.

use jiff::Timestamp;
use reports::class::Topic;
use reports::score::Score;

use super::{Completeness, TypedDoubt};
use crate::doubt::{Doubt, Role};

/// The word that the instructor gives to `--answer` to grade a repair instead of the student's
/// newer work. A repair is a copy of a submission that the instructor has fixed.
const REPAIR: &str = "repair";

/// An upload that may be the latest upload of a team.
pub(crate) struct TiedUpload<'a> {
    pub(crate) account: &'a str,
    pub(crate) digest: &'a str,
}

/// Creates the question for a team in which several members uploaded work, in an unknown order.
/// Each choice stands for the account of one of the `uploads`. The first upload is graded until the
/// instructor answers.
pub(crate) fn latest_of_team<'a>(uploads: &[TiedUpload<'a>]) -> TypedDoubt<&'a str> {
    let facts: Vec<&str> =
        uploads.iter().flat_map(|upload| [upload.account, upload.digest]).collect();
    let text = "Several members of the team uploaded work, and `grader` cannot tell which upload \
                is the latest. Which upload should be graded?";
    let mut doubt = TypedDoubt::new(Doubt::new(Topic::Upload, &facts, text));
    for (index, &TiedUpload { account, .. }) in uploads.iter().enumerate() {
        let role = if index == 0 { Role::Provisional } else { Role::IfDifferent };
        let meaning = format!("grade the upload from `{account}`");
        doubt = doubt.with_answer(account, account, &meaning, role);
    }
    doubt.with_accept(
        uploads[0].account,
        "first-upload",
        "keep grading the first upload listed above",
    )
}

/// The reason why a graded upload is missing from the download.
#[derive(Clone, Copy)]
pub(crate) enum MissingUpload {
    /// The download is incomplete, and the graded upload is still the student's work.
    StillCounts,
    /// The upload was deleted on purpose.
    Deleted,
    /// The download is incomplete, and the student has uploaded newer work.
    Replaced,
}

/// Creates the question for a student who was graded earlier, but has no files in the current
/// download. `digest` is the hash of the work that was graded.
pub(crate) fn upload_is_gone(
    row: &str,
    digest: &str,
    due: Option<Timestamp>,
) -> TypedDoubt<MissingUpload> {
    const ADVICE: &str = "Should the points from the earlier download be kept? If not, download \
                          the uploads again, or add `--accept-missing` to give 0 points.";
    let text = format!("The download no longer contains the student's submission. {ADVICE}");
    let for_many =
        format!("The download no longer contains the submissions of {{}} students. {ADVICE}");
    let due = due.map_or_default(|due| due.to_string());
    TypedDoubt::new(Doubt::new(Topic::Class, &[&format!("{row} {digest} "), &due], &text))
        .with_possibility(MissingUpload::Deleted, Role::IfDifferent)
        .with_possibility(MissingUpload::Replaced, Role::IfBetter)
        .with_accept(
            MissingUpload::StillCounts,
            "keep-points",
            "yes, keep the points from the earlier download",
        )
        .shared_as(&["upload-gone"], &for_many)
}

/// The facts about a repair that are needed for questions to the instructor. A repair is a copy of
/// a submission that the instructor has fixed.
pub(crate) struct RepairFacts<'a> {
    pub(crate) name: &'a str,
    pub(crate) folder: &'a str,
    /// The digest of the work that was repaired. Empty if unknown.
    pub(crate) original: &'a str,
    /// The digest of the work that would be graded without the repair.
    pub(crate) current: &'a str,
}

/// Which version is graded if a student submitted new work after the instructor had repaired a copy
/// of the older work.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RepairOrCurrent {
    Repair,
    Current,
}

impl RepairFacts<'_> {
    /// Creates the question for a repaired copy that is not based on the student's current work.
    /// `score` is the test score of the repaired copy, if the copy has been tested.
    pub(crate) fn outdated_repair_question(
        &self,
        score: Option<Score>,
    ) -> TypedDoubt<RepairOrCurrent> {
        let text = if self.original.is_empty() {
            "The unpacked copy of the submission was edited, which counts as a repair. The student \
             may have submitted new work since that edit. Which version should be graded?"
        } else {
            "You repaired a copy of the submission, but the student has submitted different work \
             since then. Which version should be graded?"
        };
        let earned = match score {
            Some(Score { points, of }) => {
                format!(" (the repaired copy earned {points} of {of} points in the tests)")
            }
            None => String::new(),
        };
        let meaning = format!("grade the repaired copy, with its original submission time{earned}");
        let facts = [REPAIR, self.name, self.original, self.current];
        let mut doubt = Doubt::new(Topic::Upload, &facts, text);
        doubt.files = vec![self.folder.to_owned()];
        let mut typed = TypedDoubt::new(doubt).with_answer(
            RepairOrCurrent::Repair,
            REPAIR,
            &meaning,
            Role::IfDifferent,
        );
        typed.last_choice().states_points = score.is_some();
        typed.with_accept(
            RepairOrCurrent::Current,
            "current-submission",
            "grade the student's current submission",
        )
    }

    /// Creates the question for a repaired copy that contains nothing to grade. `reason` explains
    /// why, and `digest` is the hash of the copy's files.
    pub(crate) fn empty_repair_question(
        &self,
        row: &str,
        digest: &str,
        reason: &str,
    ) -> TypedDoubt<Completeness> {
        let text = format!(
            "Your repaired copy of the submission contains nothing to grade ({reason}). Should the \
             student's upload be graded instead? If not, fix the files in `{}`. To withdraw the \
             repair, delete that folder.",
            self.folder
        );
        let mut doubt = Doubt::new(Topic::Upload, &[row, self.current, REPAIR, digest], &text);
        doubt.files = vec![self.folder.to_owned()];
        TypedDoubt::about_missing_work(
            doubt,
            "without-repair",
            "yes, grade the student's upload without the repair",
        )
    }
}
