//! Tracks the calls into the submission that have not returned yet.
//!
//! These calls must return immediately, so they must not wait for an RPC. They may send one-way
//! messages. A call may give a server work to do even before it returns.

use labrt::time::Duration;
use raft_api::ServerId;

use crate::limits::MAX_CALL_TIME;
use crate::traffic::Request;

/// Minimum time after which a call is assumed to hang forever. The test then fails, because it
/// cannot continue until the call returns.
const HANG_TIMEOUT: Duration = Duration::from_secs(100);

/// The name of the method that queries the term and leadership status of a server.
pub(crate) const STATE_METHOD: &str = "state";

/// The calls into the submission that have not returned yet.
#[derive(Debug, Default)]
pub(super) struct PendingCalls(Vec<PendingCall>);

#[derive(Debug)]
struct PendingCall {
    /// The ID of the thread that makes the call.
    thread: u32,
    server: ServerId,
    name: &'static str,
    started_at: Duration,
    /// Whether the call has already been reported as too slow.
    is_reported: bool,
    /// The unfinished RPC request that the calling thread has sent, if any.
    request: Option<InFlightRequest>,
}

/// An RPC request that a thread has sent during a call into the submission.
#[derive(Debug)]
struct InFlightRequest {
    method: String,
    to: ServerId,
    sent_at: Duration,
}

impl PendingCall {
    #[cold]
    fn blocking_rpc_message(&self, InFlightRequest { method, to, .. }: &InFlightRequest) -> String {
        let Self { server, name, .. } = self;
        format!(
            "server {server}: `{name}` sends the RPC `{method}` to server {to} and waits for the \
             reply. `{name}` must return immediately. Send the RPC from another thread"
        )
    }
}

/// Describes a call into the submission that has exceeded its time limit.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct LateCall {
    pub(super) message: String,
    /// Whether the call is assumed to hang forever, so that the test cannot continue.
    pub(super) is_hung: bool,
    /// Whether the call only queries the state of a server. No course sets a time limit for such a
    /// call.
    pub(super) is_state_query: bool,
    /// Whether the call is waiting for the reply to an RPC request that it has sent.
    pub(super) awaits_reply: bool,
}

impl PendingCalls {
    pub(super) fn on_call_start(
        &mut self,
        thread: u32,
        server: ServerId,
        name: &'static str,
        now: Duration,
    ) {
        self.0.push(PendingCall {
            thread,
            server,
            name,
            started_at: now,
            is_reported: false,
            request: None,
        });
    }

    /// Returns a call that has exceeded its time limit, if there is one. A call is returned once
    /// when it becomes late, and again when it is assumed to hang forever.
    pub(super) fn find_late_call(&mut self, now: Duration) -> Option<LateCall> {
        let limit = |call: &PendingCall| {
            if call.is_reported {
                HANG_TIMEOUT.max(2 * MAX_CALL_TIME.time())
            } else {
                MAX_CALL_TIME.time()
            }
        };
        let is_late = |call: &&mut PendingCall| now.saturating_sub(call.started_at) > limit(call);
        let call = self.0.iter_mut().find(is_late)?;
        std::hint::cold_path();
        let limit = limit(call).as_secs_f64();
        let PendingCall { server, name, .. } = *call;
        let awaits_reply = call.request.is_some();
        let message = match call.request.take() {
            Some(request) => call.blocking_rpc_message(&request),
            None => format!(
                "server {server}: `{name}` has not returned after {limit} s. This method must \
                 return immediately"
            ),
        };
        let is_hung = std::mem::replace(&mut call.is_reported, true);
        Some(LateCall { message, is_hung, is_state_query: call.name == STATE_METHOD, awaits_reply })
    }

    /// Records that the call made by `thread` has returned. Returns whether the call was already
    /// reported as too slow.
    pub(super) fn on_call_return(&mut self, thread: u32) -> bool {
        let is_reported = self.0.iter().any(|call| call.thread == thread && call.is_reported);
        self.0.retain(|call| call.thread != thread);
        is_reported
    }

    /// Returns whether any call other than a state query is pending. Such a call may already have
    /// given the server work to do, although the call has not returned yet.
    pub(super) fn may_cause_work(&self) -> bool {
        self.0.iter().any(|call| call.name != STATE_METHOD)
    }

