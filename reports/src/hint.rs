//! Finds the "look at" hint of a failure, which tells a student where to start searching for the
//! bug.

use protocol::Failure;
use protocol::clue::LOOK_AT;
use raft_trace::Property;

/// The hints for the properties that our labs check in addition to Raft's properties.
const OTHER_HINTS: [(&str, &str); 2] = [
    (
        "linearizability",
        "the code that fits the symptom. If a write took effect twice, check how a server \
         recognizes a repeated request, also after it has restored a snapshot. If a write is lost, \
         check when a server reports a write as done. If a read returned an old value, check that \
         the server was still the leader, had a valid lease (if any), and had applied all \
         committed writes",
    ),
    ("money is conserved", "which locks a transfer holds while it changes the two balances"),
];

/// Returns the code to look at for the property that `failure` violates. Returns `None` if the
/// property is unknown, or if the failure's message already ends with a more specific hint.
pub fn for_violation(failure: &Failure) -> Option<&'static str> {
    for_property(failure.property.as_deref(), &failure.message)
}

/// Like [`for_violation`], for a failure with this `property` and `message`.
pub(crate) fn for_property(property: Option<&str>, message: &str) -> Option<&'static str> {
    let property = property.filter(|_| !message.contains(LOOK_AT))?;
    let other_hint =
        || OTHER_HINTS.iter().find(|(name, _)| *name == property).map(|(_, hint)| *hint);
    Property::named(property).map(Property::kept_by).or_else(other_hint)
}

/// Splits a failure's `message` into the observed facts and the code to look at. If the message has
/// no hint, uses the hint for the violated `property`.
pub(crate) fn split<'a>(property: Option<&str>, message: &'a str) -> (&'a str, Option<&'a str>) {
    match message.rsplit_once(LOOK_AT) {
        Some((facts, code)) => (facts, Some(code)),
        None => (message, for_property(property, message)),
    }
}
