//! Measures how often votes split, and how long a cluster has no leader.
//!
//! Each output line summarizes several simulations, in which the current leader is disconnected
//! again and again. A term without a leader counts as a failed election. On a reliable network,
//! these elections fail because the votes split. On an unreliable network, most of them fail
//! because vote messages are lost.
//!
//!     cargo run --example split_votes

#[path = "../tests/common/mod.rs"]
mod common;

use common::{Cluster, MS, eventually};
use labrt::thread;
use labrt::time::{Duration, Instant};
use labrt::world::{self, Config};

const SIMULATIONS: u64 = 20;
const REELECTIONS: u32 = 100;

/// Election counts and time without a leader, measured in one or more simulations.
#[derive(Default)]
struct ElectionStats {
    elections: u64,
    failed_elections: u64,
    total_leaderless: Duration,
    max_leaderless: Duration,
}

fn main() {
    println!("servers  network     elections  no winner  mean leaderless  max leaderless");
    for size in [3, 5, 7] {
        for reliable in [true, false] {
            let mut total = ElectionStats::default();
            for seed in 0..SIMULATIONS {
                let outcome =
                    world::run(Config::sim(seed), move || measure_elections(size, reliable));
                let stats = outcome.returned().expect("a correct Raft");
                total.elections += stats.elections;
                total.failed_elections += stats.failed_elections;
                total.total_leaderless += stats.total_leaderless;
                total.max_leaderless = total.max_leaderless.max(stats.max_leaderless);
            }
            let network = if reliable { "reliable" } else { "unreliable" };
            let no_winner = 100.0 * total.failed_elections as f64 / total.elections as f64;
            let mean = total.total_leaderless.as_secs_f64()
                / (SIMULATIONS * u64::from(REELECTIONS)) as f64;
            let longest = total.max_leaderless.as_secs_f64();
            let elections = total.elections;
            println!(
                "{size:>7}  {network:<10}  {elections:>9}  {no_winner:>7.2} %  {mean:>13.2} s  \
                 {longest:>12.2} s"
            );
        }
    }
}

fn measure_elections(size: usize, reliable: bool) -> ElectionStats {
    let cluster = Cluster::new(size);
    cluster.network.reliable(reliable);
    let mut stats = ElectionStats::default();
    for _ in 0..REELECTIONS {
        let (old_leader, old_term) = eventually("a leader", || cluster.current_leader());
        cluster.mesh.disconnect(old_leader);
        let disconnected_at = Instant::now();
        let find_new_leader = || cluster.current_leader().filter(|(_, term)| *term > old_term);
        let (_, new_term) = eventually("a new leader", find_new_leader);
        stats.elections += new_term - old_term;
        stats.failed_elections += new_term - old_term - 1;
        stats.total_leaderless += disconnected_at.elapsed();
        stats.max_leaderless = stats.max_leaderless.max(disconnected_at.elapsed());
        cluster.mesh.connect(old_leader);
        thread::sleep(MS * 500);
    }
    stats
}
