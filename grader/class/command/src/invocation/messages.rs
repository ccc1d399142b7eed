//! The messages that tell the instructor which submissions an invocation will test.

use std::fmt::Write;

use class_ledger::grade::Grade;
use reports::units::plural;

use crate::class::DecidedClass;
use crate::cli::values::Seed;
use crate::journal::Journal;
use crate::selection::RowSelection;
use crate::{overview, terminal, workers};

/// Warns that no tests are run, because another version of the grader graded this class. Also lists
/// the students among `selected_grades` who would need test runs.
pub(super) fn warn_of_other_grader<'a>(
    selected_grades: impl Iterator<Item = &'a Grade>,
    journal: &Journal,
) {
    terminal::warn(&format!(
        "another version of `grader` graded this class ({}). Its test results are kept, and no \
         tests will be run. The points are recomputed with this version's rules, and any change is \
         listed below. To run this version's tests, add `--regrade`",
        journal.other_grader().unwrap_or_default(),
    ));
    let ungraded = selected_grades.filter(|grade| grade.points.is_none());
    let mut students: Vec<&str> =
        ungraded.filter_map(|grade| grade.row.split('/').next()).collect();
    students.dedup();
    if !students.is_empty() {
        terminal::warn(&needs_runs_message(students.into_iter()));
    }
}

/// Returns a message which says that the rows `ids` need new test runs. The runs are not possible,
/// because the grades folder belongs to another version of the grader. The message includes advice
/// on what to do.
pub(super) fn needs_runs_message<'a>(ids: impl Iterator<Item = &'a str>) -> String {
    format!(
        "these submissions need new test runs: {}. Another version of `grader` has tested their \
         classmates, so add `--regrade` to test the whole class with this version",
        ids.collect::<Vec<_>>().join(", "),
    )
}

/// Returns the text that is printed before grading starts. It contains the number of submissions
/// and the run settings.
pub(super) fn opening_message(
    class: &DecidedClass,
    selection: &RowSelection,
    journal: &Journal,
) -> String {
    let is_in_class = |grade: &&Grade| {
        let member = &class.roster.members[grade.student];
        member.listed_as.is_some() || !member.upload_paths.is_empty()
    };
    let grades: Vec<&Grade> = class.decision.grades.iter().filter(is_in_class).collect();
    let is_ungraded = |grade: &&Grade| {
        grade.points.is_none() || !(grade.has_package() || journal.grades.get(&grade.row).is_some())
    };
    let ungraded = grades.iter().copied().filter(is_ungraded);
    let is_graded_now = |grade: &&Grade| {
        selection.includes(grade) && (class.policy.takes_runs || grade.points.is_some())
    };
    let deferred_count = ungraded.clone().filter(|grade| !is_graded_now(grade)).count();
    let mut details = match grades.len() - ungraded.count() {
        0 => String::new(),
        graded_count => format!(", {graded_count} already graded"),
    };
    if deferred_count > 0 {
        let _ = write!(details, ", {deferred_count} to be graded by a later command");
    }
    let tests = &class.plan.tests;
    let maximum = overview::describe_maximum(&class.policy).unwrap_or_default();
    format!(
        "{maximum}the class has {}{details}; grading uses {} of each test, {} at a time, and \
         seed {}\n",
        plural(grades.len() as u64, "submission"),
        plural(tests.count, "run"),
        plural(workers::concurrency(tests.jobs) as u64, "submission"),
        Seed(tests.seed),
    )
}
