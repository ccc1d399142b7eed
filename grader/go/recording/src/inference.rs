//! Infers a Raft's naming and numbering conventions (its `Dialect`) from observations of a run. The
//! observations are the results of `Start`, the applied commands, the servers that became leader,
//! and the RPC messages.
//!
//! The inference uses the first few thousand messages of a run:
//!
//! | inferred item | evidence |
//! | --- | --- |
//! | the vote and pre-vote methods | the order of a server's calls before it became leader |
//! | the term, also in the results of `GetState` | the terms in which leaders were candidates |
//! | an entry's index and term, the first index | the initial empty logs, and `Start`'s results |
//! | the commit index and its base | the first heartbeat, and the entries that leaders applied |
//! | the reply value that means yes | which server became leader, and a leader's next request |
//!
//! A field that is named as in Figure 2 of the Raft paper keeps that meaning if its values are
//! plausible. A term that is off by one is therefore treated as a bug. Other field names may only
//! hint at a meaning. Such a hint is ignored if the values contradict it from the first message on.
//! A field with an unknown name is used if its values fit better than the values of all other
//! fields.

mod log_position;

use std::collections::{BTreeMap, HashMap, HashSet};

use raft_checkers::{
    APPEND_ENTRIES, Field, Fields, INSTALL_SNAPSHOT, List, PRE_VOTE, Part, REQUEST_VOTE, Reading,
    ServerId, Value,
};

use crate::dialect::{Dialect, MethodFormat, StartSignature};
use crate::field_choice::FieldChooser;
use crate::methods::{self, Methods};
use crate::pre_votes::find_real_vote_field;
use crate::reply_outcomes::{self, ParsedRequests};
use crate::return_values;
use crate::sample::{MethodResult, Observations, SampledRpc};

pub(crate) fn infer_dialect(facts: &Observations<'_>) -> Dialect {
    let methods = methods::classify_methods(facts);
    let mut inferrer = DialectInferrer::new(facts, &methods);
    let mut dialect = Dialect { start_signature: inferrer.start.clone(), ..Dialect::default() };
    dialect.methods.extend(methods.keys().map(|name| ((*name).to_owned(), None)));
    // The order matters, because the inference for each RPC uses the results for the RPCs before
    // it.
    for kind in [REQUEST_VOTE, PRE_VOTE, APPEND_ENTRIES, INSTALL_SNAPSHOT] {
        for (name, usage) in methods.iter().filter(|(_, usage)| usage.kind == Some(kind)) {
            dialect
                .methods
                .insert((*name).to_owned(), Some(inferrer.infer_method(kind, &usage.calls)));
        }
    }
    // This Raft counts entries from 1, so no method may have a positive index offset. The vote
    // requests alone may not reveal this numbering, because they may all be sent before the first
    // entry exists.
    if inferrer.skips_index_zero {
        for method in dialect.methods.values_mut().flatten() {
            method.request.offset = method.request.offset.min(0);
        }
    }
    dialect.index_offset = inferrer.index_offset;
    dialect.state_term_position =
        return_values::infer_state_term_position(facts, &inferrer.candidacies);
    dialect.renumbers_entries = inferrer.renumbers_entries;
    dialect
}

/// Guesses the format of a method that was not seen during inference, using only the field names in
/// one `request`.
pub(crate) fn infer_from_names(
    kind: &'static str,
    request: &Fields<'_>,
    offset: i128,
) -> MethodFormat {
    let (header_parts, other_parts) = request_parts(kind);
    let mut chooser =
        FieldChooser::new(vec![request], &[header_parts, other_parts].concat(), false);
    for part in [header_parts, other_parts].concat() {
        chooser.choose(part, |_, _, _| None);
    }
    chooser.reading.offset = offset;
    chooser.reading.commit_offset = offset;
    let (request, reply) = (chooser.reading, Reading::default());
    MethodFormat { kind, request, reply, snapshot: None, has_empty_log_term: false }
}

/// Returns the meanings (`Part`s) of the fields in a request of the given `kind`, as two lists. The
/// first list has the sender, the term, and the term and index of the referenced log entry, in this
/// order. The second list has the remaining parts.
fn request_parts(kind: &str) -> (&'static [Part], &'static [Part]) {
    match kind {
        APPEND_ENTRIES => (
            &[Part::Leader, Part::Term, Part::PrevTerm, Part::PrevIndex],
            &[Part::Entries, Part::Commit],
        ),
        INSTALL_SNAPSHOT => {
            (&[Part::Leader, Part::Term, Part::IncludedTerm, Part::IncludedIndex], &[])
        }
        _ => (&[Part::Candidate, Part::Term, Part::LastTerm, Part::LastIndex], &[]),
    }
}

