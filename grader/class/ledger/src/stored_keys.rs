//! Stored identifiers. **The strings in this module are never shown, and must never change.**
//!
//! Graded classes contain these strings, or hashes of them, in their answers, journals and ledgers.
//! Many look like messages, because earlier releases used a message as the key. If a string
//! changes, saved answers stop applying. The text that people read is generated elsewhere, and can
//! be reworded freely. `tests/rules/question_ids.rs` pins the keys.

use jiff::civil::DateTime;
use jiff::{Timestamp, ZonedDateTime};
use reports::units::{count, percent_number};

use crate::penalty::{Adjustment, Cost, Timing, When};
use crate::policy::{Exception, GraceDoubt, GraceProblem};
use crate::questions::deadline::Disagreement;

pub(crate) const MOST_ARE_ABSENT: &str =
    "have no submission: is the download whole, and is it this assignment's?";
pub(crate) const MOST_ARE_LATE: &str = "are too late for any points: is `due` right?";
pub(crate) const OUT_OF_TIME: &str = "are out of time: is --submission-time long enough?";
pub(crate) const MOST_DO_NOT_BUILD: &str = "do not build: are the starter and [build] this lab's?";
pub(crate) const MOST_ARE_UNTESTED: &str =
    "implement nothing that is tested: are the suites this lab's?";
pub(crate) const GROUPS_ARE_TEAMS: &str = "groups are teams";
pub(crate) const VIOLATIONS_COST_POINTS: &str = "violations cost points";
pub(crate) const SINGLE_BRANCH: &str = "one branch";
pub(crate) const REWRITTEN_HISTORY: &str =
    "Its history was rewritten after a late commit was graded: which time counts?";

pub(crate) fn rebased_commit(id: &str) -> String {
    format!("Commit {id} was written on time, and rebased or amended later: which time counts?")
}

pub(crate) fn deleted_branch(name: &str) -> String {
    format!("gone {name}")
}

pub(crate) fn grace_doubt(GraceDoubt { lab, problem, .. }: &GraceDoubt) -> String {
    match problem {
        GraceProblem::UnderReview => format!("{lab} is under review for the student"),
        GraceProblem::Unfinished => format!("{lab} is not graded to the end"),
        GraceProblem::NotCounted => "no earlier lab is counted".to_owned(),
        GraceProblem::UnmatchedRows => format!(
            "{lab} has no row for the student, and has days for others who are not in this class"
        ),
    }
}

