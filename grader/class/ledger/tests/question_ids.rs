//! Pins the ID of every kind of question that the ledger asks, and the keys that it stores.
//!
//! Graded classes store their answers under these IDs. If this test fails, those answers no longer
//! apply. Fix the code, and do not update `fixtures/question_ids.txt`. Only add lines for new
//! questions.

use class_late_work::lateness::Late;
use class_ledger::decide;
use class_ledger::decide::Decision;
use class_ledger::grade::Need;
use class_ledger::hand_in::{HandIn, Reading, Source, Work, WorkKind};
use class_ledger::history::{Branch, Commit, History};
use class_ledger::ledger::{Ledger, TestResult};
use class_ledger::policy::{Group, Policy, Student, Students, SubmissionStatus};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, Zoned};
use reports::class::{HandedIn, Platform, Status};
use reports::score::{Scheme, Score};
use serde_json::json;

/// Returns the time `hour` hours after the deadline.
fn time(hour: i64) -> Timestamp {
    "2026-03-01T12:00:00Z".parse::<Timestamp>().expect("a time") + SignedDuration::from_hours(hour)
}

fn zoned(hour: i64) -> Zoned {
    time(hour).to_zoned(TimeZone::UTC)
}

fn at(hour: i64) -> HandedIn {
    HandedIn { time: Some(time(hour)), ..HandedIn::default() }
}

fn hand_in(source: Source, digest: &str, handed_in: HandedIn) -> HandIn {
    let kind = match digest {
        "starter" => WorkKind::Starter,
        "empty" => WorkKind::Missing("no package".to_owned()),
        _ => WorkKind::Solution,
    };
    let works = vec![Work { digest: digest.to_owned(), kind, ..Work::default() }];
    let readings = vec![Reading { works, ..Reading::default() }];
    HandIn { source, handed_in, readings, ..HandIn::default() }
}

/// Returns a result that passes the only test, or that has no test runs if `status` is a failure.
fn test_result(status: Status) -> TestResult {
    let test = json!({
        "test": "s/one", "weight": 1, "verdict": "pass", "planned": 1, "runs": 1, "failed": 0,
        "errors": 0,
    });
    let suite = serde_json::from_value(json!({"suite": "s", "tests": [test]})).expect("counts");
    let counts = if status == Status::Graded { vec![suite] } else { Vec::new() };
    TestResult { status, counts, questions: Vec::new(), dispute_key: None }
}

/// A class with the students `ann` and `bob`. Work loses 10 % a day, and is accepted for 3 days.
struct Class {
    ledger: Ledger,
    policy: Policy,
    students: Vec<Student>,
    /// The status of every test result.
    status: Status,
}

impl Class {
    fn new() -> Self {
        let policy = Policy {
            scheme: Scheme::default(),
            full_score: 1.0,
            late: Late::new(Some(zoned(0)), Some(3), Some(10.0)).expect("valid"),
            grace_days: None,
            counts: None,
            branch: None,
            staff: Vec::new(),
            zone: TimeZone::UTC,
            now: time(500),
            takes_runs: true,
            accepts_missing: false,
            doubts: Vec::new(),
            students: Students::default(),
        };
        let students = ["ann", "bob"].map(|id| Student {
            id: id.to_owned(),
            accounts: vec![id.to_owned()],
            is_listed: true,
            ..Student::default()
        });
        let ledger = Ledger { download: 1, ..Ledger::default() };
        Self { ledger, policy, students: students.into(), status: Status::Graded }
    }

    fn each_student(&mut self, change: impl Fn(&mut Student)) {
        self.students.iter_mut().for_each(change);
    }

    /// Records the same hand-in for both students.
    fn record(&mut self, source: Source, digest: &str, handed_in: HandedIn) {
        let hand_in = hand_in(source, digest, handed_in);
        self.ledger.record("ann", hand_in.clone());
        self.ledger.record("bob", hand_in);
    }

