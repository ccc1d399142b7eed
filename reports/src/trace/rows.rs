//! Converts grouped trace entries to rows of text. If several servers do the same thing at about
//! the same time, their entries are merged into one row.

use super::digest::{self, DigestEntry, Entry};
use super::model::{Event, EventKind, Message, Server, Trace};
use super::select::Selection;
use super::words::{self, Label};
use crate::terminal::text::TextStyle;

/// One row in the text view of a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Row {
    /// The time of the row's first event, in nanoseconds of simulated time.
    pub(super) at_ns: u64,
    /// Number of trace events that are applied to the tracked server states before this row is
    /// printed.
    pub(super) event_count: usize,
    /// The columns in which the row's text is displayed.
    pub(super) placement: Placement,
    /// The style in which the row's text is printed.
    pub(super) style: TextStyle,
    /// The text that describes the row's events.
    pub(super) text: String,
}

/// The columns in which a row's text is displayed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Placement {
    /// The text is displayed in the column of each listed server.
    Columns(Vec<Server>),
    /// The text spans all columns, and announces a step of the test.
    Step,
    /// The text spans all columns, and describes the test's actions on the cluster.
    TestAction,
    /// The text spans all columns, and describes any other event that has no server.
    Spanning,
    /// The text spans all columns, and describes a period without displayed events.
    Quiet,
}

/// Maximum time between entries that are merged into one row, in nanoseconds.
const MERGE_WINDOW_NS: u64 = 1_000_000;

/// Maximum number of entries that are searched for matches with one row. A loop in the submission
/// can log very many entries at the same simulated time.
const MAX_SEARCHED_ENTRIES: usize = 500;

/// Returns the rows for the events of `trace` that match `selection`.
pub(super) fn selected_rows(trace: &Trace, selection: &Selection) -> Vec<Row> {
    // Do not merge identical entries in a trace of threads. Merging moves a later entry up to an
    // earlier row, which would hide the order in which the threads ran.
    build_rows(&digest::group_events(trace, selection), trace.actors.is_empty())
}

/// Converts `entries` to rows. If `merges` is true, merges identical entries of different servers.
fn build_rows(entries: &[Entry<'_>], merges: bool) -> Vec<Row> {
    let labels: Vec<Label> = entries.iter().map(words::entry_label).collect();
    let mut is_merged = vec![false; entries.len()];
    let mut rows = Vec::new();
    for (i, entry) in entries.iter().enumerate() {
        if is_merged[i] {
            continue;
        }
        let Label { server, style, text } = labels[i].clone();
        let mut row = Row {
            at_ns: entry.at_ns,
            event_count: entry.event_count,
            placement: spanning_placement(entry),
            style,
            text,
        };
        if let Some(server) = server {
            let matching = if merges {
                find_matching_entries(entries, &labels, &is_merged, i)
            } else {
                Vec::new()
            };
            row.event_count =
                matching.last().map_or(row.event_count, |last| entries[*last].event_count);
            let others = matching.iter().filter_map(|&other| labels[other].server);
            row.placement = Placement::Columns([server].into_iter().chain(others).collect());
            for other in matching {
                is_merged[other] = true;
            }
        }
        rows.push(row);
    }
    rows
}

fn spanning_placement(entry: &Entry<'_>) -> Placement {
    match entry.content {
        DigestEntry::Single(Event { what: EventKind::Step(_), .. }) => Placement::Step,
        DigestEntry::TestActions(..) => Placement::TestAction,
        DigestEntry::Quiet { .. } => Placement::Quiet,
        _ => Placement::Spanning,
    }
}

/// Returns the indices of the entries after entry `i` in which other servers do the same thing.
///
/// Merging moves these entries up into the row of entry `i`. An entry never moves past an earlier
/// entry of the same server. It also never moves past a barrier (see `is_barrier`), or past an
/// entry that concerns the whole cluster.
fn find_matching_entries(
    entries: &[Entry<'_>],
    labels: &[Label],
    is_merged: &[bool],
    i: usize,
) -> Vec<usize> {
    let until_ns = entries[i].at_ns.saturating_add(MERGE_WINDOW_NS);
    let mut matching = Vec::new();
    let mut seen_servers = vec![labels[i].server];
    let candidates = (i + 1..entries.len()).take_while(|&other| entries[other].at_ns <= until_ns);
    for other in candidates.take(MAX_SEARCHED_ENTRIES).filter(|&other| !is_merged[other]) {
        let label = &labels[other];
        let is_match = label.text == labels[i].text && !seen_servers.contains(&label.server);
        if is_match && label.server.is_some() {
            matching.push(other);
        } else if label.server.is_none() || is_barrier(&entries[other]) {
            break;
        }
        if !seen_servers.contains(&label.server) {
            seen_servers.push(label.server);
        }
    }
    matching
}

/// Returns `true` if later entries must not be moved before `entry`. This applies to a role change,
/// and to a request of an unknown kind, which could be the cause of any later event.
fn is_barrier(entry: &Entry<'_>) -> bool {
    matches!(
        entry.content,
        DigestEntry::Single(Event { what: EventKind::Role(_), .. })
            | DigestEntry::Request { message: Message::Other { .. }, .. }
    )
}

#[cfg(test)]
mod tests {
    use super::super::model::Role;
    use super::*;

    fn event(at_ns: u64, server: Server, what: EventKind) -> Event {
        Event { at_ns, server: Some(server), what }
    }

    fn applied(command: &str) -> EventKind {
        EventKind::Applied { index: 1, command: command.to_owned() }
    }

    fn columns(events: &[Event]) -> Vec<Vec<Server>> {
        let entries: Vec<Entry<'_>> = events
            .iter()
            .enumerate()
            .map(|(i, event)| Entry {
                at_ns: event.at_ns,
                event_count: i + 1,
                content: DigestEntry::Single(event),
            })
            .collect();
        let columns = |row: Row| match row.placement {
            Placement::Columns(columns) => columns,
            _ => Vec::new(),
        };
        build_rows(&entries, true).into_iter().map(columns).collect()
    }

    #[test]
    fn identical_simultaneous_events_are_merged_into_one_row() {
        let events =
            [event(0, 0, applied("a")), event(5, 1, applied("b")), event(9, 2, applied("a"))];
        assert_eq!(columns(&events), [vec![0, 2], vec![1]]);
        let events = [event(0, 0, applied("a")), event(MERGE_WINDOW_NS + 1, 2, applied("a"))];
        assert_eq!(columns(&events), [[0], [2]]);
    }

    #[test]
    fn row_merging_preserves_the_order_of_server_events_and_role_changes() {
        let events =
            [event(0, 0, applied("a")), event(1, 1, applied("b")), event(2, 1, applied("a"))];
        assert_eq!(columns(&events), [[0], [1], [1]]);
        let leads = EventKind::Role(Role::Leader { term: 1 });
        let events = [event(0, 0, applied("a")), event(1, 1, leads), event(2, 2, applied("a"))];
        assert_eq!(columns(&events), [[0], [1], [2]]);
    }
}
