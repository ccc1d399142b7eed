//! Explains why the Raft clusters of a run made no progress when its test failed.

use std::time::Duration;

use protocol::hint::Explanation;
use raft_checkers::Checkers;

use crate::Diagnosis;
use crate::connectivity::Connectivity;
use crate::method_names::MethodNames;

/// A cluster that was stopped more than this long before the end of the run is not considered a
/// cause of the failure.
const MAX_TIME_SINCE_STOP: Duration = Duration::from_secs(1);

/// The final state of the Raft clusters that the checkers observed until the end of a run. It is
/// used to diagnose a lack of progress.
#[derive(Debug, Default)]
pub struct Stalls {
    pub(crate) groups: Vec<FinalGroupState>,
    /// Whether the run has several clusters, in which case a diagnosis must include the cluster's
    /// name.
    pub(crate) has_several_groups: bool,
}

/// The state of a Raft cluster at the end of a run.
#[derive(Debug)]
pub(crate) struct FinalGroupState {
    pub(crate) name: String,
    pub(crate) checkers: Checkers,
    pub(crate) connectivity: Connectivity,
    pub(crate) method_names: MethodNames,
}

impl Stalls {
    /// Returns a diagnosis that says when and why a cluster stopped making progress. `end` is the
    /// time at which the run ended.
    ///
    /// Returns `None` if the checkers found no cause, or if no cluster was stuck near the end of
    /// the run. A cluster counts as stuck only if a majority of its servers was connected.
    pub fn diagnose(self, end: Duration) -> Option<Diagnosis> {
        self.groups.into_iter().find_map(
            |FinalGroupState { name, mut checkers, connectivity, method_names }| {
                let connected =
                    connectivity.largest_connected_set(end.as_nanos().try_into().ok()?)?;
                let stopped = connected.stopped_ns.map_or(end, Duration::from_nanos);
                if end.saturating_sub(stopped) > MAX_TIME_SINCE_STOP {
                    return None;
                }
                checkers.set_time(stopped);
                let stall =
                    checkers.stall(&connected.servers, Duration::from_nanos(connected.since_ns))?;
                let group =
                    if self.has_several_groups { format!(" in {name}") } else { String::new() };
                let prefix =
                    format!("no progress{group} since {:.2} s: ", stall.since.as_secs_f64());
                let facts = prefix + &method_names.substitute(&stall.cause.facts, None);
                let hint = stall.cause.hint.map(|hint| method_names.substitute_in_hint(&hint));
                Some(Diagnosis::new(Explanation { facts, hint }, []))
            },
        )
    }
}
