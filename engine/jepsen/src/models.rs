//! The calls and answers that events stand for, in each model.

use linearizability::Model;
use linearizability::kv::{self, Kv};
use linearizability::register::{self, Action, Answer, Register};
use serde_json::Value;

use crate::event::Event;

/// Translates events for a model.
pub(crate) trait Decode {
    type Model: Model;

    fn call(&self, invoke: &Event) -> Result<Call<Self>, String>;

    /// The answer in an `ok` or a `fail` of `call`; none where the call has had no effect and tells
    /// nothing.
    fn answer(&self, call: &Event, event: &Event) -> Result<Option<Reply<Self>>, String>;
}

type Call<D> = <<D as Decode>::Model as Model>::Call;
type Reply<D> = <<D as Decode>::Model as Model>::Answer;

fn text(value: &Value) -> Result<String, String> {
    match value {
        Value::Null => Ok(String::new()),
        Value::String(text) => Ok(text.clone()),
        Value::Number(number) => Ok(number.to_string()),
        _ => Err("a key or a value is neither a text nor a number".to_owned()),
    }
}

/// The key of an event, if it has one, and its value. The key is a field of its own, or the value
/// is `[key value]`, as with Jepsen's independent keys.
fn keyed(event: &Event) -> Result<(Option<String>, &Value), String> {
    Ok(match (&event.key, event.value.as_array().map(Vec::as_slice)) {
        (Some(key), _) => (Some(text(key)?), &event.value),
        // The value of a cas is a pair by itself.
        (None, Some([key, value])) if event.f != "cas" || value.is_array() => {
            (Some(text(key)?), value)
        }
        (None, _) => (None, &event.value),
    })
}

/// The value that the completion of a read has found. It need not repeat the key.
fn found<'a>(call: &Event, event: &'a Event) -> Result<&'a Value, String> {
    match (keyed(call)?.0, keyed(event)?) {
        (asked, (Some(key), _)) if asked.as_ref() != Some(&key) => {
            Err(format!("the call in line {} is not for the key `{key}`", call.line))
        }
        (_, (_, value)) => Ok(value),
    }
}

/// Keys with get, put and append.
pub(crate) struct Keys;

impl Decode for Keys {
    type Model = Kv;

    fn call(&self, invoke: &Event) -> Result<kv::Call, String> {
        let (key, value) = keyed(invoke)?;
        let key = key.ok_or("`key` is missing; for one register, use the model `register`")?;
        match &*invoke.f {
            "get" | "read" => Ok(kv::Call::get(key)),
            "put" | "write" => Ok(kv::Call::put(key, text(value)?)),
            "append" => Ok(kv::Call::append(key, text(value)?)),
            _ => Err("the model `kv` has only get, put and append".to_owned()),
        }
    }

    fn answer(&self, call: &Event, event: &Event) -> Result<Option<Reply<Self>>, String> {
        Ok(match (event.kind, &*event.f) {
            ("fail", _) => None,
            (_, "get" | "read") => Some(text(found(call, event)?)?.into()),
            _ => Some(Reply::<Self>::default()),
        })
    }
}

/// How a history of registers is understood.
#[derive(Clone, Copy, Debug, Default)]
pub struct Registers<'a> {
    /// The value of each register before the first call: a number, `nil` or a text. None is `nil`.
    pub initial: Option<&'a str>,
    /// With a text, a failed cas has found another value than it expected, if it has no error or
    /// one that contains this text. Otherwise a failure only means that a call had no effect.
    pub mismatch: Option<&'a str>,
}

impl Registers<'_> {
    pub(crate) fn initial_value(&self) -> register::Value {
        match self.initial {
            None | Some("nil" | "null") => register::Value::Nil,
            Some(text) => text.parse().map_or_else(
                |_| register::Value::Text(text.trim_start_matches(':').trim_matches('"').into()),
                register::Value::Int,
            ),
        }
    }
}

fn held(value: &Value) -> Result<register::Value, String> {
    Ok(match (value, value.as_i64()) {
        (Value::Null, _) => register::Value::Nil,
        (_, Some(number)) => register::Value::Int(number),
        _ => register::Value::Text(text(value)?.into()),
    })
}

impl Decode for Registers<'_> {
    type Model = Register;

    fn call(&self, invoke: &Event) -> Result<register::Call, String> {
        let (key, value) = keyed(invoke)?;
        let action = match (&*invoke.f, value.as_array().map(Vec::as_slice)) {
            ("read", _) => Action::Read,
            ("write", _) => Action::Write(held(value)?),
            ("cas", Some([from, to])) => Action::Cas(held(from)?, held(to)?),
            ("cas", _) => return Err("the value of a cas is a pair, as in [1 2]".to_owned()),
            _ => {
                return Err("the model `register` has only read, write and cas; for get, put and \
                            append, use the model `kv`"
                    .to_owned());
            }
        };
        Ok(register::Call { key: key.unwrap_or_default(), action })
    }

    fn answer(&self, call: &Event, event: &Event) -> Result<Option<Answer>, String> {
        // With another error, such as a refused connection, nothing was compared. Old versions of
        // Jepsen put the error in the place of the value.
        let is_mismatch = |text| match &event.error {
            Some(error) => error.contains(text),
            None => event.value.is_array() || event.value.to_string().contains(text),
        };
        Ok(match (event.kind, &*event.f) {
            ("fail", "cas") if self.mismatch.is_some_and(is_mismatch) => Some(Answer::Differs),
            ("fail", _) => None,
            (_, "read") => Some(Answer::Read(held(found(call, event)?)?)),
            _ => Some(Answer::Done),
        })
    }
}
