//! The sequential specification of an object.

use std::hash::Hash;

/// A sequential specification: how the object under one key behaves when it gets one call at a
/// time.
///
/// Only [`new`](Self::new), [`initial`](Self::initial) and [`step`](Self::step) are required.
pub trait Model: Sized {
    /// A call with its arguments: the input of an operation.
    type Call: Eq + Hash;
    /// What a call returns: the output of an operation.
    type Answer;
    /// The state of one key. The search is fast where few states differ.
    type State: Clone + Eq + Hash;

    /// Returns the key of `call`. The history is partitioned by it, so calls with different keys
    /// must not affect each other. By default all calls have one key.
    #[doc(alias = "partition")]
    #[expect(clippy::unnecessary_literal_bound, reason = "a model returns a part of the call")]
    fn key(call: &Self::Call) -> &str {
        let _ = call;
        ""
    }

    /// Creates the model for one key. `answered` has those calls on the key that have returned,
    /// each with its answer. Most models ignore it; a model may use it to merge states that none of
    /// these answers can tell apart.
    fn new(answered: &[(&Self::Call, &Self::Answer)]) -> Self;

    /// Returns the state before the first call.
    fn initial(&self) -> Self::State;

    /// Returns the state after `call` is made in `state`, or `None` if the call cannot return
    /// `answer` there.
    ///
    /// `answer` is `None` for a call that has never returned. Such a call fits every state: return
    /// the state that it would leave.
    fn step(
        &self,
        state: &Self::State,
        call: &Self::Call,
        answer: Option<&Self::Answer>,
    ) -> Option<Self::State>;

    /// Returns whether `call` with this `answer` leaves every state as it is. `answer` is `None`
    /// for a call that has never returned. It only speeds the search up, so `false`, the default,
    /// is always right.
    fn is_read(call: &Self::Call, answer: Option<&Self::Answer>) -> bool {
        let _ = (call, answer);
        false
    }

    /// Names an operation in logs and violations, as a noun: `append of "b"`. `answer` is `None`
    /// for a call that has not returned. The default is the word `operation`.
    #[expect(deprecated, reason = "a released model defines only the earlier name")]
    fn describe_operation(call: &Self::Call, answer: Option<&Self::Answer>) -> String {
        Self::noun(call, answer)
    }

    /// Says what a client did, as a verb in the past tense: `read x = "a"`. `answer` is `None` for
    /// a call that has not returned. The default is `made the`, followed by
    /// [`describe_operation`](Self::describe_operation).
    #[expect(deprecated, reason = "a released model defines only the earlier name")]
    fn describe_in_past_tense(call: &Self::Call, answer: Option<&Self::Answer>) -> String {
        Self::deed(call, answer)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `describe_operation`"]
    fn noun(call: &Self::Call, answer: Option<&Self::Answer>) -> String {
        let _ = (call, answer);
        "operation".to_owned()
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `describe_in_past_tense`"]
    fn deed(call: &Self::Call, answer: Option<&Self::Answer>) -> String {
        format!("made the {}", Self::describe_operation(call, answer))
    }
}
