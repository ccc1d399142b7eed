//! Runs the servers and clients of a submission, and records the history of the clients' calls.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use kv_api::object::{Answer, Call, Init, ReportingKv};
use labkit::bookkeeping::Lock;
use labkit::cluster::{Objects, ServerId};
use labkit::history::Recorder;
use labkit::{Cluster, Context, Failure, FailureKind, Limit, Result};
use labrt::sync::Slot;
use labrt::thread::{self, Builder};
use labrt::time::{Duration, Instant};
use linearizability::{Model, kv};
use protocol::hint::{Explanation, Part};
use raft_suite::RaftCheckers;
use rand::RngExt;

pub(crate) const PROGRESS_TIMEOUT: Limit = Limit::new(
    "progress-s",
    15.0,
    "maximum duration of a client call in seconds, if the client can reach a majority of the \
     servers",
);

/// The keys that most tests use.
pub(crate) const KEYS: [&str; 3] = ["x", "y", "z"];

/// The key/value service under test: a cluster of servers, its clients, and the history of their
/// calls.
pub(crate) struct Service {
    pub(crate) cluster: Cluster<Objects<ReportingKv>>,
    raft: RaftCheckers,
    history: Arc<Recorder<kv::Kv>>,
    takes_snapshots: bool,
    /// Number of unique values that have been generated for writes.
    value_count: AtomicU64,
}

/// A batch of calls that one client makes in sequence, in a background thread.
pub(crate) struct CallBatch {
    client: ServerId,
    /// The number of calls that the client has started so far, and the latest of these calls.
    progress: Arc<Lock<(usize, Option<kv::Call>)>>,
    done: Slot<()>,
}

impl CallBatch {
    pub(crate) fn is_done(&self) -> bool {
        self.done.is_set()
    }
}

/// The number of servers and clients of a service, and its snapshot interval.
#[derive(Clone, Copy)]
pub(crate) struct Setup {
    pub(crate) servers: usize,
    pub(crate) clients: usize,
    pub(crate) snapshot_every: Option<u64>,
}

/// Starts a new service and runs `test` on it. Then reads all keys, and checks that the history is
/// linearizable.
pub(crate) fn run_on_service(
    ctx: &Context,
    setup: Setup,
    test: impl FnOnce(&Service) -> Result,
) -> Result {
    run_with_intervals(ctx, setup, vec![setup.snapshot_every; setup.servers], test)
}

/// Runs `test` like [`run_on_service`], but with a separate snapshot interval for each server in
/// `intervals`.
pub(crate) fn run_with_intervals(
    ctx: &Context,
    setup: Setup,
    intervals: Vec<Option<u64>>,
    test: impl FnOnce(&Service) -> Result,
) -> Result {
    let Setup { servers, clients, .. } = setup;
    let takes_snapshots = intervals.iter().any(Option::is_some);
    // Each incarnation of a client node gets a new client ID.
    let next_client = AtomicU64::new(servers as u64);
    let init = move |node| {
        if node < servers {
            Init::ReportingServer(node, intervals[node])
        } else {
            Init::Client(next_client.fetch_add(1, Ordering::Relaxed))
        }
    };
    let raft = RaftCheckers::new(ctx, servers);
    let objects = || raft.watch(Objects::new(init, |_, _| Ok(())), |update| Some(update));
    let cluster = Cluster::with_clients(ctx, servers, clients, objects)?;
    let service = Service {
        cluster,
        raft,
        history: Arc::default(),
        takes_snapshots,
        value_count: AtomicU64::new(0),
    };
    test(&service)?;
    ctx.rounds_over();
    ctx.at("Final step: read all keys, and check that the history of calls is linearizable");
    service.read_all(servers)?;
    service.check_history()?;
    service.cluster.stop();
    Ok(())
}

impl Service {
    /// Returns a value that no other call writes.
    pub(crate) fn unique_value(&self) -> String {
        format!("{};", self.value_count.fetch_add(1, Ordering::Relaxed) + 1)
    }

    /// Returns a call that appends a unique value to `key`.
    pub(crate) fn append_call(&self, key: &str) -> Call {
        Call::Append(key.into(), self.unique_value())
    }