fn number_at(fields: &Fields<'_>, path: Option<&str>) -> Option<i128> {
    fields.get(path?)?.number()
}

/// Converts a Raft's log `index` to the checkers' numbering by adding `offset`. The index -1 always
/// means "no entry" and becomes 0.
fn normalize_index(index: i128, offset: i128) -> i128 {
    if index == -1 { 0 } else { index + offset }
}

fn non_empty_list_at<'a>(fields: &'a Fields<'a>, path: Option<&str>) -> Option<&'a List<'a>> {
    match fields.get(path?)? {
        Value::List(list) if list.length > 0 => Some(list),
        _ => None,
    }
}

/// The state of the `Dialect` inference, which consists of the observations and the conclusions
/// drawn so far.
struct DialectInferrer<'a> {
    facts: &'a Observations<'a>,
    start: StartSignature,
    /// The names of the methods that request votes or pre-votes.
    vote_methods: HashSet<&'a str>,
    /// The (index, term) pairs that `Start` has returned on a leader.
    start_positions: HashSet<(i128, i128)>,
    /// Maps the hash of each command that `Start` accepted to its log index. The index is `None` if
    /// the command was accepted more than once.
    command_indices: HashMap<u64, Option<i128>>,
    /// The (Raft ID, term) pairs in which a Raft has requested votes or acted as leader.
    candidacies: HashSet<(u64, i128)>,
    /// The terms of all requests that have been analysed so far.
    request_terms: HashSet<i128>,
    /// The offset that converts the Raft's log indices to the checkers' numbering, as inferred from
    /// the most recent vote or `AppendEntries` method.
    index_offset: i128,
    /// Whether the Raft uses the index -1 for an empty log, although its first entry has index 1.
    skips_index_zero: bool,
    renumbers_entries: bool,
    /// The previous log index of each `AppendEntries` request. The key is the sender, the receiver
    /// and the position in the recording at which the request was sent.
    prev_indices: BTreeMap<(u64, ServerId, usize), i128>,
}

