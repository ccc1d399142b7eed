//! Prints the warnings of all tests. Warnings of the same kind are printed once.

use super::Page;
use super::text::TextStyle;
use crate::causes::Cause;
use crate::groups::shape;
use crate::model::{Report, Warning};
use crate::warnings::{group_warnings, have_same_kind};

/// Prints each kind of warning once, with the tests that produced it. Omits the kinds that belong
/// to the failure of one of `causes`.
pub(super) fn print_warnings(page: &mut Page, report: &Report, causes: &[Cause<'_>]) {
    let is_in_failure = |warning: &Warning, cause: &Cause<'_>| {
        let mut messages = cause.failure.iter().flat_map(|failure| &failure.warnings);
        messages.any(|message| shape(message) == shape(&warning.message))
    };
    let mut warnings = group_warnings(report);
    for cause in causes {
        for warning in cause.test.warnings.iter().filter(|warning| is_in_failure(warning, cause)) {
            warnings.retain(|group| !have_same_kind(group.example, warning));
        }
    }
    if warnings.is_empty() {
        return;
    }
    page.blank_line();
    page.styled(TextStyle::Doubtful, "warnings:");
    for group in warnings {
        page.wrapped(2, &group.describe());
        page.replay_command(2, group.example.replay.as_deref());
    }
}
