//! Hides the suites of the labs that a submission is not meant for.

use std::borrow::Cow;

use protocol::{Catalogue, SuiteInfo};
use reports::Report;

use crate::lab::{Lab, Labs};

/// Removes from `report` the suites of the labs of which the submission implements nothing. A
/// student of one lab then does not read that the suites of all other labs are missing. If the
/// submission implements no lab at all, the report is not changed.
pub(super) fn omit(report: &mut Cow<'_, Report>, catalogue: &Catalogue) {
    let (started, others): (Vec<&Lab>, Vec<&Lab>) =
        Labs::all().iter().partition(|lab| lab.is_implemented(catalogue));
    let is_of_other_lab = |suite: &&SuiteInfo| {
        let has_suite = |lab: &&Lab| lab.has_suite(suite);
        !suite.implemented && others.iter().any(has_suite) && !started.iter().any(has_suite)
    };
    let omitted: Vec<&SuiteInfo> = catalogue.suites.iter().filter(is_of_other_lab).collect();
    if !started.is_empty() && !omitted.is_empty() {
        report.to_mut().suites.retain(|suite| omitted.iter().all(|other| other.id != suite.id));
    }
}
