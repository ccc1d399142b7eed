//! Parses histories in Jepsen's formats. Each line contains one event, as an EDN map, as a JSON
//! object with the same field names, or in the format of Jepsen's text log.
//!
//! This is the parser of version 0.3, which is retained for courses that use it.
//! `grader linearizable` uses the crate `jepsen` instead. That crate accepts more formats, but has
//! dependencies that a suite should not have to compile.

mod edn;

use std::collections::BTreeMap;
use std::fmt;

use serde_json::Value;

use self::edn::EdnParser;
use crate::kv::{self, Kv};
use crate::register::{self, Action, Answer, Register};
use crate::{CheckResult, History, Model, Unit};

/// Maximum number of operations in [`Checked::shown`], not counting the operations of a violation.
const MAX_SHOWN_OPERATIONS: usize = 300;
const EVENT_TYPES: [&str; 4] = ["invoke", "ok", "fail", "info"];

/// The error for a line that is not a valid event of the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Malformed {
    /// The line number, starting at 1.
    pub line: u64,
    /// The reason why the line was rejected.
    pub why: String,
}

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.why)
    }
}

/// The result of parsing a history and checking it for linearizability.
#[derive(Clone, Debug)]
pub struct Checked {
    /// Whether the history is linearizable.
    pub verdict: CheckResult,
    /// Number of operations in the history.
    pub operations: usize,
    /// Number of operations with an unknown outcome.
    pub unknown: usize,
    /// Number of skipped lines. These lines come from Jepsen's nemesis (its fault injector) or from
    /// other loggers, not from a client.
    pub skipped: usize,
    /// The operations to draw in a timeline. If there is a violation, these are the operations that
    /// prove the violation, and the most recent earlier operations on the same key. Otherwise,
    /// these are the last operations of the history.
    pub shown: Vec<Shown>,
}

/// An operation that is drawn in the timeline of a history.
#[derive(Clone, Debug)]
pub struct Shown {
    /// The ID of the Jepsen process that invoked the operation.
    pub client: u64,
    /// The line number of the operation's invocation.
    pub from: u64,
    /// The line number of the operation's completion, or `None` if the outcome is unknown.
    pub to: Option<u64>,
    /// A human-readable description of the operation.
    pub text: String,
    /// Whether this operation is part of the evidence for the violation.
    pub is_blamed: bool,
}

/// Parses a key/value history with get, put and append operations, and checks it in at most `steps`
/// search steps.
///
/// # Errors
/// Returns an error if a line is malformed.
pub fn check_kv(text: &str, steps: u64) -> Result<Checked, Malformed> {
    check::<Kv>(text, steps)
}

/// Parses a register history with read, write and compare-and-set operations, and checks it in at
/// most `steps` search steps.
///
/// # Errors
/// Returns an error if a line is malformed.
pub fn check_register(text: &str, steps: u64) -> Result<Checked, Malformed> {
    check::<Register>(text, steps)
}

fn check<M: Decode>(text: &str, steps: u64) -> Result<Checked, Malformed> {
    let (history, skipped) = parse_history::<M>(text)?;
    let verdict = history.check(steps);
    let operations = &history.operations;
    let blamed = if let CheckResult::Violated(violation) = &verdict {
        &violation.operations[..]
    } else {
        &[]
    };
    let last = blamed.last().map(|number| &operations[*number]);
    let is_near = |number: &usize| {
        let (operation, Some(last)) = (&operations[*number], last) else { return true };
        let end = last.returned.as_ref().map(|(event, _)| event.timestamp);
        M::key(&operation.call) == M::key(&last.call) && Some(operation.invoked.timestamp) < end
    };
    let near =
        (0..history.len()).rev().filter(|number| !operations[*number].is_void).filter(is_near);
    let mut shown: Vec<usize> = near.take(MAX_SHOWN_OPERATIONS).collect();
    shown.extend(blamed.iter().rev().take(MAX_SHOWN_OPERATIONS));
    shown.sort_unstable();
    shown.dedup();
    let show = |number: usize| Shown {
        client: operations[number].client,
        from: operations[number].invoked.timestamp,
        to: operations[number].returned.as_ref().map(|(event, _)| event.timestamp),
        text: history.describe_in_past_tense(number),
        is_blamed: blamed.contains(&number),
    };
    let shown = shown.into_iter().map(show).collect();
    let unknown = operations
        .iter()
        .filter(|operation| operation.returned.is_none() && !operation.is_void)
        .count();
    Ok(Checked { verdict, operations: history.len(), unknown, skipped, shown })
}

