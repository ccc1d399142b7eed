//! The calls into the submission that are under way.
//!
//! They must return at once, and so wait for no RPC; they may send one-way messages. While one is
//! under way, it may have given a server something to do already.

use labrt::time::Duration;
use raft_api::ServerId;

use crate::limits::AT_ONCE;
use crate::traffic::Request;

/// A call that has not returned after this long will not: the test ends, whose driver waits for it.
const LOST: Duration = Duration::from_secs(100);

/// The name of the call that asks a server for its state.
pub(crate) const STATE: &str = "state";

/// The calls into the submission that have not returned yet.
#[derive(Debug, Default)]
pub(super) struct Calls(Vec<Call>);

#[derive(Debug)]
struct Call {
    /// The number of the thread that makes it.
    thread: u32,
    server: ServerId,
    name: &'static str,
    began: Duration,
    /// Whether somebody was told that it takes too long.
    told: bool,
    /// The request that it has sent itself, until that is over.
    request: Option<OwnRequest>,
}

/// A request that the thread of a call has sent.
#[derive(Debug)]
struct OwnRequest {
    method: String,
    to: ServerId,
    sent_at: Duration,
}

impl Call {
    fn waits_for(&self, OwnRequest { method, to, .. }: &OwnRequest) -> String {
        let Self { server, name, .. } = self;
        format!(
            "server {server}: {name} calls {method} at server {to} itself, and waits for the \
             reply; it must return at once"
        )
    }
}

/// A call that takes too long.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Late {
    pub(super) message: String,
    /// Whether the test cannot go on.
    pub(super) is_lost: bool,
    /// Whether it asks a server for its state. No course says how long that may take.
    pub(super) is_question: bool,
    /// Whether it is seen to wait for the reply to its own request.
    pub(super) awaits_reply: bool,
}

impl Calls {
    pub(super) fn begins(
        &mut self,
        thread: u32,
        server: ServerId,
        name: &'static str,
        now: Duration,
    ) {
        self.0.push(Call { thread, server, name, began: now, told: false, request: None });
    }

    /// Finds a call that takes too long: once when it should have returned, and again when it never
    /// will.
    pub(super) fn late(&mut self, now: Duration) -> Option<Late> {
        let limit =
            |call: &Call| if call.told { LOST.max(2 * AT_ONCE.time()) } else { AT_ONCE.time() };
        let is_late = |call: &&mut Call| now.saturating_sub(call.began) > limit(call);
        let call = self.0.iter_mut().find(is_late)?;
        let limit = limit(call).as_secs_f64();
        let Call { server, name, .. } = *call;
        let awaits_reply = call.request.is_some();
        let message = match call.request.take() {
            Some(request) => call.waits_for(&request),
            None => format!(
                "server {server}: {name} has not returned for {limit} s; it must return at once"
            ),
        };
        let is_lost = std::mem::replace(&mut call.told, true);
        Some(Late { message, is_lost, is_question: call.name == STATE, awaits_reply })
    }

    /// The call of this thread has returned. Answers whether somebody was told that it takes too
    /// long.
    pub(super) fn ends(&mut self, thread: u32) -> bool {
        let told = self.0.iter().any(|call| call.thread == thread && call.told);
        self.0.retain(|call| call.thread != thread);
        told
    }

    /// Whether any is under way that may have given a server something to do.
    pub(super) fn any(&self) -> bool {
        self.0.iter().any(|call| call.name != STATE)
    }

    /// `thread` sends a request for the server `from`. A server that is asked for its state may ask
    /// others.
    pub(super) fn sent(
        &mut self,
        thread: u32,
        from: ServerId,
        to: ServerId,
        request: &Request<'_>,
        now: Duration,
    ) {
        let sends =
            |call: &&mut Call| call.thread == thread && call.server == from && call.name != STATE;
        if let Some(call) = self.0.iter_mut().find(sends) {
            let method = request.method().to_owned();
            call.request = Some(OwnRequest { method, to, sent_at: now });
        }
    }

    /// The request of `thread` is over. Says what is wrong if a call `has_waited` for it since it
    /// was sent.
    pub(super) fn request_ends(
        &mut self,
        thread: u32,
        has_waited: impl FnOnce(Duration) -> bool,
    ) -> Option<String> {
        let call = self.0.iter_mut().find(|call| call.thread == thread)?;
        let request = call.request.take()?;
        has_waited(request.sent_at).then(|| call.waits_for(&request))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What is said when `thread` sends a request for `from`, and `waits` for it or not.
    fn sends(calls: &mut Calls, thread: u32, from: ServerId, waits: bool) -> Option<String> {
        calls.sent(thread, from, 2, &Request::Other("Raft.Forward"), Duration::ZERO);
        calls.request_ends(thread, |_| waits)
    }

    #[test]
    fn only_the_thread_of_the_call_is_meant_and_only_until_it_returns() {
        let mut calls = Calls::default();
        assert!(!calls.any());
        calls.begins(7, 1, "start", Duration::ZERO);
        assert!(calls.any());
        assert_eq!(sends(&mut calls, 8, 1, true), None);
        assert_eq!(sends(&mut calls, 7, 0, true), None, "another server's request");
        assert_eq!(sends(&mut calls, 7, 1, false), None, "a one-way message");
        assert_eq!(
            sends(&mut calls, 7, 1, true).unwrap(),
            "server 1: start calls Raft.Forward at server 2 itself, and waits for the reply; it \
             must return at once"
        );
        assert!(!calls.ends(7));
        assert!(!calls.any());
        assert_eq!(sends(&mut calls, 7, 1, true), None);
    }

    #[test]
    fn who_is_asked_for_its_state_may_ask_others() {
        let mut calls = Calls::default();
        calls.begins(7, 1, STATE, Duration::ZERO);
        assert_eq!(sends(&mut calls, 7, 1, true), None);
    }

    #[test]
    fn a_call_that_takes_too_long_is_found_once_and_again_when_it_is_lost() {
        let mut calls = Calls::default();
        calls.begins(7, 1, "start", Duration::ZERO);
        calls.begins(8, 2, STATE, LOST);
        let late = |server: u32, call, limit: u64, is_lost| {
            let message = format!(
                "server {server}: {call} has not returned for {limit} s; it must return at once"
            );
            Some(Late { message, is_lost, is_question: call == STATE, awaits_reply: false })
        };
        assert_eq!(calls.late(AT_ONCE.time()), None);
        assert_eq!(calls.late(AT_ONCE.time() * 2), late(1, "start", 1, false));
        assert_eq!(calls.late(LOST), None);
        assert_eq!(calls.late(LOST * 2), late(1, "start", 100, true));
        assert!(calls.ends(7));
        assert_eq!(calls.late(LOST * 2), late(2, STATE, 1, false));
        assert!(calls.ends(8));
        assert_eq!(calls.late(LOST * 4), None);
    }
}