    /// Starts `count` random calls at every client. Puts are rare, because they overwrite the
    /// evidence of earlier errors.
    pub(crate) fn start_random_calls(&self, count: usize) -> Vec<CallBatch> {
        let mut rng = labrt::rand::rng();
        let mut random_call = || {
            let key = KEYS[rng.random_range(0..KEYS.len())];
            match rng.random_range(0..20) {
                0 => Call::Put(key.into(), self.unique_value()),
                1..=8 => Call::Get(key.into()),
                _ => self.append_call(key),
            }
        };
        let start_client =
            |client| self.start_calls(client, (0..count).map(|_| random_call()).collect());
        self.cluster.clients().map(start_client).collect()
    }

    /// Starts a thread in which `client` makes `calls` in sequence. Does not wait for the calls.
    pub(crate) fn start_calls(&self, client: ServerId, calls: Vec<Call>) -> CallBatch {
        let (instance, _) = self.cluster.instance(client).expect("clients do not crash");
        let (history, progress, done) = (Arc::clone(&self.history), Arc::default(), Slot::new());
        let batch = CallBatch { client, progress: Arc::clone(&progress), done: done.clone() };
        Builder::new().name(format!("caller of client {client}")).spawn(move || {
            for (number, call) in (1..).zip(calls) {
                let model_call = match &call {
                    Call::Get(key) => kv::Call::get(key),
                    Call::Put(key, value) => kv::Call::put(key, value),
                    Call::Append(key, value) => kv::Call::append(key, value),
                    Call::Leads | Call::Kill => {
                        unreachable!("clients only make Get, Put and Append calls")
                    }
                };
                *progress.lock() = (number, Some(model_call.clone()));
                history.record(client, model_call, || match instance.call(&call) {
                    Answer::Value(value) => Some(value.into()),
                    other @ Answer::Leads(..) => instance.unexpected(&other),
                });
            }
            done.set(());
        });
        batch
    }

    /// Waits until all calls in `batches` have returned, and fails if a client makes no progress.
    /// The clients must be able to reach a majority of the servers.
    pub(crate) fn wait_for_calls(&self, batches: impl IntoIterator<Item = CallBatch>) -> Result {
        for CallBatch { client, progress, done } in batches {
            let mut last_number = progress.lock().0;
            while done.wait_timeout(PROGRESS_TIMEOUT.time()).is_none() {
                let (number, call) = progress.lock().clone();
                if std::mem::replace(&mut last_number, number) == number {
                    let call = call.map_or_default(|call| kv::Kv::describe_operation(&call, None));
                    return Err(self.no_progress_failure(format!(
                        "client {client}'s {call} has not returned for at least {} s, although the \
                         client can reach a majority of the servers",
                        PROGRESS_TIMEOUT.value()
                    )));
                }
            }
        }
        Ok(())
    }

    /// Builds the failure for a service that makes no progress. If the history already has a wrong
    /// answer, returns that failure instead, because it is more informative.
    #[track_caller]
    fn no_progress_failure(&self, message: String) -> Failure {
        let message = match (self.raft.stuck_after_snapshot(), self.raft.idle_leader()) {
            (Some(cause), _) => cause.prefixed(format!("{message}. Likely cause: ")),
            (None, Some(leader)) => {
                let facts =
                    format!("{message}. The leader, server {leader}, has committed its whole log");
                let advice = "how a handler waits for its command, which must end even at a \
                              deposed leader or for a repeated request";
                let retry_advice = "how a client retries, which must include the other servers";
                let hint = Part::AnsweringWrites
                    .advise(advice)
                    .or_at([Part::Retrying, Part::Applying])
                    .advise(Part::Retrying, retry_advice);
                Explanation::new(facts, hint)
            }
            (None, None) => Explanation::without_hint(message),
        };
        match self.check_history() {
            Err(failure) if failure.kind == FailureKind::Safety => failure,
            _ => Failure { kind: FailureKind::Liveness, ..self.cluster.ctx().overdue(message) },
        }
    }

    /// Makes `calls` at `client`, and waits until they have returned.
    pub(crate) fn run_calls(&self, client: ServerId, calls: Vec<Call>) -> Result {
        self.wait_for_calls([self.start_calls(client, calls)])
    }

    /// Reads all [`KEYS`] through `client`.
    pub(crate) fn read_all(&self, client: ServerId) -> Result {
        self.run_calls(client, KEYS.map(|key| Call::Get(key.into())).into())
    }

    /// Checks that the history of calls so far is linearizable.
    pub(crate) fn check_history(&self) -> Result {
        self.history.check(self.cluster.ctx()).map_err(|failure| self.refine_hint(failure, None))
    }

