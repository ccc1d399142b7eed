//! Progress display for an exploration.

use reports::units::plural;
use scenario::Scenario;

use super::findings::Findings;
use super::plan::Search;
use crate::terminal::{Progress, ProgressMode};

/// Starts to show the progress of `search`.
pub fn start(search: &Search, mode: ProgressMode) -> Progress {
    let runs = search.own_runs();
    let template = match runs {
        Some(_) => "{spinner} {bar:30} {pos}/{len} runs, {elapsed}, {msg}",
        None => "{spinner} {pos} runs, {elapsed}, {msg}",
    };
    Progress::new(mode, runs, template).spinning()
}

/// Shows the findings after a run.
pub(super) fn show_findings(progress: &Progress, findings: &Findings) {
    if let Some(bar) = &progress.bar {
        bar.set_position(findings.runs);
        bar.set_message(found(findings));
    }
    progress.heartbeat(|| format!("{}, {}", plural(findings.runs, "run"), found(findings)));
}

/// Shows the smallest scenario so far.
pub(super) fn show_shrunk(progress: &Progress, scenario: &Scenario, tries: u64) {
    let events = plural(scenario.events.len() as u64, "event");
    let servers = plural(scenario.servers as u64, "server");
    let line = format!("shrinking: {events}, {servers}, after {}", plural(tries, "attempt"));
    progress.heartbeat(|| line.clone());
    progress.message(line);
}

fn found(findings: &Findings) -> String {
    let found = match findings.violations.len() as u64 {
        0 => "nothing found".to_owned(),
        many => plural(many, "distinct violation"),
    };
    match findings.undetermined {
        0 => found,
        many => format!("{found}, {many} undetermined"),
    }
}
