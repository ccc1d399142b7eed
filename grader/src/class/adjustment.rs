//! From the points that tests give to those that count: less for late work, others by hand.

use std::collections::BTreeMap;

use super::exceptions::{self, Exception};
use crate::cli::values::Moment;
use crate::exit::{Result, Stop};
pub(crate) use crate::plan::late::Late;

/// The adjustment of one submission's points.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Adjustment {
    /// Days that it was late, where that is known.
    pub(crate) days_late: Option<u64>,
    /// The part of its points that is taken off, from 0 to 1.
    off: f64,
    /// The points, where somebody decided them.
    decided: Option<f64>,
    /// Why, in one line, if anything is to be said.
    pub(crate) why: Option<String>,
    /// Whether the course made an exception.
    pub(crate) is_exception: bool,
}

/// The list's column that says when a submission was handed in.
const SUBMITTED: &str = "submitted";

impl Adjustment {
    /// The points that count, where they are not those that the tests gave.
    pub(crate) fn of(&self, points: f64) -> Option<f64> {
        let less = (self.off > 0.0).then_some(points * (1.0 - self.off));
        self.decided.or(less)
    }

    /// Whether somebody decided the points.
    pub(crate) fn is_decided(&self) -> bool {
        self.decided.is_some()
    }

    /// No adjustment, for a submission of which all else is still true.
    pub(crate) fn without_effect(self) -> Self {
        Self { is_exception: self.is_exception, ..Self::default() }
    }

    fn new(late: Option<&Late>, exception: &Exception, submitted: Option<Moment>) -> Self {
        let is_exception = *exception != Exception::default();
        let days_late = late.zip(submitted).map(|(late, submitted)| {
            submitted.days_after(exception.due.as_ref().unwrap_or(&late.due))
        });
        let (off, why) = match (late, days_late) {
            (Some(late), Some(days)) => late.cost(days),
            (Some(_), None) => {
                let why = "it is unknown when it was handed in, so it counts as on time";
                (0.0, Some(why.to_owned()))
            }
            (None, _) => (0.0, None),
        };
        let Some(points) = exception.points else {
            return Self { days_late, off, decided: None, why, is_exception };
        };
        let reason = exception.reason.as_ref().map_or_else(String::new, |why| format!(": {why}"));
        let why = Some(format!("decided by hand{reason}"));
        Self { days_late, off, decided: Some(points.0), why, is_exception }
    }
}

/// Returns the adjustment of each submission's points, by its name. Each of `members` is a name
/// with the list's columns.
///
/// # Errors
/// When nothing says when anything was due.
pub(crate) fn all(
    late: Option<&Late>,
    exceptions: &BTreeMap<String, Exception>,
    members: &BTreeMap<&str, &BTreeMap<String, String>>,
) -> Result<BTreeMap<String, Adjustment>> {
    if late.is_none() && exceptions.values().any(|exception| exception.due.is_some()) {
        let why = "the exceptions have a column `due`, but [late] in grader.toml does not say when \
                   work is due";
        return Err(Stop::usage(why));
    }
    let mut all = BTreeMap::new();
    for (&id, columns) in members {
        let exception = exceptions::of(exceptions, id).cloned().unwrap_or_default();
        let submitted =
            exception.submitted.clone().map_or_else(|| of_list(id, columns), |at| Ok(Some(at)))?;
        all.insert(id.to_owned(), Adjustment::new(late, &exception, submitted));
    }
    Ok(all)
}

/// Refuses rules for late work where nothing says when any was handed in.
pub(crate) fn check_known(
    late: Option<&Late>,
    adjustments: &BTreeMap<String, Adjustment>,
) -> Result<()> {
    if late.is_none() || adjustments.values().any(|one| one.days_late.is_some()) {
        return Ok(());
    }
    let why = "[late] in grader.toml needs to know when work was handed in: add the column \
               `submitted` to the list or to the exceptions";
    Err(Stop::usage(why))
}

/// When the list says that the submission `id` was handed in.
fn of_list(id: &str, columns: &BTreeMap<String, String>) -> Result<Option<Moment>> {
    let mut found = columns.iter().filter(|(heading, _)| heading.eq_ignore_ascii_case(SUBMITTED));
    match found.find(|(_, cell)| !cell.is_empty()) {
        None => Ok(None),
        Some((heading, text)) => text.parse().map(Some).map_err(|why| {
            Stop::usage(format!("the list's column `{heading}` for `{id}`: {why}, not {text:?}"))
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_heading_of_the_list_may_be_in_capitals() {
        for heading in ["submitted", "Submitted", "SUBMITTED"] {
            let at = |time: &str| of_list("ann", &[(heading.to_owned(), time.to_owned())].into());
            assert_eq!(at("2026-03-01T12:00Z").expect("a time"), "2026-03-01T12:00Z".parse().ok());
            assert_eq!(at("").expect("none"), None);
            let wrong = at("yesterday").expect_err("no time").message;
            assert!(
                wrong.starts_with(&format!("the list's column `{heading}` for `ann`")),
                "{wrong}"
            );
        }
    }
}
