//! The model of MIT's key/value store since 2025, in which a put names the version that it expects.

use std::sync::Arc;

use linearizability::{Model, kv};

/// A get, or a put of a value at a version.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct Call {
    pub(super) key: String,
    pub(super) put: Option<(Arc<str>, u64)>,
    /// Whether it is a put that was refused, and whose value nobody has read. An explanation takes
    /// that refusal on trust. Otherwise each version has too many possible writers to try.
    pub(super) is_void: bool,
}

impl Call {
    /// Describes the call with `plain`, and adds the version and the result of a put.
    fn describe_with(
        &self,
        answer: Option<&Arc<str>>,
        plain: fn(&kv::Call, Option<&Arc<str>>) -> String,
    ) -> String {
        let Some((value, version)) = &self.put else {
            return plain(&kv::Call::get(&*self.key), answer);
        };
        let put = plain(&kv::Call::put(&*self.key, &**value), None);
        format!("{put} (version {version}: {})", answer.map_or("no answer", |error| error))
    }
}

/// The answer to a get is its value, and that to a put is its error.
pub(super) struct Versioned;

impl Model for Versioned {
    type Call = Call;
    type Answer = Arc<str>;
    type State = (Arc<str>, u64);

    fn key(call: &Call) -> &str {
        &call.key
    }

    fn new(_: &[(&Call, &Arc<str>)]) -> Self {
        Self
    }

    fn initial(&self) -> Self::State {
        Self::State::default()
    }

    fn step(
        &self,
        state: &Self::State,
        call: &Call,
        answer: Option<&Arc<str>>,
    ) -> Option<Self::State> {
        let is = |error: &str| answer.is_none_or(|answer| [error, "ErrMaybe"].contains(&&**answer));
        match &call.put {
            None => answer.is_none_or(|value| *value == state.0).then(|| state.clone()),
            Some((value, version)) if *version == state.1 => {
                is("OK").then(|| (Arc::clone(value), version + 1))
            }
            Some(_) => is("ErrVersion").then(|| state.clone()),
        }
    }

    fn is_read(call: &Call, answer: Option<&Arc<str>>) -> bool {
        call.put.is_none() || call.is_void || answer.is_some_and(|error| &**error == "ErrVersion")
    }

    fn describe_operation(call: &Call, answer: Option<&Arc<str>>) -> String {
        call.describe_with(answer, kv::Kv::describe_operation)
    }

    fn describe_in_past_tense(call: &Call, answer: Option<&Arc<str>>) -> String {
        call.describe_with(answer, kv::Kv::describe_in_past_tense)
    }
}
