//! Defines the stall fault, and finds the source lines at which a finished run has stalled threads.

use crate::event::{Action, Millis};
use crate::{Scenario, text};

/// The maximum duration of one stall if a scenario does not specify it. This is two election
/// timeouts of a typical Raft.
pub const DEFAULT_DURATION: Millis = Millis(1_200);
/// The highest maximum duration that a scenario may specify. A longer stall could cause the warning
/// about a thread that has waited 5 s for a lock.
pub const MAX_DURATION: Millis = Millis(4_000);

/// A fault that repeatedly delays threads at one *place* in the submission's code. A place is a
/// source line that takes a lock or starts a thread.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stall {
    /// The place, as `file:line`. The file may be the end of a path. If `None`, the run's seed
    /// chooses one of the places that the run has reached so far.
    pub place: Option<String>,
    /// The maximum duration of one stall, up to [`MAX_DURATION`].
    pub max_duration: Millis,
}

impl Default for Stall {
    fn default() -> Self {
        Self { place: None, max_duration: DEFAULT_DURATION }
    }
}

/// Parses `word` as a place. Ignores a leading `./`, and a column number after the line number.
pub(crate) fn parse_place(word: &str) -> Option<String> {
    let (file, numbers) = word.trim_start_matches("./").split_once(':')?;
    let (line, column) = numbers.split_once(':').unwrap_or((numbers, "0"));
    let line = column.parse::<u32>().and(line.parse::<u32>()).ok()?;
    (!file.is_empty() && !file.contains(';')).then(|| format!("{file}:{line}"))
}

/// Returns the place of each stall event in a run's `history`, or `None` for a skipped event.
///
/// An event's line in the history consists of the time, the action in the scenario's text format,
/// and optional details after a colon. The action of an executed stall event includes the place.
fn places_in_history(history: &[String]) -> impl Iterator<Item = Option<String>> {
    history.iter().filter_map(|line| {
        let (_, action) = line.split_once(" s  ").filter(|(_, rest)| rest.starts_with("stall"))?;
        let action = action.split_once(": ").map_or(action, |(action, _)| action);
        Some(text::parse_stall(action).and_then(|stall| stall.place))
    })
}

/// Returns a line for the details of a failure, which lists the places of the stall events in the
/// run's `history`. Returns `None` if there are no such places.
pub fn describe(history: &[String]) -> Option<String> {
    let mut places: Vec<String> = places_in_history(history).flatten().collect();
    places.dedup();
    let list = Some(places.join(", then at ")).filter(|list| !list.is_empty())?;
    Some(format!("the test stalled threads at {list} (the bug may be elsewhere)"))
}

impl Scenario {
    /// Returns the faults of this scenario's stall events.
    pub(crate) fn stalls(&self) -> impl Iterator<Item = &Stall> {
        self.events.iter().filter_map(|event| match &event.action {
            Action::Stall(stall) => Some(stall),
            _ => None,
        })
    }

    /// Returns a copy of this scenario in which each stall event specifies the place that the seed
    /// chose in the run with this `history`. The copy stalls at the same places with any seed.
    #[doc(hidden)]
    #[must_use]
    pub fn with_stall_places(&self, history: &[String]) -> Self {
        let mut scenario = self.clone();
        let stalls = scenario.events.iter_mut().filter_map(|event| match &mut event.action {
            Action::Stall(stall) => Some(stall),
            _ => None,
        });
        for (stall, place) in stalls.zip(places_in_history(history)) {
            stall.place = stall.place.take().or(place);
        }
        scenario
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stall_events_get_the_places_that_the_history_records() {
        let scenario: Scenario =
            "servers 3; until 5s; 0 stall; 1 stall up to 0.5s; 2 submit; 3 stall; 4 stall"
                .parse()
                .unwrap();
        let history = [
            "scenario: 0 stall",
            "   0.000 s  stall: skipped, because no thread has taken a lock",
            "   1.000 s  stall at src/raft.rs:73 up to 0.5s",
            "   2.000 s  submit: no server accepts a command",
            "   3.000 s  stall at src/my raft.rs:12",
        ];
        assert_eq!(
            scenario.with_stall_places(&history.map(String::from)).to_string(),
            "servers 3; until 5s; 0 stall; 1 stall at src/raft.rs:73 up to 0.5s; 2 submit; \
             3 stall; 4 stall"
        );
    }
}