/// Parses the history in `text`. Also returns the number of lines that were skipped because they do
/// not come from a client.
fn parse_history<M: Decode>(text: &str) -> Result<(History<M>, usize), Malformed> {
    let (mut history, mut skipped) = (History::<M>::new(Unit::Lines), 0);
    // Maps each process to the index and the function name of its pending operation.
    let mut pending = BTreeMap::<u64, (usize, String)>::new();
    let lines = text.trim_start_matches('\u{feff}').lines().flat_map(|line| line.split('\r'));
    for (line, text) in (1..).zip(lines) {
        let malformed = |why: String| Malformed { line, why };
        // Strip a leading `[`, because the whole history may be enclosed in one vector.
        let text = text.trim().trim_start_matches('[').trim_start();
        if text == "]" || EdnParser(text).is_done() {
            continue;
        }
        let Some(event) = Event::parse(text).map_err(malformed)? else {
            skipped += 1;
            continue;
        };
        let process = event.process;
        match (&*event.kind, pending.remove(&process)) {
            ("invoke", None) => {
                let number = history.invoke(process, M::call(&event).map_err(malformed)?, line);
                pending.insert(process, (number, event.f));
            }
            ("invoke", Some((number, _))) => {
                let earlier = history.operations[number].invoked.timestamp;
                let why = format!(
                    "process {process} invokes a new call, but its call in line {earlier} has not \
                     completed"
                );
                return Err(malformed(why));
            }
            (_, None) => {
                return Err(malformed(format!(
                    "process {process} completes a call, but has no pending `invoke` event"
                )));
            }
            (_, Some((_, f))) if f != event.f => {
                let why = format!(
                    "process {process} completes a call of `{}`, but its pending call is `{f}`",
                    event.f
                );
                return Err(malformed(why));
            }
            ("info", _) => {}
            (_, Some((number, _))) => match M::answer(&event).map_err(malformed)? {
                Some(answer) => history.complete(number, answer, line),
                None => history.void(number),
            },
        }
    }
    Ok((history, skipped))
}

/// A client's invocation or completion, parsed from one line of a Jepsen history.
struct Event {
    process: u64,
    kind: String,
    f: String,
    key: Option<Value>,
    value: Value,
    has_error: bool,
}

impl Event {
    /// Parses the event in `line`. Returns `Ok(None)` if the line does not come from a client.
    fn parse(line: &str) -> Result<Option<Self>, String> {
        let Some(mut fields) = parse_fields(line)? else { return Ok(None) };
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
        if !EVENT_TYPES.contains(&&*kind) {
            return Err(format!("the field `type` must be one of: {}", EVENT_TYPES.join(", ")));
        }
        let mut optional = |name: &str| take(name).filter(|value| !value.is_null());
        let (key, value, error) = (optional("key"), optional("value"), optional("error"));
        let (value, has_error) = (value.unwrap_or_default(), error.is_some());
        Ok(Some(Self { process, kind, f, key, value, has_error }))
    }
}

/// Parses the fields of a line in any supported format. Returns `Ok(None)` for a line from an
/// unrelated logger.
fn parse_fields(line: &str) -> Result<Option<Value>, String> {
    if line.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with('"')) {
        let json = serde_json::from_str(line.trim_end_matches([',', ']']));
        return json.map_err(|error| {
            format!("the line is not a valid JSON object (error at column {})", error.column())
        });
    }
    if line.starts_with(['{', '#']) {
        let mut reader = EdnParser(line.trim_end_matches(']'));
        let map = reader.parse_value()?;
        return if reader.is_done() {
            Ok(Some(map))
        } else {
            Err("the line contains more than one EDN value. Put each event on its own line"
                .to_owned())
        };
    }
    let is_type =
        |word: &str| word.strip_prefix(':').is_some_and(|keyword| EVENT_TYPES.contains(&keyword));
    let (mut rest, mut process) = (line, "");
    while let Some((word, after)) = rest.split_once(char::is_whitespace) {
        if is_type(word) {
            let mut reader = EdnParser(after);
            let (f, value) = (reader.parse_value()?, reader.parse_value()?);
            let (process, error) =
                (EdnParser(process).parse_value()?, (!reader.is_done()).then_some(true));
            let fields = serde_json::json!({
                "process": process, "type": word, "f": f, "value": value, "error": error
            });
            return Ok(Some(fields));
        }
        (rest, process) = (after.trim_start(), word);
    }
    let is_logged = ["INFO", "WARN", "DEBUG", "ERROR"].iter().any(|level| line.starts_with(level));
    if is_logged && !line.contains("jepsen.util") {
        return Ok(None);
    }
    Err("cannot parse this line. Expected an EDN map, a JSON object, or a Jepsen log line with a \
         process, a `:type`, an `:f` and a value"
        .to_owned())
}

