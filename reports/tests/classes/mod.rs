//! Classes as a grader might have them, made by hand.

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

use crate::fixtures::{flaky, unsafe_and_slow};

/// A submission with these points of 33.
pub(crate) fn row(id: &str, points: f64, status: Status, reason: Option<&str>) -> Row {
    let score = Score { points, of: 33.0 };
    let graded = status == Status::Graded;
    Row {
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

/// A class with all that its summary can say.
pub(crate) fn sample() -> Class {
    let mut ann = row("ann", 33.0, Status::Graded, None);
    ann.name = Some("Ann, \"A.\"".into());
    ann.columns.insert("email".into(), "ann@example.org".into());
    ann.flaky = vec![FlakyTest { test: "part1/re-election".into(), failure_rate: 0.125 }];
    let why = "`raft` in /class/bob does not build: mismatched types, which is a line that is a \
               good deal longer than a window is wide, so that it has to be broken somewhere";
    Class {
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
            row("bob", 0.0, Status::DoesNotBuild, Some(why)),
            row("=cmd()", 16.5, Status::Graded, None),
            row("dee\u{1b}[31m", 0.0, Status::NoSubmission, Some("there is \u{1b}[5mno package")),
        ],
    }
}

/// The texts of the reports on [`sample`], of which that on `=cmd()` is one of two kinds.
pub(crate) fn survey(class: &Class) -> Survey {
    Survey::of(class, |row| Some(if row.id == "ann" { flaky() } else { unsafe_and_slow() }))
}

/// A name that means something in a URL, in HTML and in a shell.
pub(crate) const ODD: &str = "it's #1? 50%25 \"é\" <b>&amp; $(echo x) `y` !z \\ a:b";

/// A question whose lines print their own words, one in a line.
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

/// A class with `many` questions, whose files are written into `top`, with the reports in `grades`.
/// The first is about files with odd names, the second about an owner. The rest share one.
pub(crate) fn under_review(top: &Path, many: usize) -> Class {
    let write = |path: &str, text: &str| {
        let file = top.join(path);
        fs::create_dir_all(file.parent().expect("a folder")).expect("made");
        fs::write(&file, text).expect("written");
        file.to_str().expect("a path").to_owned()
    };
    let mut first = question("q0", Topic::Upload, &[ODD, "accept"]);
    first.files = vec![
        write(&format!("class/s0/{ODD}.txt"), "the student's notes"),
        write("class/s0/plot.svg", "<svg xmlns='http://www.w3.org/2000/svg'/>"),
        format!("{}/class/s0/gone.py", top.display()),
    ];
    write(&format!("grades/submissions/{ODD}/other.py"), "");
    write(&format!("grades/reports/{ODD}/other-1.txt"), "the other report");
    first.answers[0].path = Some(format!("{}/grades/submissions/{ODD}", top.display()));
    first.answers[0].report = Some(format!("reports/{ODD}/other-1.txt"));
    first.answers[1].report = Some("reports/gone.txt".to_owned());
    let held = |at: usize| {
        let (id, asked) = (format!("s{at}"), format!("q{at}"));
        write(&format!("grades/{id}/report.html"), &format!("the report on {id}"));
        let own = match at {
            0 => Some(first.clone()),
            1 => Some(question(&asked, Topic::Student, &["s0", "accept"])),
            2 => None,
            _ => Some(question(&asked, Topic::Commit, &["1bf5eaf29e", "accept"])),
        };
        let shared = (at >= 2).then(|| question("q2", Topic::Late, &["accept"]));
        let path = top.join("class").join(&id).to_str().expect("a path").to_owned();
        let row = Row { path, ..row(&id, 16.5, Status::Graded, None) };
        row.with_questions(own.into_iter().chain(shared).collect())
    };
    let lines = (0..many).map(|at| Line { id: format!("s{at}"), cells: Vec::new() }).collect();
    let list = List { headings: Vec::new(), points_possible: Vec::new(), lines };
    Class { list: Some(list), waiting: 0, submissions: (0..many).map(held).collect(), ..sample() }
}
