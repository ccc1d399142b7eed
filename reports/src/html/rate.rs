//! Prepares a rate for display as text and as a bar that is 100 units wide.

use serde::Serialize;

use crate::interval::Rate;

/// Template data for a rate and its confidence interval. The numbers are percentages.
#[derive(Debug, Serialize)]
pub(super) struct RateView {
    words: String,
    low: f64,
    width: f64,
    point: f64,
}

impl From<Rate> for RateView {
    fn from(rate: Rate) -> Self {
        let to_percent = |fraction: f64| (fraction * 10_000.0).round() / 100.0;
        Self {
            words: rate.brief(),
            low: to_percent(rate.low),
            // Use a minimum width, so that a very narrow interval is still visible.
            width: to_percent(rate.high - rate.low).max(0.5),
            point: to_percent(rate.point),
        }
    }
}
