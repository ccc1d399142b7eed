//! Models a register with read, write and compare-and-set. The initial value is nil.

use std::fmt;
use std::sync::Arc;

use crate::Model;
use crate::kv::quoted;

/// The value that is stored in a register.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Value {
    /// The empty value, which a register has before the first write.
    Nil,
    /// An integer.
    Int(i64),
    /// A string.
    Text(Arc<str>),
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Int(number) => write!(f, "{number}"),
            Self::Text(text) => f.write_str(&quoted(text)),
        }
    }
}

/// A call on the register that `key` identifies.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Call {
    /// The name of the register. It is empty if there is only one register.
    pub key: String,
    /// The operation to perform on the register.
    pub action: Action,
}

/// An operation on a register.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Returns the register's value.
    Read,
    /// Replaces the register's value.
    Write(Value),
    /// Compare-and-set. Stores the second value if the register contains the first value.
    Cas(Value, Value),
}

/// The result of a call on a register.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// A read returned this value.
    Read(Value),
    /// A write or a compare-and-set took effect.
    Done,
    /// A compare-and-set failed because the register did not contain the expected value.
    Differs,
}

/// The model of a register with read, write and compare-and-set. The initial value is
/// [`Value::Nil`].
#[derive(Debug)]
pub struct Register;

impl Model for Register {
    type Call = Call;
    type Answer = Answer;
    type State = Value;

    fn key(call: &Call) -> &str {
        &call.key
    }

    fn new(_: &[(&Call, &Answer)]) -> Self {
        Self
    }

    fn initial(&self) -> Value {
        Value::Nil
    }

    fn step(&self, state: &Value, call: &Call, answer: Option<&Answer>) -> Option<Value> {
        let next = match (&call.action, answer) {
            (Action::Read, Some(Answer::Read(value))) => (value == state).then_some(state),
            (Action::Read, _) => Some(state),
            (Action::Write(value), _) => Some(value),
            (Action::Cas(from, _), Some(Answer::Differs)) => (from != state).then_some(state),
            (Action::Cas(from, to), _) if from == state => Some(to),
            (Action::Cas(..), _) => answer.is_none().then_some(state),
        };
        next.cloned()
    }

    fn is_read(call: &Call, answer: Option<&Answer>) -> bool {
        call.action == Action::Read || answer == Some(&Answer::Differs)
    }

    fn describe_in_past_tense(Call { key, action }: &Call, answer: Option<&Answer>) -> String {
        let description = match (action, answer) {
            (Action::Read, Some(Answer::Read(value))) => format!("read {value}"),
            (Action::Read, _) => "read".to_owned(),
            (Action::Write(value), _) => format!("wrote {value}"),
            (Action::Cas(from, to), None) => {
                format!("tried to change the value from {from} to {to}")
            }
            (Action::Cas(from, to), Some(Answer::Differs)) => {
                format!("failed to change the value from {from} to {to}")
            }
            (Action::Cas(from, to), _) => format!("changed the value from {from} to {to}"),
        };
        if key.is_empty() { description } else { format!("{description} in {}", quoted(key)) }
    }

    fn describe_operation(call: &Call, answer: Option<&Answer>) -> String {
        match (&call.action, answer) {
            (Action::Read, Some(Answer::Read(value))) => format!("read of {value}"),
            (Action::Read, _) => "read".to_owned(),
            (Action::Write(value), _) => format!("write of {value}"),
            (Action::Cas(from, to), Some(Answer::Differs)) => {
                format!("failed compare-and-set from {from} to {to}")
            }
            (Action::Cas(from, to), _) => format!("compare-and-set from {from} to {to}"),
        }
    }
}
