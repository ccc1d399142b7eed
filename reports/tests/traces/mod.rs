//! Hand-written sample traces, in the format that the runtime writes.

#![allow(dead_code, reason = "each test takes what it needs")]

use protocol::trace::{Kind, Line, Step, TraceEvent};
use reports::Trace;
use reports::trace::model::End;

/// A builder for a trace, which writes lines in the same format as the runtime.
#[derive(Default)]
pub(crate) struct TraceWriter {
    pub(crate) text: String,
    pub(crate) now_ns: u64,
}

impl TraceWriter {
    /// Advances the simulated time by `us` microseconds.
    pub(crate) fn wait(&mut self, us: u64) -> &mut Self {
        self.now_ns += us * 1000;
        self
    }

    pub(crate) fn line(
        &mut self,
        label: &str,
        kind: impl Into<Kind>,
        object: u64,
        data: u64,
        text: &str,
    ) {
        let (Kind { code, name: kind }, object) = (kind.into(), object as u32);
        let mut line = Vec::new();
        Line { ns: self.now_ns, thread: 1, label, code, kind, object, data, text }.write(&mut line);
        self.text += str::from_utf8(&line).unwrap();
    }

    pub(crate) fn step(&mut self, step: &str) {
        self.line("main", TraceEvent::Step, 0, 0, &Step(step).to_string());
    }

    /// Writes an action of the test on `server`, such as a start or a crash.
    pub(crate) fn server_event(&mut self, event: TraceEvent, server: u64) {
        self.line("main", event, server, 0, "");
    }

    pub(crate) fn start_servers(&mut self, servers: u64) {
        (0..servers).for_each(|server| self.server_event(TraceEvent::Start, server));
        (0..servers).for_each(|server| self.server_event(TraceEvent::Connect, server));
    }

    pub(crate) fn log(&mut self, server: u64, level: u64, text: &str) {
        self.line(&format!("server {server}/ticker"), TraceEvent::Log, level, 0, text);
    }

    pub(crate) fn request(&mut self, from: u64, call: u64, text: &str) {
        self.line("x", TraceEvent::Request, from, call, text);
    }

    pub(crate) fn answer(&mut self, server: u64, call: u64, text: &str) {
        self.line("x", TraceEvent::Answer, server, call, text);
    }

    pub(crate) fn network(&mut self, event: TraceEvent, call: u64) {
        self.line("x", event, call, 0, "");
    }

    pub(crate) fn to_trace(&self) -> Trace {
        Trace::from_lines(self.text.as_bytes(), "trace").expect("a trace")
    }
}

/// Returns the trace of a cluster of `servers` servers. The trace contains an election, a log
/// entry, a lost reply, a partition and a failure.
pub(crate) fn sample_trace(servers: u64) -> Trace {
    let mut trace = TraceWriter::default();
    trace.start_servers(servers);
    trace.wait(300).step("1. Agree");
    trace.wait(150_000).log(1, 3, "raft::role: candidate server=1 term=1");
    for other in (0..servers).filter(|other| *other != 1) {
        trace.wait(3).request(1, other, &format!("to={other} rpc=vote term=1 last=0@0"));
    }
    for other in (0..servers).filter(|other| *other != 1) {
        trace.wait(2).answer(other, other, "rpc=vote term=1 granted=true");
        trace.network(TraceEvent::Reply, other);
        trace.wait(1).network(TraceEvent::Receive, other);
    }
    let append = |to: u64, rest: &str| format!("to={to} rpc=append term=1 {rest}");
    trace.wait(20).request(1, 100, &append(0, "prev=0@0 entries=0 last=0@0 commit=0"));
    trace.wait(8).answer(0, 100, "rpc=append term=1 success=true next=1");
    trace.wait(1).network(TraceEvent::Receive, 100);
    for beat in 0..9 {
        trace.wait(100_000);
        trace.request(1, 110 + beat, &append(0, "prev=0@0 entries=0 last=0@0 commit=0"));
        trace.wait(5).answer(0, 110 + beat, "rpc=append term=1 success=true next=1");
        trace.wait(1).network(TraceEvent::Receive, 110 + beat);
    }
    trace.wait(50_000).line(
        "server 1/main",
        TraceEvent::Accept,
        1,
        7,
        "index=1 term=1 command=103",
    );
    trace.wait(4).request(1, 200, &append(0, "prev=0@0 entries=1 last=1@1 commit=0"));
    trace.wait(4).request(1, 201, &append(2, "prev=0@0 entries=1 last=1@1 commit=0"));
    trace.wait(9).answer(0, 200, "rpc=append term=1 success=true next=2");
    trace.wait(1).answer(2, 201, "rpc=append term=1 success=true next=2");
    trace.wait(1).network(TraceEvent::ReplyLost, 200);
    trace.wait(1).network(TraceEvent::Receive, 201);
    trace.wait(40).line("x", TraceEvent::Apply, 1, 7, "index=1 command=103");
    trace.wait(5000).line("main", TraceEvent::Agree, 1, 7, "103 at index 1 is on 1 server");
    trace.wait(2).step("2. Part them");
    for (from, to) in [(0, 1), (1, 0), (2, 1), (1, 2)] {
        trace.line("main", TraceEvent::Cut, from, to, "");
    }
    trace.wait(60_000).request(1, 300, &append(2, "prev=1@1 entries=1 last=2@1 commit=1"));
    trace.wait(200_000).log(2, 2, "raft::election: no word from a leader, for 260 ms");
    trace.wait(4).request(2, 301, "to=0 rpc=vote term=2 last=1@1");
    trace.wait(9).answer(0, 301, "rpc=vote term=2 granted=false");
    trace.wait(1).network(TraceEvent::Receive, 301);
    trace.wait(9).server_event(TraceEvent::Crash, 0);
    let ended_ns = trace.now_ns;
    let mut trace = trace.to_trace();
    let failure = ["check failed: servers 0 and 2 disagree", "step: 2. Part them"];
    trace.end = Some(End {
        at_ns: ended_ns + 1_500_000_000,
        failure: Some(failure.map(str::to_owned).into()),
    });
    trace
}

/// Returns a trace of about `events` events, in which a leader sends one entry every millisecond
/// and receives the replies.
pub(crate) fn long_trace(events: usize) -> Trace {
    let mut trace = TraceWriter::default();
    trace.start_servers(5);
    for call in 0..(events as u64 / 4) {
        let (to, index) = (1 + call % 4, call + 1);
        let prev = call;
        let append = format!(
            "to={to} rpc=append term=1 prev={prev}@1 entries=1 last={index}@1 commit={prev}"
        );
        trace.wait(600 + call % 13).request(0, call, &append);
        trace.wait(300 + call % 7).answer(
            to,
            call,
            &format!("rpc=append term=1 success=true next={}", index + 1),
        );
        trace.wait(90).network(TraceEvent::Receive, call);
        trace.line(
            "x",
            TraceEvent::Apply,
            to,
            7,
            &format!("index={index} command=command-{index}"),
        );
    }
    let ended_ns = trace.now_ns;
    let mut trace = trace.to_trace();
    trace.end = Some(End { at_ns: ended_ns, failure: Some(vec!["it failed".to_owned()]) });
    trace
}
