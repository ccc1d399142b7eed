//! Tests the faults of an unreliable network, and the network's traffic counters.

use crate::common::{DOUBLE_METHOD, Doubler, connect_end, new_network, on_both_runtimes};
use labrpc::knobs::{Chance, Knobs};
use labrpc::{ClientEnd, Network, RpcError, Server, Service};
use labrt::thread;
use labrt::time::Duration;
use labrt::world::{Config, End, run};

/// Makes one concurrent call for each argument in `0..calls`, and returns the replies in argument
/// order.
fn call_all_at_once(end: &ClientEnd, calls: u64) -> Vec<Result<u64, RpcError>> {
    let callers: Vec<_> = (0..calls)
        .map(|n| {
            let end = end.clone();
            thread::spawn(move || end.call(DOUBLE_METHOD, &n))
        })
        .collect();
    callers.into_iter().map(|caller| caller.join().unwrap()).collect()
}

#[test]
fn request_in_flight_is_still_delivered_after_the_client_disconnects() {
    let outcome = run(Config::sim(0), || {
        let network = Network::with_knobs(Knobs {
            request_delay: Duration::from_secs(10),
            request_loss: Chance { num: 0, den: 1 },
            ..Knobs::comp385()
        });
        let doubler = Doubler::default();
        network.add_server("doubler", doubler.server());
        network.reliable(false);
        let end = connect_end(&network, "client", "doubler");
        let caller = thread::spawn(move || end.call::<_, u64>(DOUBLE_METHOD, &1_u64));
        while network.total_count() == 0 {
            thread::sleep(Duration::from_micros(100));
        }
        assert_eq!(network.rpc_count("doubler"), 0, "the request is on its way");
        network.enable("client", false);
        assert_eq!(caller.join().unwrap(), Err(RpcError::Failed));
        thread::sleep(Duration::from_secs(1));
        doubler.received_numbers()
    });
    assert!(matches!(&outcome.end, End::Returned(arguments) if *arguments == [1]), "{outcome:?}");
}

#[test]
fn network_counts_the_bytes_of_requests_and_delivered_replies() {
    on_both_runtimes(|| {
        let network = new_network();
        let echo = Service::new("Echo").method("Twice", |s: String| s.repeat(2));
        network.add_server("echo", Server::new().service(echo));
        let end = connect_end(&network, "client", "echo");
        // An encoded string has a varint length prefix, which takes 2 bytes for lengths from 128 to
        // 16 383.
        let text = "x".repeat(1000);
        assert!(end.call::<_, String>("Echo.Twice", &text).is_ok());
        assert_eq!(network.total_bytes(), 1002 + 2002);
        network.enable("client", false);
        assert!(end.call::<_, String>("Echo.Twice", &text).is_err());
        assert_eq!(network.total_bytes(), 1002 + 2002 + 1002);
    });
}

/// Makes 200 concurrent calls on an unreliable network with `seed`. Returns which calls succeeded,
/// the simulated duration and the trace hash.
fn unreliable_run(seed: u64) -> (Vec<bool>, Duration, u64) {
    let outcome = run(Config::sim(seed), || {
        let network = new_network();
        network.add_server("doubler", Doubler::default().server());
        network.reliable(false);
        network.long_reordering(true);
        let end = connect_end(&network, "client", "doubler");
        let replies = call_all_at_once(&end, 200);
        replies.iter().map(Result::is_ok).collect()
    });
    match outcome.end {
        End::Returned(replies) => (replies, outcome.stats.time, outcome.stats.hash),
        other => panic!("{other:?}"),
    }
}

#[test]
fn same_seed_produces_the_same_network_faults() {
    assert_eq!(unreliable_run(1), unreliable_run(1));
    assert_ne!(unreliable_run(1).0, unreliable_run(2).0);
}
