//! The sequential specification of an object.

use std::hash::Hash;

/// How the object under one key behaves when it gets one call at a time.
pub trait Model: Sized {
    /// A call with its arguments.
    type Call: Eq + Hash;
    /// The result of a call.
    type Answer;
    /// The state of one key. The search is fast where few states differ.
    type State: Clone + Eq + Hash;

    /// The key of `call`. Calls with different keys must not affect each other.
    #[expect(clippy::unnecessary_literal_bound, reason = "a model returns a part of the call")]
    fn key(call: &Self::Call) -> &str {
        let _ = call;
        ""
    }

    /// Creates the model for a key whose calls have returned these answers. It may merge states
    /// that none of these answers can tell apart.
    fn new(answered: &[(&Self::Call, &Self::Answer)]) -> Self;

    /// The state before the first call.
    fn initial(&self) -> Self::State;

    /// The state after `call`; none if it cannot return `answer` in `state`. There is no answer
    /// where the outcome is unknown.
    fn step(
        &self,
        state: &Self::State,
        call: &Self::Call,
        answer: Option<&Self::Answer>,
    ) -> Option<Self::State>;

    /// Whether `call` with this answer leaves every state as it is. It only speeds the search up.
    fn is_read(call: &Self::Call, answer: Option<&Self::Answer>) -> bool {
        let _ = (call, answer);
        false
    }

    /// Describes an operation in the past tense: `read x = "a"`.
    fn deed(call: &Self::Call, answer: Option<&Self::Answer>) -> String;

    /// Describes an operation as a noun: `append of "b"`.
    fn noun(call: &Self::Call, answer: Option<&Self::Answer>) -> String;
}
