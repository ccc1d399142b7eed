//! Pins the ID of every kind of question that the ledger asks, and the keys that it stores.
//!
//! Graded classes store their answers under these IDs. If this test fails, those answers no longer
//! apply. Fix the code, and do not update `fixtures/question_ids.txt`. Only add lines for new
//! questions.

use class_ledger::hand_in::Source;
use class_ledger::history::Branch;
use class_ledger::policy::Group;
use reports::class::{HandedIn, Platform, Status};

use crate::class::{Class, at, hand_in, time, zoned};

/// Grades the class that `set_up` creates. Returns a line with Ann's question IDs, each followed by
/// its IDs in earlier releases. The shared questions and Ann's stored statements follow.
fn stored_keys(name: &str, set_up: fn(&mut Class)) -> String {
    let mut class = Class::new();
    set_up(&mut class);
    let decision = class.grade();
    let mut keys = Vec::new();
    for doubt in &decision.grades[0].doubts {
        keys.push([std::slice::from_ref(&doubt.id), &doubt.former_ids].concat().join("/"));
    }
    assert!(!keys.is_empty(), "`{name}` raises no question");
    keys.extend(decision.shared.keys().map(|id| format!("shared {id}")));
    let statements = class.ledger.statements.get("ann").into_iter().flatten();
    keys.extend(statements.map(|(key, _)| format!("`{key}`")));
    format!("{name}: {}\n", keys.join(", "))
}

