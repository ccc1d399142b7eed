//! The day on which the simulated clock of a run begins.

use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

use jiff::civil::{Date, date};

/// The years whose nanoseconds since 1970 are positive and fit Go's clock, with room for a run.
const YEARS: RangeInclusive<i16> = 2001..=2200;

/// A day in UTC. Each replay line names its own, so the default can move on with the years.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StartDate(Date);

impl StartDate {
    /// Seconds from 1970 to its midnight.
    pub fn unix_s(self) -> i64 {
        self.0.duration_since(date(1970, 1, 1)).as_secs()
    }
}

impl Default for StartDate {
    /// Some solutions count their ballots from the start of term, which must be in the past.
    fn default() -> Self {
        Self(date(2027, 1, 1))
    }
}

impl FromStr for StartDate {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let day = Date::strptime("%F", text).ok().filter(|day| YEARS.contains(&day.year()));
        day.map(Self).ok_or_else(|| {
            let (first, last) = (YEARS.start(), YEARS.end());
            format!("expected a day from {first} to {last}, such as {}", Self::default())
        })
    }
}

impl fmt::Display for StartDate {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}