/// The facts behind a question about a submission time or a due time. `TwoDueTimes`,
/// `LateButNotMarked` and `MarkedButOnTime` only give the former IDs of the question about a
/// [`Disagreement`].
pub(crate) enum TimeFacts<'a> {
    TwoDueTimes { own: &'a ZonedDateTime, other: &'a ZonedDateTime, is_other_listed: bool },
    TwoTimes { listed: &'a ZonedDateTime, by_platform: When, uploaded: Option<Timestamp> },
    NoTime,
    Draft { platform: &'a str },
    UnknownRemarks { platform: &'a str, remarks: &'a [String] },
    LateButNotMarked(Timing<'a>),
    MarkedButOnTime { platform: &'a str },
    MissingUpload { is_submitted: bool },
    Reopened { platform: &'a str },
    RunningExtension { due: &'a ZonedDateTime },
}

impl TimeFacts<'_> {
    /// Returns a string that represents these facts. The question's ID is a hash that includes this
    /// string.
    pub(crate) fn key(&self) -> String {
        match self {
            Self::TwoDueTimes { own, other, .. } => {
                format!("two dues {} {}", own.timestamp(), other.timestamp())
            }
            Self::TwoTimes { by_platform, uploaded, .. } => {
                let uploaded = uploaded.map_or_default(|time| time.to_string());
                format!("two times {uploaded} {}", *by_platform == When::MarkedLate)
            }
            Self::NoTime => "untimed".to_owned(),
            Self::Draft { .. } => "draft".to_owned(),
            Self::UnknownRemarks { remarks, .. } => format!("remark {}", remarks.join("\0")),
            Self::LateButNotMarked(Timing { deadline, when, .. }) => {
                format!("unmarked {}", deadline.days_late(*when).unwrap_or_default())
            }
            Self::MarkedButOnTime { .. } => "overdue".to_owned(),
            Self::MissingUpload { .. } => "lacking".to_owned(),
            Self::Reopened { .. } => "reopened".to_owned(),
            Self::RunningExtension { due } => format!("extended {}", due.timestamp()),
        }
    }

    /// Returns the string that earlier releases used instead of [`key`](Self::key) to compute the
    /// question's ID.
    pub(crate) fn former_key(&self) -> String {
        match self {
            Self::TwoDueTimes { own, other, is_other_listed } => format!(
                "It counts as due on {}, but {} says {}: is the first right? If not, correct `due` \
                 in the exceptions.",
                local_time(own),
                if *is_other_listed { "the list" } else { "grader.toml" },
                local_time(other)
            ),
            Self::TwoTimes { listed, by_platform, .. } => {
                let by_platform = match by_platform {
                    When::At(time) => {
                        local_time(&time.to_zoned_datetime(listed.time_zone().clone()))
                    }
                    When::MarkedLate => "late".to_owned(),
                    _ => "on time".to_owned(),
                };
                format!(
                    "The list says that it came at {}, and the download says {by_platform}: does \
                     the list's time count? If not, give `submitted` in the exceptions.",
                    local_time(listed)
                )
            }
            Self::NoTime => "Others have a time, but nothing says when this was handed in: was it \
                             on time? If not, give `submitted` in the exceptions."
                .to_owned(),
            Self::Draft { platform } => format!(
                "{platform} has it as a draft that was not submitted: does it count? If not, give \
                 `points` in the exceptions."
            ),
            Self::UnknownRemarks { platform, remarks } => format!(
                "{platform}'s remark `{}` is not understood: does it change anything? An extension \
                 can be given as `due` in the exceptions.",
                remarks.join(" - ")
            ),
            Self::LateButNotMarked(timing) => format!(
                "{} does not call it late, but it counts as {}: are `due` and `time-zone` right?",
                timing.platform,
                lateness(timing).unwrap_or_default()
            ),
            Self::MarkedButOnTime { platform } => format!(
                "{platform} calls it late, but it counts as on time: are `due` and `time-zone` \
                 right?"
            ),
            Self::MissingUpload { is_submitted } => format!(
                "The {} says that work was submitted, and the download has none: can you download \
                 it again?",
                if *is_submitted { "worksheet" } else { "time in your table" }
            ),
            Self::Reopened { platform } => format!(
                "{platform} has reopened it, and the download lacks the earlier attempt: is that \
                 worth nothing? If not, put its files into the download, or give `points` in the \
                 exceptions."
            ),
            Self::RunningExtension { due } => {
                format!("Its extension runs until {}: can the grade wait?", local_time(due))
            }
        }
    }
}

// The following functions create and parse the keys of the map `Ledger::statements`.

pub fn manual_points(points: f64) -> String {
    format!("points {points}")
}

/// Returns the key for storing the maximum score that applied when the instructor manually set a
/// grade to `points`.
pub fn maximum_for_manual_points(points: f64) -> String {
    format!("maximum for points {points}")
}

/// Returns the key that records a disagreement with the deadline of the `course`.
pub(crate) fn deadlines(course: &ZonedDateTime, found: &Disagreement) -> String {
    let Disagreement { earliest, latest, provisional, .. } = *found;
    format!("deadlines {} {}, {earliest} {latest}", course.timestamp(), provisional as u8)
}

/// Returns whether `key` was created by [`deadlines`], and may be about the same two deadlines.
pub(crate) fn may_be_same(key: &str, course: &ZonedDateTime, found: &Disagreement) -> bool {
    let Some((start, range)) = key.split_once(", ") else { return false };
    let bounds: Vec<Timestamp> = range.split(' ').flat_map(str::parse).collect();
    let [earliest, latest] = bounds[..] else { return false };
    let overlaps = earliest <= found.latest && found.earliest <= latest;
    overlaps && deadlines(course, found).starts_with(start)
}

pub(crate) fn submitted_time(time: &ZonedDateTime) -> String {
    format!("submitted {}", time.timestamp())
}

/// Parses a key that `submitted_time` created. Returns `None` for any other key.
pub fn parse_submitted_time(key: &str) -> Option<Timestamp> {
    key.strip_prefix("submitted ")?.parse().ok()
}

/// Returns the suffix that is added to a key if the upload belongs to the student's partner.
/// `account` is the partner's account.
pub(crate) fn partner_suffix(account: &str) -> String {
    format!(" for {account}")
}

/// Returns the prefix of the keys that record later submission times for unchanged work. Such a key
/// is stored if the student list shows a new time for the work with the hash `digest`.
pub(crate) fn relisted_prefix(digest: &str) -> String {
    format!("relisted {digest} ")
}

/// A submission time from the student list.
pub(crate) struct ListedTime {
    pub(crate) instant: Timestamp,
    /// The local date and time in the list, without a time zone. Unlike `instant`, this value does
    /// not change if the instructor corrects the time zone of the class.
    pub(crate) written: DateTime,
}

impl ListedTime {
    pub(crate) fn new(time: &ZonedDateTime) -> Self {
        Self { instant: time.timestamp(), written: time.datetime() }
    }

    pub(crate) fn key(&self) -> String {
        format!("listed {} {}", self.instant, self.written)
    }

    /// Parses a [`key`](Self::key), and ignores a partner's suffix. Returns `None` for other keys.
    pub(crate) fn parse(key: &str) -> Option<Self> {
        let mut fields = key.strip_prefix("listed ")?.split(' ');
        Some(Self { instant: fields.next()?.parse().ok()?, written: fields.next()?.parse().ok()? })
    }
}

/// Returns a stable text form of `adjustment`, which is a late penalty, a bonus or a manual grade.
/// The journal of graded submissions stores a hash of this text, to detect when the adjustment
/// changes.
pub fn adjustment(adjustment: &Adjustment) -> String {
    let Adjustment { days_late, cost, by_hand, hand_graded, bonus, why: _, why_key } = adjustment;
    let Cost { off, grace_days, is_late } = cost;
    let hand_graded =
        hand_graded.map(|part| format!(" hand-graded {} {}", part.points, part.is_same_for_team));
    format!(
        "Adjustment {{ days_late: {days_late:?}, cost: Cost {{ off: {off:?}, grace_days: \
         {grace_days}, is_late: {is_late} }}, by_hand: {by_hand:?}, bonus: {bonus:?}, why: \
         {why_key:?} }}{}",
        hand_graded.unwrap_or_default()
    )
}

/// Returns a stable string that contains the reasons for `adjustment`, such as the number of late
/// days. The explanation that people read mentions the same reasons, but can be reworded.
pub(crate) fn adjustment_reason(
    adjustment: &Adjustment,
    timing: Option<&Timing<'_>>,
    exception: &Exception,
) -> Option<String> {
    let reason = exception.reason.as_ref().map_or_else(String::new, |text| format!(": {text}"));
    let by_exception = match (adjustment.bonus, exception.bonus) {
        _ if adjustment.by_hand.is_some() => return Some(format!("decided by hand{reason}")),
        (Some(bonus), _) => Some(format!("{bonus:+} by hand{reason}")),
        (None, Some(_)) => Some("a bonus counts only with a submission".to_owned()),
        (None, None) => exception.reason.as_ref().map(|_| format!("an exception{reason}")),
    };
    let parts = timing.and_then(lateness).into_iter().chain(by_exception);
    parts.reduce(|first, second| format!("{first}; {second}"))
}

fn lateness(timing: &Timing<'_>) -> Option<String> {
    let Timing { deadline, when, platform, saves_grace_days } = *timing;
    let marked = format!("{platform} marks it as late");
    let Some(late) = deadline.late else { return (when == When::MarkedLate).then_some(marked) };
    let Some(days) = deadline.days_late(when) else {
        return Some("it is unknown when it was handed in, so it counts as on time".to_owned());
    };
    if days == 0 {
        return (when == When::MarkedLate)
            .then(|| format!("{marked} without a time; with its extension it counts as on time"));
    }
    let handed_in = format!("handed in {} late", plural(days, "day"));
    if saves_grace_days {
        return Some(format!("{handed_in}; work without points uses no grace days"));
    }
    let Cost { off, grace_days, .. } = deadline.cost(when);
    let percent = percent_number(off);
    let used = plural(grace_days, "grace day");
    let cost = match late.max_days() {
        _ if grace_days > 0 && off == 0.0 => format!("{handed_in}, which uses {used}"),
        _ if grace_days > 0 => {
            format!("{handed_in}, which uses {used}, and the rest takes off {percent} %")
        }
        Some(max_days) if days > max_days => {
            format!("{handed_in}, and nothing is accepted after {}", plural(max_days, "day"))
        }
        _ if off == 0.0 => handed_in,
        _ => format!("{handed_in}, which takes off {percent} %"),
    };
    let due = deadline.due.unwrap_or(&late.due);
    Some(match when {
        When::At(time) => {
            let time = local_time(&time.to_zoned_datetime(due.time_zone().clone()));
            format!("{cost} (at {time}, due {})", local_time(due))
        }
        When::MarkedLate => format!("{marked} without a time, so it counts as {cost}"),
        _ => cost,
    })
}

// The following functions are frozen copies of functions that format messages. The keys use these
// copies, so that a change to the format of messages does not change any key.

pub(crate) fn local_time(time: &ZonedDateTime) -> String {
    let format = if time.second() == 0 { "%Y-%m-%d %H:%M %Z" } else { "%Y-%m-%d %H:%M:%S %Z" };
    time.strftime(format).to_string()
}

fn plural(number: u64, noun: &str) -> String {
    format!("{} {noun}{}", count(number), if number == 1 { "" } else { "s" })
}

/// Joins `names` for use in a key. Returns `None` if there are no names.
pub fn name_list(names: &[&str]) -> Option<String> {
    match names.len() {
        0 => None,
        1..=7 => Some(names.join(", ")),
        length => Some(format!("{} and {} more", names[..5].join(", "), length - 5)),
    }
}
