//! Formats the progress line that is printed when an audit has finished testing one solution.

use reports::audit::{Bug, Variant, VariantStatus};
use reports::units::{duration, percent, plural};

use super::auditor::Finding;

/// Returns the progress line for `finding`, such as "raft/votes-twice: caught, the tests detected
/// the bug in 90 % of the iterations (12 s)".
pub(crate) fn line(finding: &Finding) -> String {
    match finding {
        Finding::Bug(bug) => bug_line(bug),
        Finding::Variant(variant) => variant_line(variant),
    }
}

fn bug_line(bug: &Bug) -> String {
    let name = format!("{}/{}", bug.about.lab, bug.about.name);
    let time = duration(bug.wall_s);
    let rate_text = bug.together.map_or_else(String::new, |together| {
        format!(
            ", the tests detected the bug in {} of the iterations",
            percent(together.rate.point)
        )
    });
    let reason = bug.reason.as_ref().map_or_else(String::new, |reason| format!(": {reason}"));
    format!("{name}: {}{rate_text}{reason} ({time})", bug.status)
}

fn variant_line(variant: &Variant) -> String {
    let name = format!("{}/{}", variant.about.lab, variant.about.name);
    let (runs, time) = (plural(variant.runs, "run"), duration(variant.wall_s));
    let status = match variant.status {
        VariantStatus::LeftAlone => "passed".to_owned(),
        VariantStatus::FalseAlarm => {
            let tests = variant.alarms.iter().map(|alarm| alarm.test.as_str());
            format!(
                "false alarm: this correct solution failed {}",
                tests.collect::<Vec<_>>().join(", ")
            )
        }
        VariantStatus::Broken => {
            format!("broken: {}", variant.reason.as_deref().unwrap_or_default())
        }
    };
    format!("{name}: {status} ({runs}, {time})")
}
