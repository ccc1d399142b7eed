//! The data of the weather stations.

use serde::{Deserialize, Serialize};

/// Which of a submission's two aggregators.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Solution {
    /// The one with channels and no lock.
    Channels,
    /// The one with locks.
    Mutex,
}

/// Answer of a station, or report of an aggregator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WeatherReport {
    /// The temperature; in an aggregator's report, the average over the stations that answered in
    /// time, and NaN when none did.
    pub value: f64,
    /// The station's number; an aggregator's report may hold anything here.
    pub id: usize,
    /// The batch, counted from 0.
    pub batch: usize,
}

/// Where a function is to be found.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Function {
    /// The function's symbol in the compiled code.
    pub symbol: Option<String>,
    /// The file in which it was written, as an absolute path.
    pub file: Option<String>,
}
