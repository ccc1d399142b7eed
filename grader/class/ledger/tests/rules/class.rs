//! Builds a small class for one example, and grades it with simulated readers and tests.

use class_late_work::lateness::Late;
use class_ledger::decide;
use class_ledger::decide::Decision;
use class_ledger::grade::Need;
use class_ledger::hand_in::{HandIn, HandInId, Reading, Source, Work, WorkKind};
use class_ledger::history::{Commit, History};
use class_ledger::ledger::{Ledger, TestResult};
use class_ledger::policy::{Policy, Student, Students, SubmissionStatus};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, ZonedDateTime};
use reports::class::{HandedIn, Status};
use reports::score::Scheme;
use serde_json::json;

/// Returns the time `hour` hours after the deadline.
pub(crate) fn time(hour: i64) -> Timestamp {
    "2026-03-01T12:00:00Z".parse::<Timestamp>().expect("a time") + SignedDuration::from_hours(hour)
}

pub(crate) fn zoned(hour: i64) -> ZonedDateTime {
    time(hour).to_zoned_datetime(TimeZone::UTC)
}

pub(crate) fn at(hour: i64) -> HandedIn {
    HandedIn { time: Some(time(hour)), ..HandedIn::default() }
}

pub(crate) fn hand_in(source: Source, digest: &str, handed_in: HandedIn) -> HandIn {
    let kind = match digest {
        "starter" => WorkKind::Starter,
        "empty" => WorkKind::Missing("no package".to_owned()),
        _ => WorkKind::Solution,
    };
    let works = vec![Work { digest: digest.to_owned(), kind, ..Work::default() }];
    let readings = vec![Reading { works, ..Reading::default() }];
    HandIn { source, handed_in, readings, ..HandIn::default() }
}

/// Returns the result of the only test, which fails if `digest` starts with "bad". The result has
/// no test runs if `status` is a failure.
fn test_result(status: Status, digest: &str) -> TestResult {
    let fails = digest.starts_with("bad");
    let test = json!({
        "test": "s/one", "weight": 1, "verdict": if fails { "fail" } else { "pass" }, "planned": 1,
        "runs": 1, "failed": u64::from(fails), "errors": 0,
    });
    let suite = serde_json::from_value(json!({"suite": "s", "tests": [test]})).expect("counts");
    let counts = if status == Status::Graded { vec![suite] } else { Vec::new() };
    TestResult { status, counts, questions: Vec::new(), dispute_key: None }
}

/// A class with the students `ann` and `bob`. Work loses 10 % a day, and is accepted for 3 days.
pub(crate) struct Class {
    pub(crate) ledger: Ledger,
    pub(crate) policy: Policy,
    pub(crate) students: Vec<Student>,
    /// The status of every test result.
    pub(crate) status: Status,
}

impl Class {
    pub(crate) fn new() -> Self {
        let policy = Policy {
            scheme: Scheme::default(),
            full_score: 1.0,
            late: Late::new(Some(zoned(0)), Some(3), Some(10.0)).expect("valid"),
            grace_days: None,
            grace_days_per_lab: None,
            maximum: None,
            has_hand_graded_column: false,
            has_group_roster: false,
            has_late_report: false,
            download_doubt: None,
            groups_doubt: None,
            counts: None,
            branch: None,
            staff: Vec::new(),
            zone: TimeZone::UTC,
            now: time(500),
            downloaded: None,
            takes_runs: true,
            accepts_missing: false,
            doubts: Vec::new(),
            students: Students::default(),
        };
        let students = ["ann", "bob"].map(|id| Student {
            id: id.to_owned(),
            accounts: vec![id.to_owned()],
            listed_as: Some(id.to_owned()),
            ..Student::default()
        });
        let ledger = Ledger { invocation: 1, ..Ledger::default() };
        Self { ledger, policy, students: students.into(), status: Status::Graded }
    }

    pub(crate) fn each_student(&mut self, change: impl Fn(&mut Student)) {
        self.students.iter_mut().for_each(change);
    }

    /// Records the same hand-in for both students.
    pub(crate) fn record(&mut self, source: Source, digest: &str, handed_in: HandedIn) {
        let hand_in = hand_in(source, digest, handed_in);
        self.ledger.record("ann", hand_in.clone());
        self.ledger.record("bob", hand_in);
    }

    pub(crate) fn upload(&mut self, digest: &str, handed_in: HandedIn) {
        self.record(Source::default(), digest, handed_in);
    }

    /// Records an upload of one student, which has its own file name.
    pub(crate) fn upload_by(&mut self, account: &str, digest: &str, hour: i64) {
        let source = Source::Upload { name: hour.to_string(), attempt: 0, serial: 0 };
        self.ledger.record(account, hand_in(source, digest, at(hour)));
    }

