//! Tests the summary of a class in the text, CSV and JSON formats.

use protocol::Failure;
use reports::Seed;
use reports::class::compare::Classes;
use reports::class::survey::Survey;
use reports::class::{self, Class, Status};
use reports::terminal::Options;

use crate::classes::{sample_class, submission_row};
use crate::fixtures::{build_report, disagreement_failure, failed_run, part2_suite, passed_run};
use crate::schemas::{load_schema, parse_and_validate};

#[test]
fn class_text_report_shows_one_row_per_student() {
    let options = Options { width: 80, color: false };
    insta::assert_snapshot!(class::to_text(&sample_class(), options));
}

#[test]
fn class_csv_escapes_spreadsheet_formulas() {
    insta::assert_snapshot!(class::to_csv(&sample_class()));
}

#[test]
fn class_json_round_trips_and_matches_the_schema() {
    let json = sample_class().to_json();
    let back: Class = serde_json::from_str(&json).expect("a summary");
    assert_eq!(back, sample_class());
    let validator = load_schema(include_str!("../schema/class-1.schema.json"));
    let mut wrong = parse_and_validate(&validator, &json);
    wrong["submissions"][0]["status"] = "excellent".into();
    assert!(!validator.is_valid(&wrong));
}

#[test]
fn class_csv_renames_a_roster_column_that_clashes_with_a_built_in_column() {
    let mut class = sample_class();
    for row in &mut class.submissions {
        row.columns.insert("Score".to_owned(), "7".to_owned());
    }
    let csv = class::to_csv(&class);
    let headings: Vec<&str> = csv.lines().next().expect("headings").split(',').collect();
    assert_eq!(headings.iter().filter(|heading| heading.eq_ignore_ascii_case("score")).count(), 1);
    assert!(headings.contains(&"list:Score"), "{headings:?}");
}

#[test]
fn class_csv_has_lateness_columns_only_if_a_submission_is_late() {
    let headings = |class: &Class| {
        let csv = class::to_csv(class);
        csv.lines().next().expect("headings").to_owned()
    };
    let mut late = sample_class();
    assert!(headings(&late).contains(",score,of,part1,"));
    late.submissions[2].days_late = Some(2);
    late.submissions[2].earned = Some(20.0);
    assert!(headings(&late).contains(",score,of,earned,days_late,part1,"));
    let csv = class::to_csv(&late);
    assert!(csv.contains("'=cmd(),,,graded,16.5,33,20,2,"), "{csv}");
    assert!(csv.contains("ann@example.org,graded,33,33,33,,"), "{csv}");
}

/// Returns a comparison of two gradings of the sample class. In the later grading, bob's submission
/// builds, one of ann's tests fails, and one student is replaced by another.
fn compared_gradings() -> Classes {
    let before = sample_class();
    let mut after = sample_class();
    after.seed = Seed(7);
    after.submissions[0].score.points = 24.5;
    after.submissions[1] = submission_row("bob", 30.0, Status::Graded, None);
    after.submissions[3] = submission_row(&"long".repeat(20), 1.0, Status::Graded, None);
    let runs = |failures: u64| {
        let run = |i| {
            if i < failures { failed_run(0, i, disagreement_failure(i)) } else { passed_run(0, i) }
        };
        build_report(vec![part2_suite(1)], 20, (0..20).map(run), false)
    };
    Classes::between(&before, &after, 0.05, |was, _| (was.id == "ann").then(|| (runs(0), runs(20))))
}

#[test]
fn grade_comparison_shows_which_scores_changed_and_why() {
    let options = Options { width: 80, color: false };
    assert!(compared_gradings().regressed());
    let (before, mut after) = (sample_class(), sample_class());
    assert!(!Classes::between(&before, &after, 0.05, |_, _| None).regressed());
    after.submissions[0] =
        submission_row("ann", 0.0, Status::DoesNotBuild, Some("mismatched types"));
    assert!(Classes::between(&before, &after, 0.05, |_, _| None).regressed(), "ann does not build");
    insta::assert_snapshot!(compared_gradings().to_text(options));
}

#[test]
fn grade_comparison_json_matches_the_schema() {
    let json = compared_gradings().to_json();
    let validator = load_schema(include_str!("../schema/class-comparison-1.schema.json"));
    let back: Classes =
        serde_json::from_value(parse_and_validate(&validator, &json)).expect("a comparison");
    assert_eq!(back, compared_gradings());
}

#[test]
fn class_summary_groups_failures_with_the_same_expected_result() {
    let class = sample_class();
    let failure = |instead: &str| {
        let message = format!("expected 3 servers to agree on command 12; {instead}");
        let failure = Failure { message, ..disagreement_failure(0) };
        build_report(vec![part2_suite(1)], 1, [failed_run(0, 0, failure)], false)
    };
    let survey = Survey::from_class(&class, |row| {
        Some(failure(if row.id == "ann" { "nobody accepted it" } else { "server 1 has not" }))
    });
    let [common] = &survey.failures[..] else { panic!("{:?}", survey.failures) };
    assert_eq!(common.affected.len(), 2);
    assert_eq!(common.note, "expected 3 servers to agree on command 12");
}
