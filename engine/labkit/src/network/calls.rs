//! Tests RPCs on a network without faults.

use labrpc::RpcError;
use labrt::thread;

use super::probe::{
    Kind, LENGTH_RPC, NAME_RPC, REVERSE_RPC, Record, TEXT_RPC, add_probe, connect, name_reply,
};
use super::test;
use crate::expect::{check, equal};
use crate::threads::join;
use crate::{Context, Failure, Test};

pub(super) const BASIC: Test = test(
    "basic",
    "TestBasic",
    "an RPC reaches its handler, and the caller receives the handler's reply",
    &[
        "send an RPC with a number as its argument",
        "send an RPC with a string as its argument",
        "call an RPC method that does not exist, and expect an error",
        "send an RPC with arguments of the wrong type, and expect an error",
    ],
    basic,
);

fn basic(ctx: &Context) -> Result<(), Failure> {
    let network = ctx.network();
    let probe = add_probe(network, "server");
    let end = connect(network, "client", "server");

    ctx.step(1);
    equal("reply", end.call(NAME_RPC, &111_u64), Ok(name_reply(111)))?;
    equal("numbers that the handler received", probe.log(), vec![111])?;

    ctx.step(2);
    equal("reply", end.call(LENGTH_RPC, &"four"), Ok(4_u64))?;

    ctx.step(3);
    let reply = end.call::<_, u64>("Probe.Missing", &1_u64);
    check(matches!(reply, Err(RpcError::NoMethod(_))), || {
        format!("expected the error `NoMethod`, but the call returned {reply:?}")
    })?;

    ctx.step(4);
    let reply = end.call::<_, u64>(LENGTH_RPC, &[200_u8, 1]);
    check(matches!(reply, Err(RpcError::Codec(_))), || {
        format!("expected a decoding error, but the call returned {reply:?}")
    })
}

pub(super) const TYPES: Test = test(
    "types",
    "TestTypes",
    "RPC arguments and replies of many types arrive unchanged",
    &["send structs with fields of several types", "send a string of one million bytes"],
    types,
);

fn types(ctx: &Context) -> Result<(), Failure> {
    let network = ctx.network();
    let _probe = add_probe(network, "server");
    let end = connect(network, "client", "server");

    ctx.step(1);
    let full = Record {
        number: i64::MAX,
        text: "Zürich, 東京".into(),
        list: vec![None, Some(0), Some(u32::MAX)],
        kind: Kind::Point { x: -0.1, y: 1e300 },
    };
    let empty = Record { number: 0, text: String::new(), list: Vec::new(), kind: Kind::Empty };
    for record in [full, empty] {
        let reply = end.call(REVERSE_RPC, &record);
        equal("reply", reply, Ok(record.reversed()))?;
    }

    ctx.step(2);
    let text = "x".repeat(1_000_000);
    equal("length", end.call(LENGTH_RPC, &text), Ok(1_000_000_u64))
}

pub(super) const COUNTS: Test = test(
    "counts",
    "TestCounts",
    "the network counts the RPCs that each server receives",
    &["send 17 RPCs to server 0 and 5 RPCs to server 1"],
    counts,
);

fn counts(ctx: &Context) -> Result<(), Failure> {
    let network = ctx.network();
    ctx.set_servers(2);
    ctx.step(1);
    for (server, calls) in [("server 0", 17), ("server 1", 5)] {
        let _probe = add_probe(network, server);
        let end = connect(network, &format!("to {server}"), server);
        for number in 0..calls {
            equal("reply", end.call(NAME_RPC, &number), Ok(name_reply(number)))?;
        }
        equal(server, network.rpc_count(server), calls)?;
    }
    equal("total number of RPCs", network.total_count(), 17 + 5)
}

pub(super) const BYTES: Test = test(
    "bytes",
    "TestBytes",
    "the network counts the bytes of requests and of delivered replies",
    &[
        "send 17 large requests that get small replies",
        "send 17 small requests that get large replies",
    ],
    bytes,
);

fn bytes(ctx: &Context) -> Result<(), Failure> {
    const PAYLOAD_BYTES: u64 = 128 * 1024;
    const CALLS: u64 = 17;
    /// Maximum number of bytes that a call may use in addition to its large string. The extra bytes
    /// are the string's length prefix, and the integer that is sent in the opposite direction.
    const MAX_OVERHEAD: u64 = 16;
    let network = ctx.network();
    let _probe = add_probe(network, "server");
    let end = connect(network, "client", "server");
    let text = "x".repeat(PAYLOAD_BYTES as usize);

    for (step, large_reply) in [(1, false), (2, true)] {
        ctx.step(step);
        let before = network.total_bytes();
        for _ in 0..CALLS {
            if large_reply {
                equal("reply", end.call(TEXT_RPC, &PAYLOAD_BYTES), Ok(text.clone()))?;
            } else {
                equal("reply", end.call(LENGTH_RPC, &text), Ok(PAYLOAD_BYTES))?;
            }
        }
        let counted = network.total_bytes() - before;
        let range = CALLS * PAYLOAD_BYTES..=CALLS * (PAYLOAD_BYTES + MAX_OVERHEAD);
        check(range.contains(&counted), || {
            format!(
                "the network counted {counted} bytes, but the count should be in the range \
                 {range:?}"
            )
        })?;
    }
    Ok(())
}

pub(super) const CONCURRENT_MANY: Test = test(
    "concurrent-many",
    "TestConcurrentMany",
    "20 concurrent clients send 10 RPCs each, and every client receives the correct replies",
    &[
        "send 10 RPCs from each of 20 concurrent clients",
        "check that every RPC was counted and handled",
    ],
    concurrent_many,
);

fn concurrent_many(ctx: &Context) -> Result<(), Failure> {
    const CLIENTS: u64 = 20;
    const CALLS: u64 = 10;
    let network = ctx.network();
    let probe = add_probe(network, "server");

    ctx.step(1);
    let clients: Vec<_> = (0..CLIENTS)
        .map(|client| {
            let end = connect(network, &format!("client {client}"), "server");
            thread::spawn(move || {
                (client * 100..client * 100 + CALLS)
                    .try_for_each(|n| equal("reply", end.call(NAME_RPC, &n), Ok(name_reply(n))))
            })
        })
        .collect();
    for client in clients {
        join(client)?;
    }

    ctx.step(2);
    equal("number of RPCs that reached the server", network.rpc_count("server"), CLIENTS * CALLS)?;
    equal("number of RPCs that the server handled", probe.log().len() as u64, CLIENTS * CALLS)
}

pub(super) const SERIAL: Test = test(
    "serial",
    "TestSerial",
    "10 000 sequential RPCs all succeed, and the network counts every RPC",
    &["send 10 000 RPCs, one at a time", "check that every RPC was counted and handled in order"],
    serial,
);

fn serial(ctx: &Context) -> Result<(), Failure> {
    const CALLS: u64 = 10_000;
    let network = ctx.network();
    let probe = add_probe(network, "server");
    let end = connect(network, "client", "server");

    ctx.step(1);
    for number in 0..CALLS {
        equal("reply", end.call(NAME_RPC, &number), Ok(name_reply(number)))?;
    }

    ctx.step(2);
    equal("number of RPCs that reached the server", network.rpc_count("server"), CALLS)?;
    let in_order = probe.log().into_iter().eq(0..CALLS);
    check(in_order, || {
        "the server did not handle the sequential RPCs in the order in which they were sent".into()
    })
}
