//! Classes as a grader might have them, made by hand.

#![allow(dead_code, reason = "each test takes what it needs")]

use std::collections::BTreeMap;

use protocol::Clock;
use reports::class::survey::Survey;
use reports::class::{Class, FlakyTest, Row, SCHEMA, Status, SuiteScore, TestCounts};
use reports::score::{Flaky, Score};
use reports::{Seed, Tool};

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
