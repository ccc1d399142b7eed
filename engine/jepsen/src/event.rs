//! Represents a client's invocation or completion, independently of the file format.

use serde_json::Value;

/// The valid values of an event's `type` field.
pub(crate) const EVENT_TYPES: [&str; 4] = ["invoke", "ok", "fail", "info"];

/// An invocation or a completion of an operation in a Jepsen history.
pub(crate) struct Event {
    /// The number of the line on which the event begins, starting at 1.
    pub(crate) line: u64,
    pub(crate) process: u64,
    /// The event's `type` field, which is one of [`EVENT_TYPES`].
    pub(crate) kind: &'static str,
    /// The name of the operation, such as `read` or `cas`. Jepsen calls this field `f`.
    pub(crate) f: String,
    pub(crate) key: Option<Value>,
    pub(crate) value: Value,
    /// The error of a completion, converted to a string.
    pub(crate) error: Option<String>,
}

impl Event {
    /// Builds an event from its parsed `fields`. Returns `Ok(None)` for an event of Jepsen's
    /// nemesis (its fault injector).
    pub(crate) fn new(mut fields: Value, line: u64) -> Result<Option<Self>, String> {
        let mut take = |name: &str| fields.get_mut(name).map(Value::take);
        let mut required =
            |name: &str| take(name).ok_or_else(|| format!("the field `{name}` is missing"));
        let keyword =
            |value: Value| value.as_str().unwrap_or("").trim_start_matches(':').to_owned();
        let process = required("process")?;
        let Some(process) = process.as_u64() else {
            let is_nemesis = keyword(process) == "nemesis";
            return if is_nemesis {
                Ok(None)
            } else {
                Err("the field `process` must be a non-negative integer or `nemesis`".to_owned())
            };
        };
        let (kind, f) = (keyword(required("type")?), keyword(required("f")?));
        let Some(kind) = EVENT_TYPES.into_iter().find(|event_type| *event_type == kind) else {
            return Err(format!("the field `type` must be one of: {}", EVENT_TYPES.join(", ")));
        };
        let mut optional = |name: &str| take(name).filter(|value| !value.is_null());
        let (key, value) = (optional("key"), optional("value").unwrap_or_default());
        let error =
            optional("error").or_else(|| optional("exception")).map(|error| error.to_string());
        Ok(Some(Self { line, process, kind, f, key, value, error }))
    }
}
