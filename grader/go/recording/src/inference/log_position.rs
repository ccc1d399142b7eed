//! Infers which fields of a request contain the term and the index of the log entry that the
//! request refers to, such as `PrevLogTerm` and `PrevLogIndex`.

use std::collections::HashMap;

use raft_checkers::{APPEND_ENTRIES, Fields, INSTALL_SNAPSHOT, REQUEST_VOTE};

use super::{DialectInferrer, normalize_index, number_at, request_parts};
use crate::field_choice::{Candidate, FieldChooser, contains_any};
use crate::reply_outcomes::ParsedRequests;
use crate::sample::SampledRpc;

/// Number of requests of a method, counted from the start of the run, that are searched for the
/// index of an empty log. At least one of these requests is assumed to refer to an empty log.
const INITIAL_CALL_COUNT: usize = 32;

impl DialectInferrer<'_> {
    /// Chooses the fields for the term and the index of the log entry that a request refers to, and
    /// infers the index offset.
    ///
    /// The first requests of a run refer to an empty log, which reveals the index that means "no
    /// entry". Later requests refer to entries that `Start` has created. Returns whether even the
    /// requests for an empty log have a positive term.
    pub(super) fn infer_log_position(
        &mut self,
        chooser: &mut FieldChooser<'_>,
        kind: &str,
        requests: &mut ParsedRequests<'_>,
    ) -> bool {
        let calls = requests.calls;
        let (parts, _) = request_parts(kind);
        let term = chooser.choose(parts[2], |field, call_index, value| {
            self.fits_log_term(kind, requests, field, call_index, value.number()?)
        });
        let term_at = |call_index: usize| number_at(&calls[call_index].request, term);
        // Prefer a request that carries entries, because a heartbeat may have fields that are not
        // filled in.
        let empty_log_call = (0..calls.len())
            .filter(|call_index| term_at(*call_index).is_some_and(|term| term <= 0))
            .min_by_key(|call_index| requests.entry_counts[*call_index] == 0);
        let has_empty_log_term =
            kind != INSTALL_SNAPSHOT && term.is_some() && empty_log_call.is_none();
        let offset = |path: &str| match kind {
            INSTALL_SNAPSHOT => self.infer_snapshot_offset(&calls[0].request, path),
            _ => self.infer_index_offset(calls, path, term, empty_log_call),
        };
        let offsets: HashMap<_, _> =
            chooser.unassigned_paths.iter().map(|path| (*path, offset(path))).collect();
        let index = chooser.choose(parts[3], |field, call_index, value| {
            let index = normalize_index(value.number()?, offsets[field.path]);
            self.fits_log_index(kind, requests, field, call_index, (index, term_at(call_index)?))
        });
        let offset = index.map_or(self.index_offset, |path| offsets[path]);
        let empty_index =
            empty_log_call.and_then(|call_index| number_at(&calls[call_index].request, index));
        self.skips_index_zero |= kind == APPEND_ENTRIES && offset == 0 && empty_index == Some(-1);
        requests.indices = calls
            .iter()
            .map(|call| Some(normalize_index(number_at(&call.request, index)?, offset)))
            .collect();
        chooser.reading.offset = offset;
        if matches!(kind, REQUEST_VOTE | APPEND_ENTRIES) {
            self.index_offset = offset;
        }
        has_empty_log_term
    }

    /// Returns whether `term`, the value of `field` in the request at `call_index`, can be the term
    /// of the log entry that the request refers to. Returns `None` if the value gives no evidence.
    fn fits_log_term(
        &self,
        kind: &str,
        requests: &ParsedRequests<'_>,
        field: Candidate<'_>,
        call_index: usize,
        term: i128,
    ) -> Option<bool> {
        if let Some(index) =
            requests.indices_from_start[call_index].filter(|_| !field.has_matching_name)
        {
            return Some(if index == 0 {
                term <= 0
            } else {
                self.start_positions.contains(&(index, term))
            });
        }
        Some(match kind {
            // Accept any value in a snapshot field with a matching name, because a wrong
            // snapshot term is a common bug that can appear from the first snapshot on.
            INSTALL_SNAPSHOT => field.has_matching_name || self.request_terms.contains(&term),
            _ if term <= 0 => {
                kind == APPEND_ENTRIES || requests.calls[call_index].last_applied == 0
            }
            _ if field.has_paper_name => self.is_near_known_term(term),
            APPEND_ENTRIES => {
                term <= requests.terms[call_index]? && self.request_terms.contains(&term)
            }
            _ => term < requests.terms[call_index]? && self.request_terms.contains(&term),
        })
    }

    /// Returns whether `index`, the normalized value of `field` in the request at `call_index`, can
    /// be the index of the log entry that the request refers to. `term` is the term of that entry.
    /// Returns `None` if the value gives no evidence.
    fn fits_log_index(
        &self,
        kind: &str,
        requests: &ParsedRequests<'_>,
        field: Candidate<'_>,
        call_index: usize,
        (index, term): (i128, i128),
    ) -> Option<bool> {
        match () {
            // Reject a field that is named after commands. It counts only client commands, and
            // may equal a log index by chance.
            () if self.renumbers_entries && contains_any(field.path, &["command", "cmd"]) => {
                Some(false)
            }
            // This Raft uses different indices in its log than `Start` returns. Compare with
            // the leader's next `AppendEntries` instead, which continues right after the
            // snapshot.
            () if self.renumbers_entries && kind == INSTALL_SNAPSHOT => {
                let SampledRpc { raft, to, returned_at, reply: Some(_), .. } =
                    *requests.calls[call_index]
                else {
                    return None;
                };
                let mut later =
                    self.prev_indices.range((raft, to, returned_at)..=(raft, to, usize::MAX));
                Some(*later.next()?.1 == index)
            }
            () if !field.has_matching_name
                && requests.indices_from_start[call_index].is_some_and(|after| after != index) =>
            {
                Some(false)
            }
            () if term <= 0 && kind != INSTALL_SNAPSHOT => Some(index == 0),
            () if self.start_positions.contains(&(index, term)) => Some(true),
            // `Start` never returned this index and term, but they may belong to a no-op entry.
            // Count them as evidence against the field only if its name does not suggest a log
            // index.
            () => (!field.has_matching_name).then_some(false),
        }
    }

    /// Returns the index offset of a snapshot method, assuming that the field `path` of the
    /// method's `first_request` contains the snapshot's last index.
    fn infer_snapshot_offset(&self, first_request: &Fields<'_>, path: &str) -> i128 {
        let index = number_at(first_request, Some(path));
        let matches_snapshot = |offset: &i128| {
            index.is_some_and(|index| self.facts.snapshots.contains(&(index + offset)))
        };
        let snapshot_offset = [self.index_offset, 0].into_iter().find(matches_snapshot);
        snapshot_offset.filter(|_| !self.renumbers_entries).unwrap_or(self.index_offset)
    }

    /// Returns the index offset of a vote or `AppendEntries` method, assuming that the field `path`
    /// contains the index of the entry whose term is in the field `term_path`. `empty_log_call` is
    /// the position in `calls` of a request whose term shows that it refers to an empty log.
    fn infer_index_offset(
        &self,
        calls: &[&SampledRpc<'_>],
        path: &str,
        term_path: Option<&str>,
        empty_log_call: Option<usize>,
    ) -> i128 {
        let index = |call_index: usize| number_at(&calls[call_index].request, Some(path));
        let term_at = |call_index: usize| number_at(&calls[call_index].request, term_path);
        let initial_calls = 0..calls.len().min(INITIAL_CALL_COUNT);
        let min_index = || {
            initial_calls
                .filter_map(index)
                .min()
                .filter(|_| term_path.is_some() && empty_log_call.is_none())
        };
        let empty_index = empty_log_call.and_then(index).or_else(min_index);
        // Some Rafts use -1 for an empty log but still count entries from 1. Detect this case
        // by comparing with the results of `Start`.
        let positions = || (0..calls.len()).filter_map(|i| index(i).zip(term_at(i)));
        let start_matches = |offset| {
            positions()
                .filter(|(index, term)| self.start_positions.contains(&(index + offset, *term)))
                .count()
        };
        let has_zero = positions().any(|(index, term)| index == 0 && term > 0);
        if empty_index == Some(-1) && !has_zero && start_matches(0) > start_matches(1) {
            return 0;
        }
        empty_index.map_or(self.index_offset, |empty_index| (-empty_index).clamp(-1, 1))
    }
}
