//! Tests how the network drops, delays and reorders messages.

use labrpc::{ClientEnd, RpcError};
use labrt::thread;
use labrt::time::{Duration, Instant};

use super::probe::{NAME_RPC, add_probe, call_concurrently, connect, name_reply, tolerance};
use super::test;
use crate::expect::{check, equal};
use crate::threads::join;
use crate::{Context, Failure, Test};

pub(super) const UNRELIABLE: Test = test(
    "unreliable",
    "TestUnreliable",
    "an unreliable network loses some RPCs, but never corrupts a reply",
    &[
        "send 300 concurrent RPCs on an unreliable network",
        "make the network reliable, and send 50 concurrent RPCs",
    ],
    unreliable,
);

fn unreliable(ctx: &Context) -> Result<(), Failure> {
    const CALLS: u64 = 300;
    let network = ctx.network();
    let probe = add_probe(network, "server");
    let end = connect(network, "client", "server");

    ctx.step(1);
    network.reliable(false);
    let mut replies = 0;
    for (number, reply) in (0..).zip(call_concurrently(&end, CALLS, Duration::ZERO)) {
        if reply != Err(RpcError::Failed) {
            equal("reply", reply, Ok(name_reply(number)))?;
            replies += 1;
        }
    }
    // On average, 81% of the calls succeed and 90% reach the handler. The bounds below are loose,
    // so they fail by chance less than once in a hundred million runs.
    let handled = probe.log().len() as u64;
    check((CALLS / 2..CALLS).contains(&replies), || {
        format!(
            "{replies} of {CALLS} RPCs succeeded on the unreliable network. At least half of the \
             RPCs should succeed, but not all"
        )
    })?;
    check((replies + 1..CALLS).contains(&handled), || {
        format!(
            "the unreliable network should lose both requests and replies. The client sent {CALLS} \
             RPCs, the server handled {handled}, and {replies} succeeded"
        )
    })?;
    equal("number of RPCs that reached the server", network.rpc_count("server"), handled)?;

    ctx.step(2);
    network.reliable(true);
    let replies = call_concurrently(&end, 50, Duration::ZERO);
    let lost = replies.iter().filter(|reply| reply.is_err()).count();
    equal("number of RPCs lost on a reliable network", lost, 0)
}

pub(super) const CONCURRENT_ONE: Test = test(
    "concurrent-one",
    "TestConcurrentOne",
    "an unreliable network reorders the concurrent RPCs of a single client",
    &[
        "send 50 RPCs, 1 ms apart",
        "check that the RPCs were reordered, and that no RPC was handled twice",
    ],
    concurrent_one,
);

fn concurrent_one(ctx: &Context) -> Result<(), Failure> {
    let network = ctx.network();
    let probe = add_probe(network, "server");
    let end = connect(network, "client", "server");

    ctx.step(1);
    network.reliable(false);
    call_concurrently(&end, 50, Duration::from_millis(1));

    ctx.step(2);
    let log = probe.log();
    check(!log.is_empty() && !log.is_sorted(), || {
        format!(
            "the network should reorder some RPCs, but the server handled them in the order {log:?}"
        )
    })?;
    let mut distinct = log.clone();
    distinct.sort_unstable();
    distinct.dedup();
    equal("number of RPCs that were handled twice", log.len() - distinct.len(), 0)
}

pub(super) const LONG_DELAYS: Test = test(
    "long-delays",
    "TestLongDelays",
    "an RPC to an unreachable server fails within 7 s if long delays are on, and within 0.1 s if \
     they are off",
    &[
        "turn on long delays, and send 40 RPCs to an unreachable server",
        "turn off long delays, and send 40 RPCs to an unreachable server",
    ],
    long_delays,
);

fn long_delays(ctx: &Context) -> Result<(), Failure> {
    let network = ctx.network();
    let end = connect(network, "client", "nobody");
    for (step, on, max_s, min_s) in [(1, true, 7.0, 2.0), (2, false, 0.1, 0.02)] {
        ctx.step(step);
        network.long_delays(on);
        let waits = time_calls(&end, 40, &Err(RpcError::Failed))?;
        let slowest = waits.iter().max().copied().unwrap_or_default();
        let range = Duration::from_secs_f64(min_s)..=Duration::from_secs_f64(max_s) + tolerance();
        check(range.contains(&slowest), || {
            format!(
                "the slowest RPC failed after {slowest:?}, but this time should be in the range \
                 {range:?}"
            )
        })?;
    }
    Ok(())
}

pub(super) const LONG_REORDERING: Test = test(
    "long-reordering",
    "TestLongReordering",
    "with long reordering on, the network delays about two thirds of the replies by 0.2 to 2.2 s, \
     and loses no reply",
    &[
        "turn on long reordering, and send 100 concurrent RPCs",
        "turn off long reordering, and send 100 concurrent RPCs",
    ],
    long_reordering,
);

fn long_reordering(ctx: &Context) -> Result<(), Failure> {
    const MIN_DELAY: Duration = Duration::from_millis(200);
    const MAX_DELAY: Duration = Duration::from_millis(2200);
    let network = ctx.network();
    let _probe = add_probe(network, "server");
    let end = connect(network, "client", "server");

    ctx.step(1);
    network.long_reordering(true);
    let times = time_calls(&end, 100, &Ok(name_reply(0)))?;
    let late = times.iter().filter(|time| **time >= MIN_DELAY).count();
    check((40..=90).contains(&late), || {
        format!("the network delayed {late} of 100 replies, but it should delay 40 to 90 replies")
    })?;
    let slowest = times.iter().max().copied().unwrap_or_default();
    check(slowest <= MAX_DELAY + tolerance(), || {
        format!("a reply arrived after {slowest:?}, but the maximum delay is {MAX_DELAY:?}")
    })?;

    ctx.step(2);
    network.long_reordering(false);
    let times = time_calls(&end, 100, &Ok(name_reply(0)))?;
    let slowest = times.iter().max().copied().unwrap_or_default();
    check(slowest <= tolerance(), || {
        format!(
            "a reply arrived after {slowest:?}, but replies should not be delayed when long \
             reordering is off"
        )
    })
}

/// Makes `calls` concurrent calls, and returns the duration of each. Fails if the result of any
/// call differs from `expected`.
fn time_calls(
    end: &ClientEnd,
    calls: usize,
    expected: &Result<String, RpcError>,
) -> Result<Vec<Duration>, Failure> {
    let callers: Vec<_> = (0..calls)
        .map(|_| {
            let (end, expected) = (end.clone(), expected.clone());
            thread::spawn(move || {
                let start = Instant::now();
                equal("call", end.call(NAME_RPC, &0_u64), expected)?;
                Ok(start.elapsed())
            })
        })
        .collect();
    callers.into_iter().map(join).collect()
}
