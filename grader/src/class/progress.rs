//! The line that is shown for each submission of a class when it is done.

use reports::class::{Row, Status, TestCounts};
use reports::units::duration;

/// "ann: 12 of 20 points; 8 pass, 1 flaky, 3 fail (4.2 s)".
pub(crate) fn line(row: &Row) -> String {
    let Row { id, score, tests, wall_s, .. } = row;
    let provisional = if row.status == Status::Review { ", under review" } else { "" };
    let points = format!("{} of {} points{provisional}", score.points, score.of);
    let time = duration(*wall_s);
    match (row.progress(), &row.reason) {
        (Status::Graded, None) => {
            let others = match (tests.not_implemented, tests.undetermined) {
                (0, 0) => String::new(),
                (unwritten, 0) => format!(", {unwritten} not implemented"),
                (unwritten, unknown) => format!(", {} other", unwritten + unknown),
            };
            let TestCounts { pass, flaky, fail, .. } = tests;
            format!("{id}: {points}; {pass} pass, {flaky} flaky, {fail} fail{others} ({time})")
        }
        (status, Some(reason)) if reason.contains(&status.to_string()) => {
            format!("{id}: {points}; {reason} ({time})")
        }
        (status, reason) => {
            let reason = reason.as_deref().unwrap_or_default();
            format!("{id}: {points}; {status}: {reason} ({time})")
        }
    }
}
