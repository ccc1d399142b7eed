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
    "1. Agree on a command on three servers, whose messages take up to 10 ms",
    "2. Start three commands at once, 41 times, and wait until the leader applies them",
    "3. Warn if half of the times they take longer than 40 ms",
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
    if median > MAX_MEDIAN_APPLY_TIME {
        cluster.ctx().warn(format!(
            "entries are sent late: half of the commands are applied {} ms after their start or \
             later, although a message takes at most {} ms; a leader that does not wait for its \
             next heartbeat needs at most {} ms",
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
                "expected server {leader} to apply index {index} within {} s, since nothing fails",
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
            "expected server {leader} to go on leading, since nothing fails; it refused {command}"
        ))
    })
}

/// Descriptions of the steps of the [`entries_travel_once`] workload.
pub const ONCE_STEPS: &[&str] = &[
    "1. Agree on a command on three servers, whose messages take up to 10 ms",
    "2. Start 50 commands of 1000 bytes, one each 2 ms",
    "3. Wait until all servers apply them, and warn if they took more than twice the bytes",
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
    if sent > 2 * needed {
        cluster.ctx().warn(format!(
            "entries are sent again and again: {sent} bytes were sent for {STREAM_LEN} commands of \
             {ENTRY_SIZE} bytes, which fit into {needed}; the network loses nothing, so what is on \
             its way need not be sent again"
        ));
    }
    Ok(())
}

/// Descriptions of the steps of the [`absent_follower`] workload.
pub const ABSENT_STEPS: &[&str] = &[
    "1. Agree on a command on three servers",
    "2. Disconnect a follower, and agree on 20 commands of 5000 bytes",
    "3. Wait for 20 s, and warn if more than 4 MB were sent",
    "4. Connect it again, and agree on three servers",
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
    if sent > MAX_SENT_BYTES {
        cluster.ctx().warn(format!(
            "{sent} bytes were sent while server {follower} was away for {} s and missed \
             {MISSED_COUNT} commands of {COMMAND_SIZE} bytes: while a server does not answer, do \
             not send it all that it misses with every heartbeat",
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
    "1. Start three servers anew, each watched, and agree on a command",
    "2. Disconnect a follower; calls to it now hang for minutes",
    "3. After 60 s, warn if a server has more than 400 threads for each that it cannot reach",
    "4. Agree on two servers",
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
        if threads > MAX_THREADS_PER_PEER * unreachable {
            cluster.ctx().warn(format!(
                "server {server} has {threads} threads after {} s in which no answer came from {}: \
                 limit how many calls may wait, or a server that is away takes down those that \
                 call it",
                OUTAGE_DURATION.as_secs(),
                if server == absent { "anybody".into() } else { format!("server {absent}") },
            ));
        }
    }

    cluster.step(4);
    cluster.agree(2, 2)?;
    Ok(())
}