/// A model whose calls and answers can be decoded from Jepsen events.
trait Decode: Model {
    fn call(invoke: &Event) -> Result<Self::Call, String>;

    /// Decodes the answer from an `ok` or `fail` event. Returns `Ok(None)` if the call had no
    /// effect and reveals nothing about the state.
    fn answer(event: &Event) -> Result<Option<Self::Answer>, String>;
}

fn scalar_to_string(value: &Value) -> Result<String, String> {
    match value {
        Value::Null => Ok(String::new()),
        Value::String(text) => Ok(text.clone()),
        Value::Number(number) => Ok(number.to_string()),
        _ => Err("each key and each value must be a string or a number".to_owned()),
    }
}

/// Returns the key and the value of an event. They are either two separate fields or a pair in the
/// `value` field.
fn key_and_value(event: &Event) -> Result<(String, String), String> {
    match (&event.key, event.value.as_array().map(Vec::as_slice)) {
        (Some(key), _) => Ok((scalar_to_string(key)?, scalar_to_string(&event.value)?)),
        (None, Some([key, value])) => Ok((scalar_to_string(key)?, scalar_to_string(value)?)),
        (None, _) => {
            Err("the field `key` is missing. If the history is for a single register, use the \
                 model `register`"
                .to_owned())
        }
    }
}

impl Decode for Kv {
    fn call(invoke: &Event) -> Result<kv::Call, String> {
        let (key, value) = key_and_value(invoke)?;
        match &*invoke.f {
            "get" | "read" => Ok(kv::Call::get(key)),
            "put" | "write" => Ok(kv::Call::put(key, value)),
            "append" => Ok(kv::Call::append(key, value)),
            _ => {
                Err("the model `kv` supports only the operations `get`, `put` and `append`"
                    .to_owned())
            }
        }
    }

    fn answer(event: &Event) -> Result<Option<Self::Answer>, String> {
        Ok(match (&*event.kind, &*event.f) {
            ("fail", _) => None,
            (_, "get" | "read") if event.value.is_array() => Some(key_and_value(event)?.1.into()),
            (_, "get" | "read") => Some(scalar_to_string(&event.value)?.into()),
            _ => Some(Self::Answer::default()),
        })
    }
}

fn register_value(value: &Value) -> Result<register::Value, String> {
    Ok(match (value, value.as_i64()) {
        (Value::Null, _) => register::Value::Nil,
        (_, Some(number)) => register::Value::Int(number),
        _ => register::Value::Text(scalar_to_string(value)?.into()),
    })
}

impl Decode for Register {
    fn call(invoke: &Event) -> Result<register::Call, String> {
        let action = match (&*invoke.f, invoke.value.as_array().map(Vec::as_slice)) {
            ("read", _) => Action::Read,
            ("write", _) => Action::Write(register_value(&invoke.value)?),
            ("cas", Some([from, to])) => Action::Cas(register_value(from)?, register_value(to)?),
            ("cas", _) => {
                return Err(
                    "the value of a `cas` operation must be a pair, such as `[1 2]`".to_owned()
                );
            }
            _ => {
                return Err(
                    "the model `register` supports only the operations `read`, `write` and `cas`. \
                     For `get`, `put` and `append`, use the model `kv`"
                        .to_owned(),
                );
            }
        };
        Ok(register::Call {
            key: scalar_to_string(invoke.key.as_ref().unwrap_or(&Value::Null))?,
            action,
        })
    }

    fn answer(event: &Event) -> Result<Option<Answer>, String> {
        Ok(match (&*event.kind, &*event.f) {
            // A failed compare-and-set proves that the value was different only if the event has no
            // error. After an error such as a refused connection, no comparison took place.
            ("fail", "cas") if event.value.is_array() && !event.has_error => Some(Answer::Differs),
            ("fail", _) => None,
            (_, "read") => Some(Answer::Read(register_value(&event.value)?)),
            _ => Some(Answer::Done),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checker_finds_a_stale_read_in_a_jepsen_history() {
        let history = r#"{:process 0, :type :invoke, :f :write, :value 1}
                         {:process 0, :type :ok, :f :write, :value 1}
                         {"process": 1, "type": "invoke", "f": "read"}
                         INFO jepsen.util - 1 :ok :read nil"#;
        let checked = check_register(history, 100).unwrap();
        assert!(matches!(checked.verdict, CheckResult::Violated(_)), "{checked:?}");
        assert!(checked.shown[1].is_blamed);
        assert_eq!(check_kv("\nstray", 100).unwrap_err().line, 2);
    }
}
