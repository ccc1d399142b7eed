//! Writes the calls and events of an object to the trace, for a test that has no cluster. A cluster
//! logs its servers itself.
//!
//! Nothing here allocates memory. Otherwise a traced run would get other memory addresses than an
//! ordinary run, and a solution that orders its locks by address would behave differently.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use labrpc::{Answer, Carrier, ClientEnd, describe};
use labrt::{thread, trace};
use protocol::trace::TraceEvent;

static NEXT_CALL_ID: AtomicU64 = AtomicU64::new(0);

/// A call whose start has been written to the trace.
#[derive(Debug)]
pub struct LoggedCall {
    id: u64,
}

impl LoggedCall {
    /// Logs that the current thread starts `call`. Returns `None` if the run writes no trace.
    pub fn begin(call: fmt::Arguments<'_>) -> Option<Self> {
        trace::is_full().then(|| {
            let id = NEXT_CALL_ID.fetch_add(1, Ordering::Relaxed);
            trace::remark(TraceEvent::Call, 0, id, call);
            Self { id }
        })
    }

    /// Like [`begin`](Self::begin), for a call that the test carries out on behalf of `object`.
    pub fn begin_for(object: &Arc<str>, call: fmt::Arguments<'_>) -> Option<Self> {
        trace::is_full().then(|| thread::with_server(Arc::clone(object), || Self::begin(call)))?
    }

    /// Logs that the call returns `result`.
    pub fn end(self, result: fmt::Arguments<'_>) {
        trace::remark(TraceEvent::CallReturn, 0, self.id, result);
    }
}

/// Marks the last `count` calls of the current thread as evidence of the run's failure.
pub fn blame_last_calls(count: u32) {
    trace::remark(TraceEvent::BlameCall, count, 0, format_args!(""));
}

/// Logs an action of the current thread. `action` starts with a verb.
pub(crate) fn log_action(action: fmt::Arguments<'_>) {
    trace::remark(TraceEvent::Action, 0, 0, action);
}

/// Logs that `object` emits `event`.
pub(crate) fn log_event(object: &Arc<str>, event: &dyn fmt::Debug) {
    if trace::is_full() {
        thread::with_server(Arc::clone(object), || log_action(format_args!("emits {event:?}")));
    }
}

/// Wraps `peer`, so that the RPCs that `object` sends to that peer are logged.
pub(crate) fn logged_peer(object: &Arc<str>, peer: ClientEnd) -> ClientEnd {
    let name = peer.name().to_owned();
    ClientEnd::over(name, Arc::new(LoggedPeer { object: Arc::clone(object), peer }))
}

struct LoggedPeer {
    object: Arc<str>,
    peer: ClientEnd,
}

impl LoggedPeer {
    /// Logs the start of an RPC. Logs nothing and returns `None` if the request contains only
    /// encoded bytes, without a readable description of its arguments.
    fn begin(&self, method: &str, request: &[u8]) -> Option<LoggedCall> {
        let arguments = str::from_utf8(describe::split(request).1?).ok()?;
        let peer = self.peer.name();
        LoggedCall::begin_for(&self.object, format_args!("{method}({arguments}) on {peer}"))
    }
}

impl Carrier for LoggedPeer {
    fn carry(&self, method: &str, request: Vec<u8>) -> Answer {
        let logged = self.begin(method, &request);
        let answer = self.peer.exchange(method, request);
        match (logged, &answer) {
            (None, _) => {}
            // Only the encoded bytes of the reply are available here, so log it without a value.
            (Some(logged), Ok(_)) => logged.end(format_args!("")),
            (Some(logged), Err(error)) => logged.end(format_args!("an error ({error})")),
        }
        answer
    }

    fn post(&self, method: &str, request: Vec<u8>) -> Option<Vec<u8>> {
        if let Some(logged) = self.begin(method, &request) {
            logged.end(format_args!(""));
        }
        self.peer.post(method, request);
        None
    }
}

#[cfg(test)]
mod tests {
    use labrt::time::Duration;
    use labrt::world::{self, Config};
    use protocol::trace::Line;

    use super::*;
    use crate::doctest::Counter;
    use crate::{Env, Object, Submission, encode};

    /// A counter that asks its peer for each sum.
    struct Asker(Env<u64>);

    impl Object<Counter> for Asker {
        fn call(&self, amount: u64) -> u64 {
            let sum = self.0.peers[0].call("Peer.Add", &amount).unwrap();
            self.0.events.emit(sum);
            sum
        }
    }

    struct SlowPeer;

    impl Carrier for SlowPeer {
        fn carry(&self, _: &str, _: Vec<u8>) -> Answer {
            thread::sleep(Duration::from_secs(1));
            Ok(encode(&42_u64))
        }
    }

    #[test]
    fn calls_to_a_submission_are_logged_in_the_trace_automatically() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let test = || {
            let submission = Submission::new("mine").implement(|_, env| Arc::new(Asker(env)));
            let peers = vec![ClientEnd::over("adder", Arc::new(SlowPeer))];
            let env = Env { peers, ..Env::default() };
            let counter = submission.start::<Counter>("counter", &40, env).unwrap();
            counter.call(&2);
            counter.call_timeout(&3, Duration::from_millis(1));
        };
        let config = Config { trace: Some(file.path().into()), ..Config::sim(1) };
        world::run(config, test).returned().unwrap();
        let trace = std::fs::read_to_string(file.path()).unwrap();
        let lines = trace.lines().map(|line| serde_json::from_str::<Line<String>>(line).unwrap());
        let lines = lines.filter(|line| TraceEvent::of(line.code).is_some());
        let texts = lines.map(|line| format!("{}, {}: {}", line.label, line.kind, line.text));
        assert_eq!(
            texts.collect::<Vec<_>>(),
            [
                "main, action: creates counter from 40",
                "main, call: 2 on counter",
                "counter/call, call: Peer.Add(2) on adder",
                "counter/call, call return: ",
                "counter/call, action: emits 42",
                "main, call return: 42",
                "main, call: 3 on counter",
                "counter/call, call: Peer.Add(3) on adder",
                "main, action: stops waiting for 3 on counter",
            ]
        );
    }
}