    /// Records that `thread` has sent a request on behalf of the server `from`. Requests during a
    /// state query are ignored, because a server may contact other servers to answer that query.
    pub(super) fn on_request_sent(
        &mut self,
        thread: u32,
        from: ServerId,
        to: ServerId,
        request: &Request<'_>,
        now: Duration,
    ) {
        let is_sender = |call: &&mut PendingCall| {
            call.thread == thread && call.server == from && call.name != STATE_METHOD
        };
        if let Some(call) = self.0.iter_mut().find(is_sender) {
            let method = request.method().to_owned();
            call.request = Some(InFlightRequest { method, to, sent_at: now });
        }
    }

    /// Records that the RPC of `thread` has finished. Returns an error message if a pending call
    /// was blocked waiting for that RPC. The callback `has_waited` takes the time at which the
    /// request was sent, and returns whether the call was blocked.
    pub(super) fn on_request_end(
        &mut self,
        thread: u32,
        has_waited: impl FnOnce(Duration) -> bool,
    ) -> Option<String> {
        let call = self.0.iter_mut().find(|call| call.thread == thread)?;
        let request = call.request.take()?;
        has_waited(request.sent_at).then(|| call.blocking_rpc_message(&request))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates an RPC that `thread` sends on behalf of the server `from`. `waits` specifies
    /// whether the thread waits for the reply. Returns the resulting error message, if any.
    fn simulate_rpc(
        calls: &mut PendingCalls,
        thread: u32,
        from: ServerId,
        waits: bool,
    ) -> Option<String> {
        calls.on_request_sent(thread, from, 2, &Request::Other("Raft.Forward"), Duration::ZERO);
        calls.on_request_end(thread, |_| waits)
    }

    #[test]
    fn checker_reports_a_start_method_that_waits_for_an_rpc_reply() {
        let mut calls = PendingCalls::default();
        assert!(!calls.may_cause_work());
        calls.on_call_start(7, 1, "start", Duration::ZERO);
        assert!(calls.may_cause_work());
        assert_eq!(simulate_rpc(&mut calls, 8, 1, true), None);
        assert_eq!(simulate_rpc(&mut calls, 7, 0, true), None, "another server's request");
        assert_eq!(simulate_rpc(&mut calls, 7, 1, false), None, "a one-way message");
        assert_eq!(
            simulate_rpc(&mut calls, 7, 1, true).unwrap(),
            "server 1: `start` sends the RPC `Raft.Forward` to server 2 and waits for the reply. \
             `start` must return immediately. Send the RPC from another thread"
        );
        assert!(!calls.on_call_return(7));
        assert!(!calls.may_cause_work());
        assert_eq!(simulate_rpc(&mut calls, 7, 1, true), None);
    }

    #[test]
    fn state_query_may_send_rpcs_to_other_servers() {
        let mut calls = PendingCalls::default();
        calls.on_call_start(7, 1, STATE_METHOD, Duration::ZERO);
        assert_eq!(simulate_rpc(&mut calls, 7, 1, true), None);
    }

    #[test]
    fn blocked_call_is_reported_first_as_slow_then_as_hung() {
        let mut calls = PendingCalls::default();
        calls.on_call_start(7, 1, "start", Duration::ZERO);
        calls.on_call_start(8, 2, STATE_METHOD, HANG_TIMEOUT);
        let late_call = |server: u32, call, limit: u64, is_hung| {
            let message = format!(
                "server {server}: `{call}` has not returned after {limit} s. This method must \
                 return immediately"
            );
            Some(LateCall {
                message,
                is_hung,
                is_state_query: call == STATE_METHOD,
                awaits_reply: false,
            })
        };
        assert_eq!(calls.find_late_call(MAX_CALL_TIME.time()), None);
        assert_eq!(calls.find_late_call(MAX_CALL_TIME.time() * 2), late_call(1, "start", 1, false));
        assert_eq!(calls.find_late_call(HANG_TIMEOUT), None);
        assert_eq!(calls.find_late_call(HANG_TIMEOUT * 2), late_call(1, "start", 100, true));
        assert!(calls.on_call_return(7));
        assert_eq!(calls.find_late_call(HANG_TIMEOUT * 2), late_call(2, STATE_METHOD, 1, false));
        assert!(calls.on_call_return(8));
        assert_eq!(calls.find_late_call(HANG_TIMEOUT * 4), None);
    }
}
