//! Converts Jepsen events to the calls and answers of the key/value model and the register model.

use linearizability::Model;
use linearizability::kv::{self, Kv};
use linearizability::register::{self, Action, Answer, Register};
use serde_json::Value;

use crate::event::Event;

/// Converts Jepsen events to the calls and answers of one model.
pub(crate) trait Decode {
    type Model: Model;

    fn call(&self, invoke: &Event) -> Result<Call<Self>, String>;

    /// Decodes the answer from `event`, which is the `ok` or `fail` completion of `call`. Returns
    /// `Ok(None)` if the call had no effect and reveals nothing about the state.
    fn answer(&self, call: &Event, event: &Event) -> Result<Option<Reply<Self>>, String>;
}

type Call<D> = <<D as Decode>::Model as Model>::Call;
type Reply<D> = <<D as Decode>::Model as Model>::Answer;

fn scalar_to_string(value: &Value) -> Result<String, String> {
    match value {
        Value::Null => Ok(String::new()),
        Value::String(text) => Ok(text.clone()),
        Value::Number(number) => Ok(number.to_string()),
        _ => Err("each key and each value must be a string or a number".to_owned()),
    }
}

/// Returns the key of an event, if any, and its value.
///
/// The key is either a separate field or the first element of a `[key value]` pair. Jepsen's
/// independent keys use the second form.
fn key_and_value(event: &Event) -> Result<(Option<String>, &Value), String> {
    Ok(match (&event.key, event.value.as_array().map(Vec::as_slice)) {
        (Some(key), _) => (Some(scalar_to_string(key)?), &event.value),
        // A compare-and-set without a key also has a pair as its value. It has a key only if the
        // second element is another pair.
        (None, Some([key, value])) if event.f != "cas" || value.is_array() => {
            (Some(scalar_to_string(key)?), value)
        }
        (None, _) => (None, &event.value),
    })
}

/// Returns the value that a read returned in its completion `event`. The completion may omit the
/// key, but must not have a different key than `call`.
fn read_result<'a>(call: &Event, event: &'a Event) -> Result<&'a Value, String> {
    match (key_and_value(call)?.0, key_and_value(event)?) {
        (call_key, (Some(key), _)) if call_key.as_ref() != Some(&key) => Err(format!(
            "this event returns a value for the key `{key}`, but the matching call in line {} does \
             not read that key",
            call.line
        )),
        (_, (_, value)) => Ok(value),
    }
}

/// The decoder for key/value histories with get, put and append.
pub(crate) struct KvDecoder;

impl Decode for KvDecoder {
    type Model = Kv;

    fn call(&self, invoke: &Event) -> Result<kv::Call, String> {
        let (key, value) = key_and_value(invoke)?;
        let key = key.ok_or(
            "the field `key` is missing. If the history is for a single register, use the model \
             `register`",
        )?;
        match &*invoke.f {
            "get" | "read" => Ok(kv::Call::get(key)),
            "put" | "write" => Ok(kv::Call::put(key, scalar_to_string(value)?)),
            "append" => Ok(kv::Call::append(key, scalar_to_string(value)?)),
            _ => {
                Err("the model `kv` supports only the operations `get`, `put` and `append`"
                    .to_owned())
            }
        }
    }

    fn answer(&self, call: &Event, event: &Event) -> Result<Option<Reply<Self>>, String> {
        Ok(match (event.kind, &*event.f) {
            ("fail", _) => None,
            (_, "get" | "read") => Some(scalar_to_string(read_result(call, event)?)?.into()),
            _ => Some(Reply::<Self>::default()),
        })
    }
}

/// Options that control how a register history is interpreted.
#[derive(Clone, Copy, Debug, Default)]
pub struct Registers<'a> {
    /// The value of each register before the first call, as a number, `nil` or a string. `None`
    /// means `nil`.
    pub initial: Option<&'a str>,
    /// The error text that identifies a failed comparison in a compare-and-set.
    ///
    /// If this is set, a failed compare-and-set with no error, or with an error that contains this
    /// text, has found a different value than it expected. Any other failure only means that the
    /// call had no effect.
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

fn register_value(value: &Value) -> Result<register::Value, String> {
    Ok(match (value, value.as_i64()) {
        (Value::Null, _) => register::Value::Nil,
        (_, Some(number)) => register::Value::Int(number),
        _ => register::Value::Text(scalar_to_string(value)?.into()),
    })
}

impl Decode for Registers<'_> {
    type Model = Register;

    fn call(&self, invoke: &Event) -> Result<register::Call, String> {
        let (key, value) = key_and_value(invoke)?;
        let action = match (&*invoke.f, value.as_array().map(Vec::as_slice)) {
            ("read", _) => Action::Read,
            ("write", _) => Action::Write(register_value(value)?),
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
        Ok(register::Call { key: key.unwrap_or_default(), action })
    }

    fn answer(&self, call: &Event, event: &Event) -> Result<Option<Answer>, String> {
        // Other errors, such as a refused connection, mean that no comparison took place. Old
        // versions of Jepsen store the error in the value field.
        let is_mismatch = |text| match &event.error {
            Some(error) => error.contains(text),
            None => event.value.is_array() || event.value.to_string().contains(text),
        };
        Ok(match (event.kind, &*event.f) {
            ("fail", "cas") if self.mismatch.is_some_and(is_mismatch) => Some(Answer::Differs),
            ("fail", _) => None,
            (_, "read") => Some(Answer::Read(register_value(read_result(call, event)?)?)),
            _ => Some(Answer::Done),
        })
    }
}
