//! How late a class's work is.

use class_late_work::lateness::{Late, Lateness, days_after};
use jiff::{Timestamp, ZonedDateTime};
use reports::units::{percent_number, plural};

use crate::time;

/// All that is known of when one submission was handed in and was due.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Evidence<'a> {
    pub(crate) time: Option<Timestamp>,
    /// Canvas's mark, which comes without a time.
    pub(crate) is_marked_late: Option<bool>,
    /// The student's own due time.
    pub(crate) due: Option<&'a ZonedDateTime>,
}

/// The verdict on a submission of a class, under the rules `late`.
pub(crate) fn judge(late: Option<&Late>, evidence: Evidence<'_>) -> Lateness {
    let marked = "Canvas marks it as late";
    let Some(late) = late else {
        let why = (evidence.is_marked_late == Some(true)).then(|| marked.to_owned());
        return Lateness { why, ..Lateness::default() };
    };
    let due = evidence.due.unwrap_or(&late.due);
    match (evidence.time, evidence.is_marked_late) {
        (Some(time), _) => {
            let cost = cost_in_old_words(late, days_after(time, due));
            let at = |why| {
                let time = time::shown(&time.to_zoned_datetime(due.time_zone().clone()));
                format!("{why} (at {time}, due {})", time::shown(due))
            };
            Lateness { why: cost.why.map(at), ..cost }
        }
        (None, Some(false)) => late.cost(0),
        (None, Some(true)) if *due > late.due => {
            let why = format!(
                "{marked} but gives no submission time. The student has an extension, so the \
                 submission is treated as on time"
            );
            Lateness { why: Some(why), ..late.cost(0) }
        }
        (None, Some(true)) => {
            let cost = cost_in_old_words(late, 1);
            let why = cost.why.map(|why| format!("{marked} without a time, so it counts as {why}"));
            Lateness { why, ..cost }
        }
        (None, None) => {
            let why = "the submission time is unknown, so the submission is treated as on time";
            Lateness { why: Some(why.to_owned()), ..Lateness::default() }
        }
    }
}

/// Like [`Late::cost`], but with the explanation that version 1.1 wrote. That version hashed the
/// explanation into the ID of a question, so these strings must not be reworded.
fn cost_in_old_words(late: &Late, days: u64) -> Lateness {
    let cost = late.cost(days);
    let late_text = format!("handed in {} late", plural(days, "day"));
    let why = match late.max_days() {
        Some(max_days) if days > max_days => {
            format!("{late_text}, and nothing is accepted after {}", plural(max_days, "day"))
        }
        _ if cost.off == 0.0 => late_text,
        _ => format!("{late_text}, which takes off {} %", percent_number(cost.off)),
    };
    Lateness { why: (days > 0).then_some(why), ..cost }
}
