//! Histories in Jepsen's formats: a line for each event, as an EDN map, as a JSON object with the
//! same names, or as the text log has it.
//!
//! This is the reader of version 0.3, for courses that use it. `grader linearizable` has the crate
//! `jepsen`, which reads more, with parsers that a suite should not have to compile.

mod edn;

use std::collections::BTreeMap;
use std::fmt;

use serde_json::Value;

use self::edn::Reader;
use crate::kv::{self, Kv};
use crate::register::{self, Action, Answer, Register};
use crate::{CheckResult, History, Model, Unit};

/// The most operations that [`Checked::shown`] has beside those of a violation.
const SHOWN: usize = 300;
const TYPES: [&str; 4] = ["invoke", "ok", "fail", "info"];

/// A line that is no event of the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Malformed {
    /// The line number, from 1.
    pub line: u64,
    /// The reason why the line is refused.
    pub why: String,
}

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.why)
    }
}

/// A history that was read and checked.
#[derive(Clone, Debug)]
pub struct Checked {
    /// The result.
    pub verdict: CheckResult,
    /// The number of operations.
    pub operations: usize,
    /// How many of them have an unknown outcome.
    pub unknown: usize,
    /// Lines that are no client's: those of the nemesis, and of other loggers.
    pub skipped: usize,
    /// Operations for a picture: those of a violation and the last before it on its key, or else
    /// the last of all.
    pub shown: Vec<Shown>,
}

/// An operation in a picture.
#[derive(Clone, Debug)]
pub struct Shown {
    /// The process that called it.
    pub client: u64,
    /// The line of its call.
    pub from: u64,
    /// The line of its return; none where the outcome is unknown.
    pub to: Option<u64>,
    /// The operation in words.
    pub text: String,
    /// Whether it is one of those that show the violation.
    pub is_blamed: bool,
}

/// Reads a history of keys with get, put and append, and checks it in at most `steps` steps.
///
/// # Errors
/// When a line is malformed.
pub fn check_kv(text: &str, steps: u64) -> Result<Checked, Malformed> {
    check::<Kv>(text, steps)
}

/// Reads a history of registers with read, write and cas, and checks it in at most `steps` steps.
///
/// # Errors
/// When a line is malformed.
pub fn check_register(text: &str, steps: u64) -> Result<Checked, Malformed> {
    check::<Register>(text, steps)
}

fn check<M: Decode>(text: &str, steps: u64) -> Result<Checked, Malformed> {
    let (history, skipped) = read::<M>(text)?;
    let verdict = history.check(steps);
    let operations = &history.operations;
    let blamed = if let CheckResult::Violated(it) = &verdict { &it.operations[..] } else { &[] };
    let last = blamed.last().map(|number| &operations[*number]);
    let is_near = |number: &usize| {
        let (it, Some(last)) = (&operations[*number], last) else { return true };
        let end = last.returned.as_ref().map(|(event, _)| event.at);
        M::key(&it.call) == M::key(&last.call) && Some(it.invoked.at) < end
    };
    let near = (0..history.len()).rev().filter(|it| !operations[*it].is_void).filter(is_near);
    let mut shown: Vec<usize> = near.take(SHOWN).collect();
    shown.extend(blamed.iter().rev().take(SHOWN));
    shown.sort_unstable();
    shown.dedup();
    let show = |number: usize| Shown {
        client: operations[number].client,
        from: operations[number].invoked.at,
        to: operations[number].returned.as_ref().map(|(event, _)| event.at),
        text: history.describe_in_past_tense(number),
        is_blamed: blamed.contains(&number),
    };
    let shown = shown.into_iter().map(show).collect();
    let unknown = operations.iter().filter(|it| it.returned.is_none() && !it.is_void).count();
    Ok(Checked { verdict, operations: history.len(), unknown, skipped, shown })
}

/// The history in `text`, and the number of lines that are no client's.
fn read<M: Decode>(text: &str) -> Result<(History<M>, usize), Malformed> {
    let (mut history, mut skipped) = (History::<M>::new(Unit::Lines), 0);
    // The operation and the function that each process has called.
    let mut open = BTreeMap::<u64, (usize, String)>::new();
    let lines = text.trim_start_matches('\u{feff}').lines().flat_map(|line| line.split('\r'));
    for (line, text) in (1..).zip(lines) {
        let wrong = |why: String| Malformed { line, why };
        // A whole history may be one vector.
        let text = text.trim().trim_start_matches('[').trim_start();
        if text == "]" || Reader(text).is_done() {
            continue;
        }
        let Some(event) = Event::read(text).map_err(wrong)? else {
            skipped += 1;
            continue;
        };
        let process = event.process;
        match (&*event.kind, open.remove(&process)) {
            ("invoke", None) => {
                let number = history.invoke(process, M::call(&event).map_err(wrong)?, line);
                open.insert(process, (number, event.f));
            }
            ("invoke", Some((number, _))) => {
                let earlier = history.operations[number].invoked.at;
                let why = format!("process {process} has not completed its call in line {earlier}");
                return Err(wrong(why));
            }
            (_, None) => return Err(wrong(format!("process {process} has invoked nothing"))),
            (_, Some((_, f))) if f != event.f => {
                return Err(wrong(format!("process {process} has invoked `{f}`, not this")));
            }
            ("info", _) => {}
            (_, Some((number, _))) => match M::answer(&event).map_err(wrong)? {
                Some(answer) => history.complete(number, answer, line),
                None => history.void(number),
            },
        }
    }
    Ok((history, skipped))
}

/// A line of a client.
struct Event {
    process: u64,
    kind: String,
    f: String,
    key: Option<Value>,
    value: Value,
    has_error: bool,
}

