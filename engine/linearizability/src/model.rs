//! Defines the trait for the sequential specification of an object.

use std::hash::Hash;

use crate::{Diagnosis, History};

/// A sequential specification, which describes how the object under one key behaves if it receives
/// one call at a time.
///
/// Only [`new`](Self::new), [`initial`](Self::initial) and [`step`](Self::step) are required.
pub trait Model: Sized {
    /// The input of an operation, which is a call with its arguments.
    type Call: Eq + Hash;
    /// The output of an operation, which is the value that a call returns.
    type Answer;
    /// The state of one key. The search is faster if there are few distinct states.
    type State: Clone + Eq + Hash;

    /// Returns the key of `call`. The history is partitioned by key, so calls with different keys
    /// must not affect each other. By default, all calls have the same key.
    #[doc(alias = "partition")]
    #[expect(clippy::unnecessary_literal_bound, reason = "a model returns a part of the call")]
    fn key(call: &Self::Call) -> &str {
        let _ = call;
        ""
    }

    /// Creates the model for one key.
    ///
    /// `answered` contains the completed calls on that key, each with its answer. Most models
    /// ignore this argument. A model can use it to merge states that none of these answers can
    /// distinguish.
    fn new(answered: &[(&Self::Call, &Self::Answer)]) -> Self;

    /// Returns the state before the first call.
    fn initial(&self) -> Self::State;

    /// Applies `call` to `state` and returns the new state. Returns `None` if the call cannot
    /// return `answer` in `state`.
    ///
    /// `answer` is `None` for a call that never returned. Such a call is valid in every state, so
    /// return the state that results if the call takes effect.
    fn step(
        &self,
        state: &Self::State,
        call: &Self::Call,
        answer: Option<&Self::Answer>,
    ) -> Option<Self::State>;

    /// Returns whether `call` with this `answer` leaves every state unchanged. `answer` is `None`
    /// for a call that never returned.
    ///
    /// This method only speeds up the search, so the default, `false`, is always correct.
    fn is_read(call: &Self::Call, answer: Option<&Self::Answer>) -> bool {
        let _ = (call, answer);
        false
    }

    /// Describes an operation as a noun phrase for logs and violations, such as `append of "b"`.
    /// `answer` is `None` for a call that has not returned. The default is the word `operation`.
    fn describe_operation(call: &Self::Call, answer: Option<&Self::Answer>) -> String {
        let _ = (call, answer);
        "operation".to_owned()
    }

    /// Describes a client's action in the past tense, such as `read x = "a"`. `answer` is `None`
    /// for a call that has not returned. The default is `made the`, followed by
    /// [`describe_operation`](Self::describe_operation).
    fn describe_in_past_tense(call: &Self::Call, answer: Option<&Self::Answer>) -> String {
        format!("made the {}", Self::describe_operation(call, answer))
    }

    /// Finds the symptom of `wrong_operation`, the first operation in `history` whose answer is
    /// impossible. Returns `None` if no symptom clearly fits.
    #[doc(hidden)]
    fn diagnose_violation(history: &History<Self>, wrong_operation: usize) -> Option<Diagnosis> {
        let _ = (history, wrong_operation);
        None
    }
}
