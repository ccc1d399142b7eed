//! Tests calls through disabled client ends, and calls to servers that are removed or replaced.

use labrpc::{ClientEnd, Network, RpcError};
use labrt::thread::{self, JoinHandle};
use labrt::time::{Duration, Instant};

use super::probe::{HANG_RPC, NAME_RPC, Probe, add_probe, connect, name_reply, tolerance};
use super::test;
use crate::expect::{check, equal};
use crate::threads::join;
use crate::{Context, Failure, Test};

fn call(end: &ClientEnd) -> Result<String, RpcError> {
    end.call(NAME_RPC, &1_u64)
}

pub(super) const DISCONNECT: Test = test(
    "disconnect",
    "TestDisconnect",
    "RPCs fail while their `ClientEnd` is disabled, and succeed while it is enabled",
    &[
        "send an RPC through a disabled `ClientEnd`, and expect a failure",
        "enable the `ClientEnd`, and check that an RPC succeeds",
        "disable the `ClientEnd` again, and check that an RPC fails",
    ],
    disconnect,
);

fn disconnect(ctx: &Context) -> Result<(), Failure> {
    let network = ctx.network();
    network.long_delays(false);
    let probe = add_probe(network, "server");
    let end = network.make_end("client");
    network.connect("client", "server");

    ctx.step(1);
    equal("call", call(&end), Err(RpcError::Failed))?;
    ctx.step(2);
    network.enable("client", true);
    equal("call", call(&end), Ok(name_reply(1)))?;
    ctx.step(3);
    network.enable("client", false);
    equal("call", call(&end), Err(RpcError::Failed))?;
    equal("number of RPCs that the server handled", probe.log().len(), 1)
}

pub(super) const REGRESSION_1: Test = test(
    "regression-delayed-calls",
    "TestRegression1",
    "pending RPCs on a disabled `ClientEnd` do not delay new RPCs after the `ClientEnd` is enabled",
    &[
        "send 20 RPCs through a disabled `ClientEnd`",
        "enable the `ClientEnd`, and check that a new RPC succeeds immediately",
        "check that the first 20 RPCs fail without reaching a handler",
    ],
    regression_1,
);

fn regression_1(ctx: &Context) -> Result<(), Failure> {
    let network = ctx.network();
    network.long_delays(true);
    let probe = add_probe(network, "server");
    let end = connect(network, "client", "server");

    ctx.step(1);
    network.enable("client", false);
    let calls: Vec<_> = (0..20)
        .map(|_| {
            let end = end.clone();
            thread::spawn(move || call(&end))
        })
        .collect();
    while network.total_count() < 20 {
        thread::sleep(Duration::from_millis(1));
    }

    ctx.step(2);
    network.enable("client", true);
    let start = Instant::now();
    equal("call", call(&end), Ok(name_reply(1)))?;
    let took = start.elapsed();
    check(took <= tolerance(), || {
        format!("the RPC should return immediately, but it took {took:?}")
    })?;

    ctx.step(3);
    for waiting in calls {
        equal("call", join(waiting), Err(RpcError::Failed))?;
    }
    equal("number of RPCs that the server handled", probe.log().len(), 1)
}

/// A call to a blocking handler, made on a separate thread. The thread returns the call's result
/// and the time at which the call returned.
struct HangingCall(JoinHandle<(Result<String, RpcError>, Instant)>);

impl HangingCall {
    /// Starts the call, and returns once the handler is running.
    fn start(end: &ClientEnd, probe: &Probe) -> Result<Self, Failure> {
        let end = end.clone();
        let caller = thread::spawn(move || (end.call(HANG_RPC, &()), Instant::now()));
        probe.wait_for_hanging()?;
        Ok(Self(caller))
    }

    /// Fails if the call has already returned.
    fn expect_pending(&self) -> Result<(), Failure> {
        check(!self.0.is_finished(), || {
            "the RPC returned although its handler is still blocked".into()
        })
    }

    /// Waits for the call to return, and checks that it failed shortly after `since`.
    fn expect_prompt_failure(self, since: Instant) -> Result<(), Failure> {
        let (reply, ended_at) = join(self.0);
        equal("result of the pending RPC", reply, Err(RpcError::Failed))?;
        let took = ended_at.duration_since(since);
        check(took <= tolerance(), || {
            format!("the pending RPC should fail immediately, but it failed only after {took:?}")
        })
    }
}

