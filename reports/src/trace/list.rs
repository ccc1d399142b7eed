//! Converts a trace to the list view, which describes each event in one line of text. This view is
//! more compact than the view with one column per server.

use super::rows::{self, Placement, Row};
use super::{Selection, Trace, words};

/// One line in the list view of a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Item {
    /// The time of the event, in nanoseconds of simulated time.
    pub at_ns: u64,
    /// A description of the event, for example `server 2 votes for 1 in t3`.
    pub text: String,
    /// Whether the line describes a test action that changes the cluster or the network.
    pub is_fault: bool,
}

/// Returns the rows of `trace` that match `selection`, in chronological order. Quiet periods are
/// omitted.
pub fn items(trace: &Trace, selection: &Selection) -> Vec<Item> {
    let to_item = |Row { at_ns, placement, text, .. }| {
        let is_fault = placement == Placement::TestAction;
        let subject = match placement {
            Placement::Quiet => return None,
            Placement::Columns(actors) if !trace.actors.is_empty() => {
                format!("{}:", trace.actors[actors[0]])
            }
            Placement::Columns(lanes) if trace.clients > 0 && lanes[0] >= trace.servers => {
                format!("client {}", words::format_servers(&lanes))
            }
            Placement::Columns(mut servers) => {
                servers.sort_unstable();
                format!("server {}", words::format_servers(&servers))
            }
            Placement::Step | Placement::TestAction | Placement::Spanning => "──".to_owned(),
        };
        Some(Item { at_ns, text: format!("{subject} {text}"), is_fault })
    };
    let rows = rows::selected_rows(trace, selection);
    let mut items: Vec<Item> = rows.into_iter().filter_map(to_item).collect();
    items.sort_by_key(|item| item.at_ns);
    items
}
