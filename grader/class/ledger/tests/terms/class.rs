//! A class that sees a story through a ledger. Its readers and its tests are simulated.

use class_late_work::lateness::Late;
use class_ledger::branch_answer::BranchAnswer;
use class_ledger::decide;
use class_ledger::doubt::ACCEPT;
use class_ledger::grade::{Grade, Need};
use class_ledger::hand_in::{HandIn, HandInId, Reading, Source, Work, WorkKind};
use class_ledger::history::{Branch, Commit, History};
use class_ledger::ledger::{Ledger, TestResult};
use class_ledger::policy::{Group, Policy, Student, Students, SubmissionStatus};
use jiff::ZonedDateTime;
use jiff::tz::TimeZone;
use reports::TestVerdict;
use reports::class::{HandedIn, Question, Status};
use reports::counts::SuiteCounts;
use serde_json::json;

use super::events::{Download, END, Twist, WrongDownload};
use super::story::{
    BRANCH, LAST_DAY, Platform, STAFF, Settings, TESTS, Team, Term, Upload, Version, time,
};

static RESULTS: std::sync::LazyLock<Vec<TestResult>> =
    std::sync::LazyLock::new(|| (0..=TESTS).map(result).collect());

#[derive(Clone)]
pub(super) struct Class<'a> {
    term: &'a Term,
    is_shuffled: bool,
    ledger: Ledger,
    policy: Policy,
    /// The instructor's repairs so far, each with its account.
    repairs: Vec<(String, HandIn)>,
    pub(super) grades: Vec<Grade>,
}

/// What the instructor can do about a question.
pub(super) enum Answer {
    /// Paste the line with this choice for the doubt with this id.
    Paste(String, String),
    /// Give this hour as `submitted` in the exceptions.
    StateTime(i64),
    /// Find out that the late upload at this place came at this hour.
    LearnTime(usize, i64),
    /// Download again, and get work that passes every test.
    DownloadAgain,
    /// Pass the download that has the newest known upload of every account.
    PassNewestDownload,
    AcceptMissing,
}

fn zoned(hour: i64) -> ZonedDateTime {
    time(hour).to_zoned_datetime(TimeZone::UTC)
}

fn result(passes: usize) -> TestResult {
    let test = |at: usize| {
        let verdict = if at < passes { TestVerdict::Pass } else { TestVerdict::Fail };
        json!({
            "test": format!("s/{at}"), "weight": 1, "verdict": verdict, "planned": 1, "runs": 1,
            "failed": u64::from(at >= passes), "errors": 0,
        })
    };
    let suite = json!({"suite": "s", "tests": (0..TESTS).map(test).collect::<Vec<_>>()});
    let counts: SuiteCounts = serde_json::from_value(suite).expect("counts");
    TestResult {
        status: Status::Graded,
        counts: vec![counts],
        questions: Vec::new(),
        dispute_key: None,
    }
}

/// The digest says how many tests the work passes, which only the simulated tests read.
fn digest(version: Version) -> String {
    format!("{} {}", version.passes, version.number)
}

fn hand_in(source: Source, version: Version, handed_in: HandedIn) -> HandIn {
    let kind = if version.number == 0 { WorkKind::Starter } else { WorkKind::Solution };
    let works = vec![Work { digest: digest(version), kind, ..Work::default() }];
    HandIn {
        source,
        handed_in,
        readings: vec![Reading { works, ..Reading::default() }],
        ..HandIn::default()
    }
}

/// Returns `upload` as the download from `platform` shows it.
fn upload_on(platform: Platform, upload: Upload, attempt: u64) -> HandIn {
    let mut facts = HandedIn::default();
    let mut name = upload.hour.to_string();
    let mut serial = 0;
    match platform {
        Platform::Canvas => {
            facts.is_late = Some(upload.hour > 0);
            serial = (upload.hour + 1000) as u64;
        }
        Platform::Moodle => name.clear(),
        _ => facts.time = Some(time(upload.hour)),
    }
    let source = Source::Upload { name, attempt, serial };
    HandIn { content: Some(digest(upload.version)), ..hand_in(source, upload.version, facts) }
}

