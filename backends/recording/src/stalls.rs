//! Why the Rafts of a run made no progress when its test failed.

use std::time::Duration;

use raft_checkers::Checkers;

use crate::names::OwnNames;
use crate::reach::Reach;

/// A group that was stopped so long before the end of its run has no part in the failure.
const LONG_AGO: Duration = Duration::from_secs(1);

/// The groups of Rafts that were followed to the end of a run.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Stalls {
    pub(crate) groups: Vec<Ended>,
    /// Whether the run has several groups, so that a diagnosis must name its own.
    pub(crate) are_several: bool,
}

/// A group at the end of its run.
#[derive(Debug)]
pub(crate) struct Ended {
    pub(crate) name: String,
    pub(crate) checkers: Checkers,
    pub(crate) reach: Reach,
    pub(crate) names: OwnNames,
}

impl Stalls {
    /// Says since when and why a group made no progress, in a run that ended at the time `end`.
    /// Returns `None` if no group was stuck with a majority connected, or if no cause was seen.
    pub fn diagnose(self, end: Duration) -> Option<String> {
        self.groups.into_iter().find_map(|Ended { name, mut checkers, reach, names }| {
            let connected = reach.connected(end.as_nanos().try_into().ok()?)?;
            let stopped = connected.stopped_ns.map_or(end, Duration::from_nanos);
            if end.saturating_sub(stopped) > LONG_AGO {
                return None;
            }
            checkers.set_time(stopped);
            let stall =
                checkers.stall(&connected.servers, Duration::from_nanos(connected.since_ns))?;
            let group = if self.are_several { format!(" in {name}") } else { String::new() };
            let (since, cause) = (stall.since.as_secs_f64(), names.put_in(&stall.cause));
            Some(format!("no progress{group} since {since:.2} s: {cause}"))
        })
    }
}
