//! The account of a scenario, from the notes of the player in `backends/go/judge/player`.

use std::collections::BTreeSet;

use protocol::Lead;

use crate::record::Record;

/// More lines than any scenario has events.
const MOST_LINES: usize = 2000;

/// A scenario as it was played, up to its first violation.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Played {
    /// The events and their effects, a line each.
    pub history: Vec<String>,
    /// The last phase that was reached.
    pub step: Option<String>,
    /// The player's message if the servers made no progress in the end.
    pub stuck: Option<String>,
    /// The second of the violation, if there is one.
    pub violated_s: Option<f64>,
    /// See [`protocol::Record::situations`].
    pub situations: Vec<u32>,
    /// See [`protocol::Record::leads`].
    pub leads: BTreeSet<Lead>,
    /// The number of servers.
    pub servers: u32,
    /// The number of their calls.
    pub rpcs: u64,
    /// The highest index that a server has applied.
    pub commits: u64,
}

impl Played {
    pub(crate) fn take(&mut self, note: &Record<'_>) {
        let time = || format!("{:8.3} s  ", note.ns as f64 / 1e9);
        let (kind, text) = note.note();
        match kind {
            "stuck" => self.stuck = Some(protocol::cut(text)),
            _ if self.violated_s.is_some() || self.history.len() >= MOST_LINES => {}
            "step" => self.step = Some(protocol::cut(text)),
            "begins" => self.history.push(time() + &protocol::cut(text)),
            // An event that has waited for a server takes effect at its end.
            "ends" => {
                let begun = self.history.pop().unwrap_or_default();
                let action = begun.split_once(" s  ").unwrap_or_default().1;
                self.history.push(protocol::cut(&(time() + action + text)));
            }
            _ => {}
        }
    }
}