impl<'a> DialectInferrer<'a> {
    fn new(facts: &'a Observations<'a>, methods: &Methods<'a>) -> Self {
        let start = return_values::infer_start_signature(facts);
        let accepted_starts = || {
            facts
                .method_results
                .iter()
                .filter(|answer| answer.is_leader && answer.method == start.method)
        };
        let position = |answer: &MethodResult<'_>| {
            let result = |is_second: bool| *answer.numbers.get(usize::from(is_second))?;
            result(start.is_term_first).zip(result(!start.is_term_first))
        };
        let mut command_indices = HashMap::new();
        for (command, answer) in
            accepted_starts().filter_map(|answer| Some((answer.command?, answer)))
        {
            let index = position(answer).map(|(index, _)| index);
            command_indices.entry(command).and_modify(|index| *index = None).or_insert(index);
        }
        let vote_methods = methods.iter().filter(|(_, usage)| usage.requests_votes());
        Self {
            facts,
            vote_methods: vote_methods.map(|(name, _)| *name).collect(),
            start_positions: accepted_starts().filter_map(position).collect(),
            command_indices,
            start,
            candidacies: HashSet::new(),
            request_terms: HashSet::new(),
            index_offset: 0,
            skips_index_zero: false,
            renumbers_entries: false,
            prev_indices: BTreeMap::new(),
        }
    }

    fn infer_method(&mut self, kind: &'static str, calls: &[&SampledRpc<'_>]) -> MethodFormat {
        let (header_parts, other_parts) = request_parts(kind);
        let requests = calls.iter().map(|call| &call.request).collect();
        let mut chooser = FieldChooser::new(
            requests,
            &[header_parts, other_parts].concat(),
            self.facts.is_whole_run,
        );
        // The sender is already known. Choose the sender's field anyway, so that this field is not
        // mistaken for another field, such as the term.
        chooser.choose(header_parts[0], |_, _, _| None);
        let term = self.infer_term_field(&mut chooser, kind, calls);
        let terms: Vec<_> = calls.iter().map(|call| number_at(&call.request, term)).collect();
        // Also record the terms of `AppendEntries` requests, because a buggy leader that uses a
        // wrong term reports the same term in `GetState`.
        if matches!(kind, REQUEST_VOTE | APPEND_ENTRIES) {
            let call_terms = calls.iter().zip(&terms);
            self.candidacies
                .extend(call_terms.filter_map(|(call, term)| Some((call.raft, (*term)?))));
        }
        self.request_terms.extend(terms.iter().flatten());
        let entries = other_parts.first().and_then(|part| {
            chooser.choose(*part, |field, _, value| match value {
                Value::List(list) => {
                    Some(field.has_matching_name || list.length == 0 || list.columns.len() > 1)
                }
                _ => None,
            })
        });
        let mut requests = self.parse_requests(calls, terms, entries);
        let has_empty_log_term = self.infer_log_position(&mut chooser, kind, &mut requests);
        match kind {
            APPEND_ENTRIES => self.infer_replication_fields(&mut chooser, entries, &requests),
            REQUEST_VOTE => {
                chooser.reading.real_vote =
                    find_real_vote_field(self.facts, calls, &chooser.unassigned_paths);
            }
            _ => {}
        }
        let snapshot =
            if kind == APPEND_ENTRIES { self.infer_inline_snapshot(&requests) } else { None };
        let reply = self.infer_reply_format(kind, &requests);
        MethodFormat { kind, reply, request: chooser.reading, snapshot, has_empty_log_term }
    }

    /// Extracts what the requests of `calls` reveal about their log entries. `entries` is the path
    /// of the field that contains the entries. The result's `indices` are still empty.
    fn parse_requests<'c>(
        &self,
        calls: &'c [&'c SampledRpc<'c>],
        terms: Vec<Option<i128>>,
        entries: Option<&str>,
    ) -> ParsedRequests<'c> {
        let lengths = calls.iter().map(|call| {
            non_empty_list_at(&call.request, entries)
                .map_or(0, |list| list.length.try_into().unwrap_or(0))
        });
        let indices_from_start = calls.iter().map(|call| {
            let list = non_empty_list_at(&call.request, entries)?;
            let mut cells = list.columns.iter().filter_map(|column| column.values.last()?.hash());
            let last = cells.find_map(|hash| *self.command_indices.get(&hash)?)?;
            Some(last - i128::try_from(list.length).ok()?)
        });
        let indices_from_start = indices_from_start.collect();
        ParsedRequests {
            calls,
            terms,
            indices: Vec::new(),
            indices_from_start,
            entry_counts: lengths.collect(),
        }
    }

    /// Chooses the fields that only `AppendEntries` has, which are the commit index and the fields
    /// of a log entry. Also records how the requests number the entries.
    fn infer_replication_fields(
        &mut self,
        chooser: &mut FieldChooser<'_>,
        entries: Option<&str>,
        requests: &ParsedRequests<'_>,
    ) {
        let calls = requests.calls;
        self.infer_commit_field(chooser, calls);
        chooser.reading.paths.append(&mut self.infer_entry_fields(entries, requests).paths);
        let command = chooser.reading.paths.get(&Part::Command).and_then(Option::as_deref);
        let keys = calls.iter().map(|call| (call.raft, call.to, call.sent_at));
        self.prev_indices
            .extend(keys.zip(&requests.indices).filter_map(|(key, prev)| Some((key, (*prev)?))));
        self.renumbers_entries |= self.detect_renumbering(requests, entries, command);
    }

    /// Infers the format of the snapshots that a Raft sends in `AppendEntries` requests without a
    /// previous log index. Returns `None` if no request, or every request, looks like a snapshot.
    fn infer_inline_snapshot(&mut self, requests: &ParsedRequests<'_>) -> Option<Reading> {
        let calls = requests.calls;
        let without_index =
            calls.iter().zip(&requests.indices).filter(|(_, index)| index.is_none());
        let has_snapshot = |call: &&SampledRpc<'_>| {
            call.request
                .0
                .iter()
                .any(|field| field.path.contains("snap") && field.value.number().is_some())
        };
        let snapshots: Vec<_> = without_index.map(|(call, _)| *call).filter(has_snapshot).collect();
        (1..calls.len())
            .contains(&snapshots.len())
            .then(|| self.infer_method(INSTALL_SNAPSHOT, &snapshots).request)
    }

    /// Chooses the field that contains the sender's term, and returns its path. The evidence is
    /// that a leader sends its requests in a term in which it has requested votes.
    fn infer_term_field<'c>(
        &self,
        chooser: &mut FieldChooser<'c>,
        kind: &str,
        calls: &[&SampledRpc<'_>],
    ) -> Option<&'c str> {
        let mut leader_terms = HashSet::new();
        for answer in self.facts.method_results.iter().filter(|answer| answer.is_leader) {
            let numbers = answer.numbers.iter().flatten().skip(answer.command.iter().len());
            leader_terms.extend(numbers.map(|number| (answer.raft, *number)));
        }
        let is_leader_rpc =
            matches!(kind, APPEND_ENTRIES | INSTALL_SNAPSHOT) && !self.candidacies.is_empty();
        chooser.choose(Part::Term, |field, call_index, value| {
            let (call, term) = (calls[call_index], value.number()?);
            // Detect counters, such as sequence numbers. A counter changes between the requests of
            // one broadcast, but the term does not.
            let previous = calls[..call_index]
                .last()
                .filter(|last| last.raft == call.raft && last.to < call.to);
            let is_counter =
                previous.is_some_and(|last| last.request.get(field.path) != Some(value));
            match () {
                // Trust the field name in a snapshot request. The first snapshot is sent late in a
                // run, when a bug may already have corrupted the values.
                () if kind == INSTALL_SNAPSHOT && field.has_matching_name => None,
                () if is_leader_rpc && field.has_paper_name => {
                    let was_candidate = |term| self.candidacies.contains(&(call.raft, term));
                    Some(
                        (term - 1..=term + 1).any(was_candidate)
                            || leader_terms.contains(&(call.raft, term)),
                    )
                }
                () if is_leader_rpc => Some(self.candidacies.contains(&(call.raft, term))),
                () if term < 1 || is_counter && !field.has_matching_name => Some(false),
                () => {
                    (call_index == 0 || leader_terms.contains(&(call.raft, term))).then_some(true)
                }
            }
        })
    }

    /// Returns whether `number` is a term that a request has used, or differs from such a term by
    /// one.
    fn is_near_known_term(&self, number: i128) -> bool {
        (number - 1..=number + 1).any(|term| self.request_terms.contains(&term))
    }

    /// Chooses the field that contains the leader's commit index, and infers its offset. The
    /// evidence is that the first heartbeat commits nothing, and that later requests mostly contain
    /// the last index that the leader has applied.
    fn infer_commit_field(&self, chooser: &mut FieldChooser<'_>, calls: &[&SampledRpc<'_>]) {
        let max_applied = self.facts.applied.iter().map(|(index, _)| *index).max().unwrap_or(0);
        let infer_offset = |path: &str| {
            let commit = |call: &SampledRpc<'_>| number_at(&call.request, Some(path));
            let first = calls.iter().find_map(|call| commit(call)).unwrap_or(0);
            let match_count = |offset: &i128| {
                let applying = calls.iter().filter(|call| call.last_applied > 0);
                applying.filter(|call| commit(call) == Some(call.last_applied - offset)).count()
            };
            let offsets = [self.index_offset, (-first).clamp(-1, 1)];
            let offset = offsets.into_iter().max_by_key(match_count).unwrap_or(0);
            // If the first value of a field such as `LeaderCommit` is an index that `Start`
            // returned, the leader reports its whole log as committed. That is a bug and not a
            // numbering convention, so keep the field as a candidate.
            let commits_too_early = Part::Commit.rank(path).is_some()
                && self.start_positions.iter().any(|(index, _)| *index == first);
            (offset, first + offset <= 0 || commits_too_early)
        };
        let offsets_by_path: HashMap<_, _> =
            chooser.unassigned_paths.iter().map(|path| (*path, infer_offset(path))).collect();
        let chosen = chooser.choose(Part::Commit, |field, call_index, value| {
            let (offset, begins_empty) = offsets_by_path[field.path];
            let commit = (value.number()? + offset).max(0);
            Some(
                begins_empty
                    && (field.has_matching_name
                        || (calls[call_index].last_applied..=max_applied).contains(&commit)),
            )
        });
        chooser.reading.commit_offset = chosen.map_or(0, |path| offsets_by_path[path].0);
    }

    /// Chooses the fields for the command and the term of a log entry. The evidence is that the
    /// command was passed to `Start`, and that the entry's term is not later than the request's
    /// term.
    fn infer_entry_fields(&self, entries: Option<&str>, requests: &ParsedRequests<'_>) -> Reading {
        let last_entry = |(call, term): (&&'_ SampledRpc<'_>, &Option<i128>)| {
            let columns =
                non_empty_list_at(&call.request, entries)?.columns.iter().filter_map(|column| {
                    Some(Field { path: column.name.clone(), value: column.values.last()?.kept() })
                });
            Some((Fields(columns.collect()), *term))
        };
        let rows: Vec<_> =
            requests.calls.iter().zip(&requests.terms).filter_map(last_entry).collect();
        let parts = [Part::Command, Part::EntryTerm];
        let mut chooser = FieldChooser::new(
            rows.iter().map(|(row, _)| row).collect(),
            &parts,
            self.facts.is_whole_run,
        );
        chooser.choose(Part::Command, |field, _, value| {
            // A value that `Start` did not accept may be a no-op entry, so the value normally gives
            // no evidence. In a nested field, such a value counts against the field, because the
            // field may be only a part of the command.
            let is_started = self.command_indices.contains_key(&value.hash()?);
            let is_nested_value = field.path.contains('.') && *value != Value::Nothing;
            (is_started || is_nested_value).then_some(is_started)
        });
        chooser.choose(Part::EntryTerm, |field, call_index, value| {
            let term = value.number()?;
            if field.has_paper_name && !field.path.contains('.') {
                return Some(self.is_near_known_term(term));
            }
            Some(term <= rows[call_index].1? && self.request_terms.contains(&term))
        });
        chooser.reading
    }

    /// Returns whether the indices that the Raft gives to clients differ from its log indices. Two
    /// conditions must hold. The log has entries that no client submitted, and some command is
    /// applied with an index that differs from its index in `AppendEntries`. Rafts renumber entries
    /// because the course's tests expect the first command at index 1.
    fn detect_renumbering(
        &self,
        requests: &ParsedRequests<'_>,
        entries: Option<&str>,
        command: Option<&str>,
    ) -> bool {
        let mut sent = HashSet::new();
        for (call, prev) in requests.calls.iter().zip(&requests.indices) {
            let columns = non_empty_list_at(&call.request, entries)
                .into_iter()
                .flat_map(|list| &list.columns);
            let commands = columns.filter(|column| Some(&*column.name) == command);
            let hashes = commands.flat_map(|column| &column.values).filter_map(Value::hash);
            sent.extend(prev.iter().flat_map(|prev| prev + 1..).zip(hashes));
        }
        sent.iter().any(|(_, hash)| !self.command_indices.contains_key(hash))
            && !self.facts.applied.is_subset(&sent)
    }

    fn infer_reply_format(&self, kind: &str, requests: &ParsedRequests<'_>) -> Reading {
        let answered = requests.calls.iter().enumerate();
        let (call_indices, replies): (Vec<_>, Vec<_>) = answered
            .filter_map(|(call_index, call)| Some((call_index, call.reply.as_ref()?)))
            .unzip();
        let mut chooser = FieldChooser::new(replies.clone(), &[], self.facts.is_whole_run);
        let term = chooser.choose(Part::Term, |field, call_index, value| {
            let (term, request_term) = (value.number()?, requests.terms[call_indices[call_index]]?);
            // Some Rafts reply with the term that they had before the request. A lower term is
            // therefore not evidence against a field whose name suggests a term.
            (term >= request_term || !field.has_matching_name)
                .then(|| term >= request_term && self.request_terms.contains(&term))
        });
        let (part, outcomes) = match kind {
            APPEND_ENTRIES => (Part::Success, requests.infer_accepted(self.facts)),
            INSTALL_SNAPSHOT => return chooser.reading,
            _ => (Part::Granted, requests.infer_granted(self.facts, &self.vote_methods)),
        };
        let labelled_replies = call_indices.iter().zip(replies).map(|(call_index, reply)| {
            let is_stale = number_at(reply, term)
                .zip(requests.terms[*call_index])
                .is_some_and(|(reply_term, request_term)| reply_term > request_term);
            (reply, if is_stale { Some(false) } else { outcomes[*call_index] })
        });
        reply_outcomes::choose_outcome_field(
            &mut chooser,
            part,
            &labelled_replies.collect::<Vec<_>>(),
            self.facts.is_whole_run,
        );
        chooser.reading
    }
}
