//! Examples for the selection of uploads and repairs, and for manual grades.

use class_ledger::policy::Counts;
use reports::class::HandedIn;

use crate::check;
use crate::class::at;

#[test]
fn grader_selects_the_latest_or_best_of_several_uploads() {
    check(&[
        (
            "the latest",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "bad", -1);
            },
            "bad 0",
        ),
        (
            "the latest, even if it is late",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "b", 1);
            },
            "b 0.9",
        ),
        (
            "not if it is too late",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "b", 99);
            },
            "a 1",
        ),
        (
            "too late, but there is nothing else",
            |class| {
                class.upload_by("ann", "starter", -9);
                class.upload_by("ann", "b", 99);
            },
            "b 0",
        ),
        (
            "not the starter",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "starter", -1);
            },
            "a 1",
        ),
        (
            "not an upload without code",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "empty", -1);
            },
            "a 1",
        ),
        (
            "the same files keep their first time",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "a", 30);
            },
            "a 1",
        ),
        (
            "the best, on time",
            |class| {
                class.policy.counts = Some(Counts::Best);
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "bad", -1);
            },
            "a 1",
        ),
        (
            "the best, late",
            |class| {
                class.policy.counts = Some(Counts::Best);
                class.upload_by("ann", "bad", -9);
                class.upload_by("ann", "b", 30);
            },
            "b 0.8",
        ),
        (
            "the best, if the penalty on the hand-graded points outweighs the better tests",
            |class| {
                class.policy.counts = Some(Counts::Best);
                class.policy.maximum = Some(6.0);
                class.students[0].hand_graded = Some(5.0);
                class.upload_by("ann", "bad", -9);
                class.upload_by("ann", "b", 30);
            },
            "bad 5",
        ),
    ]);
}

#[test]
fn team_is_graded_on_the_latest_upload_by_any_member() {
    check(&[
        (
            "of the partner",
            |class| {
                class.students[0].accounts.push("bob".to_owned());
                class.upload_by("ann", "a", -9);
                class.upload_by("bob", "bad", -1);
            },
            "bad 0",
        ),
        (
            "a tie that does not matter",
            |class| {
                class.students[0].accounts.push("bob".to_owned());
                class.upload_by("ann", "a", -1);
                class.upload_by("bob", "b", -1);
            },
            "a 1",
        ),
        (
            "a tie that matters",
            |class| {
                class.students[0].accounts.push("bob".to_owned());
                class.upload_by("ann", "a", -1);
                class.upload_by("bob", "bad", -1);
            },
            "a 1, asks ann/bob/accept",
        ),
        (
            "an answered tie",
            |class| {
                class.students[0].accounts.push("bob".to_owned());
                class.upload_by("ann", "a", -1);
                class.upload_by("bob", "bad", -1);
                class.answer("bob");
            },
            "bad 0",
        ),
    ]);
}

#[test]
fn grader_asks_the_instructor_when_an_expected_upload_is_missing() {
    check(&[
        (
            "never submitted",
            |class| {
                class.policy.accepts_missing = true;
            },
            "nothing 0",
        ),
        (
            "gone from the download",
            |class| {
                class.upload_by("ann", "a", -1);
                class.next_download();
            },
            "a 1, asks accept",
        ),
        (
            "replaced by an upload without code",
            |class| {
                class.upload_by("ann", "a", -9);
                class.next_download();
                class.upload_by("ann", "empty", -1);
            },
            "a 1",
        ),
        (
            "submitted according to the list",
            |class| {
                class.set_status(|status| status.is_submitted = true);
            },
            "nothing 0, asks accept",
        ),
    ]);
}

#[test]
fn upload_repaired_by_staff_is_graded_instead_of_the_original() {
    check(&[
        (
            "with the time of the original",
            |class| {
                class.upload_by("ann", "bad", 1);
                class.repair("bad", "fixed");
            },
            "fixed 0.9",
        ),
        (
            "new work that is as good",
            |class| {
                class.upload_by("ann", "bad", -9);
                class.upload_by("ann", "b", -1);
                class.repair("bad", "fixed");
            },
            "b 1",
        ),
        (
            "new work that is worse",
            |class| {
                class.upload_by("ann", "bad 2", -1);
                class.repair("bad", "fixed");
            },
            "bad 2 0, asks repair/accept",
        ),
        (
            "an empty repair",
            |class| {
                class.upload_by("ann", "bad", -1);
                class.repair("bad", "empty");
            },
            "bad 0, asks accept",
        ),
    ]);
}

#[test]
fn manual_grade_overrides_test_results_but_needs_review_after_a_new_upload() {
    check(&[
        (
            "overrides tests and penalty",
            |class| {
                class.students[0].exception.points = Some(0.5);
                class.upload("bad", at(99));
            },
            "bad 0.5",
        ),
        (
            "new work",
            |class| {
                class.students[0].exception.points = Some(0.5);
                class.upload_by("ann", "a", -9);
                class.next_download();
                class.upload_by("ann", "b", -1);
            },
            "b 0.5, asks accept",
        ),
        (
            "a bonus comes after the penalty",
            |class| {
                class.students[0].exception.bonus = Some(1.0);
                class.upload_by("ann", "a", 1);
            },
            "a 1.9",
        ),
        (
            "no bonus without work",
            |class| {
                class.students[0].exception.bonus = Some(1.0);
                class.upload("empty", HandedIn::default());
            },
            "empty 0",
        ),
    ]);
}
