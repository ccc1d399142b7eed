//! Decodes the messages of a cluster, and caches the latest AppendEntries request and reply.
//!
//! The checkers see each message twice, at its sender and at its receiver. A leader also sends the
//! same request to several followers, which send the same reply. Most messages therefore have the
//! same bytes as the previous message of their kind.

use labkit::bookkeeping::Lock;
use raft_api::APPEND_ENTRIES;
use raft_checkers::{PendingRequest, Unread};

use super::traffic::{Reply, Request, as_encoded};

/// Minimum size of a cached message. Decoding a shorter message is faster than using the cache.
const MIN_CACHED_BYTES: usize = 32;

/// Gives the same results as `Request::read` and `Reply::read`.
#[derive(Debug, Default)]
pub(super) struct Decoder {
    append_request: Cache<Request<'static>>,
    append_reply: Cache<Reply>,
}

impl Decoder {
    pub(super) fn request<'a>(&self, method: &'a str, message: &[u8]) -> (Request<'a>, Unread) {
        if message.len() >= MIN_CACHED_BYTES && method == APPEND_ENTRIES {
            let decode = || Request::read(APPEND_ENTRIES, as_encoded(message));
            return self.append_request.get_or_decode(message, decode);
        }
        Request::read(method, as_encoded(message))
    }

    pub(super) fn reply(&self, request: &PendingRequest, answer: Option<&[u8]>) -> (Reply, Unread) {
        let decode = || Reply::read(request, answer.map(as_encoded));
        match (request, answer) {
            // The meaning of this reply does not depend on the fields of the request.
            (PendingRequest::Append(..), Some(message)) if message.len() >= MIN_CACHED_BYTES => {
                self.append_reply.get_or_decode(message, decode)
            }
            _ => decode(),
        }
    }
}

/// The bytes of the latest message of one kind, and the result of decoding these bytes.
#[derive(Debug)]
struct Cache<T>(Lock<Option<CachedMessage<T>>>);

#[derive(Debug)]
struct CachedMessage<T> {
    bytes: Vec<u8>,
    decoded: (T, Unread),
}

impl<T> Default for Cache<T> {
    fn default() -> Self {
        Self(Lock::new(None))
    }
}

impl<T: Clone> Cache<T> {
    #[inline(never)]
    fn get_or_decode(&self, message: &[u8], decode: impl FnOnce() -> (T, Unread)) -> (T, Unread) {
        let mut latest = self.0.lock();
        latest.take_if(|cached| cached.bytes != message);
        let new_entry = || CachedMessage { bytes: message.to_vec(), decoded: decode() };
        latest.get_or_insert_with(new_entry).decoded.clone()
    }
}

#[cfg(test)]
mod tests {
    use labrpc::describe::attach;

    use super::*;
    use crate::traffic::Position;

    #[test]
    fn decoder_gives_the_same_results_for_repeated_and_alternating_messages() {
        let decoder = Decoder::default();
        for term in [1, 1, 2, 1, 2, 2] {
            let json = format!(
                r#"{{"term":{term},"leader_id":0,"prev_log_index":0,"prev_log_term":0,
                "entries":[],"leader_commit":0,"success":true}}"#
            );
            let message = attach(Vec::new(), json.as_bytes());
            for method in [APPEND_ENTRIES, raft_api::REQUEST_VOTE] {
                let expected = Request::read(method, as_encoded(&message));
                assert_eq!(decoder.request(method, &message), expected);
            }
            let append = PendingRequest::Append(term, Position::default());
            for request in [&append, &PendingRequest::Vote(term)] {
                let expected = Reply::read(request, Some(as_encoded(&message)));
                assert_eq!(decoder.reply(request, Some(&message)), expected);
            }
            let (reply, _) = decoder.reply(&append, Some(&message));
            assert!(matches!(reply, Reply::Append(reply) if reply.term == term));
        }
    }
}
