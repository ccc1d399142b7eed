//! Results of exploring for bugs.

use serde::{Deserialize, Serialize};

use super::bug::Bug;
use crate::units::{duration, plural};

/// Result of exploring for a bug.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Explored {
    /// Runs that ended.
    pub runs: u64,
    /// Wall seconds from the first run to the last.
    pub wall_s: f64,
    /// Number of the earliest run that failed, from 0; `None` where none did.
    pub found: Option<u64>,
    /// How it failed, in one line.
    pub message: Option<String>,
}

/// How well exploring does with several bugs: `Exploring found 65 of 67 bugs, half of them within
/// 0.8 s; the last, raft/x, took 41 s. It did not find raft/y.` Nothing where at most one was
/// explored, which is told with that bug.
pub(crate) fn summary(bugs: &[Bug]) -> Option<String> {
    let explored = bugs.iter().filter_map(|bug| Some((bug, bug.explored.as_ref()?)));
    let (mut found, missed): (Vec<_>, Vec<_>) =
        explored.partition(|(_, explored)| explored.found.is_some());
    let all = found.len() + missed.len();
    if all < 2 {
        return None;
    }
    found.sort_by(|(_, a), (_, b)| a.wall_s.total_cmp(&b.wall_s));
    let name = |bug: &Bug| format!("{}/{}", bug.about.lab, bug.about.name);
    let many = format!("Exploring found {} of {}", found.len(), plural(all as u64, "bug"));
    let when = found.last().map_or_else(String::new, |(last, slowest)| {
        let median = duration(found[found.len().div_ceil(2) - 1].1.wall_s);
        let slowest = duration(slowest.wall_s);
        format!(", half of them within {median}; the last, {}, took {slowest}", name(last))
    });
    let missed: Vec<String> = missed.iter().map(|(bug, _)| name(bug)).collect();
    let missed = match missed.as_slice() {
        [] => String::new(),
        missed => format!(" It did not find {}.", missed.join(", ")),
    };
    Some(format!("{many}{when}.{missed}"))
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
    fn several_bugs_are_summed_up() {
        let bugs = [
            bug("quick", Some(0), 0.1),
            bug("rare", Some(800), 41.0),
            bug("usual", Some(4), 0.8),
            bug("quiet", None, 60.0),
        ];
        assert_eq!(
            summary(&bugs).as_deref(),
            Some(
                "Exploring found 3 of 4 bugs, half of them within 800 ms; the last, raft/rare, \
                 took 41.0 s. It did not find raft/quiet."
            )
        );
        assert_eq!(summary(&bugs[..1]), None);
    }
}
