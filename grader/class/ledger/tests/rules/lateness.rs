//! Examples for submission times, deadlines and grace days.

use reports::class::HandedIn;

use crate::class::{Class, at, zoned};
use crate::{check, describe};

#[test]
fn late_penalty_grows_with_each_day_after_the_deadline() {
    check(&[
        (
            "at the deadline",
            |class| {
                class.upload_by("ann", "a", 0);
            },
            "a 1",
        ),
        (
            "two days late",
            |class| {
                class.upload_by("ann", "a", 25);
            },
            "a 0.8",
        ),
        (
            "after the last day",
            |class| {
                class.upload_by("ann", "a", 73);
            },
            "a 0",
        ),
        (
            "an extension",
            |class| {
                class.students[0].exception.due = Some(zoned(24));
                class.upload_by("ann", "a", 25);
            },
            "a 0.9",
        ),
        (
            "an extension that is too early",
            |class| {
                class.students[0].exception.due = Some(zoned(-5));
                class.upload_by("ann", "a", -1);
            },
            "a 0.9, asks accept",
        ),
        (
            "an earlier deadline in the student list",
            |class| {
                class.students[0].listing.due = Some(zoned(-5));
                class.upload_by("ann", "a", -1);
            },
            "a 0.9, asks course-deadline/accept",
        ),
    ]);
}

#[test]
fn grace_days_are_used_before_the_late_penalty_applies() {
    check(&[
        (
            "enough days",
            |class| {
                class.policy.grace_days = Some(2);
                class.upload_by("ann", "a", 25);
            },
            "a 1, grace 2",
        ),
        (
            "too few days",
            |class| {
                class.policy.grace_days = Some(2);
                class.students[0].grace.days = 1;
                class.upload_by("ann", "a", 25);
            },
            "a 0.9, grace 1",
        ),
        (
            "not for work without points",
            |class| {
                class.policy.grace_days = Some(2);
                class.upload_by("ann", "bad", 25);
            },
            "bad 0",
        ),
        (
            "an earlier lab changed",
            |class| {
                class.policy.grace_days = Some(2);
                class.upload_by("ann", "a", 1);
                class.grade();
                class.students[0].grace.days = 2;
            },
            "a 0.9",
        ),
        (
            "version 1.4 stored the answer to keep the old number",
            |class| {
                class.policy.grace_days = Some(2);
                class.upload_by("ann", "a", 1);
                class.grade();
                class.students[0].grace.days = 2;
                let id = class_ledger::doubt::id_of(&["ann", "grace", "0", "2"]);
                class.ledger.answers.insert(id, "keep".to_owned());
            },
            "a 1, grace 1",
        ),
    ]);
}

#[test]
fn submission_time_from_the_student_list_applies_to_only_one_upload() {
    check(&[
        (
            "from the list",
            |class| {
                class.listed_upload("a", 1);
            },
            "a 0.9",
        ),
        (
            "the exceptions override the list",
            |class| {
                class.listed_upload("a", 1);
                class.students[0].exception.submitted = Some(zoned(-1));
            },
            "a 1",
        ),
        (
            "the download disagrees",
            |class| {
                class.listed_upload("a", -1);
                class.upload("a", at(1));
            },
            "a 1, asks accept",
        ),
        (
            "new files, old time",
            |class| {
                class.listed_upload("a", -1);
                class.next_download();
                class.listed_upload("b", -1);
            },
            "b 1, asks accept",
        ),
        (
            "old files, new time",
            |class| {
                class.listed_upload("a", -1);
                class.next_download();
                class.listed_upload("a", 1);
            },
            "a 0.9, asks first/accept",
        ),
        (
            "only a late mark",
            |class| {
                class.upload("a", HandedIn { is_late: Some(true), ..HandedIn::default() });
            },
            "a 0.9, asks accept",
        ),
    ]);
}

#[test]
fn upload_needs_review_if_marked_as_draft_or_wrongly_marked_as_late() {
    check(&[
        (
            "both say late",
            |class| {
                class.listed_upload("a", 1);
                class.set_status(|status| status.is_late = true);
            },
            "a 0.9",
        ),
        (
            "only the time is late",
            |class| {
                class.listed_upload("a", 1);
                class.set_status(|status| status.is_submitted = true);
            },
            "a 0.9, asks platform-deadline/accept",
        ),
        (
            "only the status is late",
            |class| {
                class.listed_upload("a", -1);
                class.set_status(|status| status.is_late = true);
            },
            "a 1, asks platform-deadline/accept",
        ),
        (
            "a draft",
            |class| {
                class.listed_upload("a", -1);
                class.set_status(|status| status.is_draft = true);
            },
            "a 1, asks accept",
        ),
        (
            "a draft without points",
            |class| {
                class.listed_upload("bad", -1);
                class.set_status(|status| status.is_draft = true);
            },
            "bad 0",
        ),
    ]);
}

#[test]
fn upload_without_a_time_needs_review_if_the_list_has_a_time_for_any_other_student() {
    let mut class = Class::new();
    class.upload("a", HandedIn::default());
    class.students[1].exception.submitted = Some(zoned(1));
    assert_eq!(describe(&class.grade().grades[0]), "a 1");
    class.students[1].listing.submitted = Some(zoned(1));
    assert_eq!(describe(&class.grade().grades[0]), "a 1, asks accept");
}
