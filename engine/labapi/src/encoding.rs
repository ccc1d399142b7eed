//! Checks that a contract's types can be serialized and deserialized with postcard, which stores no
//! field names or variant names.
//!
//! The check runs before the first object is created, and uses values that do not come from a
//! submission. A faulty type therefore makes the verdict undetermined for every submission,
//! including the reference. If an answer or an event fails to decode later, the failure is always
//! attributed to the submission.

use std::any::{TypeId, type_name};
use std::cell::RefCell;
use std::collections::VecDeque;

use postcard::DeserializerError::{
    UnsupportedDeserAny, UnsupportedDeserIdent, UnsupportedDeserIgnoredAny,
};
use protocol::Failure;

use crate::{Contract, Message, decode};

/// Length of each generated input, in bytes. Zero bytes decode as 0, `None`, an empty list, or the
/// first variant of an enum.
const INPUT_BYTES: usize = 256;
/// Limit on the number of inputs that are tried for one type.
const MAX_INPUTS: usize = 500;
/// The largest number that postcard encodes in one byte. This byte is valid as an integer or a
/// length, but invalid as the tag of an `Option` or an enum.
const MAX_ONE_BYTE_VARINT: u8 = 127;

const LIKELY_CAUSES: &str = "the serde attributes `untagged`, `tag`, `flatten` and \
    `skip_serializing_if`, a `skip` in only one direction, and `serde_json::Value`";

/// Checks that the types of `C` can be serialized and deserialized. If a type fails the check, ends
/// the run and reports an error in the course's test suite.
pub(crate) fn check_types<C: Contract>() {
    thread_local!(static CHECKED: RefCell<Vec<TypeId>> = RefCell::default());
    if !C::IS_ENCODING_TESTED
        && !CHECKED.with_borrow(|checked| checked.contains(&TypeId::of::<C>()))
    {
        if let Some(name) = faulty_type::<C>() {
            reject_faulty_type(name);
        }
        CHECKED.with_borrow_mut(|checked| checked.push(TypeId::of::<C>()));
    }
}

/// Returns the name of the first type of `C` that cannot be serialized and deserialized correctly,
/// or `None` if all types pass the check.
pub fn faulty_type<C: Contract>() -> Option<&'static str> {
    fn name_if_faulty<T: Message>() -> Option<&'static str> {
        find_valid_encodings(try_round_trip::<T>).is_none().then(type_name::<T>)
    }
    name_if_faulty::<C::Init>()
        .or_else(name_if_faulty::<C::Call>)
        .or_else(name_if_faulty::<C::Answer>)
        .or_else(name_if_faulty::<C::Event>)
}

/// Serializes a value that the test created. If the bytes cannot be deserialized again, ends the
/// run and reports an error in the course's test suite.
pub(crate) fn encode_test_value<T: Message>(value: &T) -> Vec<u8> {
    let bytes = postcard::to_vec(value).ok().filter(|bytes| decode::<T>(bytes).is_some());
    bytes.unwrap_or_else(|| reject_faulty_type(type_name::<T>()))
}

/// Returns the error message for data from an object that does not decode as `T`. `description`
/// identifies the data, for example "an event".
pub(crate) fn decode_error_message<T>(description: &str) -> String {
    format!("the test cannot decode {description} as the type `{}`", type_name::<T>())
}

fn reject_faulty_type(name: &str) -> ! {
    let message = format!(
        "the type `{name}` of the lab's API cannot be serialized and deserialized with postcard. \
         Remove any of these from the type and its fields: {LIKELY_CAUSES}"
    );
    labrt::world::end(Failure::of_suite(&message, None))
}

/// The result of trying to decode one generated input.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct DecodeAttempt {
    /// Number of input bytes that the decoder consumed.
    bytes_read: usize,
    /// Whether the input decoded as a valid value of the type.
    is_valid: bool,
}

