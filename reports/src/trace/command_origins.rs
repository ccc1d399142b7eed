//! Finds the RPC for which a server has accepted each command.
//!
//! The trace does not link the two, and the text of a long command is cut. But a command usually
//! copies fields from its request, such as the key, the client's ID and the sequence number.

use std::collections::{BTreeMap, VecDeque};

use super::model::{EventKind, Message, Request, Server, Trace};

/// To find the request that caused a command, the command is compared with the server's newest
/// unanswered requests. This is the maximum number of compared requests.
const MAX_OPEN_REQUESTS: usize = 64;

/// The `name:value` pairs in the text of a message or command.
type Fields<'a> = Vec<(&'a str, &'a str)>;

/// Finds the RPC that caused each event in which a server accepts or applies a command. Returns a
/// map from the event's index to the RPC's ID. An event is left out if its command resembles none
/// of the server's unanswered requests.
pub(super) fn rpcs_by_event(trace: &Trace) -> BTreeMap<usize, u32> {
    let mut open_requests: BTreeMap<Server, VecDeque<(u32, Fields<'_>)>> = BTreeMap::new();
    let mut rpcs_by_entry = BTreeMap::new();
    let mut rpcs = BTreeMap::new();
    for (event_index, event) in trace.events.iter().enumerate() {
        let Some(server) = event.server else { continue };
        match &event.what {
            EventKind::Request(Request {
                call, to, message: Message::Other { method }, ..
            }) => {
                let requests = open_requests.entry(*to).or_default();
                requests.truncate(MAX_OPEN_REQUESTS - 1);
                requests.push_front((*call, parse_fields(method)));
            }
            EventKind::Answer(answer) => {
                open_requests.entry(server).or_default().retain(|(call, _)| *call != answer.call);
            }
            EventKind::Accepted { index, command, .. } => {
                let fields = parse_fields(command);
                let requests = open_requests.get(&server).into_iter().flatten().rev();
                let scores = requests.map(|(call, request)| (similarity(&fields, request), *call));
                let best = scores.filter(|(score, _)| *score > 0).max_by_key(|(score, _)| *score);
                if let Some((_, call)) = best {
                    rpcs_by_entry.insert((trace.group(server), index, command), call);
                    rpcs.insert(event_index, call);
                }
            }
            EventKind::Applied { index, command } => {
                let call = rpcs_by_entry.get(&(trace.group(server), index, command));
                rpcs.extend(call.map(|call| (event_index, *call)));
            }
            _ => {}
        }
    }
    rpcs
}

/// Returns the `name:value` pairs in `text`. Only the first word of each value is kept. Truncated
/// values, which contain `…`, are left out.
fn parse_fields(text: &str) -> Fields<'_> {
    let fields = text.split([' ', ',', '{', '}']).filter_map(|word| word.split_once(':'));
    fields
        .map(|(name, value)| (name.trim_matches('"'), value.trim_matches('"')))
        .filter(|(_, value)| !value.is_empty() && !value.contains('…'))
        .collect()
}

/// Scores how much `command` resembles `request`. Each field of the command adds 1 if the request
/// has the same value, and subtracts 1 if the request's field of that name has another value. A
/// value also counts under a different name, because the two types may name a field differently.
fn similarity(command: &Fields<'_>, request: &Fields<'_>) -> i32 {
    let score = |(name, value): &(&str, &str)| {
        match request.iter().find(|(other, _)| other.eq_ignore_ascii_case(name)) {
            Some((_, other)) if other == value => 1,
            Some(_) => -1,
            // A short value, such as `1`, is often equal by chance.
            None => i32::from(value.len() > 2 && request.iter().any(|(_, other)| other == value)),
        }
    };
    command.iter().map(score).sum()
}
