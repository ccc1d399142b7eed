//! Benchmarks servers that run in separate processes (nodes). It measures a sequential RPC between
//! two nodes, and the time to start and stop a node.

use std::io;
use std::sync::Arc;
use std::time::Instant;

use labapi::{Contract, Env, Instance, Object, Submission};
use labrpc::describe::Filter;
use labrpc::{ClientEnd, Network, Server, Service};
use labrt::{host, world};
use protocol::trace::ServerName;

use super::{ROLE, wall_ns};
use crate::nodes::Nodes;

/// A benchmark server that sends a requested number of RPCs to its neighbour.
struct BenchServer {
    neighbour: ClientEnd,
}

impl Contract for BenchServer {
    const KIND: &'static str = "bench";
    const DESCRIBED: Filter = |_, _| false;
    type Init = ();
    type Call = u64;
    type Answer = usize;
    type Event = ();
}

/// Returns the submission that the benchmark's nodes host.
pub(crate) fn submission() -> Submission {
    Submission::new("bench").implement::<BenchServer, _>(|(), env| {
        Arc::new(BenchServer { neighbour: env.peers[0].clone() })
    })
}

impl Object<Self> for BenchServer {
    /// Sends `calls` RPCs one after the other, and returns the number of correct replies.
    fn call(&self, calls: u64) -> usize {
        (0..calls).filter(|i| self.neighbour.call("Sum.Add", &(*i, 1_u64)) == Ok(i + 1)).count()
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        vec![Service::new("Sum").method("Add", |(a, b): (u64, u64)| a + b)]
    }
}

/// Starts the server with the index `me`, and connects it to server 0 as its neighbour.
fn start_server(submission: &Submission, network: &Network, me: usize) -> Instance<BenchServer> {
    let name = ServerName(me).to_string();
    let env = Env { peers: vec![network.make_end(name.as_str())], ..Env::default() };
    network.connect(&name, ServerName(0).to_string());
    network.enable(&name, true);
    let instance = submission.start(&name, &(), env).expect("nodes have every kind");
    network.add_server(name, Server::from(instance.services()));
    instance
}

/// Measures the wall-clock time of one sequential RPC between two nodes, in nanoseconds.
pub(super) fn rpc_ns(seed: u64) -> io::Result<f64> {
    const CALLS: u64 = 20_000;
    let submission = Nodes::for_benchmark(&std::env::current_exe()?, ROLE, seed)?.submission();
    let stats = super::measure_world(world::Config::sim(seed), move || {
        let network = Network::new();
        let [_callee, caller] = [0, 1].map(|me| start_server(&submission, &network, me));
        let answered = caller.call(&CALLS) as u64;
        if answered == CALLS {
            Ok(())
        } else {
            Err(format!("only {answered} of {CALLS} RPCs got a reply"))
        }
    })?;
    Ok(wall_ns(&stats) / CALLS as f64)
}

/// Measures the wall-clock time from the start of a node to its exit, in microseconds. The time
/// includes the creation of the object that the node hosts.
pub(super) fn lifetime_us(seed: u64) -> io::Result<f64> {
    const INCARNATIONS: u32 = 300;
    let submission = Nodes::for_benchmark(&std::env::current_exe()?, ROLE, seed)?.submission();
    let outcome = world::run(world::Config::sim(seed), move || {
        let network = Network::new();
        drop(start_server(&submission, &network, 0));
        let start_time = host::run_frozen(Instant::now);
        (1..=INCARNATIONS)
            .for_each(|index| drop(start_server(&submission, &network, index as usize)));
        host::run_frozen(|| start_time.elapsed())
    });
    let elapsed = outcome.returned().map_err(|verdict| io::Error::other(verdict.to_string()))?;
    Ok(elapsed.as_secs_f64() * 1e6 / f64::from(INCARNATIONS))
}
