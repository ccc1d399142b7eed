//! A trace as a list, which takes less room than columns: one line for each row of the log.

use super::rows::{self, Place, Row};
use super::{Selection, Trace, digest, words};

/// One row of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Item {
    /// Virtual nanoseconds.
    pub at_ns: u64,
    /// Who does what: `server 2 votes for 1 in t3`.
    pub text: String,
    /// Whether the test changes the cluster or the network with it.
    pub is_fault: bool,
}

/// Returns the rows that `selection` selects of `trace`, in the order of time and without pauses.
pub fn items(trace: &Trace, selection: &Selection) -> Vec<Item> {
    let item = |Row { at_ns, place, text, .. }| {
        let is_fault = place == Place::Driven;
        let who = match place {
            Place::Quiet => return None,
            Place::Columns(lanes) if trace.clients > 0 && lanes[0] >= trace.servers => {
                format!("client {}", words::list(&lanes))
            }
            Place::Columns(mut servers) => {
                servers.sort_unstable();
                format!("server {}", words::list(&servers))
            }
            Place::Step | Place::Driven | Place::Across => "──".to_owned(),
        };
        Some(Item { at_ns, text: format!("{who} {text}"), is_fault })
    };
    let rows = rows::rows(&digest::entries(trace, selection));
    let mut items: Vec<Item> = rows.into_iter().filter_map(item).collect();
    items.sort_by_key(|item| item.at_ns);
    items
}
