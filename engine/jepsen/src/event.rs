//! One call or completion of a client, whatever format it came in.

use serde_json::Value;

/// The values of an event's `type`.
pub(crate) const TYPES: [&str; 4] = ["invoke", "ok", "fail", "info"];

/// A call or a completion.
pub(crate) struct Event {
    /// The line in which it begins, from 1.
    pub(crate) line: u64,
    pub(crate) process: u64,
    /// One of [`TYPES`].
    pub(crate) kind: &'static str,
    pub(crate) f: String,
    pub(crate) key: Option<Value>,
    pub(crate) value: Value,
    /// The error of a completion, as text.
    pub(crate) error: Option<String>,
}

impl Event {
    /// The event with these `fields`; none for one of the nemesis.
    pub(crate) fn new(mut fields: Value, line: u64) -> Result<Option<Self>, String> {
        let mut take = |name: &str| fields.get_mut(name).map(Value::take);
        let mut need = |name: &str| take(name).ok_or_else(|| format!("`{name}` is missing"));
        let word = |value: Value| value.as_str().unwrap_or("").trim_start_matches(':').to_owned();
        let process = need("process")?;
        let Some(process) = process.as_u64() else {
            let is_nemesis = word(process) == "nemesis";
            return if is_nemesis { Ok(None) } else { Err("`process` is no number".to_owned()) };
        };
        let (kind, f) = (word(need("type")?), word(need("f")?));
        let Some(kind) = TYPES.into_iter().find(|it| *it == kind) else {
            return Err(format!("`type` is none of {}", TYPES.join(", ")));
        };
        let mut some = |name: &str| take(name).filter(|value| !value.is_null());
        let (key, value) = (some("key"), some("value").unwrap_or_default());
        let error = some("error").or_else(|| some("exception")).map(|it| it.to_string());
        Ok(Some(Self { line, process, kind, f, key, value, error }))
    }
}