/// The name of a kind of question, and a function that creates a class that raises the question.
type Case = (&'static str, fn(&mut Class));

const CLASS_CASES: &[Case] = &[
    ("most are absent", |_| {}),
    ("most are too late", |class| class.upload("a", at(200))),
    ("most are out of time", |class| {
        class.upload("a", at(-1));
        class.status = Status::OutOfTime;
    }),
    ("most do not build", |class| {
        class.upload("a", at(-1));
        class.status = Status::DoesNotBuild;
    }),
    ("most have no tests", |class| {
        class.upload("a", at(-1));
        class.status = Status::NoTests;
    }),
    ("teams or tutorials", |class| {
        class.ledger.record("ann", hand_in(Source::default(), "a", at(-1)));
        class.ledger.record("bob", hand_in(Source::default(), "b", at(-2)));
        class.students[0].accounts.push("bob".to_owned());
        class.students[1].accounts.push("ann".to_owned());
        let group = Group { name: "g".to_owned(), own_accounts: 1 };
        class.each_student(|student| student.group = Some(group.clone()));
    }),
    ("upload is gone", |class| {
        class.upload("a", at(-1));
        class.next_download();
    }),
];

const UPLOAD_CASES: &[Case] = &[
    ("points for other files", |class| {
        class.each_student(|student| student.exception.points = Some(0.5));
        class.upload("a", at(-2));
        class.next_download();
        class.upload("b", at(-1));
    }),
    ("tied uploads of a team", |class| {
        class.ledger.record("ann", hand_in(Source::default(), "a", at(-1)));
        class.ledger.record("bob", hand_in(Source::default(), "b", at(-1)));
        class.students[0].accounts.push("bob".to_owned());
    }),
    ("repair without work", |class| {
        class.upload("a", at(-1));
        class.repair("a", "empty");
    }),
    ("repair of earlier work", |class| {
        class.upload("b", at(-1));
        class.repair("a", "fixed");
    }),
];

const TIME_CASES: &[Case] = &[
    ("grace days changed", |class| {
        class.policy.grace_days = Some(3);
        class.upload("a", at(1));
        class.next_download();
        class.upload("a", at(1));
        class.each_student(|student| student.grace.days = 3);
    }),
    ("two due times", |class| {
        class.upload("a", at(-1));
        class.each_student(|student| student.exception.due = Some(zoned(-5)));
        class.each_student(|student| student.listing.due = Some(zoned(5)));
    }),
    ("new files, same time", |class| {
        class.listed_upload("a", -1);
        class.next_download();
        class.listed_upload("b", -1);
    }),
    ("same files, later time", |class| {
        class.listed_upload("a", -1);
        class.next_download();
        class.listed_upload("a", 1);
        class.set_status(|status| status.is_late = true);
    }),
    ("download has another time", |class| {
        class.listed_upload("a", -1);
        class.upload("a", at(1));
    }),
    ("download says late", |class| {
        class.listed_upload("a", -1);
        class.upload("a", HandedIn { is_late: Some(true), ..HandedIn::default() });
    }),
    ("download says on time", |class| {
        class.listed_upload("a", 1);
        class.upload("a", HandedIn { is_late: Some(false), ..HandedIn::default() });
    }),
    ("marked late", |class| {
        let platform = Some(Platform::Canvas);
        class.upload("a", HandedIn { platform, is_late: Some(true), ..HandedIn::default() });
    }),
    ("no time", |class| {
        class.upload("a", HandedIn::default());
        class.set_status(|status| status.is_submitted = true);
    }),
    ("draft", |class| {
        class.listed_upload("a", -1);
        class.set_status(|status| status.is_draft = true);
    }),
    ("unknown remark", |class| {
        class.listed_upload("a", -1);
        class.set_status(|status| status.unknown = vec!["x".to_owned(), "y".to_owned()]);
    }),
    ("late but not marked", |class| {
        class.listed_upload("a", 30);
        class.set_status(|status| status.is_submitted = true);
    }),
    ("marked but on time", |class| {
        class.listed_upload("a", -1);
        class.set_status(|status| status.is_late = true);
    }),
    ("submitted but missing", |class| {
        class.students.truncate(1);
        class.set_status(|status| status.is_submitted = true);
    }),
    ("timed but missing", |class| {
        class.students.truncate(1);
        class.students[0].exception.submitted = Some(zoned(-1));
    }),
    ("reopened", |class| {
        class.students.truncate(1);
        class.set_status(|status| status.is_reopened = true);
    }),
    ("extension is running", |class| {
        class.students.truncate(1);
        class.students[0].exception.due = Some(zoned(600));
    }),
];

const REPOSITORY_CASES: &[Case] = &[
    ("rebased, written on time", |class| {
        class.clone_repository(&[("a", 30), ("starter", -9)], |history| {
            history.commits[0].authored = time(-1);
        });
    }),
    ("rebased, written late", |class| {
        class.clone_repository(&[("a", 30), ("starter", -9)], |history| {
            history.commits[0].authored = time(1);
        });
    }),
    ("future date", |class| class.clone_repository(&[("b", 900), ("a", -9)], |_| {})),
    ("older than parent", |class| class.clone_repository(&[("b", -90), ("a", -9)], |_| {})),
    ("squashed", |class| {
        class.clone_repository(&[("a", 1), ("starter", -9)], |history| {
            history.commits[0].is_squash = true;
        });
    }),
    ("late commit of a stranger", |class| {
        class.clone_repository(&[("a", 1), ("starter", -5), ("root", -9)], |history| {
            "ta".clone_into(&mut history.commits[0].author);
            "ta@example.edu".clone_into(&mut history.commits[0].email);
            "ta".clone_into(&mut history.commits[0].committer);
        });
    }),
    ("rewritten history", |class| {
        class.clone_repository(&[("a", 1), ("starter", -9)], |_| {});
        class.next_download();
        class.clone_repository(&[("b", -1), ("starter", -9)], |_| {});
    }),
    ("no commit", |class| class.clone_repository(&[], |history| history.head = None)),
    ("shallow clone", |class| {
        class.clone_repository(&[("a", 1)], |history| history.is_shallow = true);
    }),
    ("single branch", |class| {
        class.clone_repository(&[("starter", -9)], |history| history.is_single_branch = true);
    }),
    ("other branch", |class| {
        class.clone_repository(&[("b", -1), ("a", 1), ("starter", -9)], |history| {
            history.head = Some(1);
            history.commits[0].parents = vec![2];
            history.branches.push(Branch { name: "lab".to_owned(), ..Branch::default() });
        });
    }),
];

const CHANGE_CASES: &[Case] = &[
    ("another assignment", |class| {
        class.upload("a", at(-2));
        class.next_download();
        class.upload("b", at(-1));
    }),
    ("download went back", |class| {
        class.students.truncate(1);
        class.upload("b", at(-1));
        class.next_download();
        class.upload("a", at(-2));
    }),
    ("new work after a ruling", |class| {
        class.upload("a", at(-2));
        class.rule_use("a");
        class.upload("b", at(-1));
    }),
    ("new maximum", |class| {
        class.students[0].exception.points = Some(0.5);
        class.upload("a", at(-1));
        class.grade();
        class.policy.full_score = 2.0;
    }),
    ("change of teams", |class| {
        class.group("one", &["ann", "bob"]);
        class.upload("a", at(-1));
        class.grade();
        class.group("one", &["bob"]);
        class.group("two", &["ann"]);
    }),
];

#[test]
fn question_ids_match_the_recorded_values() {
    let cases = [CLASS_CASES, UPLOAD_CASES, TIME_CASES, REPOSITORY_CASES, CHANGE_CASES].concat();
    let actual: String = cases.iter().map(|(name, set_up)| stored_keys(name, *set_up)).collect();
    assert!(actual == include_str!("../fixtures/question_ids.txt"), "the keys are now:\n{actual}");
}
