//! Builds the header of an audit's HTML page.

use super::super::head::{Badge, FailedTests, Header, Remark, VerdictCount};
use super::{bug, variant};
use crate::audit::{Audit, BugStatus, VariantStatus};
use crate::plain_text::sanitize_line;
use crate::units::{count, duration, plural};

/// All bug statuses, in the order in which the page header lists them.
const BUG_STATUSES: [BugStatus; 7] = [
    BugStatus::Caught,
    BugStatus::Explored,
    BugStatus::NotExplored,
    BugStatus::Elsewhere,
    BugStatus::Seldom,
    BugStatus::Missed,
    BugStatus::Broken,
];
const VARIANT_STATUSES: [VariantStatus; 3] =
    [VariantStatus::LeftAlone, VariantStatus::FalseAlarm, VariantStatus::Broken];

pub(super) fn audit_header(audit: &Audit) -> Header {
    Header {
        brand: "test suite audit",
        subject: sanitize_line(&audit.labs().join(", ")),
        headline: headline(audit),
        verdict: overall_badge(audit),
        failed: FailedTests::default(),
        counts: status_counts(audit),
        facts: header_facts(audit),
        remarks: header_remarks(audit),
    }
}

/// Summarizes the audit in one line, for example `26 of 30 bugs caught, 10 of 11 correct variants
/// passed`.
fn headline(audit: &Audit) -> String {
    let is_caught = |status| matches!(status, BugStatus::Caught | BugStatus::Explored);
    let caught = audit.bugs.iter().filter(|bug| is_caught(bug.status)).count();
    let passed = audit.variants.len() - audit.false_alarms().count();
    let parts = [
        (caught, audit.bugs.len(), "bug", "caught"),
        (passed, audit.variants.len(), "correct variant", "passed"),
    ];
    let parts = parts.into_iter().filter(|(_, total, ..)| *total > 0);
    let phrases = parts.map(|(good, total, noun, verb)| {
        format!("{} of {} {verb}", count(good as u64), plural(total as u64, noun))
    });
    phrases.collect::<Vec<_>>().join(", ")
}

fn overall_badge(audit: &Audit) -> Badge {
    let is_bad = audit.missed_bugs().next().is_some() || audit.false_alarms().next().is_some();
    if is_bad {
        Badge::fail("needs attention")
    } else if audit.interrupted {
        Badge::unknown("stopped early")
    } else {
        Badge::pass("as expected")
    }
}

fn status_counts(audit: &Audit) -> Vec<VerdictCount> {
    let bugs = BUG_STATUSES.map(|status| {
        let total = audit.bugs.iter().filter(|bug| bug.status == status).count();
        (total, status.to_string(), bug::status_badge(status))
    });
    let variants = VARIANT_STATUSES.map(|status| {
        let total = audit.variants.iter().filter(|variant| variant.status == status).count();
        (total, variant::status_label(status), variant::status_badge(status))
    });
    let nonzero_totals = bugs.into_iter().chain(variants).filter(|(total, ..)| *total > 0);
    nonzero_totals
        .map(|(total, label, verdict)| VerdictCount {
            text: format!("{} {label}", count(total as u64)),
            status: label,
            verdict,
        })
        .collect()
}

fn header_facts(audit: &Audit) -> Vec<(&'static str, String)> {
    let iterations =
        if audit.exhaustive { "iterations per suite" } else { "maximum iterations per suite" };
    vec![
        ("seed", audit.seed.to_string()),
        (iterations, count(audit.count)),
        ("maximum iterations on the real clock", count(audit.real_count)),
        ("iterations per correct variant", count(audit.variants_count)),
        ("duration", duration(audit.wall_s)),
    ]
}

fn header_remarks(audit: &Audit) -> Vec<Remark> {
    let stopped = "The audit stopped early, so some solutions were not checked.";
    let stopped = audit.interrupted.then(|| Remark::new(true, stopped));
    let exploring = audit.exploration_summary().map(|summary| Remark::new(false, &summary));
    stopped.into_iter().chain(exploring).collect()
}