/// The clone of the repository of `team` at `hour`, if there is one.
fn clone(team: &Team, name: &str, hour: i64) -> Option<History> {
    let tips = team.branches_at(hour);
    let mut is_there = vec![false; team.commits.len()];
    for tip in tips.values() {
        is_there[*tip] = true;
    }
    for at in (0..is_there.len()).rev().collect::<Vec<_>>() {
        team.commits[at].parents.iter().for_each(|parent| is_there[*parent] |= is_there[at]);
    }
    let order: Vec<usize> = (0..is_there.len()).rev().filter(|at| is_there[*at]).collect();
    let place = |at: &usize| order.iter().position(|other| other == at).expect("in the clone");
    let commit = |at: &usize| {
        let commit = &team.commits[*at];
        let email = if commit.is_by_staff { STAFF } else { name };
        let (committer, committer_email) = commit.committer.unwrap_or((email, email));
        Commit {
            id: at.to_string(),
            time: time(commit.date),
            authored: time(commit.authored),
            author: email.to_owned(),
            email: email.to_owned(),
            committer: committer.to_owned(),
            committer_email: committer_email.to_owned(),
            tree: format!("{} {}", commit.version.number, commit.notes),
            parents: commit.parents.iter().map(place).collect(),
            is_squash: commit.is_squash,
        }
    };
    let head = place(tips.get("main")?);
    let commits = order.iter().map(commit).collect();
    let mut history =
        History { name: name.to_owned(), commits, head: Some(head), ..History::default() };
    let is_merged = history.ancestors(head);
    for (name, tip) in &tips {
        let tip = place(tip);
        let is_copy =
            |at: &usize| is_merged[*at] && history.commits[*at].tree == history.commits[tip].tree;
        let copied_by = (0..tip).rev().find(is_copy).filter(|_| !is_merged[tip]);
        history.branches.push(Branch { name: (*name).to_owned(), tip, is_tag: false, copied_by });
    }
    history.branches.sort_by_key(|branch| branch.tip);
    Some(history)
}

impl<'a> Class<'a> {
    /// The class after all calls of `term`. If it `is_shuffled`, the students come in the opposite
    /// order, and so do all downloads but the last.
    pub(super) fn after(term: &'a Term, is_shuffled: bool) -> Self {
        let (&(_, last_settings), earlier) = term.calls.split_last().expect("a call");
        let mut earlier = earlier.to_vec();
        if is_shuffled {
            earlier.reverse();
        }
        let mut this = Self {
            term,
            is_shuffled,
            ledger: Ledger::default(),
            policy: policy(last_settings, 0, Students::default()),
            repairs: Vec::new(),
            grades: Vec::new(),
        };
        for (hour, settings) in earlier {
            this.call(Download { hour, is_wrong: false }, settings);
        }
        if let Some(slip) = term.wrong_download {
            this.call(Download { hour: END - 1, is_wrong: true }, last_settings);
            if slip == WrongDownload::Ignored {
                this.ledger.rule_ignore_download(this.ledger.downloads.len() - 1, time(END));
            }
        }
        this.call(Download { hour: END, is_wrong: false }, last_settings);
        for (number, team) in term.teams.iter().enumerate() {
            team.twist.into_iter().for_each(|twist| this.make_ruling(number, twist));
        }
        this
    }

    /// Grades `download` with these `settings`.
    fn call(&mut self, download: Download, settings: Settings) {
        let mut students = self.read(download);
        if self.is_shuffled {
            students.reverse();
        }
        self.ledger.identify_download();
        let teams: Vec<&[String]> = students.iter().map(|student| &student.accounts[..]).collect();
        self.ledger.add_download("download.zip", time(download.hour), &teams);
        for (account, repair) in &self.repairs {
            self.ledger.record(account, repair.clone());
        }
        self.policy = policy(settings, download.hour, self.ledger.assign_teams(students, true));
        self.settle();
        let repairs = self.repairs_at(download.hour);
        self.repairs.extend(repairs);
    }

