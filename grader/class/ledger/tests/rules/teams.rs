//! Examples for a change of teams. The expected grade is Ann's.

use crate::check;
use crate::class::Class;

/// Ann is alone and has good work. Bob uploads bad work for his team with Cyd, and then joins Ann.
fn bob_joins_ann(class: &mut Class) {
    class.group("one", &["ann"]);
    class.group("two", &["bob", "cyd"]);
    class.upload_by("ann", "a", -9);
    class.upload_by("bob", "bad", -1);
    class.next_download();
    class.group("one", &["ann", "bob"]);
    class.group("two", &["cyd"]);
    class.upload_by("ann", "a", -9);
}

/// Ann has made bad work with Bob, and then joins Cyd, who has good work.
fn ann_joins_cyd(class: &mut Class) {
    class.group("one", &["ann", "bob"]);
    class.group("two", &["cyd"]);
    class.upload_by("bob", "bad", -9);
    class.upload_by("cyd", "a", -1);
    class.next_download();
    class.group("one", &["bob"]);
    class.group("two", &["ann", "cyd"]);
    class.upload_by("bob", "bad", -9);
    class.upload_by("cyd", "a", -1);
}

#[test]
fn team_change_of_one_student_does_not_affect_the_grades_of_teammates() {
    check(&[
        (
            "the platform shows the new member the group's upload",
            |class| {
                bob_joins_ann(class);
                class.upload_by("bob", "a", -9);
            },
            "a 1",
        ),
        (
            "the new member brings an upload",
            |class| {
                bob_joins_ann(class);
                class.upload_by("bob", "bad", -1);
            },
            "a 1, asks corrected-list/new-teams/accept",
        ),
        (
            "the old list was wrong",
            |class| {
                bob_joins_ann(class);
                class.upload_by("bob", "bad", -1);
                class.answer("corrected");
            },
            "bad 0",
        ),
        (
            "the new team uploads again",
            |class| {
                bob_joins_ann(class);
                class.upload_by("bob", "b", 1);
            },
            "b 0.9",
        ),
        (
            "the partner takes the upload along",
            |class| {
                class.group("one", &["ann", "bob"]);
                class.upload_by("bob", "a", -1);
                class.next_download();
                class.group("one", &["ann"]);
                class.group("two", &["bob"]);
                class.upload_by("bob", "a", -1);
            },
            "a 1, asks corrected/accept",
        ),
        (
            "the partner leaves the class",
            |class| {
                class.group("one", &["ann", "bob"]);
                class.upload_by("bob", "a", -1);
                class.next_download();
                class.group("one", &["ann"]);
                class.students.truncate(1);
                class.upload_by("bob", "a", -1);
            },
            "a 1",
        ),
    ]);
}

#[test]
fn student_keeps_the_old_grade_until_a_team_change_is_confirmed() {
    check(&[
        (
            "asked",
            |class| {
                ann_joins_cyd(class);
            },
            "bad 0, asks new/new-teams/accept",
        ),
        (
            "answered",
            |class| {
                ann_joins_cyd(class);
                class.answer("new");
            },
            "a 1",
        ),
        (
            "no earlier work",
            |class| {
                class.group("one", &["ann"]);
                class.group("two", &["bob"]);
                class.upload_by("bob", "a", -1);
                class.next_download();
                class.group("two", &["ann", "bob"]);
                class.upload_by("bob", "a", -1);
            },
            "nothing 0, asks new/new-teams/accept",
        ),
        (
            "the group is renamed",
            |class| {
                class.group("one", &["ann", "bob"]);
                class.upload_by("bob", "a", -1);
                class.next_download();
                class.group("two", &["ann", "bob"]);
                class.upload_by("bob", "a", -1);
            },
            "a 1",
        ),
    ]);
}

/// Ann and Bob are graded with a list that has no groups. The next list puts them into one group.
fn groups_appear(class: &mut Class) {
    class.group("two", &["bob"]);
    class.each_student(|student| student.group_name = None);
    class.upload_by("ann", "a", -9);
    class.upload_by("bob", "bad", -1);
    class.next_download();
    class.group("one", &["ann", "bob"]);
    class.upload_by("ann", "a", -9);
    class.upload_by("bob", "bad", -1);
}

#[test]
fn instructor_must_confirm_groups_newly_added_to_the_student_list() {
    check(&[
        ("asked", groups_appear, "bad 0, asks accept"),
        (
            "confirmed",
            |class| {
                groups_appear(class);
                class.answer("accept");
            },
            "bad 0",
        ),
        (
            "the list with groups was the wrong one",
            |class| {
                groups_appear(class);
                class.grade();
                class.group("one", &["ann"]);
                class.group("two", &["bob"]);
                class.each_student(|student| student.group_name = None);
            },
            "a 1",
        ),
        (
            "confirmed groups are remembered",
            |class| {
                groups_appear(class);
                class.answer("accept");
                class.grade();
                class.group("one", &["ann"]);
                class.group("two", &["bob"]);
            },
            "bad 0, asks corrected/accept",
        ),
    ]);
}

/// The instructor confirms that Ann has joined Cyd, and then passes the first list again.
fn outdated_list(class: &mut Class) {
    ann_joins_cyd(class);
    class.answer("new");
    class.grade();
    class.group("one", &["ann", "bob"]);
    class.group("two", &["cyd"]);
}

#[test]
fn outdated_student_list_does_not_silently_undo_a_confirmed_team_change() {
    check(&[
        ("asked", outdated_list, "a 1, asks list/accept"),
        (
            "the list is right",
            |class| {
                outdated_list(class);
                class.answer("list");
                class.grade();
            },
            "bad 0",
        ),
        (
            "the confirmed team is right",
            |class| {
                outdated_list(class);
                class.answer("accept");
                class.grade();
            },
            "a 1",
        ),
        (
            "the student uploads new work after the answer",
            |class| {
                outdated_list(class);
                class.answer("accept");
                class.grade();
                class.upload_by("ann", "b", 1);
            },
            "a 1, asks list/accept",
        ),
        (
            "the current list again",
            |class| {
                outdated_list(class);
                class.grade();
                class.group("one", &["bob"]);
                class.group("two", &["ann", "cyd"]);
            },
            "a 1",
        ),
    ]);
}
