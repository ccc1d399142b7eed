//! Narrows a trace to the events that concern one key, one client or one group of servers.
//!
//! The submission chooses the types of its messages and commands, so a key can only be recognized
//! in their texts. The log also keeps the events that explain what happened to the chosen
//! operations: faults, new leaders and restored snapshots in the groups that handled them, and the
//! RPCs between those groups.

use std::collections::{BTreeMap, BTreeSet};

use protocol::trace::TraceEvent;

use super::command_origins::rpcs_by_event;
use super::model::{
    Answer, Event, EventKind, Message, Reply, Request, Role, Server, TestAction, Trace,
};
use super::select::Selection;

/// Returns for each event of `trace` whether the log still shows the event when it is filtered by
/// the key, client or group in `selection`. Returns `None` if `selection` has none of these
/// filters.
pub(super) fn remaining_events(trace: &Trace, selection: &Selection) -> Option<Vec<bool>> {
    let mut remains = matching_events(trace, selection)?;
    add_context(trace, selection, &mut remains);
    Some(remains)
}

impl Trace {
    /// Returns `true` if any event concerns the key, the client and the group of `selection`.
    pub fn has_match(&self, selection: &Selection) -> bool {
        matching_events(self, selection).is_none_or(|matches| matches.contains(&true))
    }
}

/// Returns for each event whether it passes the key, client and group filters of `selection`.
/// Returns `None` if `selection` has none of these filters.
fn matching_events(trace: &Trace, selection: &Selection) -> Option<Vec<bool>> {
    let filters = [
        selection.key.as_ref().map(|key| events_of_key(trace, key)),
        selection.client.map(|client| events_of_client(trace, client)),
        selection.group.as_ref().map(|servers| events_of_group(trace, servers)),
    ];
    filters
        .into_iter()
        .flatten()
        .map(|matches| mark_related_events(trace, matches))
        .reduce(|first, second| first.into_iter().zip(second).map(|(a, b)| a && b).collect())
}

fn events_of_key(trace: &Trace, key: &str) -> Vec<bool> {
    let is_match = |event: &Event| {
        let actor = event.server.and_then(|actor| trace.actors.get(actor));
        actor.is_some_and(|actor| mentions_key(actor, key))
            || free_text(&event.what).is_some_and(|text| mentions_key(text, key))
    };
    trace.events.iter().map(is_match).collect()
}

/// Returns the text of an event that may contain a key.
fn free_text(event: &EventKind) -> Option<&str> {
    match event {
        EventKind::Request(Request { message: Message::Other { method: text }, .. })
        | EventKind::Answer(Answer { reply: Reply::Text(text), .. })
        | EventKind::Accepted { command: text, .. }
        | EventKind::Applied { command: text, .. }
        | EventKind::Log { text, .. }
        | EventKind::Activity { text, .. }
        | EventKind::Other { text, .. } => Some(text),
        _ => None,
    }
}

/// Returns `true` if `text` contains `key` as a whole word or phrase. Numbers occur everywhere, so
/// a numeric key counts only in a place where a key is written, such as `"7"`, `get(7)` or `key=7`.
fn mentions_key(text: &str, key: &str) -> bool {
    let is_numeric = key.bytes().all(|byte| byte.is_ascii_digit());
    let is_word_part = |c: char| c.is_alphanumeric() || c == '_';
    text.match_indices(key).any(|(start, _)| {
        let (before, after) = (&text[..start], &text[start + key.len()..]);
        if before.ends_with(is_word_part) || after.starts_with(is_word_part) {
            return false;
        }
        let is_quoted = before.ends_with('"') && after.trim_start_matches('\\').starts_with('"');
        let is_first_argument = before.ends_with('(') && after.starts_with([',', ')']);
        let is_map_key = before.ends_with(['{', ' ']) && after.starts_with(":\"");
        let field = before.trim_end_matches([':', '=', ' ']).as_bytes();
        let is_key_field =
            field.last_chunk::<3>().is_some_and(|end| end.eq_ignore_ascii_case(b"key"));
        !is_numeric || is_quoted || is_first_argument || is_map_key || is_key_field
    })
}

fn events_of_client(trace: &Trace, client: Server) -> Vec<bool> {
    trace.events.iter().map(|event| event.server == Some(client)).collect()
}

fn events_of_group(trace: &Trace, servers: &BTreeSet<Server>) -> Vec<bool> {
    let is_match = |event: &Event| {
        event.server.is_some_and(|server| servers.contains(&server))
            || matches!(&event.what, EventKind::Request(request) if servers.contains(&request.to))
    };
    trace.events.iter().map(is_match).collect()
}

