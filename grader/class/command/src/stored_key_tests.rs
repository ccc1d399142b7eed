//! Pins the IDs of the questions about rosters, uploads, test runs and exports, and the hashes in
//! the journal. The ledger's own questions are pinned in
//! `grader/class/ledger/tests/rules/question_ids.rs`.
//!
//! Graded classes contain these keys. If this test fails, their answers no longer apply. Fix the
//! code, and do not update `fixtures/stored_keys.txt`. Only add lines for new keys.

use std::fs;
use std::ops::Deref;
use std::process::Command;

use class_ledger::doubt::id_of;
use grader_core::plan::TestPlan;
use grader_core::plan::scoring::ScoringRules;
use grader_core::plan::submission::Source;
use reports::class::{Class, Row, Status};
use reports::{Report, TestVerdict};

use crate::class::{DecidedClass, LoadedClass, TestInfo};
use crate::exit::{Result, Stop};
use crate::folders::ReportFolders;
use crate::histories::fake_examiner::{
    FakeExaminer, FakeRuns, library_source, parse_plan, run_plan,
};
use crate::journal::{self, JournalEntry};
use crate::plan::ClassPlan;
use crate::redaction::PathRedactor;
use crate::tests::test_folder::TestFolder;
use crate::writer::ReportWriter;

const LATE_RULES: &str =
    "[late]\ndue = '2026-03-01 12:00'\ntime-zone = 'UTC'\npenalty = 12.5\ndays = 3\n";

const GRADEBOOK_HEADINGS: &str = "Student,ID,SIS Login ID,Section,Lab (1)\nPoints Possible,,,,2\n";

/// Adds a problem to the test runs if the submission's `lib.rs` names the problem.
struct TroubledExaminer;

impl FakeRuns for TroubledExaminer {
    fn question_about_failure(&self) -> Option<String> {
        Some("Is the interpreter installed?".to_owned())
    }

    fn report(&self, source: &Source, plan: &TestPlan) -> Result<Report> {
        let library = fs::read_to_string(source.path().join("src/lib.rs")).expect("a library");
        let mut report = FakeExaminer.report(source, plan)?;
        let tests = &mut report.suites[0].tests;
        match library.as_str() {
            "// broken" => return Err(Stop::does_not_build("broken")),
            "// undetermined" => {
                tests[0].verdict = TestVerdict::Undetermined;
                tests[0].errors = 1;
            }
            "// disputed" => {
                tests[0].second_opinion.get_or_insert_default().passed = 1;
                tests[1].second_opinion.get_or_insert_default();
            }
            _ => {}
        }
        Ok(report)
    }
}

/// A temporary folder with a download in `class`, and the other files of a course.
struct Course(TestFolder);

impl Deref for Course {
    type Target = TestFolder;

    fn deref(&self) -> &TestFolder {
        &self.0
    }
}

impl Course {
    /// Adds a package to the download. Packages with different `version`s have different digests.
    fn add_package(&self, folder: &str, version: usize) {
        self.write_package(&format!("class/{folder}"), 2, version);
    }

    /// Parses `args`, in which `@` stands for the course's folder.
    fn plan(&self, args: &str) -> ClassPlan {
        let mut args = format!("@/class s --count 1 --seed 1 {args}");
        for (flag, file) in [("--list", "list.csv"), ("--exceptions", "exceptions.csv")] {
            if self.path(file).exists() {
                args = format!("{args} {flag} @/{file}");
            }
        }
        parse_plan(&args, self.root(), &self.path("grader.toml")).expect("a plan")
    }

    /// Computes the grades without running tests.
    fn decide(&self, args: &str) -> DecidedClass {
        let class = LoadedClass::load(self.plan(args), false).expect("a class");
        let mut grades = journal::read_grades(&class.plan.out_folder).expect("a journal");
        class
            .decide(&mut grades, TestInfo { full_score: 2.0, suites: &[], can_run: true })
            .expect("grades")
    }