    /// Gives the answer `choice` to the first doubt of the first student that offers it.
    pub(crate) fn answer(&mut self, choice: &str) {
        let grade = self.grade().grades.remove(0);
        let doubt = grade.doubts.iter().find(|doubt| doubt.position(choice).is_some());
        self.ledger.answers.insert(doubt.expect("a doubt").id.clone(), choice.to_owned());
    }

    /// Puts `members` into the group `name`. Adds the members who are not in the class yet.
    pub(crate) fn group(&mut self, name: &str, members: &[&str]) {
        for id in members {
            if self.students.iter().all(|student| student.id != *id) {
                let id = (*id).to_owned();
                self.students.push(Student {
                    listed_as: Some(id.clone()),
                    id,
                    ..Student::default()
                });
            }
        }
        for student in self.students.iter_mut().filter(|student| members.contains(&&*student.id)) {
            student.group_name = Some(name.to_owned());
            student.accounts = members.iter().map(|id| (*id).to_owned()).collect();
            student.accounts.sort_by_key(|account| *account != student.id);
        }
    }

    /// Grades the class, and returns the first student and the student's hand-in with `digest`.
    fn find(&mut self, digest: &str) -> (Student, HandInId) {
        self.grade();
        let student = self.policy.students[0].clone();
        for (account, content) in self.ledger.accounts_of(&student) {
            if let Some((key, _)) =
                content.hand_ins.iter().find(|(_, other)| other.work().digest == digest)
            {
                return (student.clone(), HandInId { account: account.clone(), key: key.clone() });
            }
        }
        panic!("no hand-in has the digest {digest}")
    }

    pub(crate) fn rule_use(&mut self, digest: &str) {
        let (student, id) = self.find(digest);
        self.ledger.rule_use(&student, &id, time(0));
    }

    pub(crate) fn rule_ignore(&mut self, digest: &str) {
        let (student, id) = self.find(digest);
        self.ledger.rule_ignore(&student, &id, time(0));
    }

    pub(crate) fn withdraw_rulings(&mut self) {
        assert!(self.ledger.withdraw(time(0), |_| true));
    }

    /// Records an upload whose time is only in the list.
    pub(crate) fn listed_upload(&mut self, digest: &str, hour: i64) {
        self.upload(digest, HandedIn::default());
        self.each_student(|student| student.listing.submitted = Some(zoned(hour)));
    }

    pub(crate) fn set_status(&mut self, change: impl Fn(&mut SubmissionStatus)) {
        let mut status = SubmissionStatus { platform: "Moodle", ..SubmissionStatus::default() };
        change(&mut status);
        self.each_student(|student| student.listing.status = Some(status.clone()));
    }

    pub(crate) fn repair(&mut self, original: &str, digest: &str) {
        let source = Source::Repair {
            name: "fix".to_owned(),
            original: original.to_owned(),
            settles: Vec::new(),
        };
        self.record(source, digest, HandedIn::default());
    }

    /// Gives both students a repository with one branch. `commits` contains the ID and the hour of
    /// each commit, newest first. The ID is also the digest of the commit's files.
    pub(crate) fn clone_repository(
        &mut self,
        commits: &[(&str, i64)],
        change: impl Fn(&mut History),
    ) {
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
                    committer: account.to_owned(),
                    committer_email: account.to_owned(),
                    tree: id.to_owned(),
                    parents: (index + 1..commits.len()).take(1).collect(),
                    is_squash: false,
                });
            }
            change(&mut history);
            let digest = history.head.map_or("files", |head| commits[head].0);
            let files = hand_in(Source::WorkingTree, digest, HandedIn::default());
            self.ledger.record(account, HandIn { head: Some(digest.to_owned()), ..files });
            self.ledger.account_mut(account).history = Some(Box::new(history));
        }
    }

    /// Grades the class, and starts a new download that contains nothing yet.
    pub(crate) fn next_download(&mut self) {
        self.grade();
        self.ledger.invocation += 1;
        for account in self.ledger.accounts.values_mut() {
            account.hand_ins.values_mut().for_each(|hand_in| hand_in.is_present = false);
        }
    }

    /// Reads and runs everything that the grades need.
    pub(crate) fn grade(&mut self) -> Decision {
        self.ledger.identify_download();
        let teams: Vec<&[String]> =
            self.students.iter().map(|student| &student.accounts[..]).collect();
        self.ledger.add_download("download.zip", time(0), &teams);
        self.policy.students = self.ledger.assign_teams(self.students.clone(), true);
        loop {
            let decision = decide(&self.ledger, &self.policy);
            if decision.grades.iter().all(|grade| grade.needs.is_empty()) {
                for grade in &decision.grades {
                    self.ledger.record_basis(&self.students[grade.student], grade);
                }
                self.ledger.confirm_groups(&self.policy.students, &decision.grades);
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
                        results.insert(digest.clone(), test_result(self.status, digest));
                    }
                    Need::Reading { .. } => unreachable!("every hand-in has one reading"),
                }
            }
        }
    }
}
