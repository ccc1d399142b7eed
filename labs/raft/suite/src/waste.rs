//! Workloads that detect unnecessary use of time, network bytes and threads.
//!
//! An inefficient server still follows every rule of the paper and of the courses, so these
//! workloads only report inefficiency as warnings. The tests can still fail for the usual reasons,
//! such as a command that is not committed, or a leader that is deposed although nothing fails.

use labkit::Result;
use labrt::thread;
use labrt::time::{Duration, Instant};
use raft_api::{Command, ServerId, Started};
use rand::RngExt;

use super::Cluster;
use super::efficiency::random_text;
use super::killed::start_all_watched;

/// Maximum one-way latency of a message in [`prompt_entries`] and [`entries_travel_once`].
pub const LATENCY: Duration = Duration::from_millis(10);
/// Maximum time until a call to an unreachable server fails in [`waiting_calls`].
pub const HANGS: Duration = Duration::from_mins(10);

/// Descriptions of the steps of the [`prompt_entries`] workload.
pub const PROMPT_STEPS: &[&str] = &[
    "1. Commit a command on three servers. Each message takes up to 10 ms to arrive",
    "2. Submit 41 batches of three commands, and measure how long the leader takes to apply each \
     batch",
    "3. Warn if the median time to apply a batch of commands is more than 40 ms",
];

/// Number of latency measurements. The number is odd, so that the median is one of the
/// measurements.
const SAMPLE_COUNT: i64 = 41;
/// Number of commands that are submitted together for one measurement. The later commands either
/// wait for the first command or are sent in the same message.
const BATCH_SIZE: i64 = 3;
/// Upper bound of the random pause before each measurement, in milliseconds. The pause is short, so
/// that few heartbeats are sent between two batches of commands.
const MAX_PAUSE_MS: u64 = 20;
/// Maximum median time to apply a batch without a warning. It equals two round trips at maximum
/// latency.
///
/// For comparison, a leader that sends entries only with its ten heartbeats per second needs at
/// least 50 ms plus a round trip for half of the entries.
const MAX_MEDIAN_APPLY_TIME: Duration = Duration::from_millis(40);
/// Interval between two checks of whether the leader has applied a command.
const POLL_INTERVAL: Duration = Duration::from_millis(1);
/// Time within which a healthy leader must apply a submitted command.
const APPLY_DEADLINE: Duration = Duration::from_secs(2);

/// Measures how long an idle leader takes to apply new commands. Warns if the time suggests that
/// entries wait for the next heartbeat.
pub fn prompt_entries(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(0, 3)?;
    let leader = cluster.one_leader()?;

    cluster.step(2);
    let mut times = (1..=SAMPLE_COUNT)
        .map(|sample| {
            let pause = labrt::rand::rng().random_range(0..MAX_PAUSE_MS);
            thread::sleep(Duration::from_millis(pause));
            time_to_apply(cluster, leader, BATCH_SIZE * sample)
        })
        .collect::<Result<Vec<Duration>>>()?;

    cluster.step(3);
    times.sort_unstable();
    let median = times[times.len() / 2];
    let [median_ms, max_ms] = [median, MAX_MEDIAN_APPLY_TIME].map(|time| time.as_secs_f64() * 1e3);
    cluster.ctx().record_measurement("median ms to apply a command", median_ms, max_ms);
    if median > MAX_MEDIAN_APPLY_TIME {
        cluster.ctx().warn(format!(
            "the leader sends new entries late. Half of the commands took {} ms or more to be \
             applied, although a message takes at most {} ms. Send new entries without waiting for \
             the next heartbeat. A command then needs at most {} ms",
            median.as_millis(),
            LATENCY.as_millis(),
            MAX_MEDIAN_APPLY_TIME.as_millis(),
        ));
    }
    Ok(())
}

