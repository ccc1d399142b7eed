//! Attaches a JSON copy to a message, so that a [tap](crate::tap) can read its fields by name.
//!
//! An encoded message has no field names. A tap that decodes it as a different type gets wrong
//! values. A test can therefore make the sender attach the same value as JSON, which is called the
//! message's *description*. Only taps see the description. The network does not count its bytes or
//! deliver it to the receiver.
//!
//! ```
//! use labrpc::describe::{attach, split};
//!
//! let message = attach(vec![7], br#"{"term":7}"#);
//! assert_eq!(split(&message), (&[7][..], Some(&br#"{"term":7}"#[..])));
//! assert_eq!(split(&[7]), (&[7][..], None));
//! ```

use std::any::type_name;
use std::sync::atomic::{AtomicBool, Ordering};

use serde::Serialize;

use crate::codec;

/// A function that returns `true` if a message needs a JSON description. Its arguments are the full
/// name of the RPC method and the name of the message's Rust type.
pub type Filter = fn(method: &str, type_name: &str) -> bool;

/// The last bytes of a message that has a JSON description attached. The marker is not valid UTF-8,
/// so no string can end with it.
const MARKER: [u8; 8] = *b"\xff\xfejson\xfe\xff";

static IS_LOGGED: AtomicBool = AtomicBool::new(false);

/// Sets whether the messages of this process are written to a log that a person will read.
#[doc(hidden)]
pub fn set_logged(is_logged: bool) {
    IS_LOGGED.store(is_logged, Ordering::Relaxed);
}

/// Returns `true` if messages are written to a log. In that case, a [`Filter`] should also select
/// the messages that need a JSON description only for the log.
#[doc(hidden)]
pub fn is_logged() -> bool {
    IS_LOGGED.load(Ordering::Relaxed)
}

/// Appends the JSON `description` to the encoded `payload`, followed by the description's length
/// and an end marker.
pub fn attach(mut payload: Vec<u8>, description: &[u8]) -> Vec<u8> {
    payload.extend_from_slice(description);
    payload.extend_from_slice(&(description.len() as u64).to_le_bytes());
    payload.extend_from_slice(&MARKER);
    payload
}

/// Splits a message into its encoded payload and its JSON description, if it has a description.
pub fn split(message: &[u8]) -> (&[u8], Option<&[u8]>) {
    let try_split = || {
        let (rest, length) = message.strip_suffix(&MARKER)?.split_last_chunk()?;
        let length = usize::try_from(u64::from_le_bytes(*length)).ok()?;
        let (payload, description) = rest.split_at(rest.len().checked_sub(length)?);
        Some((payload, Some(description)))
    };
    try_split().unwrap_or((message, None))
}

/// Returns the payload of `message`, without its JSON description. The network delivers only the
/// payload, and counts only the payload's bytes.
pub(crate) fn payload(message: &[u8]) -> &[u8] {
    split(message).0
}

/// Encodes a request or reply of `method`. Attaches a JSON description if `filter` selects the
/// message.
pub(crate) fn encode<T: Serialize + ?Sized>(
    value: &T,
    method: &str,
    filter: Option<Filter>,
) -> Result<Vec<u8>, codec::CodecError> {
    let payload = codec::encode(value)?;
    if !filter.is_some_and(|selects| selects(method, type_name::<T>())) {
        return Ok(payload);
    }
    // If the value cannot be serialized as JSON, send the message with an empty description.
    Ok(attach(payload, &serde_json::to_vec(value).unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn split_returns_the_payload_and_the_attached_description(
            payload: Vec<u8>,
            description: Vec<u8>,
        ) {
            let message = attach(payload.clone(), &description);
            prop_assert_eq!(split(&message), (&payload[..], Some(&description[..])));
            prop_assert_eq!(split(&payload), (&payload[..], None));
        }
    }

    #[test]
    fn split_ignores_a_description_length_larger_than_the_message() {
        let message = [&[1, 2], &u64::MAX.to_le_bytes()[..], &MARKER].concat();
        assert_eq!(split(&message), (&message[..], None));
    }
}