    /// Returns the IDs of the roster's questions and of all doubts. Each ID of a doubt is followed
    /// by its IDs in earlier releases.
    fn question_ids(&self, args: &str) -> Vec<String> {
        let class = self.decide(args);
        let questions = class.roster.members.iter().flat_map(|member| &member.questions);
        let mut ids: Vec<String> = questions.map(|question| question.id.clone()).collect();
        for doubt in class.decision.grades.iter().flat_map(|grade| &grade.doubts) {
            ids.push([std::slice::from_ref(&doubt.id), &doubt.former_ids].concat().join("/"));
        }
        ids
    }

    /// Grades the class, and returns the IDs of the questions in its summary.
    fn grade(&self, args: &str) -> Vec<String> {
        let plan = self.plan(args);
        let out = plan.out_folder.clone();
        run_plan(plan, &TroubledExaminer).expect("graded");
        let rows = Class::read(&out).expect("a summary").submissions;
        rows.into_iter().flat_map(|row| row.questions).map(|question| question.id).collect()
    }

    fn ids_after_running(&self, library: &str) -> Vec<String> {
        self.add_package("ann", 1);
        self.write("class/ann/src/lib.rs", library);
        self.grade("");
        self.question_ids("")
    }

    /// Exports two students to a gradebook that contains the given grades.
    fn export(&self, version: usize, [ann, bob]: [&str; 2]) -> Vec<String> {
        self.add_package("leeann_501_9001_raft", version);
        self.add_package("ohmbob_502_9002_raft", version + 1);
        let lines = format!("Ann Lee,501,a,A,{ann}\nBob Ohm,502,b,A,{bob}\n");
        self.write("list.csv", &format!("{GRADEBOOK_HEADINGS}{lines}"));
        self.grade("--export canvas --assignment 1")
    }

    /// Grades `lab1`, in which `ann` uses a grace day and `bob` is under review. Returns the
    /// question IDs of `student` in the next lab.
    fn ids_after_lab(&self, first_args: &str, student: &str) -> Vec<String> {
        self.write("grader.toml", &format!("{LATE_RULES}grace-days = 2\n"));
        self.write("exceptions.csv", "id,submitted\nann,2026-03-01 13:00\n");
        self.add_package("ann", 1);
        self.add_package("bob", 2);
        self.write("class/bob/src/lib.rs", "// undetermined");
        self.grade(&format!("--out @/lab1 --earlier none {first_args}"));
        fs::remove_dir_all(self.path("class")).expect("removed");
        self.add_package(student, 3);
        self.write("exceptions.csv", &format!("id,submitted\n{student},2026-03-01 13:00\n"));
        self.question_ids("--earlier @/lab1")
    }

    fn git(&self, args: &str) -> String {
        let mut git = Command::new("git");
        git.current_dir(self.path("class/ann")).args(args.split(' '));
        git.env("GIT_CONFIG_NOSYSTEM", "1").env("GIT_CONFIG_GLOBAL", "/dev/null");
        for role in ["AUTHOR", "COMMITTER"] {
            for (field, value) in [("NAME", "a"), ("EMAIL", "a"), ("DATE", "1772000000 +0000")] {
                git.env(format!("GIT_{role}_{field}"), value);
            }
        }
        let output = git.output().expect("git");
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).expect("text")
    }

    /// Returns the hash that the journal stores for the penalty and the exception of each row.
    fn adjustment_hashes(&self) -> Vec<String> {
        let class = self.decide("");
        let mut hashes = Vec::new();
        for grade in &class.decision.grades {
            let writer = ReportWriter {
                maximum: None,
                scoring: &ScoringRules::default(),
                html: false,
                folders: &ReportFolders::prepare(&self.path("reports")).expect("a folder"),
                full_score: 2.0,
                adjustment: &grade.adjustment,
                is_provisional: false,
                overrules_real_clock: false,
                charges_unsafe_runs: false,
                time_zone: None,
                redactor: &PathRedactor::new([]),
            };
            let row = Row { status: Status::NoSubmission, ..Row::new("ann") };
            let mut entry = JournalEntry::new("ann", "a", row);
            writer.rescore_and_write(&mut entry, "").expect("written");
            hashes.push(entry.marked[16..].to_owned());
        }
        hashes
    }
}

