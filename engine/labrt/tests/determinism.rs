//! Tests that the same binary and seed give a byte-identical trace in every process.

#![allow(
    clippy::disallowed_types,
    reason = "that std's maps iterate in the same order each time is what is tested"
)]

use std::collections::{BTreeSet, HashMap};
use std::process::Command;
use std::sync::Arc;

use crate::common::{POLICIES, child_command, lossy_string, run_to_completion};
use labrt::channel::{select, tick, unbounded};
use labrt::sync::{Condvar, Mutex};
use labrt::thread;
use labrt::time::Duration;
use labrt::trace::{self, Kind};
use labrt::world::{self, Config, Policy};
use rand::RngExt;

const KEY_EVENT: Kind = Kind { code: 1000, name: "found" };

/// Emits a trace event and sleeps for each entry of `map`, so that the iteration order of the map
/// affects the trace.
fn trace_map_order(map: impl IntoIterator<Item = (u64, u64)>) {
    for (key, pause) in map {
        trace::emit(KEY_EVENT, 0, key, format_args!("key {key}"));
        thread::sleep(Duration::from_nanos(pause));
    }
}

/// Runs a workload that uses the usual sources of nondeterminism: threads, random numbers, hash
/// maps, locks and `select!`.
fn run_workload(with_hashbrown: bool) {
    let shared = Arc::new((Mutex::new(0_u64), Condvar::new()));
    let (sender, receiver) = unbounded();
    for index in 0..4_u64 {
        let (shared, sender) = (Arc::clone(&shared), sender.clone());
        thread::Builder::new().server(format!("server {index}")).spawn(move || {
            let mut rng = labrt::rand::rng();
            let pairs: Vec<(u64, u64)> =
                (0..30).map(|key| (key, rng.random_range(1..100_000))).collect();
            trace_map_order(pairs.iter().copied().collect::<HashMap<_, _>>());
            if with_hashbrown {
                trace_map_order(pairs.iter().copied().collect::<hashbrown::HashMap<_, _>>());
            }
            *shared.0.lock() ^= rng.random::<u64>();
            shared.1.notify_all();
            sender.send(format!("{index} is done")).unwrap();
        });
    }
    drop(sender);
    let ticks = tick(Duration::from_micros(30));
    loop {
        select! {
            recv(receiver) -> message => if message.is_err() { break },
            recv(ticks) -> _ => drop(shared.0.lock()),
        }
    }
}

fn workload_trace_hash(config: Config, with_hashbrown: bool) -> u64 {
    let outcome = world::run(config, move || run_workload(with_hashbrown));
    let hash = outcome.stats.hash;
    outcome.returned().unwrap();
    hash
}

#[test]
fn each_scheduling_policy_gives_the_same_trace_for_the_same_seed() {
    for policy in POLICIES {
        let config = Config { policy, ..Config::sim(7) };
        assert_eq!(
            workload_trace_hash(config.clone(), false),
            workload_trace_hash(config, false),
            "{policy:?}"
        );
    }
}

#[test]
fn different_seeds_give_different_trace_hashes() {
    let hashes: BTreeSet<u64> =
        (0..30).map(|seed| workload_trace_hash(Config::sim(seed), false)).collect();
    assert_eq!(hashes.len(), 30);
}

#[test]
fn different_scheduling_policies_give_different_trace_hashes() {
    let policies = [Policy::Fifo, Policy::default(), Policy::Pct { depth: 3, length: 100 }];
    let hashes =
        policies.map(|policy| workload_trace_hash(Config { policy, ..Config::sim(1) }, false));
    assert_eq!(hashes.iter().collect::<BTreeSet<_>>().len(), 3);
}

/// Runs `command` and returns the trace hash that it prints. If `with_trace` is true, also returns
/// the contents of the trace file.
fn run_child_process(mut command: Command, with_trace: bool) -> (String, Option<Vec<u8>>) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("trace.jsonl");
    if with_trace {
        command.env("LABRT_TEST_TRACE", &path);
    }
    let output = run_to_completion(command);
    assert!(output.status.success(), "{}", lossy_string(&output.stderr));
    let stdout = lossy_string(&output.stdout);
    let hash = stdout.lines().find_map(|line| line.strip_prefix("hash ")).expect("a hash");
    (hash.to_owned(), with_trace.then(|| std::fs::read(path).unwrap()))
}

/// Runs the same simulation in four processes, and asserts that all trace hashes are equal. Two of
/// the processes also write a full trace, and these traces must be identical.
fn assert_processes_agree(test: &str, with_hashbrown: bool) {
    let command = || {
        child_command(&format!("determinism::{test}"), || {
            let trace = std::env::var_os("LABRT_TEST_TRACE").map(Into::into);
            println!(
                "\nhash {:016x}",
                workload_trace_hash(Config { trace, ..Config::sim(3) }, with_hashbrown)
            );
        })
    };
    let (hash, trace) = run_child_process(command(), true);
    let trace = trace.unwrap();
    assert!(trace.len() > 10_000);
    assert!(
        lossy_string(&trace)
            .lines()
            .all(|line| line.starts_with("{\"ns\":") && line.ends_with("\"}"))
    );
    assert_eq!(run_child_process(command(), false).0, hash, "with and without a trace");
    let (second_hash, second_trace) = run_child_process(command(), true);
    assert_eq!(second_hash, hash, "in another process");
    assert!(second_trace.unwrap() == trace, "the trace differs");
    assert_eq!(run_child_process(command(), false).0, hash);
}

#[test]
fn simulation_output_is_identical_in_two_processes() {
    assert_processes_agree("simulation_output_is_identical_in_two_processes", false);
}

/// The default hasher of hashbrown depends on memory addresses, so this test turns off address
/// space randomisation.
#[needs::needs(fixed_addresses)]
#[test]
fn memory_addresses_are_identical_in_two_processes_without_aslr() {
    use nix::sys::personality::{self, Persona};
    personality::get()
        .and_then(|persona| personality::set(persona | Persona::ADDR_NO_RANDOMIZE))
        .expect("the machine lets address randomisation be switched off");
    assert_processes_agree("memory_addresses_are_identical_in_two_processes_without_aslr", true);
}
