//! Progress display for an exploration.

use reports::units::plural;
use scenario::Scenario;

use super::findings::Findings;
use super::plan::SearchConfig;
use crate::terminal::{Progress, ProgressMode};

/// Creates the progress display for `search`.
pub fn start(search: &SearchConfig, mode: ProgressMode) -> Progress {
    let runs = search.max_shard_runs();
    let template = match runs {
        Some(_) => "{spinner} {bar:30} {pos}/{len} runs, {elapsed}, {msg}",
        None => "{spinner} {pos} runs, {elapsed}, {msg}",
    };
    Progress::new(mode, runs, template).spinning()
}

/// Updates the progress display with the number of runs and violations so far.
pub(super) fn show_findings(progress: &Progress, findings: &Findings) {
    if let Some(bar) = &progress.bar {
        bar.set_position(findings.runs);
        bar.set_message(summarize_findings(findings));
    }
    progress.heartbeat(|| {
        format!("{}, {}", plural(findings.runs, "run"), summarize_findings(findings))
    });
}

/// Updates the progress display with the size of the smallest failing scenario so far.
pub(super) fn show_shrink_progress(progress: &Progress, scenario: &Scenario, tries: u64) {
    let events = plural(scenario.events.len() as u64, "event");
    let servers = plural(scenario.servers as u64, "server");
    let line = format!(
        "shrinking the failing scenario: {events} and {servers} left after {}",
        plural(tries, "attempt")
    );
    progress.heartbeat(|| line.clone());
    progress.message(line);
}

fn summarize_findings(findings: &Findings) -> String {
    let summary = match findings.violations.len() as u64 {
        0 => "no violations found".to_owned(),
        count => plural(count, "distinct violation"),
    };
    match findings.undetermined_runs {
        0 => summary,
        count => format!("{summary}, {count} undetermined"),
    }
}
