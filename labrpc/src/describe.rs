//! Messages that describe themselves to a [tap](crate::tap).
//!
//! An encoded message has no field names, so a tap that reads it as another type reads wrong
//! values. A test driver can therefore have the sender attach the same value as JSON. Only taps see
//! this *description*: the network neither counts it nor delivers it.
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

/// Decides, from the full name of a method and the name of a Rust type, whether messages of that
/// type get a description.
pub type Filter = fn(method: &str, type_name: &str) -> bool;

/// Ends a message that has a description. It is no UTF-8, so no text can end with it.
const MARKER: [u8; 8] = *b"\xff\xfejson\xfe\xff";

static IS_LOGGED: AtomicBool = AtomicBool::new(false);

/// Sets whether a person will read the messages of this process in a log.
#[doc(hidden)]
pub fn set_logged(is_logged: bool) {
    IS_LOGGED.store(is_logged, Ordering::Relaxed);
}

/// Whether a [`Filter`] should also pick the messages that only a log shows.
#[doc(hidden)]
pub fn is_logged() -> bool {
    IS_LOGGED.load(Ordering::Relaxed)
}

/// Appends `description` to the encoded `payload`.
pub fn attach(mut payload: Vec<u8>, description: &[u8]) -> Vec<u8> {
    payload.extend_from_slice(description);
    payload.extend_from_slice(&(description.len() as u64).to_le_bytes());
    payload.extend_from_slice(&MARKER);
    payload
}

/// Splits a message into its payload and its description, if it has one.
pub fn split(message: &[u8]) -> (&[u8], Option<&[u8]>) {
    let described = || {
        let (rest, length) = message.strip_suffix(&MARKER)?.split_last_chunk()?;
        let length = usize::try_from(u64::from_le_bytes(*length)).ok()?;
        let (payload, description) = rest.split_at(rest.len().checked_sub(length)?);
        Some((payload, Some(description)))
    };
    described().unwrap_or((message, None))
}

/// The part of a message that is counted and delivered.
pub(crate) fn payload(message: &[u8]) -> &[u8] {
    split(message).0
}

/// Encodes a message of `method`, with a description if `filter` wants one.
pub(crate) fn encode<T: Serialize + ?Sized>(
    value: &T,
    method: &str,
    filter: Option<Filter>,
) -> Result<Vec<u8>, postcard::Error> {
    let payload = codec::encode(value)?;
    if !filter.is_some_and(|wants| wants(method, type_name::<T>())) {
        return Ok(payload);
    }
    // A value that JSON cannot express still travels; its description is empty.
    Ok(attach(payload, &serde_json::to_vec(value).unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn split_undoes_attach(payload: Vec<u8>, description: Vec<u8>) {
            let message = attach(payload.clone(), &description);
            prop_assert_eq!(split(&message), (&payload[..], Some(&description[..])));
            prop_assert_eq!(split(&payload), (&payload[..], None));
        }
    }

    #[test]
    fn a_length_beyond_the_message_is_no_description() {
        let message = [&[1, 2], &u64::MAX.to_le_bytes()[..], &MARKER].concat();
        assert_eq!(split(&message), (&message[..], None));
    }
}
