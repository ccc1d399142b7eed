//! The results of searching for the bugs of an audit by exploration (randomly generated scenarios).

use serde::{Deserialize, Serialize};

use super::bug::Bug;
use crate::units::{duration, plural};

/// The result of searching for a bug by exploration (randomly generated scenarios).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Explored {
    /// Number of finished runs.
    pub runs: u64,
    /// Wall-clock time in seconds from the first run to the last run.
    pub wall_s: f64,
    /// Zero-based index of the earliest run that found the bug. `None` if no run found the bug.
    pub found: Option<u64>,
    /// One-line message of the failure or the warning that revealed the bug.
    pub message: Option<String>,
}

/// Summarizes how well exploration found `bugs`. Returns `None` if fewer than two bugs were
/// explored, because a single result is shown with its bug.
///
/// Example: "Exploration found 65 of 67 bugs. Half of those bugs were found within 0.8 s. The bug
/// `raft/x` took the longest (41 s). Exploration did not find these bugs: raft/y."
pub(crate) fn summary(bugs: &[Bug]) -> Option<String> {
    let explored = bugs.iter().filter_map(|bug| Some((bug, bug.explored.as_ref()?)));
    let (mut found, missed): (Vec<_>, Vec<_>) =
        explored.partition(|(_, explored)| explored.found.is_some());
    let total = found.len() + missed.len();
    if total < 2 {
        return None;
    }
    found.sort_by(|(_, a), (_, b)| a.wall_s.total_cmp(&b.wall_s));
    let name = |bug: &Bug| format!("{}/{}", bug.about.lab, bug.about.name);
    let counts = format!("Exploration found {} of {}", found.len(), plural(total as u64, "bug"));
    let timing = found.last().map_or_else(String::new, |(last, slowest)| {
        let median = duration(found[found.len().div_ceil(2) - 1].1.wall_s);
        let slowest = duration(slowest.wall_s);
        format!(
            ". Half of those bugs were found within {median}. The bug `{}` took the longest \
             ({slowest})",
            name(last)
        )
    });
    let missed: Vec<String> = missed.iter().map(|(bug, _)| name(bug)).collect();
    let missed = match missed.as_slice() {
        [] => String::new(),
        missed => format!(" Exploration did not find these bugs: {}.", missed.join(", ")),
    };
    Some(format!("{counts}{timing}.{missed}"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn bug(name: &str, found: Option<u64>, wall_s: f64) -> Bug {
        let about = json!({
            "lab": "raft", "name": name, "title": "", "breaks": "", "suites": [], "tests": [],
            "origin": "", "explore": false, "note": null
        });
        let about = serde_json::from_value(about).expect("what is known of a bug");
        let explored = Explored { runs: 9, wall_s, found, message: None };
        Bug { explored: Some(explored), ..Bug::broken(about, String::new()) }
    }

    #[test]
    fn exploration_summary_reports_found_and_missed_bugs() {
        let bugs = [
            bug("quick", Some(0), 0.1),
            bug("rare", Some(800), 41.0),
            bug("usual", Some(4), 0.8),
            bug("quiet", None, 60.0),
        ];
        assert_eq!(
            summary(&bugs).as_deref(),
            Some(
                "Exploration found 3 of 4 bugs. Half of those bugs were found within 800 ms. The \
                 bug `raft/rare` took the longest (41.0 s). Exploration did not find these bugs: \
                 raft/quiet."
            )
        );
        assert_eq!(summary(&bugs[..1]), None);
    }
}