    /// Makes the ruling of `twist` for every member of the team `number`, and withdraws it again if
    /// the twist says so.
    fn make_ruling(&mut self, number: usize, twist: Twist) {
        let Some(option) = twist.option() else { return };
        let upload = self.term.teams[number].uploads[usize::from(option == "--ignore")];
        let account = format!("t{number}m{}", upload.member);
        let mut hand_ins = self.ledger.accounts[&account].hand_ins.iter();
        let named = hand_ins.find(|(_, hand_in)| hand_in.work().digest == digest(upload.version));
        let id = HandInId { key: named.expect("recorded").0.clone(), account };
        let earlier_rulings = self.ledger.rulings.clone();
        for student in self.policy.students.of_account(&id.account) {
            match option {
                "--use" => self.ledger.rule_use(student, &id, time(END)),
                _ => self.ledger.rule_ignore(student, &id, time(END)),
            }
        }
        self.settle();
        if twist.is_withdrawn() {
            self.ledger
                .withdraw(time(END), |order| earlier_rulings.iter().all(|old| old.order != *order));
            self.settle();
        }
    }

    /// Records `download`, and returns the students as the tables have them at that time.
    fn read(&mut self, download: Download) -> Vec<Student> {
        let hour = download.hour;
        self.ledger.invocation += 1;
        for account in self.ledger.accounts.values_mut() {
            account.history = None;
            account.hand_ins.values_mut().for_each(|hand_in| hand_in.is_present = false);
        }
        let mut students = Vec::new();
        for (number, team) in self.term.teams.iter().enumerate() {
            let repository = format!("t{number}");
            if let Some(history) = clone(team, &repository, hour) {
                let version = team.commits[team.branches_at(hour)["main"]].version;
                let files = hand_in(Source::WorkingTree, version, HandedIn::default());
                self.ledger.record(&repository, files);
                self.ledger.account_mut(&repository).history = Some(Box::new(history));
            }
            for member in 0..team.extensions.len() {
                let student = self.listed_student(number, member, hour);
                let uploads = self.term.uploads_in(download, number, member);
                for (attempt, upload) in uploads.into_iter().enumerate() {
                    let upload = upload_on(self.term.platform, upload, attempt as u64);
                    self.ledger.record(&student.id, upload);
                }
                students.push(student);
            }
        }
        let listed = students.clone();
        for student in &mut students {
            let group = listed.iter().filter(|other| other.group_name == student.group_name);
            let mut names: Vec<String> = group.map(|member| member.id.clone()).collect();
            let is_team = names.len() > 1 && self.term.platform != Platform::Git;
            names.extend(student.group_name.clone());
            names.retain(|name| self.ledger.accounts.contains_key(name));
            names.sort_by_key(|account| *account != student.id);
            let own_accounts = usize::from(names.first() == Some(&student.id));
            let name = student.group_name.clone().expect("every student has a group");
            student.group = is_team.then_some(Group { name, own_accounts });
            student.accounts = names;
        }
        students
    }

    /// Returns a `member` of the team `number` as the list and the exceptions show at `hour`.
    fn listed_student(&self, number: usize, member: usize, hour: i64) -> Student {
        let team = &self.term.teams[number];
        let id = format!("t{number}m{member}");
        let group = self.term.group_at(number, member, hour);
        let mut student = Student {
            listed_as: Some(id.clone()),
            id,
            group_name: Some(format!("t{group}")),
            ..Student::default()
        };
        let extension_hours = team.extensions[member].cast_signed() * 24;
        student.exception.due = (extension_hours > 0).then(|| zoned(extension_hours));
        let Some(upload) = self.term.listed_uploads(number, member, hour).pop() else {
            return student;
        };
        match self.term.platform {
            Platform::Canvas if team.has_stated_times && upload.hour > 0 => {
                student.exception.submitted = Some(zoned(upload.hour));
            }
            Platform::Moodle => {
                student.listing.submitted = Some(zoned(upload.hour));
                student.listing.due =
                    student.exception.due.clone().filter(|_| team.has_stated_times);
                student.listing.status = team.has_stated_times.then(|| SubmissionStatus {
                    is_submitted: true,
                    is_late: upload.hour > extension_hours,
                    has_extension: extension_hours > 0,
                    ..SubmissionStatus::default()
                });
            }
            _ => {}
        }
        student
    }

