//! Serializes and deserializes messages with serde, in the postcard format.

use std::convert::Infallible;
use std::fmt;

use postcard::ser_flavors::Flavor;
use postcard::{DecodeError, DeserializerError, SerializerError};
use serde::{Deserialize, Serialize};

/// Initial capacity of the encoding buffer, in bytes. Most messages in the labs fit without a
/// second allocation.
const INITIAL_CAPACITY: usize = 64;

/// The reason why a message cannot be encoded or decoded. Postcard's own errors print only the name
/// of their variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CodecError {
    UnknownLength,
    NotSerializable,
    TooShort,
    TooLong,
    InvalidValue,
    NeedsFieldNames,
}

impl fmt::Display for CodecError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::UnknownLength => "the length of a sequence or map is not known in advance",
            Self::NotSerializable => "the type's `Serialize` implementation returned an error",
            Self::TooShort => "the message is too short for this type",
            Self::TooLong => "the message is too long for this type",
            Self::InvalidValue => "the message contains a value that is invalid for this type",
            Self::NeedsFieldNames => {
                "the type needs a format that stores field names, for example because of `untagged`"
            }
        })
    }
}

/// Serializes `value` to bytes.
pub(crate) fn encode<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, CodecError> {
    let buffer = Buffer(Vec::with_capacity(INITIAL_CAPACITY));
    postcard::serialize_with_flavor(value, buffer).map_err(|error| match error {
        SerializerError::SeqLengthUnknown => CodecError::UnknownLength,
        _ => CodecError::NotSerializable,
    })
}

/// Collects the bytes of an encoded message. Postcard's own buffers would be compiled as part of
/// the submission, where an incremental build does not inline their calls.
struct Buffer(Vec<u8>);

impl Flavor for Buffer {
    type Output = Vec<u8>;
    type PushError = Infallible;
    type FinalizeError = Infallible;

    #[inline]
    fn try_push(&mut self, byte: u8) -> Result<(), Infallible> {
        self.0.push(byte);
        Ok(())
    }

    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), Infallible> {
        match bytes {
            // Most numbers need only one byte, for which a call of `memcpy` would be slow.
            [byte] => self.0.push(*byte),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }

    fn finalize(self) -> Result<Vec<u8>, Infallible> {
        Ok(self.0)
    }
}

/// Deserializes a `T` from `bytes`. Trailing bytes are an error, because they mean that the sender
/// used a different type.
pub(crate) fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, CodecError> {
    postcard::from_bytes_exact(bytes).map_err(|error| match error {
        DeserializerError::Decode(DecodeError::Pop(_)) => CodecError::TooShort,
        DeserializerError::TrailingBytes => CodecError::TooLong,
        DeserializerError::UnsupportedDeserAny
        | DeserializerError::UnsupportedDeserIdent
        | DeserializerError::UnsupportedDeserIgnoredAny => CodecError::NeedsFieldNames,
        _ => CodecError::InvalidValue,
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn decode_rejects_trailing_and_missing_bytes() {
        let bytes = encode(&(1_u8, 2_u8)).unwrap();
        assert_eq!(decode::<(u8, u8)>(&bytes), Ok((1, 2)));
        assert_eq!(decode::<u8>(&bytes), Err(CodecError::TooLong));
        assert_eq!(decode::<(u8, u8, u8)>(&bytes), Err(CodecError::TooShort));
    }

    type Value = (u64, Option<String>, Vec<(i32, bool)>, Result<u8, char>);

    proptest! {
        #[test]
        fn decode_returns_the_value_that_was_encoded(value: Value) {
            let bytes = encode(&value).unwrap();
            prop_assert_eq!(decode::<Value>(&bytes), Ok(value));
        }

        #[test]
        fn decode_does_not_panic_on_arbitrary_bytes(bytes: Vec<u8>) {
            let _ = decode::<(u64, Option<String>, Vec<(i32, bool)>)>(&bytes);
        }
    }
}
