//! Examples for wrong and outdated downloads, and for a change of the maximum score.

use crate::check;
use crate::class::{Class, at, time};

fn two_students(class: &mut Class) {
    class.students = Class::new().students;
}

/// Grades the right download, and starts another download with different work from both students.
fn wrong_download(class: &mut Class) {
    two_students(class);
    class.upload("a", at(-9));
    class.next_download();
    class.upload("bad", at(-1));
}

#[test]
fn download_that_reverts_to_an_older_submission_needs_review() {
    check(&[
        (
            "an earlier attempt is active again",
            |class| {
                class.upload_by("ann", "a", -9);
                class.next_download();
                class.upload_by("ann", "bad", 1);
                class.next_download();
                class.upload_by("ann", "a", -9);
            },
            "a 1, asks later/accept",
        ),
        (
            "the download was outdated",
            |class| {
                class.upload_by("ann", "bad", 1);
                class.next_download();
                class.upload_by("ann", "a", -9);
                class.answer("later");
            },
            "bad 0",
        ),
        (
            "the same points",
            |class| {
                class.upload_by("ann", "a", -9);
                class.next_download();
                class.upload_by("ann", "b", -1);
                class.next_download();
                class.upload_by("ann", "a", -9);
            },
            "a 1",
        ),
        (
            "the later upload is too late",
            |class| {
                class.upload_by("ann", "a", -9);
                class.next_download();
                class.upload_by("ann", "bad", 99);
                class.next_download();
                class.upload_by("ann", "a", -9);
            },
            "a 1",
        ),
        (
            "the list shows a real new upload",
            |class| {
                class.listed_upload("a", -9);
                class.next_download();
                class.listed_upload("bad", -5);
                class.next_download();
                class.listed_upload("a", -1);
            },
            "a 1",
        ),
        (
            "an old clone without a deadline",
            |class| {
                class.policy.late = None;
                class.clone_repository(&[("bad", -9)], |_| {});
                class.next_download();
                class.clone_repository(&[("a", -1), ("bad", -9)], |_| {});
                class.next_download();
                class.clone_repository(&[("bad", -9)], |_| {});
            },
            "bad 0, asks later/accept",
        ),
    ]);
}

#[test]
fn download_that_seems_to_be_from_another_assignment_needs_review() {
    check(&[
        (
            "all uploads are new",
            |class| {
                wrong_download(class);
            },
            "bad 0, asks accept",
        ),
        (
            "a manual grade may be meant for the other assignment",
            |class| {
                wrong_download(class);
                class.students[0].exception.points = Some(0.5);
            },
            "bad 0.5, asks accept",
        ),
        (
            "confirmed",
            |class| {
                wrong_download(class);
                class.answer("accept");
            },
            "bad 0",
        ),
        (
            "the right download again",
            |class| {
                wrong_download(class);
                class.next_download();
                class.upload("a", at(-9));
            },
            "a 1, asks accept",
        ),
        (
            "ignored",
            |class| {
                wrong_download(class);
                class.next_download();
                class.upload("a", at(-9));
                class.ledger.rule_ignore_download(1, time(0));
            },
            "a 1",
        ),
        (
            "another platform names the students differently",
            |class| {
                two_students(class);
                class.upload("a", at(-9));
                class.next_download();
                class.each_student(|student| student.accounts = vec![student.id.to_uppercase()]);
                class.upload_by("ANN", "bad", -1);
                class.upload_by("BOB", "b", -1);
            },
            "bad 0, asks accept",
        ),
        (
            "only one upload is new",
            |class| {
                two_students(class);
                class.upload("a", at(-9));
                class.next_download();
                class.upload_by("ann", "bad", -1);
                class.upload_by("bob", "a", -9);
            },
            "bad 0",
        ),
        (
            "new commits",
            |class| {
                two_students(class);
                class.clone_repository(&[("bad", -9)], |_| {});
                class.next_download();
                class.clone_repository(&[("a", -1), ("bad", -9)], |_| {});
            },
            "a 1",
        ),
        (
            "unrelated repositories",
            |class| {
                two_students(class);
                class.clone_repository(&[("bad", -9)], |_| {});
                class.next_download();
                class.clone_repository(&[("a", -1)], |_| {});
            },
            "a 1, asks accept",
        ),
    ]);
}

#[test]
fn upload_is_not_treated_as_new_when_the_starter_code_changes() {
    fn read_with_two_starters(class: &mut Class) {
        two_students(class);
        class.upload("a", at(-1));
        class.next_download();
        class.upload("bad", at(-1));
    }
    check(&[
        ("tests can run", read_with_two_starters, "bad 0"),
        (
            "the tested version is kept",
            |class| {
                read_with_two_starters(class);
                class.ledger.keep_tested_uploads();
            },
            "a 1",
        ),
    ]);
}

#[test]
fn grader_asks_about_a_manual_grade_when_the_maximum_score_changes() {
    check(&[
        (
            "asked",
            |class| {
                class.students[0].exception.points = Some(0.5);
                class.upload_by("ann", "a", -1);
                class.grade();
                class.policy.full_score = 2.0;
            },
            "a 0.5, asks scale/accept",
        ),
        (
            "scaled",
            |class| {
                class.students[0].exception.points = Some(0.5);
                class.upload_by("ann", "a", -1);
                class.grade();
                class.policy.full_score = 2.0;
                class.answer("scale");
            },
            "a 1",
        ),
        (
            "no points",
            |class| {
                class.students[0].exception.points = Some(0.0);
                class.upload_by("ann", "a", -1);
                class.grade();
                class.policy.full_score = 2.0;
            },
            "a 0",
        ),
    ]);
}
