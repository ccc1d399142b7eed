//! Runs a fault scenario against the key/value service. `grader explore kv` uses this module.
//!
//! Clients make calls while the scenario's faults happen. After all faults have been repaired,
//! every call must return. The keys are then read under several leaders, so that a replica with
//! silently corrupted state also has to answer. The whole history must be linearizable.

use std::collections::BTreeMap;

use kv_api::object::{Call, Kv};
use labapi::Contract;
use labkit::cluster::ServerId;
use labkit::drawn::{self, OptionalFault, Options};
use labkit::player::{Access, Player, Workload};
use labkit::{Context, Explorer, Result, Scenario, Test};
use rand::RngExt;

use crate::service::{CallBatch, KEYS, Service, Setup, run_with_intervals};

/// The settings and the entry point for running fault scenarios against the key/value service.
pub(crate) const EXPLORER: Explorer =
    Explorer { needs: Kv::KIND, recovery_s: 90.0, play: run_scenario };

/// The test that runs randomly generated fault scenarios.
pub(crate) const RANDOM_SCENARIOS: Test = Test {
    course_name: "TestDrawnScenariosKv",
    run: |ctx| {
        let options = Options {
            // Include clusters of one and two servers, because no other test of the service has
            // these sizes.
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

/// Maximum number of clients that share the [`KEYS`]. Each further client uses a separate key,
/// because the cost of the linearizability check grows exponentially with the number of overlapping
/// calls on one key.
const MAX_SHARING_CLIENTS: usize = 4;

fn key_for_client(client: ServerId) -> String {
    format!("k{client}")
}

fn run_scenario(ctx: &Context, scenario: &Scenario) -> Result {
    let setup = Setup {
        servers: scenario.servers,
        clients: scenario.clients.max(1),
        snapshot_every: scenario.snapshot_interval(0),
    };
    let intervals = (0..scenario.servers).map(|server| scenario.snapshot_interval(server));
    run_with_intervals(ctx, setup, intervals.collect(), |service| {
        let (cluster, reader) = (&service.cluster, scenario.servers);
        ctx.at("Safety phase");
        let workload = KvWorkload {
            service,
            large_value_bytes: scenario.value_bytes as usize,
            batches: BTreeMap::new(),
        };
        let mut player = Player::new(cluster, workload);
        player.play_and_heal(scenario)?;

        ctx.at("Repair all faults, read all keys, and check the history of the whole run");
        service.wait_for_calls(std::mem::take(&mut player.workload.batches).into_values())?;
        let client_keys = cluster.clients().skip(MAX_SHARING_CLIENTS).map(key_for_client);
        service.run_calls(reader, client_keys.map(Call::Get).collect())?;
        service.read_all(reader)?;
        service.check_history()?;
        if cluster.size() > 2 {
            let leader = service.wait_for_leader()?;
            player.record_event(&format!(
                "the leader, server {leader}, crashes, and then a client reads all keys"
            ));
            cluster.crash(leader);
            service.read_all(reader)?;
            service.check_history()?;
        }
        player.record_event("all servers restart, and then a client reads all keys");
        service.restart_all()
    })
}

/// Translates the client actions of a scenario into calls of the key/value service.
struct KvWorkload<'a> {
    service: &'a Service,
    /// The size in bytes of the values that are appended to the last of the `KEYS`, to make
    /// snapshots large. 0 means that all values are short.
    large_value_bytes: usize,
    /// The latest batch of calls of each client.
    batches: BTreeMap<ServerId, CallBatch>,
}

impl KvWorkload<'_> {
    /// Generates a random read or write for `client`.
    ///
    /// Most calls use the same key, so that a read is likely to show the effect of earlier writes.
    /// Only the last of the `KEYS` has long values, which keeps most violation reports readable.
    fn random_call(&self, client: ServerId, access: Access) -> Call {
        let ([main_key, rare_key, large_key], client_key) = (KEYS, key_for_client(client));
        let key = match labrt::rand::rng().random_range(0..10) {
            _ if client >= self.service.cluster.size() + MAX_SHARING_CLIENTS => &client_key,
            0..4 if self.large_value_bytes > 0 => large_key,
            9 => rare_key,
            _ => main_key,
        };
        if access == Access::Read {
            return Call::Get(key.into());
        }
        let value = self.service.unique_value();
        let times = if key == large_key { self.large_value_bytes.div_ceil(value.len()) } else { 1 };
        Call::Append(key.into(), value.repeat(times))
    }
}

impl Workload for KvWorkload<'_> {
    /// Starts `count` writes at the first idle client. The list of servers is ignored, because
    /// clients choose their servers themselves.
    fn submit(&mut self, _: &[ServerId], count: u32) -> String {
        let mut clients = self.service.cluster.clients();
        let writer = clients.find(|client| self.call(*client, Access::Write, count));
        writer.map_or(
            ": skipped, because every client is still waiting for a call to return".into(),
            |client| format!(": client {client} writes"),
        )
    }

    fn call(&mut self, client: ServerId, access: Access, count: u32) -> bool {
        let is_idle = self.batches.get(&client).is_none_or(CallBatch::is_done);
        if is_idle {
            let calls = (0..count).map(|_| self.random_call(client, access)).collect();
            self.batches.insert(client, self.service.start_calls(client, calls));
        }
        is_idle
    }

    fn leader(&self) -> Option<ServerId> {
        self.service.current_leader()
    }
}