/// Marks related events in `matches`, which has one flag per event. If one event of an RPC matches,
/// the RPC's other events match too. So do the commands that the RPC caused, and the client
/// operation that sent the RPC.
fn mark_related_events(trace: &Trace, mut matches: Vec<bool>) -> Vec<bool> {
    let matching = trace.events.iter().zip(&matches).filter(|(_, is_match)| **is_match);
    let rpcs: BTreeSet<u32> = matching.filter_map(|(event, _)| rpc_id(event)).collect();
    for (index, rpc) in rpcs_by_event(trace) {
        matches[index] |= rpcs.contains(&rpc);
    }
    // The index of the event that started each client's current operation.
    let mut starts: BTreeMap<Option<Server>, usize> = BTreeMap::new();
    for (index, event) in trace.events.iter().enumerate() {
        let start = starts.get(&event.server).copied();
        if is_named(event, TraceEvent::Invoke) {
            starts.insert(event.server, index);
        } else if is_named(event, TraceEvent::Return) {
            starts.remove(&event.server);
            matches[index] |= start.is_some_and(|start| matches[start]);
        } else if rpc_id(event).is_some_and(|id| rpcs.contains(&id)) {
            matches[index] = true;
            if let (Some(start), EventKind::Request(_)) = (start, &event.what) {
                matches[start] = true;
            }
        }
    }
    matches
}

fn rpc_id(event: &Event) -> Option<u32> {
    match &event.what {
        EventKind::Request(request) => Some(request.call),
        EventKind::Answer(answer) => Some(answer.call),
        EventKind::CallEnd(end) => Some(end.call),
        _ => None,
    }
}

fn is_named(event: &Event, name: TraceEvent) -> bool {
    matches!(&event.what, EventKind::Other { kind, .. } if kind == name.kind().name)
}

/// Marks the events that help to understand the events in `matches`. These are the test's steps,
/// and the major events (such as crashes and new leaders) of each replica group that has a matching
/// event.
fn add_context(trace: &Trace, selection: &Selection, matches: &mut [bool]) {
    let group_of = |server: Server| (server < trace.servers).then(|| trace.group(server));
    let matching = trace.events.iter().zip(&*matches).filter(|(_, is_match)| **is_match);
    let groups: BTreeSet<usize> =
        matching.filter_map(|(event, _)| group_of(event.server?)).collect();
    let is_involved = |server| group_of(server).is_some_and(|group| groups.contains(&group));
    // Keep all RPCs between two groups that have matching events. Such an RPC may move the selected
    // key to the other group, although its text rarely lists the keys.
    let may_move_key = |from: Option<Server>, to: Option<Server>| match (from, to) {
        (Some(from), Some(to)) if selection.key.is_some() => {
            is_involved(from) && is_involved(to) && group_of(from) != group_of(to)
        }
        _ => false,
    };
    for (event, is_match) in trace.events.iter().zip(matches) {
        *is_match |= match &event.what {
            EventKind::Request(request) => may_move_key(event.server, Some(request.to)),
            EventKind::Answer(answer) => may_move_key(answer.from, event.server),
            EventKind::Action(
                TestAction::Start(server)
                | TestAction::Crash(server)
                | TestAction::Stop(server)
                | TestAction::Connect(server)
                | TestAction::Disconnect(server)
                | TestAction::Cut { from: server, .. },
            ) => is_involved(*server),
            EventKind::Step(_) | EventKind::Action(_) => true,
            EventKind::Role(Role::Leader { .. }) | EventKind::NamedRoles(_) => {
                event.server.is_some_and(is_involved)
            }
            _ => is_restore(event) && event.server.is_some_and(is_involved),
        };
    }
}

/// Returns `true` if a server replaces its state with a snapshot. Taking a snapshot is frequent and
/// changes no state, so it is left out.
fn is_restore(event: &Event) -> bool {
    is_named(event, TraceEvent::Snapshot)
        && free_text(&event.what).is_some_and(|text| text.starts_with("restore"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_filter_matches_a_number_only_in_a_key_position() {
        for text in [
            r#"Append("7", "x 0 1 y")"#,
            r#"{Key:"7" Seq:1}"#,
            r#"{\"K\":\"7\"}"#,
            "Get {key:7,sequence:3}",
            r#"append of "x" (7)"#,
            r#"{Data:{3:"a" 7:"b"}}"#,
            "applying key=7",
        ] {
            assert!(mentions_key(text, "7"), "{text}");
        }
        for text in [r#"Append("1", "x 7 7 y")"#, r#"{Key:"17" Seq:7}"#, "key=70", "index 7"] {
            assert!(!mentions_key(text, "7"), "{text}");
        }
    }

    #[test]
    fn key_filter_matches_a_text_key_only_as_a_whole_phrase() {
        assert!(mentions_key("transfer(account 0, account 1, 2, false)", "account 1"));
        assert!(!mentions_key("deposit(account 10, 1)", "account 1"));
        assert!(mentions_key("read käse", "käse") && !mentions_key("read käsebrot", "käse"));
    }
}
