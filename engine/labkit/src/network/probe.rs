//! Provides the RPC server that the network tests call, and shared test helpers.

use std::sync::Arc;

use labrpc::{ClientEnd, Network, RpcError, Server, Service};
use labrt::Clock;
use labrt::channel::{Receiver, Sender, unbounded};
use labrt::sync::Mutex;
use labrt::thread;
use labrt::time::Duration;
use serde::{Deserialize, Serialize};

use crate::Failure;
use crate::threads::join;

/// The RPC that takes a number, logs it, and returns `name-` followed by the number.
pub(super) const NAME_RPC: &str = "Probe.Name";
/// The RPC that takes a string and returns its length in bytes.
pub(super) const LENGTH_RPC: &str = "Probe.Length";
/// The RPC that takes a length and returns a string of that many bytes.
pub(super) const TEXT_RPC: &str = "Probe.Text";
/// The RPC that takes a [`Record`] and returns it with every field reversed or negated.
pub(super) const REVERSE_RPC: &str = "Probe.Turn";
/// The RPC whose handler signals that it has started, blocks until the `Probe` is dropped, and then
/// returns a string.
pub(super) const HANG_RPC: &str = "Probe.Hang";

/// An RPC argument with fields of several types, for testing serialization.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) number: i64,
    pub(super) text: String,
    pub(super) list: Vec<Option<u32>>,
    pub(super) kind: Kind,
}

/// An enum with a unit variant and a struct variant, for testing serialization.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Kind {
    Empty,
    Point { x: f64, y: f64 },
}

impl Record {
    pub(super) fn reversed(mut self) -> Self {
        self.number = -self.number;
        self.text = self.text.chars().rev().collect();
        self.list.reverse();
        self.kind = match self.kind {
            Kind::Empty => Kind::Empty,
            Kind::Point { x, y } => Kind::Point { x: y, y: x },
        };
        self
    }
}

/// The state of a test server: a log of the numbers that it received, and the channels that control
/// its blocking handler.
pub(super) struct Probe {
    log: Arc<Mutex<Vec<u64>>>,
    started_rx: Receiver<()>,
    started_tx: Sender<()>,
    release_rx: Receiver<()>,
    /// Dropping this sender unblocks all handlers of `HANG_RPC`.
    _release_tx: Sender<()>,
}

impl Probe {
    pub(super) fn new() -> Self {
        let (started_tx, started_rx) = unbounded();
        let (release_tx, release_rx) = unbounded();
        Self { log: Arc::default(), started_rx, started_tx, release_rx, _release_tx: release_tx }
    }

    /// Builds the RPC server for this probe, which can be added to a network.
    pub(super) fn server(&self) -> Server {
        let log = self.log.clone();
        let (started_tx, release_rx) = (self.started_tx.clone(), self.release_rx.clone());
        let service = Service::new("Probe")
            .method("Name", move |number: u64| {
                log.lock().push(number);
                name_reply(number)
            })
            .method("Length", |text: String| text.len() as u64)
            .method("Text", |length: u64| "x".repeat(length as usize))
            .method("Turn", |record: Record| record.reversed())
            .method("Hang", move |(): ()| {
                // Ignore channel errors, because a closed channel only means that the probe was
                // dropped.
                let _ = started_tx.send(());
                let _ = release_rx.recv();
                "late".to_owned()
            });
        Server::new().service(service)
    }

    /// Returns the arguments of all [`NAME_RPC`] calls, in the order in which the handlers ran.
    pub(super) fn log(&self) -> Vec<u64> {
        self.log.lock().clone()
    }

    /// Waits until one more handler of [`HANG_RPC`] has started. Fails after 10 s.
    pub(super) fn wait_for_hanging(&self) -> Result<(), Failure> {
        let limit = Duration::from_secs(10);
        let started = self.started_rx.recv_timeout(limit);
        started.map_err(|_| Failure::check("the RPC handler did not start within 10 s"))
    }
}

/// Returns the reply of [`NAME_RPC`] for `number`.
pub(super) fn name_reply(number: u64) -> String {
    format!("name-{number}")
}

/// Adds a new `Probe` server to the network under the name `server`.
pub(super) fn add_probe(network: &Network, server: &str) -> Probe {
    let probe = Probe::new();
    network.add_server(server, probe.server());
    probe
}

/// Creates an enabled `ClientEnd` with the name `end` that is connected to `server`.
pub(super) fn connect(network: &Network, end: &str, server: &str) -> ClientEnd {
    let client = network.make_end(end);
    network.connect(end, server);
    network.enable(end, true);
    client
}

/// Calls [`NAME_RPC`] concurrently with each number in `0..calls`. Each call runs on its own
/// thread, and the threads start `interval` apart. Returns the replies in the order of the numbers.
pub(super) fn call_concurrently(
    end: &ClientEnd,
    calls: u64,
    interval: Duration,
) -> Vec<Result<String, RpcError>> {
    let mut callers = Vec::new();
    for number in 0..calls {
        let end = end.clone();
        callers.push(thread::spawn(move || end.call(NAME_RPC, &number)));
        thread::sleep(interval);
    }
    callers.into_iter().map(join).collect()
}

/// Returns the tolerance that timing checks add to the configured network delays. The tolerance is
/// larger on the real clock, because the machine may be busy.
pub(super) fn tolerance() -> Duration {
    match labrt::world::clock() {
        Clock::Sim => Duration::from_millis(100),
        Clock::Real => Duration::from_secs(2),
    }
}
