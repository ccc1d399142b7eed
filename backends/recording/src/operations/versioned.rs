//! The linearizability model for MIT's key/value store from 2025 on, in which each put specifies
//! the version that it expects.

use std::sync::Arc;

use linearizability::{Model, kv};

/// A get, or a put with a value and an expected version.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct Call {
    pub(super) key: String,
    pub(super) put: Option<(Arc<str>, u64)>,
    /// Whether the call is a put that was rejected with `ErrVersion`, and whose value no client has
    /// read. The linearizability check assumes that such a put had no effect. Otherwise, each
    /// version would have too many possible writers.
    pub(super) is_rejected_put: bool,
}

impl Call {
    /// Describes the call with `describe_plain`, the formatter of the unversioned model. For a put,
    /// appends the version and the result.
    fn describe_with(
        &self,
        answer: Option<&Arc<str>>,
        describe_plain: fn(&kv::Call, Option<&Arc<str>>) -> String,
    ) -> String {
        let Some((value, version)) = &self.put else {
            return describe_plain(&kv::Call::get(&*self.key), answer);
        };
        let put = describe_plain(&kv::Call::put(&*self.key, &**value), None);
        format!("{put} (version {version}: {})", answer.map_or("no answer", |error| error))
    }
}

/// The model of a key/value store with versioned values. The answer to a get is the value, and the
/// answer to a put is the error code.
pub(super) struct VersionedKv;

impl Model for VersionedKv {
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
        let allows =
            |error: &str| answer.is_none_or(|answer| [error, "ErrMaybe"].contains(&&**answer));
        match &call.put {
            None => answer.is_none_or(|value| *value == state.0).then(|| state.clone()),
            Some((value, version)) if *version == state.1 => {
                allows("OK").then(|| (Arc::clone(value), version + 1))
            }
            Some(_) => allows("ErrVersion").then(|| state.clone()),
        }
    }

    fn is_read(call: &Call, answer: Option<&Arc<str>>) -> bool {
        call.put.is_none()
            || call.is_rejected_put
            || answer.is_some_and(|error| &**error == "ErrVersion")
    }

    fn describe_operation(call: &Call, answer: Option<&Arc<str>>) -> String {
        call.describe_with(answer, kv::Kv::describe_operation)
    }

    fn describe_in_past_tense(call: &Call, answer: Option<&Arc<str>>) -> String {
        call.describe_with(answer, kv::Kv::describe_in_past_tense)
    }
}