/// Submits `BATCH_SIZE` consecutive commands, starting with the value `first`. Returns the time
/// until `leader` has applied the last command.
fn time_to_apply(cluster: &Cluster, leader: ServerId, first: i64) -> Result<Duration> {
    let start_time = Instant::now();
    let mut index = 0;
    for command in first..first + BATCH_SIZE {
        index = submit_to_stable_leader(cluster, leader, &Command::from(command))?.index;
    }
    while cluster.applied().progress()[leader] < index {
        if start_time.elapsed() > APPLY_DEADLINE {
            return Err(cluster.ctx().failure(format!(
                "the leader (server {leader}) did not apply the entry at index {index} within {} \
                 s, although no server or network link failed",
                APPLY_DEADLINE.as_secs()
            )));
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(start_time.elapsed())
}

/// Submits `command` to `leader`. Returns an error if the leader refuses, because no fault has
/// occurred that could depose it.
fn submit_to_stable_leader(
    cluster: &Cluster,
    leader: ServerId,
    command: &Command,
) -> Result<Started> {
    cluster.submit(leader, command).ok_or_else(|| {
        cluster.ctx().failure(format!(
            "server {leader} refused command {command}, but it should still be the leader, because \
             no server or network link failed"
        ))
    })
}

/// Descriptions of the steps of the [`entries_travel_once`] workload.
pub const ONCE_STEPS: &[&str] = &[
    "1. Commit a command on three servers. Each message takes up to 10 ms to arrive",
    "2. Submit 50 commands of 1000 bytes each, one command every 2 ms",
    "3. Wait until all servers have applied the commands, and warn if the servers sent more than \
     twice the necessary bytes",
];

/// Number of commands that `entries_travel_once` submits.
const STREAM_LEN: u64 = 50;
/// Size of each command that `entries_travel_once` submits, in bytes.
const ENTRY_SIZE: usize = 1000;
/// Interval between two submitted commands. It is so short that several commands are submitted
/// while one message is in flight.
const SUBMIT_INTERVAL: Duration = Duration::from_millis(2);

/// Submits commands faster than the replies arrive. Warns if the cluster sends more than twice the
/// necessary number of bytes.
pub fn entries_travel_once(cluster: &Cluster) -> Result {
    cluster.step(1);
    let first = cluster.agree(1, 3)?;
    let leader = cluster.one_leader()?;

    cluster.step(2);
    let before = cluster.ctx().network().total_bytes();
    for _ in 0..STREAM_LEN {
        submit_to_stable_leader(cluster, leader, &random_text(ENTRY_SIZE))?;
        thread::sleep(SUBMIT_INTERVAL);
    }

    cluster.step(3);
    cluster.wait(first + STREAM_LEN, 3, None)?;
    let sent = cluster.ctx().network().total_bytes() - before;
    let needed = (cluster.size() as u64 - 1) * STREAM_LEN * ENTRY_SIZE as u64;
    cluster.ctx().record_measurement("bytes for 50 commands", sent as f64, (2 * needed) as f64);
    if sent > 2 * needed {
        cluster.ctx().warn(format!(
            "the leader sends the same entries many times. The servers sent {sent} bytes for \
             {STREAM_LEN} commands of {ENTRY_SIZE} bytes each, but {needed} bytes would be enough. \
             This network loses no messages, so do not resend entries that are still in flight"
        ));
    }
    Ok(())
}

/// Descriptions of the steps of the [`absent_follower`] workload.
pub const ABSENT_STEPS: &[&str] = &[
    "1. Commit a command on three servers",
    "2. Disconnect a follower, and commit 20 commands of 5000 bytes each",
    "3. Wait 20 s, and warn if the servers have sent more than 4 MB since the follower was \
     disconnected",
    "4. Reconnect the follower, and commit a command on three servers",
];

/// Number of commands that are committed while the follower is disconnected.
const MISSED_COUNT: usize = 20;
/// Size of each command that the disconnected follower misses, in bytes.
const COMMAND_SIZE: usize = 5000;
/// How long the follower stays disconnected after the commands are committed.
const DISCONNECT_DURATION: Duration = Duration::from_secs(20);
/// Maximum number of bytes that the cluster may send without a warning while the follower is
/// disconnected. The limit allows sending all missed commands 40 times. A leader that resends them
/// with each of ten heartbeats per second sends them 200 times.
const MAX_SENT_BYTES: u64 = 40 * (MISSED_COUNT * COMMAND_SIZE) as u64;

/// Commits large commands while a follower is disconnected. Warns if the cluster sends too many
/// bytes during that time.
pub fn absent_follower(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, 3)?;
    let leader = cluster.one_leader()?;

    cluster.step(2);
    let follower = cluster.after(leader, 1);
    cluster.disconnect(follower);
    let before = cluster.ctx().network().total_bytes();
    for _ in 0..MISSED_COUNT {
        cluster.agree(random_text(COMMAND_SIZE), 2)?;
    }

    cluster.step(3);
    thread::sleep(DISCONNECT_DURATION);
    let sent = cluster.ctx().network().total_bytes() - before;
    cluster.ctx().record_measurement("bytes during the outage", sent as f64, MAX_SENT_BYTES as f64);
    if sent > MAX_SENT_BYTES {
        cluster.ctx().warn(format!(
            "the servers sent {sent} bytes while server {follower} was disconnected for {} s and \
             missed {MISSED_COUNT} commands of {COMMAND_SIZE} bytes each. If a follower does not \
             reply, do not resend all its missing entries with every heartbeat",
            DISCONNECT_DURATION.as_secs()
        ));
    }

    cluster.step(4);
    cluster.connect(follower);
    cluster.agree(2, 3)?;
    Ok(())
}

/// Descriptions of the steps of the [`waiting_calls`] workload.
pub const WAITING_STEPS: &[&str] = &[
    "1. Restart all three servers, track the threads that each server spawns, and commit a command",
    "2. Disconnect a follower, so that RPCs to that follower block for minutes",
    "3. After 60 s, warn if a server has more than 400 threads per unreachable peer",
    "4. Commit a command on the two connected servers",
];

/// How long the test lets unanswered calls accumulate. Ten heartbeats per second produce 600 calls
/// in this time.
const OUTAGE_DURATION: Duration = Duration::from_mins(1);
/// Maximum number of threads that a server may have per unreachable peer. The count includes the
/// server's permanent threads and the threads that wait for replies.
const MAX_THREADS_PER_PEER: usize = 400;

/// Makes the calls to a disconnected follower hang. Warns if a server accumulates too many threads
/// that wait for replies.
pub fn waiting_calls(cluster: &Cluster) -> Result {
    cluster.step(1);
    let threads = start_all_watched(cluster)?;
    cluster.agree(1, 3)?;

    cluster.step(2);
    let absent = cluster.after(cluster.one_leader()?, 1);
    cluster.disconnect(absent);
    thread::sleep(OUTAGE_DURATION);

    cluster.step(3);
    for (server, threads) in cluster.servers().zip(&threads) {
        let unreachable = if server == absent { cluster.size() - 1 } else { 1 };
        let Some(threads) = threads.living().map(|live_threads| live_threads.len()) else {
            continue;
        };
        cluster.ctx().record_measurement(
            "threads per unreachable peer",
            threads as f64 / unreachable as f64,
            MAX_THREADS_PER_PEER as f64,
        );
        if threads > MAX_THREADS_PER_PEER * unreachable {
            cluster.ctx().warn(format!(
                "server {server} has {threads} threads after {} s without a reply from {}. An \
                 unreachable peer could make this server run out of threads. Limit the number of \
                 RPCs that wait for a reply at the same time",
                OUTAGE_DURATION.as_secs(),
                if server == absent {
                    "any other server".into()
                } else {
                    format!("server {absent}")
                },
            ));
        }
    }

    cluster.step(4);
    cluster.agree(2, 2)?;
    Ok(())
}
