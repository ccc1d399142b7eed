//! A scenario, played to the service: what `grader explore kv` runs.
//!
//! Clients call while the scenario's faults happen. After everything has healed, each call must
//! return. Then the keys are read under several leaders, so that a replica that has gone wrong in
//! silence gets to answer. The whole history must be linearizable.

use std::collections::BTreeMap;

use kv_api::object::{Call, Kv};
use labapi::Contract;
use labkit::cluster::ServerId;
use labkit::drawn::{self, OptionalFault, Options};
use labkit::player::{Access, Player, Workload};
use labkit::{Context, Explorer, Result, Scenario, Test};
use rand::RngExt;

use crate::service::{KEYS, Service, Setup, Work, on_service_with};

/// How the service is explored.
pub(crate) const EXPLORER: Explorer = Explorer { needs: Kv::KIND, recovery_s: 90.0, play };

/// The test that plays drawn scenarios.
pub(crate) const DRAWN: Test = Test {
    course_name: "TestDrawnScenariosKv",
    run: |ctx| {
        let options = Options {
            // No other test of the service has one server, or two.
            servers: [&[1; 3][..], &[2], &[3; 8], &[5; 3]].concat(),
            clients: vec![2, 3, 4, 4],
            snapshots: true,
            faults: OptionalFault::ALL.into(),
            ..Options::default()
        };
        drawn::play(ctx, EXPLORER, options, 24)
    },
    ..drawn::TEST
};

/// So many clients share the [`KEYS`]. Each further one has its own key, because the checker's work
/// grows exponentially with the calls that overlap on one key.
const SHARING: usize = 4;

fn own_key(client: ServerId) -> String {
    format!("k{client}")
}

fn play(ctx: &Context, scenario: &Scenario) -> Result {
    let setup = Setup {
        servers: scenario.servers,
        clients: scenario.clients.max(1),
        snapshot_every: scenario.snapshot_interval(0),
    };
    let intervals = (0..scenario.servers).map(|server| scenario.snapshot_interval(server));
    on_service_with(ctx, setup, intervals.collect(), |service| {
        let (cluster, reader) = (&service.cluster, scenario.servers);
        ctx.at("Safety phase");
        let calls =
            Calls { service, padding: scenario.value_bytes as usize, work: BTreeMap::new() };
        let mut player = Player::new(cluster, calls);
        player.play_and_heal(scenario)?;

        ctx.at("After everything has healed");
        service.finish(std::mem::take(&mut player.workload.work).into_values())?;
        let own_keys = cluster.clients().skip(SHARING).map(own_key);
        service.run(reader, own_keys.map(Call::Get).collect())?;
        service.read_all(reader)?;
        service.check()?;
        if cluster.size() > 2 {
            let leader = service.leader()?;
            player
                .record_event(&format!("server {leader} crashes as leader, and all keys are read"));
            cluster.crash(leader);
            service.read_all(reader)?;
            service.check()?;
        }
        player.record_event("all servers restart, and all keys are read");
        service.restart_all()
    })
}

/// The service's meaning for the words of a scenario.
struct Calls<'a> {
    service: &'a Service,
    /// The size of the values of the last key, which make snapshots large; 0 for none.
    padding: usize,
    /// The latest calls of each client.
    work: BTreeMap<ServerId, Work>,
}

impl Calls<'_> {
    /// Most calls use one key, so that each read can show each write. Only the last key has long
    /// values, which keeps most violations readable.
    fn draw(&self, client: ServerId, access: Access) -> Call {
        let ([usual, other, large], own) = (KEYS, own_key(client));
        let key = match labrt::rand::rng().random_range(0..10) {
            _ if client >= self.service.cluster.size() + SHARING => &own,
            0..4 if self.padding > 0 => large,
            9 => other,
            _ => usual,
        };
        if access == Access::Read {
            return Call::Get(key.into());
        }
        let fresh = self.service.fresh();
        let times = if key == large { self.padding.div_ceil(fresh.len()) } else { 1 };
        Call::Append(key.into(), fresh.repeat(times))
    }
}

impl Workload for Calls<'_> {
    /// Clients choose their servers themselves, so the first idle one writes.
    fn submit(&mut self, _: &[ServerId], count: u32) -> String {
        let mut clients = self.service.cluster.clients();
        let writer = clients.find(|client| self.call(*client, Access::Write, count));
        writer.map_or(": every client is in a call".into(), |it| format!(": client {it} writes"))
    }

    fn call(&mut self, client: ServerId, access: Access, count: u32) -> bool {
        let is_idle = self.work.get(&client).is_none_or(Work::is_done);
        if is_idle {
            let calls = (0..count).map(|_| self.draw(client, access)).collect();
            self.work.insert(client, self.service.begin(client, calls));
        }
        is_idle
    }

    fn leader(&self) -> Option<ServerId> {
        self.service.current_leader()
    }
}
