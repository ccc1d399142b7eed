//! How late a class's work is.

use handin::lateness::{Late, Lateness, days_after};
use jiff::{Timestamp, Zoned};

use crate::time;

/// All that is known of when one submission was handed in and was due.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Evidence<'a> {
    pub(crate) time: Option<Timestamp>,
    /// Canvas's mark, which comes without a time.
    pub(crate) is_marked_late: Option<bool>,
    /// The student's own due time.
    pub(crate) due: Option<&'a Zoned>,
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
            let cost = late.cost(days_after(time, due));
            let at = |why| {
                let time = time::shown(&time.to_zoned(due.time_zone().clone()));
                format!("{why} (at {time}, due {})", time::shown(due))
            };
            Lateness { why: cost.why.map(at), ..cost }
        }
        (None, Some(false)) => late.cost(0),
        (None, Some(true)) if *due > late.due => {
            let why = format!("{marked} without a time; with its extension it counts as on time");
            Lateness { why: Some(why), ..late.cost(0) }
        }
        (None, Some(true)) => {
            let cost = late.cost(1);
            let why = cost.why.map(|why| format!("{marked} without a time, so it counts as {why}"));
            Lateness { why, ..cost }
        }
        (None, None) => {
            let why = "it is unknown when it was handed in, so it counts as on time";
            Lateness { why: Some(why.to_owned()), ..Lateness::default() }
        }
    }
}
