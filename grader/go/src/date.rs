//! Defines the date on which the simulated clock of a run starts.

use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

use jiff::civil::{Date, date};

/// Valid years for the start date. In these years, the Unix time in nanoseconds is positive and
/// fits Go's clock, even at the end of a run.
const VALID_YEARS: RangeInclusive<i16> = 2001..=2200;

/// The date, in UTC, on which the simulated clock of a run starts.
///
/// Each replay command includes its date, so a later release can change the default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StartDate(Date);

impl StartDate {
    /// Returns the Unix time of 00:00 UTC on this date, in seconds.
    pub(crate) fn unix_s(self) -> i64 {
        self.0.duration_since(date(1970, 1, 1)).as_secs()
    }
}

impl Default for StartDate {
    /// Returns 1 January 2027. The date must be after the start of the semester, because some
    /// solutions compute ballot numbers from the time since then.
    fn default() -> Self {
        Self(date(2027, 1, 1))
    }
}

impl FromStr for StartDate {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let day = Date::strptime("%F", text).ok().filter(|day| VALID_YEARS.contains(&day.year()));
        day.map(Self).ok_or_else(|| {
            let (first, last) = (VALID_YEARS.start(), VALID_YEARS.end());
            format!("expected a date in the years {first} to {last}, such as {}", Self::default())
        })
    }
}

impl fmt::Display for StartDate {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}
