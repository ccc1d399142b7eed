//! Tests taps, the hooks with which a test driver observes traffic. Taps see outgoing requests,
//! returning replies, and handler calls with their results.

use std::sync::Arc;

use crate::common::{DOUBLE_METHOD, Doubler, connect_end, new_network, on_both_runtimes};
use labrpc::RpcError;
use labrpc::tap::{HandleTap, SendTap, decode};
use labrt::channel::{Sender, unbounded};

/// An event that a tap observed: the method name, the decoded request, and the reply if there is
/// one yet.
type TapEvent = (String, Option<u64>, Option<Result<u64, RpcError>>);

/// A tap that forwards each observed request or handler call to the test through a channel.
struct ForwardingTap(Sender<TapEvent>);

impl ForwardingTap {
    fn forward(&self, method: &str, request: &[u8], answer: Option<Result<u64, RpcError>>) {
        self.0.send((method.to_owned(), decode(request), answer)).expect("the test listens");
    }
}

impl SendTap for ForwardingTap {
    fn sent(&self, _call: u32, method: &str, request: &[u8]) {
        self.forward(method, request, None);
    }
}

/// A tap that forwards the number and the result of each finished call to the test through a
/// channel.
struct CallResultTap(Sender<(u32, Result<u64, RpcError>)>);

impl SendTap for CallResultTap {
    fn sent(&self, _call: u32, _method: &str, _request: &[u8]) {}

    fn returned(&self, call: u32, answer: Result<&[u8], &RpcError>) {
        let answer = answer.map(|reply| decode(reply).expect("a number")).map_err(Clone::clone);
        self.0.send((call, answer)).expect("the test listens");
    }
}

impl HandleTap for ForwardingTap {
    fn around(
        &self,
        _call: u32,
        method: &str,
        request: &[u8],
        handle: &dyn Fn() -> Result<Vec<u8>, RpcError>,
    ) -> Result<Vec<u8>, RpcError> {
        let answer = handle();
        let reply = answer.clone().map(|reply| decode(&reply).expect("a number"));
        self.forward(method, request, Some(reply));
        answer
    }
}

#[test]
fn network_tap_sees_a_request_that_reaches_no_server() {
    on_both_runtimes(|| {
        let network = new_network();
        let (sender, events) = unbounded();
        let end = connect_end(&network, "client", "nobody").tapped(Arc::new(ForwardingTap(sender)));
        assert_eq!(end.call::<_, u64>(DOUBLE_METHOD, &21_u64), Err(RpcError::Failed));
        assert_eq!(events.try_recv().ok(), Some((DOUBLE_METHOD.to_owned(), Some(21), None)));
        assert!(events.try_recv().is_err());
    });
}

#[test]
fn server_tap_sees_the_reply_before_the_call_returns() {
    on_both_runtimes(|| {
        let network = new_network();
        let (sender, events) = unbounded();
        let doubler = Doubler::default();
        network.add_server("doubler", doubler.server().tapped(Arc::new(ForwardingTap(sender))));
        let end = connect_end(&network, "client", "doubler");
        for n in 1..=20_u64 {
            assert_eq!(end.call(DOUBLE_METHOD, &n), Ok(2 * n));
            let answered = (DOUBLE_METHOD.to_owned(), Some(n), Some(Ok(2 * n)));
            assert_eq!(events.try_recv().ok(), Some(answered));
        }
        assert_eq!(doubler.received_numbers().len(), 20);
    });
}

#[test]
fn server_tap_sees_a_call_to_an_unknown_method() {
    on_both_runtimes(|| {
        let network = new_network();
        let (sender, events) = unbounded();
        let server = Doubler::default().server().tapped(Arc::new(ForwardingTap(sender)));
        network.add_server("doubler", server);
        let end = connect_end(&network, "client", "doubler");
        let missing = end.call::<_, u64>("Doubler.Halve", &4_u64).expect_err("no such method");
        let (method, request, answer) = events.try_recv().expect("it was heard");
        assert_eq!((method.as_str(), request), ("Doubler.Halve", Some(4)));
        assert_eq!(answer, Some(Err(missing)));
    });
}

#[test]
fn client_tap_sees_the_result_before_the_call_returns() {
    on_both_runtimes(|| {
        let network = new_network();
        let (sender, events) = unbounded();
        network.add_server("doubler", Doubler::default().server());
        let end =
            connect_end(&network, "client", "doubler").tapped(Arc::new(CallResultTap(sender)));
        let mut calls = Vec::new();
        for n in 1..=5_u64 {
            assert_eq!(end.call(DOUBLE_METHOD, &n), Ok(2 * n));
            let (call, answer) = events.try_recv().expect("it was heard");
            assert_eq!(answer, Ok(2 * n));
            calls.push(call);
        }
        calls.dedup();
        assert_eq!(calls.len(), 5, "each call has its own number");
        network.delete_server("doubler");
        assert_eq!(end.call::<_, u64>(DOUBLE_METHOD, &1_u64), Err(RpcError::Failed));
        assert_eq!(events.try_recv().map(|(_, answer)| answer), Ok(Err(RpcError::Failed)));
    });
}