impl Event {
    /// None for a line that is no client's.
    fn read(line: &str) -> Result<Option<Self>, String> {
        let Some(mut fields) = fields(line)? else { return Ok(None) };
        let mut take = |name: &str| fields.get_mut(name).map(Value::take);
        let mut need = |name: &str| take(name).ok_or_else(|| format!("`{name}` is missing"));
        let word = |value: Value| value.as_str().unwrap_or("").trim_start_matches(':').to_owned();
        let process = need("process")?;
        let Some(process) = process.as_u64() else {
            let is_nemesis = word(process) == "nemesis";
            return if is_nemesis { Ok(None) } else { Err("`process` is no number".to_owned()) };
        };
        let (kind, f) = (word(need("type")?), word(need("f")?));
        if !TYPES.contains(&&*kind) {
            return Err(format!("`type` is none of {}", TYPES.join(", ")));
        }
        let mut some = |name: &str| take(name).filter(|value| !value.is_null());
        let (key, value, error) = (some("key"), some("value"), some("error"));
        let (value, has_error) = (value.unwrap_or_default(), error.is_some());
        Ok(Some(Self { process, kind, f, key, value, has_error }))
    }
}

/// The fields of a line in any of the formats; none for a line of another logger.
fn fields(line: &str) -> Result<Option<Value>, String> {
    if line.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with('"')) {
        let json = serde_json::from_str(line.trim_end_matches([',', ']']));
        return json.map_err(|why| format!("it is no JSON object (column {})", why.column()));
    }
    if line.starts_with(['{', '#']) {
        let mut reader = Reader(line.trim_end_matches(']'));
        let map = reader.value()?;
        return if reader.is_done() { Ok(Some(map)) } else { Err("it has two values".to_owned()) };
    }
    let is_type = |word: &str| word.strip_prefix(':').is_some_and(|it| TYPES.contains(&it));
    let (mut rest, mut process) = (line, "");
    while let Some((word, after)) = rest.split_once(char::is_whitespace) {
        if is_type(word) {
            let mut reader = Reader(after);
            let (f, value) = (reader.value()?, reader.value()?);
            let (process, error) = (Reader(process).value()?, (!reader.is_done()).then_some(true));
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
    Err("expected an EDN map, a JSON object, or process, :type, :f and value".to_owned())
}

/// A model whose calls and answers Jepsen's events stand for.
trait Decode: Model {
    fn call(invoke: &Event) -> Result<Self::Call, String>;

    /// The answer in an `ok` or a `fail`; none where the call has had no effect and tells nothing.
    fn answer(event: &Event) -> Result<Option<Self::Answer>, String>;
}

fn text(value: &Value) -> Result<String, String> {
    match value {
        Value::Null => Ok(String::new()),
        Value::String(text) => Ok(text.clone()),
        Value::Number(number) => Ok(number.to_string()),
        _ => Err("a key or a value is neither a text nor a number".to_owned()),
    }
}

/// The key and the value of an event: two fields, or a pair in `value`.
fn keyed(event: &Event) -> Result<(String, String), String> {
    match (&event.key, event.value.as_array().map(Vec::as_slice)) {
        (Some(key), _) => Ok((text(key)?, text(&event.value)?)),
        (None, Some([key, value])) => Ok((text(key)?, text(value)?)),
        (None, _) => Err("`key` is missing; for one register, use the model `register`".to_owned()),
    }
}

impl Decode for Kv {
    fn call(invoke: &Event) -> Result<kv::Call, String> {
        let (key, value) = keyed(invoke)?;
        match &*invoke.f {
            "get" | "read" => Ok(kv::Call::get(key)),
            "put" | "write" => Ok(kv::Call::put(key, value)),
            "append" => Ok(kv::Call::append(key, value)),
            _ => Err("the model `kv` has only get, put and append".to_owned()),
        }
    }

    fn answer(event: &Event) -> Result<Option<Self::Answer>, String> {
        Ok(match (&*event.kind, &*event.f) {
            ("fail", _) => None,
            (_, "get" | "read") if event.value.is_array() => Some(keyed(event)?.1.into()),
            (_, "get" | "read") => Some(text(&event.value)?.into()),
            _ => Some(Self::Answer::default()),
        })
    }
}

fn held(value: &Value) -> Result<register::Value, String> {
    Ok(match (value, value.as_i64()) {
        (Value::Null, _) => register::Value::Nil,
        (_, Some(number)) => register::Value::Int(number),
        _ => register::Value::Text(text(value)?.into()),
    })
}

impl Decode for Register {
    fn call(invoke: &Event) -> Result<register::Call, String> {
        let action = match (&*invoke.f, invoke.value.as_array().map(Vec::as_slice)) {
            ("read", _) => Action::Read,
            ("write", _) => Action::Write(held(&invoke.value)?),
            ("cas", Some([from, to])) => Action::Cas(held(from)?, held(to)?),
            ("cas", _) => return Err("the value of a cas is a pair, as in [1 2]".to_owned()),
            _ => {
                return Err("the model `register` has only read, write and cas; for get, put and \
                            append, use the model `kv`"
                    .to_owned());
            }
        };
        Ok(register::Call { key: text(invoke.key.as_ref().unwrap_or(&Value::Null))?, action })
    }

    fn answer(event: &Event) -> Result<Option<Answer>, String> {
        Ok(match (&*event.kind, &*event.f) {
            // With an error, such as a refused connection, nothing was compared.
            ("fail", "cas") if event.value.is_array() && !event.has_error => Some(Answer::Differs),
            ("fail", _) => None,
            (_, "read") => Some(Answer::Read(held(&event.value)?)),
            _ => Some(Answer::Done),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stale_read_is_blamed_and_a_stray_line_is_refused() {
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
