//! Determines the maximum score that the tests give.

use std::time::Duration;

use grader_core::plan::select::lab_names;
use jiff::Timestamp;
use protocol::Catalogue;
use reports::Aggregate;
use reports::counts::SuiteCounts;

use crate::exit::{Result, Stop};
use crate::journal::RecordedGrades;
use crate::plan::ClassPlan;
use crate::session::metadata;

/// Returns the maximum score according to the recorded results, or `None` if `grades` has no rows.
/// The recorded suites may have had different tests than the current suites.
pub(super) fn known_full_score(plan: &ClassPlan, grades: &RecordedGrades) -> Option<f64> {
    let tested_entry = grades.rows().find(|entry| !entry.counts.is_empty());
    let full_score = tested_entry.map(|entry| plan.scoring.scheme.score(&entry.counts).of);
    full_score.or_else(|| grades.rows().next().map(|entry| entry.row.score.of))
}

/// Returns the maximum score of a submission for the selected tests. Fails if the selection is
/// invalid or is worth no points.
pub(super) fn full_score_of_tests(
    plan: &ClassPlan,
    catalogue: &Catalogue,
    grades: &RecordedGrades,
) -> Result<f64> {
    plan.tests.environment.limits.check(catalogue)?;
    let selection = &plan.tests.selection;
    let suites = selection.apply(catalogue)?;
    let allows_many_labs = selection.is_restricted() || grades.is_version_1;
    if let ([first, _, ..], false) = (&lab_names(&suites)[..], allows_many_labs) {
        return Err(Stop::usage(format!(
            "this command would give points for all labs ({}). Specify only the labs that the \
             students submitted, for example `grader class {} {first}`",
            lab_names(&suites).join(", "),
            plan.download.display()
        )));
    }
    let session = reports::Session {
        tool: metadata::tool_info(),
        seed: plan.tests.seed,
        clock: plan.tests.environment.clock,
        policy: plan.tests.environment.policy,
        submission: reports::SubmissionInfo { name: catalogue.submission.clone(), path: None },
        started: Timestamp::now(),
        logs: None,
        sandbox: None,
        denies_warnings: false,
        notes: Vec::new(),
    };
    let empty_report =
        Aggregate::new(suites, plan.tests.count).report(&session, Duration::ZERO, false);
    let full_score = plan.scoring.scheme.score(&SuiteCounts::from_report(&empty_report)).of;
    if full_score > 0.0 {
        Ok(full_score)
    } else {
        Err(Stop::usage(
            "the selected tests are worth 0 points in total. Select other tests, or give them \
             points under [points] in grader.toml",
        ))
    }
}
