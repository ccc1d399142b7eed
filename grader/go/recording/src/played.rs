//! Collects the history of an exploration scenario from the notes that the scenario player
//! (`grader/go/judge/player`) records.

use std::collections::BTreeSet;

use protocol::{Lead, Warning, WarningKind};

use crate::record::Record;

/// Maximum number of lines in a scenario's history. No scenario has this many events.
const MAX_HISTORY_LINES: usize = 2000;
/// Maximum number of warnings. The limit is needed because a submission can write notes too.
const MAX_WARNINGS: usize = 10;

/// The history and statistics of an executed scenario. The history stops at the first violation.
#[derive(Debug, Default)]
pub struct Played {
    /// One line for each event of the scenario, with its time and its effect.
    pub history: Vec<String>,
    /// The last phase of the scenario that was reached.
    pub step: Option<String>,
    /// The scenario player's error message, if the servers made no progress at the end of the
    /// scenario.
    pub stuck: Option<String>,
    /// The scenario player's warnings about places at which no goroutine could stall.
    pub warnings: Vec<Warning>,
    /// The time of the violation in seconds since the start of the run, if there was a violation.
    pub violated_s: Option<f64>,
    /// Coverage IDs of the states that the cluster reached. An exploration uses these IDs to search
    /// for new states. See [`protocol::Record::situations`].
    pub situations: Vec<u32>,
    /// Signs that a server has forgotten a vote, a term or a log entry. An exploration can generate
    /// further scenarios from these signs. See [`protocol::Record::leads`].
    pub leads: BTreeSet<Lead>,
    /// Number of servers in the cluster.
    pub servers: u32,
    /// Number of RPC calls that the servers made.
    pub rpcs: u64,
    /// Number of log entries that at least one server has applied.
    pub commits: u64,
}

impl Played {
    pub(crate) fn process_note(&mut self, note: &Record<'_>) {
        let time = || format!("{:8.3} s  ", note.ns as f64 / 1e9);
        let (kind, text) = note.note();
        match kind {
            "stuck" => self.stuck = Some(protocol::cut(text)),
            _ if self.violated_s.is_some() || self.history.len() >= MAX_HISTORY_LINES => {}
            "step" => self.step = Some(protocol::cut(text)),
            "unreached-stall" if self.warnings.len() < MAX_WARNINGS => {
                self.warnings.push(Warning::new(WarningKind::UnreachedStall, protocol::cut(text)));
            }
            "begins" => self.history.push(time() + &protocol::cut(text)),
            // Replace the line for the start of the event with a line at its end time. An event
            // that had to wait for a server only takes effect when it ends.
            "ends" => {
                let start_line = self.history.pop().unwrap_or_default();
                let action = start_line.split_once(" s  ").unwrap_or_default().1;
                self.history.push(protocol::cut(&(time() + action + text)));
            }
            _ => {}
        }
    }
}
