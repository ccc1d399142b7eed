//! Tests how calls behave when client ends are disabled or reconnected, and when servers are
//! removed.

use crate::common::{DOUBLE_METHOD, Doubler, connect_end, new_network, on_both_runtimes};
use labrpc::{Network, RpcError};
use labrt::thread;
use labrt::time::Duration;

#[test]
fn call_fails_unless_the_client_is_enabled_and_connected_to_a_server() {
    on_both_runtimes(|| {
        let network = new_network();
        let doubler = Doubler::default();
        let end = network.make_end("client");
        let call = || end.call::<_, u64>(DOUBLE_METHOD, &1_u64);
        assert_eq!(call(), Err(RpcError::Failed), "leads nowhere");
        network.enable("client", true);
        assert_eq!(call(), Err(RpcError::Failed), "leads nowhere");
        network.connect("client", "doubler");
        assert_eq!(call(), Err(RpcError::Failed), "no such server yet");
        network.add_server("doubler", doubler.server());
        assert_eq!(call(), Ok(2));
        network.enable("client", false);
        assert_eq!(call(), Err(RpcError::Failed), "disabled");
        network.enable("client", true);
        assert_eq!(call(), Ok(2));
        network.delete_server("doubler");
        assert_eq!(call(), Err(RpcError::Failed), "removed");
        assert_eq!(doubler.received_numbers(), [1, 1]);
        assert_eq!((network.total_count(), network.rpc_count("doubler")), (7, 2));
    });
}

#[test]
fn client_can_be_reconnected_to_another_server() {
    on_both_runtimes(|| {
        let network = new_network();
        let (left, right) = (Doubler::default(), Doubler::default());
        network.add_server("left", left.server());
        network.add_server("right", right.server());
        let end = connect_end(&network, "client", "left");
        assert_eq!(end.call(DOUBLE_METHOD, &1_u64), Ok(2_u64));
        network.connect("client", "right");
        assert_eq!(end.call(DOUBLE_METHOD, &2_u64), Ok(4_u64));
        assert_eq!((left.received_numbers(), right.received_numbers()), (vec![1], vec![2]));
    });
}

#[test]
fn calls_do_not_hang_while_the_server_is_repeatedly_deleted_and_added() {
    on_both_runtimes(|| {
        let (network, doubler) = (new_network(), Doubler::default());
        network.add_server("doubler", doubler.server());
        let callers: Vec<_> = (0..8)
            .map(|caller| {
                let end = connect_end(&network, &format!("client {caller}"), "doubler");
                thread::spawn(move || {
                    for n in 0..50_u64 {
                        let reply = end.call(DOUBLE_METHOD, &n);
                        assert!(reply == Ok(2 * n) || reply == Err(RpcError::Failed));
                    }
                })
            })
            .collect();
        for _ in 0..50 {
            network.delete_server("doubler");
            thread::yield_now();
            network.add_server("doubler", doubler.server());
            network.enable("client 0", false);
            thread::yield_now();
            network.enable("client 0", true);
        }
        for caller in callers {
            caller.join().unwrap();
        }
        // An aborted call returns without waiting for its handler, which may not have run yet.
        let handled_calls = || doubler.received_numbers().len() as u64;
        while handled_calls() < network.rpc_count("doubler") {
            thread::sleep(Duration::from_millis(1));
        }
        assert_eq!(network.rpc_count("doubler"), handled_calls());
    });
}

#[test]
fn deleting_an_unknown_server_does_nothing() {
    on_both_runtimes(|| {
        let network = new_network();
        network.delete_server("nobody");
        assert_eq!(network.rpc_count("nobody"), 0);
    });
}

#[test]
#[should_panic(expected = "the network has no `ClientEnd` named \"nobody\"")]
fn connecting_an_unknown_client_panics() {
    Network::new().connect("nobody", "server");
}
