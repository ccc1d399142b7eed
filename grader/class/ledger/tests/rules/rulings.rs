//! Examples for the instructor's rulings.

use crate::check;
use crate::class::zoned;

#[test]
fn instructor_can_choose_which_submission_is_graded() {
    check(&[
        (
            "an earlier upload",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "bad", -1);
                class.rule_use("a");
            },
            "a 1",
        ),
        (
            "with its own penalty",
            |class| {
                class.upload_by("ann", "a", 1);
                class.upload_by("ann", "bad", 30);
                class.rule_use("a");
            },
            "a 0.9",
        ),
        (
            "withdrawn",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "bad", -1);
                class.rule_use("a");
                class.withdraw_rulings();
            },
            "bad 0",
        ),
        (
            "no longer in the download",
            |class| {
                class.upload_by("ann", "a", -9);
                class.next_download();
                class.upload_by("ann", "bad", -1);
                class.rule_use("a");
            },
            "a 1",
        ),
        (
            "with its repair",
            |class| {
                class.upload_by("ann", "bad", -9);
                class.upload_by("ann", "bad 2", -1);
                class.rule_use("bad");
                class.repair("bad", "fixed");
            },
            "fixed 1",
        ),
        (
            "a commit",
            |class| {
                class.clone_repository(&[("b", 25), ("bad", -1), ("starter", -99)], |_| {});
                class.rule_use("bad");
            },
            "bad 0",
        ),
        (
            "a time that is stated afterwards",
            |class| {
                class.upload_by("ann", "a", 1);
                class.upload_by("ann", "bad", 30);
                class.rule_use("a");
                class.students[0].exception.submitted = Some(zoned(-1));
            },
            "a 1",
        ),
        (
            "a time that was stated for other files",
            |class| {
                class.upload_by("ann", "a", 1);
                class.upload_by("ann", "bad", 30);
                class.students[0].exception.submitted = Some(zoned(-1));
                class.rule_use("a");
            },
            "a 0.9",
        ),
    ]);
}

#[test]
fn new_upload_needs_review_if_the_instructor_chose_an_older_upload() {
    check(&[
        (
            "different points",
            |class| {
                class.upload_by("ann", "bad", -9);
                class.rule_use("bad");
                class.upload_by("ann", "b", -1);
            },
            "bad 0, asks new/accept",
        ),
        (
            "answered",
            |class| {
                class.upload_by("ann", "bad", -9);
                class.rule_use("bad");
                class.upload_by("ann", "b", -1);
                class.answer("new");
            },
            "b 1",
        ),
        (
            "too late anyway",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "bad", -1);
                class.rule_use("a");
                class.upload_by("ann", "b", 99);
            },
            "a 1",
        ),
    ]);
}

#[test]
fn instructor_can_exclude_a_submission_from_grading() {
    check(&[
        (
            "the latest upload",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "bad", -1);
                class.rule_ignore("bad");
            },
            "a 1",
        ),
        (
            "withdrawn",
            |class| {
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "bad", -1);
                class.rule_ignore("bad");
                class.withdraw_rulings();
            },
            "bad 0",
        ),
        (
            "the only upload",
            |class| {
                class.listed_upload("a", -1);
                class.rule_ignore("a");
            },
            "nothing 0",
        ),
        (
            "the listed time stays with the ignored upload",
            |class| {
                class.listed_upload("a", -9);
                class.next_download();
                class.listed_upload("bad", 1);
                class.rule_ignore("bad");
            },
            "a 1",
        ),
        (
            "with the copy of a partner",
            |class| {
                class.group("g", &["ann", "bob"]);
                class.upload_by("ann", "a", -9);
                class.upload_by("ann", "bad", -1);
                class.upload_by("bob", "bad", -1);
                class.rule_ignore("bad");
            },
            "a 1",
        ),
        (
            "the last commit",
            |class| {
                class.clone_repository(&[("bad", -1), ("a", -9), ("starter", -99)], |_| {});
                class.rule_ignore("bad");
            },
            "a 1",
        ),
        (
            "a hand-in that was chosen",
            |class| {
                class.upload_by("ann", "bad", -9);
                class.upload_by("ann", "a", -1);
                class.rule_use("bad");
                class.rule_ignore("bad");
            },
            "a 1",
        ),
    ]);
}