    fn upload(&mut self, digest: &str, handed_in: HandedIn) {
        self.record(Source::default(), digest, handed_in);
    }

    /// Records an upload whose time is only in the list.
    fn listed_upload(&mut self, digest: &str, hour: i64) {
        self.upload(digest, HandedIn::default());
        self.each_student(|student| student.listing.submitted = Some(zoned(hour)));
    }

    fn set_status(&mut self, change: impl Fn(&mut SubmissionStatus)) {
        let mut status = SubmissionStatus { platform: "Moodle", ..SubmissionStatus::default() };
        change(&mut status);
        self.each_student(|student| student.listing.status = Some(status.clone()));
    }

    fn repair(&mut self, original: &str, digest: &str) {
        let source = Source::Repair {
            name: "fix".to_owned(),
            original: original.to_owned(),
            settles: Vec::new(),
        };
        self.record(source, digest, HandedIn::default());
    }

    /// Gives both students a repository with one branch. `commits` contains the ID and the hour of
    /// each commit, newest first. The ID is also the digest of the commit's files.
    fn clone_repository(&mut self, commits: &[(&str, i64)], change: impl Fn(&mut History)) {
        for account in ["ann", "bob"] {
            let mut history =
                History { name: account.to_owned(), head: Some(0), ..History::default() };
            for (index, &(id, hour)) in commits.iter().enumerate() {
                history.commits.push(Commit {
                    id: id.to_owned(),
                    time: time(hour),
                    authored: time(hour),
                    author: account.to_owned(),
                    email: account.to_owned(),
                    tree: id.to_owned(),
                    parents: (index + 1..commits.len()).take(1).collect(),
                    is_squash: false,
                });
            }
            change(&mut history);
            let digest = history.head.map_or("files", |head| commits[head].0);
            self.ledger.record(account, hand_in(Source::WorkingTree, digest, HandedIn::default()));
            self.ledger.account_mut(account).history = Some(Box::new(history));
        }
    }

    /// Grades the class, and starts a new download that contains nothing yet.
    fn next_download(&mut self) {
        self.grade();
        self.ledger.download += 1;
        for account in self.ledger.accounts.values_mut() {
            account.hand_ins.values_mut().for_each(|hand_in| hand_in.is_present = false);
        }
    }

    /// Reads and runs everything that the grades need.
    fn grade(&mut self) -> Decision {
        self.policy.students = Students::new(self.students.clone());
        loop {
            let decision = decide(&self.ledger, &self.policy);
            if decision.grades.iter().all(|grade| grade.needs.is_empty()) {
                for grade in &decision.grades {
                    self.ledger.record_basis(&self.students[grade.student], grade);
                }
                return decision;
            }
            for need in decision.grades.iter().flat_map(|grade| &grade.needs) {
                match need {
                    Need::Commit { account, commit, folder, branch } => {
                        let unread =
                            self.ledger.unread_commit(account, commit, folder, branch.clone());
                        let read = hand_in(unread.source, commit, unread.handed_in);
                        self.ledger.record(account, read);
                    }
                    Need::Run { hand_in, digest, .. } => {
                        let results = &mut self.ledger.account_mut(&hand_in.account).results;
                        results.insert(digest.clone(), test_result(self.status));
                    }
                    Need::Reading { .. } => unreachable!("every hand-in has one reading"),
                }
            }
        }
    }
}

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
    ("taken over without work", |class| {
        class.students.truncate(1);
        class.students[0].earlier_score = Some(Score { points: 1.0, of: 1.0 });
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

#[test]
fn question_ids_never_change() {
    let cases = [CLASS_CASES, UPLOAD_CASES, TIME_CASES, REPOSITORY_CASES].concat();
    let actual: String = cases.iter().map(|(name, set_up)| stored_keys(name, *set_up)).collect();
    assert!(actual == include_str!("fixtures/question_ids.txt"), "the keys are now:\n{actual}");
}