/// Decodes `input` as `T`. If that succeeds, checks that the value can be encoded and decoded again
/// without changing. Returns `None` if the attempt shows that the type `T` is faulty.
pub(crate) fn try_round_trip<T: Message>(input: &[u8]) -> Option<DecodeAttempt> {
    let mut reader = postcard::Deserializer::from_bytes(input);
    let value = T::deserialize(&mut reader);
    let read = input.len() - reader.finalize().ok()?.len();
    match &value {
        // The type needs a self-describing format, and postcard is not self-describing.
        Err(UnsupportedDeserAny | UnsupportedDeserIdent | UnsupportedDeserIgnoredAny) => {
            return None;
        }
        Err(_) => {}
        Ok(value) => {
            let first = postcard::to_vec(value).ok()?;
            let second = postcard::to_vec(&decode::<T>(&first)?).ok()?;
            has_same_bytes(first, second).then_some(())?;
        }
    }
    Some(DecodeAttempt { bytes_read: read, is_valid: value.is_ok() })
}

/// Returns whether two encodings contain the same bytes in any order. The order is ignored because
/// a hash map serializes its entries in an arbitrary order.
fn has_same_bytes(mut first: Vec<u8>, mut second: Vec<u8>) -> bool {
    first.sort_unstable();
    second.sort_unstable();
    first == second
}

/// Calls `try_input` on generated byte strings, starting with the simplest. The byte strings are
/// chosen to cover each enum variant, `Option` and list in a type.
///
/// Returns the inputs that are valid encodings. Returns `None` as soon as an input shows that the
/// type is faulty.
pub(crate) fn find_valid_encodings(
    try_input: fn(&[u8]) -> Option<DecodeAttempt>,
) -> Option<Vec<Vec<u8>>> {
    let zeros = [0; INPUT_BYTES];
    // Each queue entry contains an input, the offset from which that input is all zeros, and the
    // result of decoding the input.
    let mut queue = VecDeque::from([(zeros, 0, try_input(&zeros)?)]);
    let (mut input_count, mut values) = (0, Vec::new());
    while let Some((input, zeros_start, before)) = queue.pop_front() {
        values.extend(before.is_valid.then(|| input[..before.bytes_read].to_vec()));
        if input_count >= MAX_INPUTS {
            continue;
        }
        for offset in zeros_start..before.bytes_read {
            let mut try_byte = |byte| {
                let mut input = input;
                input[offset] = byte;
                input_count += 1;
                Some((input, try_input(&input)?))
            };
            let is_rejected =
                |attempt: DecodeAttempt| !attempt.is_valid && attempt.bytes_read == offset + 1;
            let is_tag = is_rejected(try_byte(MAX_ONE_BYTE_VARINT)?.1);
            for byte in 1..if is_tag { MAX_ONE_BYTE_VARINT } else { 2 } {
                let (input, after) = try_byte(byte)?;
                if is_rejected(after) {
                    break;
                }
                // Skip an input that only changes the value of an integer, because it reaches no
                // new part of the type.
                if is_tag || after != before {
                    queue.push_back((input, offset + 1, after));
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

    /// Returns two results of the serialization check: for `T` alone, and for `T` nested deeply in
    /// another type.
    fn check_alone_and_nested<T: Message>() -> [bool; 2] {
        [try_round_trip::<T>, try_round_trip::<BTreeMap<String, Deep<T>>>]
            .map(|try_input| find_valid_encodings(try_input).is_some())
    }

    #[test]
    fn round_trip_check_accepts_plain_types() {
        assert_eq!(check_alone_and_nested::<()>(), [true; 2]);
        assert_eq!(check_alone_and_nested::<Plain>(), [true; 2]);
        assert_eq!(check_alone_and_nested::<Endless>(), [true; 2]);
        assert_eq!(check_alone_and_nested::<Result<Cached, String>>(), [true; 2]);
    }

    #[test]
    fn round_trip_check_rejects_types_with_unsupported_serde_attributes() {
        assert_eq!(check_alone_and_nested::<Untagged>(), [false; 2]);
        assert_eq!(check_alone_and_nested::<Tagged>(), [false; 2]);
        assert_eq!(check_alone_and_nested::<Flat>(), [false; 2]);
        assert_eq!(check_alone_and_nested::<Sparse>(), [false; 2]);
        assert_eq!(check_alone_and_nested::<Unsent>(), [false; 2]);
    }
}