    /// Checks the history after the test has created a `situation` that challenges the `target`
    /// part of the service. A failure's message starts with `situation`.
    pub(crate) fn check_history_after(&self, situation: &str, target: Part) -> Result {
        self.history.check(self.cluster.ctx()).map_err(|failure| match failure.kind {
            FailureKind::Safety => {
                let message = format!("{situation}: {}", failure.message);
                self.refine_hint(Failure { message, ..failure }, Some(target))
            }
            _ => failure,
        })
    }

    /// Adds what the test knows about the servers to the hint of a wrong answer. The `target` part
    /// comes first if it fits the answers.
    fn refine_hint(&self, failure: Failure, target: Option<Part>) -> Failure {
        let Some(mut hint) = failure.hint.as_deref().cloned() else {
            return failure;
        };
        // A snapshot can lose writes, or the table that detects duplicates.
        let is_stale_read = hint.parts() == [Part::AnsweringReads, Part::AnsweringWrites];
        let may_have_lost_state = !is_stale_read || target == Some(Part::ServiceSnapshots);
        if may_have_lost_state && self.takes_snapshots && self.raft.may_have_restored() {
            hint = hint.also(Part::ServiceSnapshots);
        }
        let fitting_target =
            target.filter(|target| !is_stale_read && hint.parts().contains(target));
        let hint = hint.prefer(fitting_target);
        let lacks_advice = |(part, _): &(Part, &str)| {
            hint.sentences().any(|sentence| sentence == part.description())
        };
        let rules = RULES.into_iter().filter(lacks_advice);
        failure.with_hint(rules.fold(hint.clone(), |hint, (part, rule)| hint.advise(part, rule)))
    }

    /// Returns the leader with the highest term among the servers that are running and not paused,
    /// if any.
    pub(crate) fn current_leader(&self) -> Option<ServerId> {
        let claim = |server| {
            let (instance, _) = self.cluster.instance(server)?;
            match instance.call(&Call::Leads) {
                Answer::Leads(term, leads) => leads.then_some((term, server)),
                other @ Answer::Value(_) => instance.unexpected(&other),
            }
        };
        self.cluster.responsive().into_iter().filter_map(claim).max().map(|(_, leader)| leader)
    }

    /// Waits until there is a [current leader](Self::current_leader), and returns its ID.
    pub(crate) fn wait_for_leader(&self) -> Result<ServerId> {
        let started_at = Instant::now();
        while started_at.elapsed() < PROGRESS_TIMEOUT.time() {
            if let Some(leader) = self.current_leader() {
                return Ok(leader);
            }
            thread::sleep(Duration::from_millis(200));
        }
        Err(self.no_progress_failure(format!(
            "no server became the leader within {} s",
            PROGRESS_TIMEOUT.value()
        )))
    }

    /// Calls `round` `count` times, and passes the round number, which starts at 1.
    pub(crate) fn run_rounds(&self, count: u32, mut round: impl FnMut(u32) -> Result) -> Result {
        (1..=count).try_for_each(|number| {
            self.cluster.ctx().round(number, count);
            round(number)
        })
    }

    /// Crashes all servers, and then restarts them.
    pub(crate) fn restart_all(&self) -> Result {
        self.cluster.servers().for_each(|server| self.cluster.crash(server));
        self.cluster.servers().try_for_each(|server| self.cluster.restart(server))
    }
}

/// For each part of a key/value service, the sentence of a hint about a wrong answer.
const RULES: [(Part, &str); 5] = [
    (Part::AnsweringReads, "how a server answers a read, which only an up-to-date leader may do"),
    (
        Part::DetectingDuplicates,
        "how a server detects a repeated or older request when it applies it",
    ),
    (
        Part::ServiceSnapshots,
        "how the service saves and restores its values and its duplicate table",
    ),
    (Part::AnsweringWrites, "how a handler waits until its own command has been applied"),
    (Part::Retrying, "how a client repeats a request, which must keep its sequence number"),
];

/// Sleeps for a random time between a tenth of `max_ms` and `max_ms` milliseconds.
pub(crate) fn sleep_random(max_ms: u64) {
    let max_time = Duration::from_millis(max_ms);
    thread::sleep(labrt::rand::rng().random_range(max_time / 10..=max_time));
}
