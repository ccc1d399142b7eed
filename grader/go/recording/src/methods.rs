//! Infers which RPC methods of a Raft correspond to `RequestVote`, `PreVote`, `AppendEntries` and
//! `InstallSnapshot`.

use std::collections::BTreeMap;

use raft_checkers::{APPEND_ENTRIES, Field, INSTALL_SNAPSHOT, PRE_VOTE, REQUEST_VOTE, Value};

use crate::field_choice::contains_any;
use crate::sample::{Observations, SampledRpc};
use crate::values::{normalize_name, strip_service};

/// Maximum number of RPC methods that are analysed for one Raft implementation.
const MAX_METHODS: usize = 16;

/// The RPC methods that were called at the start of a run, keyed by method name.
pub(crate) type Methods<'a> = BTreeMap<&'a str, MethodUsage<'a>>;

/// The recorded calls of one RPC method, and the standard Raft RPC that the method corresponds to.
pub(crate) struct MethodUsage<'a> {
    /// The standard name of the RPC, or `None` if the method is not a standard Raft RPC.
    pub(crate) kind: Option<&'static str>,
    pub(crate) calls: Vec<&'a SampledRpc<'a>>,
}

impl MethodUsage<'_> {
    /// Returns whether the method requests votes or pre-votes.
    pub(crate) fn requests_votes(&self) -> bool {
        matches!(self.kind, Some(REQUEST_VOTE | PRE_VOTE))
    }
}

/// Returns the standard Raft RPC that the name `method` suggests, if any.
pub(crate) fn kind_from_name(method: &str) -> Option<&'static str> {
    let name = normalize_name(strip_service(method));
    if contains_any(&name, &["vote", "elect", "ballot"]) {
        Some(if name.contains("pre") { PRE_VOTE } else { REQUEST_VOTE })
    } else if name.contains("append") {
        Some(APPEND_ENTRIES)
    } else {
        name.contains("snap").then_some(INSTALL_SNAPSHOT)
    }
}

pub(crate) fn classify_methods<'a>(facts: &'a Observations<'a>) -> Methods<'a> {
    let mut methods = Methods::new();
    for call in &facts.calls {
        if methods.len() < MAX_METHODS || methods.contains_key(call.method) {
            let new_usage = || MethodUsage { kind: kind_from_name(call.method), calls: Vec::new() };
            methods.entry(call.method).or_insert_with(new_usage).calls.push(call);
        }
    }
    if methods.values().all(|usage| usage.kind != Some(APPEND_ENTRIES)) {
        // Look for a list of structs, which may be a log. A byte slice does not match, because it
        // is recorded as a single string.
        let is_log = |field: &Field<'_>| match &field.value {
            Value::List(list) => list.length == 0 || list.columns.len() > 1,
            _ => false,
        };
        for usage in methods.values_mut().filter(|usage| usage.kind.is_none()) {
            let has_logs = usage.calls.iter().all(|call| call.request.0.iter().any(is_log));
            usage.kind = has_logs.then_some(APPEND_ENTRIES);
        }
    }
    let rounds = election_rounds(facts, &methods);
    let votes = methods.values().filter(|usage| usage.kind == Some(REQUEST_VOTE)).count();
    for (name, usage) in &mut methods {
        usage.kind = match rounds.iter().position(|round| round == name) {
            Some(round) if round + 1 < rounds.len() => Some(PRE_VOTE),
            Some(round) if round > 0 || usage.kind.is_none() => Some(REQUEST_VOTE),
            // If several method names suggest a vote, only the method that elected the first leader
            // is the real vote.
            None if usage.kind == Some(REQUEST_VOTE) && votes > 1 => None,
            _ => usage.kind,
        };
    }
    methods
}

/// Returns the RPC methods that the first leader called to get elected, in the order of their first
/// call. A method counts if its name suggests a vote, or if its request has the same fields as the
/// previous method in the list. If no name suggests a vote, and the leader has called only one
/// method, that method counts.
fn election_rounds<'a>(facts: &'a Observations<'a>, methods: &Methods<'a>) -> Vec<&'a str> {
    let usage_of = |call: &SampledRpc<'_>| methods.get(call.method);
    let first_append = facts
        .calls
        .iter()
        .find(|call| usage_of(call).is_some_and(|usage| usage.kind == Some(APPEND_ENTRIES)));
    let first_leader_state =
        facts.method_results.iter().find(|answer| answer.is_leader && answer.method == "GetState");
    let leader = first_append
        .map(|call| (call.raft, call.sent_at))
        .or(first_leader_state.map(|state| (state.raft, state.returned_at)));
    let Some((raft, elected_at)) = leader else { return Vec::new() };
    let paths = |call: &'a SampledRpc<'a>| call.request.0.iter().map(|field| &field.path);
    let mut rounds = Vec::<&SampledRpc<'_>>::new();
    let calls = facts.calls.iter().filter(|call| call.raft == raft && call.sent_at < elected_at);
    let has_named_vote = methods.values().any(MethodUsage::requests_votes);
    for call in calls.clone() {
        let is_only_method =
            || !has_named_vote && calls.clone().all(|other| other.method == call.method);
        let has_same_fields = rounds.last().is_some_and(|last| paths(last).eq(paths(call)));
        let is_answered = call.reply.as_ref().is_some_and(|reply| !reply.0.is_empty());
        let is_new = rounds.iter().all(|round| round.method != call.method);
        if is_new
            && is_answered
            && usage_of(call)
                .is_some_and(|usage| usage.requests_votes() || has_same_fields || is_only_method())
        {
            rounds.push(call);
        }
    }
    rounds.iter().map(|round| round.method).collect()
}