    /// Decides, reads and runs until nothing more is needed.
    fn settle(&mut self) {
        loop {
            self.grades = decide(&self.ledger, &self.policy).grades;
            let needs: Vec<&Need> = self.grades.iter().flat_map(|grade| &grade.needs).collect();
            if needs.is_empty() {
                break;
            }
            for need in needs {
                match need {
                    Need::Commit { account, commit, folder, branch } => {
                        let team = &self.term.teams[account[1..].parse::<usize>().expect("a team")];
                        let version =
                            team.commits[commit.parse::<usize>().expect("a commit")].version;
                        let unread =
                            self.ledger.unread_commit(account, commit, folder, branch.clone());
                        self.ledger
                            .record(account, hand_in(unread.source, version, unread.handed_in));
                    }
                    Need::Run { hand_in, digest, .. } => {
                        let result =
                            RESULTS[digest[..1].parse::<usize>().expect("a number")].clone();
                        self.ledger
                            .accounts
                            .entry(hand_in.account.clone())
                            .or_default()
                            .results
                            .insert(digest.clone(), result);
                    }
                    Need::Reading { .. } => unreachable!("these uploads can be read in one way"),
                }
            }
        }
        for grade in &self.grades {
            self.ledger.record_basis(&self.policy.students[grade.student], grade);
        }
        self.ledger.confirm_groups(&self.policy.students, &self.grades);
    }

    /// The repairs that the instructor makes after the call at `hour`, of the work that counts.
    fn repairs_at(&self, hour: i64) -> Vec<(String, HandIn)> {
        let repair = |(number, team): (usize, &Team)| {
            let (_, version) = team.repair.filter(|(at, _)| *at == hour)?;
            let grade = self.grades.iter().find(|grade| grade.row == format!("t{number}m0"))?;
            let counted = grade.counted.as_ref().expect("work");
            let source = Source::Repair {
                name: grade.row.clone(),
                original: counted.work.digest.clone(),
                settles: Vec::new(),
            };
            let facts =
                HandedIn { repaired: vec!["src/lib.rs".to_owned()], ..counted.handed_in.clone() };
            Some((counted.hand_in.account.clone(), hand_in(source, version, facts)))
        };
        self.term.teams.iter().enumerate().filter_map(repair).collect()
    }

    /// The answers that `question` offers for `grade`, with those that its text describes.
    pub(super) fn answers(&self, grade: &Grade, question: &Question) -> Vec<Answer> {
        let is_asked = |doubt: &&class_ledger::doubt::Doubt| {
            let is_shared =
                |text: &str| question.text.ends_with(text.rsplit("{}").next().unwrap_or(text));
            let is_open = !self.ledger.answers.contains_key(&doubt.id);
            doubt.id == question.id
                || (is_open && doubt.for_many.as_ref().is_some_and(|many| is_shared(&many.text)))
        };
        let doubt = grade.doubts.iter().find(is_asked).expect("each question has a doubt");
        let pasted = question
            .answers
            .iter()
            .map(|answer| Answer::Paste(doubt.id.clone(), answer.choice.clone()));
        let mut all: Vec<Answer> = pasted.collect();
        if question.text.contains("`submitted`") {
            all.extend([-1, 60, 400].map(Answer::StateTime));
        }
        let own = self.ledger.accounts_of(&self.policy.students[grade.student]);
        let uploads = own.flat_map(|(_, account)| account.hand_ins.values());
        let marked = uploads.filter(|one| one.handed_in.is_late == Some(true)).count();
        let is_marked_late =
            question.text.contains("marks the upload as late, but does not report");
        for place in (0..marked).filter(|_| is_marked_late) {
            all.extend([-1, 60, 400].map(|hour| Answer::LearnTime(place, hour)));
        }
        all.extend(question.text.contains("--accept-missing").then_some(Answer::AcceptMissing));
        let may_download = question.text.contains("download the uploads again");
        all.extend(may_download.then_some(Answer::DownloadAgain));
        let has_newer_download = question.text.contains("pass the newest download");
        all.extend(has_newer_download.then_some(Answer::PassNewestDownload));
        all
    }

