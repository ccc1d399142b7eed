//! A table of small examples for each rule of the ledger.
//!
//! Times are hours after the deadline. Work is named by its digest, and passes the only test unless
//! the name starts with "bad". Each example states the expected grade of the first student.

mod class;
mod commits;
mod deadlines;
mod downloads;
mod lateness;
mod question_ids;
mod rulings;
mod teams;
mod uploads;

use std::fmt::Write;

use class::Class;
use class_ledger::grade::Grade;

/// The name of an example, a function that sets it up, and the expected output of [`describe`].
type Example = (&'static str, fn(&mut Class), &'static str);

/// Checks each example in a class that contains only Ann.
fn check(examples: &[Example]) {
    let mut failures = String::new();
    for (name, set_up, expected) in examples {
        let mut class = Class::new();
        class.students.truncate(1);
        set_up(&mut class);
        let actual = describe(&class.grade().grades[0]);
        if actual != *expected {
            let _ = writeln!(failures, "{name}: expected `{expected}`, but got `{actual}`");
        }
    }
    assert!(failures.is_empty(), "{failures}");
}

/// Returns the graded work and its points, the grace days used, and the answers of each question.
/// An example is `b 0.9, grace 1, asks written/accept`.
fn describe(grade: &Grade) -> String {
    let work = grade.counted.as_ref().map_or("nothing", |counted| &counted.work.digest);
    let mut text = format!("{work} {}", grade.points.expect("all tests have run"));
    if let Some(days) = grade.grace.filter(|days| days.used > 0) {
        let _ = write!(text, ", grace {}", days.used);
    }
    for question in &grade.questions {
        let choices: Vec<&str> = question.answers.iter().map(|answer| &*answer.choice).collect();
        let _ = write!(text, ", asks {}", choices.join("/"));
    }
    text
}
