//! Doubts about a download that may be the wrong one, and about rulings that may be outdated.

use class_late_work::time::shown;
use jiff::tz::TimeZone;
use reports::class::Topic;

use super::TypedDoubt;
use crate::doubt::{Doubt, Role};
use crate::download::{Download, label};
use crate::ledger::Ledger;

/// Creates the question for a download of the class's submissions that may belong to another
/// assignment.
///
/// Downloads with similar content form a *series*. A download starts a new series if nearly all
/// students have different work in it. `current` contains the downloads in the series of the
/// current download, and `others` contains all other downloads. Each download comes with its index
/// in `Ledger::downloads`.
pub(crate) fn other_assignment(
    current: &[(usize, &Download)],
    others: &[(usize, &Download)],
    zone: &TimeZone,
) -> Doubt {
    let mut facts: Vec<&str> =
        current.iter().chain(others).map(|(_, download)| &*download.series).collect();
    facts.sort_unstable();
    facts.dedup();
    facts.insert(0, "other assignment");
    let (current_labels, other_labels) = (labels(current), labels(others));
    let mut remedies = [
        format!(
            "If the current download is wrong, pass the correct one and add `--ignore \
             {current_labels}`."
        ),
        format!("If the other download is wrong, add `--ignore {other_labels}`."),
    ];
    // The download that was added last is probably the wrong one, so put its remedy first.
    if current.last().map(|(index, _)| index) < others.last().map(|(index, _)| index) {
        remedies.reverse();
    }
    let text = format!(
        "Nearly all students have different work in the current download than in {}, so one of \
         the downloads may belong to another assignment. Do all downloads belong to this \
         assignment? {}",
        others
            .last()
            .map_or_else(String::new, |(index, download)| describe(*index, download, zone)),
        remedies.join(" ")
    );
    Doubt::new(Topic::Class, &facts, &text).with_accept(
        "same-assignment",
        "yes, the students have uploaded new versions of the same assignment",
    )
}

/// Creates the question for a download that is older than a download that was graded before.
pub(crate) fn outdated(ledger: &Ledger) -> Doubt {
    let text = "This download is older than a download that you have already graded, and lacks \
                newer uploads. Should it be graded anyway? If not, pass the newest download, \
                or download the uploads again.";
    let facts =
        ["outdated download", &ledger.current_download, &ledger.downloads.len().to_string()];
    Doubt::new(Topic::Class, &facts, text)
        .with_accept("older-download", "yes, and ask about each upload that differs")
}

fn labels(downloads: &[(usize, &Download)]) -> String {
    downloads.iter().map(|(index, _)| label(*index)).collect::<Vec<_>>().join(",")
}

/// Describes a download, as in "download-1 (`subs.zip`, first graded 2026-03-02 09:00 EST)".
pub fn describe(index: usize, download: &Download, zone: &TimeZone) -> String {
    let Some((file_name, time)) = &download.first_use else { return label(index) };
    let time = shown(&time.to_zoned_datetime(zone.clone()));
    format!("{} (`{file_name}`, first graded {time})", label(index))
}

/// Which upload is graded if the current download contains an older upload of a student than a
/// previous download did.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CurrentOrLater {
    /// The upload in the current download.
    Current,
    /// The student's newer upload. A previous download contained it, but the current one does not.
    Later,
}

/// Creates the question for a download that contains an older upload of a student than a previous
/// download did. `current` identifies the older upload, and `later` identifies the newer upload.
pub(crate) fn went_back(row: &str, current: &str, later: &str) -> TypedDoubt<CurrentOrLater> {
    const EXPLANATION: &str = "Either somebody made the earlier upload active again on the \
                               platform, or the download is outdated. Which upload should be \
                               graded? If the download is outdated, you can also pass a new one.";
    let text = format!(
        "The download contains an earlier upload of this student than a previous download did. \
         {EXPLANATION}"
    );
    let for_many = format!(
        "For {{}} students, the download contains an earlier upload than a previous download did. \
         {EXPLANATION}"
    );
    TypedDoubt::new(Doubt::new(Topic::Upload, &["went back", row, current, later], &text))
        .with_answer(
            CurrentOrLater::Later,
            "later",
            "grade the later upload, which a previous download contained",
            Role::IfDifferent,
        )
        .named("later-upload")
        .with_accept(
            CurrentOrLater::Current,
            "current-download",
            "grade the upload in the current download",
        )
        .shared_as(&["went-back"], &for_many)
}

/// Which submission is graded if the instructor chose one with `--use` (a *ruling*), and the
/// student then submitted new work: the instructor's choice, or the one that the usual rules
/// select.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RulingOrRules {
    Ruling,
    UsualRules,
}

/// Creates the question for a student who submitted new work after the instructor had chosen a
/// submission with `--use`. `chosen` identifies the chosen submission, and `new` contains the
/// hashes of the new work.
pub(crate) fn new_work_after_ruling(
    row: &str,
    chosen: &str,
    new: &[&str],
) -> TypedDoubt<RulingOrRules> {
    let text = "You chose a submission for this student with `--use`, but the student has \
                submitted new work since then. Should your choice still apply?";
    let facts = [&["new after ruling", row, chosen], new].concat();
    TypedDoubt::new(Doubt::new(Topic::Upload, &facts, text))
        .with_answer(
            RulingOrRules::UsualRules,
            "new",
            "no, select the submission by the usual rules",
            Role::IfDifferent,
        )
        .named("usual-rules")
        .with_accept(
            RulingOrRules::Ruling,
            "keep-ruling",
            "yes, keep grading the submission that you chose",
        )
}
