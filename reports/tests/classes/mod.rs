//! Hand-written sample classes for the tests of the class reports.

#![allow(dead_code, reason = "each test takes what it needs")]

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use protocol::Clock;
use reports::class::survey::Survey;
use reports::class::{
    Answer, Class, FlakyTest, Line, List, Question, Row, SCHEMA, Status, SuiteScore, TestCounts,
    Topic,
};
use reports::score::{Flaky, Score};
use reports::{Seed, Tool, replay};

use crate::fixtures::{flaky_report, unsafe_and_slow_report};

/// Returns the row of a submission that has `points` out of 33 points.
pub(crate) fn submission_row(id: &str, points: f64, status: Status, reason: Option<&str>) -> Row {
    let score = Score { points, of: 33.0 };
    let graded = status == Status::Graded;
    Row {
        hand_graded: None,
        provisional: None,
        questions: Vec::new(),
        is_outdated: false,
        unrounded: None,
        handed_in: reports::class::HandedIn::default(),
        id: id.into(),
        name: None,
        columns: BTreeMap::new(),
        path: format!("/class/{id}"),
        status,
        reason: reason.map(str::to_owned),
        score,
        earned: None,
        days_late: None,
        grace: None,
        hand_ins: Vec::new(),
        suites: if graded { vec![SuiteScore { suite: "part1".into(), score }] } else { Vec::new() },
        tests: if graded {
            TestCounts { pass: points as u64, flaky: 1, fail: 2, ..TestCounts::default() }
        } else {
            TestCounts::default()
        },
        runs: if graded { 660 } else { 0 },
        failed_runs: 0,
        flaky: Vec::new(),
        confinement: None,
        notes: Vec::new(),
        wall_s: 12.345,
        reports: id.into(),
    }
}

/// Returns a class of four submissions that exercises the different parts of the class summary.
pub(crate) fn sample_class() -> Class {
    let mut ann = submission_row("ann", 33.0, Status::Graded, None);
    ann.name = Some("Ann, \"A.\"".into());
    ann.columns.insert("email".into(), "ann@example.org".into());
    ann.flaky = vec![FlakyTest { test: "part1/re-election".into(), failure_rate: 0.125 }];
    let reason = "`raft` in /class/bob does not build: mismatched types, which is a line that is a \
               good deal longer than a window is wide, so that it has to be broken somewhere";
    Class {
        maximum: None,
        time_zone: None,
        assignment: None,
        list: None,
        schema: SCHEMA.into(),
        tool: Tool { name: "grader".into(), version: "0.1.0".into(), commit: None },
        seed: Seed(u64::MAX),
        clock: Clock::Sim,
        count: 20,
        flaky: Flaky::AtLeast(18),
        unmatched: 0,
        waiting: 1,
        submissions: vec![
            ann,
            submission_row("bob", 0.0, Status::DoesNotBuild, Some(reason)),
            submission_row("=cmd()", 16.5, Status::Graded, None),
            submission_row(
                "dee\u{1b}[31m",
                0.0,
                Status::NoSubmission,
                Some("there is \u{1b}[5mno package"),
            ),
        ],
    }
}

/// Builds the `Survey` of `class` from sample reports. The student `ann` gets one report, and all
/// other students get a second report.
pub(crate) fn sample_survey(class: &Class) -> Survey {
    Survey::from_class(class, |row| {
        Some(if row.id == "ann" { flaky_report() } else { unsafe_and_slow_report() })
    })
}

/// A name with characters that have a special meaning in URLs, in HTML and in a shell.
pub(crate) const SPECIAL_NAME: &str = "it's #1? 50%25 \"é\" <b>&amp; $(echo x) `y` !z \\ a:b";

/// Returns a question with the given choices. The command line of each answer prints its own
/// arguments, one per line.
pub(crate) fn question(id: &str, topic: Topic, choices: &[&str]) -> Question {
    let answer = |choice: &&str| Answer {
        choice: (*choice).to_owned(),
        meaning: format!("grade {choice}"),
        line: replay::line(["printf", "%s\\n", "--answer", &format!("{id}={choice}")]),
        ..Answer::default()
    };
    let (id, text) = (id.to_owned(), "Which work counts?".to_owned());
    let answers = choices.iter().map(answer).collect();
    Question { id, topic, text, answers, files: Vec::new(), is_tentative: false }
}

/// Returns a class with `count` submissions and `count` questions. Writes the related files into
/// `root`, and the reports into `root/grades`.
///
/// The first question is about files with special characters in their names, and the second asks
/// which student owns an upload. All other submissions share the third question, and from the
/// fourth on each also has a question about a commit.
pub(crate) fn class_with_questions(root: &Path, count: usize) -> Class {
    let write = |path: &str, text: &str| {
        let file = root.join(path);
        fs::create_dir_all(file.parent().expect("a folder")).expect("made");
        fs::write(&file, text).expect("written");
        file.to_str().expect("a path").to_owned()
    };
    let mut first = question("q0", Topic::Upload, &[SPECIAL_NAME, "accept"]);
    first.files = vec![
        write(&format!("class/s0/{SPECIAL_NAME}.txt"), "the student's notes"),
        write("class/s0/plot.svg", "<svg xmlns='http://www.w3.org/2000/svg'/>"),
        format!("{}/class/s0/gone.py", root.display()),
    ];
    write(&format!("grades/submissions/{SPECIAL_NAME}/other.py"), "");
    write(&format!("grades/reports/{SPECIAL_NAME}/other-1.txt"), "the other report");
    first.answers[0].path = Some(format!("{}/grades/submissions/{SPECIAL_NAME}", root.display()));
    first.answers[0].report = Some(format!("reports/{SPECIAL_NAME}/other-1.txt"));
    first.answers[1].report = Some("reports/gone.txt".to_owned());
    let make_row = |index: usize| {
        let (id, question_id) = (format!("s{index}"), format!("q{index}"));
        write(&format!("grades/{id}/report.html"), &format!("the report on {id}"));
        let own_question = match index {
            0 => Some(first.clone()),
            1 => Some(question(&question_id, Topic::Student, &["s0", "accept"])),
            2 => None,
            _ => Some(question(&question_id, Topic::Commit, &["1bf5eaf29e", "accept"])),
        };
        let shared = (index >= 2).then(|| question("q2", Topic::Late, &["accept"]));
        let path = root.join("class").join(&id).to_str().expect("a path").to_owned();
        let row = Row { path, ..submission_row(&id, 16.5, Status::Graded, None) };
        row.with_questions(own_question.into_iter().chain(shared).collect())
    };
    let lines =
        (0..count).map(|index| Line { id: format!("s{index}"), cells: Vec::new() }).collect();
    let list = List { headings: Vec::new(), points_possible: Vec::new(), lines };
    Class {
        list: Some(list),
        waiting: 0,
        submissions: (0..count).map(make_row).collect(),
        ..sample_class()
    }
}
