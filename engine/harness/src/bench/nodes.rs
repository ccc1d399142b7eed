//! Figures of servers in processes of their own: a serial RPC between two, and a life.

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

/// A server that calls its neighbour as often as it is asked.
struct Caller {
    neighbour: ClientEnd,
}

impl Contract for Caller {
    const KIND: &'static str = "bench";
    const DESCRIBED: Filter = |_, _| false;
    type Init = ();
    type Call = u64;
    type Answer = usize;
    type Event = ();
}

/// Returns the submission that the nodes of the measurements host.
pub(crate) fn submission() -> Submission {
    Submission::new("bench")
        .implement::<Caller, _>(|(), env| Arc::new(Caller { neighbour: env.peers[0].clone() }))
}

impl Object<Self> for Caller {
    /// Makes so many calls, one after the other; says how many were answered.
    fn call(&self, calls: u64) -> usize {
        (0..calls).filter(|i| self.neighbour.call("Sum.Add", &(*i, 1_u64)) == Ok(i + 1)).count()
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        vec![Service::new("Sum").method("Add", |(a, b): (u64, u64)| a + b)]
    }
}

/// Starts the server `me`, whose neighbour is server 0.
fn start(submission: &Submission, network: &Network, me: usize) -> Instance<Caller> {
    let name = ServerName(me).to_string();
    let env = Env { peers: vec![network.make_end(name.as_str())], ..Env::default() };
    network.connect(&name, ServerName(0).to_string());
    network.enable(&name, true);
    let instance = submission.start(&name, &(), env).expect("nodes have every kind");
    network.add_server(name, instance.services().into_iter().fold(Server::new(), Server::service));
    instance
}

/// Wall nanoseconds of a serial RPC between two nodes.
pub(super) fn rpc_ns(seed: u64) -> io::Result<f64> {
    const CALLS: u64 = 20_000;
    let submission = Nodes::measured(&std::env::current_exe()?, ROLE, seed)?.submission();
    let stats = super::measured(world::Config::sim(seed), move || {
        let network = Network::new();
        let [_callee, caller] = [0, 1].map(|me| start(&submission, &network, me));
        let answered = caller.call(&CALLS) as u64;
        if answered == CALLS { Ok(()) } else { Err(format!("{answered} calls answered")) }
    })?;
    Ok(wall_ns(&stats) / CALLS as f64)
}

/// Wall microseconds from the start of a node to its end, made of what the submission makes of it
/// too.
pub(super) fn life_us(seed: u64) -> io::Result<f64> {
    const LIVES: u32 = 300;
    let submission = Nodes::measured(&std::env::current_exe()?, ROLE, seed)?.submission();
    let outcome = world::run(world::Config::sim(seed), move || {
        let network = Network::new();
        drop(start(&submission, &network, 0));
        let begun = host::stand_still(Instant::now);
        (1..=LIVES).for_each(|life| drop(start(&submission, &network, life as usize)));
        host::stand_still(|| begun.elapsed())
    });
    let took = outcome.returned().map_err(|verdict| io::Error::other(verdict.to_string()))?;
    Ok(took.as_secs_f64() * 1e6 / f64::from(LIVES))
}
