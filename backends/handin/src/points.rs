//! A number of points, as settings and spreadsheets write it.

use std::str::FromStr;

use serde::Deserialize;

/// A number of points, from 0 to a billion, so that sums of them are numbers, too.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(try_from = "f64")]
pub struct Points(pub f64);

impl TryFrom<f64> for Points {
    type Error = &'static str;

    fn try_from(points: f64) -> Result<Self, Self::Error> {
        if points > 1e9 {
            Err("expected at most a billion points")
        } else if points >= 0.0 {
            Ok(Self(points))
        } else {
            Err("expected a number of points, 0 or more")
        }
    }
}

impl FromStr for Points {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        // Spreadsheets write a decimal comma in many countries; before three digits it may be
        // something else.
        let point = match text.split_once(',') {
            Some((_, digits)) if digits.len() < 3 => text.replace(',', "."),
            _ => text.to_owned(),
        };
        // "nan" parses, so that it gets the same answer as "-1".
        point.parse().unwrap_or(f64::NAN).try_into()
    }
}
