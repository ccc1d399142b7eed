//! Defines the data types of the weather lab.

use serde::{Deserialize, Serialize};

/// Selects one of a submission's two aggregators.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Solution {
    /// The aggregator that uses channels and no lock.
    Channels,
    /// The aggregator that uses locks.
    Mutex,
}

/// A temperature report. This type is used both for a station's answer and for an aggregator's
/// output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WeatherReport {
    /// The temperature. In an aggregator's report, this value is the average over the stations that
    /// answered in time, or NaN if no station did.
    pub value: f64,
    /// The station's number. In an aggregator's report, this field may have any value.
    pub id: usize,
    /// The number of the batch that this report belongs to, counted from 0.
    pub batch: usize,
}
