//! Rafts whose first term is 0. The checkers count terms from 1, so the terms in their records are
//! raised by one before anything else reads them.

use raft_checkers::{Part, REQUEST_VOTE, Value};

use crate::choice::proposal;
use crate::dialect::Dialect;
use crate::record::{Class, Hook, Kind, OwnedRecord, Record};
use crate::sample::Facts;
use crate::values::read;

/// The line that tells readers of the shift.
pub(crate) const REMARK: &str = "this Raft's first term is 0, so terms are shown one higher";

/// Whether the first candidate stands in term 0. A pre-vote may name the term before.
pub(crate) fn is_zero(facts: &Facts<'_>, dialect: &Dialect) -> bool {
    let first = facts.calls.iter().find(|call| {
        let method = dialect.methods.get(call.method).and_then(Option::as_ref);
        method.is_some_and(|method| {
            let mut marker = method.request.real_vote.iter();
            method.kind == REQUEST_VOTE
                && marker.all(|(path, real)| call.request.get(path) == Some(real))
        })
    });
    let fields = first.iter().flat_map(|call| &call.request.0);
    let terms = fields.filter_map(|field| Some((proposal(Part::Term, &field.path)?, &field.value)));
    terms.min_by_key(|(rank, _)| *rank).is_some_and(|(_, term)| *term == Value::Number(0))
}

/// Returns `record`, which is about a Raft, with its terms raised.
pub(crate) fn raised(record: &Record<'_>) -> OwnedRecord {
    let count = record.fields().count();
    record.with_fields(|place, field| match record.kind {
        Kind::Begin(Hook::Call | Hook::Handler) if place + 1 == count => in_message(field, -1),
        // A reply whose term is not filled in must go on saying nothing.
        Kind::End(Hook::Call | Hook::Handler) if place == 0 => in_message(field, 1),
        // `Start` and `GetState` return the term just before their flag.
        Kind::End(Hook::Method) if record.class == Class::Raft && place + 2 == count => {
            number(field, -1)
        }
        _ => field.to_vec(),
    })
}

/// Raises each number from `least` on whose field has `term` in its name.
fn in_message(json: &[u8], least: i64) -> Vec<u8> {
    let mut changed = Vec::with_capacity(json.len());
    let mut is_term = false;
    // No text has a quotation mark in it, so every second piece is a text or a name.
    for (place, piece) in json.split_inclusive(|byte| *byte == b'"').enumerate() {
        match piece.strip_prefix(b":").filter(|_| is_term && place % 2 == 0) {
            Some(value) => {
                let digits = value.iter().take_while(|byte| matches!(byte, b'-' | b'0'..=b'9'));
                let (term, rest) = value.split_at(digits.count());
                changed.extend([b":", &*number(term, least), rest].concat());
            }
            None => changed.extend(piece),
        }
        is_term = piece.windows(4).any(|word| word.eq_ignore_ascii_case(b"term"));
    }
    changed
}

fn number(json: &[u8], least: i64) -> Vec<u8> {
    let term = read::<i64>(json).filter(|term| *term >= least);
    term.map_or_else(|| json.to_vec(), |term| term.saturating_add(1).to_string().into())
}
