//! Figures of servers in processes of their own: a serial RPC between two, and a life.

use std::io;
use std::sync::Arc;
use std::time::Instant;

use contracts::raft::{Command, Config, Persister, Raft, Started, Term};
use contracts::{RaftInstance, Submission};
use labrpc::{ClientEnd, Network, Server, Service};
use labrt::{channel, host, world};
use trace_events::ServerName;

use super::{ROLE, wall_ns};
use crate::nodes::Nodes;

/// A server that calls its neighbour as often as it is asked.
struct Caller {
    neighbour: ClientEnd,
}

/// Returns the submission that the nodes of the measurements host.
pub(crate) fn submission() -> Submission {
    Submission::new("bench").raft::<Caller>()
}

impl Raft for Caller {
    fn make(config: Config) -> Arc<Self> {
        let next = (config.me + 1) % config.peers.len();
        Arc::new(Self { neighbour: config.peers[next].clone() })
    }

    /// Makes so many calls, one after the other; says how many were answered.
    fn start(&self, command: Command) -> Option<Started> {
        let Command::Int(calls) = command else { return None };
        let answered = (0..calls.cast_unsigned())
            .filter(|i| self.neighbour.call("Sum.Add", &(*i, 1_u64)) == Ok(i + 1));
        Some(Started { index: answered.count() as u64, term: 0 })
    }

    fn state(&self) -> (Term, bool) {
        (0, false)
    }

    fn kill(&self) {}

    fn services(self: Arc<Self>) -> Vec<Service> {
        vec![Service::new("Sum").method("Add", |(a, b): (u64, u64)| a + b)]
    }
}

/// Servers `0..count` of a cluster, all connected.
fn servers(submission: &Submission, network: &Network, count: usize) -> Vec<RaftInstance> {
    let make = |me: usize| {
        let end = |to: usize| {
            let name = format!("{me} to {to}");
            let end = network.make_end(name.as_str());
            network.connect(&name, ServerName(to).to_string());
            network.enable(&name, true);
            end
        };
        let config = Config {
            peers: (0..count).map(end).collect(),
            me,
            persister: Persister::new(),
            apply: channel::bounded(0).0,
        };
        let instance = submission.make_raft(config).expect("nodes have a Raft");
        let services = Arc::clone(&instance.raft).services();
        let server = services.into_iter().fold(Server::new(), Server::service);
        network.add_server(ServerName(me).to_string(), server);
        instance
    };
    (0..count).map(make).collect()
}

/// Wall nanoseconds of a serial RPC between two nodes.
pub(super) fn rpc_ns(seed: u64) -> io::Result<f64> {
    const CALLS: i64 = 20_000;
    let submission = Nodes::measured(&std::env::current_exe()?, ROLE, seed)?.submission();
    let stats = super::measured(world::Config::sim(seed), move || {
        let servers = servers(&submission, &Network::new(), 2);
        let started = servers[0].raft.start(CALLS.into());
        let answered = started.map_or(0, |started| started.index);
        if answered == CALLS as u64 { Ok(()) } else { Err(format!("{answered} calls answered")) }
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
        drop(servers(&submission, &network, 1));
        let begun = host::stand_still(Instant::now);
        for life in 0..LIVES {
            let config = Config {
                peers: vec![network.make_end(format!("life {life}"))],
                me: 0,
                persister: Persister::new(),
                apply: channel::bounded(0).0,
            };
            drop(submission.make_raft(config));
        }
        host::stand_still(|| begun.elapsed())
    });
    let took = outcome.returned().map_err(|verdict| io::Error::other(verdict.to_string()))?;
    Ok(took.as_secs_f64() * 1e6 / f64::from(LIVES))
}
