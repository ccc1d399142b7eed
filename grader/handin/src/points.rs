//! Parses and validates a number of points from a settings file or a spreadsheet.

use std::str::FromStr;

use serde::Deserialize;

/// A number of points, from 0 to one billion. The upper limit keeps sums of points finite.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(try_from = "f64")]
pub struct Points(pub f64);

impl TryFrom<f64> for Points {
    type Error = &'static str;

    fn try_from(points: f64) -> Result<Self, Self::Error> {
        if points > 1e9 {
            Err("expected a number of points that is at most 1 billion")
        } else if points >= 0.0 {
            Ok(Self(points))
        } else {
            Err("expected a number of points that is 0 or greater")
        }
    }
}

impl FromStr for Points {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        // Accept a decimal comma, which spreadsheets use in many countries. A comma before three
        // digits is not accepted, because it may be a thousands separator.
        let normalized = match text.split_once(',') {
            Some((_, digits)) if digits.len() < 3 => text.replace(',', "."),
            _ => text.to_owned(),
        };
        // Treat unparsable text as NaN, so that it gets the same error message as "nan" and "-1".
        normalized.parse().unwrap_or(f64::NAN).try_into()
    }
}
