//! Serializes and deserializes messages with serde, in the postcard format.

use postcard::Error;
use postcard::ser_flavors::Flavor;
use serde::{Deserialize, Serialize};

/// Initial capacity of the encoding buffer, in bytes. Most messages in the labs fit without a
/// second allocation.
const INITIAL_CAPACITY: usize = 64;

/// Serializes `value` to bytes.
pub(crate) fn encode<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, Error> {
    postcard::serialize_with_flavor(value, Buffer(Vec::with_capacity(INITIAL_CAPACITY)))
}

/// Collects the bytes of an encoded message. Postcard's own buffers would be compiled as part of
/// the submission, where an incremental build does not inline their calls.
struct Buffer(Vec<u8>);

impl Flavor for Buffer {
    type Output = Vec<u8>;

    fn try_push(&mut self, byte: u8) -> Result<(), Error> {
        self.0.push(byte);
        Ok(())
    }

    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), Error> {
        match bytes {
            // Most numbers need only one byte, for which a call of `memcpy` would be slow.
            [byte] => self.0.push(*byte),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }

    fn finalize(self) -> Result<Vec<u8>, Error> {
        Ok(self.0)
    }
}

/// Deserializes a `T` from `bytes`. Trailing bytes are an error, because they mean that the sender
/// used a different type.
pub(crate) fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, Error> {
    match postcard::take_from_bytes(bytes)? {
        (value, []) => Ok(value),
        _ => Err(Error::DeserializeBadEncoding),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn decode_rejects_trailing_bytes() {
        let bytes = encode(&(1_u8, 2_u8)).unwrap();
        assert_eq!(decode::<(u8, u8)>(&bytes), Ok((1, 2)));
        assert_eq!(decode::<u8>(&bytes), Err(Error::DeserializeBadEncoding));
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
