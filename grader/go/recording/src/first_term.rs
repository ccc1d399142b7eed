//! Supports Rafts whose first term is 0. The checkers count terms from 1, so all terms in the
//! records of such a Raft are increased by one before any other processing.

use raft_checkers::{Part, REQUEST_VOTE, Value};

use crate::dialect::Dialect;
use crate::field_choice::name_rank;
use crate::record::{Class, Hook, OwnedRecord, Record, RecordKind};
use crate::sample::Observations;
use crate::values::parse_json;

/// The note that informs the user that the displayed terms have been increased by one.
pub(crate) const TERM_SHIFT_NOTE: &str =
    "this Raft's first term is 0, so `grader` adds 1 to every term that it shows";

/// Returns whether the first real vote request of the run has term 0. Pre-votes are skipped,
/// because they may contain the previous term.
pub(crate) fn is_first_term_zero(facts: &Observations<'_>, dialect: &Dialect) -> bool {
    let first = facts.calls.iter().find(|call| {
        let method = dialect.methods.get(call.method).and_then(Option::as_ref);
        method.is_some_and(|method| {
            let mut vote_marker = method.request.real_vote.iter();
            method.kind == REQUEST_VOTE
                && vote_marker.all(|(path, vote_value)| call.request.get(path) == Some(vote_value))
        })
    });
    let fields = first.iter().flat_map(|call| &call.request.0);
    let terms =
        fields.filter_map(|field| Some((name_rank(Part::Term, &field.path)?, &field.value)));
    terms.min_by_key(|(rank, _)| *rank).is_some_and(|(_, term)| *term == Value::Number(0))
}

/// Returns a copy of a Raft's `record` in which the terms are increased by one.
pub(crate) fn shift_terms(record: &Record<'_>) -> OwnedRecord {
    let count = record.fields().count();
    record.map_fields(|index, field| match record.kind {
        RecordKind::Begin(Hook::Call | Hook::Handler) if index + 1 == count => {
            shift_message_terms(field, -1)
        }
        // Leave a term of 0 in a reply unchanged, because it means that the field was not filled
        // in.
        RecordKind::End(Hook::Call | Hook::Handler) if index == 0 => shift_message_terms(field, 1),
        // `Start` and `GetState` return the term as the second-to-last value, just before the
        // leader flag.
        RecordKind::End(Hook::Method) if record.class == Class::Raft && index + 2 == count => {
            shift_term(field, -1)
        }
        _ => field.to_vec(),
    })
}

/// Returns a copy of the message `json` in which each term is increased by one. A term is a number
/// of at least `min_term` in a field whose name contains `term`.
fn shift_message_terms(json: &[u8], min_term: i64) -> Vec<u8> {
    let mut shifted = Vec::with_capacity(json.len());
    let mut is_term = false;
    // Recorded strings never contain a quotation mark, so after splitting at quotation marks, every
    // second piece is a string or a field name.
    for (index, piece) in json.split_inclusive(|byte| *byte == b'"').enumerate() {
        match piece.strip_prefix(b":").filter(|_| is_term && index % 2 == 0) {
            Some(value) => {
                let digits = value.iter().take_while(|byte| matches!(byte, b'-' | b'0'..=b'9'));
                let (term, rest) = value.split_at(digits.count());
                shifted.extend([b":", &*shift_term(term, min_term), rest].concat());
            }
            None => shifted.extend(piece),
        }
        is_term = piece.windows(4).any(|word| word.eq_ignore_ascii_case(b"term"));
    }
    shifted
}

fn shift_term(json: &[u8], min_term: i64) -> Vec<u8> {
    let term = parse_json::<i64>(json).filter(|term| *term >= min_term);
    term.map_or_else(|| json.to_vec(), |term| term.saturating_add(1).to_string().into())
}
