//! Checks that a contract's types survive postcard, which writes no names of fields or variants.
//!
//! The types are tried before the first object is made, with values that no submission has chosen.
//! So a faulty type leaves the runs of all submissions undetermined, the reference's too. An answer
//! or an event that fails to decode later is always the submission's failure.

use std::any::{TypeId, type_name};
use std::cell::RefCell;
use std::collections::VecDeque;

use postcard::Error;
use protocol::Failure;

use crate::{Contract, Message, decode};

/// Length of a trial input. Zeros decode as 0, `None`, an empty list and an enum's first variant.
const INPUT_BYTES: usize = 256;
/// The most inputs that are tried for one type.
const MOST_INPUTS: usize = 500;
/// The largest number of one byte. Integers and lengths accept it; options and enums do not.
const LARGE: u8 = 127;

const CAUSES: &str = "serde's `untagged`, `tag`, `flatten`, `skip_serializing_if` or a one-sided \
                      `skip`, or a `serde_json::Value`";

/// Ends the run as the course's mistake if one of the types of `C` does not survive.
pub(crate) fn check<C: Contract>() {
    thread_local!(static CHECKED: RefCell<Vec<TypeId>> = RefCell::default());
    if !C::IS_ENCODING_TESTED && !CHECKED.with_borrow(|all| all.contains(&TypeId::of::<C>())) {
        if let Some(name) = faulty_type::<C>() {
            refuse(name);
        }
        CHECKED.with_borrow_mut(|all| all.push(TypeId::of::<C>()));
    }
}

/// Returns the name of the first type of `C` that does not survive its encoding.
#[doc(hidden)]
pub fn faulty_type<C: Contract>() -> Option<&'static str> {
    fn name<T: Message>() -> Option<&'static str> {
        search(trial::<T>).is_none().then(type_name::<T>)
    }
    name::<C::Init>().or_else(name::<C::Call>).or_else(name::<C::Answer>).or_else(name::<C::Event>)
}

/// Encodes a value that the test has made. If it does not survive, that is the course's mistake.
pub(crate) fn of_test<T: Message>(value: &T) -> Vec<u8> {
    let bytes = postcard::to_stdvec(value).ok().filter(|bytes| decode::<T>(bytes).is_some());
    bytes.unwrap_or_else(|| refuse(type_name::<T>()))
}

/// Says that `what`, which an object has sent, is no `T`.
pub(crate) fn refusal<T>(what: &str) -> String {
    format!("{what} does not decode as `{}`", type_name::<T>())
}

fn refuse(name: &str) -> ! {
    let why = format!(
        "the contract's type `{name}` does not survive its encoding (postcard); remove {CAUSES} \
         from it and from its fields"
    );
    labrt::world::end(Failure::of_suite(&why, None))
}

/// The result of decoding one input.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Trial {
    /// How many bytes were read.
    read: usize,
    /// Whether the input is a value of the type.
    is_value: bool,
}

/// Decodes `input`, and encodes and decodes its value again. None if that shows a faulty type.
pub(crate) fn trial<T: Message>(input: &[u8]) -> Option<Trial> {
    let mut reader = postcard::Deserializer::from_bytes(input);
    let value = T::deserialize(&mut reader);
    let read = input.len() - reader.finalize().ok()?.len();
    match &value {
        // The type asks what comes next, which postcard cannot say.
        Err(Error::WontImplement) => return None,
        Err(_) => {}
        Ok(value) => {
            let first = postcard::to_stdvec(value).ok()?;
            let second = postcard::to_stdvec(&decode::<T>(&first)?).ok()?;
            is_alike(first, second).then_some(())?;
        }
    }
    Some(Trial { read, is_value: value.is_ok() })
}

/// Whether two encodings are the same but for their order, which a hash map does not keep.
fn is_alike(mut first: Vec<u8>, mut second: Vec<u8>) -> bool {
    first.sort_unstable();
    second.sort_unstable();
    first == second
}

/// Tries a type with inputs that reach each variant, option and list in it, the simplest first.
/// Returns the encoded values among them, or none at the first input that shows a faulty type.
pub(crate) fn search(trial: fn(&[u8]) -> Option<Trial>) -> Option<Vec<Vec<u8>>> {
    let zeros = [0; INPUT_BYTES];
    // Each input comes with the place from which on it has only zeros.
    let mut open = VecDeque::from([(zeros, 0, trial(&zeros)?)]);
    let (mut inputs, mut values) = (0, Vec::new());
    while let Some((input, from, before)) = open.pop_front() {
        values.extend(before.is_value.then(|| input[..before.read].to_vec()));
        if inputs >= MOST_INPUTS {
            continue;
        }
        for at in from..before.read {
            let mut with = |byte| {
                let mut input = input;
                input[at] = byte;
                inputs += 1;
                Some((input, trial(&input)?))
            };
            let is_refused = |it: Trial| !it.is_value && it.read == at + 1;
            let is_choice = is_refused(with(LARGE)?.1);
            for byte in 1..if is_choice { LARGE } else { 2 } {
                let (input, after) = with(byte)?;
                if is_refused(after) {
                    break;
                }
                // Another integer leads nowhere new.
                if is_choice || after != before {
                    open.push_back((input, at + 1, after));
                }
            }
        }
    }
    Some(values)
}

#[cfg(test)]
#[expect(clippy::disallowed_types, reason = "a course's types may have a hash map")]
mod tests {
    use std::collections::{BTreeMap, HashMap};
    use std::num::NonZeroU8;

    use serde::{Deserialize, Serialize};

    use super::*;

    macro_rules! types {
        ($($item:item)*) => { $(#[derive(Debug, Serialize, Deserialize)] $item)* };
    }

    types! {
        struct Plain { id: NonZeroU8, sum: f64, keys: HashMap<String, (u64, bool)>, tree: Tree }
        enum Tree { Leaf(char), Node(Vec<Tree>) }
        enum Endless { More(Box<Endless>), End }
        struct Cached { id: u64, #[serde(skip)] _cache: u64 }
        #[serde(untagged)] enum Untagged { Number(u64) }
        #[serde(tag = "type")] enum Tagged { Put { key: String } }
        struct Flat { id: u64, #[serde(flatten)] rest: Cached }
        struct Sparse { #[serde(skip_serializing_if = "Option::is_none")] id: Option<u8>, sum: u8 }
        struct Unsent { #[serde(skip_serializing, rename = "id")] _id: u64 }
        enum Deep<T> { First(u64, u64), Second, Third { id: NonZeroU8, all: Vec<Option<T>> } }
    }

    /// Whether `T` survives by itself, and deep inside another type.
    fn verdicts<T: Message>() -> [bool; 2] {
        [trial::<T>, trial::<BTreeMap<String, Deep<T>>>].map(|it| search(it).is_some())
    }

    #[test]
    fn plain_types_survive() {
        assert_eq!(verdicts::<()>(), [true; 2]);
        assert_eq!(verdicts::<Plain>(), [true; 2]);
        assert_eq!(verdicts::<Endless>(), [true; 2]);
        assert_eq!(verdicts::<Result<Cached, String>>(), [true; 2]);
    }

    #[test]
    fn types_that_need_names_or_leave_fields_out_are_found() {
        assert_eq!(verdicts::<Untagged>(), [false; 2]);
        assert_eq!(verdicts::<Tagged>(), [false; 2]);
        assert_eq!(verdicts::<Flat>(), [false; 2]);
        assert_eq!(verdicts::<Sparse>(), [false; 2]);
        assert_eq!(verdicts::<Unsent>(), [false; 2]);
    }
}
