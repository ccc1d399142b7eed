//! Which method of a Raft is its vote, its pre-vote, its AppendEntries and its InstallSnapshot.

use std::collections::BTreeMap;

use raft_checkers::{APPEND_ENTRIES, Field, INSTALL_SNAPSHOT, PRE_VOTE, REQUEST_VOTE, Value};

use crate::choice::has_any;
use crate::sample::{Call, Facts};
use crate::values::{bare, normal};

/// More methods of one Raft are not read.
const MOST_METHODS: usize = 16;

/// The methods of a sample, by their names.
pub(crate) type Methods<'a> = BTreeMap<&'a str, Used<'a>>;

/// How a method was used.
pub(crate) struct Used<'a> {
    /// The contract's name for it; none for one of the Raft's own.
    pub(crate) kind: Option<&'static str>,
    pub(crate) calls: Vec<&'a Call<'a>>,
}

impl Used<'_> {
    /// Whether it asks for votes or for pre-votes.
    pub(crate) fn asks(&self) -> bool {
        matches!(self.kind, Some(REQUEST_VOTE | PRE_VOTE))
    }
}

/// The method of the contract that the name of `method` proposes.
pub(crate) fn proposed_kind(method: &str) -> Option<&'static str> {
    let name = normal(bare(method));
    if has_any(&name, &["vote", "elect", "ballot"]) {
        Some(if name.contains("pre") { PRE_VOTE } else { REQUEST_VOTE })
    } else if name.contains("append") {
        Some(APPEND_ENTRIES)
    } else {
        name.contains("snap").then_some(INSTALL_SNAPSHOT)
    }
}

pub(crate) fn of<'a>(facts: &'a Facts<'a>) -> Methods<'a> {
    let mut methods = Methods::new();
    for call in &facts.calls {
        if methods.len() < MOST_METHODS || methods.contains_key(call.method) {
            let new = || Used { kind: proposed_kind(call.method), calls: Vec::new() };
            methods.entry(call.method).or_insert_with(new).calls.push(call);
        }
    }
    if methods.values().all(|used| used.kind != Some(APPEND_ENTRIES)) {
        // A list of bytes is one text, and has no columns.
        let is_log = |field: &Field<'_>| match &field.value {
            Value::List(list) => list.length == 0 || list.columns.len() > 1,
            _ => false,
        };
        for used in methods.values_mut().filter(|used| used.kind.is_none()) {
            let has_logs = used.calls.iter().all(|call| call.request.0.iter().any(is_log));
            used.kind = has_logs.then_some(APPEND_ENTRIES);
        }
    }
    let rounds = rounds(facts, &methods);
    let votes = methods.values().filter(|used| used.kind == Some(REQUEST_VOTE)).count();
    for (name, used) in &mut methods {
        used.kind = match rounds.iter().position(|round| round == name) {
            Some(round) if round + 1 < rounds.len() => Some(PRE_VOTE),
            Some(1..) => Some(REQUEST_VOTE),
            // Of several, only one can be the vote.
            None if used.kind == Some(REQUEST_VOTE) && votes > 1 => None,
            _ => used.kind,
        };
    }
    methods
}

/// The methods by which the first leader was elected, in the order in which it began them. One that
/// no name proposes counts if it has the fields of the round before.
fn rounds<'a>(facts: &'a Facts<'a>, methods: &Methods<'a>) -> Vec<&'a str> {
    let used = |call: &Call<'_>| methods.get(call.method);
    let sends = facts
        .calls
        .iter()
        .find(|call| used(call).is_some_and(|used| used.kind == Some(APPEND_ENTRIES)));
    let says = facts.answers.iter().find(|answer| answer.leads && answer.method == "GetState");
    let leader =
        sends.map(|call| (call.raft, call.sent_at)).or(says.map(|says| (says.raft, says.at)));
    let Some((raft, elected_at)) = leader else { return Vec::new() };
    let paths = |call: &'a Call<'a>| call.request.0.iter().map(|field| &field.path);
    let mut rounds = Vec::<&Call<'_>>::new();
    for call in facts.calls.iter().filter(|call| call.raft == raft && call.sent_at < elected_at) {
        let is_alike = rounds.last().is_some_and(|last| paths(last).eq(paths(call)));
        let is_answered = call.reply.as_ref().is_some_and(|reply| !reply.0.is_empty());
        let is_new = rounds.iter().all(|round| round.method != call.method);
        if is_new && is_answered && used(call).is_some_and(|used| used.asks() || is_alike) {
            rounds.push(call);
        }
    }
    rounds.iter().map(|round| round.method).collect()
}
