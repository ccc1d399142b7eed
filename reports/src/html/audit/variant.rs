//! Template data for the audit results of a correct solution (a variant).

use serde::Serialize;

use super::super::head::Badge;
use super::rerun::rerun_command;
use crate::audit::{Alarm, Audit, Variant, VariantStatus};
use crate::plain_text::sanitize_line;
use crate::units::{count, percent, plural};

#[derive(Serialize)]
pub(super) struct VariantView {
    id: String,
    name: String,
    verdict: Badge,
    status: String,
    is_lapse: bool,
    title: String,
    /// The number of runs and of internal errors, as text.
    outcome: String,
    reason: Option<String>,
    differs: String,
    note: Option<String>,
    /// The suites and tests that were skipped for this correct solution, each with the reason.
    skipped: Vec<(String, String)>,
    alarms: Vec<AlarmView>,
    again: String,
}

/// A false alarm: a test that failed on a correct solution.
#[derive(Serialize)]
struct AlarmView {
    test: String,
    often: String,
    message: String,
    seed: Option<String>,
}

pub(super) fn status_badge(status: VariantStatus) -> Badge {
    match status {
        VariantStatus::LeftAlone => Badge::pass("passed"),
        VariantStatus::FalseAlarm => Badge::fail("false alarm"),
        VariantStatus::Broken => Badge::fail("broken"),
    }
}

/// Returns the words with which the page's header counts the variants that have `status`.
pub(super) fn status_label(status: VariantStatus) -> String {
    format!("variant: {}", status_badge(status).word)
}

impl VariantView {
    pub(super) fn from_variant(variant: &Variant, audit: &Audit) -> Self {
        let about = &variant.about;
        let skipped = about.skipped.iter();
        let count_flag = format!("--variants-count {}", audit.variants_count);
        Self {
            id: sanitize_line(&format!("variant-{}/{}", about.lab, about.name)),
            name: sanitize_line(&about.name),
            verdict: status_badge(variant.status),
            status: status_label(variant.status),
            is_lapse: variant.status != VariantStatus::LeftAlone,
            title: sanitize_line(&about.title),
            outcome: outcome_text(variant),
            reason: variant.reason.as_deref().map(sanitize_line),
            differs: sanitize_line(&about.differs),
            note: about.note.as_deref().map(sanitize_line),
            skipped: skipped
                .map(|left_out| (sanitize_line(&left_out.what), sanitize_line(&left_out.why)))
                .collect(),
            alarms: variant.alarms.iter().map(alarm_view).collect(),
            again: rerun_command(&about.lab, &about.name, &count_flag, audit),
        }
    }
}

fn outcome_text(variant: &Variant) -> String {
    let runs = plural(variant.runs, "run");
    match variant.errors {
        0 => runs,
        errors => format!("{runs}, {} of the grader", plural(errors, "internal error")),
    }
}

fn alarm_view(alarm: &Alarm) -> AlarmView {
    let rate = percent(alarm.failed as f64 / alarm.runs.max(1) as f64);
    AlarmView {
        test: sanitize_line(&alarm.test),
        often: format!("{} of {} ({rate})", count(alarm.failed), plural(alarm.runs, "run")),
        message: sanitize_line(&alarm.message),
        seed: alarm.seed.map(|seed| seed.to_string()),
    }
}