/// The name of a kind of key, and a function that creates a class and returns its keys.
type Case = (&'static str, fn(&Course) -> Vec<String>);

const ROSTER_CASES: &[Case] = &[
    ("upload of nobody", |course| {
        course.add_package("leeann_501_9001_raft", 1);
        course.add_package("ohmbob_502_9002_raft", 2);
        course.write("list.csv", "id,name\n501,Ann Lee\n");
        course.question_ids("")
    }),
    ("two uploads of one student", |course| {
        course.add_package("ann", 1);
        course.add_package("zed", 2);
        course.write("list.csv", "id\nann\n");
        let owner_question = course.question_ids("").remove(0);
        course.question_ids(&format!("--answer {owner_question}=ann"))
    }),
    ("partner", |course| {
        course.add_package("ann", 1);
        course.write("list.csv", "id,group\nann,Owls\nbob,owls\n");
        course.question_ids("")
    }),
    ("group without a list", |course| {
        course.add_package("team3_501_9001_raft", 1);
        course.question_ids("")
    }),
    ("skipped file", |course| {
        course.add_package("ann", 1);
        course.write("class/bob.pdf", "report");
        course.write("list.csv", "id\nann\nbob\n");
        course.question_ids("")
    }),
];

const UPLOAD_CASES: &[Case] = &[
    ("several packages", |course| {
        course.add_package("ann/a", 1);
        course.add_package("ann/b", 2);
        course.question_ids("")
    }),
    ("package and backup", |course| {
        course.add_package("ann/new", 1);
        course.add_package("ann/old", 2);
        course.question_ids("")
    }),
    ("several submissions", |course| {
        course.add_package("leeann_501_9001_raft", 1);
        course.add_package("leeann_501_9002_other", 2);
        course.question_ids("")
    }),
    ("files with one name", |course| {
        course.add_package("bob", 1);
        course.write("class/leeann_501_9001_raft.py", "import a\n");
        course.write("class/leeann_501_9002_raft-1.py", "import b\n");
        course.question_ids("")
    }),
    ("untested file", |course| {
        course.add_package("ann/raft", 1);
        course.write("class/ann/old/lib.rs", &library_source(2, 2));
        course.question_ids("")
    }),
    ("no work", |course| {
        course.add_package("bob", 1);
        course.write("class/ann/data.bin", "\0\0");
        course.write("class/leecyd_503_9003_report.pdf", "%PDF-1.4");
        course.question_ids("")
    }),
    ("unreadable archive", |course| {
        course.add_package("bob", 1);
        course.write("class/ann.zip", "not an archive");
        course.question_ids("")
    }),
    ("unreadable commit", |course| {
        course.write("grader.toml", LATE_RULES);
        course.add_package("ann", 1);
        course.git("init -q --object-format=sha1");
        course.git("add .");
        course.git("commit -q -m work");
        let blob = course.git("rev-parse HEAD:src/lib.rs");
        let object = format!("class/ann/.git/objects/{}/{}", &blob[..2], blob[2..].trim());
        fs::remove_file(course.path(&object)).expect("removed");
        course.question_ids("")
    }),
    ("skeleton among the tests", |course| {
        course.write("grader.toml", "[go]\ntests = 'tests'\n");
        course.write("tests/go.mod", "module lab\n");
        course.write("tests/raft_test.go", "package raft\n\nfunc TestA(t *testing.T) {}\n");
        course.write("tests/raft.go", "package raft\n\nfunc A() {\n\t// Your code here.\n}\n");
        let doubts = crate::policy::skeleton_doubts(&course.plan(""));
        doubts.into_iter().map(|doubt| doubt.id).collect()
    }),
];

const GRADING_CASES: &[Case] = &[
    ("does not start", |course| course.ids_after_running("// broken")),
    ("no verdict", |course| course.ids_after_running("// undetermined")),
    ("disputed", |course| course.ids_after_running("// disputed")),
    ("earlier lab is under review", |course| course.ids_after_lab("", "bob")),
    ("earlier lab is unfinished", |course| course.ids_after_lab("--only bob", "cyd")),
    ("earlier lab has other students", |course| course.ids_after_lab("", "cyd")),
    ("one foreign grade", |course| course.export(1, ["1", ""])),
    ("many foreign grades", |course| course.export(1, ["1", "1"])),
];

const JOURNAL_CASES: &[Case] = &[
    ("problem keys in the ledger", |course| {
        course.add_package("a/one", 1);
        course.add_package("a/two", 2);
        course.add_package("b/raft", 1);
        course.write("class/b/old/lib.rs", &library_source(2, 2));
        course.write("class/c/data.bin", "\0\0");
        course.write("class/d.zip", "not an archive");
        course.add_package("leeann_501_9001_raft", 1);
        course.add_package("leeann_501_9002_other", 2);
        course.write("class/ohmbob_502_9003_raft.py", "import a\n");
        course.write("class/ohmbob_502_9004_raft-1.py", "import b\n");
        course.write("class/leecyd_503_9005_report.pdf", "%PDF-1.4");
        let ledger = course.decide("").state.ledger;
        let mut keys = Vec::new();
        for hand_in in ledger.hand_ins(ledger.accounts.keys()) {
            let reading = &hand_in.readings[0];
            for doubt in reading.doubts.iter().chain(reading.which_work.as_deref()) {
                keys.extend(doubt.problem_key.clone());
                keys.extend(doubt.choices.iter().filter_map(|choice| choice.key.clone()));
            }
        }
        keys.iter().filter(|key| !key.is_empty()).map(|key| id_of(&[key])).collect()
    }),
    ("penalties", |course| {
        course.write("grader.toml", LATE_RULES);
        for name in ["a", "b", "c", "d", "ann_LATE_501_9001_a", "bob_LATE_502_9002_a"] {
            course.add_package(name, 1);
        }
        let lines = "a,2026-03-01 11:00,\nb,2026-03-02 13:00:05,\nc,2026-03-09 13:00,";
        course.write("exceptions.csv", &format!("id,submitted,due\n{lines}\n502,,+1 day\n"));
        course.adjustment_hashes()
    }),
    ("grace days", |course| {
        course
            .write("grader.toml", &format!("{LATE_RULES}grace-days = 1\n[class]\nearlier = []\n"));
        for name in ["a", "b", "c"] {
            course.add_package(name, 1);
        }
        course.write("class/c/src/lib.rs", &library_source(0, 1));
        let lines = "a,2026-03-01 13:00\nb,2026-03-03 13:00\nc,2026-03-01 13:00\n";
        course.write("exceptions.csv", &format!("id,submitted\n{lines}"));
        course.grade("");
        course.adjustment_hashes()
    }),
    ("exceptions", |course| {
        for name in ["a", "b", "c", "ann_LATE_501_9001_a"] {
            course.add_package(name, 1);
        }
        course.write("class/d/notes.pdf", "%PDF-1.4");
        let lines = "a,1,,ill\nb,,-0.5,\nc,,,it's é\nd,,1,\n";
        course.write("exceptions.csv", &format!("id,points,bonus,reason\n{lines}"));
        course.adjustment_hashes()
    }),
];

#[test]
fn question_ids_and_journal_hashes_match_the_recorded_values() {
    let mut lines = Vec::new();
    for (name, find_keys) in [ROSTER_CASES, UPLOAD_CASES, GRADING_CASES, JOURNAL_CASES].concat() {
        let course = Course(TestFolder::create());
        course.write("grader.toml", "");
        let keys = find_keys(&course);
        assert!(!keys.is_empty(), "`{name}` has no key");
        lines.push(format!("{name}: {}\n", keys.join(", ")));
    }
    let actual = lines.concat();
    assert!(actual == include_str!("fixtures/stored_keys.txt"), "the keys are now:\n{actual}");
}
