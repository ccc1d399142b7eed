//! Tests the reports and the warnings for rows that disappear, return or change.

use std::fmt::Write;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use grader_core::plan::TestPlan;
use grader_core::plan::submission::Source;
use reports::Report;
use reports::class::Class;

use super::test_class::TestClass;
use crate::exit::{CLASS_UNFINISHED, PASSED, Result};
use crate::histories::fake_examiner::{CATALOGUE, FakeExaminer, FakeRuns, run_plan};
use crate::point_changes;

const WITH_LIST: &str = "--out @/grades --list @/list.csv";

/// Writes Canvas's gradebook. Each character of `students` is a student.
fn write_list(class: &TestClass, students: &str) {
    let mut text = "Student,ID,SIS User ID,SIS Login ID,Section\n".to_owned();
    for student in students.chars() {
        let _ = writeln!(text, "student-{student},{},U{student},{student},S", u32::from(student));
    }
    class.write("list.csv", &text);
}

/// Writes a download of Gradescope. Each upload has a number and a team.
fn write_download(class: &TestClass, uploads: &[(usize, &str)]) {
    class.write("class/submission_metadata.yml", "");
    class.remove("class");
    let mut metadata = String::new();
    for (number, team) in uploads {
        class.add_package(&format!("class/submission_{number}"), *number);
        let _ = writeln!(metadata, "submission_{number}:\n  :submitters:");
        for student in team.chars() {
            let _ = writeln!(
                metadata,
                "  - :name: student-{student}\n    :sid: U{student}\n    :email: {student}@x.org"
            );
        }
        let _ = writeln!(metadata, "  :created_at: 2026-02-1{number} 10:00:00 Z");
    }
    class.write("class/submission_metadata.yml", &metadata);
}

/// Checks that `OUT/reports` has exactly one folder for each row of the summary, and that the
/// report in each folder shows the row's points.
fn assert_reports_match_rows(class: &TestClass, out: &str) {
    let rows = reports::class::Class::read(&class.path(out)).expect("a summary").submissions;
    assert_eq!(class.list(&format!("{out}/reports")).len(), rows.len());
    for row in rows {
        let report = class.read(&format!("{out}/{}/student.txt", row.reports));
        let points = format!("{} of {} points", row.score.points, row.score.of);
        assert!(report.contains(&points), "{report}");
    }
}

#[test]
fn new_upload_removes_the_outdated_report_about_a_missing_submission() {
    let class = TestClass::new("");
    write_list(&class, "ab");
    let ids_of_b = [&[(1, "a")][..], &[(1, "a"), (2, "b")]].map(|uploads| {
        write_download(&class, uploads);
        assert_eq!(class.run(WITH_LIST).0, PASSED);
        assert_reports_match_rows(&class, "grades");
        class.row("grades", "Ub").is_some()
    });
    assert_eq!(ids_of_b, [true, false]);
}

#[test]
fn students_added_back_to_the_list_get_their_reports_without_retesting() {
    // The students `b` and `c` are a team, and `d` has no upload.
    for wrong_list in ["ae", "abe", "acde"] {
        let class = TestClass::new("");
        write_download(&class, &[(1, "a"), (2, "bc"), (3, "e")]);
        write_list(&class, "abcde");
        class.run(&format!("{WITH_LIST} --html"));
        let files = || {
            let folders = class.list("grades/reports").into_iter();
            folders.map(|name| class.list(&format!("grades/reports/{name}"))).collect::<Vec<_>>()
        };
        let before = files();

        write_list(&class, wrong_list);
        class.write("grader.toml", "[points.suites]\ns = 10\n");
        class.run(WITH_LIST);
        assert!(files().len() < before.len());
        assert_reports_match_rows(&class, "grades");

        write_list(&class, "abcde");
        let merge = "--out @/merged --list @/list.csv --merge @/grades";
        for (args, out) in [(merge, "merged"), (WITH_LIST, "grades")] {
            assert_eq!(class.run(args), (PASSED, Vec::new()));
            assert_reports_match_rows(&class, out);
        }
        assert_eq!(files(), before);
    }
}

#[test]
fn upload_of_a_newly_formed_team_is_tested_only_once() {
    for (alone, team) in [(&[(1, "a"), (2, "b")][..], "ab"), (&[(1, "ab"), (2, "c")], "abc")] {
        let class = TestClass::new("");
        write_list(&class, team);
        write_download(&class, alone);
        class.run(WITH_LIST);
        write_download(&class, &[(3, team)]);
        let (code, tested) = class.run(WITH_LIST);
        assert_eq!((code, tested.len()), (PASSED, 1));
        assert_reports_match_rows(&class, "grades");
    }
}

#[test]
fn output_lists_students_whose_points_changed() {
    let class = TestClass::from_version_1_3();
    let summary = || Class::read(&class.path("grades")).expect("a summary");
    let changes = || {
        let previous = summary();
        class.run("--out @/grades");
        point_changes::describe(&previous, &summary())
    };
    assert_eq!(changes(), None);
    class.write("grader.toml", &class.read("grader.toml").replace("03-01", "02-27"));
    assert_eq!(changes().as_deref(), Some("these points have changed: bob from 1 to 0.9\n"));
    assert_eq!(changes(), None);
}

/// An examiner whose first session runs out of time. Counts the sessions.
#[derive(Default)]
struct SlowAtFirst(AtomicUsize);

impl FakeRuns for SlowAtFirst {
    fn report(&self, source: &Source, plan: &TestPlan) -> Result<Report> {
        let mut report = FakeExaminer.report(source, plan)?;
        report.interrupted = self.0.fetch_add(1, Ordering::Relaxed) == 0;
        Ok(report)
    }
}

#[test]
fn submission_that_ran_out_of_time_is_under_review_until_it_gets_more_time() {
    let class = TestClass::new("");
    class.write_package("class/ann", 1, 1);
    let examiner = SlowAtFirst::default();
    for (args, expected_code, sessions) in [
        ("--submission-time 8s", CLASS_UNFINISHED, 1),
        ("--submission-time 8s", CLASS_UNFINISHED, 1),
        ("", PASSED, 2),
        ("--submission-time 1h", PASSED, 2),
    ] {
        let code = run_plan(class.plan(args), &examiner).expect(args);
        assert_eq!((code, examiner.0.load(Ordering::Relaxed)), (expected_code, sessions), "{args}");
    }
}

#[test]
fn default_time_for_a_submission_grows_with_the_planned_runs() {
    let class = TestClass::new("");
    for (count, minutes) in [(1, 10), (30, 10), (600, 200)] {
        let mut plan = class.plan("");
        plan.tests.count = count;
        assert_eq!(plan.submission_time(&CATALOGUE), Duration::from_mins(minutes));
    }
}