    /// The class after `answer` about the student of `grade`.
    pub(super) fn answered(&self, grade: &Grade, answer: &Answer) -> Self {
        let mut this = self.clone();
        let mut students = this.policy.students.to_vec();
        let student = &mut students[grade.student];
        match answer {
            Answer::Paste(id, choice) => {
                let doubt = grade.doubts.iter().find(|doubt| doubt.id == *id).expect("a doubt");
                if let Some(offer) = doubt.branch_answer.as_deref() {
                    let chosen = doubt.line_for(choice).or(doubt.line_for(ACCEPT)).expect("a line");
                    let ruling = BranchAnswer { chosen, ..offer.clone() };
                    this.ledger.branch_answers.insert(ruling.repository.clone(), ruling);
                } else {
                    this.ledger.answers.insert(id.clone(), choice.clone());
                }
            }
            Answer::StateTime(hour) => student.exception.submitted = Some(zoned(*hour)),
            Answer::LearnTime(place, hour) => {
                let accounts = this.ledger.accounts.iter_mut();
                let own =
                    accounts.filter(|(name, _)| student.all_accounts().any(|own| own == *name));
                let hand_ins = own.flat_map(|(_, account)| account.hand_ins.values_mut());
                let mut marked = hand_ins.filter(|one| one.handed_in.is_late == Some(true));
                if let Some(upload) = marked.nth(*place) {
                    upload.handed_in.time = Some(time(*hour));
                }
            }
            Answer::DownloadAgain => {
                for account in student.all_accounts() {
                    let source =
                        Source::Upload { name: "new".to_owned(), attempt: 0, serial: u64::MAX };
                    let version = Version { number: 99, passes: TESTS };
                    this.ledger.record(account, hand_in(source, version, HandedIn::default()));
                }
            }
            Answer::PassNewestDownload => {
                let serial = |hand_in: &HandIn| match hand_in.source {
                    Source::Upload { serial, .. } => Some(serial),
                    _ => None,
                };
                for account in this.ledger.accounts.values_mut() {
                    let newest = account.hand_ins.values().filter_map(|any| serial(any)).max();
                    for upload in account.hand_ins.values_mut().filter(|any| serial(any).is_some())
                    {
                        upload.is_present = serial(upload) == newest;
                    }
                }
            }
            Answer::AcceptMissing => {
                student.accounts.clear();
                student.former_accounts.clear();
                student.group = None;
            }
        }
        this.policy.students = Students::new(students);
        this.settle();
        this
    }
}

fn policy(settings: Settings, hour: i64, students: Students) -> Policy {
    let late = Late::new(Some(zoned(0)), Some(LAST_DAY), Some(settings.penalty as f64));
    Policy {
        scheme: reports::score::Scheme::default(),
        full_score: TESTS as f64,
        late: late.expect("valid"),
        grace_days: Some(settings.grace_days).filter(|days| *days > 0),
        grace_days_per_lab: None,
        maximum: None,
        has_hand_graded_column: false,
        has_group_roster: false,
        has_late_report: false,
        download_doubt: None,
        groups_doubt: None,
        counts: settings.counts,
        branch: settings.names_branch.then(|| BRANCH.to_owned()),
        staff: Vec::from_iter(settings.names_staff.then(|| STAFF.to_owned())),
        zone: TimeZone::UTC,
        now: time(hour.max(500)),
        downloaded: None,
        takes_runs: true,
        accepts_missing: false,
        doubts: Vec::new(),
        students,
    }
}