/// Makes ten calls through `end`, and checks that all of them fail.
fn expect_calls_fail(network: &Network, end: &ClientEnd) -> Result<(), Failure> {
    network.long_delays(false);
    (0..10).try_for_each(|_| equal("call", call(end), Err(RpcError::Failed)))
}

pub(super) const KILLED: Test = test(
    "killed",
    "TestKilled",
    "an RPC whose handler is blocked fails immediately when the server is removed",
    &[
        "send an RPC whose handler blocks",
        "check that the RPC is still pending after 1 s",
        "remove the server, and check that the RPC fails within 0.1 s",
        "check that new RPCs to the removed server fail",
    ],
    killed,
);

fn killed(ctx: &Context) -> Result<(), Failure> {
    let network = ctx.network();
    let probe = add_probe(network, "server");
    let end = connect(network, "client", "server");

    ctx.step(1);
    let hanging = HangingCall::start(&end, &probe)?;
    ctx.step(2);
    thread::sleep(Duration::from_secs(1));
    hanging.expect_pending()?;
    ctx.step(3);
    let removed_at = Instant::now();
    network.delete_server("server");
    hanging.expect_prompt_failure(removed_at)?;
    ctx.step(4);
    expect_calls_fail(network, &end)
}

pub(super) const DISCONNECT_WAITING: Test = test(
    "disconnect-waiting",
    "TestDisconnectWaiting",
    "disabling a `ClientEnd` makes its pending RPC fail immediately, and does not affect other \
     clients",
    &[
        "send an RPC whose handler blocks from each of two clients",
        "disable the `ClientEnd` of client 0, and check that its RPC fails within 0.1 s",
        "check that the RPC of client 1 is still pending, and that client 1 can send new RPCs",
        "enable the `ClientEnd` of client 0, and check that a new RPC succeeds",
    ],
    disconnect_waiting,
);

fn disconnect_waiting(ctx: &Context) -> Result<(), Failure> {
    let network = ctx.network();
    let probe = add_probe(network, "server");
    let end = connect(network, "client 0", "server");
    let other = connect(network, "client 1", "server");

    ctx.step(1);
    let interrupted = HangingCall::start(&end, &probe)?;
    let unaffected = HangingCall::start(&other, &probe)?;
    ctx.step(2);
    let disabled_at = Instant::now();
    network.enable("client 0", false);
    interrupted.expect_prompt_failure(disabled_at)?;
    ctx.step(3);
    thread::sleep(Duration::from_secs(1));
    unaffected.expect_pending()?;
    equal("result of the new RPC from client 1", call(&other), Ok(name_reply(1)))?;
    ctx.step(4);
    network.enable("client 0", true);
    equal("call", call(&end), Ok(name_reply(1)))
}

pub(super) const RESTART: Test = test(
    "restart",
    "TestRestart",
    "when a server is replaced, its pending RPCs fail and the new server answers new RPCs",
    &[
        "send an RPC whose handler blocks",
        "replace the server, and check that the RPC fails within 0.1 s",
        "let the old server's handler return, and check that its reply is dropped",
        "check that RPCs reach the new server, and that the RPC count is not reset",
    ],
    restart,
);

fn restart(ctx: &Context) -> Result<(), Failure> {
    let network = ctx.network();
    let old = add_probe(network, "server");
    let end = connect(network, "client", "server");
    equal("call", call(&end), Ok(name_reply(1)))?;

    ctx.step(1);
    let hanging = HangingCall::start(&end, &old)?;
    ctx.step(2);
    let replaced_at = Instant::now();
    let new = add_probe(network, "server");
    hanging.expect_prompt_failure(replaced_at)?;
    ctx.step(3);
    let (bytes, handled) = (network.total_bytes(), old.log().len());
    drop(old);
    thread::sleep(Duration::from_millis(100));
    equal(
        "total bytes on the network after the old server's late reply",
        network.total_bytes(),
        bytes,
    )?;
    equal("number of RPCs that the old server handled", handled, 1)?;
    ctx.step(4);
    equal("call", call(&end), Ok(name_reply(1)))?;
    equal("number of RPCs that the new server handled", new.log().len(), 1)?;
    equal("number of RPCs that reached the old or the new server", network.rpc_count("server"), 3)
}
