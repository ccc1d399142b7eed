//! Represents the clients' invocations and completions, independently of the file format.

use serde_json::Value;

use crate::Malformed;

/// The valid values of an event's `type` field.
pub(crate) const EVENT_TYPES: [&str; 4] = ["invoke", "ok", "fail", "info"];

/// The client events that were parsed from a history file.
#[derive(Debug, Default)]
pub(crate) struct Events {
    pub(crate) all: Vec<Event>,
    /// Number of skipped lines, which come from Jepsen's nemesis or from other loggers.
    pub(crate) skipped: usize,
}

impl Events {
    /// Adds the event with the given `fields`, which begins in `line` (starting at 1). Counts a
    /// skipped line instead if `fields` is `None` or describes an event of the nemesis.
    ///
    /// # Errors
    /// Returns an error if a required field is missing or invalid.
    pub(crate) fn push(&mut self, fields: Option<Value>, line: u64) -> Result<(), Malformed> {
        let event = fields.map_or(Ok(None), |fields| Event::new(fields, line));
        match event.map_err(|why| Malformed { line, why })? {
            Some(event) => self.all.push(event),
            None => self.skipped += 1,
        }
        Ok(())
    }
}

/// An invocation or a completion of an operation in a Jepsen history.
#[derive(Debug)]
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
    fn new(mut fields: Value, line: u64) -> Result<Option<Self>, String> {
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
