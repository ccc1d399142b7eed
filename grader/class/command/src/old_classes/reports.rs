//! Reads the text reports of versions up to 1.5, which stored the details of an error nowhere else.

use std::fs;
use std::path::Path;

use crate::results::TEXT_REPORT;

/// The start of the paragraph that names the graded upload or commit. Old reports contain this
/// string, so it must never change.
const VERSION_PREFIX: &str = "Graded version: ";

/// Returns the error details, such as compiler output, from the text report in `folder`. That
/// report belongs to a submission whose tests were not run.
pub(crate) fn details_from_report(folder: &Path) -> String {
    let text = fs::read_to_string(folder.join(TEXT_REPORT)).unwrap_or_default();
    let after_heading = text.split("\n\n").skip(1);
    let details = after_heading.skip_while(|paragraph| paragraph.starts_with(VERSION_PREFIX));
    details.collect::<Vec<_>>().join("\n\n")
}
